/**
 * The cluster's protocol as a state machine: messages, time and random numbers go in, a new state and outputs come out. It does
 * no I/O and reads no clock, so that a test can play any course of events.
 *
 * Each call of one of the methods below is a step. After it the caller first saves `state`, and only then carries out the outputs
 * in their order: a vote must be on disk before it leaves.
 */
import { assert } from '../../base/assert.ts';
import type { BusMessage, MessageKind } from '../bus/message.ts';
import { messageKinds } from '../bus/message.ts';
import type { AnnouncedAddress, NodeInfo } from '../node-info.ts';
import type { ClusterSettings } from '../settings.ts';
import { myself } from '../state.ts';
import type { ClusterState } from '../state.ts';
import { advance } from '../sync/leadership.ts';
import { settleAsynchronous } from '../sync/switching.ts';
import { blacklist } from './blacklist.ts';
import { electableReplicas } from './candidacy.ts';
import { broadcastPong, composeHeader } from './compose.ts';
import { CoreContext } from './context.ts';
import type { CoreParts } from './context.ts';
import { countReports } from './failure.ts';
import { beginHandshake } from './handshake.ts';
import { prepareTimeout } from './lease.ts';
import { beginFailover, notePaused } from './manual-failover.ts';
import type { FailoverKind } from './manual-failover.ts';
import { hearSetSlot, resetPrimaryMarks, settleMarks } from './open-slots.ts';
import type { CoreLink, Output } from './output.ts';
import { hurry } from './pace.ts';
import { asSeen, slowLinksOf } from './peer.ts';
import { receive } from './receive.ts';
import { updateServing } from './serving.ts';
import { obstacleToTaking } from './taking.ts';
import { begin, greet, lose, pingUnlessAnswered, tick } from './tick.ts';

export class ClusterCore {
  readonly #core: CoreContext;
  #formerTakenEpoch = 0n;

  constructor(parts: CoreParts, nowMs: number) {
    this.#core = new CoreContext(parts, nowMs);
    updateServing(this.#core);
  }

  get state(): ClusterState {
    return this.#core.state;
  }

  /** Whether this node does not serve yet although the cluster is well, because a wait is under way. */
  get isHeld(): boolean {
    return this.#core.isHeld;
  }

  /** The time from the last tick to the next. Any step may shorten it. */
  get tickDelayMs(): number {
    return this.#core.tickDelayMs;
  }

  takeOutputs(): Output[] {
    const { outputs } = this.#core;
    this.#core.outputs = [];
    return outputs;
  }

  // These methods are steps.

  /** Counts times from now on, since the start of the node may have taken long. */
  begin(nowMs: number): void {
    this.#step(nowMs, begin);
  }

  tick(nowMs: number): void {
    this.#step(nowMs, tick);
  }

  /** Adds a link that another node has opened, and returns its number. An ip is '' if the connection does not tell it. */
  accepted(nowMs: number, peerIp: string, localIp: string): number {
    this.#core.nowMs = nowMs;
    return this.#core.addLink(true, '', peerIp, localIp).id;
  }

  /** Called when a link that an output asked for is connected. */
  connected(nowMs: number, link: number): void {
    this.#step(nowMs, (core) => greet(core, link));
  }

  /** Called when a link has ended, or could not be opened. */
  closed(nowMs: number, link: number): void {
    this.#step(nowMs, (core) => lose(core, link));
  }

  receive(nowMs: number, link: number, message: BusMessage): void {
    const from = this.#core.links.get(link);
    if (from !== undefined) this.#step(nowMs, (core) => receive(core, from, message));
  }

  meet(nowMs: number, address: Omit<AnnouncedAddress, 'hostname'>): void {
    this.#step(nowMs, (core) => void beginHandshake(core, address, true));
  }

  pingUnlessAnswered(nowMs: number, id: string, sinceMs: number): boolean {
    let hasAnswered = false;
    this.#step(nowMs, (core) => { hasAnswered = pingUnlessAnswered(core, id, sinceMs); });
    return hasAnswered;
  }

  /** Makes this replica lead, as an operator wants. Returns the text of an error reply, or undefined. */
  failOver(nowMs: number, kind: FailoverKind): string | undefined {
    let refusal: string | undefined;
    this.#step(nowMs, (core) => { refusal = beginFailover(core, kind); });
    return refusal;
  }

  /** Called when no write is under way any more, as an output has asked for. */
  writesPaused(nowMs: number): void {
    this.#step(nowMs, notePaused);
  }

  /** Called when replication wants another roster. */
  reviseRoster(nowMs: number): void {
    this.#step(nowMs, ({ sync }) => { sync!.isDue = true; });
  }

  /** Keeps a node that is to be forgotten from being taken in again for a while. */
  blacklist(nowMs: number, id: string): void {
    this.#step(nowMs, (core) => blacklist(core, id));
  }

  /**
   * Forgets which nodes were to be forgotten. They belong to the former cluster of this node, and the next cluster would be told
   * to forget them too.
   */
  clearBlacklist(): void {
    this.#core.blacklist.clear();
  }

  /**
   * Takes over a state that an operator has changed. Other nodes are told at once of what concerns them, unless that `canWait`
   * for the next ping.
   */
  adopt(nowMs: number, state: ClusterState, canWait = false): void {
    const former = this.state;
    this.#step(nowMs, (core) => {
      core.state = state;
      this.#formerTakenEpoch = core.takenEpoch;
      if (myself(former).configEpoch !== core.me.configEpoch) core.takenEpoch = core.me.configEpoch;
      // Once such a slot has another owner, it no longer matters that the former owner did not claim it.
      for (const slot of core.unclaimed) if (state.owners.at(slot) !== former.owners.at(slot)) core.unclaimed.delete(slot);
      core.syncPeers();
      if (!canWait && isNewsOfMine(former, state)) broadcastPong(core);
    });
  }

  /** Returns to the state before the last `adopt`. Nobody may have heard of that one, since the epoch can fall. */
  revert(nowMs: number, state: ClusterState): void {
    this.#core.state = state;
    this.#step(nowMs, (core) => { core.takenEpoch = this.#formerTakenEpoch; });
  }

  configure(nowMs: number, settings: ClusterSettings): void {
    this.#step(nowMs, (core) => {
      prepareTimeout(core, settings.nodeTimeoutMs);
      core.settings = settings;
      hurry(core);
    });
  }

  /** Sends a message to every member, or every one of this node's shard, which hands it to its clients. No state changes. */
  publish(nowMs: number, channel: Uint8Array, message: Uint8Array, isSharded: boolean): void {
    const kind = isSharded ? 'publishshard' : 'publish';
    const core = this.#core;
    core.nowMs = nowMs;
    const light: BusMessage = { kind, channel, message };
    let full: BusMessage | undefined;
    for (const node of core.members()) {
      if (isSharded && !isOfMyShard(core.me, node)) continue;
      const { outLink, takesLightHeader } = core.peer(node.id);
      core.send(outLink, takesLightHeader ? light : (full ??= { kind, header: composeHeader(core), channel, message }));
    }
  }

  // These methods take what a replica hears from its primary. They leave the state as it is.

  hearSetSlot(args: readonly string[]): void {
    hearSetSlot(this.#core, args);
  }

  resetPrimaryMarks(text: string): void {
    resetPrimaryMarks(this.#core, text);
  }

  // These methods show the state.

  /** Returns what speaks against taking slots that another node hands over whole, or undefined. */
  obstacleToTaking(nowMs: number, sourceEpoch: bigint): string | undefined {
    this.#core.nowMs = nowMs;
    return obstacleToTaking(this.#core, sourceEpoch);
  }

  electableReplicas(nowMs: number, primaryId: string, linkedIds: readonly string[]): NodeInfo[] {
    this.#core.nowMs = nowMs;
    return electableReplicas(this.#core, primaryId, linkedIds);
  }

  /** Returns the state together with times, offsets and links, which are seen but not kept. */
  seen(): ClusterState {
    return asSeen(this.state, this.#core.peers, this.#core.progress().offset);
  }

  /** Whether a node is a Redis: one that has been heard, and cannot read what Valkey and this program can. */
  isRedis(id: string): boolean {
    const peer = this.#core.peers.get(id);
    return peer !== undefined && peer.dataReceivedMs > 0 && !peer.takesLightHeader;
  }

  /** Returns how many primaries say that a member has failed. */
  failureReports(nowMs: number, id: string): number {
    this.#core.nowMs = nowMs;
    const peer = this.#core.peers.get(id);
    return peer === undefined ? 0 : countReports(this.#core, peer);
  }

  link(id: number): Readonly<CoreLink> | undefined {
    return this.#core.links.get(id);
  }

  /** Returns the links of members that have said who they are: for each member first the link to it, then the one from it. */
  memberLinks(): Readonly<CoreLink>[] {
    return [...this.#core.peers.values()].flatMap(({ outLink, inLink }) =>
      [outLink, inLink].flatMap((id) => this.#core.links.get(id) ?? []));
  }

  slowLinksMs(): Map<string, number> {
    return slowLinksOf(this.#core.peers);
  }

  sentByType(): Map<MessageKind, number> {
    return counted(this.#core.sent);
  }

  receivedByType(): Map<MessageKind, number> {
    return counted(this.#core.received);
  }

  #step(nowMs: number, change: (core: CoreContext) => void): void {
    this.#core.nowMs = nowMs;
    const { state, sync } = this.#core;
    try {
      change(this.#core);
    } finally {
      // The node goes on after an internal error in a command, so each member must have its peer then too.
      this.#core.syncPeers();
    }
    if (sync === undefined && state !== this.#core.state) settleMarks(this.#core);
    if (sync === undefined) settleAsynchronous(this.#core);
    else if (sync.isDue || state !== this.#core.state) advance(this.#core, sync);
    updateServing(this.#core);
    if (state !== this.#core.state || this.#core.manual !== undefined || this.#core.isHeld) hurry(this.#core);
    assert(this.state.currentEpoch >= state.currentEpoch || this.state.myId !== state.myId, 'the current epoch falls only at a hard reset');
  }
}

/** Returns the counts of those types that have occurred. */
function counted(counts: readonly number[]): Map<MessageKind, number> {
  return new Map(messageKinds.flatMap((kind, i) => (counts[i] === 0 ? [] : [[kind, counts[i]!] as const])));
}

function isNewsOfMine(former: ClusterState, state: ClusterState): boolean {
  if (former.myId !== state.myId) return false;
  const isSameEpoch = myself(former).configEpoch === myself(state).configEpoch;
  const hasNewPrimary = myself(former).primaryId !== myself(state).primaryId;
  return !isSameEpoch || hasNewPrimary || Buffer.compare(former.owners.slotsOf(former.myId), state.owners.slotsOf(state.myId)) !== 0;
}

/** Whether a node has the same primary, or the same shard id, which Redis 7.0 does not tell. */
function isOfMyShard(me: NodeInfo, { id, primaryId, shardId }: NodeInfo): boolean {
  const leaderId = me.primaryId === '' ? me.id : me.primaryId;
  return id === leaderId || primaryId === leaderId || shardId === me.shardId;
}
