/**
 * An arena that tells on views which are kept over an allocation, on memory that is used after it was freed, and on memory that is
 * taken for zeroed. Each block lies behind the end of all views that were there before it, as it may in a usual arena when that
 * grows. JavaScript ignores what is written there and reads `undefined`, so the test that compares values fails.
 */
import { assert } from '../../../src/base/assert.ts';
import { Arena, type ArenaSize, type Purpose } from '../../../src/memory/arena.ts';
import { PAGE_BYTES, TOP_PAGE } from '../../../src/memory/layout.ts';
import { granulesOfClass, MAX_CLASS_BYTES, sizeClassOf } from '../../../src/memory/size-classes.ts';

const garbage = 0xa5;
const alignment = 64;
/** Freed memory is never used again, so the address space has to hold all that a test allocates. */
const addressSpace = 2 ** 34;
const growthBytes = 2 ** 24;

export class StrictArena extends Arena {
  readonly #sizes = new Map<number, number>();
  readonly #mostBytes: number;
  #end: number;

  constructor({ initialBytes, maxBytes }: ArenaSize) {
    super(Arena.create({ initialBytes, maxBytes: addressSpace }).memory);
    this.#mostBytes = maxBytes;
    this.#end = this.i32[TOP_PAGE]! * PAGE_BYTES;
    this.#makeViews();
  }

  override tryAlloc(bytes: number, purpose: Purpose): number {
    const size = sizeOf(bytes);
    const start = Math.ceil(this.#end / alignment) * alignment;
    if (this.usedBytes + size > this.#mostBytes || start + size > addressSpace) return 0;
    this.#end = start + size;
    if (this.#end > this.buffer.byteLength) this.buffer.grow(Math.min(addressSpace, Math.ceil(this.#end / growthBytes) * growthBytes));
    this.#makeViews();
    this.u8.fill(garbage, start);
    this.count(size / 8, purpose);
    this.#sizes.set(start / 8, size);
    return start / 8;
  }

  override free(address: number, purpose: Purpose): void {
    const size = this.capacityBytes(address);
    this.u8.fill(garbage, address * 8, address * 8 + size);
    this.count(-size / 8, purpose);
    this.#sizes.delete(address);
  }

  override capacityBytes(address: number): number {
    const size = this.#sizes.get(address);
    assert(size !== undefined, 'an address is that of a block in use');
    return size;
  }

  override check(): void {
    assert(this.#sizes.values().reduce((sum, size) => sum + size, 0) === this.usedBytes, 'the bytes in use are counted');
  }

  #makeViews(): void {
    const { buffer } = this;
    const bytes = Math.ceil(this.#end / 8) * 8;
    this.u8 = new Uint8Array(buffer, 0, bytes);
    this.u16 = new Uint16Array(buffer, 0, bytes / 2);
    this.i32 = new Int32Array(buffer, 0, bytes / 4);
    this.f64 = new Float64Array(buffer, 0, bytes / 8);
    this.view = new DataView(buffer, 0, bytes);
  }
}

/** Returns what a usual arena would take for a block of `bytes`. */
function sizeOf(bytes: number): number {
  return bytes <= MAX_CLASS_BYTES ? granulesOfClass(sizeClassOf(bytes)) * 8 : Math.ceil(bytes / PAGE_BYTES) * PAGE_BYTES;
}
