/** Tells why the node rejects commands at the moment, for INFO and through it for health checks. */
import type { Door } from '../../door/door.ts';
import type { ShardPool } from '../../door/shards/shard-pool.ts';

/** Returns the first words of the errors that clients get now, such as MISCONF. */
export function rejectionsOf({ refusals, links }: Door, pool: ShardPool): string[] {
  const errors = [
    refusals.now({ isInternal: false }, 0), refusals.ofWrites, links.isOutOfMemory ? 'OOM' : '',
    pool.control.scripts.hasHeldUp ? 'BUSY' : '',
  ];
  return errors.filter((error) => error !== '').map((error) => error.split(' ')[0]!);
}
