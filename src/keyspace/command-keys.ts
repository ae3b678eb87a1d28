/**
 * The keys of a command that has several, which may be in different shards. Slots and hashes are computed once, and the entries are brought into the
 * processor's cache together, in the steps of structures/prefetch.ts. Nothing that is kept here depends on what the tables hold.
 */
import { homeBucketOf, likelyRecordOf } from '../structures/prefetch.ts';
import type { Keyspace } from './keyspace.ts';

/** Keys from this argument on are looked up one by one. */
export const knownArgumentsMax = 256;

export class CommandKeys {
  /** These are by argument. */
  readonly shards = new Uint8Array(knownArgumentsMax);
  readonly slots = new Int32Array(knownArgumentsMax);
  readonly hashes = new Int32Array(knownArgumentsMax);
  readonly #roots = new Uint32Array(knownArgumentsMax);
  readonly #words = new Uint32Array(knownArgumentsMax);
  /** The sum of what was read, which keeps V8 from optimising the reads away. */
  read = 0;

  /** Fetches the entries of every `step`th argument from 1 to before `end`. */
  fetch(keyspaces: readonly Keyspace[], db: number, end: number, step: number): void {
    const { shards, slots, hashes } = this;
    const roots = this.#roots;
    const words = this.#words;
    for (let i = 1; i < end; i += step) words[i] = roots[i] = keyspaces[shards[i]!]!.ahead.rootOf(db, slots[i]!);
    this.#touch(keyspaces, end, step);
    for (let i = 1; i < end; i += step) if (roots[i] !== 0) words[i] = homeBucketOf(keyspaces[shards[i]!]!.arena.i32, roots[i]!, hashes[i]!);
    this.#touch(keyspaces, end, step);
    for (let i = 1; i < end; i += step) if (roots[i] !== 0) words[i] = likelyRecordOf(keyspaces[shards[i]!]!.arena.i32, roots[i]!, hashes[i]!, words[i]!) * 2;
    this.#touch(keyspaces, end, step);
  }

  #touch(keyspaces: readonly Keyspace[], end: number, step: number): void {
    let read = 0;
    for (let i = 1; i < end; i += step) read ^= keyspaces[this.shards[i]!]!.arena.i32[this.#words[i]!]!;
    this.read ^= read;
  }
}
