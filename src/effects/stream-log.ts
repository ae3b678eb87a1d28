/**
 * One shard's part of the stream that replicas are sent: its effects in a log of their own, and marks that tell where a reader can
 * cut it. Between two marks lie whole commands and transactions.
 *
 *   int32 word  0   marks published     1   position of the last one set     2   marks set     16   marks taken
 *              32…  the marks, a ring: position behind it, database selected there, number of its run, moment, float64 place in the sequence
 *
 * Places and runs tell the reader in which order the logs of all shards belong together. A moment that is to be found again has a mark in the
 * log of each shard, with the same number. Marks are numbered as int32 that wrap around. Doors have such logs too, for their batches
 * (replication/batch-order.ts).
 */
import { assert, assertsAll } from '../base/assert.ts';
import { streamMarksMax } from '../base/capacities.ts';
import { firstCount } from '../base/head-start.ts';
import { placeBehind } from '../channel/position.ts';
import type { Control } from '../channel/control.ts';
import { EffectLog, LogWord } from './effect-log.ts';
import type { EffectLogHandle, LogReader } from './effect-log.ts';
import type { LogControl } from './log-control.ts';

const publishedWord = 0;
const positionWord = 1;
const setWord = 2;
const takenWord = 16;
const firstMark = 32;
const markWords = 6;
const waitMs = 20;

/** Plain data and shared memory. */
export interface StreamLogHandle {
  readonly log: EffectLogHandle;
  readonly marks: SharedArrayBuffer;
}

/** The door reads; whoever is faster waits for it. */
export function doorAsStreamReader(control: Control): LogReader {
  const wake = (): void => control.wakeDoor();
  return { published: wake, interrupt: wake };
}

export class StreamLog {
  readonly log: EffectLog;
  readonly #marks: Int32Array;
  readonly #places: Float64Array;
  readonly #reader: LogReader;

  static create(capacityBytes: number, logControl: LogControl, reader: LogReader): StreamLog {
    const log = EffectLog.create(capacityBytes, logControl, reader);
    log.words[LogWord.enabled] = 1;
    const marks = new Int32Array(new SharedArrayBuffer((firstMark + streamMarksMax * markWords) * 4));
    marks[publishedWord] = marks[setWord] = marks[takenWord] = firstCount('mark');
    marks[positionWord] = marks[wordOf(marks[setWord] - 1)] = log.head;
    return new StreamLog(log, marks.buffer, reader);
  }

  static attach({ log, marks }: StreamLogHandle, reader: LogReader): StreamLog {
    return new StreamLog(EffectLog.attach(log, reader), marks, reader);
  }

  private constructor(log: EffectLog, marks: SharedArrayBuffer, reader: LogReader) {
    this.log = log;
    this.#marks = new Int32Array(marks);
    this.#places = new Float64Array(marks);
    this.#reader = reader;
  }

  get handle(): StreamLogHandle {
    return { log: this.log.handle, marks: this.#marks.buffer as SharedArrayBuffer };
  }

  /** The number of the first mark that is not published. */
  get published(): number {
    return Atomics.load(this.#marks, publishedWord);
  }

  /** The number of marks that the reader has not taken. */
  get markCount(): number {
    return (this.published - Atomics.load(this.#marks, takenWord)) | 0;
  }

  // The writer.

  /**
   * Sets a mark behind what was written since the last one, unless that was nothing. Run 0 ends a part, and only then the reader is shown the
   * part's marks. Returns whether it has been shown any.
   */
  mark(place: number, run: number): boolean {
    if (this.log.words[LogWord.head] !== this.#marks[positionWord]) this.#put(place, run, 0);
    return run === 0 && this.#publish();
  }

  /** Whether a reader that polls has to be woken all the same. */
  get isFilling(): boolean {
    return this.markCount >= streamMarksMax / 4 || this.log.freeBytes < this.log.capacityBytes / 2;
  }

  markMoment(place: number, moment: number): void {
    this.#put(place, 0, moment);
    this.#publish();
  }

  #put(place: number, run: number, moment: number): void {
    const marks = this.#marks;
    const { words } = this.log;
    const count = marks[setWord]!;
    if (((count - marks[takenWord]!) | 0) >= untakenMax()) this.#waitForRoom();
    if (assertsAll) assert(placeBehind(place) >= this.placeAt(count - 1), 'effects go to replicas in the order of their batches');
    const at = wordOf(count);
    marks[at] = words[LogWord.head]!;
    marks[at + 1] = words[LogWord.selectedDb]!;
    marks[at + 2] = run;
    marks[at + 3] = moment;
    this.#places[(at >> 1) + 2] = place;
    marks[positionWord] = words[LogWord.head]!;
    marks[setWord] = count + 1;
  }

  #publish(): boolean {
    const marks = this.#marks;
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

  /** Returns the end of the bytes that were written before a mark. */
  positionAt(mark: number): number {
    return this.#marks[wordOf(mark)]!;
  }

  /** Returns the database that is selected at a mark; -1 before the first command. */
  dbAt(mark: number): number {
    return this.#marks[wordOf(mark) + 1]!;
  }

  runAt(mark: number): number {
    return this.#marks[wordOf(mark) + 2]!;
  }

  /** Returns a number below 0 if all shards have this mark; else 0. */
  momentAt(mark: number): number {
    return this.#marks[wordOf(mark) + 3]!;
  }

  placeAt(mark: number): number {
    return this.#places[(wordOf(mark) >> 1) + 2]!;
  }

  /** Gives the room of the marks before `mark` back, and of the bytes before `position`. */
  take(mark: number, position: number): void {
    if (mark === this.#marks[takenWord]) return;
    assert(((this.published - mark) | 0) >= 0 && ((mark - this.#marks[takenWord]!) | 0) > 0, 'effects are taken once, and only when published');
    const wasFull = this.markCount >= untakenMax();
    this.log.setConsumed(position);
    Atomics.store(this.#marks, takenWord, mark);
    if (wasFull) Atomics.notify(this.#marks, takenWord);
  }

  #waitForRoom(): void {
    this.#publish();
    while (this.markCount >= untakenMax()) {
      this.#reader.interrupt();
      Atomics.wait(this.#marks, takenWord, this.#marks[takenWord]!, waitMs);
    }
  }
}

/** The last mark that was taken stays, since it tells where the next one's bytes begin. */
function untakenMax(): number {
  return streamMarksMax - 1;
}

function wordOf(mark: number): number {
  return firstMark + (mark & (streamMarksMax - 1)) * markWords;
}
