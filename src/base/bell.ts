/**
 * Bells, which wake a thread that sleeps in the kernel beside sockets, where `Atomics.notify` does not reach it. A bell is an eventfd:
 * each ring makes it readable anew, whether or not anybody has read it.
 */
import { type Ffi, linuxFfi, openEventCalls } from './ffi.ts';

const closeOnExecute = 0o2000000;
const doNotBlock = 0o4000;

let calls: ReturnType<typeof openEventCalls> | undefined;

/** Returns the descriptor of a new bell. */
export function makeBell(ffi: Ffi): number {
  const bell = openEventCalls(ffi).eventfd(0, closeOnExecute | doNotBlock, 0, 0);
  if (bell < 0) throw new Error('the system gives no eventfd');
  return bell;
}

/** Rings a bell of this process, from any thread. */
export function ringBell(bell: number): void {
  calls ??= openEventCalls(linuxFfi()!);
  calls.eventfd_write(bell, 1n);
}
