/**
 * Chunks of lists (list-chunk.ts) in compressed form. Count and bytes stay in their words, and `start` tells the form.
 *
 *     0       4       8       12            16             20              24
 *     ┌───────┬───────┬───────┬─────────────┬──────────────┬───────────────┬───────┐
 *     │ count │ bytes │ start │ frame bytes │ bytes in it  │ bytes skipped │ frame │
 *     └───────┴───────┴───────┴─────────────┴──────────────┴───────────────┴───────┘
 *
 * Readers get a copy outside the arena, so reading takes none of its memory. Whoever changes a chunk expands it first.
 */
import { assert } from '../base/assert.ts';
import { zstd } from '../base/zstd.ts';
import { type Arena, Purpose } from '../memory/arena.ts';
import {
  BYTES, bytesOf, type ChunkMemory, CompressedStart, COUNT, countOf, endOf, HEADER_BYTES, isPlain, offsetOf, START, startOf,
} from './list-chunk.ts';

const FRAME_BYTES = 3;
const FRAMED_BYTES = 4;
const SKIPPED_BYTES = 5;
const FRAME_AT = 24;
/** A smaller chunk cannot shrink, and a larger one would make a push or a pop a slow command. */
const [LEAST_BYTES, MOST_BYTES] = [64, 128 * 1024];
/** A chunk has to shrink to this share of its size. */
const SHARE_MAX = 7 / 8;

/** The address of a chunk in its copy. */
export const COPIED = 0;

/** Returns a compressed copy of a chunk; 0 if it does not shrink, or there is no memory. */
export function compressChunk(arena: Arena, chunk: number): number {
  const bytes = bytesOf(arena.i32, chunk);
  if (bytes < LEAST_BYTES || bytes > MOST_BYTES) return 0;
  const frame = zstd().compress(arena.u8.subarray(startOf(arena.i32, chunk), endOf(arena.i32, chunk)), Math.floor(bytes * SHARE_MAX) - FRAME_AT);
  if (frame === undefined) return 0;
  const fresh = arena.tryAlloc(FRAME_AT + frame.length, Purpose.value);
  if (fresh === 0) return 0;
  const { i32, u8 } = arena;
  i32.set([countOf(i32, chunk), bytes, isPlain(i32, chunk) ? CompressedStart.plain : CompressedStart.packed, frame.length, bytes, 0], fresh * 2);
  u8.set(frame, fresh * 8 + FRAME_AT);
  return fresh;
}

/** Returns new memory that has the elements of a compressed chunk as an ordinary one, at `COPIED`. */
export function readChunk({ i32, u8 }: Arena, chunk: number): ChunkMemory {
  const { buffer } = Buffer.allocUnsafeSlow(HEADER_BYTES + i32[chunk * 2 + FRAMED_BYTES]!);
  const copy = { i32: new Int32Array(buffer, 0, HEADER_BYTES / 4), u8: new Uint8Array(buffer) };
  const frameAt = chunk * 8 + FRAME_AT;
  zstd().decompress(u8.subarray(frameAt, frameAt + i32[chunk * 2 + FRAME_BYTES]!), copy.u8.subarray(HEADER_BYTES));
  copy.i32[COUNT] = countOf(i32, chunk);
  copy.i32[BYTES] = bytesOf(i32, chunk);
  copy.i32[START] = isPlain(i32, chunk) ? 0 : HEADER_BYTES + i32[chunk * 2 + SKIPPED_BYTES]!;
  return copy;
}

/** Returns an ordinary chunk with the elements of a compressed one; 0 if there is no memory. */
export function expandChunk(arena: Arena, chunk: number): number {
  const fresh = arena.tryAlloc(HEADER_BYTES + bytesOf(arena.i32, chunk), Purpose.value);
  if (fresh === 0) return 0;
  const { i32, u8 } = readChunk(arena, chunk);
  arena.i32.set([countOf(i32, COPIED), bytesOf(i32, COPIED), isPlain(i32, COPIED) ? 0 : HEADER_BYTES], fresh * 2);
  arena.u8.set(u8.subarray(startOf(i32, COPIED), endOf(i32, COPIED)), fresh * 8 + HEADER_BYTES);
  return fresh;
}

/** Removes `n` elements at an end of a compressed chunk, which needs no memory: they stay in the frame. Returns the chunk. */
export function trimChunk(arena: Arena, chunk: number, index: number, n: number): number {
  assert(index === 0 || index + n === countOf(arena.i32, chunk), 'ranges are removed at the ends of a list');
  const { i32, u8 } = readChunk(arena, chunk);
  const bytes = offsetOf(i32, u8, COPIED, index + n) - offsetOf(i32, u8, COPIED, index);
  arena.i32[chunk * 2 + COUNT]! -= n;
  arena.i32[chunk * 2 + BYTES]! -= bytes;
  if (index === 0) arena.i32[chunk * 2 + SKIPPED_BYTES]! += bytes;
  return chunk;
}
