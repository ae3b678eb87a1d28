/**
 * Measures how many cores this process could use beside those that it does: they are in its cpuset, they are idle or
 * run niced programs, and the container's quota allows them.
 */
import { getPriority } from 'node:os';
import { allowedCpus, hostLimits, readText, type ReadText } from './host-limits.ts';

/** A reading that is older says nothing about the present. */
const ageMsMax = 1000;
/** The columns of /proc/stat, which has hundredths of a second. */
const Column = { nice: 1, idle: 3, iowait: 4 } as const;

export class FreeCores {
  #last = { atMs: -Infinity, usedMs: 0, freeMs: 0, freeCount: 0 };

  /** Returns the number since the last call; 0 if that is long ago. */
  measure(nowMs: number): number {
    const last = this.#last;
    if (nowMs === last.atMs) return last.freeCount;
    const { user, system } = process.cpuUsage();
    const next = { atMs: nowMs, usedMs: (user + system) / 1000, freeMs: freeCpuMs(readText, getPriority() > 0) };
    const passedMs = nowMs - last.atMs;
    const onHost = Number.isNaN(next.freeMs + last.freeMs) ? Infinity : (next.freeMs - last.freeMs) / passedMs;
    const inQuota = hostLimits().coreQuota - (next.usedMs - last.usedMs) / passedMs;
    const freeCount = passedMs > ageMsMax ? 0 : Math.max(0, Math.min(onHost, inQuota));
    this.#last = { ...next, freeCount };
    return freeCount;
  }
}

/**
 * Returns the time since the boot that this process could have had of its CPUs; NaN if the system does not tell.
 * Niced programs give way to it, unless it `isNiced` itself.
 */
export function freeCpuMs(read: ReadText, isNiced: boolean): number {
  const [total, ...cpus] = Array.from(read('/proc/stat').matchAll(/^cpu(\d*) +(.*)/gm), ([, number, times]) => ({
    number: Number(number),
    times: times!.split(' ').map(Number),
  }));
  // Some sandboxes have only zeros.
  if (total === undefined || total.times.every((time) => time === 0)) return NaN;
  const allowed = new Set(allowedCpus(read));
  // A container may be shown only its own CPUs, under other numbers.
  const isConfined = allowed.size > 0 && allowed.size < cpus.length;
  const own = isConfined ? cpus.filter(({ number }) => allowed.has(number)) : [total];
  const columns = [Column.idle, Column.iowait, ...(isNiced ? [] : [Column.nice])];
  return own.flatMap(({ times }) => columns.map((column) => times[column]! * 10)).reduce((sum, ms) => sum + ms, 0);
}
