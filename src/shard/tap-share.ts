/**
 * One shard's share of a change feed: the keys of some slots and databases, a little at a time between the batches of commands, and what is done to
 * those that are written. The walk waits while a quarter of the tap is full, so that there is room for the effects of the commands. Where it is stands in the tap.
 */
import { effectBytesMin } from '../base/capacities.ts';
import type { Step } from '../base/step.ts';
import { ColdReadError } from '../cold/cold-files.ts';
import { emitEntry } from '../commands/emit-entry.ts';
import { PartEmitter } from '../commands/part-emitter.ts';
import type { ChangedKey } from '../effects/changed-key.ts';
import type { EffectLog } from '../effects/effect-log.ts';
import { EffectWriter } from '../effects/effect-writer.ts';
import type { Effects } from '../effects/effects.ts';
import type { KeyEvent } from '../effects/key-events.ts';
import { type EffectReader, isToldBefore } from '../effects/shared-effects.ts';
import { countChanges, hasPassed, hasRoomToWalk, isSealed, seal, setWritingKeys, TapLoss } from '../effects/tap.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { KeyWalk, type WalkPath } from './key-walk.ts';

export class TapShare implements EffectReader {
  readonly #keyspace: Keyspace;
  readonly #path: WalkPath;
  readonly #writer: EffectWriter;
  readonly #walk: KeyWalk;

  constructor(keyspace: Keyspace, tap: EffectLog, path: WalkPath) {
    const writer = this.#writer = new EffectWriter(tap);
    const parts = new PartEmitter(keyspace, writer);
    this.#keyspace = keyspace;
    this.#path = path;
    this.#walk = new KeyWalk(keyspace, tap, path, {
      get position() { return writer.position; },
      write: (db, entry) => emitEntry(writer, db, keyspace, entry),
      writePart: (db, entry, position) => parts.emit(db, entry, position),
      end: () => writer.publish(),
    });
  }

  get mayStep(): boolean {
    return this.#walk.mayStep && hasRoomToWalk(this.#writer.log);
  }

  /** Whether there is room for the keys that a door may evict. Serving blocked clients could add any amount. */
  get hasRoom(): boolean {
    const { log } = this.#writer;
    return log.freeBytes >= log.capacityBytes >> 3 && this.#keyspace.waits.count === 0;
  }

  /** Whether a write to a key finds the room that other logs keep for a door, and has no large key to finish first. */
  takesShortWrite(db: number, slot: number, key: Uint8Array, offset: number, length: number): boolean {
    const { log } = this.#writer;
    if (this.#path.slots[slot] === 0) return true;
    if (log.freeBytes < Math.max(effectBytesMin, log.capacityBytes / 2)) return false;
    return !this.#walk.isWithinKey || !this.#walk.isWithin(db, slot, this.#keyspace.hashOf(key, offset, length));
  }

  /** Goes on; false if there is nothing to do, or no room for it. */
  step(step: Step): boolean {
    const tap = this.#writer.log;
    if (!this.mayStep) return false;
    setWritingKeys(tap, true);
    try {
      this.#walk.step(step);
    } catch (error) {
      if (!(error instanceof ColdReadError)) throw error;
      tap.lose(TapLoss.unreadableValue);
      return false;
    } finally {
      setWritingKeys(tap, false);
    }
    tap.publish();
    return true;
  }

  /** Writes the rest of a key that is about to change, if it is being written in parts. */
  keep(db: number, slot: number, key: Uint8Array, offset: number, length: number): void {
    if (!this.#walk.isWithinKey || !this.#walk.isWithin(db, slot, this.#keyspace.hashOf(key, offset, length))) return;
    setWritingKeys(this.#writer.log, true);
    this.#walk.settle();
    setWritingKeys(this.#writer.log, false);
  }

  change(event: KeyEvent, key: ChangedKey): Effects | undefined {
    const { db, slot, bytes, offset, length } = key;
    const { log } = this.#writer;
    if (this.#path.slots[slot] === 0 || this.#path.databases[db] === 0 || isSealed(log)) return undefined;
    const hash = this.#keyspace.hashOf(bytes, offset, length);
    if (isToldBefore(event, key)) this.keep(db, slot, bytes, offset, length);
    // The parts that are left would not fit those that were written.
    else if (this.#walk.isWithin(db, slot, hash)) log.lose();
    return hasPassed(log, db, slot, hash) ? this.#writer : undefined;
  }

  seal(): void {
    seal(this.#writer.log);
  }

  changeDatabases(): void {
    this.#writer.log.lose(TapLoss.databasesChanged);
  }

  publish(): void {
    countChanges(this.#writer.log);
    this.#writer.publish();
  }
}
