/**
 * The background job that empties the slots which the main thread has marked (server/cluster/drop-slots.ts). A slot's
 * table is freed whole, and one that is too large for a step is thinned out first. Whoever reads effects gets a DEL for
 * each key, which every kind of replica, file and index understands.
 *
 * A mark is read under the shard's lock, and cleared before clients may use its slot again. So no later write is lost.
 */
import { droppedKeysAtOnce } from '../base/capacities.ts';
import type { Step } from '../base/step.ts';
import { Setting } from '../channel/control.ts';
import { Counter } from '../channel/shard-stats.ts';
import type { Call } from '../commands/call/call.ts';
import { ChangedKey } from '../effects/changed-key.ts';
import { KeyEvent } from '../effects/key-events.ts';
import { keyLength, keyOffset } from '../keyspace/entry.ts';
import { type Keyspace, slotCount } from '../keyspace/keyspace.ts';
import { AddressList } from '../structures/address-list.ts';
import { scanEnd } from '../structures/scan-end.ts';

/** A cluster has no other database. */
const db = 0;

export class SlotDrop {
  readonly #call: Call;
  readonly #keyspace: Keyspace;
  readonly #found = new AddressList();
  readonly #removed = new ChangedKey({ isToldBefore: true });
  /** The slot in hand, and the hash position up to which it has been thinned out. */
  #slot = 0;
  #position = 0;

  constructor(call: Call, keyspace: Keyspace) {
    this.#call = call;
    this.#keyspace = keyspace;
    this.#slot = keyspace.shard;
  }

  /** Whether a slot waits. As for expiry, the data stands still while clients are paused or a primary is followed. */
  isDue(nowMs: number): boolean {
    const { settings } = this.#call.control;
    return settings[Setting.slotDrops] !== 0 && settings[Setting.pausedUntilMs]! <= nowMs && this.#findSlot();
  }

  /** Returns whether there may be more to do. */
  run(step: Step, nowMs: number): boolean {
    while (this.isDue(nowMs)) {
      if (this.#keyspace.slotKeyCount(db, this.#slot) > droppedKeysAtOnce) this.#thinOut();
      else this.#dropWhole();
      if (step.isOver) return true;
    }
    return false;
  }

  #findSlot(): boolean {
    const { droppedSlots } = this.#call.control;
    const { shard, shardCount } = this.#keyspace;
    const first = this.#slot;
    while (droppedSlots[this.#slot] === 0) {
      this.#slot = this.#slot + shardCount < slotCount ? this.#slot + shardCount : shard;
      if (this.#slot === first) return false;
    }
    return true;
  }

  #dropWhole(): void {
    const { effects, stats, control } = this.#call;
    const keyspace = this.#keyspace;
    const slot = this.#slot;
    const found = this.#found;
    if (effects.enabled) {
      found.clear();
      for (let position = 0; position < scanEnd;) position = keyspace.scanSlot(db, slot, position, found);
      for (let i = 0; i < found.length; i++) this.#tell(found.at(i));
    }
    stats.add(Counter.changes, keyspace.slotKeyCount(db, slot));
    keyspace.flushSlot(db, slot);
    control.droppedSlots[slot] = 0;
  }

  #thinOut(): void {
    const keyspace = this.#keyspace;
    const found = this.#found;
    found.clear();
    this.#position = keyspace.scanSlot(db, this.#slot, this.#position, found) % scanEnd;
    for (let i = 0; i < found.length; i++) {
      this.#tell(found.at(i));
      keyspace.remove(db, this.#slot, found.at(i));
    }
    this.#call.stats.add(Counter.changes, found.length);
  }

  #tell(entry: number): void {
    const { effects } = this.#call;
    const { arena } = this.#keyspace;
    const offset = keyOffset(arena, entry);
    const length = keyLength(arena, entry);
    effects.change(KeyEvent.del, this.#removed.at(db, this.#slot, arena.u8, offset, length));
    effects.command(db, 'DEL', 1);
    effects.bytes(arena.u8, offset, length);
  }
}
