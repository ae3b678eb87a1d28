/**
 * Has a shard that loads files pay for its growth, and keeps it within its share of maxmemory by compression and the
 * disk.
 */
import { Setting } from '../channel/control.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { Freeing } from './freeing.ts';
import { IdleCompression } from './idle-compression.ts';
import { losslessWays } from './limit.ts';
import type { FreeingParts, ShardAccess } from './shard-access.ts';

/** Returns the function to call after each key. It leaves other shards alone, which are locked for their own loads. */
export function loadRelief(keyspace: Keyspace, parts: Omit<FreeingParts, 'access'>): () => void {
  const { settings, memory, shardCount } = parts.control;
  const access: ShardAccess = {
    call: undefined,
    lock: (shard) => shard === keyspace.shard,
    sinkFor: () => undefined,
    unlock: () => undefined,
  };
  const freeing = new Freeing({ ...parts, access });
  const compression = new IdleCompression(keyspace, parts.control, parts.clock);
  const { arena } = keyspace;
  return () => {
    if (arena.hasOutgrown) {
      keyspace.unlinked.freeForGrowth();
      compression.payFor(arena.grownBytes, true);
      arena.forgetGrowth();
    }
    if (!memory.isLimited) return;
    freeing.limits.updateRules(keyspace);
    const limit = freeing.limits.maxmemory;
    if (limit === undefined || settings[Setting.mayHaveCold] === 0) return;
    for (;;) {
      const excessBytes = limit.bytesIn(keyspace) - limit.bytes / shardCount;
      if (excessBytes <= 0) return;
      limit.report(keyspace);
      const way = losslessWays.find((each) => limit.offers(keyspace, each));
      if (way === undefined || !freeing.step(limit, way, excessBytes, true)) return;
    }
  };
}
