/**
 * Judges which keys a script's commands may have: those of shards that it holds, in a cluster those of slots that are served here.
 * There a command has keys of a single slot, and so has the whole script unless it may cross slots.
 */
import { keySlot } from '../base/crc16.ts';
import { Setting, SlotAccess } from '../channel/control.ts';
import type { Call } from '../commands/call/call.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { findKeys, KeyList } from '../commands/table/keys.ts';
import { flagsOf, Place, placeOf, singleKeyOf } from '../commands/table/table.ts';
import type { LuaValue } from '../lua/value.ts';
import type { Request } from '../protocol/request.ts';
import * as errors from '../protocol/script-errors.ts';
import { CallRefusal } from './call-refusal.ts';
import type { CommandSite } from './command-site.ts';

/** The longest key that is kept with its slot. */
const keptBytes = 64;

/** What a script has to do with slots. */
export interface ScriptSlots {
  /** The slot of the keys that it was called with, which the door has judged; -1 without any. */
  given: number;
  crossesSlots: boolean;
  /** Whether the script has only the shard of the given keys, and so must use no other slot (scripts-stay-in-slot). */
  areGivenOnly: boolean;
  /** The only slot of a script that does not cross slots; -1 before its first key. */
  only: number;
  /** A key that it may use, and its slot: most scripts use one again and again. */
  judgedKey: LuaValue;
  judgedSlot: number;
}

export class KeyJudge {
  /** The call of the script in hand. */
  call: Call;
  readonly #keys = new KeyList();

  constructor(call: Call) {
    this.call = call;
  }

  /**
   * Returns the slot of the command's first key; 0 without any. `value` is what the script has given for the key of a command that
   * always has a single one. Throws a CallRefusal.
   */
  slotOf(request: Request, value: LuaValue, slots: ScriptSlots, site?: CommandSite): number {
    const key = singleKeyOf[request.id]!;
    if (key !== 0 && value === slots.judgedKey) return slots.judgedSlot;
    if (placeOf[request.id] === Place.everyShard && !this.#holdsAll()) throw new CallRefusal(errors.notAllowed);
    if (key === 0) return this.#slotOfKeys(request, slots);
    const slot = site === undefined ? keySlot(request.bytes, request.offset(key), request.length(key)) : slotAt(site, value, request);
    if (this.#isCluster()) this.#judge(slot, flagsOf[request.id]!, slots);
    this.#requireSlot(slot, slots);
    // Where a key may only be read, each command is judged.
    if (this.#isCluster() && slot !== slots.given && this.call.control.slotAccess[slot] !== SlotAccess.all) return slot;
    slots.judgedSlot = slot;
    slots.judgedKey = value;
    return slot;
  }

  #slotOfKeys(request: Request, slots: ScriptSlots): number {
    const keys = this.#keys;
    findKeys(request, keys);
    let first = -1;
    for (let i = 0; i < keys.length; i++) {
      const slot = keySlot(request.bytes, request.offset(keys.at(i)), request.length(keys.at(i)));
      if (first < 0) first = slot;
      if (!this.#isCluster()) this.#requireSlot(slot, slots);
      else if (slot !== first) throw new CallRefusal(errors.notLocalKey);
    }
    if (first < 0) return 0;
    if (this.#isCluster()) this.#judge(first, flagsOf[request.id]!, slots);
    this.#requireSlot(first, slots);
    return first;
  }

  /** Judges a slot in a cluster. Throws a CallRefusal. */
  #judge(slot: number, flags: number, slots: ScriptSlots): void {
    if (slot === slots.given) return;
    const access = this.call.control.slotAccess[slot]!;
    const isWrite = (flags & CommandFlag.write) !== 0;
    if (access === SlotAccess.down) throw new CallRefusal(errors.clusterIsDown);
    if (access === SlotAccess.downForWrites && isWrite) throw new CallRefusal(errors.clusterIsReadOnly);
    // A client that is served by a replica has said READONLY, which is known only if the script was called with keys.
    if (access === SlotAccess.none || (access === SlotAccess.reads && (isWrite || slots.given < 0))) throw new CallRefusal(errors.notLocalKey);
    if (slots.crossesSlots) return;
    if (slots.only < 0) slots.only = slot;
    if (slots.only !== slot) throw new CallRefusal(errors.otherSlot);
  }

  #requireSlot(slot: number, { areGivenOnly, given }: ScriptSlots): void {
    if (areGivenOnly && slot !== given) throw new CallRefusal(errors.otherSlot);
    if (!this.#holdsAll() && !this.call.participants.includes(slot % this.call.shardCount)) throw new CallRefusal(errors.notLocalKey);
  }

  #isCluster(): boolean {
    return this.call.control.settings[Setting.clusterEnabled] === 1;
  }

  #holdsAll(): boolean {
    return this.call.participants.length === this.call.shardCount;
  }
}

/** Returns the slot of the only key of a command that was called at `site`. */
function slotAt(site: CommandSite, value: LuaValue, request: Request): number {
  if (value === site.lastKey) return site.lastSlot;
  const length = request.length(site.key);
  const slot = keySlot(request.bytes, request.offset(site.key), length);
  if (length > keptBytes) return slot;
  site.lastKey = value;
  return (site.lastSlot = slot);
}
