/**
 * Counts the clients that wait in BLMOVE or a similar command, by the slots and shards of their two keys. Doors read
 * the counts without a lock, to find the shards that a push needs for serving such a client
 * (door/judge/write-order.ts).
 *
 * Only the door of a client changes its entry.
 */
import { clientCountMax } from '../base/capacities.ts';
import { SLOT_COUNT } from '../base/crc16.ts';
import type { Layout } from './layout.ts';

export class WaitingMoves {
  readonly #shardCount: number = 0;
  /** By client position: 1 + source slot * SLOT_COUNT + target slot, or 0 without a move. */
  readonly #ofClient: Int32Array;
  readonly #bySourceSlot: Int32Array;
  readonly #byTargetSlot: Int32Array;
  /** The moves between two shards: all of them, by source shard, and by source and target shard. */
  readonly #crossing: Int32Array;
  readonly #bySourceShard: Int32Array;
  readonly #byShards: Int32Array;

  constructor(layout: Layout, shardCount: number) {
    this.#shardCount = shardCount;
    this.#ofClient = layout.words(clientCountMax);
    this.#bySourceSlot = layout.words(SLOT_COUNT);
    this.#byTargetSlot = layout.words(SLOT_COUNT);
    this.#crossing = layout.words(1);
    this.#bySourceShard = layout.words(shardCount);
    this.#byShards = layout.words(shardCount * shardCount);
  }

  get someCrossShards(): boolean {
    return this.#crossing[0] !== 0;
  }

  hasSource(slot: number): boolean {
    return this.#bySourceSlot[slot] !== 0;
  }

  hasTarget(slot: number): boolean {
    return this.#byTargetSlot[slot] !== 0;
  }

  leavesShard(source: number): boolean {
    return this.#bySourceShard[source] !== 0;
  }

  connects(source: number, target: number): boolean {
    return this.#byShards[source * this.#shardCount + target] !== 0;
  }

  /** Does nothing if the client is counted, as one that comes from another door is. */
  add(client: number, sourceSlot: number, targetSlot: number): void {
    if (this.#ofClient[client] !== 0) return;
    this.#ofClient[client] = 1 + sourceSlot * SLOT_COUNT + targetSlot;
    this.#count(sourceSlot, targetSlot, 1);
  }

  /** Does nothing if the client is not counted. */
  remove(client: number): void {
    const slots = this.#ofClient[client]! - 1;
    if (slots < 0) return;
    this.#ofClient[client] = 0;
    this.#count(Math.floor(slots / SLOT_COUNT), slots % SLOT_COUNT, -1);
  }

  #count(sourceSlot: number, targetSlot: number, change: number): void {
    const source = sourceSlot % this.#shardCount;
    const target = targetSlot % this.#shardCount;
    Atomics.add(this.#bySourceSlot, sourceSlot, change);
    Atomics.add(this.#byTargetSlot, targetSlot, change);
    if (source === target) return;
    Atomics.add(this.#byShards, source * this.#shardCount + target, change);
    Atomics.add(this.#bySourceShard, source, change);
    Atomics.add(this.#crossing, 0, change);
  }
}
