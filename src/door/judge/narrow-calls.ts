/**
 * Learns for which calls a narrow lease pays, among those of scripts that may use any key.
 *
 * To widen a lease takes as long as some calls. So a script that has done so holds all shards from the beginning for a while, and for longer
 * each time that it soon widens again. Scripts are told apart by their group, and two of one group share their luck.
 *
 * To go on with another shard than that of the call before takes a write to a file, or the waking of a thread. So all calls hold all shards
 * while those that come together change their shard often: then the first shard executes them in a row.
 */
import { scriptGroupCount, scriptGroupOf, type ScriptStore, ScriptTrait } from '../../channel/script-store.ts';
import { Extent } from '../../commands/call/extent-kinds.ts';
import { extentOf } from '../../commands/table/table.ts';
import type { Request } from '../../protocol/request.ts';

/** The fewest and the most calls that hold all shards after one has widened, and the factor by which that number grows. */
const wideCallsMin = 16;
const wideCallsMax = 65_536;
const growth = 4;
/** The number of narrow calls that make up for one that widens. */
const payingCalls = 256;
/** The largest share of calls that may be for another shard than the one before, and the weight of the newest call in that share. */
const changingShareMax = 1 / 8;
const newestWeight = 1 / 128;

/** Tells which calls come together: those between two publications of the rings. */
export interface Batches {
  readonly publications: number;
}

class Group {
  /** How often calls had widened at the last look. */
  widenings = 0;
  /** The number of narrow calls since then, up to `payingCalls`. */
  narrowCalls = payingCalls;
  /** The number of calls that hold all shards since then, and how many of them are still to come. */
  wideCalls = 0;
  wideCallsLeft = 0;
}

export class NarrowCalls {
  readonly #scripts: ScriptStore;
  readonly #batches: Batches;
  readonly #groups = Array.from<Group | undefined>({ length: scriptGroupCount });
  /** The shard that would execute the last call if changes of the shard cost nothing, and the call's batch. */
  #lastShard = 0;
  #lastBatch = -1;
  #changingShare = 0;

  constructor(scripts: ScriptStore, batches: Batches) {
    this.#scripts = scripts;
    this.#batches = batches;
  }

  /** Counts a call, and returns whether it is to begin with the shard `home` alone. That has all keys of the call; -1 if none does. */
  admits(request: Request, home: number): boolean {
    const staysAtHome = home >= 0 && extentOf[request.id] === Extent.script && this.#staysAtHome(request);
    const shard = staysAtHome ? home : 0;
    const batch = this.#batches.publications;
    const changes = shard !== this.#lastShard && batch === this.#lastBatch ? 1 : 0;
    this.#changingShare += (changes - this.#changingShare) * newestWeight;
    this.#lastShard = shard;
    this.#lastBatch = batch;
    return staysAtHome && this.#changingShare <= changingShareMax;
  }

  /** Counts a call by a script's digest, and returns whether the script can be expected to need no other shard. */
  #staysAtHome(request: Request): boolean {
    const { bytes } = request;
    if ((this.#scripts.traitsAt(bytes, request.offset(1), request.length(1)) & ScriptTrait.isOftenCalled) === 0) return false;
    const number = scriptGroupOf(bytes, request.offset(1));
    const group = (this.#groups[number] ??= new Group());
    const widenings = this.#scripts.wideningsOf(number);
    // Calls that were under way together count as one.
    if (widenings !== group.widenings && group.wideCallsLeft === 0) {
      group.wideCalls = group.narrowCalls === payingCalls ? wideCallsMin : Math.min(wideCallsMax, group.wideCalls * growth);
      group.wideCallsLeft = group.wideCalls;
      group.narrowCalls = 0;
    }
    group.widenings = widenings;
    if (group.wideCallsLeft > 0) {
      group.wideCallsLeft--;
      return false;
    }
    if (group.narrowCalls < payingCalls) group.narrowCalls++;
    return true;
  }
}
