/** What a door has of one shard: its side of the lane, the way to its worker for what is too large for that, and the log. */
import { Ring } from '../../channel/ring.ts';
import type { ReadQueue } from '../../cold/read-queue.ts';
import type { EffectLog } from '../../effects/effect-log.ts';
import type { AttachedShards } from '../../shard/shard-memory.ts';

export interface ShardLink {
  readonly requests: Ring;
  readonly replies: Ring;
  /** With `keptAs` the worker keeps the content under that number. Returns false if it has it already, and is sent nothing. */
  readonly port: { postMessage(content: unknown, keptAs?: number): boolean };
  /** The log of the shard's effects; undefined while there is none. */
  readonly effects: EffectLog | undefined;
  /** The values of the shard that are on disk; absent where all are in memory. */
  readonly cold?: { readonly valueCount: number; readonly ahead: ReadQueue } | undefined;
}

export type PostToWorker = (shard: number, content: unknown, keptAs: number | undefined) => boolean;

/** Returns a door's link to each shard. */
export function linksOf({ lanes, effectLogs, keyspaces }: AttachedShards, door: number, post: PostToWorker): ShardLink[] {
  return lanes.map((ofShard, shard) => ({
    requests: new Ring(ofShard[door]!.requests, 'producer'), replies: new Ring(ofShard[door]!.replies, 'consumer'),
    port: { postMessage: (content, keptAs) => post(shard, content, keptAs) }, effects: effectLogs[shard], cold: keyspaces[shard]!.cold,
  }));
}
