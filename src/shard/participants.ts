/**
 * The shards of a lease, the coordinator's own first, and the lists that their command needs. Scripts hold the same shards call after call,
 * so one object serves as long as they do.
 */
import { requestWord } from '../channel/records.ts';
import type { EffectWriter } from '../effects/effect-writer.ts';
import type { HeldShards } from './held-shards.ts';

export class Participants {
  readonly shards: readonly number[];
  /** This thread's writers for their logs. */
  readonly writers: readonly EffectWriter[];
  readonly #logPositions: number[];
  readonly #replyPositions: number[];

  /** Takes the shards from the lease's record at `index`. `writers` are those of all shards. */
  constructor(i32: Int32Array, index: number, writers: readonly EffectWriter[]) {
    const first = index + requestWord.participants + 1;
    this.shards = [...i32.subarray(first, first + i32[first - 1]!)];
    this.writers = this.shards.map((shard) => writers[shard]!);
    this.#logPositions = this.shards.flatMap((shard) => [shard, 0]);
    this.#replyPositions = this.#logPositions.slice(2);
  }

  /** Whether the lease's record at `index` names the same shards in the same order. */
  areThoseOf(i32: Int32Array, index: number): boolean {
    const { shards } = this;
    const first = index + requestWord.participants + 1;
    if (i32[first - 1] !== shards.length) return false;
    for (let i = 0; i < shards.length; i++) if (i32[first + i] !== shards[i]) return false;
    return true;
  }

  /** Returns pairs of shard and the position that its log has reached. They are good until the next call. */
  logPositions(): readonly number[] {
    const pairs = this.#logPositions;
    for (let i = 0; i < this.writers.length; i++) pairs[2 * i + 1] = this.writers[i]!.position;
    return pairs;
  }

  /** Returns pairs of shard and the position of its next reply, for all but the coordinator's. They are good until the next call. */
  replyPositions(held: HeldShards): readonly number[] {
    const pairs = this.#replyPositions;
    for (let i = 0; i < pairs.length; i += 2) pairs[i + 1] = held.repliesOf(pairs[i]!);
    return pairs;
  }
}
