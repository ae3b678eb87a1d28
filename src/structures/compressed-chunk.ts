/**
 * Chunks of lists (list-chunk.ts) as packed nodes (packed-node.ts). Count and bytes stay in their words, `start` tells
 * the form, and the fourth word has the bytes of elements that have been removed from the beginning.
 *
 * Whoever changes a chunk expands it first.
 */
import { assert } from '../base/assert.ts';
import { type Arena, Purpose } from '../memory/arena.ts';
import {
  BYTES,
  bytesOf,
  type ChunkMemory,
  CompressedStart,
  COUNT,
  countOf,
  endOf,
  HEADER_BYTES,
  isPlain,
  offsetOf,
  START,
  startOf,
} from './list-chunk.ts';
import { packNode, readPackedNode } from './packed-node.ts';

const SKIPPED_BYTES = 3;

/** The address of a chunk in its copy. */
export const COPIED = 0;

/** Returns a compressed copy of a chunk; 0 if it does not shrink, or there is no memory. */
export function compressChunk(arena: Arena, chunk: number): number {
  const bytes = bytesOf(arena.i32, chunk);
  const fresh = packNode(arena, startOf(arena.i32, chunk), bytes);
  if (fresh === 0) return 0;
  const { i32 } = arena;
  i32.set(
    [countOf(i32, chunk), bytes, isPlain(i32, chunk) ? CompressedStart.plain : CompressedStart.packed, 0],
    fresh * 2,
  );
  return fresh;
}

/** Returns other memory that has the elements of a compressed chunk as an ordinary one, at `COPIED`. */
export function readChunk(arena: Arena, chunk: number): ChunkMemory {
  const { i32 } = arena;
  const copy = readPackedNode(arena, chunk);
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
