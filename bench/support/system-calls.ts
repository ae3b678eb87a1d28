/** Counts the system calls of another process with perf_event_open(2). It needs tracefs and the right to trace, as root has. */
import { closeSync, readdirSync, readFileSync, readSync } from 'node:fs';
import { linuxFfi, pointer } from '../../src/base/ffi.ts';
import { errnoOf } from '../../src/persistence/errno-of.ts';

const perfEventOpen = process.arch === 'x64' ? 298 : 241;
const [tracepointType, inheritFlag, closeOnExec] = [2, 2, 8];

export class SystemCalls {
  /** One for each thread, which also counts for the threads that this one starts. */
  readonly #counters: readonly number[] = [];

  constructor(pid: number) {
    const attributes = Buffer.alloc(64);
    attributes.writeUInt32LE(tracepointType, 0);
    attributes.writeUInt32LE(inheritFlag, 40);
    const idPath = '/sys/kernel/tracing/events/raw_syscalls/sys_enter/id';
    if (errnoOf(() => attributes.writeUInt32LE(Number(readFileSync(idPath, 'latin1')), 8)) !== 0) return;
    using library = linuxFfi()!.dlopen(null, { syscall: { arguments: ['int32', pointer, 'int32', 'int32', 'int32', 'int32'], return: 'int32' } });
    this.#counters = readdirSync(`/proc/${pid}/task`)
      .map((thread) => library.functions.syscall(perfEventOpen, attributes, Number(thread), -1, -1, closeOnExec))
      .filter((counter) => counter >= 0);
  }

  /** It stays 0 where the system does not tell. */
  get count(): number {
    const value = Buffer.alloc(8);
    return this.#counters.reduce((sum, counter) => sum + (readSync(counter, value) === 8 ? Number(value.readBigUInt64LE()) : 0), 0);
  }

  close(): void {
    for (const counter of this.#counters) closeSync(counter);
  }
}
