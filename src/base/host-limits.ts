/**
 * How many cores, how much memory and how much address space this process may use. Linux tells its limits in files: those of the
 * process's control group and of every group above it count, in version 1 and in version 2.
 */
import { readFileSync } from 'node:fs';
import { availableParallelism, totalmem } from 'node:os';

export interface HostLimits {
  /** Whole cores, at least one. */
  readonly cores: number;
  readonly memoryBytes: number;
  /** What `ulimit -v` allows; Infinity without a limit. */
  readonly addressSpaceBytes: number;
}

/** Returns the text of a file, which is empty if there is none. */
export type ReadText = (path: string) => string;

let known: HostLimits | undefined;

export function hostLimits(): HostLimits {
  return (known ??= limitsWithin({ cores: availableParallelism(), memoryBytes: totalmem() }, readText));
}

/** Returns what the system leaves to this process of a machine. */
export function limitsWithin(machine: Pick<HostLimits, 'cores' | 'memoryBytes'>, read: ReadText): HostLimits {
  const groups = read('/proc/self/cgroup');
  const quotas = [
    ...directoriesOf(groups, '').map((directory) => read(`${directory}/cpu.max`).split(' ')),
    ...directoriesOf(groups, 'cpu').map((directory) => [read(`${directory}/cpu.cfs_quota_us`), read(`${directory}/cpu.cfs_period_us`)]),
  ].map(([quotaUs, periodUs]) => Number(quotaUs) / Number(periodUs));
  const memoryLimits = [
    ...directoriesOf(groups, '').flatMap((directory) => [`${directory}/memory.max`, `${directory}/memory.high`]),
    ...directoriesOf(groups, 'memory').map((directory) => `${directory}/memory.limit_in_bytes`),
  ].map((path) => Number(read(path)));
  return {
    cores: Math.max(1, Math.floor(least([machine.cores, ...quotas]))),
    memoryBytes: least([machine.memoryBytes, ...memoryLimits]),
    addressSpaceBytes: least([Number(/^Max address space\s+(\d+)/m.exec(read('/proc/self/limits'))?.[1])]),
  };
}

/** Returns the number of threads that control groups and `ulimit -u` allow; Infinity without a limit. */
export function threadsMax(): number {
  const groups = readText('/proc/self/cgroup');
  const ofGroups = [...directoriesOf(groups, ''), ...directoriesOf(groups, 'pids')].map((directory) => Number(readText(`${directory}/pids.max`)));
  return least([...ofGroups, Number(/^Max processes\s+(\d+)/m.exec(readText('/proc/self/limits'))?.[1])]);
}

/**
 * Returns the directories of the process's group and of those above it, for a controller of version 1, or for version 2 if
 * `controller` is empty. A container may see its own group at the top, and the others not at all.
 */
function directoriesOf(groups: string, controller: string): string[] {
  const group = [...groups.matchAll(/^\d+:([^:\n]*):(.*)$/gm)].find(([, controllers]) => controllers!.split(',').includes(controller));
  if (group === undefined) return [];
  const names = ['/sys/fs/cgroup', controller, ...group[2]!.split('/')].filter((name) => name !== '');
  return names.map((_, index) => names.slice(0, index + 1).join('/'));
}

/** The files say "max", -1 or nothing where there is no limit. */
function least(limits: readonly number[]): number {
  return Math.min(...limits.filter((limit) => limit > 0));
}

export function readText(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
