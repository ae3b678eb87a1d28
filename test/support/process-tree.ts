/** What this process and all that it has started do, as Linux tells it. Elsewhere only this process is seen. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';

interface Entry {
  readonly pid: string;
  readonly parentPid: string;
  /** With that of the children that have ended. */
  readonly cpuTicks: number;
}

const ticksPerSecond = 100;
/** Without these lists, which some kernels lack, all processes of the host have to be read. */
const listsChildren = existsSync(`/proc/self/task/${process.pid}/children`);

/** Returns the CPU time of this process and its descendants, also of those that have ended. */
export function treeCpuSeconds(): number {
  if (process.platform !== 'linux') return (process.cpuUsage().user + process.cpuUsage().system) / 1e6;
  return tree().reduce((sum, { cpuTicks }) => sum + cpuTicks, 0) / ticksPerSecond;
}

/** Returns how long the threads of this process's living descendants have run or have waited for a core. */
export function descendantsBusyMs(): number {
  if (process.platform !== 'linux') return 0;
  const threads = tree()
    .slice(1)
    .flatMap(({ pid }) => list(`/proc/${pid}/task`).map((thread) => `/proc/${pid}/task/${thread}`));
  return threads.reduce((sum, thread) => {
    const [runNs = 0, waitNs = 0] = read(`${thread}/schedstat`).split(' ').map(Number);
    return sum + (runNs + waitNs) / 1e6;
  }, 0);
}

/** Returns the entry of this process, and then those of its descendants. */
function tree(): Entry[] {
  if (listsChildren) return treeOf(String(process.pid));
  const all = list('/proc').flatMap((name) => (/^\d+$/.test(name) ? entryOf(name) : []));
  const found = all.filter(({ pid }) => pid === String(process.pid));
  for (const { pid } of found) found.push(...all.filter(({ parentPid }) => parentPid === pid));
  return found;
}

function treeOf(pid: string): Entry[] {
  const children = list(`/proc/${pid}/task`).flatMap(
    (thread) => read(`/proc/${pid}/task/${thread}/children`).match(/\d+/g) ?? [],
  );
  return [...entryOf(pid), ...children.flatMap(treeOf)];
}

function entryOf(pid: string): Entry[] {
  const text = read(`/proc/${pid}/stat`);
  if (text === '') return [];
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  return [
    { pid, parentPid: fields[1]!, cpuTicks: fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0) },
  ];
}

/** Returns nothing for a process that has just ended. */
function read(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return '';
  }
}

function list(path: string): string[] {
  try {
    return readdirSync(path);
  } catch {
    return [];
  }
}
