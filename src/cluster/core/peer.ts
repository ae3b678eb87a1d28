/** What this node has seen of another node since it started. None of it is kept over a restart. */
import type { ClusterState } from '../state.ts';
import type { NodeInfo } from '../node-info.ts';

/** A link is slow if so many pongs in a row have each taken so long. A pause or a restart delays only one. */
const [slowPongsMin, slowRoundTripMs] = [3, 250];

/** Times are milliseconds since 1970; 0 for never. */
export interface Peer {
  id: string;
  readonly knownSinceMs: number;
  /** When the ping was sent that waits for its pong; 0 if none does. */
  pingSentMs: number;
  pongReceivedMs: number;
  /** When the last ping was sent that the node has answered. */
  answeredPingMs: number;
  /** How long its last pongs have taken, the newest first. */
  roundTripsMs: readonly number[];
  dataReceivedMs: number;
  /** When the node was last heard, by the clock that nobody sets. A new node counts as heard. */
  heardAtUptimeMs: number;
  /** Whether the members have been told that its pong is overdue (alarm.ts). */
  isMissed: boolean;
  failedSinceMs: number;
  /** When the node last said that an operator has chosen it for its primary's place. */
  chosenMs: number;
  /** When it last asked for votes, and for which primary's place. */
  askedMs: number;
  askedAboutId: string;
  /** How long the next connection to it waits after the last has ended, and until which uptime (open-link.ts). */
  dialPauseMs: number;
  dialAtUptimeMs: number;
  /** For how many ticks in a row the node has had no address while most voters were heard. */
  noAddressTicks: number;
  replicationOffset: bigint;
  /** Whether the node is a primary that has had replicas. Such a primary gets a replica of another one when its own are gone. */
  hasHadReplicas: boolean;
  /** Since when a primary has had no working replica; 0 while it has one. */
  orphanedSinceMs: number;
  /** Whether the node has to be told to take this one in. */
  needsMeet: boolean;
  takesExtensions: boolean;
  /** Whether the node has told its own shard's id, so that it can read ours. */
  tellsShardId: boolean;
  /** How often the node was told our shard id without being known to understand it. */
  shardIdTrials: number;
  takesLightHeader: boolean;
  /** The message flags of the node's last answer to a ping; undefined before the first. */
  pongFlags: number | undefined;
  /** The ids of the links to and from the node; 0 for none. */
  outLink: number;
  inLink: number;
  /** The primaries that say that the node has failed, each with the time at which it last said so. */
  readonly reports: Map<string, number>;
}

/** Makes the peer for a node. Its times begin with those in the state. */
export function newPeer({ id, pingSentMs, pongReceivedMs, replicationOffset }: NodeInfo, nowMs: number, heardAtUptimeMs: number): Peer {
  return {
    id, knownSinceMs: nowMs, pingSentMs, pongReceivedMs, dataReceivedMs: 0, heardAtUptimeMs, failedSinceMs: 0,
    replicationOffset: BigInt(replicationOffset), answeredPingMs: 0, roundTripsMs: [], noAddressTicks: 0,
    hasHadReplicas: false, orphanedSinceMs: 0, needsMeet: false, takesExtensions: false, tellsShardId: false, shardIdTrials: 0,
    takesLightHeader: false, pongFlags: undefined, outLink: 0, inLink: 0,
    reports: new Map(), isMissed: false, chosenMs: 0, askedMs: 0, askedAboutId: '', dialPauseMs: 0, dialAtUptimeMs: 0,
  };
}

/** Has the next tick connect to a node that has no link, since it may be back. */
export function dialSoon(peer: Peer): void {
  peer.dialPauseMs = peer.dialAtUptimeMs = 0;
}

/** Notes a pong to the ping that waits. */
export function noteRoundTrip(peer: Peer, nowMs: number): void {
  if (peer.pingSentMs !== 0) peer.roundTripsMs = [nowMs - peer.pingSentMs, ...peer.roundTripsMs].slice(0, slowPongsMin);
}

/** Returns the round trip to each node whose link is slow, by its id. */
export function slowLinksOf(peers: ReadonlyMap<string, Peer>): Map<string, number> {
  const slow = [...peers.values()].filter(({ roundTripsMs, outLink }) =>
    outLink !== 0 && roundTripsMs.filter((ms) => ms >= slowRoundTripMs).length === slowPongsMin);
  return new Map(slow.map(({ id, roundTripsMs }) => [id, Math.round(Math.min(...roundTripsMs))]));
}

/** Returns `state` with what is seen in place of what is kept, which is how the CLUSTER commands show it. */
export function asSeen(state: ClusterState, peers: ReadonlyMap<string, Peer>, myOffset: number): ClusterState {
  const nodes = new Map<string, NodeInfo>();
  for (const [id, node] of state.nodes) {
    const peer = peers.get(id);
    nodes.set(id, peer === undefined ? { ...node, replicationOffset: myOffset } : {
      ...node,
      pingSentMs: peer.pingSentMs,
      pongReceivedMs: peer.pongReceivedMs,
      replicationOffset: Number(peer.replicationOffset),
      linked: node.linked || peer.outLink !== 0,
    });
  }
  return { ...state, nodes };
}
