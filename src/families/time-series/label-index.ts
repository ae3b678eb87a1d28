/**
 * Finds the series of a shard by label. One ordered tree has an item for each label of each series: a hash of name and value, and the
 * series's head. It knows nothing of databases, so FLUSHDB, SWAPDB and MOVE need not touch it. Whoever asks checks each candidate by
 * its labels and by looking its key up.
 */
import { uint32Range } from '../../base/uint32-range.ts';
import { chargeTo, nobody } from '../../keyspace/accounts.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { ArenaFullError } from '../../memory/arena.ts';
import type { BlockMover } from '../../memory/block-mover.ts';
import { rootWord } from '../../memory/root-words.ts';
import { OrderedTree } from '../../structures/ordered-tree.ts';
import { TreeCursor } from '../../structures/tree-cursor.ts';
import type { Series } from './series.ts';
import { bytesOf } from './texts.ts';

const treeWord = rootWord('labelTree', 2);

export class LabelIndex {
  readonly #keyspace: Keyspace;
  readonly #tree: OrderedTree;
  readonly #cursor: TreeCursor;
  readonly #root: number;

  constructor(keyspace: Keyspace) {
    const { arena } = keyspace;
    this.#keyspace = keyspace;
    this.#tree = new OrderedTree(arena, { compare: (a, b) => a - b, compareProbe: () => 0 });
    this.#cursor = new TreeCursor(arena);
    this.#root = arena.rootIndex + treeWord;
  }

  /** Gives a series these labels in place of its own. If it throws ArenaFullError, the series has to be freed. */
  relabel(series: Series, labels: readonly string[]): void {
    const former = chargeTo(nobody);
    try {
      for (const hash of this.#hashes(series.labels)) this.#tree.remove(this.#root, hash, series.head);
      chargeTo(former);
      series.labels = labels;
      chargeTo(nobody);
      for (const hash of this.#hashes(labels)) this.#tree.insert(this.#root, hash, series.head);
    } finally {
      chargeTo(former);
    }
  }

  /** Offers the head of a series, and the tree's nodes on the way to its labels. Returns where the head is then. */
  move({ head, labels }: Series, mover: BlockMover): number {
    const hashes = this.#hashes(labels);
    for (const hash of hashes) this.#tree.moveSome(this.#root, mover, this.#tree.rank(this.#root, hash, head));
    const copy = mover.copy(head);
    if (copy === 0) return head;
    const former = chargeTo(nobody);
    let [kept, dropped] = [copy, head];
    try {
      for (const hash of hashes) this.#tree.insert(this.#root, hash, copy);
    } catch (error) {
      if (!(error instanceof ArenaFullError)) throw error;
      [kept, dropped] = [head, copy];
    }
    for (const hash of hashes) this.#tree.remove(this.#root, hash, dropped);
    chargeTo(former);
    mover.release(dropped);
    return kept;
  }

  /** Returns about how many series have a label. */
  count(name: string, value: string): number {
    const hash = this.#hash(name, value);
    return this.#tree.upperBound(this.#root, hash, this.#cursor) - this.#tree.lowerBound(this.#root, hash, this.#cursor);
  }

  /** Adds the heads of the series that may have a label. */
  collect(name: string, value: string, heads: Set<number>): void {
    const [hash, cursor] = [this.#hash(name, value), this.#cursor];
    this.#tree.lowerBound(this.#root, hash, cursor);
    for (let isThere = cursor.onItem; isThere && cursor.key === hash; isThere = cursor.next()) heads.add(cursor.ref);
  }

  /** Returns the heads of all series that have a label. */
  all(): Set<number> {
    const [heads, cursor] = [new Set<number>(), this.#cursor];
    this.#tree.lowerBound(this.#root, 0, cursor);
    for (let isThere = cursor.onItem; isThere; isThere = cursor.next()) heads.add(cursor.ref);
    return heads;
  }

  #hashes(labels: readonly string[]): Set<number> {
    return new Set(labels.flatMap((name, i) => (i % 2 === 0 ? [this.#hash(name, labels[i + 1]!)] : [])));
  }

  #hash(name: string, value: string): number {
    const keyspace = this.#keyspace;
    return (keyspace.hashOf(bytesOf(name), 0, name.length) >>> 12) * uint32Range + (keyspace.hashOf(bytesOf(value), 0, value.length) >>> 0);
  }
}
