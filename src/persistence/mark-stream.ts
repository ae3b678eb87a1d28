/**
 * Reads the increments of a shard's log for what ties it to other logs: the lines that enclose its parts of batches
 * (effects/effect-writer.ts), and transactions of several shards. Nothing is allocated for a batch.
 */
import { AofStream } from './aof-stream.ts';
import type { SharedTransaction } from './aof-stream.ts';
import type { Files } from './files.ts';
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

export class MarkStream {
  /** The id of the batch or transaction that has begun last. */
  id = 0;
  /** For each shard, the id of the last batch that was read and has a part for it. */
  readonly named: Float64Array;
  readonly stream: AofStream;
  readonly #log: number;
  #batchId = 0;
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
    const { stream } = this;
    while (stream.next()) {
      this.#transaction = stream.transaction;
      if (stream.argc > 0) {
        stream.skipTransaction();
        if (this.#transaction === undefined) return 'write';
        this.id = this.#transaction.id;
        return 'transaction';
      }
      const { bytes, index } = stream;
      const start = index[0]!;
      const length = index[1]!;
      if (length === 1 && bytes[start] === letterE) return 'end';
      if (length > 1 && bytes[start] === letterB && bytes[start + 1] === colon) {
        this.#begin(bytes, start + 2, start + length);
        return 'begin';
      }
    }
    return undefined;
  }

  /** Reads `<id>:<shards>`. */
  #begin(bytes: Uint8Array, start: number, end: number): void {
    const { named } = this;
    let id = 0;
    let at = start;
    for (; at < end && bytes[at]! >= 0x30 && bytes[at]! <= 0x39; at++) id = id * 10 + (bytes[at]! - 0x30);
    if (at === end || bytes[at] !== colon || !Number.isSafeInteger(id)) throw this.stream.corrupt('a batch annotation is malformed');
    if (id <= this.#batchId) throw this.stream.corrupt('the ids of batches do not ascend');
    for (let i = end - 1, first = 0; i > at; i--, first += 4) {
      let bits = hexValue(bytes[i]!);
      if (bits < 0) throw this.stream.corrupt('a batch annotation is malformed');
      for (let shard = first; bits !== 0; shard++, bits >>= 1) {
        if (shard >= named.length) throw this.stream.corrupt('a batch names a shard that does not exist');
        if ((bits & 1) === 1) named[shard] = id;
      }
    }
    if (named[this.#log] !== id) throw this.stream.corrupt(`a batch has no part for shard ${this.#log}, in whose directory the file lies`);
    this.#batchId = id;
    this.id = id;
  }
}

/** Returns -1 for a byte that is no digit. */
function hexValue(byte: number): number {
  if (byte >= 0x30 && byte <= 0x39) return byte - 0x30;
  return byte >= 0x61 && byte <= 0x66 ? byte - 0x57 : -1;
}
