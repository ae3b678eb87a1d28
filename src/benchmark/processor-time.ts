/** Measures the CPU time of another process. */
import { readdirSync, readFileSync } from 'node:fs';
import { linuxFfi, pointer } from '../base/ffi.ts';

const ticksPerSecond = 100;

/**
 * Returns the seconds that all current threads of the process have used, or NaN if the system does not tell. It is the
 * scheduler's own count. The times in /proc/PID/stat depend on which thread is running at a clock tick, and show only
 * half of the time of a thread that sleeps often.
 */
export function processorSeconds(pid: number): number {
  try {
    return threadTimes(pid).reduce((sum, { seconds }) => sum + seconds, 0);
  } catch {
    return Number.NaN;
  }
}

/** The same with the threads that have ended, from the process's CPU clock. It needs `node:ffi`. */
export function wholeProcessSeconds(pid: number): number {
  using library = linuxFfi()!.dlopen(null, { clock_gettime: { arguments: ['int32', pointer], return: 'int32' } });
  const [clock, time] = [(~pid << 3) | 2, Buffer.alloc(16)];
  if (library.functions.clock_gettime(clock, time) !== 0) throw new Error(`the process ${pid} has ended`);
  return Number(time.readBigInt64LE(0)) + Number(time.readBigInt64LE(8)) / 1e9;
}

export function mainThreadSeconds(pid: number): number {
  return Number(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'utf8').split(' ')[0]) / 1e9;
}

export interface ThreadTime {
  readonly id: string;
  readonly name: string;
  readonly seconds: number;
}

/** Returns the time of each thread, the oldest first. Throws if the system does not tell. */
export function threadTimes(pid: number): ThreadTime[] {
  const folder = `/proc/${pid}/task`;
  return readdirSync(folder)
    .toSorted((a, b) => Number(a) - Number(b))
    .map((thread) => ({
      id: thread,
      name: readFileSync(`${folder}/${thread}/comm`, 'utf8').trim(),
      seconds: Number(readFileSync(`${folder}/${thread}/schedstat`, 'utf8').split(' ')[0]) / 1e9,
    }));
}

/** Returns the seconds that the ended children of a process have used. */
export function childSeconds(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8')
    .replace(/^.*\) /s, '')
    .split(' ');
  return (Number(fields[13]) + Number(fields[14])) / ticksPerSecond;
}
