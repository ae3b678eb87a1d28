/** Reads and sets the CPUs on which the calling thread may run. Threads and processes that it starts inherit them. */
import { linuxFfi, pointer } from '../base/ffi.ts';

const cpuCountMax = 8192;
const signature = { arguments: ['int32', 'uint32', pointer], return: 'int32' } as const;

export function allowedCpus(): number[] {
  using library = linuxFfi()!.dlopen(null, { sched_getaffinity: signature });
  const mask = new Uint8Array(cpuCountMax / 8);
  if (library.functions.sched_getaffinity(0, mask.length, mask) !== 0) throw new Error('sched_getaffinity has failed');
  return Array.from({ length: cpuCountMax }, (_, cpu) => cpu).filter((cpu) => mask[cpu >> 3]! & (1 << (cpu & 7)));
}

export function pinThread(cpus: readonly number[]): void {
  using library = linuxFfi()!.dlopen(null, { sched_setaffinity: signature });
  const mask = new Uint8Array(cpuCountMax / 8);
  for (const cpu of cpus) mask[cpu >> 3]! |= 1 << (cpu & 7);
  if (library.functions.sched_setaffinity(0, mask.length, mask) !== 0) {
    throw new Error(`the system does not allow pinning a thread to the CPUs ${cpus.join()}`);
  }
}

/** Calls `start` with this thread pinned. */
export function onCpus<T>(cpus: readonly number[], start: () => T): T {
  const before = allowedCpus();
  pinThread(cpus);
  try {
    return start();
  } finally {
    pinThread(before);
  }
}
