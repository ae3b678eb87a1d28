/**
 * How many cores, how much memory and how much address space this process may use. Linux tells its limits in files: those of the
 * process's control group and of every group above it count, in version 1 and in version 2. A container may be
 * resized while it runs, so they are read again every few seconds.
 *
 * `memory.high` is no limit of the process: the kernel only throttles a group there, and controllers move it to find
 * out what a program needs. It bounds what is available, as other processes do.
 */
import { readFileSync } from 'node:fs';
import { availableParallelism, totalmem } from 'node:os';
import { performance } from 'node:perf_hooks';
import { processResidentBytes } from './system-memory.ts';

export interface HostLimits {
  /** The CPU time that may be used, in cores. A quota may make it a fraction. */
  readonly coreQuota: number;
  /** The nearest whole number, at least one. */
  readonly cores: number;
  readonly memoryBytes: number;
  /** What `ulimit -v` allows; Infinity without a limit. */
  readonly addressSpaceBytes: number;
}

/** Returns the text of a file, which is empty if there is none. */
export type ReadText = (path: string) => string;

interface MemoryGroup {
  readonly directory: string;
  /** The size at which the kernel kills a process of the group, and that at which it throttles the group. */
  readonly limitBytes: number;
  readonly highBytes: number;
}

const validMs = 2000;

/** `untilMs` is Infinity on a system without control groups. */
let known: { readonly limits: HostLimits; readonly untilMs: number } | undefined;

export function hostLimits(): HostLimits {
  if (known !== undefined && (known.untilMs === Infinity || performance.now() < known.untilMs)) return known.limits;
  const hasGroups = readText('/proc/self/cgroup') !== '';
  const untilMs = hasGroups || known !== undefined ? performance.now() + validMs : Infinity;
  // A process that is out of file descriptors can read nothing, but still has its limits.
  const kept = hasGroups ? undefined : known?.limits;
  const limits = kept ?? limitsWithin({ cores: availableParallelism(), memoryBytes: totalmem() }, readText);
  known = { limits, untilMs };
  return limits;
}

/** Returns what the system leaves to this process of a machine. */
export function limitsWithin(machine: Pick<HostLimits, 'cores' | 'memoryBytes'>, read: ReadText): HostLimits {
  const groups = read('/proc/self/cgroup');
  const quotas = [
    ...directoriesOf(groups, '').map((directory) => read(`${directory}/cpu.max`).split(' ')),
    ...directoriesOf(groups, 'cpu').map((directory) => [read(`${directory}/cpu.cfs_quota_us`), read(`${directory}/cpu.cfs_period_us`)]),
  ].map(([quotaUs, periodUs]) => Number(quotaUs) / Number(periodUs));
  const quota = least(quotas);
  // Node counts the quota in already, but rounds it down.
  const coreQuota = Math.min(quota, (machine.cores === Math.floor(quota) && allowedCpus(read).length) || machine.cores);
  return {
    coreQuota,
    cores: Math.max(1, Math.round(coreQuota)),
    memoryBytes: least([machine.memoryBytes, ...memoryGroups(read).map(({ limitBytes }) => limitBytes)]),
    addressSpaceBytes: least([Number(/^Max address space\s+(\d+)/m.exec(read('/proc/self/limits'))?.[1])]),
  };
}

/** Returns the limit of the process. `givenBytes` is the value of maxmemory-process. */
export function processLimitBytes(givenBytes: number): number {
  return givenBytes || hostLimits().memoryBytes;
}

/** Returns how much more memory this process can take now, also within `givenBytes` of maxmemory-process. */
export function processRoomBytes(givenBytes: number): number {
  return Math.min(availableMemoryBytes(), (givenBytes || Infinity) - processResidentBytes());
}

/** Returns how much more memory this process can take now, within its control groups and on the host. */
export function availableMemoryBytes(read = readText, countsSwap = false): number {
  const ownBytes = bytesOf(read('/proc/self/status'), 'VmRSS', 1024) ?? process.resourceUsage().maxRSS * 1024;
  const host = read('/proc/meminfo');
  const swapBytes = countsSwap ? (bytesOf(host, 'SwapFree', 1024) ?? 0) : 0;
  // The page cache counts for a group too, but gives way.
  const inGroups = memoryGroups(read).map(({ directory, limitBytes, highBytes }) => {
    const stat = read(`${directory}/memory.stat`);
    const fields = ['(?:anon|total_rss)', '(?:total_)?shmem', 'sock', 'pagetables'];
    const usedBytes = fields.reduce((sum, field) => sum + (bytesOf(stat, field) ?? 0), 0);
    const softBytes = highBytes === Infinity ? Infinity : highBytes + Math.min(swapBytes, swapLeftIn(directory, read));
    return Math.min(limitBytes, softBytes) - Math.max(ownBytes, usedBytes);
  });
  const onHostBytes = bytesOf(host, 'MemAvailable', 1024) ?? totalmem() - ownBytes;
  return Math.min(onHostBytes + zfsCacheBytes(read) + swapBytes, ...inGroups);
}

/** Returns how much more a group of version 2 may swap out. */
function swapLeftIn(directory: string, read: ReadText): number {
  const maxBytes = Number.parseInt(read(`${directory}/memory.swap.max`), 10);
  return Number.isNaN(maxBytes) ? Infinity : Math.max(0, maxBytes - Number(read(`${directory}/memory.swap.current`)));
}

/** Returns by how much the cache of ZFS shrinks on demand. Linux leaves that out of MemAvailable. */
function zfsCacheBytes(read: ReadText): number {
  const stats = read('/proc/spl/kstat/zfs/arcstats');
  // A line has a name, the number of a type, and a value.
  const [sizeBytes, leastBytes] = ['size', 'c_min'].map((name) => bytesOf(stats, `${name}\\s+\\d+`) ?? 0);
  return Math.max(0, sizeBytes! - leastBytes!);
}

function bytesOf(text: string, field: string, unitBytes = 1): number | undefined {
  const digits = new RegExp(`^${field}:?\\s+(\\d+)`, 'm').exec(text)?.[1];
  return digits === undefined ? undefined : Number(digits) * unitBytes;
}

/** Returns the number of threads that control groups and `ulimit -u` allow; Infinity without a limit. */
export function threadsMax(): number {
  const groups = readText('/proc/self/cgroup');
  const ofGroups = [...directoriesOf(groups, ''), ...directoriesOf(groups, 'pids')].map((directory) => Number(readText(`${directory}/pids.max`)));
  return least([...ofGroups, Number(/^Max processes\s+(\d+)/m.exec(readText('/proc/self/limits'))?.[1])]);
}

/** Returns the control groups that limit the memory of this process. */
function memoryGroups(read: ReadText): MemoryGroup[] {
  const groups = read('/proc/self/cgroup');
  const limitIn = (path: string): number => least([Number(read(path))]);
  const ofVersion2 = directoriesOf(groups, '').map((directory) => ({
    directory,
    limitBytes: limitIn(`${directory}/memory.max`),
    highBytes: limitIn(`${directory}/memory.high`),
  }));
  // Version 1 also tells the lowest limit of the groups above, which a container does not see.
  const ofVersion1 = directoriesOf(groups, 'memory').map((directory) => {
    const inheritedBytes = bytesOf(read(`${directory}/memory.stat`), 'hierarchical_memory_limit') ?? Infinity;
    const limitBytes = least([limitIn(`${directory}/memory.limit_in_bytes`), inheritedBytes]);
    return { directory, limitBytes, highBytes: Infinity };
  });
  return [...ofVersion2, ...ofVersion1].filter(
    ({ limitBytes, highBytes }) => Math.min(limitBytes, highBytes) < Number.MAX_SAFE_INTEGER,
  );
}

/** Returns the numbers of the CPUs on which the process may run; none if the system does not tell. */
export function allowedCpus(read: ReadText): number[] {
  const list = /^Cpus_allowed_list:(.*)/m.exec(read('/proc/self/status'))?.[1] ?? '';
  return [...list.matchAll(/(\d+)(?:-(\d+))?/g)].flatMap(([, first, last = first]) =>
    Array.from({ length: Number(last) - Number(first) + 1 }, (_, i) => Number(first) + i));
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
