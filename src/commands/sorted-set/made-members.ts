/** Members outside of the arena: those that move, or those of a union, an intersection or a difference. */
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { ByteStrings } from '../../structures/byte-strings.ts';
import { KeyedItems } from '../../structures/keyed-items.ts';
import { NameIndex } from '../../structures/name-index.ts';
import { compareBytes } from '../../base/compare-bytes.ts';
import type { ScoredMember } from './operand.ts';

/** An index for more members is given back after its use. */
const keptCount = 2 ** 14;
const indexedCountMax = 2 ** 26 - 1;

export class MadeMembers {
  readonly names = new ByteStrings();
  /** The keys are scores, and the items numbers of names. Until `sort`, a member's index is its number. */
  readonly scored = new KeyedItems();
  #index = new NameIndex();
  #indexedCount = 0;
  /** The member that `at` has read. */
  readonly #shown = { bytes: this.names.bytes, offset: 0, length: 0, score: 0 };

  get count(): number {
    return this.scored.length;
  }

  add({ bytes, offset, length }: ScoredMember, score: number): void {
    this.scored.push(score, this.names.length);
    this.names.add(bytes, offset, length);
  }

  /** Prepares for `findOrAdd` of up to `count` members. */
  beginIndex(count: number): void {
    this.#indexedCount = count;
    this.#index.begin(count, indexedCountMax);
  }

  /** Returns the number of a member, or adds it and returns -1. Clients cannot foresee the hashes of `keyspace`. */
  findOrAdd(keyspace: Keyspace, member: ScoredMember, score: number): number {
    const { bytes, offset, length } = member;
    const { names } = this;
    const hash = keyspace.hashOf(bytes, offset, length) | 0;
    for (let i = this.#index.last(hash); i >= 0; i = this.#index.before(i)) {
      if (compareBytes(names.bytes, names.offsetOf(i), names.lengthOf(i), bytes, offset, length) === 0) return i;
    }
    this.#index.add(hash);
    this.add(member, score);
    return -1;
  }

  sort(): void {
    this.scored.sort(this.names);
  }

  /** Returns the member of a rank, which is good until the next one is asked for. */
  at(rank: number): ScoredMember {
    const { names, scored } = this;
    const shown = this.#shown;
    shown.bytes = names.bytes;
    shown.offset = names.offsetOf(scored.items[rank]!);
    shown.length = names.lengthOf(scored.items[rank]!);
    shown.score = scored.keys[rank]!;
    return shown;
  }

  clear(): void {
    this.names.clear();
    this.scored.clear();
    this.#shown.bytes = this.names.bytes;
    if (this.#indexedCount > keptCount) this.#index = new NameIndex();
    this.#indexedCount = 0;
  }
}
