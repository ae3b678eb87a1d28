/**
 * Writes the keys of some slots and databases into a tap, a little at a time, between the batches of commands. It waits while
 * the tap is half full, so that there is room for the effects of the commands. Where it is stands in the tap.
 */
import { ColdReadError } from '../cold/cold-files.ts';
import { emitEntry } from '../commands/emit-entry.ts';
import { PartEmitter } from '../commands/part-emitter.ts';
import type { EffectWriter } from '../effects/effect-writer.ts';
import { isWalkOver, setWritingKeys } from '../effects/tap.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { KeyWalk, type WalkPath } from './key-walk.ts';

export class SlotWalk {
  readonly writer: EffectWriter;
  readonly keys: KeyWalk;

  constructor(keyspace: Keyspace, writer: EffectWriter, path: WalkPath) {
    this.writer = writer;
    const parts = new PartEmitter(keyspace, writer);
    this.keys = new KeyWalk(keyspace, writer.log, path, {
      get position() { return writer.position; },
      hasEarly: false,
      isEarly: () => false,
      write: (db, entry) => emitEntry(writer, db, keyspace, entry),
      writePart: (db, entry, position) => parts.emit(db, entry, position),
      end: () => writer.publish(),
    });
  }

  /** Goes on; false if there is nothing to do, or no room for it. */
  step(): boolean {
    const tap = this.writer.log;
    if (isWalkOver(tap) || tap.isLost || tap.freeBytes < tap.capacityBytes / 2) return false;
    setWritingKeys(tap, true);
    try {
      this.keys.step();
    } catch (error) {
      if (!(error instanceof ColdReadError)) throw error;
      tap.lose();
      return false;
    } finally {
      setWritingKeys(tap, false);
    }
    tap.publish();
    return true;
  }

  /** Writes the rest of the key that is being written in parts. */
  settle(): void {
    setWritingKeys(this.writer.log, true);
    this.keys.settle();
    setWritingKeys(this.writer.log, false);
  }
}
