/** Composes the messages that this node sends: the header with its own configuration, and the gossip about others. */
import { LIGHT_HEADER_FLAG, MessageFlag } from '../bus/message.ts';
import type { GossipEntry, MessageHeader, PingExtensions, PingMessage, UpdateMessage } from '../bus/message.ts';
import { NodeFlag, WITNESS_FLAGS, hasFailed } from '../node-info.ts';
import type { AnnouncedAddress, NodeInfo } from '../node-info.ts';
import { rangesInMoves } from '../migration/moves.ts';
import { withoutSlots } from '../slot-bitmap.ts';
import { nodeOf } from '../state.ts';
import type { ClusterState } from '../state.ts';
import { committedPart, syncFlags } from '../sync/claims.ts';
import type { Claim } from '../sync/claims.ts';
import type { CoreContext } from './context.ts';
import type { Peer } from './peer.ts';

/** The flags of a node that others are told. */
const toldFlags = NodeFlag.primary | NodeFlag.replica | NodeFlag.maybeFailed | NodeFlag.failed | NodeFlag.noAddress | NodeFlag.noFailover;
const gossipCountMin = 3;
/** The number of random draws for each node that is to be found. After that, fewer nodes have to do. */
const drawsPerEntry = 3;
/**
 * The number of times that a node is told our shard id if it never tells its own. Redis 7.0 does not know the extension and logs
 * a warning each time.
 */
const shardIdTrialsMax = 3;

export function composeHeader(core: CoreContext, messageFlags = 0): MessageHeader {
  const { state, me, settings } = core;
  const primary = state.nodes.get(me.primaryId) ?? me;
  return {
    sender: me.id,
    currentEpoch: state.currentEpoch,
    ...toldClaim(core, primary, claimedSlots(state, primary.id)),
    replicationOffset: BigInt(core.progress().offset),
    primaryId: me.primaryId,
    announcedIp: settings.address.ip,
    ...portsOf(core, me),
    flags: (me.flags & (toldFlags | NodeFlag.myself)) | LIGHT_HEADER_FLAG,
    clusterIsUp: core.isUp,
    messageFlags: messageFlags | MessageFlag.extensions | (core.manual?.isPaused === true ? MessageFlag.paused : 0) | (me.flags & WITNESS_FLAGS) | syncFlags(core),
  };
}

function toldClaim(core: CoreContext, { id, configEpoch }: NodeInfo, slots: Uint8Array): Claim {
  return id === core.state.myId ? committedPart(core, { configEpoch, slots }) : { configEpoch, slots };
}

/**
 * Returns the slots that this node claims. Slots that were granted to another node are not among them, since they may already be
 * that node's.
 */
function claimedSlots(state: ClusterState, id: string): Uint8Array {
  const slots = state.owners.slotsOf(id);
  const granted = rangesInMoves(state, 'granted');
  return granted.length === 0 ? slots : withoutSlots(slots, granted);
}

/** Sends a ping, pong or meet over a link, whoever is at its end. */
export function sendPing(core: CoreContext, linkId: number, kind: PingMessage['kind'], messageFlags = 0): void {
  const link = core.links.get(linkId);
  if (link === undefined) return;
  const peer = core.peers.get(link.nodeId);
  if (kind === 'ping' && !link.isInbound && peer !== undefined) peer.pingSentMs = core.nowMs;
  if (!link.isConnected) return;
  const gossip = composeGossip(core, link.nodeId, (messageFlags & MessageFlag.alarm) !== 0);
  core.send(linkId, { kind, header: composeHeader(core, messageFlags), gossip, extensions: composeExtensions(core, peer) });
}

/** Sends a pong to every member, to tell them at once of a change of our configuration. */
export function broadcastPong(core: CoreContext, messageFlags = 0): void {
  for (const { id } of core.members()) sendPing(core, core.peer(id).outLink, 'pong', messageFlags);
}

export function broadcastFail(core: CoreContext, nodeId: string): void {
  const header = composeHeader(core);
  for (const { id } of core.members()) core.send(core.peer(id).outLink, { kind: 'fail', header, nodeId });
}

/** Tells the node at the end of a link what `node` owns. */
export function sendUpdate(core: CoreContext, linkId: number, node: NodeInfo): void {
  const message: UpdateMessage = {
    kind: 'update', header: composeHeader(core), nodeId: node.id, ...toldClaim(core, node, core.state.owners.slotsOf(node.id)),
  };
  core.send(linkId, message);
}

function composeExtensions({ me, blacklist, nowMs }: CoreContext, peer: Peer | undefined): PingExtensions {
  if (peer?.takesExtensions !== true) return me.hostname === '' ? {} : { hostname: me.hostname };
  const tellsShard = peer.tellsShardId || peer.shardIdTrials++ < shardIdTrialsMax;
  const forgotten = forgottenNodes(blacklist, nowMs);
  return {
    ...(me.hostname === '' ? {} : { hostname: me.hostname }),
    ...(forgotten.length === 0 || !peer.tellsShardId ? {} : { forgotten }),
    ...(tellsShard && me.humanName !== '' ? { humanName: me.humanName } : {}),
    ...(tellsShard ? { shardId: me.shardId } : {}),
    // Only Valkey and this program read light headers, and all versions that do so know these extensions.
    ...(peer.takesLightHeader ? clientAddress(me) : {}),
  };
}

function clientAddress(me: NodeInfo): PingExtensions {
  return {
    ...(me.clientIpv4 === '' ? {} : { clientIpv4: me.clientIpv4 }),
    ...(me.clientIpv6 === '' ? {} : { clientIpv6: me.clientIpv6 }),
    ...(me.clientTcpPort === 0 ? {} : { clientTcpPort: me.clientTcpPort }),
    ...(me.clientTlsPort === 0 ? {} : { clientTlsPort: me.clientTlsPort }),
  };
}

/**
 * Lists the forgotten nodes with the whole seconds that are left, rounded down. If nodes told each other more, they would keep a
 * node out for ever.
 */
function forgottenNodes(blacklist: ReadonlyMap<string, number>, nowMs: number): { readonly nodeId: string; readonly ttlSeconds: bigint }[] {
  return [...blacklist].filter(([, untilMs]) => untilMs - nowMs >= 1000)
    .map(([nodeId, untilMs]) => ({ nodeId, ttlSeconds: BigInt(Math.floor((untilMs - nowMs) / 1000)) }));
}

/**
 * Chooses the nodes that a ping tells about: some at random, and all that may have failed. The receiver, this node and nodes that
 * are no members are never among them. An alarm also names all whose pongs are missed.
 */
function composeGossip(core: CoreContext, receiver: string, isAlarm: boolean): GossipEntry[] {
  const { random, settings, state } = core;
  const others = core.members().filter(({ id }) => id !== receiver);
  const isUrgent = (node: NodeInfo): boolean =>
    isSuspect(node) || (isAlarm && core.peer(node.id).isMissed && !hasFailed(node));
  const suspects = others.filter(isUrgent);
  const candidates = others.filter((node) => !isUrgent(node) && isWorthTelling(core, node));
  const wanted = Math.min(candidates.length, Math.max(gossipCountMin, Math.floor((state.nodes.size * settings.gossipPercent) / 100)));
  const chosen = new Set<NodeInfo>();
  if (wanted === candidates.length) candidates.forEach((node) => chosen.add(node));
  for (let draws = wanted * drawsPerEntry; draws > 0 && chosen.size < wanted; draws--) chosen.add(candidates[random.below(candidates.length)]!);
  return [...chosen, ...suspects].map((node) => gossipEntry(core, node));
}

function isSuspect({ flags }: NodeInfo): boolean {
  return (flags & NodeFlag.maybeFailed) !== 0;
}

function isWorthTelling(core: CoreContext, { id, flags }: NodeInfo): boolean {
  if ((flags & (NodeFlag.noAddress | NodeFlag.failed)) === NodeFlag.noAddress) return false;
  return core.peer(id).outLink !== 0 || core.ownsSlots(id);
}

function gossipEntry(core: CoreContext, node: NodeInfo): GossipEntry {
  const peer = core.peer(node.id);
  return {
    nodeId: node.id,
    pingSentSeconds: Math.floor(peer.pingSentMs / 1000),
    pongReceivedSeconds: Math.floor(peer.pongReceivedMs / 1000),
    ip: node.ip,
    ...portsOf(core, node),
    flags: nodeOf(core.state, node.id).flags & toldFlags,
  };
}

function portsOf({ settings }: CoreContext, { port, tlsPort, busPort }: NodeInfo): Pick<GossipEntry, 'port' | 'otherPort' | 'busPort'> {
  return settings.overTls ? { port: tlsPort, otherPort: port, busPort } : { port, otherPort: tlsPort, busPort };
}

/** Returns the client ports that a header or a gossip entry names. */
export function namedPorts(core: CoreContext, named: Pick<GossipEntry, 'port' | 'otherPort' | 'busPort'>): Omit<AnnouncedAddress, 'ip' | 'hostname'> {
  const { port, otherPort, busPort } = named;
  return core.settings.overTls ? { tlsPort: port, port: otherPort, busPort } : { port, tlsPort: otherPort, busPort };
}
