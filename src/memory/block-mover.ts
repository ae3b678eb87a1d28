/**
 * Moves blocks out of sparse slabs, into the slab that their class is filling. That one is soon full, and the next takes its place. So when all
 * blocks have been offered once, each slab is either dense or free. A block keeps its size, so no count of bytes changes.
 *
 * The arena does not know who refers to a block. Structures offer their own, in methods named `moveSome`: these do a small piece of work at a
 * position, which is 0 at first, and return the next position or `moveEnd`. A position is never an address. Any position is valid for any
 * structure, so that may change or be replaced between two calls.
 */
import { copyBytes } from '../base/copy-bytes.ts';
import type { Arena } from './arena.ts';

export const moveEnd = Infinity;

/** Work is counted in blocks that are looked at. A move counts as this many, and one more for each `bytesPerWork`. */
const workOfMove = 4;
const bytesPerWork = 512;
const muchBytes = 128 * 1024;

export class BlockMover {
  /** A slab is sparse if less than this share of its blocks is in use. */
  denseShare = 1;
  /** These count since `begin`: the blocks that have moved, and those that were left in place. */
  movedCount = 0;
  leftCount = 0;
  protected readonly arena: Arena;
  #copiedBytes = 0;

  constructor(arena: Arena) {
    this.arena = arena;
  }

  begin(): void {
    this.movedCount = this.leftCount = this.#copiedBytes = 0;
  }

  get work(): number {
    return this.leftCount + this.movedCount * workOfMove + Math.floor(this.#copiedBytes / bytesPerWork);
  }

  /** Whether a piece of work should be broken off, and begun again later. The blocks that it has moved will stay then. */
  get hasCopiedMuch(): boolean {
    return this.#copiedBytes >= muchBytes;
  }

  /** Offers the block whose only reference is the word at Int32 index `at`, which may hold 0. Returns the word as it is afterwards. */
  moveAt(at: number): number {
    const addr = this.arena.i32[at]!;
    const copy = addr === 0 ? 0 : this.copy(addr);
    if (copy === 0) return addr;
    this.arena.i32[at] = copy;
    this.release(addr);
    return copy;
  }

  /** Offers a block. Returns 0 if it stays, or else a copy: the caller changes all references, and releases the original. */
  copy(addr: number): number {
    const { arena } = this;
    const copy = this.shouldMove(addr) ? arena.takeTwin(addr) : 0;
    if (copy === 0) {
      this.leftCount++;
      return 0;
    }
    const bytes = arena.capacityBytes(addr);
    copyBytes(arena.u8, copy * 8, arena.u8, addr * 8, bytes);
    this.movedCount++;
    this.#copiedBytes += bytes;
    return copy;
  }

  /** Frees a block that has been copied, or else its copy. */
  release(addr: number): void {
    this.arena.freeTwin(addr);
  }

  protected shouldMove(addr: number): boolean {
    return this.arena.isInSparseSlab(addr, this.denseShare);
  }
}

/** For tests: moves every block that can move, and overwrites its old place, so that a stale address shows at once. */
export class EagerMover extends BlockMover {
  override get hasCopiedMuch(): boolean {
    return false;
  }

  override release(addr: number): void {
    this.arena.u8.fill(0xdb, addr * 8, addr * 8 + this.arena.capacityBytes(addr));
    super.release(addr);
  }

  protected override shouldMove(): boolean {
    return true;
  }
}
