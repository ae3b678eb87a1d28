/**
 * A step of the SCAN that a forwarding node makes through the cluster (forward/scan.ts). The cursor is `position * 16384 + slot`. In place of the
 * next cursor the reply has `slot position fingerprint`, since positions mean nothing to a node whose keys are in another order.
 */
import { SLOT_COUNT } from '../../base/crc16.ts';
import { Setting, SlotAccess } from '../../channel/control.ts';
import { slotPositionCount } from '../../protocol/private-options.ts';
import { scanEnd } from '../../structures/scan-end.ts';
import type { Call } from '../call/call.ts';
import type { FoundKeys } from './found-keys.ts';

const hashesPerPosition = scanEnd / slotPositionCount;

/** Collects at least `count` keys, or all up to the end of the one slot or to the first that is not whole here. Returns where it has stopped. */
export function scanSlots(call: Call, found: FoundKeys, cursor: number, count: number, isOneSlot: boolean): string {
  const first = cursor % SLOT_COUNT;
  let slot = first;
  let hash = (Math.floor(cursor / SLOT_COUNT) % slotPositionCount) * hashesPerPosition;
  while (found.length < count && slot < SLOT_COUNT && (isOneSlot ? slot === first : isWhole(call, slot))) {
    do hash = found.collect(call, slot, hash);
    while (hash % hashesPerPosition !== 0);
    if (hash < scanEnd) continue;
    slot++;
    hash = 0;
  }
  return `${slot} ${hash / hashesPerPosition} ${Number.parseInt(call.keyspaceOfSlot(first).fingerprint, 36)}`;
}

function isWhole({ control }: Call, slot: number): boolean {
  const access = control.slotAccess[slot];
  return (access === SlotAccess.all || access === SlotAccess.downForWrites) && control.settings[Setting.isReplica] === 0;
}
