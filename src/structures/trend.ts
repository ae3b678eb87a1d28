/**
 * Whether a shard is above its settled size, and so far that writers compress (eviction/idle-compression.ts).
 *
 *   root word 214    Trend
 */
import type { Arena } from '../memory/arena.ts';

export const Trend = { steady: 0, growing: 1, pressed: 2 } as const;

const trendWord = 214;

export function trendOf({ i32, rootIndex }: Arena): number {
  return i32[rootIndex + trendWord]!;
}

export function setTrend({ i32, rootIndex }: Arena, trend: number): void {
  i32[rootIndex + trendWord] = trend;
}
