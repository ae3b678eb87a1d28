/** Answers the commands with BUSY that are queued behind a script which takes long. What comes later the judge rejects. */
import type { ScriptStore } from '../channel/script-store.ts';
import { commandArgc, commandId, contextFlags, firstCommandOf, PartState, RequestFlag, requestWord, runWord, Trait } from '../channel/records.ts';
import type { ShardStats } from '../channel/shard-stats.ts';
import { execId } from '../commands/table/table.ts';
import { busyWith } from '../protocol/script-errors.ts';
import type { Batch } from './shards/batch.ts';
import type { ShardLinks } from './shards/shard-links.ts';

/** Such runs wait: they are more than their record, or no client's. */
const waitingFlags = RequestFlag.big | RequestFlag.silent | RequestFlag.replay | RequestFlag.internal | RequestFlag.mayWait;

/** Has to be called right after the reply rings were read, so that the record of each part that is not answered is still in its lane. */
export function rejectQueuedRuns(links: ShardLinks, scripts: ScriptStore, stats: ShardStats): void {
  const text = busyWith(scripts.kindHoldingUp !== 0);
  for (const batch of links.batches.queued) {
    if (batch.isMultiShard || (batch.traits & Trait.long) !== 0) continue;
    for (const shard of batch.shards) {
      const part = batch.replies[shard]!;
      if (part.isAnswered || part.isInspected || !scripts.isHeldUp(shard)) continue;
      part.isInspected = true;
      const { i32 } = links.linkOf(shard).requests;
      const state = part.record + requestWord.state;
      if (Atomics.compareExchange(i32, state, PartState.queued, PartState.editing) !== PartState.queued) continue;
      try {
        rejectRuns(batch, shard, i32, text, stats);
      } finally {
        Atomics.store(i32, state, PartState.queued);
      }
    }
  }
}

function rejectRuns(batch: Batch, shard: number, i32: Int32Array, text: string, stats: ShardStats): void {
  const { record } = batch.replies[shard]!;
  for (let index = 0, run = record + i32[record + requestWord.firstRun]!; index < i32[record + requestWord.runs]!; index++, run += i32[run + runWord.words]!) {
    let at = firstCommandOf(i32, run);
    const flags = contextFlags(i32[run + runWord.context]!);
    // A run that only has values read gets no reply. The judge rejects the commands that follow it.
    const isFetch = (flags & RequestFlag.fetch) !== 0;
    if (!isFetch && ((flags & waitingFlags) !== 0 || commandId(i32[at]!) === execId)) continue;
    const commands = isFetch ? 0 : i32[run + runWord.commands]!;
    batch.replace(shard, index, Buffer.from(`-${text}\r\n`.repeat(commands), 'latin1'));
    i32[run + runWord.context]! |= RequestFlag.rejected << 20;
    for (let left = commands; left > 0; left--, at += 2 + commandArgc(i32[at]!) * 2) {
      stats.countError(text);
      stats.countRejected(commandId(i32[at]!));
    }
  }
}
