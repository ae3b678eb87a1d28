/**
 * Writes effects as RESP into one shard's effect log, in place and without allocation. Nothing is
 * seen by the log thread before `publish`, except what has to make room in a full log: an effect
 * larger than the log goes through in pieces.
 *
 * A thread has a writer for each log it may write to; all state that outlives a command is in the
 * log itself.
 */
import { assert } from '../base/assert.ts';
import { copyBytes } from '../base/copy-bytes.ts';
import { storeArgument } from '../base/store-bytes.ts';
import type { Sequence } from '../channel/sequence.ts';
import type { UnsavedSlots } from '../channel/unsaved-slots.ts';
import { writeBulkInteger, writeLineEnd, writeNumber, writeNumberLine } from '../base/digit-words.ts';
import type { ChangedKey } from './changed-key.ts';
import { LogWord, TransactionState } from './effect-log.ts';
import type { EffectLog } from './effect-log.ts';
import type { Effects, EmitFor } from './effects.ts';
import type { KeyEvent } from './key-events.ts';
import type { LogControl } from './log-control.ts';

export { noEffects, type Effects } from './effects.ts';

const dollar = 0x24;
const colon = 0x3a;
/** The most bytes that surround an argument: `$`, ten digits and two line ends. */
const maxFrameBytes = 15;
/** A safe integer with its frame, and what digit-words.ts overwrites behind it. */
const integerBytesMax = 32;

const multi = wordsOf('*1\r\n$5\r\nMULTI\r\n');
const exec = wordsOf('*1\r\n$4\r\nEXEC\r\n');
const crlf = Buffer.from('\r\n');
/** `#B:` and `#E\r\n` as little-endian words. */
const [batchBegin, batchBeginBytes] = [0x3a4223, 3];
const batchEnd = 0x0a0d4523;
const hexDigits = Buffer.from('0123456789abcdef');
/** Short lines are put together here. redis-server and redis-check-aof read no longer annotation. */
const line = new Uint8Array(1023);
const lineView = new DataView(line.buffer);

export class EffectWriter implements Effects {
  readonly log: EffectLog;
  readonly #words: Int32Array;
  readonly #control: LogControl;
  readonly #unsavedSlots: UnsavedSlots | undefined;
  readonly #ring: { readonly u8: Uint8Array; readonly view: DataView };
  #isInLoneBatch = false;

  /** `unsavedSlots` is given if clients' changes go through this writer into the AOF. */
  constructor(log: EffectLog, unsavedSlots?: UnsavedSlots) {
    this.log = log;
    this.#unsavedSlots = unsavedSlots;
    this.#words = log.words;
    this.#control = log.control;
    this.#ring = { u8: log.ring, view: log.view };
  }

  get enabled(): boolean {
    return this.#words[LogWord.enabled] !== 0;
  }

  /** The position of the next effect; once published, the one that a reply has to wait for. */
  get position(): number {
    return this.#words[LogWord.head]!;
  }

  /** Hands all effects so far to the log thread and wakes it if it sleeps. Returns the position. */
  publish(): number {
    return this.log.publish();
  }

  /** Begins a new file with a timestamp, if those are on. It dates the base, also of a shard that gets no writes. */
  publishTimestamp(): void {
    this.writeTimestamp();
    this.publish();
  }

  writeTimestamp(): void {
    if (this.enabled && this.#control.second !== 0) this.#tellSecond();
  }

  change(_: KeyEvent, { slot }: ChangedKey): void {
    if (this.enabled) this.#unsavedSlots?.noteChange(slot);
  }

  changeDatabases(): void {
    if (this.enabled) this.#unsavedSlots?.noteChangeOfAll();
  }

  /** Called at each commit, so that reads learn which changes the file has. */
  noteCommit(position: { readonly place: number }, sequence: Sequence): void {
    const slots = this.#unsavedSlots;
    if (!this.enabled || slots === undefined) return;
    const head = this.position;
    const isWritten = (head - slots.endPosition) >>> 0 >= (head - this.#words[LogWord.consumed]!) >>> 0;
    if (isWritten && !this.isInTransaction && sequence.isSavedUpTo(slots.endPlace)) slots.closePeriod(head, position);
  }

  byDestination(emit: EmitFor): void {
    emit(this, 'file');
  }

  command(db: number, name: string, argc: number): void {
    if (this.#words[LogWord.enabled] === 0) return;
    this.#prepare(db);
    this.log.effectStart = this.position;
    this.log.missingArguments = argc;
    const prefix = commandPrefix(name, argc);
    this.log.appendWords(prefix, prefix.byteLength);
  }

  bytes(source: Uint8Array, offset: number, length: number): void {
    const { log } = this;
    if (this.#words[LogWord.enabled] === 0) return;
    log.missingArguments--;
    const at = log.placeFor(length + maxFrameBytes);
    if (at < 0) return this.#bytesInPieces(source, offset, length);
    const to = writeNumberLine(log.view, at, dollar, length);
    storeArgument(this.#ring, to, source, offset, length);
    return log.advance(writeLineEnd(log.view, to + length) - at);
  }

  integer(n: number): void {
    if (this.#words[LogWord.enabled] === 0) return;
    assert(Number.isSafeInteger(n), 'an integer effect argument is exact');
    const { log } = this;
    log.missingArguments--;
    const at = log.placeFor(integerBytesMax);
    if (at < 0) this.#putLine(writeBulkInteger(lineView, 0, n));
    else log.advance(writeBulkInteger(log.view, at, n) - at);
  }

  text(s: string): void {
    if (this.#words[LogWord.enabled] === 0) return;
    const bytes = Buffer.from(s, 'latin1');
    this.bytes(bytes, 0, bytes.length);
  }

  /** Bytes as they are, for logs that hold something else than commands. */
  raw(source: Uint8Array, offset: number, length: number): void {
    this.#put(source, offset, length);
  }

  beginTransaction(): void {
    if (this.#isInLoneBatch) return;
    const isResumed = this.#words[LogWord.transaction] === TransactionState.suspended;
    assert(isResumed || !this.isInTransaction, 'transactions do not nest');
    this.#words[LogWord.transaction] = isResumed ? TransactionState.open : TransactionState.due;
  }

  endTransaction(): void {
    if (this.#isInLoneBatch || this.#words[LogWord.transaction] === TransactionState.suspended) return;
    const isOpen = this.#words[LogWord.transaction] === TransactionState.open;
    this.#words[LogWord.transaction] = TransactionState.none;
    if (isOpen) this.log.appendWords(exec, exec.byteLength);
  }

  /** Whether a transaction has begun, in whichever thread, and not ended. */
  get isInTransaction(): boolean {
    return this.#words[LogWord.transaction] !== TransactionState.none;
  }

  /**
   * Begins this shard's part of a batch that counts after a crash only if the files of all `shards` have their whole part:
   *
   *   #B:<id>:<shards>\r\n  <effects and transactions, or nothing>  #E\r\n
   *
   * `shards` ascend, and are written as a hexadecimal number in which bit s stands for shard s. `id` is above the ids of all batches
   * before it. Returns the position of the first line.
   */
  beginBatch(id: number, shards: readonly number[]): number {
    if (this.#words[LogWord.enabled] === 0) return 0;
    if (this.#control.second !== 0) this.#tellSecond();
    const { position } = this;
    this.#putBatchLine(id, shards, shards.at(-1)!);
    return position;
  }

  /** Has the first line at `position`, which is not published, name other shards. `highest` is the last that it has named so far. */
  renameBatch(position: number, id: number, shards: readonly number[], highest: number): void {
    const head = this.position;
    this.#words[LogWord.head] = position;
    this.#putBatchLine(id, shards, highest);
    this.#words[LogWord.head] = head;
  }

  /** Begins a batch of a node's only shard, as one transaction: a start does not look for the lines of batches in a single log. */
  beginLoneBatch(): void {
    this.beginTransaction();
    this.#isInLoneBatch = true;
  }

  endBatch(): void {
    const isLone = this.#isInLoneBatch;
    this.#isInLoneBatch = false;
    if (isLone) return this.endTransaction();
    lineView.setInt32(0, batchEnd, true);
    if (this.#words[LogWord.enabled] !== 0) this.#putLine(4);
  }

  /** The number for `shards` has as many digits as shard `highest` needs. */
  #putBatchLine(id: number, shards: readonly number[], highest: number): void {
    lineView.setInt32(0, batchBegin, true);
    const colonAt = writeNumber(lineView, batchBeginBytes, id);
    const lastAt = colonAt + 1 + (highest >> 2);
    line[colonAt] = colon;
    for (let i = 0, digit = 0; digit <= highest >> 2; digit++) {
      let bits = 0;
      while (i < shards.length && shards[i]! >> 2 <= digit) bits |= 1 << (shards[i++]! & 3);
      line[lastAt - digit] = hexDigits[bits]!;
    }
    this.#putLine(writeLineEnd(lineView, lastAt + 1));
  }

  /** Writes what has to come before an effect in database `db`. */
  #prepare(db: number): void {
    if (this.#control.second !== 0) this.#tellSecond();
    if (this.#words[LogWord.transaction] === TransactionState.due) this.#openTransaction();
    if (this.#words[LogWord.selectedDb] !== db) this.#select(db);
  }

  /** `#TS:<second>`, by which redis-check-aof can cut the file; not within a transaction. */
  #tellSecond(): void {
    const words = this.#words;
    const { second } = this.#control;
    if (
      words[LogWord.second] === second ||
      words[LogWord.second] === -1 ||
      words[LogWord.transaction] === TransactionState.open
    )
      return;
    words[LogWord.second] = second;
    const timestamp = Buffer.from(`#TS:${second >>> 0}\r\n`, 'latin1');
    this.#put(timestamp, 0, timestamp.length);
  }

  #bytesInPieces(source: Uint8Array, offset: number, length: number): void {
    this.#putLine(writeNumberLine(lineView, 0, dollar, length));
    this.#put(source, offset, length);
    this.#put(crlf, 0, 2);
  }

  #openTransaction(): void {
    this.#words[LogWord.transaction] = TransactionState.open;
    this.log.appendWords(multi, multi.byteLength);
  }

  #select(db: number): void {
    this.#words[LogWord.selectedDb] = db;
    const select = selectCommand(db);
    this.#put(select, 0, select.length);
  }

  #putLine(length: number): void {
    this.log.appendWords(lineView, length);
  }

  #put(source: Uint8Array, offset: number, length: number): void {
    const { log } = this;
    const at = log.placeFor(length);
    if (at < 0) return log.append(source, offset, length);
    copyBytes(log.ring, at, source, offset, length);
    return log.advance(length);
  }
}

const prefixes = new Map<string, DataView[]>();
const selects: Uint8Array[] = [];

/** `*<argc + 1>` and the name as a bulk string, kept for ever: names are constants. */
function commandPrefix(name: string, argc: number): DataView {
  let byCount = prefixes.get(name);
  if (byCount === undefined) {
    byCount = [];
    prefixes.set(name, byCount);
  }
  const known = byCount[argc];
  if (known !== undefined) return known;
  const prefix = wordsOf(`*${argc + 1}\r\n$${name.length}\r\n${name}\r\n`);
  if (argc < maxKeptCount) byCount[argc] = prefix;
  return prefix;
}

/** Prefixes of longer commands are made anew each time. */
const maxKeptCount = 64;

export function selectCommand(db: number): Uint8Array {
  let select = selects[db];
  if (select === undefined) {
    const text = String(db);
    select = Buffer.from(`*2\r\n$6\r\nSELECT\r\n$${text.length}\r\n${text}\r\n`, 'latin1');
    selects[db] = select;
  }
  return select;
}

function wordsOf(text: string): DataView {
  const { buffer, byteOffset, length } = Buffer.from(text, 'latin1');
  return new DataView(buffer, byteOffset, length);
}
