/**
 * A tap: the keys of some slots and databases, and every later effect on them, for a reader in another thread. Each shard has
 * a log of its own for it. While the tap is open the shard walks through its keys (shard/key-walk.ts), database after
 * database, slot after slot and in the order of their hashes, and writes what makes each of them; every later effect on a key
 * that the walk has passed follows. Effects on keys that are still to come are left out: the walk will see what they made. So
 * what a tap says of a key is complete and in order, though effects such as APPEND are none that could be applied twice.
 *
 * Taps know nothing of each other: each has its own slots, its own place and its own logs, whose size bounds what a slow reader
 * costs. Writers wait for a reader whose kind demands it. Any other loses the tap once it has fallen behind by a whole log, and
 * is told so. A tap is lost as well when whole databases change, since that is no effect on a key.
 *
 * Beside the words of the log (effect-log.ts):
 *   40   database that the walk is in     41   slot     42   hash position within it     43   1 once all keys are written
 *   44   1 once it is sealed
 *   46   bytes of changes, as against keys     47   the position up to which these are counted
 *   48   1 while a key is being written in parts     49   position of its next part     50..52   its database, slot and hash
 *   53   1 while keys are being written, as against changes     55   1 while the tap is open on the shard
 */
import { migrationPieceBytes } from '../base/capacities.ts';
import { copyBytes } from '../base/copy-bytes.ts';
import type { Control } from '../channel/control.ts';
import { EffectLog, LogWord } from './effect-log.ts';
import type { EffectLogHandle, LogReader } from './effect-log.ts';
import type { LogControl } from './log-control.ts';
import type { SnapshotHandle } from './snapshot-logs.ts';

const databaseWord = 40;
const slotWord = 41;
const positionWord = 42;
const overWord = 43;
const sealedWord = 44;
const changeBytesWord = 46;
const countedWord = 47;
export const PartWord = { isWithin: 48, position: 49, database: 50, slot: 51, hash: 52 } as const;
const writingKeysWord = 53;
const openWord = 55;

/** Why a change feed is lost, where that is known (`EffectLog.lossCause`). */
export const TapLoss = { databasesChanged: 2, unreadableValue: 3 } as const;

export interface TapOptions {
  readonly id: string;
  /** Holds 1 for each slot that the tap has. */
  readonly slots: Uint8Array;
  /** Holds 1 for each database that the tap has. */
  readonly databases: Uint8Array;
  /** Writers never wait for the reader: once it has fallen behind by a whole log, the tap is lost. */
  readonly mayFallBehind: boolean;
}

/** What the shards need to open a tap; plain data and shared memory. */
export interface ChangeTapHandle extends TapOptions {
  /** The logs of all shards, in order. */
  readonly logs: readonly EffectLogHandle[];
}

/** A tap of either kind: one that tells of changes, or a snapshot, which has the keys as they are now. */
export type TapHandle = ChangeTapHandle | SnapshotHandle;

/** The door, as it reads taps between its turns. */
export function doorAsReader(control: Control, mayFallBehind: boolean): LogReader {
  const wake = (): void => control.wakeDoor();
  return { published: wake, interrupt: wake, mayFallBehind, isDoor: true };
}

/** The logs of a tap that is about to be opened on `count` shards. */
export function createTapLogs(count: number, capacityBytes: number, logControl: LogControl, reader: LogReader): EffectLog[] {
  return Array.from({ length: count }, () => {
    const log = EffectLog.create(capacityBytes, logControl, reader);
    log.words[LogWord.selectedDb] = 0;
    log.words[LogWord.enabled] = 1;
    log.words[countedWord] = log.head;
    return log;
  });
}

// The shard, or who holds it.

export function isTapOpen({ words }: EffectLog): boolean {
  return words[openWord] === 1;
}

export function setTapOpen({ words }: EffectLog, isOpen: boolean): void {
  words[openWord] = Number(isOpen);
}

/**
 * Has the tap tell no further change to a key. That is for slots whose writes are paused, where keys still expire and
 * are evicted.
 */
export function seal({ words }: EffectLog): void {
  words[sealedWord] = 1;
}

export function isSealed({ words }: EffectLog): boolean {
  return words[sealedWord] === 1;
}

/** The place that the walk through a shard's keys has come to. */
export interface WalkPlace {
  database: number;
  slot: number;
  /** Above all 32 bits of a hash once the slot is done. */
  position: number;
}

export function readWalk({ words }: EffectLog, into: WalkPlace): void {
  into.database = words[databaseWord]!;
  into.slot = words[slotWord]!;
  into.position = words[positionWord]! >>> 0;
}

/** The walk has passed everything before this place. */
export function setWalk({ words }: EffectLog, { database, slot, position }: WalkPlace): void {
  words[databaseWord] = database;
  words[slotWord] = slot;
  words[positionWord] = position | 0;
}

export function endWalk({ words }: EffectLog): void {
  Atomics.store(words, overWord, 1);
}

export function setWritingKeys(tap: EffectLog, isWriting: boolean): void {
  countChanges(tap);
  Atomics.store(tap.words, writingKeysWord, Number(isWriting));
}

/** Adds what was written since the last call to the bytes of changes, unless it makes keys. */
export function countChanges({ words }: EffectLog): void {
  const head = words[LogWord.head]!;
  if (words[writingKeysWord] === 0) words[changeBytesWord]! += (head - words[countedWord]!) | 0;
  words[countedWord] = head;
}

/** Whether the walk for a change feed may go on. The rest of the log is for changes. */
export function hasRoomToWalk({ freeBytes, capacityBytes }: EffectLog): boolean {
  return freeBytes >= (capacityBytes / 4) * 3;
}

/** Whether the walk has passed the key with this hash. */
export function hasPassed({ words }: EffectLog, database: number, slot: number, hash: number): boolean {
  if (words[overWord] === 1) return true;
  if (database !== words[databaseWord]) return database < words[databaseWord]!;
  if (slot !== words[slotWord]) return slot < words[slotWord]!;
  return hash >>> 0 < words[positionWord]! >>> 0;
}

// The reader.

/** Whether all keys are written. */
export function isWalkOver({ words }: EffectLog): boolean {
  return Atomics.load(words, overWord) === 1;
}

/** Whether what comes just now makes keys, and is no change to one. */
export function isWritingKeys({ words }: EffectLog): boolean {
  return Atomics.load(words, writingKeysWord) === 1;
}

/** Whether nothing that was published waits for the reader. */
export function isTapEmpty(tap: EffectLog): boolean {
  return tap.written === tap.consumed;
}

/** Returns the number of bytes that were published and wait for the reader. */
export function unreadBytesOf(tap: EffectLog): number {
  return (tap.written - tap.consumed) | 0;
}

/** Whether so much waits that the reader is woken. It finds less by itself, some times a second. */
export function isWorthReading(tap: EffectLog): boolean {
  return unreadBytesOf(tap) >= Math.min(migrationPieceBytes, tap.capacityBytes / 8);
}

/** Returns the number of bytes of changes so far, without those that make keys. It wraps. */
export function changeBytesOf({ words }: EffectLog): number {
  return words[changeBytesWord]!;
}

/** Moves as much of what waits into `memory` as fits, and returns that part of it; undefined once the tap is lost. */
export function takeFromTap(tap: EffectLog, memory: Uint8Array): Uint8Array | undefined {
  const from = tap.consumed;
  const length = Math.min((tap.written - from) | 0, memory.length);
  if (tap.isLost) return undefined;
  const at = tap.placeOf(from);
  const first = Math.min(length, tap.capacityBytes - at);
  copyBytes(memory, 0, tap.ring, at, first);
  copyBytes(memory, first, tap.ring, 0, length - first);
  // What was copied may have been overwritten meanwhile.
  if (tap.isLost) return undefined;
  tap.setConsumed((from + length) | 0);
  return memory.subarray(0, length);
}

/** Drops everything that waits. */
export function emptyTap(tap: EffectLog): void {
  tap.setConsumed(tap.written);
}
