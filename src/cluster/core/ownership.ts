/**
 * Decides who owns which slot, by what primaries claim: the claim with the greater config epoch holds. A node that loses its last
 * slots to another becomes that node's replica, which happens to a primary that comes back after a failover.
 */
import type { MessageHeader } from '../bus/message.ts';
import { epochAfter } from '../epoch-operations.ts';
import { asPrimary, asReplica, withoutSlotsOf } from '../member-operations.ts';
import { rangesInMoves } from '../migration/moves.ts';
import { isInRanges } from '../migration/ranges.ts';
import { hasFailed, isPrimary } from '../node-info.ts';
import type { NodeInfo } from '../node-info.ts';
import { exceptSlots, hasSlot, slotsIn } from '../slot-bitmap.ts';
import { NO_OWNER } from '../slot-owners.ts';
import { memberOf, nodeOf, withNode } from '../state.ts';
import { isUsurper, yieldsOwnSlot } from '../sync/claims.ts';
import type { Claim } from '../sync/claims.ts';
import { parseHolding } from '../sync/holding.ts';
import type { Roster } from '../sync/register.ts';
import { broadcastPong, sendUpdate } from './compose.ts';
import type { CoreContext } from './context.ts';
import { followWithFailover } from './manual-failover.ts';
import { followClaim } from './open-slots.ts';

/**
 * Takes in that `claimant` claims these slots under that epoch. The claimant says so itself, or another node does. `wasReplica`:
 * until now this node has known it as a replica. `header` is that of the claimant's own message.
 */
export function takeClaim(core: CoreContext, claimant: NodeInfo, { configEpoch, slots: claimed }: Claim, wasReplica: boolean, header?: MessageHeader): void {
  if (claimant.id === core.state.myId || isUsurper(core, claimant)) return;
  const { owners } = core.state;
  const mainId = core.isPrimary ? core.state.myId : core.me.primaryId;
  const held = owners.slotsOf(claimant.id);
  const contested = exceptSlots(claimed, held);
  // The migration deletes the keys of slots that were granted to another node.
  const granted = rangesInMoves(core.state, 'granted');
  for (const slot of core.unclaimed) if (owners.at(slot) === claimant.id && hasSlot(claimed, slot)) core.unclaimed.delete(slot);
  const isSuccessor = wasReplica && hasReplacedMe(core, claimant);
  const taken: number[] = [];
  const dirty: number[] = [];
  let lostCount = 0;
  for (const slot of slotsIn(contested)) {
    const owner = owners.at(slot);
    const ruling = owner === core.state.myId ? yieldsOwnSlot(core, claimant, slot, header) : undefined;
    if (staysForImport(core, slot, claimant) || !(ruling ?? yields(core, owner, slot, configEpoch, isSuccessor))) continue;
    if (owner === core.state.myId && !isInRanges(granted, slot) && core.keysInSlot(slot) > 0) dirty.push(slot);
    if (owner !== NO_OWNER && owner === mainId) lostCount++;
    core.unclaimed.delete(slot);
    taken.push(slot);
  }
  // Slots that the claimant holds and no longer claims stay its own until another node claims them.
  for (const slot of slotsIn(exceptSlots(held, claimed))) core.unclaimed.add(slot);
  if (taken.length === 0) return;
  core.state = { ...core.state, owners: owners.with(taken, claimant.id) };
  followClaim(core, claimant, new Set(taken.map((slot) => owners.at(slot))), wasReplica);
  // With synchronous replication a shard stays together, since its roster has to learn that the slots are gone.
  const isOusted = lostCount > 0 && !core.ownsSlots(mainId) && (core.sync === undefined || claimant.shardId === core.me.shardId);
  // A successor may have a slot that this node has never heard of, or has forgotten in a power failure.
  const isFailover = (claimant.shardId !== '' && claimant.shardId === core.me.shardId) || slotsIn(claimed).length === lostCount;
  const successorId = isOusted || (wasReplica && !isImporting(core)) ? successorOf(core, mainId) : undefined;
  if (successorId !== undefined) follow(core, successorId);
  else if (isOusted && (core.settings.allowReplicaMigration || isFailover)) follow(core, claimant.id);
  else if (dirty.length > 0) core.outputs.push({ do: 'drop-slots', slots: dirty });
}

/** Has a replaced primary follow its successor if its last slot went without a claim, as at the end of a migration. */
export function followSuccessor(core: CoreContext): void {
  if (!core.isPrimary || isImporting(core)) return;
  const successorId = successorOf(core, core.state.myId);
  if (successorId !== undefined) follow(core, successorId);
}

/** Such a primary may have the only copy of some keys. */
function isImporting({ isPrimary: leads, state }: CoreContext): boolean {
  return leads && (state.importingFrom.size > 0 || rangesInMoves(state, 'receiving').length > 0);
}

/**
 * Returns the node that has replaced a primary without slots: an owner of slots in its shard, with a greater epoch.
 * With synchronous replication the roster names the successor instead.
 */
function successorOf({ state, sync }: CoreContext, primaryId: string): string | undefined {
  const former = state.nodes.get(primaryId);
  if (sync !== undefined || former === undefined || former.shardId === '') return undefined;
  if (state.owners.owns(primaryId)) return undefined;
  return [...state.owners.ids()].find((id) => {
    const owner = nodeOf(state, id);
    return isPrimary(owner) && owner.shardId === former.shardId && owner.configEpoch > former.configEpoch;
  });
}

/**
 * Whether a claim leaves a slot alone because this node imports it, which SETSLOT has to end. The successor of its owner gets it all the same,
 * or the cluster would be down for this node. With synchronous replication every claim counts.
 */
function staysForImport({ state, sync }: CoreContext, slot: number, claimant: NodeInfo): boolean {
  if (!state.importingFrom.has(slot) || sync !== undefined || state.owners.at(slot) === NO_OWNER) return false;
  const owner = nodeOf(state, state.owners.at(slot));
  return !hasFailed(owner) && (owner.shardId === '' || owner.shardId !== claimant.shardId);
}

/**
 * Whether the owner of a slot gives way to a claim under `configEpoch`. Two nodes may have got the same epoch. An owner that has
 * failed then yields, since it cannot take a new epoch, as it would if it ran. So does this node to its successor.
 */
function yields(core: CoreContext, owner: string, slot: number, configEpoch: bigint, isSuccessor: boolean): boolean {
  if (owner === NO_OWNER || core.unclaimed.has(slot)) return true;
  const node = nodeOf(core.state, owner);
  return node.configEpoch < configEpoch || (node.configEpoch === configEpoch && (hasFailed(node) || (isSuccessor && owner === core.state.myId)));
}

/**
 * Whether a replica that has become a primary has replaced this node while it was out of touch, in an epoch that this node has
 * meanwhile given to itself. The replica was elected in it, so the slots are the replica's. A node of the same shard that was no
 * replica may have given the epoch to itself, too.
 */
function hasReplacedMe({ me, isUp, takenEpoch }: CoreContext, { shardId }: NodeInfo): boolean {
  return !isUp && takenEpoch === me.configEpoch && me.shardId !== '' && shardId === me.shardId;
}

/**
 * Takes in that a primary has said which slots it has. What its replicas still have according to this node, from the time when
 * they were primaries, is nobody's then: a replica serves no slots.
 */
export function disownReplicas(core: CoreContext, primaryId: string): void {
  for (const id of core.state.owners.ids()) {
    if (nodeOf(core.state, id).primaryId !== primaryId) continue;
    core.log('warning', `Slots of node ${id} have no owner: it is a replica of ${primaryId} now, which does not have them`);
    core.state = withoutSlotsOf(core.state, id);
  }
}

/** Makes this node a replica of `primaryId`, and tells all members. */
export function follow(core: CoreContext, primaryId: string): void {
  core.log('notice', `Configuration change detected. Reconfiguring myself as a replica of ${primaryId}`);
  followWithFailover(core, primaryId);
  core.state = { ...asReplica(core.state, core.state.myId, primaryId), migratingTo: new Map(), importingFrom: new Map() };
  // Voters refuse a node that they take for a primary.
  broadcastPong(core);
}

/** Has this primary follow the one that a roster names. */
export function followRoster(core: CoreContext, { primaryId, configEpoch, holding }: Roster): void {
  const primary = memberOf(core.state, primaryId);
  if (primary === undefined) return;
  const owners = core.state.owners.without(core.me.id).withRanges(parseHolding(holding)!.ranges, primaryId);
  core.state = withNode(asPrimary({ ...core.state, owners }, primaryId), primaryId, { configEpoch: configEpoch > primary.configEpoch ? configEpoch : primary.configEpoch });
  follow(core, primaryId);
}

/** Tells a sender that claims slots which others own under a greater epoch about one of these owners. */
export function correctClaim(core: CoreContext, sender: NodeInfo, configEpoch: bigint, claimed: Uint8Array): void {
  const { owners } = core.state;
  for (const slot of slotsIn(exceptSlots(claimed, owners.slotsOf(sender.id)))) {
    const ownerId = owners.at(slot);
    if (ownerId === NO_OWNER || nodeOf(core.state, ownerId).configEpoch <= configEpoch) continue;
    if (core.unclaimed.has(slot)) continue;
    core.log('verbose', `Node ${sender.id} has old slots configuration, sending an UPDATE message about ${ownerId}`);
    sendUpdate(core, core.peer(sender.id).outLink, nodeOf(core.state, ownerId));
    return;
  }
}

/**
 * Resolves that two primaries have the same epoch: the one with the smaller id takes a new one. If it had given itself the epoch
 * and was out of touch, it first hears who owns its slots now, since a new epoch would win them back.
 */
export function resolveCollision(core: CoreContext, sender: NodeInfo, { configEpoch }: MessageHeader): void {
  const { me, state } = core;
  if (!core.isPrimary || !isPrimary(sender) || configEpoch !== me.configEpoch || sender.id <= me.id) return;
  const currentEpoch = epochAfter(state.currentEpoch);
  const isBack = core.takenEpoch === configEpoch && core.ownsSlots(me.id) && core.nowMs - core.minorityMs < core.settings.nodeTimeoutMs;
  if (currentEpoch === configEpoch || isBack) return;
  core.state = { ...state, currentEpoch };
  core.change(me.id, { configEpoch: currentEpoch });
  core.takenEpoch = currentEpoch;
  core.log('verbose', `WARNING: configEpoch collision with node ${sender.id}. configEpoch set to ${currentEpoch}`);
}
