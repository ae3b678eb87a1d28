/**
 * Moves a script that turns out long from its door to a worker, so that the door goes on serving.
 *
 * The door stops the script between two commands, commits nothing and keeps the locks. It puts the call first into the
 * queues of its shards, at the place that it has had as a direct command, and hands the locks to a worker. For all
 * observers the call has then been a queued one from its start.
 *
 * Changed keys and unfinished transactions of the logs stay where they are, in shared memory. This file carries the
 * rest of the shard's state across, and scripting/script-journal.ts that of Lua.
 */
import type { SuspendedNews } from '../channel/news.ts';
import type { Call } from '../commands/call/call.ts';
import type { Handover } from '../commands/call/command-host.ts';
import { readyLines } from '../keyspace/waits.ts';
import type { Request } from '../protocol/request.ts';
import type { Accounting } from './accounting.ts';
import type { SuspendedMarks } from './held-marks.ts';
import { ShardFlag } from './shard-flags.ts';
import type { ShardParts } from './shard-parts.ts';
import type { Shard } from './shard.ts';
import { hasQuickValues, mayReadOtherKeysOf, plainArgcOf, WorkBound } from './work-bound.ts';

/** Plain data. */
export interface SuspendedCall {
  readonly script: unknown;
  readonly nowMs: number;
  readonly readyCount: number;
  readonly news: SuspendedNews;
  readonly marks: SuspendedMarks | undefined;
  /** The shards in whose AOFs a marked batch has begun. */
  readonly begunParts: readonly number[];
}

export class ScriptHandover implements Handover {
  isOnDoor = false;
  /** In a door: the call that has just been suspended, until it is sent. */
  suspended: SuspendedCall | undefined;
  resumed: unknown;
  readonly #shard: Shard;
  readonly #parts: ShardParts;
  readonly #accounting: Accounting;
  readonly #bound = new WorkBound();

  constructor(shard: Shard, parts: ShardParts, accounting: Accounting) {
    this.#shard = shard;
    this.#parts = parts;
    this.#accounting = accounting;
  }

  /** Has to be called before a door runs a script. */
  begin(): void {
    this.isOnDoor = true;
    this.#bound.begin();
  }

  admits(made: Request, slots: readonly number[]): boolean {
    const { call, keyspaces } = this.#shard;
    let arePlain = slots.length > 0 && mayReadOtherKeysOf[made.id] === 0;
    for (let i = 0; arePlain && i < slots.length; i++) {
      const shard = slots[i]! % keyspaces.length;
      arePlain = hasQuickValues(keyspaces[shard]!, call.db) && !this.#shard.isTapped(shard);
    }
    if (!arePlain) return call.ofMade(made, this.#isWithinBound);
    return made.argc <= plainArgcOf[made.id]! || call.ofMade(made, this.#isWithinPlainBound);
  }

  /** For a command whose shards have only small values in memory, and no snapshot. */
  readonly #isWithinPlainBound = (call: Call): boolean => this.#bound.admits(call, 0, ShardFlag.isKnown);

  readonly #isWithinBound = (call: Call): boolean => this.#bound.admits(call, this.#shard.saveWork.of(call));

  suspend(script: unknown): void {
    const { call, jointEffects } = this.#shard;
    const { effectWriters, index, stream, taps } = this.#parts;
    // Rare: a door suspends a script.
    effectWriters[index]!.log.suspendTransaction();
    stream?.log?.suspendTransaction();
    taps.publish(call.participants);
    // The worker counts the call, and serves blocked clients.
    this.#accounting.uncalled++;
    this.#accounting.extras = 0;
    this.suspended = {
      script,
      nowMs: call.nowMs,
      readyCount: readyLines.count,
      news: call.news!.suspend(),
      marks: stream?.effects.marks.suspend(),
      begunParts: jointEffects.suspend(),
    };
  }

  /** Has a worker `execute` the rest of a call. */
  resume(suspended: SuspendedCall, execute: () => void): void {
    const { call, jointEffects } = this.#shard;
    call.setTime(suspended);
    readyLines.count = suspended.readyCount;
    call.news!.resume(suspended.news);
    if (suspended.marks !== undefined) this.#parts.stream!.effects.marks.resume(suspended.marks);
    jointEffects.resume(suspended.begunParts);
    this.resumed = suspended.script;
    execute();
    this.resumed = undefined;
  }
}
