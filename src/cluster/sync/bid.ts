/** How a node begins to write its shard's roster, and whether a replica should. leadership.ts has the steps that follow. */
import type { CoreContext } from '../core/context.ts';
import { epochAfter } from '../epoch-operations.ts';
import { printHolding, slotsOfHolding } from './holding.ts';
import { compareRosters, registerOf, withRegister } from './register.ts';
import type { Register, Roster } from './register.ts';
import type { SyncState } from './sync-state.ts';

/** Asks the keepers for their promise. */
export function bid(core: CoreContext, sync: SyncState): void {
  sync.epoch = epochAfter(core.state.currentEpoch);
  core.state = { ...core.state, currentEpoch: sync.epoch };
  write(core, sync, myRegister(core).roster);
}

/** Writes a roster of which this replica is the only copy and the only keeper, so that it leads with the data that it has. */
export function takeOver(core: CoreContext, sync: SyncState): void {
  core.log('warning', 'Taking over without a majority gives up the promise of synchronous replication: acknowledged writes may be lost');
  const { me, state } = core;
  const holding = myRegister(core).roster?.holding ?? printHolding({ ...state, myId: me.primaryId });
  bid(core, sync);
  sync.takeOverEpoch = sync.epoch;
  write(core, sync, { ...firstRoster(core, sync), primaryId: me.primaryId, epoch: sync.epoch, keepers: [[me.id]], holding });
}

/** Whether this node's copy is in the newest roster that it knows. */
export function isInSync(core: CoreContext, { port }: SyncState): boolean {
  // A new replica keeps its former shard id until its primary has told its own.
  const { shardId } = core.state.nodes.get(core.me.primaryId) ?? core.me;
  return shardId === core.me.shardId && myRegister(core).roster?.copies.includes(port.copyId()) === true;
}

/** Whether this node has keys in the slots that a roster of its shard names. */
export function hasKeysOf(core: CoreContext, { holding }: Roster): boolean {
  return core.sync?.port.hasUnloadedKeys === true || slotsOfHolding(holding).some((slot) => core.keysInSlot(slot) > 0);
}

/** Whether this replica has to stand for election although its primary has not failed, since that one cannot lead by the roster. */
export function isCalledToLead(core: CoreContext, { heard }: SyncState): boolean {
  const { roster } = myRegister(core);
  const told = heard.get(core.me.primaryId);
  const hasLostData = told !== undefined && compareRosters(told.register.roster, roster) === 0 && roster?.copies.includes(told.copyId) === false;
  return roster?.primaryId === core.me.id || (roster?.primaryId === core.me.primaryId && hasLostData);
}

export function myRegister({ state, me }: CoreContext): Register {
  return registerOf(state, me.shardId);
}

export function firstRoster(core: CoreContext, { port }: SyncState): Roster {
  const { id, configEpoch } = core.me;
  const voters = [...core.voters()].toSorted();
  return { epoch: 0n, version: 0, primaryId: id, configEpoch, copies: [port.copyId()], keepers: [voters.length > 0 ? voters : [id]], holding: '' };
}

export function write(core: CoreContext, sync: SyncState, roster: Roster | undefined): void {
  core.state = withRegister(core.state, core.me.shardId, { epoch: sync.epoch, writerId: core.me.id, roster });
}
