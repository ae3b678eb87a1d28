/**
 * A group's pending entries by the time of their last delivery, and then by id, for XREADGROUP with CLAIM. The tree is built when that first asks
 * for it, so other groups do not pay for it. One that lacks entries is built anew.
 */
import { type Arena, ArenaFullError } from '../../memory/arena.ts';
import type { OrderedTree } from '../../structures/ordered-tree.ts';
import type { TreeCursor } from '../../structures/tree-cursor.ts';
import { GroupWord, PendingWord, readLong, writeLong } from './group-records.ts';

export class IdleOrder {
  readonly #arena: Arena;
  readonly #tree: OrderedTree;

  /** `tree` orders equal keys by the ids of their records. */
  constructor(arena: Arena, tree: OrderedTree) {
    this.#arena = arena;
    this.#tree = tree;
  }

  /** Places the cursor on the entry that has been idle longest. Throws ArenaFullError. */
  first(group: number, cursor: TreeCursor): boolean {
    const root = group * 2 + GroupWord.idle;
    if (this.#tree.count(root) !== this.#tree.count(group * 2 + GroupWord.pending)) {
      this.#tree.clear(root);
      for (let on = this.#tree.first(group * 2 + GroupWord.pending, cursor); on; on = cursor.next()) this.#insert(root, cursor.ref);
    }
    return this.#tree.first(root, cursor);
  }

  /** Sets the time of an entry's last delivery. A new entry needs this call. It never fails: without memory the tree lacks the entry. */
  setDeliveredAt(group: number, pending: number, atMs: number): void {
    const root = group * 2 + GroupWord.idle;
    const isKept = this.#tree.count(root) > 0;
    this.remove(group, pending);
    writeLong(this.#arena.i32, pending * 2 + PendingWord.deliveredAt, atMs);
    try {
      if (isKept) this.#insert(root, pending);
    } catch (error) {
      if (!(error instanceof ArenaFullError)) throw error;
    }
  }

  remove(group: number, pending: number): void {
    const root = group * 2 + GroupWord.idle;
    if (this.#tree.count(root) > 0) this.#tree.remove(root, this.#deliveredAt(pending), pending);
  }

  /** Has the tree refer to a copy of an entry, if it has the entry. */
  replace(group: number, pending: number, copy: number): void {
    this.#tree.replaceRef(group * 2 + GroupWord.idle, this.#deliveredAt(pending), pending, copy);
  }

  #insert(root: number, pending: number): void {
    this.#tree.insert(root, this.#deliveredAt(pending), pending);
  }

  #deliveredAt(pending: number): number {
    return readLong(this.#arena.i32, pending * 2 + PendingWord.deliveredAt);
  }
}
