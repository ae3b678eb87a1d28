/** Tells the shards, which know no slot table, what commands may do with keys that they were not called with. */
import { SlotAccess, SlotClaim } from '../../channel/control.ts';
import { rangesInMoves } from '../../cluster/migration/moves.ts';
import { CLUSTER_DOWN, SlotHold, SlotOpen, SlotOwner, type SlotTable } from '../../cluster/slot-table.ts';

const ownerBits = 3;

/** Returns a SlotClaim for each slot. */
export function slotClaims({ situations, state }: SlotTable): Uint8Array {
  const claims = situations.map((situation) => {
    const owner = situation & ownerBits;
    if (owner === SlotOwner.me || owner === SlotOwner.myPrimary) return SlotClaim.owned;
    return (situation & SlotOpen.importing) === 0 ? SlotClaim.none : SlotClaim.imported;
  });
  for (const { start, end } of rangesInMoves(state, 'receiving')) claims.fill(SlotClaim.imported, start, end + 1);
  return claims;
}

/** Returns what scripts may do with keys of a slot in this situation (cluster/slot-table.ts). */
export function slotAccess(situation: number, allowsReadsWhenDown: boolean): number {
  const owner = situation & ownerBits;
  if (situation === 0) return SlotAccess.all;
  if (owner === SlotOwner.nobody) return SlotAccess.none;
  if ((situation & CLUSTER_DOWN) !== 0 && !allowsReadsWhenDown) return SlotAccess.down;
  if (situation === CLUSTER_DOWN) return SlotAccess.downForWrites;
  // Writes to such a slot wait for a moment, so what a script reads from it is complete.
  return situation === SlotOwner.myPrimary || situation === SlotHold.writes ? SlotAccess.reads : SlotAccess.none;
}
