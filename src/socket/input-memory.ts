/**
 * Memory for what clients have sent and cannot be executed yet, which is used again and again. A busy server would otherwise need
 * some gigabytes of fresh memory a second: the garbage collector would look through the whole heap all the time, and the system
 * would have to map every page again.
 *
 * Shared memory that is not kept goes back to the system at once. It would otherwise stay until every thread that has seen it has
 * collected its garbage, and for as long as an idle client's last request points into it.
 */
import { copyBytes } from '../base/copy-bytes.ts';
import { addPool, copyAndFree, freeBuffer, freedRequestBytesMin, type Pool } from '../base/spare-memory.ts';

/** The memory that a connection may keep while nothing is waiting. Larger memory comes from here and is given back. */
export const ownBytes = 16 * 1024;
/** Up to this many bytes of either kind are kept for later use, of all sizes together. */
const keptBytes = 64 * 1024 * 1024;
/** Larger memory has room for this much more than was asked for, since options may follow a large value. */
const spareBytes = 1024 * 1024;

/** The free memory of one length. The first `unusedCount` have not been taken since the last `dropUnused`. */
interface Stack<T> {
  readonly free: T[];
  unusedCount: number;
}

/** Free memory of one kind, by the length that was asked for. */
class Shelf<T extends { readonly byteLength: number }> implements Pool {
  readonly #stacks = new Map<number, Stack<T>>();
  readonly #drop: (memory: T) => void;
  #bytes = 0;

  /** `drop` is given the memory that is not kept. */
  constructor(drop: (memory: T) => void) {
    this.#drop = drop;
    addPool(this);
  }

  take(length: number): T | undefined {
    const stack = this.#stacks.get(length);
    if (stack === undefined) return undefined;
    const memory = stack.free.pop();
    stack.unusedCount = Math.min(stack.unusedCount, stack.free.length);
    if (memory !== undefined) this.#bytes -= memory.byteLength;
    return memory;
  }

  put(length: number, memory: T): void {
    const { byteLength } = memory;
    if (byteLength > freedRequestBytesMin || this.#bytes + byteLength > keptBytes) return this.#drop(memory);
    const stack = this.#stacks.get(length);
    if (stack === undefined) this.#stacks.set(length, { free: [memory], unusedCount: 0 });
    else stack.free.push(memory);
    this.#bytes += memory.byteLength;
  }

  dropUnused(): void {
    for (const [length, stack] of this.#stacks) {
      for (const memory of stack.free.splice(0, stack.unusedCount)) {
        this.#bytes -= memory.byteLength;
        this.#drop(memory);
      }
      stack.unusedCount = stack.free.length;
      if (stack.unusedCount === 0) this.#stacks.delete(length);
    }
  }
}

/** The number of further users of each memory that has come from `takeSharedMemory`. */
const loans = new WeakMap<ArrayBufferLike, number>();
const own = new Shelf<Uint8Array>(freeBuffer);
const shared = new Shelf<SharedArrayBuffer>((memory) => freeBuffer(new Uint8Array(memory, 0, memory.byteLength)));

/** Returns memory with arbitrary contents for at least `bytes`. */
export function takeMemory(bytes: number): Uint8Array {
  const length = Math.max(ownBytes, powerOfTwoFor(bytes));
  return own.take(length) ?? new Uint8Array(Buffer.allocUnsafeSlow(length).buffer, 0, length);
}

/** Takes back what came from `takeMemory`. Nobody may use it any more. */
export function giveMemoryBack(memory: Uint8Array): void {
  own.put(memory.length, memory);
}

/** Returns shared memory with arbitrary contents that can grow to at least `bytes`. `committedBytes` of it can be used at once. */
export function takeSharedMemory(committedBytes: number, bytes: number): SharedArrayBuffer {
  const maxByteLength = bytes > keptBytes ? bytes + spareBytes : powerOfTwoFor(bytes);
  const memory = shared.take(maxByteLength) ?? new SharedArrayBuffer(committedBytes, { maxByteLength });
  if (memory.byteLength < committedBytes) memory.grow(committedBytes);
  loans.set(memory, 0);
  return memory;
}

/** Returns such memory for at least `length` bytes, with the first `usedBytes` of `bytes`, which are given back. */
export function withSharedRoom(bytes: Uint8Array, usedBytes: number, length: number): Uint8Array {
  const committedBytes = length + spareBytes;
  if (isSharedMemory(bytes) && committedBytes <= bytes.buffer.maxByteLength) {
    bytes.buffer.grow(Math.max(committedBytes, bytes.buffer.byteLength));
    return new Uint8Array(bytes.buffer, 0, committedBytes);
  }
  const larger = new Uint8Array(takeSharedMemory(committedBytes, committedBytes * 2), 0, committedBytes);
  moveOut(larger, 0, bytes, 0, usedBytes);
  if (isSharedMemory(bytes)) giveSharedMemoryBack(bytes.buffer);
  return larger;
}

/** Whether bytes lie in such memory. */
export function isSharedMemory(bytes: Uint8Array): bytes is Uint8Array<SharedArrayBuffer> {
  return loans.has(bytes.buffer);
}

/** Copies bytes that the caller is done with. Many bytes in such memory are not held twice, unless it is lent. */
export function moveOut(target: Uint8Array, to: number, source: Uint8Array, from: number, length: number): void {
  const isFreed = length >= freedRequestBytesMin && loans.get(source.buffer) === 0;
  (isFreed ? copyAndFree : copyBytes)(target, to, source, from, length);
}

/** Notes that such memory has one more user, who has to give it back too. */
export function lendSharedMemory(memory: SharedArrayBuffer): void {
  loans.set(memory, (loans.get(memory) ?? 0) + 1);
}

/** Takes back what came from `takeSharedMemory`, once all its users have called this. */
export function giveSharedMemoryBack(memory: SharedArrayBuffer): void {
  const count = loans.get(memory) ?? 0;
  if (count === 0) shared.put(memory.maxByteLength, memory);
  else loans.set(memory, count - 1);
}

function powerOfTwoFor(bytes: number): number {
  return 2 ** Math.ceil(Math.log2(bytes));
}
