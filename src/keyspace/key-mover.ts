/**
 * The walk of compaction: offers the tables, entries and values of a shard to a mover (memory/block-mover.ts), a little at a time.
 *
 * It runs under the shard's lock and between commands, where nobody may have the address of an entry or of a value that moves. Only what a
 * key reaches is offered, so waits, watches, indexes and what is being freed stay where they are. The walk's own place is in the arena, so
 * any thread can go on with it:
 *
 *   root words, as float64    database, slot, the first hash that is left, and the position in its value
 */
import { type BlockMover, EagerMover, moveEnd } from '../memory/block-mover.ts';
import { rootWord } from '../memory/root-words.ts';
import { AddressList } from '../structures/address-list.ts';
import { scanEnd } from '../structures/scan-end.ts';
import { moveSegment } from '../structures/table-moving.ts';
import { touchRecords } from '../structures/touch-records.ts';
import { chargeTo, nobody } from './accounts.ts';
import { isOutside, typeOf, valueAddress, ValueType } from './entry.ts';
import type { Keyspace } from './keyspace.ts';
import type { ValueKind } from './value-kind.ts';

const Place = { db: 0, slot: 1, hash: 2, inValue: 3, end: 4 } as const;
const placeWord = rootWord('keyMoverPlace', 2 * Place.end);
/** The work of one step, which takes some tens of microseconds. It is less than the work of `hasCopiedMuch`. */
const stepWork = 128;
/** The search for a database's next slot with keys counts as this much if it finds none. */
const workOfDatabase = 16;

/** Whether blocks move before each part and after each direct command. The simulator and the command generator turn it on. */
export const movesAllTheTime: boolean = process.env['TESSERA_MOVE_BLOCKS'] === 'yes';

const oneBlock: Pick<ValueKind, 'moveSome' | 'moveHead'> = { moveSome: () => moveEnd };
const found = new AddressList();
const hashes = new AddressList();

/** Moves all blocks of the next few keys, for tests. */
export function moveEagerly(keyspace: Keyspace): void {
  new KeyMover(keyspace, new EagerMover(keyspace.arena)).step();
}

export class KeyMover {
  /** The keys that the last step has finished: those of which it has moved a block, and the others. */
  movedCount = 0;
  leftCount = 0;
  readonly #keyspace: Keyspace;
  readonly #mover: BlockMover;
  readonly #place: Float64Array;

  constructor(keyspace: Keyspace, mover: BlockMover) {
    const { f64, rootIndex } = keyspace.arena;
    const first = (rootIndex + placeWord) / 2;
    this.#keyspace = keyspace;
    this.#mover = mover;
    this.#place = f64.subarray(first, first + Place.end);
  }

  startOver(): void {
    this.#place.fill(0);
  }

  /** Goes on a little. Returns false when it has passed the last key; the next step then begins with the first. */
  step(): boolean {
    const keyspace = this.#keyspace;
    const place = this.#place;
    const former = chargeTo(nobody);
    keyspace.arena.open(0);
    this.#mover.begin();
    this.movedCount = this.leftCount = 0;
    for (let ownWork = 0; ownWork + this.#mover.work < stepWork && place[Place.db]! < keyspace.databaseCount; ownWork++) {
      const db = place[Place.db]! | 0;
      const slot = keyspace.nextUsedSlot(db, place[Place.slot]! | 0);
      if (slot < 0) {
        if (keyspace.rootOf(db, keyspace.shard) !== 0) ownWork += workOfDatabase;
        this.#goTo(db + 1, 0);
        continue;
      }
      if (slot !== place[Place.slot]) this.#goTo(db, slot);
      chargeTo(db);
      if (place[Place.hash] === 0) keyspace.dueTimes.moveTree(db, slot, this.#mover);
      this.#moveBucket(keyspace.rootOf(db, slot));
      if (place[Place.hash] === scanEnd) this.#goTo(db, slot + 1);
    }
    chargeTo(former);
    if (place[Place.db]! < keyspace.databaseCount) return true;
    this.startOver();
    return false;
  }

  #goTo(db: number, slot: number): void {
    const place = this.#place;
    place[Place.db] = db;
    place[Place.slot] = slot;
    place[Place.hash] = place[Place.inValue] = 0;
  }

  /** Takes the keys of a bucket in the order of their hashes, so that a hash tells where the step has ended. */
  #moveBucket(root: number): void {
    const keyspace = this.#keyspace;
    const place = this.#place;
    moveSegment(keyspace.arena, root, this.#mover, place[Place.hash]!);
    found.clear();
    hashes.clear();
    const next = keyspace.table.scan(root, place[Place.hash]!, found);
    touchRecords(keyspace.arena.i32, found);
    for (let i = 0; i < found.length; i++) hashes.push(keyspace.hashOfEntry(found.at(i)));
    for (let i = indexOfNext(place[Place.hash]!); i >= 0; i = indexOfNext(place[Place.hash]!)) {
      this.#moveKey(root, hashes.at(i), found.at(i));
      if (this.#mover.work >= stepWork) return;
    }
    place[Place.hash] = next;
    place[Place.inValue] = 0;
  }

  /** Goes on with a key until it is done or the step is over. */
  #moveKey(root: number, hash: number, old: number): void {
    const mover = this.#mover;
    const place = this.#place;
    const movedBefore = mover.movedCount;
    const entry = mover.copy(old) || old;
    if (entry !== old) {
      this.#keyspace.table.replace(root, hash, old, entry);
      mover.release(old);
    }
    this.#keyspace.candidates.relocate(place[Place.db]! | 0, hash, old, entry, mover);
    let position = place[Place.hash] === hash >>> 0 ? place[Place.inValue]! : 0;
    do position = this.#moveSomeOfValue(entry, position);
    while (position !== moveEnd && mover.work < stepWork);
    const isDone = position === moveEnd;
    place[Place.hash] = (hash >>> 0) + Number(isDone);
    place[Place.inValue] = isDone ? 0 : position;
    if (isDone && mover.movedCount > movedBefore) this.movedCount++;
    else if (isDone) this.leftCount++;
  }

  #moveSomeOfValue(entry: number, position: number): number {
    const { arena } = this.#keyspace;
    if (!isOutside(arena, entry) || valueAddress(arena, entry) === 0) return moveEnd;
    const kind = typeOf(arena, entry) === ValueType.string ? oneBlock : this.#keyspace.kindOf(entry);
    if (kind.moveSome === undefined) return moveEnd;
    if (kind.moveHead === undefined) this.#mover.moveAt(entry * 2 + 1);
    else if (position === 0) kind.moveHead(entry, this.#mover);
    // A tree that is ordered by addresses changes as its records move.
    if (kind !== oneBlock) arena.open(entry);
    const next = kind.moveSome(entry, this.#mover, position);
    arena.open(0);
    return next;
  }
}

/** Returns the index of the least of `hashes` that is not below a position, or -1. */
function indexOfNext(position: number): number {
  let index = -1;
  for (let i = 0; i < hashes.length; i++) {
    const hash = hashes.at(i) >>> 0;
    if (hash >= position && (index < 0 || hash < hashes.at(index) >>> 0)) index = i;
  }
  return index;
}
