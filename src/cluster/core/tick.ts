/**
 * What the node does at each tick (pace.ts): it opens links to members that have none, pings some node, and suspects nodes that have
 * been silent for too long. Each node is pinged at least once in half a node timeout. After that replicas look after their
 * primaries.
 *
 * A tick that comes late tells that this process did not run, and that messages which others have sent meanwhile are still to be
 * read. So nobody is blamed for that time.
 */
import { NodeFlag } from '../node-info.ts';
import type { NodeInfo } from '../node-info.ts';
import { nodeOf } from '../state.ts';
import { tidyRegisters } from '../sync/keeper.ts';
import { primaryPingTime, watchPrimaries } from './alarm.ts';
import { dropOld } from './blacklist.ts';
import { stand } from './candidacy.ts';
import { sendPing } from './compose.ts';
import type { CoreContext } from './context.ts';
import { failIfAgreed, failReplaced } from './failure.ts';
import { dropHandshake, handshakeTimeoutMs } from './handshake.ts';
import { hearsMajority } from './lease.ts';
import { advanceFailover } from './manual-failover.ts';
import { delayNextDial, openLink } from './open-link.ts';
import { followSuccessor } from './ownership.ts';
import { hurry, planTick, tickMs } from './pace.ts';
import { migrateIfMissed } from './replica-migration.ts';
import { countWitness } from './witness.ts';

/** The number of nodes chosen at random, of which the one with the oldest pong is pinged. */
const sampleSize = 5;
const toldAtOnceMax = 8;
/** By how much a tick may be late before that counts as a delay of this process. */
const lateMs = 100;
const earlyMs = 10;
/** A delay is logged if it is longer than this part of the node timeout. */
const tellingPart = 0.5;
/** After so many node timeouts without an address, a node has failed even if no majority says so. */
const replacedTime = 2;

/**
 * Counts times from now on. Nodes to which a ping was unanswered according to nodes.conf are not blamed for the time that the
 * start has taken.
 */
export function begin(core: CoreContext): void {
  core.startedMs = core.nowMs;
  for (const peer of core.peers.values()) {
    if (peer.pingSentMs !== 0) peer.pingSentMs = core.nowMs;
    peer.heardAtUptimeMs = -Infinity;
  }
}

export function tick(core: CoreContext): void {
  const isLate = excuseOwnDelay(core);
  countWitness(core);
  core.hearsMajority = hearsMajority(core);
  dropOld(core);
  if (!isLate) dropLateHandshakes(core);
  for (const node of core.state.nodes.values()) openLink(core, node);
  pingByChance(core);
  for (const node of core.members()) {
    if ((node.flags & NodeFlag.noAddress) === 0) watch(core, node.id);
    else watchReplaced(core, node.id);
  }
  if (!core.hearsMajority && !isLate) suspectUnheard(core);
  watchPrimaries(core);
  advanceFailover(core);
  stand(core);
  followSuccessor(core);
  migrateIfMissed(core);
  tidyRegisters(core);
  if (core.sync !== undefined) core.sync.isDue = true;
  planTick(core);
  core.plannedDelayMs = core.tickDelayMs;
}

/** Sends the first message over a link that is connected now. A ping that was already waiting for its pong keeps its time. */
export function greet(core: CoreContext, linkId: number): void {
  const link = core.links.get(linkId);
  if (link === undefined) return;
  link.isConnected = true;
  const peer = core.peer(link.nodeId);
  const waitingSinceMs = peer.pingSentMs;
  sendPing(core, linkId, peer.needsMeet ? 'meet' : 'ping');
  if (waitingSinceMs !== 0) peer.pingSentMs = waitingSinceMs;
}

/** Returns whether a member has answered a ping that was sent after `sinceMs`. If not, one is under way afterwards. */
export function pingUnlessAnswered(core: CoreContext, id: string, sinceMs: number): boolean {
  const peer = core.peers.get(id);
  if (peer === undefined) return false;
  if (peer.answeredPingMs > sinceMs) return true;
  if (peer.pingSentMs === 0) sendPing(core, peer.outLink, 'ping');
  return false;
}

/** Forgets a link that has ended. A node that cannot even be connected to counts as pinged. */
export function lose(core: CoreContext, linkId: number): void {
  const link = core.links.get(linkId);
  if (link === undefined) return;
  const peer = core.peers.get(link.nodeId);
  core.dropLink(linkId);
  if (link.isInbound || peer === undefined) return;
  delayNextDial(core, peer);
  if (link.isConnected) hurry(core);
  if (!link.isConnected && peer.pingSentMs === 0) peer.pingSentMs = core.nowMs;
}

/** Returns whether this process did not run for a while, and forgives the others that time. */
function excuseOwnDelay(core: CoreContext): boolean {
  const delayMs = core.tickedMs === 0 ? 0 : core.nowMs - core.tickedMs - core.plannedDelayMs;
  core.tickedMs = core.nowMs;
  if (delayMs <= lateMs) return false;
  for (const peer of core.peers.values()) if (peer.pingSentMs !== 0) peer.pingSentMs = Math.min(core.nowMs, peer.pingSentMs + delayMs);
  if (delayMs > core.settings.nodeTimeoutMs * tellingPart) core.log('warning', `This node did not run for ${Math.round(delayMs)} ms. Other nodes are not suspected for their silence in that time`);
  return true;
}

function dropLateHandshakes(core: CoreContext): void {
  for (const { id, flags } of core.state.nodes.values()) {
    const isLate = (flags & NodeFlag.handshake) !== 0 && core.nowMs - core.peer(id).knownSinceMs > handshakeTimeoutMs(core);
    if (isLate) dropHandshake(core, id);
  }
}

function pingByChance(core: CoreContext): void {
  // A tick may come a little early, and the next one only after a whole interval.
  if (core.nowMs - core.lastRandomPingMs < core.settings.pingIntervalMs - earlyMs) return;
  core.lastRandomPingMs = core.nowMs;
  const members = core.members();
  let oldest: NodeInfo | undefined;
  for (let i = 0; i < sampleSize && members.length > 0; i++) {
    const node = members[core.random.below(members.length)]!;
    const { outLink, pingSentMs, pongReceivedMs } = core.peer(node.id);
    if (outLink === 0 || pingSentMs !== 0) continue;
    if (oldest === undefined || pongReceivedMs < core.peer(oldest.id).pongReceivedMs) oldest = node;
  }
  if (oldest !== undefined) sendPing(core, core.peer(oldest.id).outLink, 'ping');
}

/** A node without an address counts as pinged, like one that cannot be connected to. */
function watchReplaced(core: CoreContext, id: string): void {
  const peer = core.peer(id);
  peer.pingSentMs ||= core.nowMs;
  // Bug switch replaced-node-never-fails: skip.
  suspectIfSilent(core, id);
  // The others can tell a new address only while they are heard.
  peer.noAddressTicks = core.hearsMajority ? peer.noAddressTicks + 1 : 0;
  if (peer.noAddressTicks * tickMs > core.settings.nodeTimeoutMs * replacedTime) failReplaced(core, id);
}

function watch(core: CoreContext, id: string): void {
  const peer = core.peer(id);
  peer.noAddressTicks = 0;
  const { nodeTimeoutMs } = core.settings;
  const link = core.links.get(peer.outLink);
  const sinceMs = (fromMs: number): number => core.nowMs - fromMs;
  const isStuck = link !== undefined && sinceMs(link.createdMs) > nodeTimeoutMs && peer.pingSentMs !== 0 &&
    sinceMs(peer.pingSentMs) > nodeTimeoutMs / 2 && sinceMs(peer.dataReceivedMs) > nodeTimeoutMs / 2;
  if (isStuck) core.closeLink(link.id);
  // Gossip advances the time of the last pong, but only a voter's own messages renew the lease (lease.ts).
  const unheardMs = core.voters().has(id) ? core.uptimeMs() - peer.heardAtUptimeMs : 0;
  const isPingDue = Math.max(sinceMs(peer.pongReceivedMs), unheardMs) > nodeTimeoutMs / 2 ||
    (id === core.me.primaryId && unheardMs > nodeTimeoutMs * primaryPingTime);
  if (peer.outLink !== 0 && peer.pingSentMs === 0 && isPingDue) sendPing(core, peer.outLink, 'ping');
  suspectIfSilent(core, id);
}

function suspectIfSilent(core: CoreContext, id: string): void {
  const { pingSentMs, dataReceivedMs } = core.peer(id);
  const silentMs = core.nowMs - Math.max(pingSentMs, dataReceivedMs);
  if (pingSentMs !== 0 && silentMs > core.settings.nodeTimeoutMs) suspect(core, id);
}

/**
 * Suspects all voters that have not been heard for the node timeout, including those whose ping is younger. Called when most
 * voters are silent: this node has stopped serving, and so shows why. A node that it has not heard since its start gets its
 * full time.
 */
function suspectUnheard(core: CoreContext): void {
  const sinceMs = core.uptimeMs() - core.settings.nodeTimeoutMs;
  for (const node of core.members()) {
    const { pingSentMs, heardAtUptimeMs } = core.peer(node.id);
    if (core.isVoter(node) && pingSentMs !== 0 && heardAtUptimeMs > -Infinity && heardAtUptimeMs < sinceMs) suspect(core, node.id);
  }
}

function suspect(core: CoreContext, id: string): void {
  const node = nodeOf(core.state, id);
  if ((node.flags & (NodeFlag.maybeFailed | NodeFlag.failed)) !== 0) return;
  core.log('debug', `*** NODE ${id} possibly failing`);
  core.setFlags(node, NodeFlag.maybeFailed, 0);
  failIfAgreed(core, id);
  if (core.isVoter(core.me)) tellVoters(core);
}

/**
 * Tells some voters about suspects at once, so that they need not wait for the next ping. All nodes tell the same ones, so one of
 * these soon knows of a majority.
 */
function tellVoters(core: CoreContext): void {
  const voters = core.members().filter((node) => core.isVoter(node) && (node.flags & (NodeFlag.maybeFailed | NodeFlag.failed)) === 0);
  for (const id of voters.map((node) => node.id).toSorted().slice(0, toldAtOnceMax)) sendPing(core, core.peer(id).outLink, 'pong');
}
