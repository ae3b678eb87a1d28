/** DEBUG HOLD-SHARD: locks a shard for no thread, as a deadlock does, or unlocks it again. It is for tests. */
import * as errors from '../../../protocol/errors.ts';
import { doorPart } from './debug-row.ts';

const held = new Set<number>();

export const holdShard = doorPart('hold-shard', [4, 4], (call) => {
  const { locks, shardCount } = call.server.pool.control;
  const [shard, isWanted] = [call.int(2), call.int(3)];
  if (!(shard >= 0 && shard < shardCount)) return call.fail(errors.noSuchShard);
  if (isWanted !== 0 && isWanted !== 1) return call.fail(errors.notInteger);
  if (isWanted === 1 && locks.tryLock(shard)) {
    locks.markSlow(shard);
    held.add(shard);
  } else if (isWanted === 0 && held.delete(shard)) {
    locks.unlock(shard);
    locks.owners.call(shard);
  }
  return call.reply.integer(Number(held.has(shard)));
});
