/**
 * Judges which keys a script's commands may have: those of shards that it holds, in a cluster those of slots that are served here.
 * There a command has keys of a single slot, and so has the whole script unless it may cross slots.
 */
import { keySlot } from '../base/crc16.ts';
import { empty } from '../base/empty.ts';
import { Setting, SlotAccess } from '../channel/control.ts';
import type { Call } from '../commands/call/call.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { findKeys, KeyList } from '../commands/table/keys.ts';
import { flagsOf, Place, placeOf, singleKeyOf } from '../commands/table/table.ts';
import type { Request } from '../protocol/request.ts';
import * as errors from '../protocol/script-errors.ts';
import { CallRefusal } from './call-refusal.ts';

/** What a script has to do with slots. */
export interface ScriptSlots {
  /** The slot of the keys that it was called with, which the door has judged; -1 without any. */
  given: number;
  crossesSlots: boolean;
  /** Whether the script has only the shard of the given keys, and so must use no other slot (scripts-stay-in-slot). */
  areGivenOnly: boolean;
  /** The only slot of a script that does not cross slots; -1 before its first key. */
  only: number;
  /** The last other slot that it has found served here; -1 before. */
  served: number;
}

export class KeyJudge {
  /** The call of the script in hand. */
  call: Call;
  /** The slots of the last command's keys. */
  readonly keySlots: number[] = [];
  readonly #keys = new KeyList();

  constructor(call: Call) {
    this.call = call;
  }

  /** Returns the slot of the command's first key; 0 without any. Throws a CallRefusal. */
  slotOf(request: Request, slots: ScriptSlots): number {
    const { keySlots } = this;
    const keys = this.#keys;
    const key = singleKeyOf[request.id]!;
    empty(keySlots);
    if (key !== 0) {
      keySlots.push(slotAt(request, key));
    } else {
      if (placeOf[request.id] === Place.everyShard && !this.#holdsAll()) throw new CallRefusal(errors.notAllowed);
      findKeys(request, keys);
      for (let i = 0; i < keys.length; i++) keySlots.push(slotAt(request, keys.at(i)));
      if (keys.length === 0) return 0;
    }
    const first = keySlots[0]!;
    if (this.#isCluster()) {
      for (let i = 1; i < keySlots.length; i++) if (keySlots[i] !== first) throw new CallRefusal(errors.notLocalKey);
      this.#judge(first, flagsOf[request.id]!, slots);
    }
    for (let i = 0; i < keySlots.length; i++) if (keySlots[i] !== slots.given) this.#requireSlot(keySlots[i]!, slots);
    return first;
  }

  /** Judges a slot in a cluster. Throws a CallRefusal. */
  #judge(slot: number, flags: number, slots: ScriptSlots): void {
    if (slot === slots.given || slot === slots.served) return;
    const access = this.call.control.slotAccess[slot]!;
    const isWrite = (flags & CommandFlag.write) !== 0;
    if (access === SlotAccess.down) throw new CallRefusal(errors.clusterIsDown);
    if (access === SlotAccess.downForWrites && isWrite) throw new CallRefusal(errors.clusterIsReadOnly);
    // A client that is served by a replica has said READONLY, which is known only if the script was called with keys.
    if (access === SlotAccess.none || (access === SlotAccess.reads && (isWrite || slots.given < 0))) throw new CallRefusal(errors.notLocalKey);
    if (!slots.crossesSlots && slots.only < 0) slots.only = slot;
    if (!slots.crossesSlots && slots.only !== slot) throw new CallRefusal(errors.otherSlot);
    if (access === SlotAccess.all) slots.served = slot;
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

function slotAt(request: Request, key: number): number {
  return keySlot(request.bytes, request.offset(key), request.length(key));
}
