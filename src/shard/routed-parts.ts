/**
 * Finds a shard's commands in a piece of a primary's stream (server/replication/routing.ts). All workers get the same index of the piece:
 *
 *   0  shards that have yet to answer,  1  commands,  2  those that workers have taken to hash,  3  offset of the piece among the bytes
 *   4… for each command: its context, the number of the first command of its transaction, id | argc << 16, argc pairs of offset and length
 *   from the end down, for each command: where that entry is, and its home, which is slot | shard << 14, or -1 until argument 1 is hashed
 *
 * Workers share the hashing and never wait for each other: one that finds a home missing works it out too, and writes the same word.
 */
import { routedStretch } from '../base/capacities.ts';
import { keySlot } from '../base/crc16.ts';
import { commandArgc, maxRingArguments, requestWord, RoutedRun, runWord } from '../channel/records.ts';
import type { WorkerParts } from './shard-parts.ts';
import { Part } from './shard-queue.ts';

export const indexWord = { unanswered: 0, count: 1, hashed: 2, bytesOffset: 3, entries: 4 } as const;
export const entryWord = { context: 0, transaction: 1, head: 2, pairs: 3 } as const;
export const slotBits = 14;
const runHeadWords = runWord.shards + 2;

export class RoutedParts {
  /** The runs that `fill` has found, one for each command. Their `connection` is 1 if the transaction goes on in this shard. */
  readonly part = new Part();
  readonly #posted = [new Part(), new Part()];
  readonly #shard: number = 0;
  readonly #shardCount: number = 0;
  #index: Int32Array = this.part.i32;
  #next = 0;

  constructor(shard: number, shardCount: number) {
    this.#shard = shard;
    this.#shardCount = shardCount;
  }

  /** Begins with the piece that a run with this number stands for. Returns its index. */
  begin(number: number, door: number, worker: WorkerParts): Int32Array {
    const posted = this.#posted[number & RoutedRun.routing]!;
    if ((number & RoutedRun.isPosted) !== 0) ({ index: posted.i32, bytes: posted.u8 } = worker.takeBig(door));
    else worker.skipBig();
    if (this.part.i32.length === 0) this.part.i32 = new Int32Array(requestWord.shards + runHeadWords + maxRingArguments * 2);
    const index = this.#index = posted.i32;
    const count = index[indexWord.count]!;
    this.part.u8 = posted.u8;
    this.part.i32[requestWord.firstRun] = requestWord.shards;
    this.part.i32[requestWord.bytesOffset] = index[indexWord.bytesOffset]!;
    this.#next = 0;
    for (let from = 0; (from = Atomics.add(index, indexWord.hashed, routedStretch)) < count;) {
      for (let i = from; i < Math.min(count, from + routedStretch); i++) homeOf(index, posted.u8, i, this.#shardCount);
    }
    return index;
  }

  /** Puts the shard's next commands into `part`. Returns false if there are no more. */
  fill(): boolean {
    const index = this.#index;
    const count = index[indexWord.count]!;
    const { i32, u8 } = this.part;
    let [runs, run, last, transaction] = [0, requestWord.shards as number, 0, -1];
    for (let i = this.#next; i < count; this.#next = ++i) {
      const home = homeOf(index, u8, i, this.#shardCount);
      if (home >> slotBits !== this.#shard) continue;
      const entry = index[index.length - 2 - i * 2]!;
      const pairWords = commandArgc(index[entry + entryWord.head]!) * 2;
      if (index[entry + entryWord.transaction] === transaction) i32[last + runWord.connection] = 1;
      if (runs === routedStretch || run + runHeadWords + pairWords > i32.length) break;
      transaction = index[entry + entryWord.transaction]!;
      i32[run + runWord.connection] = i32[run + runWord.base] = i32[run + runWord.shardCount] = 0;
      i32[run + runWord.context] = index[entry + entryWord.context]!;
      i32[run + runWord.commands] = 1;
      i32[run + runWord.number] = i;
      i32[run + runWord.words] = runHeadWords + pairWords;
      i32[run + runWord.shards] = index[entry + entryWord.head]!;
      i32[run + runWord.shards + 1] = home & ((1 << slotBits) - 1);
      for (let word = 0; word < pairWords; word++) i32[run + runHeadWords + word] = index[entry + entryWord.pairs + word]!;
      last = run;
      run += runHeadWords + pairWords;
      runs++;
    }
    i32[requestWord.runs] = runs;
    return runs > 0;
  }
}

/** Returns the home of command `i`. `bytes` is all of the memory in which the piece lies. */
export function homeOf(index: Int32Array, bytes: Uint8Array, i: number, shardCount: number): number {
  const at = index.length - 1 - i * 2;
  const home = index[at]!;
  if (home >= 0) return home;
  const key = index[at - 1]! + entryWord.pairs + 2;
  return (index[at] = homeOfKey(bytes, index[indexWord.bytesOffset]! + index[key]!, index[key + 1]!, shardCount));
}

export function homeOfKey(bytes: Uint8Array, offset: number, length: number, shardCount: number): number {
  const slot = keySlot(bytes, offset, length);
  return slot | ((slot % shardCount) << slotBits);
}
