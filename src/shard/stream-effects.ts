/**
 * Effects on their way into the shard's log and into the stream for replicas, whole: with their transactions. What a transaction changes
 * about the marks of keys stands behind it in the stream, since servers that do not know BLESS refuse every transaction that has it.
 */
import type { Call } from '../commands/call/call.ts';
import type { ChangedKey } from '../effects/changed-key.ts';
import { type Effects, emitByDestination, type EmitFor, noEffects } from '../effects/effects.ts';
import { KeyEvent } from '../effects/key-events.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { HeldMarks } from './held-marks.ts';

/** What nobody has asked for, so that replicas are always told. */
const unasked: readonly KeyEvent[] = [KeyEvent.expired, KeyEvent.hexpired, KeyEvent.evicted];
const aboutMarks: readonly KeyEvent[] = [KeyEvent.bless, KeyEvent.unbless, KeyEvent.markInherited];
const arrivals: readonly KeyEvent[] = [KeyEvent.renameTo, KeyEvent.moveTo, KeyEvent.copyTo];

/** Work that changes more slots counts as a change of its whole shards. */
const changedSlotsMax = 32;

export class StreamEffects implements Effects {
  readonly enabled = true;
  readonly marks: HeldMarks;
  /** The slots that have changed since the last commit (commit.ts); the count is -1 if they are not all known. */
  readonly changedSlots = new Uint16Array(changedSlotsMax);
  changedSlotCount = 0;
  #log: Effects = noEffects;
  #stream: Effects = noEffects;
  /** Whether the changes that commands ask for are kept from the stream. */
  #isWithheld = false;
  /** Whether the stream takes the effects of the present change. */
  #isTaken = true;
  #isInTransaction = false;
  /** Whether the stream's transaction is one of several shards, which goes on when a command ends its own. */
  #isJoint = false;

  constructor(keyspaces: readonly Keyspace[]) {
    this.marks = new HeldMarks(keyspaces);
  }

  /** Has the stream begin anew. */
  writeTo(stream: Effects): void {
    this.#stream = stream;
  }

  /** Returns the effects that go to `log` and into the stream. */
  along(log: Effects): this {
    this.#log = log;
    return this;
  }

  /** Keeps the changes that commands ask for from the stream, or no more. What is removed because of its time or of memory goes both ways. */
  withhold(isWithheld: boolean): void {
    this.#isWithheld = isWithheld;
    this.#isTaken = !isWithheld;
  }

  change(event: KeyEvent, key: ChangedKey): void {
    this.#noteSlot(key.slot);
    this.#isTaken = !this.#isWithheld || unasked.includes(event);
    if (this.#isInTransaction && this.#isTaken && aboutMarks.includes(event)) {
      this.#isTaken = false;
      this.marks.hold(key);
    }
    // A replica gives the new key the mark that it knows the old one to have.
    if (this.marks.areAnyHeld && this.#isTaken && arrivals.includes(event)) this.marks.hold(key);
    this.#log.change(event, key);
  }

  #noteSlot(slot: number): void {
    const count = this.changedSlotCount;
    if (count < 0 || (count > 0 && this.changedSlots[count - 1] === slot)) return;
    if (count < changedSlotsMax) this.changedSlots[count] = slot;
    this.changedSlotCount = count < changedSlotsMax ? count + 1 : -1;
  }

  changeDatabases(areEmptied: boolean): void {
    this.changedSlotCount = -1;
    this.#isTaken = !this.#isWithheld;
    if (!areEmptied) this.marks.exchangeDatabases();
    this.#log.changeDatabases(areEmptied);
  }

  changeFunctions(): void {
    this.#isTaken = !this.#isWithheld;
    this.#log.changeFunctions?.();
  }

  byDestination(emit: EmitFor): void {
    emitByDestination(this.#log, emit);
    if (this.#isTaken) emit(this.#stream, 'replicas');
  }

  command(db: number, name: string, argc: number): void {
    this.#log.command(db, name, argc);
    if (this.#isTaken) this.#stream.command(db, name, argc);
  }

  bytes(source: Uint8Array, offset: number, length: number): void {
    this.#log.bytes(source, offset, length);
    if (this.#isTaken) this.#stream.bytes(source, offset, length);
  }

  integer(n: number): void {
    this.#log.integer(n);
    if (this.#isTaken) this.#stream.integer(n);
  }

  text(s: string): void {
    this.#log.text(s);
    if (this.#isTaken) this.#stream.text(s);
  }

  /** A message goes to replicas alone. */
  publish(call: Call, name: string): void {
    if (this.#isWithheld) return;
    this.#stream.command(call.db, name, 2);
    for (let i = 1; i <= 2; i++) this.#stream.bytes(call.bytes, call.offset(i), call.length(i));
  }

  beginTransaction(): void {
    this.#log.beginTransaction();
    if (!this.#isJoint) this.#begin();
  }

  endTransaction(): void {
    this.#log.endTransaction();
    if (!this.#isJoint) this.#end();
  }

  /** What the stream takes until `endJoint` is one transaction. */
  beginJoint(): void {
    this.#isJoint = true;
    this.#begin();
  }

  endJoint(): void {
    if (!this.#isJoint) return;
    this.#isJoint = false;
    this.#end();
  }

  #begin(): void {
    this.#stream.beginTransaction();
    this.#isInTransaction = true;
  }

  #end(): void {
    this.#stream.endTransaction();
    this.#isInTransaction = false;
    this.marks.tell(this.#stream);
  }
}
