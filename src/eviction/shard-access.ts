/** How the loop that frees memory gets at shards, one at a time. shard/shard-visits.ts has the server's way. */
import type { Clock } from '../base/clock.ts';
import type { Random } from '../base/random.ts';
import type { Call } from '../commands/call/call.ts';
import type { NodeMemory } from './limit.ts';

/** Takes the effects and the count of an eviction. */
export type EvictionSink = Pick<Call, 'effects' | 'stats'>;

export interface ShardAccess {
  /** The command whose locks this thread holds, while memory is freed on its behalf. */
  call: Call | undefined;
  /** Whether `lock` waits for a short holder even then, since writes are about to be refused. */
  isUrgent?: boolean;
  /** Returns false if the shard cannot be had soon. */
  lock(shard: number): boolean;
  /** Returns undefined if this thread must not evict that key of a locked shard, since it could have to wait. */
  sinkFor(shard: number, slot: number, entry: number): EvictionSink | undefined;
  /** Compacts a locked shard if that is needed, and returns its free pages to the system. */
  giveBack?(shard: number): void;
  /** Also commits the evictions. */
  unlock(shard: number): void;
}

export interface FreeingParts extends NodeMemory {
  readonly clock: Clock;
  readonly random: Random;
  readonly access: ShardAccess;
}
