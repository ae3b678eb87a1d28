/**
 * One shard's effect log on its way into its file, as the log thread sees it: how much is written, how much is synced, and which
 * file it goes to. Content is written straight from the ring at explicit offsets, so whatever a failed write has left is written
 * over.
 *
 * Room in the ring is given back when the bytes are in the file. With `retain` it is given back when they are durable: if a sync
 * fails, the operating system may have dropped the pages, so the bytes since the last good sync are written again. If the ring no longer
 * has them, the file may have a hole that no later sync reports. Nothing in it counts as durable from then on.
 *
 * While the executing threads write (effects/file-keeper.ts), this class only opens and syncs files.
 */
import { assert } from '../base/assert.ts';
import { LogWord } from '../effects/effect-log.ts';
import type { EffectLog } from '../effects/effect-log.ts';
import { errnoOf } from './errno-of.ts';
import type { Files } from './files.ts';
import { appendSyncedLine } from './log-end.ts';
import { writeSome } from './write-fully.ts';

const noFile = -1;

export class LogFile {
  readonly log: EffectLog;
  /** errno of the failed sync that may have left a hole in the file; 0 = none. It stands until the log ends. */
  holeErrno = 0;
  readonly #files: Files;
  readonly #pathOf: (generation: number, sequence: number) => string;
  /** The file's path; undefined while the log goes nowhere. */
  #path: string | undefined;
  #file = noFile;
  /** Where writing goes on: the position in the log and the offset in the file. */
  #position = 0;
  #fileEnd = 0;
  /** The log is durable up to this position. */
  #durablePosition: number;

  /** The files exist already, and writing goes on at their end. */
  constructor(files: Files, log: EffectLog, pathOf: (generation: number, sequence: number) => string) {
    this.#files = files;
    this.log = log;
    this.#pathOf = pathOf;
    this.follow();
    this.#durablePosition = this.#position;
  }

  /** Whether the log goes into a file. */
  get isOn(): boolean {
    return this.#path !== undefined;
  }

  get isUnsynced(): boolean {
    return this.#position !== this.#durablePosition;
  }

  /** Whether something that is published is not in the file yet. */
  get isBehind(): boolean {
    return this.log.written !== this.#position || !this.log.isSwitched;
  }

  /** Goes on from where the executing threads have written, or, after a failed sync, from the last good one. */
  follow(): void {
    this.#position = this.log.consumed;
    this.#fileEnd = this.log.fileEnd;
  }

  /** Writes what is published up to `target`, a position that was read before. Throws what the file system throws. */
  write(target: number, retain: boolean): void {
    const { log } = this;
    if (!log.isSwitched && ((target - log.words[LogWord.switchPosition]!) | 0) >= 0) this.#switch(retain);
    const awaitsSync = retain && this.holeErrno === 0;
    this.#writeUpTo(target, awaitsSync);
    if (!awaitsSync) this.#giveBack();
  }

  /** Makes durable all that is written, but does not publish that yet. Throws what the file system throws. */
  sync(): void {
    if (!this.isUnsynced || this.holeErrno !== 0) return;
    try {
      this.#files.sync(this.#file);
    } catch (error) {
      this.follow();
      if (this.isUnsynced) this.holeErrno = Math.abs((error as NodeJS.ErrnoException).errno ?? 0);
      throw error;
    }
    this.#durablePosition = this.#position;
    if (((this.#position - this.log.consumed) | 0) > 0) this.#giveBack();
  }

  /** Publishes how far the log is durable, which lets replies go that waited for it. */
  publishDurable(): void {
    this.log.setDurable(this.#durablePosition);
  }

  /** Has the file say that all of it is synced, if that is so. A start then takes no damage in it for a torn end. Nothing is written afterwards. */
  markSynced(): void {
    if (this.#file === noFile || this.#fileEnd === 0 || this.isBehind || this.isUnsynced || !this.log.endsWithChecksum) return;
    errnoOf(() => appendSyncedLine(this.#files, this.#file));
  }

  close(): void {
    if (this.#file !== noFile) this.#files.close(this.#file);
    this.#file = noFile;
  }

  /** Lets the executing threads go on writing from here. Throws what the file system throws. */
  lend(): void {
    if (this.#path !== undefined) this.#open();
    this.log.setFile(this.#file);
    this.#giveBack();
  }

  #writeUpTo(target: number, retain: boolean): void {
    const { ring, capacityBytes } = this.log;
    if (this.#position !== target) this.#open();
    while (this.#position !== target) {
      const at = this.log.placeOf(this.#position);
      const length = Math.min((target - this.#position) | 0, capacityBytes - at);
      const count = writeSome(this.#files, this.#file, ring.subarray(at, at + length), this.#fileEnd);
      this.#position = (this.#position + count) | 0;
      this.#fileEnd += count;
      if (!retain) this.#giveBack();
    }
  }

  #giveBack(): void {
    this.log.setConsumed(this.#position, this.#fileEnd);
  }

  /** Ends the current file, durable up to the switch; what comes after goes into the next one. */
  #switch(retain: boolean): void {
    const { log } = this;
    const { [LogWord.switchPosition]: boundary, [LogWord.fileGeneration]: generation, [LogWord.fileSequence]: sequence } = log.words;
    if (sequence === 0) {
      this.#endLog(boundary!);
    } else if (this.holeErrno !== 0) {
      // A start takes a hole for a torn end only in the last file, so the log stays in this one until it ends.
      log.setSwitched();
      return;
    } else {
      this.#writeUpTo(boundary!, retain);
      this.sync();
    }
    this.publishDurable();
    this.close();
    this.#path = sequence === 0 ? undefined : this.#pathOf(generation!, sequence!);
    log.setSwitched();
  }

  /**
   * Writes what it can when logging ends. Bytes that the disk does not take now are given up: whoever ends logging while the disk
   * is full wants to go on without it.
   */
  #endLog(boundary: number): void {
    errnoOf(() => {
      this.#writeUpTo(boundary, false);
      this.sync();
    });
    this.holeErrno = 0;
    this.#position = boundary;
    this.#durablePosition = boundary;
    this.#giveBack();
  }

  #open(): void {
    if (this.#file !== noFile) return;
    assert(this.#path !== undefined, 'effects are written only while there is a file for them');
    const file = this.#files.open(this.#path, 'write');
    this.#fileEnd = this.#files.sizeBytes(file);
    this.#file = file;
    this.#giveBack();
  }
}
