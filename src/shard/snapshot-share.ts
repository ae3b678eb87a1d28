/**
 * One shard's share of a snapshot: its keys as they were at the moment when the snapshot began. A walk goes through them a little
 * at a time, between commands. A key that is about to change before the walk has come to it is saved first, and
 * passed over later; of one that is being written in parts, the rest is saved first. So nothing has to be said of changes,
 * and what a change costs is one more writing of that key.
 *
 * The walk reads a view of the databases (keyspace/database-view.ts), so flushes and swaps do not concern it. Callers
 * pass the current number of a database, and everything else here uses its number in the view.
 *
 * A value that finds no room in the log goes into a second, larger one. So no holder of the lock waits for the reader,
 * which may be busy with other shards.
 *
 * All state that outlives a command is in the log and in the shard's memory: whichever thread holds the lock saves keys here.
 */
import type { Step } from '../base/step.ts';
import { ColdReadError } from '../cold/cold-files.ts';
import type { ChangedKey } from '../effects/changed-key.ts';
import type { EffectLog } from '../effects/effect-log.ts';
import { EffectWriter } from '../effects/effect-writer.ts';
import type { KeyEvent } from '../effects/key-events.ts';
import { isToldBefore } from '../effects/shared-effects.ts';
import {
  loseSnapshot, type SnapshotHandle, SnapshotLoss, SnapshotWord, type UseNotes,
} from '../effects/snapshot-logs.ts';
import { hasPassed, isTapEmpty, isWalkOver, readWalk, type WalkPlace } from '../effects/tap.ts';
import type { DatabaseView } from '../keyspace/database-view.ts';
import { isOnDisk } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { ArenaFullError } from '../memory/arena.ts';
import { PieceWriter } from '../persistence/rdb/piece-writer.ts';
import { writeIndexes, writeLibrary, writeRecord, writeRecordPart } from '../persistence/rdb/record.ts';
import { AddressList } from '../structures/address-list.ts';
import { emitAtOnce, emitNodeWide, type NodeWide } from './base-emitter.ts';
import { CommandPieces } from './command-pieces.ts';
import { bytesToSave, KeyWalk, type KeyOutput } from './key-walk.ts';
import { PartEmitter } from '../commands/part-emitter.ts';
import { SavedKeys } from './saved-keys.ts';

export class SnapshotShare implements KeyOutput {
  readonly early: SavedKeys;
  readonly #log: EffectLog;
  readonly #writer: EffectWriter;
  readonly #overflow: EffectWriter | undefined;
  readonly #keyspace: Keyspace;
  readonly #handle: SnapshotHandle;
  readonly #view: DatabaseView;
  readonly #walk: KeyWalk;
  readonly #pieces: PieceWriter;
  readonly #commands: CommandPieces;
  readonly #commandParts: PartEmitter;
  readonly #place: WalkPlace = { database: 0, slot: 0, position: 0 };
  readonly #found = new AddressList();
  #hasUnpublished = false;
  /** The writer that gets the chunks of `#pieces`. */
  #target: EffectWriter;

  constructor(keyspace: Keyspace, log: EffectLog, handle: SnapshotHandle, overflowLog?: EffectLog) {
    this.#log = log;
    this.#keyspace = keyspace;
    this.#handle = handle;
    this.#target = this.#writer = new EffectWriter(log);
    this.#overflow = overflowLog && new EffectWriter(overflowLog);
    this.#pieces = new PieceWriter(handle.compresses, (bytes, length) => this.#target.raw(bytes, 0, length));
    this.#pieces.dialect = handle.dialect;
    this.#commands = new CommandPieces(this.#pieces);
    this.#commandParts = new PartEmitter(keyspace, this.#commands);
    this.early = new SavedKeys(keyspace.arena, log);
    const { shard, databaseCount } = keyspace;
    this.#view = keyspace.view(new Int32Array(handle.views, shard * databaseCount * 4, databaseCount));
    this.#walk = new KeyWalk(keyspace, log, handle, this, this.#view);
  }

  /** Fixes the snapshot's moment on this shard. Only the thread that opens the snapshot calls this. */
  open(): void {
    for (let db = 0; db < this.#keyspace.databaseCount; db++) if (this.#handle.databases[db] === 1) this.#view.pin(db);
  }

  /** Functions and the definitions of indexes belong to all shards: the first one's share has them. */
  saveNodeWide(nodeWide: NodeWide): void {
    this.#hasUnpublished = true;
    if (this.#handle.isCommands) {
      emitNodeWide(nodeWide, this.#commands);
    } else {
      writeIndexes(this.#pieces, nodeWide.definitions);
      for (const source of nodeWide.scripts.functions.sources()) writeLibrary(this.#pieces, source);
    }
    this.publish();
  }

  /** The walk waits until the second log is read, unless that in turn waits for the rest of a key in parts. */
  get mayStep(): boolean {
    if (this.#overflow !== undefined && !isTapEmpty(this.#overflow.log) && !this.#walk.isWithinKey) return false;
    return this.#walk.mayStep && Atomics.load(this.#log.words, SnapshotWord.isHeld) === 0;
  }

  get isComplete(): boolean {
    return isWalkOver(this.#log);
  }

  /** Whether short commands can save their keys without waiting. The reader empties a log of which less than a quarter is free. */
  get hasRoom(): boolean {
    return roomOf(this.#log) >= 0 && (this.#overflow === undefined || roomOf(this.#overflow.log) >= 0);
  }

  /** The bytes of further keys that can be saved without waiting. */
  get overflowRoomBytes(): number {
    return this.#overflow === undefined ? 0 : roomOf(this.#overflow.log);
  }

  /** Goes on for some dozens of keys, or for a part of one. Returns false if there is nothing to do, or no room for it. */
  step(step: Step): boolean {
    const { mayStep } = this;
    if (mayStep) this.#goOn(step);
    return mayStep;
  }

  /** A key that has changed and was not saved before would be wrong in the snapshot: better none than that. */
  change(event: KeyEvent, key: ChangedKey): undefined {
    const { db, slot, bytes, offset, length } = key;
    if (isToldBefore(event, key)) this.keep(db, slot, bytes, offset, length);
    else if (!this.isSaved(db, slot, bytes, offset, length)) loseSnapshot(this.#log, SnapshotLoss.keyMissed);
  }

  #goOn(step: Step): void {
    const fromDb = this.#place.database;
    this.#walk.step(step);
    readWalk(this.#log, this.#place);
    this.#view.release(fromDb, this.#place.database);
    if (!isWalkOver(this.#log)) return;
    this.#log.save();
    this.close();
  }

  /** The key is about to change: it is saved now, unless it has been. */
  keep(currentDb: number, slot: number, key: Uint8Array, offset: number, length: number): void {
    if (this.isSaved(currentDb, slot, key, offset, length)) return;
    const db = this.#view.numberOf(currentDb);
    const hash = this.#keyspace.hashOf(key, offset, length);
    if (this.#walk.isWithin(db, slot, hash)) {
      this.#walk.settle();
      return;
    }
    try {
      this.early.add(db, slot, hash);
    } catch (error) {
      if (!(error instanceof ArenaFullError)) throw error;
      loseSnapshot(this.#log, SnapshotLoss.noMemory);
      return;
    }
    const found = this.#found;
    found.clear();
    this.#view.scanSlot(db, slot, hash >>> 0, found);
    for (let i = 0; i < found.length; i++) if (this.#keyspace.hashOfEntry(found.at(i)) === hash) this.write(db, found.at(i));
  }

  /** Whether what happens to the key now is of no concern to the snapshot. */
  isSaved(currentDb: number, slot: number, key: Uint8Array, offset: number, length: number): boolean {
    if (this.#handle.slots[slot] !== 1 || isWalkOver(this.#log) || this.#log.isLost) return true;
    const db = this.#view.numberOf(currentDb);
    if (db < 0) return true;
    const hash = this.#keyspace.hashOf(key, offset, length);
    return (hasPassed(this.#log, db, slot, hash) && !this.#walk.isWithin(db, slot, hash)) || this.early.has(db, slot, hash);
  }

  /** Publishes the keys that commands have saved. The reader is woken for them only if the log fills up. */
  publish(): void {
    if (!this.#hasUnpublished) return;
    this.#hasUnpublished = false;
    this.#pieces.flush();
    this.#log.announce();
    if (this.#log.freeBytes < this.#log.capacityBytes >> 2) this.#log.save();
  }

  /** Publishes what the walk has written. The reader is woken once an eighth of the log is taken. */
  endStep(): void {
    const log = this.#log;
    this.publish();
    if (log.capacityBytes - log.freeBytes >= log.capacityBytes >> 3) log.save();
  }

  /** Gives back what the shard's memory holds for the snapshot. */
  close(): void {
    this.early.drop();
    this.#view.release();
  }

  // For the walk.

  get position(): number {
    return this.#writer.position;
  }

  end(): void {
    this.publish();
  }

  write(db: number, entry: number): void {
    const overflow = this.#overflow;
    const fits = overflow === undefined || isOnDisk(this.#keyspace.arena, entry) ||
      bytesToSave(this.#keyspace, entry) <= roomOf(this.#log) - this.#pieces.length;
    if (fits) return this.#save(db, entry);
    // Rare: a value goes into the second log of a snapshot.
    this.#pieces.flush();
    overflow.log.startOver();
    this.#target = overflow;
    this.#save(db, entry);
    this.#pieces.flush();
    this.#target = this.#writer;
    overflow.log.announce();
    return overflow.log.save();
  }

  #save(db: number, entry: number): void {
    this.#hasUnpublished = true;
    this.#pieces.select(db);
    try {
      if (this.#handle.isCommands) emitAtOnce(this.#commands, db, this.#keyspace, entry);
      else writeRecord(this.#pieces, this.#keyspace, entry, this.#notesOf(db));
    } catch (error) {
      if (!(error instanceof ColdReadError)) throw error;
      loseSnapshot(this.#log, SnapshotLoss.valueUnreadable);
    }
    this.#pieces.endRecord();
  }

  #notesOf(db: number): UseNotes {
    return this.#handle.databaseNotes?.[db] ?? this.#handle.notes;
  }

  /** The commands of a part are a record of their own, which any others may follow. */
  writePart(db: number, entry: number, position: number): number {
    this.#hasUnpublished = true;
    this.#pieces.select(db);
    if (!this.#handle.isCommands) return writeRecordPart(this.#pieces, this.#keyspace, entry, this.#notesOf(db), position);
    const next = this.#commandParts.emit(db, entry, position);
    this.#pieces.flush();
    return next;
  }
}

/** Returns the free bytes of a log beyond the eighth that is kept for short commands and wrong estimates. */
function roomOf({ freeBytes, capacityBytes }: EffectLog): number {
  return freeBytes - (capacityBytes >> 3);
}
