/**
 * Tells whether a part of a batch is known to be short, so that a door executes it itself. To wake a worker and be woken by it costs more than
 * some hundred quick commands.
 */
import { commandArgc, commandId, contextDb, contextFlags, firstCommandOf, RequestFlag, requestWord, runWord, Trait } from '../../channel/records.ts';
import type { Shard } from '../../shard/shard.ts';
import { isPlain, plainArgcOf, WorkBound } from '../../shard/work-bound.ts';

/** The most work of a part, in elements (shard/work-bound.ts). That takes about as long as a thousand quick commands. */
const elementsMax = 32_768;
/** The free bytes that an effect log needs, since a door does not wait for the log thread. */
const effectBytesMin = 4 * 1024 * 1024;
/** Replies that fill a ring have the door copy them twice. After such replies the worker has so many parts. */
const partsAfterLargeReplies = 1000;

export class ShortWork {
  /** By shard, the number of parts that are left to its worker whatever they are. */
  readonly #leftToWorker: Int32Array;
  readonly #bound = new WorkBound();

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
    return (!hasCold && isAllPlain(shard)) || isLight(shard, this.#bound, hasCold);
  };
}

/** Whether each command of the part takes a few steps, whatever its keys hold. Nothing is looked up for that. */
function isAllPlain(shard: Shard): boolean {
  const part = shard.queue.first;
  const { i32 } = part;
  for (let runs = part.word(requestWord.runs), run = part.firstRun, plainDb = -1; runs > 0; runs--, run += i32[run + runWord.words]!) {
    const db = contextDb(i32[run + runWord.context]!);
    if (db !== plainDb && !arePlain(shard, db)) return false;
    plainDb = db;
    for (let left = i32[run + runWord.commands]!, at = firstCommandOf(i32, run); left > 0; left--) {
      const argc = commandArgc(i32[at]!);
      if (argc > plainArgcOf[commandId(i32[at]!)]!) return false;
      at += 2 + argc * 2;
    }
  }
  return true;
}

/** Whether a database is plain in all shards that the part may use. */
function arePlain({ keyspaces, index, queue: { first: part } }: Shard, db: number): boolean {
  if ((part.traits & Trait.joint) === 0) return isPlain(keyspaces[index]!, db);
  for (let i = 0; i < part.word(requestWord.shardCount); i++) if (!isPlain(keyspaces[part.word(requestWord.shards + i)]!, db)) return false;
  return true;
}

/** Whether the commands of the part do little work in all, and read nothing from disk. */
function isLight(shard: Shard, bound: WorkBound, hasCold: boolean): boolean {
  const { call, cold, queue: { first: part } } = shard;
  const { i32, u8, bytesOffset } = part;
  let elements = 0;
  shard.readClock();
  bound.begin();
  for (let runs = part.word(requestWord.runs), run = part.firstRun; runs > 0 && elements <= elementsMax; runs--, run += i32[run + runWord.words]!) {
    const context = i32[run + runWord.context]!;
    if ((contextFlags(context) & RequestFlag.fetch) !== 0) continue;
    call.db = contextDb(context);
    call.hold(i32, run + runWord.shards, i32[run + runWord.shardCount]!);
    for (const { arena } of call.heldKeyspaces()) arena.refresh();
    for (let left = i32[run + runWord.commands]!, at = firstCommandOf(i32, run); left > 0 && elements <= elementsMax; left--) {
      at = call.load(i32, at, u8, bytesOffset + i32[run + runWord.base]!);
      if (hasCold) elements += cold!.weigh((contextFlags(context) & RequestFlag.prefetched) !== 0);
      elements += bound.of(call);
    }
  }
  call.hold(i32, 0, 0);
  return elements <= elementsMax;
}
