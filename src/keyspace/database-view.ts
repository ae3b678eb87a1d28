/**
 * The databases of a shard under the numbers that they had when a snapshot began.
 *
 * The view identifies a database by the address of its slot directory, which never moves, so SWAPDB does not affect
 * it. It also pins each directory, so a flush unlinks the database but leaves its keys in memory until the view
 * releases it (unlinked.ts). Single keys still change: the snapshot has to save those first.
 *
 * All state is in shared memory, and belongs to the holder of the shard's lock.
 */
import type { AddressList } from '../structures/address-list.ts';
import { scanEnd } from '../structures/scan-end.ts';
import type { Keyspace } from './keyspace.ts';
import type { SlotRoots } from './slot-roots.ts';

export class DatabaseView {
  readonly #keyspace: Keyspace;
  readonly #roots: SlotRoots;
  /** The pinned directory of each database; 0 if the database was empty, or has been released. */
  readonly #directories: Int32Array;

  constructor(keyspace: Keyspace, roots: SlotRoots, directories: Int32Array) {
    this.#keyspace = keyspace;
    this.#roots = roots;
    this.#directories = directories;
  }

  /** Adds a database to the view, under its current number. */
  pin(db: number): void {
    if (this.#roots.keyCount(db) === 0) return;
    this.#directories[db] = this.#roots.directory(db);
    this.#keyspace.unlinked.pin(this.#directories[db]);
  }

  /** Releases the databases from `start` up to, but not including, `end`. */
  release(start = 0, end = this.#directories.length): void {
    for (let db = start; db < end; db++) {
      if (this.#directories[db] !== 0) this.#keyspace.unlinked.unpin(this.#directories[db]!);
      this.#directories[db] = 0;
    }
  }

  /** Translates the current number of a database to its number in the view. Returns -1 if it is not in the view. */
  numberOf(currentDb: number): number {
    const directory = this.#roots.directory(currentDb);
    if (directory === 0) return -1;
    return this.#directories[currentDb] === directory ? currentDb : this.#directories.indexOf(directory);
  }

  /** Like `Keyspace.scanSlot`, for a database of the view. */
  scanSlot(db: number, slot: number, position: number, out: AddressList): number {
    const root = this.#roots.directories.rootOf(this.#directories[db]!, slot);
    return root === 0 ? scanEnd : this.#keyspace.table.scan(root, position, out);
  }

  /** Like `Keyspace.nextUsedSlot`, for a database of the view. */
  nextUsedSlot(db: number, slot: number): number {
    return this.#roots.nextUsedSlotIn(this.#directories[db]!, slot);
  }
}
