/**
 * How claims to slots follow the rosters. A primary that loses a slot deletes its keys, so no claim may go beyond what a majority has stored, and
 * no greater epoch alone may take a slot away.
 */
import { MessageFlag } from '../bus/message.ts';
import type { MessageHeader } from '../bus/message.ts';
import type { CoreContext } from '../core/context.ts';
import { isInRanges } from '../migration/ranges.ts';
import type { NodeInfo } from '../node-info.ts';
import { perObject } from '../../base/per-object.ts';
import { bitmapOfRanges, exceptSlots, sameSlots } from '../slot-bitmap.ts';
import { parseHolding } from './holding.ts';
import { rosterOf } from './register.ts';
import type { Roster } from './register.ts';

export interface Claim {
  readonly configEpoch: bigint;
  readonly slots: Uint8Array;
}

const slotsOf = perObject(({ holding }: Roster) => bitmapOfRanges(parseHolding(holding)!.ranges));
const movesKeys = perObject(({ holding }: Roster) => holding.includes('>'));

/** Returns what this node may tell of its own claim: under synchronous replication, the part that is committed. */
export function committedPart({ sync }: CoreContext, claim: Claim): Claim {
  if (sync === undefined) return claim;
  const roster = sync.tenure?.committed;
  if (roster === undefined) return { configEpoch: 0n, slots: bitmapOfRanges([]) };
  const { configEpoch } = roster;
  if (sameSlots(claim.slots, slotsOf(roster))) return { configEpoch, slots: claim.slots };
  return { configEpoch, slots: exceptSlots(claim.slots, exceptSlots(claim.slots, slotsOf(roster))) };
}

/** Whether a claim is void here, since it comes from a member of this node's shard that the roster does not name as the primary. */
export function isUsurper({ sync, state, me }: CoreContext, { id, shardId }: NodeInfo): boolean {
  return sync !== undefined && shardId === me.shardId && (rosterOf(state, id)?.primaryId ?? id) !== id;
}

/**
 * Returns whether this primary gives one of its own slots to a claimant, where that does not depend on their epochs. A slot whose keys have all
 * moved goes to where they are, and does not come back to a source that was elected meanwhile. `header` is that of the claim; what a third node
 * says takes no slot away.
 */
export function yieldsOwnSlot(core: CoreContext, claimant: NodeInfo, slot: number, header: MessageHeader | undefined): boolean | undefined {
  const { sync, state } = core;
  if (sync === undefined) return undefined;
  if (header === undefined) return false;
  const grant = [...state.moves.values()].find(({ role, ranges }) => role === 'granted' && isInRanges(ranges, slot));
  const markedShardId = core.keysInSlot(slot) === 0 ? state.nodes.get(state.migratingTo.get(slot) ?? '')?.shardId : undefined;
  if ((grant?.peerShardId ?? markedShardId) === claimant.shardId) return true;
  if ((header.messageFlags & MessageFlag.movesKeys) !== 0) return false;
  // The slot may have moved on since this node's predecessor sent its keys.
  return markedShardId === undefined ? undefined : true;
}

/** Returns the message flags of this node's headers. */
export function syncFlags({ sync }: CoreContext): number {
  if (sync === undefined) return 0;
  const roster = sync.tenure?.committed;
  return MessageFlag.syncReplication | (roster !== undefined && movesKeys(roster) ? MessageFlag.movesKeys : 0);
}
