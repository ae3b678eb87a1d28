/**
 * What all parts of the core work on within one step: the state so far, peers, links, counters, and the outputs collected so far.
 * The parts are functions over it, with one file for each subject.
 */
import type { Random } from '../../base/random.ts';
import { assert } from '../../base/assert.ts';
import { messageKinds } from '../bus/message.ts';
import type { BusMessage, MessageKind } from '../bus/message.ts';
import { clusterHealth } from '../health.ts';
import type { ClusterHealth } from '../health.ts';
import { NodeFlag, isPrimary } from '../node-info.ts';
import type { NodeInfo } from '../node-info.ts';
import type { ClusterSettings } from '../settings.ts';
import { myself, withNode } from '../state.ts';
import type { ClusterState } from '../state.ts';
import type { SyncState } from '../sync/sync-state.ts';
import { votersOf } from '../voters.ts';
import type { ReplicationProgress } from '../replication-port.ts';
import type { Candidacy, ManualFailover, Vote } from './election-state.ts';
import type { PrimaryMarks } from './open-slots.ts';
import type { CoreLink, Output } from './output.ts';
import { newPeer } from './peer.ts';
import type { Peer } from './peer.ts';

export interface CoreParts {
  readonly state: ClusterState;
  readonly settings: ClusterSettings;
  readonly random: Random;
  /** Returns 40 hex digits that no other node has. */
  readonly newId: () => string;
  readonly keysInSlot: (slot: number) => number;
  readonly progress: () => ReplicationProgress;
  /** Returns the milliseconds since some moment, by a clock that nobody sets. */
  readonly uptimeMs: () => number;
  /** Undefined where replication is asynchronous. */
  readonly sync?: SyncState | undefined;
}

export class CoreContext {
  state: ClusterState;
  settings: ClusterSettings;
  nowMs: number;
  startedMs: number;
  readonly random: Random;
  readonly newId: () => string;
  readonly keysInSlot: (slot: number) => number;
  readonly progress: () => ReplicationProgress;
  readonly uptimeMs: () => number;
  readonly sync: SyncState | undefined;
  readonly peers = new Map<string, Peer>();
  readonly links = new Map<number, CoreLink>();
  /** The forgotten nodes, each with the time until which it is not taken in again. */
  readonly blacklist = new Map<string, number>();
  /** Slots that their owner no longer claims. What we know about them is not passed on. */
  readonly unclaimed = new Set<number>();
  /** This node's last vote about each primary. */
  readonly votes = new Map<string, Vote>();
  readonly sent = messageKinds.map(() => 0);
  readonly received = messageKinds.map(() => 0);
  outputs: Output[] = [];
  /** This replica's attempt to take its failed primary's place, if one is under way. */
  candidacy: Candidacy | undefined;
  manual: ManualFailover | undefined;
  /** The open slots of this replica's primary. */
  primaryMarks: PrimaryMarks | undefined;
  /** The ip that this node had at its start, or at which it was last met (address.ts). */
  preferredIp: string;
  /** The shard whose data this replica has received from a primary since the start. */
  copyOf = '';
  /** The last reason that was logged why this replica does not stand for election, or this witness does not vote. */
  hindrance = { reason: '', atMs: 0 };
  /** `isUp` tells whether this node serves, and `isHeld` whether only a wait keeps it from that (serving.ts). */
  isUp = false;
  isHeld = false;
  /** Whether this node knew no other when it started, and has not served among others since. It then cannot have missed a failover. */
  isNew: boolean;
  /** The last config epoch that this node has given to itself, without an election. */
  takenEpoch = 0n;
  /** When a majority of the primaries was last out of reach. */
  minorityMs = 0;
  /** Whether most primaries had been heard within the node timeout at the last tick, and at each message since. */
  hearsMajority = true;
  /** The lease from before the node timeout was last lowered (lease.ts). */
  formerLease: { readonly lengthMs: number; readonly untilUptimeMs: number } | undefined;
  /** The time of the last tick; 0 before the first. */
  tickedMs = 0;
  /** The time from it until the next, and how many more come at the short pace (pace.ts). */
  tickDelayMs = 100;
  briskTicks = 0;
  /** The delay that the last tick has planned. */
  plannedDelayMs = 100;
  /** The time of the last ping to a node chosen at random. */
  lastRandomPingMs = 0;
  #nextLink = 1;
  /** The nodes for which the peers were last made. */
  #nodesOfPeers: ClusterState['nodes'] | undefined;
  #members: { readonly nodes: ClusterState['nodes']; readonly list: readonly NodeInfo[] } | undefined;
  #voters: { readonly state: ClusterState; readonly ids: ReadonlySet<string> } | undefined;
  #health: ClusterHealth | undefined;
  #healthOf: { readonly state: ClusterState; readonly settings: ClusterSettings } | undefined;

  constructor({ state, settings, random, newId, keysInSlot, progress, uptimeMs, sync }: CoreParts, nowMs: number) {
    this.state = state;
    this.settings = settings;
    this.random = random;
    this.newId = newId;
    this.keysInSlot = keysInSlot;
    this.progress = progress;
    this.uptimeMs = uptimeMs;
    this.sync = sync;
    this.nowMs = nowMs;
    this.startedMs = nowMs;
    this.preferredIp = this.me.ip;
    this.isNew = state.nodes.size === 1;
    if ([...state.moves.values()].some(({ role }) => role === 'taken')) this.takenEpoch = this.me.configEpoch;
    this.syncPeers();
  }

  get me(): NodeInfo {
    return myself(this.state);
  }

  get isPrimary(): boolean {
    return isPrimary(this.me);
  }

  /** Returns the health of the current state, which is computed once for each state. */
  health(): ClusterHealth {
    const { state, settings } = this;
    if (this.#healthOf?.state === state && this.#healthOf.settings === settings) return this.#health!;
    this.#health = clusterHealth(state, settings.requireFullCoverage);
    this.#healthOf = { state, settings };
    return this.#health;
  }

  log(level: 'debug' | 'verbose' | 'notice' | 'warning', text: string): void {
    this.outputs.push({ do: 'log', level, text });
  }

  peer(id: string): Peer {
    const peer = this.peers.get(id);
    assert(peer !== undefined, 'every member but this node has a peer');
    return peer;
  }

  change(id: string, change: Partial<NodeInfo>): void {
    this.state = withNode(this.state, id, change);
  }

  setFlags(node: NodeInfo, set: number, clear: number): void {
    const flags = (node.flags & ~clear) | set;
    if (flags !== node.flags) this.change(node.id, { flags });
  }

  /** Returns the members other than this node, without those that are still shaking hands. */
  members(): readonly NodeInfo[] {
    const { nodes, myId } = this.state;
    if (this.#members?.nodes === nodes) return this.#members.list;
    const list = [...nodes.values()].filter(({ id, flags }) => id !== myId && (flags & NodeFlag.handshake) === 0);
    this.#members = { nodes, list };
    return list;
  }

  ownsSlots(id: string): boolean {
    return this.state.owners.owns(id);
  }

  /** Returns the ids of the nodes whose word counts in votes, which are computed once for each state. */
  voters(): ReadonlySet<string> {
    const { state } = this;
    if (this.#voters?.state !== state) this.#voters = { state, ids: new Set(votersOf(state).map(({ id }) => id)) };
    return this.#voters.ids;
  }

  isVoter({ id }: NodeInfo): boolean {
    return this.voters().has(id);
  }

  addLink(isInbound: boolean, nodeId: string, peerIp: string, localIp: string): CoreLink {
    const link = { id: this.#nextLink++, isInbound, createdMs: this.nowMs, nodeId, saidId: '', isConnected: isInbound, peerIp, localIp };
    this.links.set(link.id, link);
    return link;
  }

  /** Forgets a link, and has it closed. */
  closeLink(id: number): void {
    if (this.links.has(id)) this.outputs.push({ do: 'close', link: id });
    this.dropLink(id);
  }

  /** Forgets a link that is already closed. */
  dropLink(id: number): void {
    const link = this.links.get(id);
    if (link === undefined) return;
    this.links.delete(id);
    const peer = this.peers.get(link.nodeId);
    if (peer?.outLink === id) peer.outLink = 0;
    if (peer?.inLink === id) peer.inLink = 0;
  }

  /** Sends over a link that may have gone meanwhile. */
  send(linkId: number, message: BusMessage): void {
    if (this.links.get(linkId)?.isConnected !== true) return;
    this.count(this.sent, message.kind);
    this.outputs.push({ do: 'send', link: linkId, message });
  }

  count(counters: number[], kind: MessageKind): void {
    counters[messageKinds.indexOf(kind)]!++;
  }

  /** Makes the peers match the members in the state. Links of nodes that are no longer members are closed. */
  syncPeers(): void {
    if (this.#nodesOfPeers === this.state.nodes) return;
    for (const node of this.state.nodes.values()) {
      if (node.id !== this.state.myId && !this.peers.has(node.id)) this.peers.set(node.id, newPeer(node, this.nowMs, this.uptimeMs()));
    }
    for (const [id, peer] of this.peers) {
      if (this.state.nodes.has(id) && id !== this.state.myId) {
        for (const reporter of peer.reports.keys()) if (!this.state.nodes.has(reporter)) peer.reports.delete(reporter);
        continue;
      }
      this.closeLink(peer.outLink);
      this.closeLink(peer.inLink);
      this.peers.delete(id);
    }
    // This comes last, so that the next call completes what an internal error has broken off.
    this.#nodesOfPeers = this.state.nodes;
  }
}
