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
import { WordCopier } from '../base/word-copier.ts';
import type { Sequence } from '../channel/sequence.ts';
import type { UnsavedSlots } from '../channel/unsaved-slots.ts';
import type { ChangedKey } from './changed-key.ts';
import { LogWord, TransactionState } from './effect-log.ts';
import type { EffectLog } from './effect-log.ts';
import type { Effects, EmitFor } from './effects.ts';
import type { KeyEvent } from './key-events.ts';
import type { LogControl } from './log-control.ts';

export { noEffects, type Effects } from './effects.ts';

const carriageReturn = 0x0d;
const lineFeed = 0x0a;
const dollar = 0x24;
const colon = 0x3a;
/** The most bytes that surround an argument: `$`, ten digits and two line ends. */
const maxFrameBytes = 15;

const multi = Buffer.from('*1\r\n$5\r\nMULTI\r\n');
const exec = Buffer.from('*1\r\n$4\r\nEXEC\r\n');
const crlf = Buffer.from('\r\n');
const batchBegin = Buffer.from('#B:');
const batchEnd = Buffer.from('#E\r\n');
const hexDigits = Buffer.from('0123456789abcdef');
/** A batch's first line is put together here, from its end. redis-server and redis-check-aof read no longer line. */
const batchLine = new Uint8Array(1023);

export class EffectWriter implements Effects {
  readonly log: EffectLog;
  readonly #words: Int32Array;
  readonly #control: LogControl;
  readonly #unsavedSlots: UnsavedSlots | undefined;
  readonly #ring: Uint8Array;
  readonly #mask: number = 0;
  readonly #scratch = new Uint8Array(32);
  readonly #copier = new WordCopier();
  #name = '';
  #argc = -1;
  #prefix: Uint8Array = crlf;
  #isInLoneBatch = false;

  /** `unsavedSlots` is given if clients' changes go through this writer into the AOF. */
  constructor(log: EffectLog, unsavedSlots?: UnsavedSlots) {
    this.log = log;
    this.#unsavedSlots = unsavedSlots;
    this.#words = log.words;
    this.#control = log.control;
    this.#ring = log.ring;
    this.#mask = log.capacityBytes - 1;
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
    if (name !== this.#name || argc !== this.#argc) {
      this.#prefix = commandPrefix(name, argc);
      this.#name = name;
      this.#argc = argc;
    }
    this.#put(this.#prefix, 0, this.#prefix.length);
  }

  bytes(source: Uint8Array, offset: number, length: number): void {
    const words = this.#words;
    if (words[LogWord.enabled] === 0) return;
    this.log.missingArguments--;
    const head = words[LogWord.head]!;
    const at = ((head & this.#mask) + words[LogWord.shift]!) & this.#mask;
    const most = length + maxFrameBytes;
    if (((words[LogWord.limit]! - head) | 0) < most || at + most > this.#mask + 1) {
      this.#bytesInPieces(source, offset, length);
      return;
    }
    const ring = this.#ring;
    let to = at;
    ring[to++] = dollar;
    to += digitCount(length);
    writeDigits(ring, to, length);
    ring[to++] = carriageReturn;
    ring[to++] = lineFeed;
    this.#copier.copy(ring, to, source, offset, length);
    to += length;
    ring[to++] = carriageReturn;
    ring[to++] = lineFeed;
    words[LogWord.head] = (head + to - at) | 0;
  }

  integer(n: number): void {
    if (this.#words[LogWord.enabled] === 0) return;
    assert(Number.isSafeInteger(n), 'an integer effect argument is exact');
    this.log.missingArguments--;
    const scratch = this.#scratch;
    scratch[30] = carriageReturn;
    scratch[31] = lineFeed;
    let start = writeDigits(scratch, 30, Math.abs(n));
    if (n < 0) scratch[--start] = 0x2d;
    const digits = 30 - start;
    scratch[--start] = lineFeed;
    scratch[--start] = carriageReturn;
    start = writeDigits(scratch, start, digits) - 1;
    scratch[start] = dollar;
    this.#put(scratch, start, 32 - start);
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
    if (isOpen) this.#put(exec, 0, exec.length);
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
    if (isLone) this.endTransaction();
    else if (this.#words[LogWord.enabled] !== 0) this.#put(batchEnd, 0, batchEnd.length);
  }

  /** The number for `shards` has as many digits as shard `highest` needs. */
  #putBatchLine(id: number, shards: readonly number[], highest: number): void {
    let at = batchLine.length;
    batchLine[--at] = lineFeed;
    batchLine[--at] = carriageReturn;
    for (let i = 0, digit = 0; digit <= highest >> 2; digit++) {
      let bits = 0;
      while (i < shards.length && shards[i]! >> 2 <= digit) bits |= 1 << (shards[i++]! & 3);
      batchLine[--at] = hexDigits[bits]!;
    }
    batchLine[--at] = colon;
    at = writeDigits(batchLine, at, id) - batchBegin.length;
    copyBytes(batchLine, at, batchBegin, 0, batchBegin.length);
    this.#put(batchLine, at, batchLine.length - at);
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
    if (words[LogWord.second] === second || words[LogWord.second] === -1 || words[LogWord.transaction] === TransactionState.open) return;
    words[LogWord.second] = second;
    const line = Buffer.from(`#TS:${second >>> 0}\r\n`, 'latin1');
    this.#put(line, 0, line.length);
  }

  #bytesInPieces(source: Uint8Array, offset: number, length: number): void {
    const scratch = this.#scratch;
    scratch[30] = carriageReturn;
    scratch[31] = lineFeed;
    const start = writeDigits(scratch, 30, length) - 1;
    scratch[start] = dollar;
    this.#put(scratch, start, 32 - start);
    this.#put(source, offset, length);
    this.#put(crlf, 0, 2);
  }

  #openTransaction(): void {
    this.#words[LogWord.transaction] = TransactionState.open;
    this.#put(multi, 0, multi.length);
  }

  #select(db: number): void {
    this.#words[LogWord.selectedDb] = db;
    const select = selectCommand(db);
    this.#put(select, 0, select.length);
  }

  #put(source: Uint8Array, offset: number, length: number): void {
    const words = this.#words;
    const head = words[LogWord.head]!;
    const at = ((head & this.#mask) + words[LogWord.shift]!) & this.#mask;
    if (((words[LogWord.limit]! - head) | 0) < length || at + length > this.#mask + 1) {
      this.log.append(source, offset, length);
      return;
    }
    copyBytes(this.#ring, at, source, offset, length);
    words[LogWord.head] = (head + length) | 0;
  }
}

const prefixes = new Map<string, Uint8Array[]>();
const selects: Uint8Array[] = [];

/** `*<argc + 1>` and the name as a bulk string, kept for ever: names are constants. */
export function commandPrefix(name: string, argc: number): Uint8Array {
  let byCount = prefixes.get(name);
  if (byCount === undefined) {
    byCount = [];
    prefixes.set(name, byCount);
  }
  const known = byCount[argc];
  if (known !== undefined) return known;
  const prefix = Buffer.from(`*${argc + 1}\r\n$${name.length}\r\n${name}\r\n`, 'latin1');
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

/** Digits of an int32 >= 0 in decimal. */
function digitCount(n: number): number {
  if (n < 10) return 1;
  if (n < 100) return 2;
  let count = 3;
  for (let rest = (n / 1000) | 0; rest > 0; rest = (rest / 10) | 0) count++;
  return count;
}

/** Writes `n` >= 0 in decimal so that it ends before `end`; returns where it starts. */
function writeDigits(target: Uint8Array, end: number, n: number): number {
  let at = end;
  let rest = n;
  // The division is a float's beyond int32, so digits are split off four at a time until the rest is an int32.
  while (rest > 0x7fff_ffff) {
    const quotient = Math.floor(rest / 10_000);
    let low = (rest - quotient * 10_000) | 0;
    for (let i = 0; i < 4; i++) {
      target[--at] = 0x30 + (low % 10);
      low = (low / 10) | 0;
    }
    rest = quotient;
  }
  let high = rest | 0;
  do {
    target[--at] = 0x30 + (high % 10);
    high = (high / 10) | 0;
  } while (high > 0);
  return at;
}
