/** What a door has of one shard: its side of the lane, the port for what is too large for that, and the log. */
import type { MessagePort } from 'node:worker_threads';
import { Ring } from '../../channel/ring.ts';
import type { ReadQueue } from '../../cold/read-queue.ts';
import type { EffectLog } from '../../effects/effect-log.ts';
import type { AttachedShards } from '../../shard/shard-memory.ts';

export interface ShardLink {
  readonly requests: Ring;
  readonly replies: Ring;
  readonly port: MessagePort;
  /** The log of the shard's effects; undefined while there is none. */
  readonly effects: EffectLog | undefined;
  /** The values of the shard that are on disk; absent where all are in memory. */
  readonly cold?: { readonly valueCount: number; readonly ahead: ReadQueue } | undefined;
}

/** Returns a door's link to each shard. `ports` lead to the workers. */
export function linksOf({ lanes, effectLogs, keyspaces }: AttachedShards, door: number, ports: readonly MessagePort[]): ShardLink[] {
  return lanes.map((ofShard, shard) => ({
    requests: new Ring(ofShard[door]!.requests, 'producer'), replies: new Ring(ofShard[door]!.replies, 'consumer'),
    port: ports[shard]!, effects: effectLogs[shard], cold: keyspaces[shard]!.cold,
  }));
}
