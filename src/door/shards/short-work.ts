/**
 * Tells whether a part of a batch is known to be short, so that a door executes it itself. To wake a worker and be woken by it costs more than
 * some hundred quick commands.
 */
import { contextDb, contextFlags, firstCommandOf, RequestFlag, requestWord, runWord, Trait } from '../../channel/records.ts';
import { elementsToRead } from '../../commands/call/extent.ts';
import { Extent } from '../../commands/call/extent-kinds.ts';
import { CommandFlag } from '../../commands/table/command.ts';
import { extentOf, flagsOf, quickArgcOf } from '../../commands/table/table.ts';
import type { Shard } from '../../shard/shard.ts';

/** The most elements of values that a part may read. That takes about as long as a thousand quick commands. */
const elementsMax = 32_768;
/** What an element counts as that may be removed. */
const removedElement = 8;
/** The free bytes that an effect log needs, since a door does not wait for the log thread. */
const effectBytesMin = 4 * 1024 * 1024;
/** The size of a string is not looked at beforehand. So after replies that have filled a ring, the worker has so many parts. */
const partsAfterLargeReplies = 1000;

export class ShortWork {
  /** By shard, the number of parts that are left to its worker whatever they are. */
  readonly #leftToWorker: Int32Array;

  constructor(shardCount: number) {
    this.#leftToWorker = new Int32Array(shardCount);
  }

  noteLargeReplies(shard: number): void {
    this.#leftToWorker[shard] = partsAfterLargeReplies;
  }

  /** Judges the first part in the queue of a shard whose lock this thread holds. */
  readonly isShort = (shard: Shard): boolean => {
    const { traits } = shard.queue.first;
    if ((traits & Trait.slow) !== 0) return false;
    if (this.#leftToWorker[shard.index]! > 0) {
      this.#leftToWorker[shard.index]! -= 1;
      return false;
    }
    if (!shard.hasRoomForEffects(effectBytesMin)) return false;
    const hasCold = shard.cold?.hasValues === true;
    if (hasCold && (traits & Trait.joint) !== 0) return false;
    return (!hasCold && (traits & Trait.weighed) === 0) || isLight(shard, hasCold);
  };
}

/** Whether the commands of the part read few elements, as far as their time goes with that, and nothing from disk. */
function isLight({ call, cold, queue: { first: part } }: Shard, hasCold: boolean): boolean {
  const { i32, u8, bytesOffset } = part;
  let elements = 0;
  for (let runs = part.word(requestWord.runs), run = part.firstRun; runs > 0 && elements <= elementsMax; runs--, run += i32[run + runWord.words]!) {
    const context = i32[run + runWord.context]!;
    if ((contextFlags(context) & RequestFlag.fetch) !== 0) continue;
    call.db = contextDb(context);
    call.hold(i32, run + runWord.shards, i32[run + runWord.shardCount]!);
    for (const { arena } of call.heldKeyspaces()) arena.refresh();
    for (let left = i32[run + runWord.commands]!, at = firstCommandOf(i32, run); left > 0; left--) {
      at = call.load(i32, at, u8, bytesOffset + i32[run + runWord.base]!);
      const extent = extentOf[call.id]!;
      if (hasCold) elements += cold!.weigh((contextFlags(context) & RequestFlag.prefetched) !== 0);
      if (extent === Extent.unknown || call.argc <= quickArgcOf[call.id]!) continue;
      const removes = (flagsOf[call.id]! & CommandFlag.write) !== 0 && extent !== Extent.bytes;
      elements += elementsToRead(call, extent) * (removes ? removedElement : 1);
    }
  }
  call.hold(i32, 0, 0);
  return elements <= elementsMax;
}
