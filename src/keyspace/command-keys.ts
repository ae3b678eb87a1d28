/**
 * The keys of a command that has several, which may be in different shards. Slots and hashes are computed once, and the entries are brought into the
 * processor's cache together, in the steps of structures/prefetch.ts. Nothing that is kept here depends on what the tables hold.
 *
 * So no lock is needed: beside a writer a read may go astray, which only fetches the wrong cache line.
 */
import { homeBucketOf, likelyRecordOf } from '../structures/prefetch.ts';
import { coldFlag, outsideFlag } from './entry.ts';
import type { Keyspace } from './keyspace.ts';

/** Keys from this argument on are looked up one by one. */
export const knownArgumentsMax = 256;
const lineWords = 16;
/** The processor fetches the rest of a longer value by itself. */
const fetchedBytesMax = 512;

export class CommandKeys {
  /** These are by argument. */
  readonly shards = new Uint8Array(knownArgumentsMax);
  readonly slots = new Int32Array(knownArgumentsMax);
  readonly hashes = new Int32Array(knownArgumentsMax);
  readonly #roots = new Uint32Array(knownArgumentsMax);
  readonly #words = new Uint32Array(knownArgumentsMax);
  /** The sum of what was read, which keeps V8 from optimising the reads away. */
  read = 0;

  /**
   * Fetches the entries of every `step`th argument from 1 to before `end`. Each loop begins the reads on which the next
   * one depends, and does not wait for them.
   */
  fetch(keyspaces: readonly Keyspace[], db: number, end: number, step: number): void {
    const { shards, slots, hashes } = this;
    const roots = this.#roots;
    const words = this.#words;
    let read = 0;
    for (let i = 1; i < end; i += step) {
      const { ahead, arena } = keyspaces[shards[i]!]!;
      read ^= arena.i32[(roots[i] = ahead.rootOf(db, slots[i]!))]!;
    }
    for (let i = 1; i < end; i += step) {
      const { i32 } = keyspaces[shards[i]!]!.arena;
      read ^= i32[(words[i] = roots[i] === 0 ? 0 : homeBucketOf(i32, roots[i]!, hashes[i]!))]!;
    }
    for (let i = 1; i < end; i += step) {
      const { i32 } = keyspaces[shards[i]!]!.arena;
      read ^= i32[(words[i] = roots[i] === 0 ? 0 : likelyRecordOf(i32, roots[i]!, hashes[i]!, words[i]!) * 2)]!;
    }
    this.read ^= read;
  }

  /** Also fetches the strings that lie in these entries. */
  fetchValues(keyspaces: readonly Keyspace[], end: number, step: number): void {
    let read = 0;
    for (let i = 1; i < end; i += step) {
      const { i32 } = keyspaces[this.shards[i]!]!.arena;
      const first = this.#words[i]!;
      if (first === 0 || (i32[first]! & (outsideFlag | coldFlag)) !== 0) continue;
      const last = Math.min(i32.length - 1, first + lineWords + (Math.min(i32[first + 1]!, fetchedBytesMax) >> 2));
      // Processors fetch cache lines in pairs.
      for (let word = first + lineWords; word <= last; word += 2 * lineWords) read ^= i32[word]!;
    }
    this.read ^= read;
  }
}
