/** Tells whether a part of a batch is short (shard/work-bound.ts), so that a door executes it itself. */
import { effectBytesMin, unseenArgumentsMax } from '../../base/capacities.ts';
import { commandArgc, commandId, contextDb, contextFlags, firstCommandOf, RequestFlag, requestWord, runWord, Trait } from '../../channel/records.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Shard } from '../../shard/shard.ts';
import { hasQuickValues, plainArgcOf, WorkBound } from '../../shard/work-bound.ts';

const bound = new WorkBound();

/** Judges the first part in the queue of a shard whose lock this thread holds. */
export function isShortPart(shard: Shard): boolean {
  const { traits } = shard.queue.first;
  if ((traits & (Trait.order | Trait.long | Trait.routed)) !== 0 || !shard.hasRoomForEffects(effectBytesMin)) return false;
  return isAllPlain(shard) || isLight(shard);
}

/** Whether each command of the part takes a few steps, whatever its keys hold. Nothing is looked up for that. */
function isAllPlain(shard: Shard): boolean {
  const part = shard.queue.first;
  const { i32 } = part;
  let argumentCount = 0;
  for (let runs = part.word(requestWord.runs), run = part.firstRun, plainDb = -1; runs > 0; runs--, run += i32[run + runWord.words]!) {
    const db = contextDb(i32[run + runWord.context]!);
    if ((contextFlags(i32[run + runWord.context]!) & RequestFlag.big) !== 0) return false;
    if (db !== plainDb && !arePlain(shard, db)) return false;
    plainDb = db;
    for (let left = i32[run + runWord.commands]!, at = firstCommandOf(i32, run); left > 0; left--) {
      const argc = commandArgc(i32[at]!);
      if (argc > plainArgcOf[commandId(i32[at]!)]!) return false;
      argumentCount += argc - 1;
      at += 2 + argc * 2;
    }
  }
  return argumentCount <= unseenArgumentsMax || shard.keyspaces.every(hasNoneCompressed);
}

function hasNoneCompressed({ compressed }: Keyspace): boolean {
  return compressed.count === 0;
}

/** Whether a database is plain in all shards that the part may use, and no snapshot wants their keys. */
function arePlain(shard: Shard, db: number): boolean {
  const part = shard.queue.first;
  if ((part.traits & Trait.multiShard) === 0) return isPlainIn(shard, shard.index, db);
  for (let i = 0; i < part.word(requestWord.shardCount); i++) if (!isPlainIn(shard, part.word(requestWord.shards + i), db)) return false;
  return true;
}

function isPlainIn(shard: Shard, index: number, db: number): boolean {
  return hasQuickValues(shard.keyspaces[index]!, db) && !shard.isTapped(index);
}

/** Whether the commands of the part do little work in all, and read nothing from disk. */
function isLight(shard: Shard): boolean {
  const { call, queue: { first: part } } = shard;
  const { i32, u8, bytesOffset } = part;
  let isShort = true;
  shard.readClock();
  bound.begin();
  shard.saveWork.begin();
  for (let runs = part.word(requestWord.runs), run = part.firstRun; runs > 0 && isShort; runs--, run += i32[run + runWord.words]!) {
    const context = i32[run + runWord.context]!;
    if ((contextFlags(context) & RequestFlag.big) !== 0) isShort = false;
    if ((contextFlags(context) & RequestFlag.fetch) !== 0) continue;
    call.db = contextDb(context);
    bound.cold.isPrefetched = (contextFlags(context) & RequestFlag.prefetched) !== 0;
    call.hold(i32, run + runWord.shards, i32[run + runWord.shardCount]!);
    for (const { arena } of call.heldKeyspaces()) arena.refresh();
    for (let left = i32[run + runWord.commands]!, at = firstCommandOf(i32, run); left > 0 && isShort; left--) {
      at = call.load(i32, at, u8, bytesOffset + i32[run + runWord.base]!);
      isShort = bound.admits(call, shard.saveWork.ofNext(call));
    }
  }
  call.hold(i32, 0, 0);
  return isShort;
}
