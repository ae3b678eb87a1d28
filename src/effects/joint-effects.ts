/**
 * The effects of work that holds several shards, which are one batch in the AOF. Each goes into the log of its key's
 * shard alone, and only logs that get something have a part. The batch counts as a whole, so it needs no MULTI.
 *
 * Which logs have a part is known only at the end. So a part's first line names all shards that are held, and is corrected then. If one has
 * already left a full log, all these shards get a part.
 */
import { assert, assertsAll } from '../base/assert.ts';
import { empty } from '../base/empty.ts';
import type { ChangedKey } from './changed-key.ts';
import type { EffectWriter } from './effect-writer.ts';
import type { Effects, EmitFor } from './effects.ts';
import type { KeyEvent } from './key-events.ts';

export class JointEffects implements Effects {
  readonly enabled = true;
  /** Counts the effects, so that a caller can tell whether a command has left any. */
  count = 0;
  readonly #writers: readonly EffectWriter[];
  #id = 0;
  #held: readonly number[] = [];
  /** By shard: 1 if its log has a part, the position of that part's first line, and the log's `overflowCount` before it. */
  readonly #hasPart: Uint8Array;
  readonly #linePositions: Int32Array;
  readonly #overflowCounts: Float64Array;
  readonly #named: number[] = [];
  #hasParts = false;
  /** The shards from `#first` to `#last` take the effects of the present change. */
  #first = 0;
  #last = 0;

  /** `writers` are those of all shards. */
  constructor(writers: readonly EffectWriter[]) {
    this.#writers = writers;
    this.#hasPart = new Uint8Array(writers.length);
    this.#overflowCounts = new Float64Array(writers.length);
    this.#linePositions = new Int32Array(writers.length);
  }

  /**
   * Begins a batch over the shards `held`, which ascend. `id` is 0 if it only reads. The removal of what it finds expired is then no batch in
   * the logs, since other replies do not wait until a read is saved.
   */
  begin(id: number, held: readonly number[]): void {
    this.#id = id;
    this.#held = held;
    this.#hasParts = false;
  }

  /** Ends all parts. The caller publishes the logs. */
  end(): void {
    if (!this.#hasParts) return;
    const named = this.#named;
    let isLineGone = false;
    empty(named);
    for (const shard of this.#held) {
      const { log } = this.#writers[shard]!;
      // The batch may have read what a log has not saved yet, and must not survive a crash without it.
      if (this.#hasPart[shard] === 0 && log.isSaved) continue;
      this.#partOf(shard);
      named.push(shard);
      isLineGone ||= log.overflowCount !== this.#overflowCounts[shard];
    }
    for (const shard of isLineGone ? this.#held : named) {
      const writer = this.#partOf(shard);
      if (!isLineGone && named.length < this.#held.length) writer.renameBatch(this.#linePositions[shard]!, this.#id, named, this.#held.at(-1)!);
      writer.endBatch();
      this.#hasPart[shard] = 0;
    }
  }

  /** Leaves the batch unfinished, and returns the shards whose parts have begun. */
  suspend(): number[] {
    const begun = this.#held.filter((shard) => this.#hasPart[shard] === 1);
    this.#hasPart.fill(0);
    this.#hasParts = false;
    return begun;
  }

  /** Continues the parts that another thread has begun for this batch. Their first lines stay as they are. */
  resume(begun: readonly number[]): void {
    for (const shard of begun) {
      this.count++;
      this.#hasParts = true;
      this.#hasPart[shard] = 1;
      this.#overflowCounts[shard] = -1;
    }
  }

  change(event: KeyEvent, key: ChangedKey): void {
    this.#first = this.#last = key.slot % this.#writers.length;
    this.#writers[this.#first]!.change(event, key);
  }

  /** Each log has a copy, which is about its own keys. */
  changeDatabases(): void {
    this.#first = 0;
    this.#last = this.#writers.length - 1;
    for (const writer of this.#writers) writer.changeDatabases();
  }

  changeFunctions(): void {
    this.#first = this.#last = 0;
  }

  byDestination(emit: EmitFor): void {
    emit(this, 'file');
  }

  command(db: number, name: string, argc: number): void {
    this.count++;
    for (let shard = this.#first; shard <= this.#last; shard++) this.#partOf(shard).command(db, name, argc);
  }

  bytes(source: Uint8Array, offset: number, length: number): void {
    for (let shard = this.#first; shard <= this.#last; shard++) this.#writers[shard]!.bytes(source, offset, length);
  }

  integer(n: number): void {
    for (let shard = this.#first; shard <= this.#last; shard++) this.#writers[shard]!.integer(n);
  }

  text(s: string): void {
    for (let shard = this.#first; shard <= this.#last; shard++) this.#writers[shard]!.text(s);
  }

  beginTransaction(): void {}

  endTransaction(): void {}

  /** Returns the writer of a shard, whose part has begun. */
  #partOf(shard: number): EffectWriter {
    const writer = this.#writers[shard]!;
    if (this.#id === 0 || this.#hasPart[shard] === 1) return writer;
    if (assertsAll) assert(this.#held.includes(shard), 'a batch writes only into the logs that it names');
    this.#hasParts = true;
    this.#hasPart[shard] = 1;
    this.#overflowCounts[shard] = writer.log.overflowCount;
    this.#linePositions[shard] = writer.beginBatch(this.#id, this.#held);
    return writer;
  }
}
