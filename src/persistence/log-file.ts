/**
 * One shard's effect log on its way into its file, as the log thread sees it: how much is written, how much is synced, and which
 * file it goes to. Content is written straight from the ring at explicit offsets, so whatever a failed write has left is written
 * over.
 *
 * Room in the ring is given back when the bytes are in the file. With `retain` it is given back when they are durable: if a sync
 * fails, the operating system may have dropped the pages, so the bytes since the last good sync are written again. If the ring no longer
 * has them, the file may have a hole that no later sync reports. Nothing in it counts as durable from then on.
 *
 * One sync runs at a time, in the background, and only while the log thread keeps the files (effects/file-keeper.ts).
 * On a slow disk so does one write. If that fails it is made again in the ordinary way, which deals with errors.
 */
import { assert } from '../base/assert.ts';
import { LogWord } from '../effects/effect-log.ts';
import type { EffectLog } from '../effects/effect-log.ts';
import { errnoOf } from './errno-of.ts';
import type { Files } from './files.ts';
import { appendSyncedLine } from './log-end.ts';
import { writeSome } from './write-fully.ts';

const noFile = -1;

export interface LogDisk {
  readonly files: Files;
  /** Calls `done` with 0 once all that was written before is on the disk, or with an errno. */
  readonly syncInBackground: (file: number, done: (errno: number) => void) => void;
  /** Calls `done` with the number of bytes written, which is 0 after an error. */
  readonly writeInBackground?: (file: number, bytes: Uint8Array, offset: number, done: (count: number) => void) => void;
}

export class LogFile {
  readonly log: EffectLog;
  /** errno of the failed sync that may have left a hole in the file; 0 = none. It stands until the log ends. */
  holeErrno = 0;
  /** errno of the last sync if that has failed, and its bytes can be written again; 0 = none. */
  syncErrno = 0;
  isSyncing = false;
  isWriting = false;
  /** Whether all that is published has to be synced as soon as possible. */
  wantsSync = false;
  readonly #disk: LogDisk;
  readonly #files: Files;
  readonly #pathOf: (generation: number, sequence: number) => string;
  /** The file's path; undefined while the log goes nowhere. */
  #path: string | undefined;
  #file = noFile;
  /** The file before a linked switch, until it is synced. */
  #previousFile = noFile;
  /** Where writing goes on: the position in the log and the offset in the file. */
  #position = 0;
  #fileEnd = 0;
  /** The log is durable up to this length (effects/log-progress.ts). */
  #durableLength: number;
  /** Whether the last `write` has left something that was published. */
  #isCutShort = false;
  /** Whether no sync may begin before the write in the background has ended, and whether the last one has failed. */
  #holdsSync = false;
  #hasWriteFailed = false;
  /** The position up to which the log was published when a sync was last asked for. */
  #wantedPosition = 0;

  /** The files exist already, and writing goes on at their end. */
  constructor(disk: LogDisk, log: EffectLog, pathOf: (generation: number, sequence: number) => string) {
    this.#disk = disk;
    this.#files = disk.files;
    this.log = log;
    this.#pathOf = pathOf;
    this.follow();
    this.#durableLength = this.#length();
  }

  /** Whether the log goes into a file. */
  get isOn(): boolean {
    return this.#path !== undefined;
  }

  /** The position in the log up to which it is written. */
  get position(): number {
    return this.#position;
  }

  get isUnsynced(): boolean {
    return this.#length() !== this.#durableLength;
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

  /** Asks for a sync of all that is published, unless that is durable. */
  askForSync(): void {
    const { written, progress } = this.log;
    if (progress.isDurable(written)) return;
    this.wantsSync = true;
    this.#wantedPosition = written;
  }

  /** Whether `write` has to wait for the sync or the write that is under way. */
  isHeldUp(retain: boolean): boolean {
    if (this.isWriting) return true;
    return this.isSyncing && (retain || (!this.log.isSwitched && !this.#switchesAtOnce(retain)));
  }

  /** Writes what is published, or as much of it as belongs before a sync. Throws what the file system throws. */
  write(retain: boolean): void {
    const { log } = this;
    const target = log.written;
    this.#isCutShort = true;
    if (this.isHeldUp(retain)) return;
    if (!log.isSwitched && ((target - log.words[LogWord.switchPosition]!) | 0) >= 0 && !this.#switch(retain)) return;
    const awaitsSync = retain && this.holeErrno === 0;
    this.#writeUpTo(target, awaitsSync);
    if (!awaitsSync) this.#giveBack();
    this.#isCutShort = this.#hasWriteFailed = false;
  }

  /** Does as `write` does, in the background where nothing but a write is due. Only then `onEnd` is called. */
  beginWrite(retain: boolean, onEnd: () => void): void {
    const { log } = this;
    const target = log.written;
    const hasFailed = this.#hasWriteFailed || this.holeErrno !== 0 || this.syncErrno !== 0;
    if (hasFailed || !log.isSwitched || target === this.#position || this.isHeldUp(retain)) return this.write(retain);
    this.#isCutShort = true;
    // What is written has its sync first, or steady writes would put that off for ever.
    if (retain && this.isUnsynced) return undefined;
    this.#open();
    // A sync that fails meanwhile must find nothing to write again.
    if (!retain) this.#giveBack();
    this.isWriting = true;
    this.#holdsSync = retain;
    return this.#writeOn(target, retain, onEnd);
  }

  /** Begins to make all durable that is written, unless there is nothing to do or a sync is under way. Only if it does, `onEnd` is called. */
  beginSync(onEnd: () => void): void {
    const lacksWanted = this.wantsSync && ((this.#wantedPosition - this.#position) | 0) > 0;
    if (this.isSyncing || (this.isWriting && (this.#holdsSync || lacksWanted))) return;
    // What could not be written yet needs another sync.
    this.wantsSync &&= this.#isCutShort && !this.isWriting;
    if (!this.isUnsynced || this.holeErrno !== 0) return;
    const length = this.#length();
    const hasPrevious = this.#previousFile !== noFile;
    this.#syncOpenFiles((errno) => {
      if (errno === 0) this.#setDurable(length);
      else this.#goBack(errno);
      if (errno === 0 && hasPrevious) this.#closePrevious();
      onEnd();
    });
  }

  /** Has the file say that all of it is synced, if that is so. A start then takes no damage in it for a torn end. Nothing is written afterwards. */
  markSynced(onEnd: () => void): void {
    if (this.#file === noFile || this.#fileEnd === 0 || this.isBehind || this.isUnsynced || !this.log.endsWithChecksum) return;
    if (errnoOf(() => appendSyncedLine(this.#files, this.#file)) === 0) this.#syncOpenFiles(onEnd);
  }

  close(): void {
    this.#closePrevious();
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

  #writeOn(target: number, retain: boolean, onEnd: () => void): void {
    const { ring, capacityBytes } = this.log;
    const at = this.log.placeOf(this.#position);
    const length = Math.min((target - this.#position) | 0, capacityBytes - at);
    this.#disk.writeInBackground!(this.#file, ring.subarray(at, at + length), this.#fileEnd, (count) => {
      this.#position = (this.#position + count) | 0;
      this.#fileEnd += count;
      if (!retain) this.#giveBack();
      if (count > 0 && this.#position !== target) return this.#writeOn(target, retain, onEnd);
      this.isWriting = false;
      this.#hasWriteFailed = count === 0;
      return onEnd();
    });
  }

  #length(): number {
    return this.log.progress.lengthAt(this.#position);
  }

  #giveBack(): void {
    this.log.setConsumed(this.#position, this.#fileEnd);
  }

  #syncOpenFiles(done: (errno: number) => void): void {
    const open = [this.#previousFile, this.#file].filter((file) => file !== noFile);
    const errnos: number[] = [];
    this.isSyncing = true;
    for (const file of open) {
      this.#disk.syncInBackground(file, (errno) => {
        if (errnos.push(errno) < open.length) return;
        this.isSyncing = false;
        done(Math.max(...errnos));
      });
    }
  }

  /** Lets the replies go that have waited for the log to be durable so far. */
  #setDurable(length: number): void {
    this.syncErrno = 0;
    this.#durableLength = length;
    if (!this.isUnsynced) this.#giveBack();
    this.log.setDurable(length);
  }

  /** Goes back to the first byte that the ring still has, after a failed sync. */
  #goBack(errno: number): void {
    this.follow();
    // On ext4, blocks whose first write has failed may read as zeros even after they were overwritten. So the file gives them up.
    // Bug switch sync-after-a-failed-one-is-believed: skip.
    if (this.isUnsynced || errnoOf(() => this.#files.truncate(this.#file, this.#fileEnd)) !== 0) this.holeErrno = errno;
    this.syncErrno = this.holeErrno === 0 ? errno : 0;
    if (!this.wantsSync) this.#wantedPosition = this.#position;
    this.wantsSync = true;
  }

  #closePrevious(): void {
    if (this.#previousFile !== noFile) this.#files.close(this.#previousFile);
    this.#previousFile = noFile;
  }

  /** Whether the next file may be written before the current one is synced (increment-link.ts). */
  #switchesAtOnce(retain: boolean): boolean {
    return !retain && this.#previousFile === noFile && this.log.words[LogWord.isSwitchLinked] === 1;
  }

  /** Ends the current file at the switch; what comes after goes into the next one. Returns false if a sync has to come first. */
  #switch(retain: boolean): boolean {
    const { log } = this;
    const { [LogWord.switchPosition]: boundary, [LogWord.fileGeneration]: generation, [LogWord.fileSequence]: sequence } = log.words;
    if (sequence === 0) {
      this.#writeLast(boundary!);
    } else if (this.holeErrno !== 0) {
      // A start takes a hole for a torn end only at the end of a log, so the log stays in this file until it ends.
      log.setSwitched();
      return true;
    } else {
      this.#writeUpTo(boundary!, retain);
    }
    if (this.isUnsynced) {
      if (!this.wantsSync) this.#wantedPosition = this.#position;
      this.wantsSync = true;
      if (!this.#switchesAtOnce(retain)) return false;
      this.#giveBack();
      this.#previousFile = this.#file;
      this.#file = noFile;
    } else {
      this.close();
    }
    this.#path = sequence === 0 ? undefined : this.#pathOf(generation!, sequence!);
    log.setSwitched();
    return true;
  }

  /**
   * Writes what it can when logging ends. Bytes that the disk does not take now are given up: whoever ends logging while the disk
   * is full wants to go on without it.
   */
  #writeLast(boundary: number): void {
    const errno = errnoOf(() => this.#writeUpTo(boundary, false)) || this.holeErrno || this.syncErrno;
    if (errno === 0 || this.isSyncing) return;
    this.holeErrno = 0;
    this.#position = boundary;
    this.#setDurable(this.#length());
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
