/**
 * One shard's part of the stream that replicas are sent: its effects in a log of their own, and marks that tell where a reader can
 * cut it. Between two marks lie whole commands and transactions.
 *
 *   int32 word  0   marks published     1   position of the last one set     2   marks set     16   marks taken
 *              32…  the marks (mark-ring.ts)
 *
 * Places and runs tell the reader in which order the logs of all shards belong together. A moment that is to be found again has a mark in the
 * log of each shard, with the same number. Doors have such logs too, for their batches (replication/batch-order.ts).
 *
 * A writer may sleep for room, of bytes or of marks. The reader makes that whether or not it can send anything yet.
 */
import { assert, assertsAll } from '../base/assert.ts';
import { streamMarksMax } from '../base/capacities.ts';
import { sparseMemory } from '../base/sparse-memory.ts';
import { firstCount } from '../base/head-start.ts';
import { Sleep, sleep } from '../base/sleep.ts';
import { readAfterAtomic } from '../channel/memory-order.ts';
import { placeBehind } from '../channel/position.ts';
import type { Control } from '../channel/control.ts';
import { EffectLog, LogWord } from './effect-log.ts';
import type { EffectLogHandle, LogReader } from './effect-log.ts';
import type { LogControl } from './log-control.ts';
import { markBytes, MarkRing } from './mark-ring.ts';

const publishedWord = 0;
const positionWord = 1;
const setWord = 2;
const takenWord = 16;
const firstMark = 32;
const waitMs = 20;

/** Plain data and shared memory. */
export interface StreamLogHandle {
  readonly log: EffectLogHandle;
  readonly marks: SharedArrayBuffer;
}

/** The door reads; whoever is faster waits for it. */
export function doorAsStreamReader(control: Control): LogReader {
  const wake = (): void => control.wakeDoor();
  return { published: wake, interrupt: wake, isDoor: true };
}

export class StreamLog {
  readonly log: EffectLog;
  readonly marks: MarkRing;
  readonly #words: Int32Array;
  readonly #reader: LogReader;

  static create(capacityBytes: number, logControl: LogControl, reader: LogReader): StreamLog {
    const log = EffectLog.create(capacityBytes, logControl, reader);
    log.words[LogWord.enabled] = 1;
    const created = new StreamLog(log, sparseMemory(firstMark * 4 + streamMarksMax * markBytes), reader);
    const words = created.#words;
    words[publishedWord] = words[setWord] = words[takenWord] = firstCount('mark');
    words[positionWord] = log.head;
    created.marks.set(words[setWord] - 1, log.head, 0);
    return created;
  }

  static attach({ log, marks }: StreamLogHandle, reader: LogReader): StreamLog {
    return new StreamLog(EffectLog.attach(log, reader), marks, reader);
  }

  private constructor(log: EffectLog, marks: SharedArrayBuffer, reader: LogReader) {
    this.log = log;
    this.#words = new Int32Array(marks);
    this.marks = new MarkRing(marks, firstMark * 4);
    this.#reader = reader;
  }

  get handle(): StreamLogHandle {
    return { log: this.log.handle, marks: this.#words.buffer as SharedArrayBuffer };
  }

  /** The number of the first mark that is not published. */
  get published(): number {
    return Atomics.load(this.#words, publishedWord);
  }

  /** The number of marks that the reader has not taken, for the reader or the holder of the shard's lock. */
  get markCount(): number {
    return (readAfterAtomic(this.#words, publishedWord) - readAfterAtomic(this.#words, takenWord)) | 0;
  }

  // The writer.

  /**
   * Sets a mark behind what was written since the last one, unless that was nothing. Run 0 ends a part, and only then the reader is shown the
   * part's marks. Returns whether it has been shown any.
   */
  mark(place: number, run: number): boolean {
    if (this.log.words[LogWord.head] !== this.#words[positionWord]) this.#put(place, run, 0);
    return run === 0 && this.#publish();
  }

  /** Whether the reader has to make room, even if it polls or can send nothing yet. */
  get isFilling(): boolean {
    return this.markCount >= streamMarksMax / 4 || this.log.freeBytes < this.log.capacityBytes / 2;
  }

  markMoment(place: number, moment: number): void {
    this.#put(place, 0, moment);
    this.#publish();
  }

  #put(place: number, run: number, moment: number): void {
    const marks = this.#words;
    const { words } = this.log;
    const count = marks[setWord]!;
    if (((count - marks[takenWord]!) | 0) >= untakenMax()) this.#waitForRoom();
    if (assertsAll) assert(placeBehind(place) >= this.marks.placeAt(count - 1), 'effects go to replicas in the order of their batches');
    this.marks.set(count, this.log.progress.lengthAt(words[LogWord.head]!), words[LogWord.selectedDb]!);
    this.marks.setOrder(count, place, run, moment);
    marks[positionWord] = words[LogWord.head]!;
    marks[setWord] = count + 1;
  }

  #publish(): boolean {
    const marks = this.#words;
    if (marks[setWord] === marks[publishedWord]) return false;
    this.log.announce();
    Atomics.store(marks, publishedWord, marks[setWord]!);
    return true;
  }

  /** Whether so many bytes of effects can be written without waiting for the reader. */
  hasRoom(bytes: number): boolean {
    return this.log.freeBytes > bytes && this.markCount < streamMarksMax / 2;
  }

  // Readers.

  /** Returns `published`. That takes no atomic operation if it is still `known`. */
  publishedSince(known: number): number {
    return readAfterAtomic(this.#words, publishedWord) === known ? known : this.published;
  }

  hasBytesBehind(position: number): boolean {
    return readAfterAtomic(this.log.words, LogWord.written) !== position;
  }

  /** The number of the first mark whose room has not been given back. The one before it is still valid. */
  get taken(): number {
    return Atomics.load(this.#words, takenWord);
  }

  /** Gives the room of the marks before `mark` back. */
  takeMarks(mark: number): void {
    const before = this.#words[takenWord]!;
    if (mark === before) return;
    assert(((this.published - mark) | 0) >= 0 && ((mark - before) | 0) > 0, 'effects are taken once, and only when published');
    Atomics.store(this.#words, takenWord, mark);
    if (((this.published - before) | 0) >= untakenMax()) Atomics.notify(this.#words, takenWord);
  }

  #waitForRoom(): void {
    this.#publish();
    this.log.onFull?.();
    for (let { taken } = this; ((this.published - taken) | 0) >= untakenMax(); { taken } = this) {
      this.#reader.interrupt();
      sleep(Sleep.room, this.#words, takenWord, taken, waitMs);
    }
  }
}

/** The last mark that was taken stays, since it tells where the next one's bytes begin. */
function untakenMax(): number {
  return streamMarksMax - 1;
}
