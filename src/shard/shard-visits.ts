/**
 * Locks shards for the loop that frees memory, and gives each eviction its place in the order of effects.
 *
 * In a shard of the command in hand, an eviction follows that command's effects. In any other it is background work,
 * as active expiry is: it stands behind the shard's last part, and is committed before the lock is released.
 *
 * A door that holds no lock waits for one. Others do only to avoid refusing writes. Each wait ends after some
 * milliseconds (channel/shard-locks.ts), so visits cannot deadlock.
 */
import { endlessStep } from '../base/step.ts';
import { LockMode } from '../channel/shard-locks.ts';
import type { Call } from '../commands/call/call.ts';
import { MemoryGuard } from '../eviction/memory-guard.ts';
import type { EvictionSink, ShardAccess } from '../eviction/shard-access.ts';
import { returnFreePages } from '../memory/page-return.ts';
import { Compaction } from './compaction.ts';
import type { ShardParts } from './shard-parts.ts';
import { Shard } from './shard.ts';

/** What sets a door's visits apart from a worker's. */
export interface DoorVisits {
  /** The free bytes that each log needs. */
  readonly effectBytesMin: number;
  /** Has the door execute a shard's queue later in its turn. */
  readonly attend: (shard: number) => void;
  /** Whether the door's direct command has a shard's lock, which it may need only for the shard's log or waiters. */
  readonly holds: (shard: number) => boolean;
}

/** Returns a worker's objects for the shards, which are made as they are needed and share one MemoryGuard. */
export function workerShards(partsOf: (index: number) => ShardParts): (index: number) => Shard {
  const first = partsOf(0);
  const made = first.keyspaces.map((): Shard | undefined => undefined);
  const shardAt = (index: number): Shard => (made[index] ??= new Shard(index === 0 ? first : partsOf(index), memory));
  const memory = memoryGuardOf(first, shardAt);
  return shardAt;
}

/** `shardAt` returns objects that the thread uses only while it holds the lock of their shard. */
export function memoryGuardOf(parts: ShardParts, shardAt: (index: number) => Shard, door?: DoorVisits): MemoryGuard {
  const { control, keyspaces, clock, random } = parts;
  return new MemoryGuard({ control, keyspaces, clock, random, access: new ShardVisits(parts, shardAt, door) });
}

class ShardVisits implements ShardAccess {
  call: Call | undefined;
  isUrgent = false;
  readonly #parts: ShardParts;
  readonly #shardAt: (index: number) => Shard;
  readonly #door: DoorVisits | undefined;
  /** The visited shard, once it has effects to commit. */
  #changed: Shard | undefined;

  constructor(parts: ShardParts, shardAt: (index: number) => Shard, door?: DoorVisits) {
    this.#parts = parts;
    this.#shardAt = shardAt;
    this.#door = door;
  }

  lock(index: number): boolean {
    const { control, keyspaces } = this.#parts;
    const { locks } = control;
    const mayWait = this.call === undefined ? this.#door !== undefined : this.isUrgent && !this.#door?.holds(index);
    const isLocked = this.#isHeld(index) || locks.tryLock(index) || (mayWait && locks.lock(index, LockMode.exclusive));
    if (isLocked) keyspaces[index]!.arena.refresh();
    if (isLocked && this.#isStep()) locks.countStep(index, 1);
    return isLocked;
  }

  sinkFor(index: number, slot: number, entry: number): EvictionSink | undefined {
    const { keyspaces, taps } = this.#parts;
    const shard = this.#shardAt(index);
    // A snapshot saves a key before it goes, and the main thread reads a migration's changes.
    const isTapped = this.#door !== undefined && shard.isTapped(index);
    if (isTapped && (taps.feeds(slot) || !shard.saveWork.admitsEviction(keyspaces[index]!, entry))) return undefined;
    if (this.#isHeld(index)) return this.call;
    if (this.#changed === undefined) {
      if (!(this.#door === undefined ? shard.knowsStream() : shard.hasRoomForEffects(this.#door.effectBytesMin)))
        return undefined;
      // Rare: a key is evicted for the writes to another shard.
      shard.takeOver();
      this.#changed = shard;
    }
    return shard.call;
  }

  giveBack(index: number): void {
    const { control, keyspaces, clock } = this.#parts;
    const keyspace = keyspaces[index]!;
    const { stats } = this.#shardAt(index).call;
    new Compaction(keyspace, { keyspaces, control, clock, stats, rest: { fromMs: 0, tookMs: 0 } }).step(endlessStep);
    returnFreePages(keyspace.arena);
  }

  unlock(index: number): void {
    const { keyspaces } = this.#parts;
    const { waits, unlinked } = keyspaces[index]!;
    // The worker answers clients that are blocked on an evicted stream, and frees the rest of a large value.
    const needsWorker = waits.hasReady || (this.#changed !== undefined && unlinked.hasAny);
    if (!this.#isHeld(index)) this.#release(index);
    if (this.#isStep()) this.#parts.control.locks.countStep(index, -1);
    if (needsWorker) this.#parts.deferred.wakeShard(index);
  }

  #release(index: number): void {
    const { control } = this.#parts;
    this.#changed?.publishEffects();
    this.#changed = undefined;
    control.locks.unlock(index);
    if (control.sequence.isEmpty(index)) return;
    // This cannot be deferred, since the worker's own part may take long.
    if (this.#door === undefined) control.wakeShard(index);
    else this.#door.attend(index);
  }

  /** Whether a worker frees memory in the background. Doors wait for that as for any step (background.ts). */
  #isStep(): boolean {
    return this.#door === undefined && this.call === undefined;
  }

  #isHeld(index: number): boolean {
    return this.call?.participants.includes(index) === true;
  }
}
