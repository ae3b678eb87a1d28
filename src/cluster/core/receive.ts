/** Handles one message of a link: finds out who has sent it, and makes the changes that follow from it. */
import { LIGHT_HEADER_FLAG, MessageFlag } from '../bus/message.ts';
import type { BusMessage, MessageHeader, PingMessage, PublishMessage, UpdateMessage } from '../bus/message.ts';
import { asPrimary, asReplica, withoutSlotsOf } from '../member-operations.ts';
import { NodeFlag, hasFailed, isPrimary, isReplica } from '../node-info.ts';
import type { NodeInfo } from '../node-info.ts';
import { sameSlots } from '../slot-bitmap.ts';
import { memberOf, nodeOf, withNode } from '../state.ts';
import { takeStatement } from '../sync/keeper.ts';
import { dropIfAsynchronous } from '../sync/switching.ts';
import { takeAlarm } from './alarm.ts';
import { stand, takeVote } from './candidacy.ts';
import { learnMyIp, updateAddress } from './address.ts';
import { sendPing } from './compose.ts';
import type { CoreContext } from './context.ts';
import { forgiveIfDue, markFailed } from './failure.ts';
import { takeExtensions, takeGossip } from './gossip.ts';
import { checkWhoAnswers, handshakeTimeoutMs, takeMeet } from './handshake.ts';
import { noteHeard } from './lease.ts';
import { noteEndOffset, takeFailoverRequest } from './manual-failover.ts';
import type { CoreLink } from './output.ts';
import { correctClaim, disownReplicas, follow, resolveCollision, takeClaim } from './ownership.ts';
import { voteIfDue } from './vote.ts';
import { answerToWitness, noteWitnessFlags } from './witness.ts';
import { noteRoundTrip } from './peer.ts';

export function receive(core: CoreContext, link: CoreLink, message: BusMessage): void {
  core.count(core.received, message.kind);
  const { header } = message;
  if (header === undefined) {
    receiveLight(core, link, message as PublishMessage);
    return;
  }
  link.saidId = header.sender;
  const { nodes } = core.state;
  const senderId = identify(core, link, header);
  if (senderId !== undefined) {
    noteSender(core, senderId, header);
    noteEndOffset(core, nodeOf(core.state, senderId), header);
  }
  if (isPing(message)) receivePing(core, link, message, senderId);
  else if (senderId === undefined) core.log('verbose', `Ignoring a ${message.kind} message from unknown node ${header.sender}`);
  else if (message.kind === 'module') takeStatement(core, link.id, message);
  else receiveFromMember(core, senderId, message, header);
  // A failure begins a candidacy, and another replica's victory may make it this one's turn.
  if (core.state.nodes !== nodes) stand(core);
}

function isPing(message: BusMessage): message is PingMessage {
  return message.kind === 'ping' || message.kind === 'pong' || message.kind === 'meet';
}

/**
 * Returns the known sender of a message, and ties the link to it from now on. A message that claims to be from this node itself
 * has no sender.
 */
function identify(core: CoreContext, link: CoreLink, { sender }: MessageHeader): string | undefined {
  const node = core.state.nodes.get(sender);
  if (node === undefined || sender === core.state.myId || (node.flags & NodeFlag.handshake) !== 0) return undefined;
  if (!link.isInbound || link.nodeId === sender) return sender;
  const former = core.peers.get(link.nodeId);
  if (former?.inLink === link.id) former.inLink = 0;
  const peer = core.peer(sender);
  if (peer.inLink !== link.id) core.closeLink(peer.inLink);
  peer.inLink = link.id;
  link.nodeId = sender;
  return sender;
}

/** Notes what every header tells: that the sender is alive, what it understands, and its epochs. */
function noteSender(core: CoreContext, id: string, header: MessageHeader): void {
  const peer = core.peer(id);
  noteHeard(core, peer);
  if ((header.messageFlags & MessageFlag.extensions) !== 0) peer.takesExtensions = true;
  peer.takesLightHeader = (header.flags & LIGHT_HEADER_FLAG) !== 0;
  peer.replicationOffset = header.replicationOffset;
  if (header.primaryId === '') peer.chosenMs = 0;
  else if ((header.messageFlags & MessageFlag.forceAck) !== 0) peer.chosenMs = core.nowMs;
  noteWitnessFlags(core, id, header);
  takeEpoch(core, header.currentEpoch);
  takeEpoch(core, header.configEpoch);
  const isNewer = header.primaryId === '' && header.configEpoch > nodeOf(core.state, id).configEpoch;
  if (isNewer) core.change(id, { configEpoch: header.configEpoch });
}

/** Raises the current epoch if a header knows a greater one, so that no config epoch is ever beyond it. */
function takeEpoch(core: CoreContext, epoch: bigint): void {
  if (epoch > core.state.currentEpoch) core.state = { ...core.state, currentEpoch: epoch };
}

function receivePing(core: CoreContext, link: CoreLink, message: PingMessage, knownId: string | undefined): void {
  const { kind, header } = message;
  if (kind !== 'pong') {
    learnMyIp(core, link, kind === 'meet');
    if (kind === 'meet') receiveMeet(core, link, header, knownId);
    sendPing(core, link.id, 'pong', answerToWitness(core, header) | MessageFlag.takesTurns);
  }
  if (!link.isInbound && !checkWhoAnswers(core, link, header)) return;
  const senderId = knownId ?? identify(core, link, header);
  if (senderId === undefined) return;
  if (knownId === undefined) noteSender(core, senderId, header);
  const sender = nodeOf(core.state, senderId);
  core.setFlags(sender, header.flags & NodeFlag.noFailover, NodeFlag.noFailover & ~header.flags);
  if (kind === 'ping') updateAddress(core, nodeOf(core.state, senderId), link, header);
  if (kind === 'pong' && !link.isInbound) takePong(core, senderId, header);
  // No node has a config epoch beyond the current epoch that it knows. So this message was sent before something that others have
  // already told about its sender.
  if (header.currentEpoch < nodeOf(core.state, senderId).configEpoch) return;
  dropIfAsynchronous(core, header);
  takeRole(core, senderId, header);
  followToTheTop(core);
  takeSlots(core, senderId, header, isPrimary(sender));
  takeGossip(core, nodeOf(core.state, senderId), message.gossip);
  takeAlarm(core, message);
  takeExtensions(core, senderId, message);
}

/** Handles a meet. If we know the sender, it does not know us, so it gets a new link with a ping on it. */
function receiveMeet(core: CoreContext, link: CoreLink, header: MessageHeader, knownId: string | undefined): void {
  if (knownId === undefined) {
    if (header.sender !== core.state.myId) takeMeet(core, link, header);
    return;
  }
  const peer = core.peer(knownId);
  if (core.nowMs - peer.knownSinceMs > handshakeTimeoutMs(core)) core.closeLink(peer.outLink);
}

function takePong(core: CoreContext, id: string, { messageFlags }: MessageHeader): void {
  const peer = core.peer(id);
  peer.pongFlags = messageFlags;
  peer.pongReceivedMs = core.nowMs;
  noteRoundTrip(peer, core.nowMs);
  peer.answeredPingMs = peer.pingSentMs || peer.answeredPingMs;
  peer.pingSentMs = 0;
  peer.isMissed = false;
  const node = nodeOf(core.state, id);
  if ((node.flags & NodeFlag.maybeFailed) !== 0) core.setFlags(node, 0, NodeFlag.maybeFailed);
  else forgiveIfDue(core, id);
}

function takeRole(core: CoreContext, id: string, header: MessageHeader): void {
  if (header.primaryId === '') {
    if (!isPrimary(nodeOf(core.state, id))) core.peer(id).hasHadReplicas = true;
    core.state = asPrimary(core.state, id);
    return;
  }
  const sender = nodeOf(core.state, id);
  // No node can replicate itself.
  const primary = header.primaryId === id ? undefined : memberOf(core.state, header.primaryId);
  if (isPrimary(sender)) stepDown(core, sender, primary, header);
  core.state = asReplica(core.state, id, primary?.id ?? nodeOf(core.state, id).primaryId);
}

/**
 * Notes that a primary has become a replica. If the new primary is of the same shard, the slots stay where they are until it
 * claims them.
 */
function stepDown(core: CoreContext, sender: NodeInfo, primary: NodeInfo | undefined, { configEpoch }: MessageHeader): void {
  const isFailover = primary !== undefined && primary.shardId !== '' && primary.shardId === sender.shardId;
  if (!isFailover) {
    core.state = withoutSlotsOf(core.state, sender.id);
    return;
  }
  // This node alone decides its own role, and epochs never go back.
  if (sender.configEpoch > configEpoch || primary.id === core.state.myId || primary.configEpoch > configEpoch) return;
  core.state = withNode(asPrimary(core.state, primary.id), primary.id, { configEpoch });
  core.log('notice', `A failover occurred: node ${sender.id} failed over to node ${primary.id} with a config epoch of ${configEpoch}`);
}

/** Follows the primary of this replica's primary, if that has become a replica itself. */
function followToTheTop(core: CoreContext): void {
  const above = core.state.nodes.get(core.me.primaryId)?.primaryId ?? '';
  if (above !== '' && above !== core.state.myId) follow(core, above);
}

/**
 * Takes in the slots in a header. A replica tells which slots it thinks its primary has. That is no claim, but the replica is
 * corrected like a claimant if it is out of date.
 */
function takeSlots(core: CoreContext, id: string, header: MessageHeader, wasPrimary: boolean): void {
  const { primaryId } = nodeOf(core.state, id);
  const isClaim = header.primaryId === '';
  if (!isClaim && primaryId === '') return;
  // A primary with synchronous replication claims nothing after its start, until it has been confirmed.
  const mayClaimAgain = (header.messageFlags & MessageFlag.syncReplication) !== 0 && core.unclaimed.size > 0;
  if ((isClaim && (!wasPrimary || mayClaimAgain)) || !sameSlots(core.state.owners.slotsOf(isClaim ? id : primaryId), header.slots)) {
    if (isClaim) takeClaim(core, nodeOf(core.state, id), header, !wasPrimary, header);
    correctClaim(core, nodeOf(core.state, id), header.configEpoch, header.slots);
  }
  if (!isClaim) return;
  disownReplicas(core, id);
  resolveCollision(core, nodeOf(core.state, id), header);
}

function receiveFromMember(core: CoreContext, senderId: string, message: Exclude<BusMessage, PingMessage>, header: MessageHeader): void {
  switch (message.kind) {
    case 'fail':
      takeFail(core, senderId, message.nodeId);
      break;
    case 'update':
      takeUpdate(core, message);
      break;
    case 'auth-req':
      core.peer(senderId).askedMs = core.nowMs;
      core.peer(senderId).askedAboutId = header.primaryId;
      voteIfDue(core, nodeOf(core.state, senderId), header);
      break;
    case 'auth-ack':
      takeVote(core, nodeOf(core.state, senderId), header);
      break;
    case 'mfstart':
      takeFailoverRequest(core, nodeOf(core.state, senderId));
      break;
    case 'publish':
    case 'publishshard':
      passOn(core, message);
      break;
    default:
  }
}

function takeFail(core: CoreContext, senderId: string, failingId: string): void {
  const failing = memberOf(core.state, failingId);
  if (failing === undefined || failingId === core.state.myId || hasFailed(failing)) return;
  core.log('notice', `FAIL message received from ${senderId} about ${failingId}`);
  markFailed(core, failing);
}

function takeUpdate(core: CoreContext, { nodeId, configEpoch, slots }: UpdateMessage): void {
  const node = memberOf(core.state, nodeId);
  if (node === undefined || nodeId === core.state.myId || node.configEpoch >= configEpoch) return;
  takeEpoch(core, configEpoch);
  core.state = withNode(asPrimary(core.state, nodeId), nodeId, { configEpoch });
  takeClaim(core, nodeOf(core.state, nodeId), { configEpoch, slots }, isReplica(node));
}

/**
 * Handles a message with the light header. Its sender has said on the same link who it is, maybe at a time when it was not known
 * here yet.
 */
function receiveLight(core: CoreContext, link: CoreLink, message: PublishMessage): void {
  if (link.saidId === '') {
    core.log('notice', `Closing link for node that sent a lightweight message of type ${message.kind} as its first message on the link`);
    core.closeLink(link.id);
    return;
  }
  const sender = core.peers.get(link.saidId);
  if (sender === undefined || (nodeOf(core.state, sender.id).flags & NodeFlag.handshake) !== 0) return;
  noteHeard(core, sender);
  passOn(core, message);
}

function passOn(core: CoreContext, { kind, channel, message }: PublishMessage): void {
  core.outputs.push({ do: 'publish', channel, message, isSharded: kind === 'publishshard' });
}
