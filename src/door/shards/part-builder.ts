/**
 * Collects one shard's part of a batch while the door reads its clients, and then writes it into the lane as one record (channel/records.ts).
 * The bytes of a run are copied as a whole, and each command adds a few words that say where its arguments lie.
 */
import { maxRunBytes, partKeptBytes } from '../../base/capacities.ts';
import { copyAligned } from '../../base/copy-bytes.ts';
import { withRoom } from '../../base/with-room.ts';
import { WordCopier } from '../../base/word-copier.ts';
import { runWord } from '../../channel/records.ts';
import type { Ring } from '../../channel/ring.ts';
import type { Request } from '../../protocol/request.ts';

const initialBytes = 1024;
const noBytes = new Uint8Array(0);

/** The client whose commands a run holds, and how they are to be executed. */
export interface Sender {
  /** The client's position among the sessions. */
  connection: number;
  /** Database, protocol and flags. */
  context: number;
  /** The run's number. */
  number: number;
}

export class PartBuilder {
  /** The Trait bits that follow from the commands. */
  traits = 0;
  runs = 0;
  /** The number of commands in the open run. */
  commands = 0;

  #words = new Int32Array(initialBytes / 4);
  #wordBytes = new Uint8Array(this.#words.buffer);
  #bytes = new Uint8Array(initialBytes);
  readonly #copier = new WordCopier();
  /** The words and bytes of the runs that are closed. */
  #wordCount = 0;
  #byteCount = 0;
  /** Where the open run's next word goes, and where its commands lie. */
  #nextWord = 0;
  #source: Uint8Array = noBytes;
  #start = 0;
  #end = 0;

  /** The bytes of all runs that are closed. */
  get size(): number {
    return this.#wordCount * 4 + this.#byteCount;
  }

  /** Opens a run that begins with the request. `shards` are those of a command over several. */
  openRun({ connection, context, number }: Sender, { bytes, at }: Request, shards: readonly number[] | undefined): void {
    const count = shards === undefined ? 0 : shards.length;
    const run = this.#wordCount;
    this.#nextWord = run + runWord.shards + count;
    if (this.#nextWord > this.#words.length) this.#growWords(this.#nextWord);
    const words = this.#words;
    words[run + runWord.connection] = connection;
    words[run + runWord.context] = context;
    words[run + runWord.base] = this.#byteCount;
    words[run + runWord.number] = number;
    words[run + runWord.shardCount] = count;
    for (let i = 0; i < count; i++) words[run + runWord.shards + i] = shards![i]!;
    this.#source = bytes;
    this.#start = this.#end = at;
    this.commands = 0;
  }

  /** Whether the request can be added to the open run: it lies right behind it. */
  continues({ bytes, at }: Request): boolean {
    return at === this.#end && bytes === this.#source && at - this.#start < maxRunBytes;
  }

  add({ id, slot, at, args, argc, next }: Request): void {
    const first = this.#nextWord + 2;
    const end = first + argc * 2;
    if (end > this.#words.length) this.#growWords(end);
    const words = this.#words;
    const shift = at - this.#start;
    words[first - 2] = id | (argc << 16);
    words[first - 1] = slot;
    for (let i = 0; i < argc * 2; i += 2) {
      words[first + i] = args[i]! + shift;
      words[first + i + 1] = args[i + 1]!;
    }
    this.#nextWord = end;
    this.#end = next;
    this.commands++;
  }

  /** Makes the open run a part of the record, and returns its size. A run that is not closed is forgotten when the next is opened. */
  closeRun(): number {
    const run = this.#wordCount;
    const length = this.#end - this.#start;
    if (this.#byteCount + length > this.#bytes.length) this.#bytes = withRoom(this.#bytes, this.#byteCount + length);
    this.#copier.copy(this.#bytes, this.#byteCount, this.#source, this.#start, length);
    this.#source = noBytes;
    this.#words[run + runWord.commands] = this.commands;
    this.#words[run + runWord.words] = this.#nextWord - run;
    this.#wordCount = this.#nextWord;
    this.#byteCount += length;
    this.runs++;
    return (this.#wordCount - run) * 4 + length;
  }

  /** Writes the runs into a ring from word `at` on, which is even, and their bytes behind them. Returns the offset of the bytes. */
  writeTo({ i32, u8 }: Ring, at: number): number {
    const count = this.#wordCount;
    const bytesAt = (at + count + (count & 1)) * 4;
    if (count > 32) copyAligned(u8, at * 4, this.#wordBytes, 0, count * 4);
    else for (let i = 0; i < count; i++) i32[at + i] = this.#words[i]!;
    copyAligned(u8, bytesAt, this.#bytes, 0, this.#byteCount);
    return bytesAt;
  }

  /** The number of argument bytes. */
  get byteCount(): number {
    return this.#byteCount;
  }

  /** Forgets everything. Returns whether the builder is small enough to be used again. */
  clear(): boolean {
    this.traits = this.runs = this.#wordCount = this.#byteCount = 0;
    this.#source = noBytes;
    return this.#wordBytes.length + this.#bytes.length <= partKeptBytes * 2;
  }

  #growWords(needed: number): void {
    this.#words = withRoom(this.#words, needed);
    this.#wordBytes = new Uint8Array(this.#words.buffer);
  }
}
