/**
 * Digests of the names of database 0's keys, by which two nodes compare slots. A slot's digest is the sum of its keys'
 * hashes under a fixed seed, so it does not depend on their order. Nodes of different releases have to agree on it.
 *
 * A walk in steps computes it once. From then on each key that comes or goes adjusts it, so that asking again takes no
 * time for the keys. It may be forgotten at any moment, which only costs another walk.
 *
 * All threads share the numbers, and change those of a shard only while they hold it:
 *
 *   for each slot    the hash position that the walk has reached, and the sum of the keys before it
 *   for each shard   1 if a walk has begun in one of its slots
 */
import { SLOT_COUNT } from '../base/crc16.ts';
import { AddressList } from '../structures/address-list.ts';
import { KeyHash } from '../structures/key-hash.ts';
import { hashOfRecord } from '../structures/keyed-record.ts';
import { scanEnd } from '../structures/scan-end.ts';
import type { Keyspace } from './keyspace.ts';

/** What some slots hold. `digest` is a uint32. */
export interface KeySummary {
  readonly count: number;
  readonly digest: number;
}

export type SlotRanges = readonly { readonly start: number; readonly end: number }[];

const fixedHash = new KeyHash(0, 0);
/** So many keys take about half a millisecond. */
const stepKeys = 4096;

export function addSummaries(summaries: readonly KeySummary[]): KeySummary {
  const add = (a: KeySummary, b: KeySummary): KeySummary => ({
    count: a.count + b.count,
    digest: (a.digest + b.digest) >>> 0,
  });
  return summaries.reduce(add, { count: 0, digest: 0 });
}

export class KeyDigests {
  readonly #keyspace: Keyspace;
  readonly #numbers: Float64Array;
  readonly #begunAt: number = 0;
  readonly #found = new AddressList();

  /** `numbers` has two for each slot and one for each shard, and begins zeroed. */
  constructor(keyspace: Keyspace, numbers: Float64Array) {
    this.#keyspace = keyspace;
    this.#numbers = numbers;
    this.#begunAt = 2 * SLOT_COUNT + keyspace.shard;
  }

  /** Sums up this shard's slots among these. Returns undefined if it has stopped after about `keysMax` keys. */
  summarize(ranges: SlotRanges, keysMax = stepKeys): KeySummary | undefined {
    const { shard, shardCount } = this.#keyspace;
    const numbers = this.#numbers;
    let [count, digest, keysLeft] = [0, 0, keysMax];
    numbers[this.#begunAt] = 1;
    for (const { start, end } of ranges) {
      const first = start + ((shard + shardCount - (start % shardCount)) % shardCount);
      for (let slot = first; slot <= end; slot += shardCount) {
        while (numbers[2 * slot]! < scanEnd) {
          if (keysLeft <= 0) return undefined;
          keysLeft -= this.#walk(slot);
        }
        count += this.#keyspace.slotKeyCount(0, slot);
        digest = (digest + numbers[2 * slot + 1]!) >>> 0;
      }
    }
    return { count, digest };
  }

  /** Notes that a key has come (1), or is about to go (-1). `hash` is the one by which its table has it. */
  note(slot: number, entry: number, hash: number, sign: number): void {
    if (this.#numbers[this.#begunAt] !== 0 && hash >>> 0 < this.#numbers[2 * slot]!) this.#add(slot, entry, sign);
  }

  forgetSlot(slot: number): void {
    if (this.#numbers[this.#begunAt] !== 0) this.#numbers.fill(0, 2 * slot, 2 * slot + 2);
  }

  forget(): void {
    const { shard, shardCount } = this.#keyspace;
    if (this.#numbers[this.#begunAt] === 0) return;
    for (let slot = shard; slot < SLOT_COUNT; slot += shardCount) this.forgetSlot(slot);
    this.#numbers[this.#begunAt] = 0;
  }

  /** Goes on for some dozens of keys, and returns their number. A table that has shrunk gives earlier ones again. */
  #walk(slot: number): number {
    const [keyspace, found] = [this.#keyspace, this.#found];
    const [root, from] = [keyspace.rootOf(0, slot), this.#numbers[2 * slot]!];
    found.clear();
    this.#numbers[2 * slot] = root === 0 ? scanEnd : keyspace.table.walk(root, from, found);
    for (let i = 0; i < found.length; i++) {
      if (from === 0 || keyspace.hashOfEntry(found.at(i)) >>> 0 >= from) this.#add(slot, found.at(i), 1);
    }
    return found.length;
  }

  #add(slot: number, entry: number, sign: number): void {
    const hash = hashOfRecord(this.#keyspace.arena, fixedHash, entry);
    this.#numbers[2 * slot + 1] = (this.#numbers[2 * slot + 1]! + sign * hash) | 0;
  }
}
