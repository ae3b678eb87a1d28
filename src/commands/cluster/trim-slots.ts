/** TRIMSLOTS: removes what is left in slots that belong to another node. Primaries of Redis 8.4 send it to their replicas. */
import { SLOT_COUNT } from '../../base/crc16.ts';
import { Setting, SlotClaim } from '../../channel/control.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import * as clusterErrors from '../../protocol/cluster-errors.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../call/call.ts';
import { removeAll } from './cluster-keys.ts';
import { shardRow } from './family.ts';

const rangesWord = wordBytes('ranges');
/** The argument index of the first range. */
const firstRange = 3;

export const trimslots = shardRow('trimslots', {
  arity: -5, flags: ['write'], group: 'server', acl: ['keyspace', 'dangerous'],
  since: '8.4.0', summary: 'Removes the keys of hash slots that belong to another node.',
  syntax: 'TRIMSLOTS RANGES numranges startslot endslot [startslot endslot ...]', complexity: 'O(N) with N keys in the slots',
  place: 'every-shard',
  execute(call) {
    if (call.control.settings[Setting.clusterEnabled] !== 1) return call.fail(clusterErrors.clusterDisabled);
    const slots = readSlots(call);
    if (slots === undefined) return;
    // What the node executes of its primary, at time 0, is right as it is.
    const { slotClaims } = call.control;
    const needed = call.nowMs === 0 ? undefined : slots.find((slot) => slotClaims[slot] !== SlotClaim.none);
    if (needed !== undefined) {
      const isOwned = slotClaims[needed] === SlotClaim.owned;
      return call.fail(isOwned ? clusterErrors.slotServedHere(needed) : clusterErrors.slotImportedHere(needed));
    }
    call.effects.beginTransaction();
    for (const slot of slots) {
      const keyspace = call.keyspaceOfSlot(slot);
      for (let db = 0; db < keyspace.databaseCount; db++) if (keyspace.slotKeyCount(db, slot) > 0) removeAll(call, db, slot);
    }
    call.effects.endTransaction();
    call.reply.ok();
  },
});

/** Returns the slots of all ranges, or undefined after an error reply. */
function readSlots(call: Call): readonly number[] | undefined {
  if (!call.is(1, rangesWord)) return refuse(call, clusterErrors.rangesMissing);
  const count = call.int(2);
  if (Number.isNaN(count)) return refuse(call, errors.notInteger);
  if (count < 1 || count > SLOT_COUNT || call.argc !== firstRange + count * 2) return refuse(call, clusterErrors.badRangeCount);
  const slots = new Set<number>();
  for (let i = firstRange; i < call.argc; i += 2) {
    const [start, end] = [call.int(i), call.int(i + 1)];
    if (!isSlot(start) || !isSlot(end)) return refuse(call, clusterErrors.invalidSlotArgument);
    if (start > end) return refuse(call, clusterErrors.slotRangeReversed(start, end));
    for (let slot = start; slot <= end; slot++) {
      if (slots.has(slot)) return refuse(call, clusterErrors.slotRepeated(slot));
      slots.add(slot);
    }
  }
  return [...slots];
}

function isSlot(slot: number): boolean {
  return slot >= 0 && slot < SLOT_COUNT;
}

function refuse(call: Call, text: string): undefined {
  call.fail(text);
  return undefined;
}
