/** Tells why the node rejects commands at the moment, for INFO and through it for health checks. */
import type { Clock } from '../../base/clock.ts';
import type { Door } from '../../door/door.ts';
import type { ShardPool } from '../../door/shards/shard-pool.ts';
import { isOutOfMemory } from '../doors/door-duties.ts';

/** Returns the first words of the errors that clients get now, such as MISCONF. */
export function rejectionsOf({ refusals }: Door, pool: ShardPool, clock: Clock): string[] {
  const errors = [
    refusals.now({ isInternal: false }, 0), refusals.ofWrites, isOutOfMemory(pool, clock) ? 'OOM' : '', pool.control.scripts.hasHeldUp ? 'BUSY' : '',
  ];
  return errors.filter((error) => error !== '').map((error) => error.split(' ')[0]!);
}
