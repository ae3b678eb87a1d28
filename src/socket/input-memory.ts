/**
 * Memory for what clients have sent and cannot be executed yet, which is used again and again. A busy server would otherwise need
 * some gigabytes of fresh memory a second: the garbage collector would look through the whole heap all the time, and the system
 * would have to map every page again.
 *
 * Shared memory that is not kept goes back to the system at once. It would otherwise stay until every thread that has seen it has
 * collected its garbage, and for as long as an idle client's last request points into it.
 */
import { noteGarbage } from '../base/large-garbage.ts';
import { memoryReturn } from '../base/system-memory.ts';

/** The memory that a connection may keep while nothing is waiting. Larger memory comes from here and is given back. */
export const ownBytes = 16 * 1024;
/** Up to this many bytes of either kind are kept for later use, of all sizes together. */
const keptBytes = 64 * 1024 * 1024;
/** Larger memory has room for this much more than was asked for, since options may follow a large value. */
const spareBytes = 1024 * 1024;
/** Memory of a size that nobody has asked for in this many seconds is dropped. */
const keptSeconds = 3;

/** The free memory of one length. */
interface Stack<T> {
  readonly free: T[];
  unusedSeconds: number;
}

/** Free memory of one kind, by the length that was asked for. */
class Shelf<T extends { readonly byteLength: number }> {
  readonly #stacks = new Map<number, Stack<T>>();
  readonly #drop: (memory: T) => void;
  #bytes = 0;

  /** `drop` is given the memory that is not kept. */
  constructor(drop: (memory: T) => void) {
    this.#drop = drop;
  }

  take(length: number): T | undefined {
    const stack = this.#stacks.get(length);
    if (stack === undefined) return undefined;
    stack.unusedSeconds = 0;
    const memory = stack.free.pop();
    if (memory !== undefined) this.#bytes -= memory.byteLength;
    return memory;
  }

  put(length: number, memory: T): void {
    if (this.#bytes + memory.byteLength > keptBytes) return this.#drop(memory);
    const stack = this.#stacks.get(length);
    if (stack === undefined) this.#stacks.set(length, { free: [memory], unusedSeconds: 0 });
    else stack.free.push(memory);
    this.#bytes += memory.byteLength;
  }

  dropUnused(): void {
    for (const [length, stack] of this.#stacks) {
      if (++stack.unusedSeconds < keptSeconds) continue;
      this.#stacks.delete(length);
      for (const memory of stack.free) {
        this.#bytes -= memory.byteLength;
        this.#drop(memory);
      }
    }
  }
}

const loans = new WeakMap<SharedArrayBuffer, number>();
const own = new Shelf<Uint8Array>((memory) => noteGarbage(memory.length));
const shared = new Shelf<SharedArrayBuffer>((memory) => {
  memoryReturn()?.(memory, 0, memory.byteLength);
  noteGarbage(memory.byteLength);
});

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
  return memory;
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

/** Drops the free memory that has not been needed for a while. Called once a second. */
export function dropUnusedMemory(): void {
  own.dropUnused();
  shared.dropUnused();
}

function powerOfTwoFor(bytes: number): number {
  return 2 ** Math.ceil(Math.log2(bytes));
}
