/**
 * Reads the increments of a shard's log for what ties it to other logs: the lines that enclose its parts of batches
 * (effects/effect-writer.ts), and transactions of several shards. Nothing is allocated for a batch.
 */
import { hexValue } from '../effects/checksum-line.ts';
import { latin1 } from '../protocol/ascii.ts';
import { AofStream } from './aof-stream.ts';
import type { SharedTransaction } from './aof-stream.ts';
import type { Files } from './files.ts';
import { PersistenceError } from './persistence-error.ts';
import type { OwnPlan } from './recovery-plan.ts';

/** `write` is a command or a MULTI block; `transaction` is such a block of several shards. */
export type Mark = 'begin' | 'end' | 'transaction' | 'write';

/** A place in a log, outside of MULTI blocks. Plain data. */
export interface LogPosition {
  readonly fileIndex: number;
  readonly offset: number;
  /** The database that is selected there. */
  readonly db: number;
}

const colon = 0x3a;
const letterB = 0x42;
const letterE = 0x45;
const letterT = 0x54;

export class MarkStream {
  /** The id of the batch or transaction that has begun last. */
  id = 0;
  /** The Unix time of the last `#TS` line. */
  second = 0;
  /** For each shard, the id of the last batch or transaction that was read and in which it takes part. */
  readonly named: Float64Array;
  readonly stream: AofStream;
  readonly #log: number;
  #transaction: SharedTransaction | undefined;

  /** Reads from `start`, by default from the first increment. Close `stream` after use. */
  constructor(files: Files, plan: OwnPlan, log: number, start?: LogPosition) {
    const { paths, firstIncrement } = plan.logs[log]!;
    const { fileIndex, offset, db } = start ?? { fileIndex: firstIncrement, offset: 0, db: 0 };
    this.#log = log;
    this.named = new Float64Array(plan.logs.length);
    this.stream = new AofStream(files, paths, { loadTruncated: plan.loadTruncated, passesAnnotations: true });
    this.stream.seek(fileIndex, offset, db);
  }

  /** Where the batch or transaction begins that was just read. */
  get position(): LogPosition {
    const { fileIndex, commandOffset, db } = this.stream;
    return { fileIndex, offset: this.#transaction?.offset ?? commandOffset, db: this.#transaction?.db ?? db };
  }

  /** Returns undefined at the end of the log. Throws PersistenceError where it is damaged. */
  next(): Mark | undefined {
    let mark = this.nextOrTime();
    while (mark === 'time') mark = this.nextOrTime();
    return mark;
  }

  /** Like `next`, but also stops at timestamps. */
  nextOrTime(): Mark | 'time' | undefined {
    const { stream } = this;
    while (stream.next()) {
      this.#transaction = stream.transaction;
      if (stream.argc > 0) {
        if (this.#transaction !== undefined) this.#noteTransaction(this.#transaction);
        stream.skipTransaction();
        return this.#transaction === undefined ? 'write' : 'transaction';
      }
      const { bytes, index } = stream;
      const start = index[0]!;
      const length = index[1]!;
      if (length === 1 && bytes[start] === letterE) return 'end';
      if (length > 1 && bytes[start] === letterB && bytes[start + 1] === colon) {
        this.#begin(bytes, start + 2, start + length);
        return 'begin';
      }
      const time = bytes[start] === letterT ? /^TS:(\d+)$/.exec(latin1(bytes, start, length)) : null;
      if (time !== null) {
        this.second = Number(time[1]);
        return 'time';
      }
    }
    return undefined;
  }

  #noteTransaction({ id, participants }: SharedTransaction): void {
    for (const shard of participants) this.#name('transaction', shard, id);
    this.#advance('transaction', id);
  }

  /** Reads `<id>:<shards>`. */
  #begin(bytes: Uint8Array, start: number, end: number): void {
    let id = 0;
    let at = start;
    for (; at < end && bytes[at]! >= 0x30 && bytes[at]! <= 0x39; at++) id = id * 10 + (bytes[at]! - 0x30);
    if (at === end || bytes[at] !== colon || !Number.isSafeInteger(id)) throw this.stream.corrupt('a batch annotation is malformed');
    for (let i = end - 1, first = 0; i > at; i--, first += 4) {
      let bits = hexValue(bytes[i]!);
      if (bits < 0) throw this.stream.corrupt('a batch annotation is malformed');
      for (let shard = first; bits !== 0; shard++, bits >>= 1) if ((bits & 1) === 1) this.#name('batch', shard, id);
    }
    this.#advance('batch', id);
  }

  #name(kind: 'batch' | 'transaction', shard: number, id: number): void {
    if (shard >= this.named.length) throw this.stream.corrupt(`a ${kind} names a shard that does not exist`);
    this.named[shard] = id;
  }

  /** Makes `id` the last one, after its shards have been named. */
  #advance(kind: 'batch' | 'transaction', id: number): void {
    if (id <= this.id) throw this.stream.corrupt('the ids of batches and transactions do not ascend');
    if (this.named[this.#log] !== id) {
      throw new PersistenceError(
        `${this.stream.path} at byte ${this.position.offset}: a ${kind} has no part for shard ${this.#log}, in whose directory the file lies. `
        + 'If directories of shards were exchanged, exchange them again');
    }
    this.id = id;
  }
}
