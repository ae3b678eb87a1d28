/**
 * The configuration manager of synchronous replication (PacificA) in a cluster: who leads a shard, and who is in sync. A node writes its shard's
 * roster in the steps of Paxos, and only the roster makes it the primary.
 *
 *   bids with a new epoch ─ a majority of keepers promises ─▶ writes the newest roster again, if its own copy is in it
 *     ─ a majority stores that ─▶ is the primary, and writes its own roster ─ stored, and the former lease is over ─▶ serves
 *
 * A replica bids where Redis would ask for votes. A primary bids at its start, and when another node has bid in vain. From then on it writes one
 * change at a time: of the in-sync replicas, of its slots, and of the keepers, which follow the cluster's voters. A primary whose copy is not
 * in the roster has restarted, and waits for a replica to take its place (restart.ts).
 */
import { nameInCopyId } from '../../replication/in-sync.ts';
import { replacePrimary } from '../core/candidacy.ts';
import { broadcastPong } from '../core/compose.ts';
import type { CoreContext } from '../core/context.ts';
import { followRoster } from '../core/ownership.ts';
import { hasFailed, isPrimary } from '../node-info.ts';
import { bid, firstRoster, isInSync, myRegister, write } from './bid.ts';
import { parseHolding, printHolding, withMarksAndMoves, withMarksAtLeaders } from './holding.ts';
import { sendStatement } from './keeper.ts';
import { compareRosters } from './register.ts';
import type { Roster } from './register.ts';
import { choiceAfterRestart, copiesToLeadWith, isAsynchronous } from './restart.ts';
import type { SyncState, Tenure } from './sync-state.ts';

const tellAgainMs = 200;
/**
 * How long a primary waits for another node's bid to succeed, at least and at most twice that. It doubles with each bid
 * in a row that has ended in vain, since on slow links or disks each of two nodes would cut the other's short.
 */
const [yieldMsMin, yieldMsMax] = [500, 8000];

/** Takes all steps that are due. */
export function advance(core: CoreContext, sync: SyncState): void {
  if (nameInCopyId(sync.port.copyId()) !== core.me.id) return;
  sync.isDue = false;
  sync.beganMs ??= core.uptimeMs();
  settleRole(core, sync);
  // A new lease shows that the primary's stream runs again, as after a partition.
  if (core.manual?.needsSilence === true && sync.port.isPromised()) core.manual = core.candidacy = undefined;
  const register = myRegister(core);
  if (sync.epoch !== 0n && (register.epoch !== sync.epoch || register.writerId !== core.me.id || isVain(core, sync))) endBid(core, sync);
  const mayBid = sync.epoch === 0n && core.isPrimary && !isYielding(core, sync);
  if (mayBid && copiesToLeadWith(core, sync) !== undefined) bid(core, sync);
  while (sync.epoch !== 0n && writeNext(core, sync));
  const { tenure } = sync;
  if (tenure?.committed !== undefined) tenure.mayServe ||= !sync.port.isPromised() || sync.heard.get(tenure.predecessorId)?.register.roster?.primaryId === core.me.id;
  tell(core, sync);
  logLongWait(core, sync);
}

/** Has a primary follow the one that the roster names, and forgets what belongs to a former role or shard. */
function settleRole(core: CoreContext, sync: SyncState): void {
  const { roster } = myRegister(core);
  const shardId = core.isPrimary ? undefined : core.state.nodes.get(core.me.primaryId)?.shardId;
  if (shardId && shardId !== core.me.shardId) core.change(core.me.id, { shardId });
  else if (core.isPrimary && roster === undefined && core.members().some((node) => isPrimary(node) && node.shardId === core.me.shardId)) {
    // Asynchronous failovers may have left two primaries with one shard id.
    core.change(core.me.id, { shardId: core.newId() });
  } else if (core.isPrimary && roster !== undefined && roster.primaryId !== core.me.id) followRoster(core, roster);
  if (sync.shardId !== core.me.shardId) sync.heard.clear();
  if (sync.shardId !== core.me.shardId || (sync.tenure !== undefined && !core.isPrimary)) [sync.tenure, sync.epoch] = [undefined, 0n];
  sync.shardId = core.me.shardId;
  if (core.isPrimary) core.state = withMarksAtLeaders(core.state);
}

/** Whether a bid is to be given up. Two nodes that have chosen the same epoch may both lack a majority, so it does not last for ever. */
function isVain(core: CoreContext, sync: SyncState): boolean {
  const { roster } = myRegister(core);
  const isWanted = core.isPrimary || core.candidacy?.epoch === sync.epoch;
  const isContested = [...sync.heard.values()].some(({ register }) => register.epoch === sync.epoch && register.writerId !== core.me.id);
  // A primary that has won its epoch may later need a keeper that has promised the same one to another node.
  if (roster?.epoch === sync.epoch) return (!isWanted || (core.isPrimary && isContested)) && !isConfirmed(core, sync, roster.keepers);
  return !isWanted || isContested || copiesToLeadWith(core, sync) === undefined;
}

function endBid(core: CoreContext, sync: SyncState): void {
  if (core.candidacy?.epoch === sync.epoch) core.candidacy = undefined;
  sync.epoch = 0n;
  sync.yieldMs = Math.min(yieldMsMax, Math.max(yieldMsMin, 2 * sync.yieldMs));
  sync.yieldsUntilMs = core.uptimeMs() + sync.yieldMs + core.random.below(sync.yieldMs);
}

/** Whether a primary leaves time to another node's bid: for a manual failover, and anew after each step of the bid. */
function isYielding(core: CoreContext, sync: SyncState): boolean {
  const [register, nowMs] = [myRegister(core), core.uptimeMs()];
  const hasProgressed = nowMs < sync.yieldsUntilMs && register.epoch === sync.yieldedTo?.epoch &&
    compareRosters(register.roster, sync.yieldedTo.roster) > 0;
  if (hasProgressed) sync.yieldsUntilMs += sync.yieldMs;
  sync.yieldedTo = register;
  return nowMs < sync.yieldsUntilMs || (core.manual?.isPaused === true && register.writerId !== core.me.id);
}

/** Writes the next roster if a majority has confirmed the register as it is. Returns whether it has. */
function writeNext(core: CoreContext, sync: SyncState): boolean {
  const roster = myRegister(core).roster ?? firstRoster(core, sync);
  if (!isConfirmed(core, sync, roster.keepers)) return false;
  if (roster.epoch !== sync.epoch) {
    const copies = copiesToLeadWith(core, sync)!;
    if (copies.join() !== roster.copies.join() && roster.holding !== '') core.log('warning', 'Every copy that was in sync has restarted, and may lack acknowledged writes. The replica set goes on with the one that reaches furthest');
    write(core, sync, { ...roster, epoch: sync.epoch, version: 0, copies });
    return true;
  }
  if (!isInSync(core, sync)) {
    endBid(core, sync);
    return false;
  }
  const tenure = sync.tenure ??= beginTenure(core, sync, roster);
  if (roster.version > 0) {
    noteCommitted(core, tenure, roster);
    sync.yieldMs = 0;
  }
  const { id: primaryId, configEpoch } = core.me;
  const next = { ...roster, primaryId, configEpoch, copies: tenure.copies, keepers: nextKeepers(core, roster), holding: printHolding(core.state) };
  const isSame = (['configEpoch', 'copies', 'keepers', 'holding'] as const).every((field) => String(next[field]) === String(roster[field]));
  if (isSame && roster.version > 0) return false;
  write(core, sync, { ...next, version: roster.version + 1 });
  return true;
}

function isConfirmed(core: CoreContext, sync: SyncState, keepers: Roster['keepers']): boolean {
  return keepers.every((list) => list.filter((id) => hasConfirmed(core, sync, id)).length > list.length / 2);
}

function hasConfirmed(core: CoreContext, { heard }: SyncState, id: string): boolean {
  const mine = myRegister(core);
  const theirs = id === core.me.id ? mine : heard.get(id)?.register;
  return theirs?.epoch === mine.epoch && theirs.writerId === mine.writerId && compareRosters(theirs.roster, mine.roster) === 0;
}

function beginTenure(core: CoreContext, sync: SyncState, roster: Roster): Tenure {
  const { primaryId } = core.me;
  const predecessorId = !core.isPrimary && core.progress().isConnected ? primaryId : '';
  if (!core.isPrimary) {
    core.log('notice', "Failover election won: I'm the new master.");
    const holding = parseHolding(roster.holding)!;
    core.state = withMarksAndMoves(core.state, holding);
    replacePrimary(core, sync.epoch, holding.ranges);
  }
  const myCopyId = sync.port.copyId();
  const replicas = roster.copies.filter((copyId) => copyId !== myCopyId && nameInCopyId(copyId) !== roster.primaryId);
  return { epoch: sync.epoch, predecessorId, copies: [myCopyId, ...replicas], committed: undefined, mayServe: false };
}

/** Others are told only what is committed (claims.ts), so they are told now. */
function noteCommitted(core: CoreContext, tenure: Tenure, roster: Roster): void {
  const former = tenure.committed;
  tenure.committed = roster;
  if (former?.holding !== roster.holding || former.configEpoch !== roster.configEpoch) broadcastPong(core);
}

/** Takes one step towards the voters of the cluster, provided that most of them can be reached. */
function nextKeepers(core: CoreContext, { keepers, version }: Roster): Roster['keepers'] {
  const voters = [...core.voters()].toSorted();
  if (keepers.length > 1) return keepers.slice(1);
  const isDue = version > 0 && core.hearsMajority && core.health().inMajority && String(keepers) !== String(voters);
  return isDue ? [...keepers, voters] : keepers;
}

/** Tells the register to the keepers and the members of the shard that have not confirmed it. A node that wants to lead and may not asks them all. */
function tell(core: CoreContext, sync: SyncState): void {
  const register = myRegister(core);
  const primary = core.state.nodes.get(core.me.primaryId);
  const isAsking = sync.epoch === 0n && (core.isPrimary || (primary !== undefined && hasFailed(primary) && !isInSync(core, sync)));
  if (sync.epoch === 0n && !isAsking) return;
  const { keepers, copies } = register.roster ?? firstRoster(core, sync);
  const named = new Set([...keepers.flat(), ...copies.map(nameInCopyId)]);
  const nowMs = core.uptimeMs();
  for (const { id, shardId } of core.members()) {
    if ((shardId !== sync.shardId && !named.has(id)) || (!isAsking && hasConfirmed(core, sync, id))) continue;
    const told = sync.told.get(id);
    if (told?.register === register && nowMs - told.atMs < tellAgainMs) continue;
    sync.told.set(id, { register, atMs: nowMs });
    sendStatement(core, core.peer(id).outLink, sync.shardId, true);
  }
}

function logLongWait(core: CoreContext, sync: SyncState): void {
  const reason = obstacleOf(core, sync);
  if (reason !== sync.waiting.reason) sync.waiting = { reason, sinceMs: core.uptimeMs() };
  if (reason === '' || core.uptimeMs() - sync.waiting.sinceMs < core.settings.nodeTimeoutMs) return;
  sync.waiting.sinceMs = Infinity;
  core.log('warning', reason);
}

/** Returns what keeps this node from leading or following; '' if nothing does. */
function obstacleOf(core: CoreContext, sync: SyncState): string {
  if (!core.isPrimary) {
    return isAsynchronous(core, core.me.primaryId) ? 'This replica has sync-replication yes, so it does not follow its primary until that has it too' : '';
  }
  const roster = myRegister(core).roster ?? firstRoster(core, sync);
  const { keepers } = roster;
  if (sync.epoch === 0n && !isInSync(core, sync)) {
    const choice = choiceAfterRestart(core, sync, roster);
    const hint = choice?.kind === 'waits' ? `. It waits for ${choice.names.join(' and ')}`
      : choice?.kind === 'lost' && choice.name !== '' ? `. The most data is left on ${choice.name}`
      : choice?.kind === 'foreign' ? `. The data on ${choice.name} is of another replica set` : '';
    return 'This primary has restarted and may lack acknowledged writes, and no replica has taken its place. Start it on its data if that is missing, ' +
      `or start its replicas. CLUSTER FAILOVER TAKEOVER on a replica goes on with the data there, and CLUSTER FORGET gives up one that is gone for good${hint}`;
  }
  const silent = [...new Set(keepers.flat())].filter((id) => !hasConfirmed(core, sync, id));
  return isConfirmed(core, sync, keepers) ? ''
    : `This primary waits for a majority to store who is in sync, and has no answer from ${silent.join(' ')}. For a node that is gone for good, send CLUSTER FORGET`;
}
