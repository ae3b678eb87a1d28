/** Tells whether a part of a batch is short (shard/work-bound.ts), so that a door executes it itself. */
import { effectBytesMin, unseenArgumentsMax } from '../../base/capacities.ts';
import { contextDb, contextFlags, firstCommandOf, RequestFlag, requestWord, runWord, Trait } from '../../channel/records.ts';
import type { Shard } from '../../shard/shard.ts';
import { hasQuickValues, plainArgcOf, WorkBound } from '../../shard/work-bound.ts';

const bound = new WorkBound();

/** Judges the first part in the queue of a shard whose lock this thread holds. It must read nothing from disk. */
export function isShortPart(shard: Shard): boolean {
  const { call, queue: { first: part } } = shard;
  const { traits, i32, u8, bytesOffset } = part;
  if ((traits & (Trait.order | Trait.long | Trait.routed)) !== 0 || !shard.hasRoomForEffects(effectBytesMin)) return false;
  let isShort = true;
  let unseenCount = 0;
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
    let isPlain = true;
    for (const held of call.heldKeyspaces()) {
      if (!hasQuickValues(held, call.db) || shard.isTapped(held.shard)) isPlain = false;
    }
    for (let left = i32[run + runWord.commands]!, at = firstCommandOf(i32, run); left > 0 && isShort; left--) {
      at = call.load(i32, at, u8, bytesOffset + i32[run + runWord.base]!);
      const isQuick = isPlain && call.argc <= plainArgcOf[call.id]! && (unseenCount += call.argc) <= unseenArgumentsMax;
      isShort = isQuick || bound.admits(call, shard.saveWork.ofNext(call));
    }
  }
  call.hold(i32, 0, 0);
  return isShort;
}
