/** Offers the blocks of a table to a mover (memory/block-mover.ts). Every entry keeps its place, so scans and their positions are not affected. */
import type { Arena } from '../memory/arena.ts';
import type { BlockMover } from '../memory/block-mover.ts';
import { BUCKET_PLACES, BUCKET_WORDS, REFERENCES } from './bucket-array.ts';
import { scanEnd } from './scan-end.ts';
import { depthOf, directoryDepthOf, N_MASK, ownSegmentOf, SEGMENT_WORDS, SHAPE } from './segments.ts';

/** Offers the directory, and the buckets of the segment that has a hash position. Returns the Int32 index of that segment. */
export function moveSegment(arena: Arena, root: number, mover: BlockMover, position: number): number {
  const depth = directoryDepthOf(arena.i32, root);
  if (depth > 0 && position === 0) mover.moveAt(root);
  const segment = ownSegmentOf(arena.i32, root, position);
  const before = arena.i32[segment]!;
  const buckets = mover.moveAt(segment);
  if (buckets === before) return segment;
  const mirrors = 1 << (depth - depthOf(arena.i32[segment + SHAPE]!));
  for (let mirror = 1; mirror < mirrors; mirror++) arena.i32[segment + mirror * SEGMENT_WORDS] = buckets;
  return segment;
}

/**
 * Does what `moveSegment` does, and calls `moveRecord` with the Int32 index of each reference in the bucket at the position. Returns the next
 * position, which is `scanEnd` at the end.
 */
export function moveBucket(arena: Arena, root: number, mover: BlockMover, position: number, moveRecord: (at: number) => void): number {
  const segment = moveSegment(arena, root, mover, position);
  const shape = arena.i32[segment + SHAPE]!;
  const n = shape & N_MASK;
  const span = scanEnd / (1 << depthOf(shape));
  const start = position - (position % span);
  if (n === 0) return start + span;
  const index = Math.floor(((position - start) * n) / span);
  const first = arena.i32[segment]! * 2 + index * BUCKET_WORDS + REFERENCES;
  for (let at = first; at < first + BUCKET_PLACES; at++) {
    if (mover.hasCopiedMuch) return position;
    if (arena.i32[at] !== 0) moveRecord(at);
  }
  return start + Math.ceil(((index + 1) * span) / n);
}
