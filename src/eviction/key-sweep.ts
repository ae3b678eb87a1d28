/**
 * Goes round the keys of a shard, and compresses them (docs/internals/compression.md). Its position is in the arena, so
 * any holder of the lock can go on. The keys at that position have had the longest time to pile up. They come in the
 * order of their hashes, so what a few hundred gain tells what the next would.
 */
import type { Step } from '../base/step.ts';
import { List } from '../keyspace/candidates.ts';
import { listedShift } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { rootWord } from '../memory/root-words.ts';
import { type CompressionMode, mayShrink, shrinkKey } from '../persistence/compress-value.ts';
import { AddressList } from '../structures/address-list.ts';
import { scanEnd } from '../structures/scan-end.ts';
import { touchRecords } from '../structures/touch-records.ts';

/** Float64 values in the arena's root words. */
const Position = { db: 0, slot: 1, hash: 2, end: 3 } as const;
const positionWord = rootWord('sweepPosition', 2 * Position.end);

/** A step for a memory limit looks at so many keys. */
const sampledKeys = 256;
/** The next is due at once if it has saved this share of them; where a key may be evicted instead, the second. */
const [savedShareMin, savedShareMinOfCache] = [1 / 64, 1 / 16];
/** There it also ends after so many values, if they have saved less than so many bytes each. */
const [triesMin, savedBytesPerTry] = [16, 32];
/** No key counts as larger there, so that one large value does not hide the small ones around it. */
const sampledKeyBytesMax = 256;
/** Otherwise it is due when this share of the keys has changed, within these bounds; later after an early end. */
const [changedShare, changesMin, changesMax, futileFactor] = [1 / 32, 8, 2048, 8];

const found = new AddressList();

/** Says which keys are compressed, and until when. */
export interface SweepGoal extends Step {
  readonly mode: CompressionMode;
  /** Is called once for each key that the sweep passes, and again for the keys of a bucket in which it has stopped. */
  takes(db: number, entry: number): boolean;
  /** Is called behind each bucket. */
  passed(keyCount: number): void;
}

/** Returns the number of keys, with those of a data set that arrives in the hidden databases. */
export function sweptKeyCount(keyspace: Keyspace): number {
  let count = 0;
  for (let db = 0; db < 2 * keyspace.databaseCount; db++) count += keyspace.keyCount(db);
  return count;
}

/** Goes on until the goal says so, or it has passed the end of the keys so many times. Returns false in that case. */
export function sweepKeys(keyspace: Keyspace, goal: SweepGoal, endsMax = 2): boolean {
  const at = positionOf(keyspace);
  for (let ends = 0; ends < endsMax;) {
    if (!findSlot(keyspace, at)) {
      ends++;
      continue;
    }
    const [db, slot] = [at[Position.db]! | 0, at[Position.slot]! | 0];
    found.clear();
    const next = keyspace.scanSlot(db, slot, at[Position.hash]!, found);
    touchRecords(keyspace.arena.i32, found);
    for (let i = 0; i < found.length; i++) {
      if (!goal.takes(db, found.at(i))) continue;
      while (shrinkKey(keyspace, db, slot, found.at(i), goal.mode)) if (goal.isOver) return true;
      if (goal.isOver) return true;
    }
    goal.passed(found.length);
    at[Position.hash] = next % scanEnd;
    if (next === scanEnd) at[Position.slot]!++;
    if (goal.isOver) return true;
  }
  return false;
}

/** Compresses all keys at once, which is for DEBUG SET-ALL-COLD and the rehearsal. */
export function sweepAll(keyspace: Keyspace, mode: CompressionMode): void {
  positionOf(keyspace).fill(0);
  sweepKeys(keyspace, { mode, isOver: false, takes: () => true, passed: () => undefined }, 1);
}

/** Does a step for a memory limit, which compresses short values and prefixes. Its list of candidates has the rest. */
export function sweepSmallKeys(keyspace: Keyspace, mode: CompressionMode, mayEvict: boolean): void {
  const { arena } = keyspace;
  const keyCount = sweptKeyCount(keyspace);
  const { usedBytes } = arena;
  let [leftKeys, seenBytes, tries] = [Math.min(keyCount, sampledKeys), 0, 0];
  const isFutile = (): boolean =>
    mayEvict && tries >= triesMin && usedBytes - arena.usedBytes < tries * savedBytesPerTry;
  sweepKeys(keyspace, {
    mode,
    get isOver() {
      return leftKeys <= 0 || isFutile();
    },
    takes(_, entry) {
      seenBytes += Math.min(sampledKeyBytesMax, keyspace.entryBytes(entry));
      if ((arena.i32[entry * 2 + 2]! & (1 << (listedShift + List.compress))) !== 0) return false;
      if (mayEvict && mayShrink(keyspace, entry)) tries++;
      return true;
    },
    passed: (count) => void (leftKeys -= count),
  });
  const shareMin = mayEvict ? savedShareMinOfCache : savedShareMin;
  if (usedBytes - arena.usedBytes > seenBytes * shareMin && !isFutile()) return;
  const changeCount = Math.min(changesMax, Math.max(changesMin, Math.floor(keyCount * changedShare)));
  keyspace.candidates.postponeSweep(isFutile() ? changeCount * futileFactor : changeCount);
}

function positionOf({ arena }: Keyspace): Float64Array {
  const first = (arena.rootIndex + positionWord) / 2;
  return arena.f64.subarray(first, first + Position.end);
}

/** Goes on to the next slot that has keys, unless the sweep is in one. Returns false at the end, and begins anew. */
function findSlot(keyspace: Keyspace, at: Float64Array): boolean {
  for (let db = at[Position.db]! | 0; db < 2 * keyspace.databaseCount; db++) {
    const isSameDb = db === at[Position.db];
    const slot = keyspace.nextUsedSlot(db, isSameDb ? at[Position.slot]! | 0 : 0);
    if (slot < 0) continue;
    if (!isSameDb || slot !== at[Position.slot]) at[Position.hash] = 0;
    at[Position.db] = db;
    at[Position.slot] = slot;
    return true;
  }
  at.fill(0);
  return false;
}
