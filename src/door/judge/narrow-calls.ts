/**
 * Learns which scripts get along with the shard of their keys, although they may use any key. Their calls get narrow leases.
 *
 * To widen a lease takes as long as some calls. So a script that has done so holds all shards from the beginning for a while, and for longer
 * each time that it soon widens again. Scripts are told apart by their group, and two of one group share their luck.
 */
import { scriptGroupCount, scriptGroupOf, type ScriptStore, ScriptTrait } from '../../channel/script-store.ts';
import type { Request } from '../../protocol/request.ts';

/** The fewest and the most calls that hold all shards after one has widened, and the factor by which that number grows. */
const wideCallsMin = 16;
const wideCallsMax = 65_536;
const growth = 4;
/** The number of narrow calls that make up for one that widens. */
const payingCalls = 256;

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
  readonly #groups = Array.from<Group | undefined>({ length: scriptGroupCount });

  constructor(scripts: ScriptStore) {
    this.#scripts = scripts;
  }

  /** Counts a call of a script by its digest, all of whose keys lie on one shard. Returns whether it is to begin with that shard alone. */
  admits(request: Request): boolean {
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
