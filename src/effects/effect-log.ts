/**
 * One shard's effect log: a ring of bytes in shared memory that holds exactly what goes into the
 * shard's AOF file (RESP commands and annotation lines). There are no records. In a log with checksums, all that is
 * published at once ends with a checksum line (checksum-line.ts). log-words.ts has the words before the ring.
 *
 * Before each batch the writer has the ring begin anew if all of it is consumed (`startOver`). So only as much of the ring takes
 * memory as was ever in flight, and that stays in the processors' caches. Readers ask `placeOf` where a position is. They
 * read nothing before `consumed`, which only they move, so the answer holds until they have moved it past all that is written.
 */
import { assert } from '../base/assert.ts';
import { copyBytes } from '../base/copy-bytes.ts';
import { crc32Of } from '../base/crc32.ts';
import { firstCount } from '../base/head-start.ts';
import { shrinkRing } from '../base/system-memory.ts';
import { Sleep, sleep } from '../base/sleep.ts';
import { copyFew, copyWords } from '../base/word-copier.ts';
import { readAfterAtomic } from '../channel/memory-order.ts';
import { ChecksumLine, checksumLineBytesMax, linkLine } from './checksum-line.ts';
import { FileOutput } from './file-output.ts';
import { LogControl } from './log-control.ts';
import { LogProgress } from './log-progress.ts';
import { headerBytes, LogWord, TransactionState } from './log-words.ts';

export { headerBytes, LogWord, TransactionState };

const positionWords = (['head', 'switchPosition', 'written', 'toldDurable', 'consumed', 'durable'] as const).map(
  (name) => LogWord[name],
);

const maxCapacityBytes = 2 ** 30;
const checksumLine = new ChecksumLine();

/** What another thread needs to attach; plain data for workerData. */
export interface EffectLogHandle {
  readonly ring: SharedArrayBuffer;
  readonly control: SharedArrayBuffer;
}

export function bytesOfLogs(logs: readonly EffectLogHandle[]): number {
  return logs.reduce((sum, { ring }) => sum + ring.byteLength, 0);
}

/** Whoever reads a log. */
export interface LogReader {
  /** Something has been published, or the log goes on in another file. */
  published(log: EffectLog): void;
  /** Somebody waits for room. */
  interrupt(): void;
  /** Writers do not wait for room: what the reader has not read then is lost, and the log with it. */
  readonly mayFallBehind?: boolean;
  /** Whether the reader is a door, and not a thread that writes files. */
  readonly isDoor?: boolean;
}

export class EffectLog {
  readonly control: LogControl;
  readonly #reader: LogReader;
  readonly #buffer: SharedArrayBuffer;
  readonly words: Int32Array;
  readonly progress: LogProgress;
  readonly #fileEnd: Float64Array;
  readonly #sectionBytes: Float64Array;
  /** The ring's bytes alone. */
  readonly ring: Uint8Array;
  readonly view: DataView;
  readonly capacityBytes: number = 0;
  /** Called in place of waiting when the ring is full. The thread that reads a log sets this for what it writes itself, and so do tests without one. */
  onFull: (() => void) | undefined;
  /** How often this thread has had to publish in the middle of its writing, since the ring was full. */
  overflowCount = 0;
  /** Set whenever this thread writes the log's file. */
  hasWrittenFile = false;
  /** The position of the last effect that this thread has begun, and how many of its arguments are still to come. */
  effectStart = 0;
  missingArguments = 0;

  static create(capacityBytes: number, control: LogControl, reader: LogReader = new FileOutput(control)): EffectLog {
    assert(
      capacityBytes >= 64 && capacityBytes <= maxCapacityBytes && (capacityBytes & (capacityBytes - 1)) === 0,
      'an effect log holds a power of two of bytes, at most 1 GiB',
    );
    const log = new EffectLog(new SharedArrayBuffer(headerBytes + capacityBytes), control, reader);
    const first = firstCount('logByte');
    for (const word of positionWords) log.words[word] = first;
    log.words[LogWord.limit] = first + capacityBytes;
    log.progress.format(first);
    log.startOver();
    log.words[LogWord.selectedDb] = -1;
    log.words[LogWord.second] = -1;
    return log;
  }

  static attach(handle: EffectLogHandle, reader?: LogReader): EffectLog {
    const control = new LogControl(handle.control);
    return new EffectLog(handle.ring, control, reader ?? new FileOutput(control));
  }

  /** Attaches to the logs of all shards, which have one control block. */
  static attachAll(handles: readonly EffectLogHandle[], givenReader?: LogReader): EffectLog[] {
    const control = new LogControl(handles[0]!.control);
    const reader = givenReader ?? new FileOutput(control);
    return handles.map(({ ring }) => new EffectLog(ring, control, reader));
  }

  private constructor(buffer: SharedArrayBuffer, control: LogControl, reader: LogReader) {
    this.control = control;
    this.#reader = reader;
    this.#buffer = buffer;
    this.words = new Int32Array(buffer, 0, headerBytes / 4);
    this.#fileEnd = new Float64Array(buffer, LogWord.fileEnd * 4, 1);
    this.#sectionBytes = new Float64Array(buffer, LogWord.sectionBytes * 4, 1);
    this.ring = new Uint8Array(buffer, headerBytes);
    this.view = new DataView(buffer, headerBytes);
    this.capacityBytes = this.ring.length;
    const lengths = new Float64Array(buffer, LogWord.progress * 4, 2);
    this.progress = new LogProgress(lengths, this.words.subarray(LogWord.consumed), this.capacityBytes, control);
  }

  /** Has checksum lines written. Called before anything else is. */
  withChecksums(): this {
    this.words[LogWord.hasChecksums] = 1;
    return this;
  }

  /** Whether what is published ends with a checksum line. */
  get endsWithChecksum(): boolean {
    return this.words[LogWord.hasChecksums] === 1 && this.#sectionBytes[0] === 0;
  }

  get handle(): EffectLogHandle {
    return { ring: this.#buffer, control: this.control.buffer };
  }

  /** The position behind all effects so far. Those of running work are not published yet. */
  get head(): number {
    return Atomics.load(this.words, LogWord.head);
  }

  get written(): number {
    return readAfterAtomic(this.words, LogWord.written);
  }

  get consumed(): number {
    return readAfterAtomic(this.words, LogWord.consumed);
  }

  /** It may be gigabytes behind, so only `progress` can compare it with other positions. */
  get durable(): number {
    return readAfterAtomic(this.words, LogWord.durable);
  }

  /** Whether something is missing for good. As it also writes the word, no earlier read can slip behind it. */
  get isLost(): boolean {
    return Atomics.or(this.words, LogWord.lost, 0) !== 0;
  }

  /** The number that `lose` was first called with, or 0. */
  get lossCause(): number {
    return Atomics.load(this.words, LogWord.lost);
  }

  /** The descriptor of the file that `consumed` is in, for whoever keeps the files. */
  get file(): number {
    return this.words[LogWord.file]!;
  }

  /** The place in the file that belongs to `consumed`. */
  get fileEnd(): number {
    return this.#fileEnd[0]!;
  }

  /** Returns where in the ring the byte at `position` is, which is written and not consumed. */
  placeOf(position: number): number {
    const mask = this.capacityBytes - 1;
    return ((position & mask) + this.words[LogWord.shift]!) & mask;
  }

  /** Bytes that can be written and published without waiting for anyone. */
  get freeBytes(): number {
    const reservedBytes = this.words[LogWord.hasChecksums]! * checksumLineBytesMax;
    return (this.consumed + this.capacityBytes - reservedBytes - this.words[LogWord.head]!) | 0;
  }

  // The writer: whoever holds the shard's lock.

  /**
   * Sends what is written from here on to the shard's incr file `sequence` of `generation` (sequence
   * 0: nowhere, and effects are off). The shard's manifest must name that file already. Waits for the
   * switch before this one.
   */
  switchFile(generation: number, sequence: number): void {
    this.announceSwitch(generation, sequence);
    this.save();
  }

  /** The first half of `switchFile`. `save` has to follow, which needs no lock. */
  announceSwitch(generation: number, sequence: number): void {
    const words = this.words;
    while (Atomics.load(words, LogWord.switchesDone) !== words[LogWord.switchesWanted])
      this.#waitFor(LogWord.switchesDone);
    this.announce();
    const isSameLog = words[LogWord.enabled] === 1 && sequence !== 0 && generation === words[LogWord.fileGeneration];
    const isLinked = isSameLog && words[LogWord.hasChecksums] === 1 && !this.progress.isDurable(this.written);
    if (isLinked) this.#announceLink();
    words[LogWord.isSwitchLinked] = Number(isLinked);
    words[LogWord.switchPosition] = words[LogWord.head]!;
    words[LogWord.fileGeneration] = generation;
    words[LogWord.fileSequence] = sequence;
    words[LogWord.selectedDb] = -1;
    // Each file tells anew.
    words[LogWord.second] = 0;
    words[LogWord.enabled] = sequence === 0 ? 0 : 1;
    Atomics.add(words, LogWord.switchesWanted, 1);
    if (isLinked) this.#announceLink();
  }

  /** Whether replies may rely on the file for all effects so far. */
  get isSaved(): boolean {
    const head = this.words[LogWord.head]!;
    return this.words[LogWord.written] === head && this.progress.isSaved(head);
  }

  /** Keeps an open transaction from ending, so that another thread can continue it (shard/script-handover.ts). */
  suspendTransaction(): void {
    const { words } = this;
    if (words[LogWord.transaction] === TransactionState.open) words[LogWord.transaction] = TransactionState.suspended;
  }

  /** Whether more than so many bytes can be written without waiting. */
  hasRoom(bytes: number): boolean {
    const { words } = this;
    if (((words[LogWord.limit]! - words[LogWord.head]!) | 0) <= bytes)
      words[LogWord.limit] = (this.consumed + this.capacityBytes) | 0;
    return ((words[LogWord.limit]! - words[LogWord.head]!) | 0) > bytes;
  }

  /** Writes go on at the beginning of the ring, if everything before is consumed. */
  startOver(): void {
    const { words, capacityBytes } = this;
    const mask = capacityBytes - 1;
    const head = words[LogWord.head]!;
    if (words[LogWord.written] === head && this.consumed === head)
      words[LogWord.shift] = (capacityBytes - (head & mask)) & mask;
  }

  /** Gives the pages that a burst has used back to the system, if everything is consumed. */
  shrink(): void {
    if (this.consumed === this.words[LogWord.head]) shrinkRing(this.ring);
  }

  /** Publishes everything written so far and has it go into the file. Returns the position behind it. */
  publish(): number {
    const head = this.words[LogWord.head]!;
    if (head === this.words[LogWord.written] && this.isSwitched) return head;
    this.announce();
    this.save();
    return this.words[LogWord.head]!;
  }

  /** The first half of `publish`: from here on the log thread may take what is written so far. */
  announce(): void {
    const { words } = this;
    if (words[LogWord.hasChecksums] === 0) Atomics.store(words, LogWord.written, words[LogWord.head]!);
    else if (this.missingArguments === 0) this.#endSection();
    else this.#announceMidway();
  }

  /** Returns where in the ring so many bytes can be written in one piece, and without waiting; -1 if nowhere. */
  placeFor(byteCount: number): number {
    const head = this.words[LogWord.head]!;
    const at = this.placeOf(head);
    return ((this.words[LogWord.limit]! - head) | 0) >= byteCount && at + byteCount <= this.capacityBytes ? at : -1;
  }

  /** Adds the bytes that were written at such a place. */
  advance(byteCount: number): void {
    this.words[LogWord.head] = (this.words[LogWord.head]! + byteCount) | 0;
  }

  /** Writes the first bytes of a view. */
  appendWords(source: DataView, length: number): void {
    const at = this.placeFor(length);
    if (at < 0) return this.append(new Uint8Array(source.buffer, source.byteOffset, length), 0, length);
    if (length < 8) copyFew(this.view, at, source, 0, length);
    else copyWords(this.view, at, source, 0, length);
    return this.advance(length);
  }

  /** Writes bytes that may reach beyond the end of the ring, or not fit into it at once. */
  append(source: Uint8Array, offset: number, length: number): void {
    const { words } = this;
    const end = offset + length;
    for (let from = offset; from < end;) {
      const head = words[LogWord.head]!;
      const at = this.placeOf(head);
      let room = (words[LogWord.limit]! - head) | 0;
      if (room === 0) room = (this.makeRoom() - head) | 0;
      const piece = Math.min(room, end - from, this.capacityBytes - at);
      copyBytes(this.ring, at, source, from, piece);
      words[LogWord.head] = (head + piece) | 0;
      from += piece;
    }
  }

  /** The second half: has the file take what is announced. */
  save(): void {
    this.#reader.published(this);
  }

  /** The number of change feeds and snapshots that are open on the shard. Belongs to whoever has the shard. */
  get tapCount(): number {
    return this.words[LogWord.tapCount]!;
  }

  set tapCount(count: number) {
    this.words[LogWord.tapCount] = count;
  }

  /** The stream for replicas that effects on the shard's keys go into as well; 0: none. Belongs to whoever has the shard. */
  get streamNumber(): number {
    return this.words[LogWord.stream]!;
  }

  set streamNumber(number: number) {
    this.words[LogWord.stream] = number;
  }

  /** Tells the reader that something is missing. From here on what it has not read may be overwritten. */
  lose(cause = 1): void {
    Atomics.compareExchange(this.words, LogWord.lost, 0, cause);
  }

  /** Returns the new limit once there is room for at least one byte, which it waits for. */
  makeRoom(): number {
    const words = this.words;
    const head = words[LogWord.head]!;
    for (;;) {
      const consumed = Atomics.load(words, LogWord.consumed);
      if (((head - consumed) | 0) < this.capacityBytes) {
        words[LogWord.limit] = (consumed + this.capacityBytes) | 0;
        return words[LogWord.limit]!;
      }
      // Nobody waits for the reader of a log that is lost.
      if (this.#reader.mayFallBehind === true || words[LogWord.lost] !== 0) {
        this.lose();
        words[LogWord.limit] = (head + this.capacityBytes) | 0;
        return words[LogWord.limit]!;
      }
      this.overflowCount++;
      this.#announceOpenSection();
      this.save();
      if (this.consumed === consumed) this.#waitFor(LogWord.consumed);
    }
  }

  /** Announces all that is written, and a checksum line behind it. */
  #endSection(): void {
    const { words, durable, progress } = this;
    this.#addToSection();
    if (this.#sectionBytes[0] === 0) return;
    checksumLine.sectionBytes = this.#sectionBytes[0]!;
    checksumLine.crc = words[LogWord.sectionCrc]!;
    const isTold = durable === words[LogWord.toldDurable];
    checksumLine.unsyncedBytes = isTold ? -1 : progress.lengthAt(words[LogWord.head]!) - progress.durableLength;
    this.appendWords(checksumLine.view, checksumLine.print());
    words[LogWord.toldDurable] = durable;
    words[LogWord.sectionCrc] = this.#sectionBytes[0] = 0;
    Atomics.store(words, LogWord.written, words[LogWord.head]!);
  }

  #announceLink(): void {
    const { words } = this;
    this.append(linkLine, 0, linkLine.length);
    words[LogWord.sectionCrc] = this.#sectionBytes[0] = 0;
    Atomics.store(words, LogWord.written, words[LogWord.head]!);
  }

  /** Announces in the middle of an effect, as a long reply does. The effects before it may be acknowledged, so a line is put in behind them. */
  #announceMidway(): void {
    const { words, effectStart } = this;
    const begunBytes = (words[LogWord.head]! - effectStart) | 0;
    if (begunBytes >= 0 && begunBytes < ((words[LogWord.head]! - this.written) | 0)) {
      const begun = Uint8Array.from({ length: begunBytes }, (_, i) => this.ring[this.placeOf(effectStart + i)]!);
      words[LogWord.head] = effectStart;
      this.#endSection();
      this.append(begun, 0, begunBytes);
    }
    this.#announceOpenSection();
  }

  /** Announces all that is written, whose checksum line comes later. */
  #announceOpenSection(): void {
    if (this.words[LogWord.hasChecksums] === 1) this.#addToSection();
    Atomics.store(this.words, LogWord.written, this.words[LogWord.head]!);
  }

  /** Adds what is not announced yet to the checksum. */
  #addToSection(): void {
    const { words } = this;
    const head = words[LogWord.head]!;
    for (let position = words[LogWord.written]!; position !== head;) {
      const at = this.placeOf(position);
      const length = Math.min((head - position) | 0, this.capacityBytes - at);
      words[LogWord.sectionCrc] = crc32Of(this.view, at, length, words[LogWord.sectionCrc]!);
      this.#sectionBytes[0]! += length;
      position = (position + length) | 0;
    }
  }

  // Whoever keeps the files, and the log thread.

  /** Adds to the number of open requests to write the file, and returns the new number. */
  countWriteRequests(change: number): number {
    return Atomics.add(this.words, LogWord.writeRequests, change) + change;
  }

  /** What is before `position` is in the file, whose byte `fileEnd` comes next, and its room can be used again. */
  setConsumed(position: number, fileEnd = 0): void {
    this.#fileEnd[0] = fileEnd;
    this.progress.noteConsumed(position);
    Atomics.store(this.words, LogWord.consumed, position);
    this.#wakeWriter(LogWord.consumed);
  }

  setDurable(length: number): void {
    this.progress.setDurable(length);
    Atomics.store(this.words, LogWord.durable, length | 0);
  }

  setFile(file: number): void {
    this.words[LogWord.file] = file;
  }

  /** True when all that was written before the last switch is in its file, and synced unless the switch is linked. */
  get isSwitched(): boolean {
    return readAfterAtomic(this.words, LogWord.switchesDone) === readAfterAtomic(this.words, LogWord.switchesWanted);
  }

  setSwitched(): void {
    Atomics.store(this.words, LogWord.switchesDone, Atomics.load(this.words, LogWord.switchesWanted));
    this.#wakeWriter(LogWord.switchesDone);
  }

  /** Waits until the log thread changes `word`, a little at most: the caller looks again. */
  #waitFor(word: number): void {
    if (this.onFull !== undefined) {
      this.onFull();
      return;
    }
    const seen = Atomics.load(this.words, word);
    Atomics.store(this.words, LogWord.waiting, 1);
    this.#reader.interrupt();
    sleep(this.#reader.isDoor === true ? Sleep.room : Sleep.logRoom, this.words, word, seen, waitMs);
    Atomics.store(this.words, LogWord.waiting, 0);
  }

  #wakeWriter(word: number): void {
    if (readAfterAtomic(this.words, LogWord.waiting) === 1) Atomics.notify(this.words, word);
  }
}

/** Bounds the wait for a change that came between the caller's look and the wait. */
const waitMs = 20;
