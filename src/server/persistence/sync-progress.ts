/** Tells a slow sync of the AOFs from one that hangs. */
import type { EffectLog } from '../../effects/effect-log.ts';

/**
 * Returns a function that tells whether more has been synced since its last call. Only what is written now counts, so
 * later writes to other shards do not hide a file that hangs.
 */
export function watchSync(logs: readonly Pick<EffectLog, 'progress' | 'written'>[]): () => boolean {
  const ends = logs.map(({ progress, written }) => progress.lengthAt(written));
  const unsyncedBytes = (): number =>
    logs.reduce((sum, { progress }, shard) => sum + Math.max(0, ends[shard]! - progress.durableLength), 0);
  let leftBytes = unsyncedBytes();
  return () => {
    const before = leftBytes;
    leftBytes = unsyncedBytes();
    return leftBytes < before;
  };
}
