/**
 * What shards tell each other of the keys that they could give up, so that they choose as one (eviction/candidates.ts). The holder of a shard's
 * lock writes its part, and anybody writes the plan. All of it is an estimate, so readers need no lock.
 *
 *   float64   a line with the Plan; then for each shard a line with its Report, and a ring of the ranks that it has sampled last
 */
import { limitedDatabasesMax } from '../base/eviction-policy.ts';
import type { Layout } from './layout.ts';

/** There is a board for each database with a policy of its own, one for all others together, and one for values that may go to disk. */
export const [commonBoard, coldBoard, boardCount] = [limitedDatabasesMax, limitedDatabasesMax + 1, limitedDatabasesMax + 2];

export const Plan = {
  /** When it was made, and for which kind of ranks. */
  atMs: 0,
  kind: 1,
  /** The highest rank that may go. */
  threshold: 2,
  /** The progress of the shard that is furthest behind. */
  progress: 3,
} as const;

export const Report = {
  /** When the shard has sampled last, and which kind of ranks. */
  atMs: 0,
  kind: 1,
  /** The ranks that have been put into the ring since it was emptied. */
  rankCount: 2,
  /** The share of the sampled keys that could go at all. */
  eligibleShare: 3,
  /** Rises by 1 while the shard samples enough to replace all its keys. */
  progress: 4,
} as const;

export const ringRanks = 64;
const lineFloats = 8;

export function layOutBoard(layout: Layout, shardCount: number): Float64Array {
  return layout.floats(reportOf(shardCount));
}

/** Returns the index of a shard's report. */
export function reportOf(shard: number): number {
  return lineFloats + shard * (lineFloats + ringRanks);
}

/** Returns the index of the rank with this number in the ring behind a report. */
export function rankAt(report: number, number: number): number {
  return report + lineFloats + (number & (ringRanks - 1));
}
