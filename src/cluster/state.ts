/**
 * What this node believes about its cluster: the members, the epochs, and who owns which slot. This is everything that nodes.conf
 * keeps, and everything that gossip, elections and the CLUSTER commands change.
 *
 * A state is a value. Operations (slot-operations.ts, epoch-operations.ts) take a state and return the next one, or the text of
 * an error. An operation that changes nothing returns the same object. A changed state has to be on disk before anybody sees it.
 */
import { assert } from '../base/assert.ts';
import { NodeFlag } from './node-info.ts';
import type { SlotMove } from './migration/moves.ts';
import type { AnnouncedAddress, NodeInfo } from './node-info.ts';
import { SlotOwners } from './slot-owners.ts';
import type { Register } from './sync/register.ts';

export interface ClusterState {
  readonly myId: string;
  readonly currentEpoch: bigint;
  /** The last epoch in which this node gave its vote. */
  readonly lastVoteEpoch: bigint;
  /** The members by id, this node among them. */
  readonly nodes: ReadonlyMap<string, NodeInfo>;
  readonly owners: SlotOwners;
  /** The nodes to which slots are moving, by slot. A mark can remain after the slot has changed its owner. */
  readonly migratingTo: ReadonlyMap<number, string>;
  /** The nodes from which slots are coming, by slot. */
  readonly importingFrom: ReadonlyMap<number, string>;
  /** The atomic slot migrations by task, as far as this node has to remember them after a crash. */
  readonly moves: ReadonlyMap<string, SlotMove>;
  /** What this node keeps of shards with synchronous replication, by shard id. */
  readonly registers?: ReadonlyMap<string, Register>;
}

/** The next state, or the text of an error reply. */
export type Outcome = ClusterState | string;

/** Makes the state of a node that is alone and has no slots. Both ids have 40 hex digits. */
export function newClusterState(myId: string, shardId: string): ClusterState {
  return {
    myId,
    currentEpoch: 0n,
    lastVoteEpoch: 0n,
    nodes: new Map([[myId, newNode(myId, shardId, NodeFlag.myself | NodeFlag.primary)]]),
    owners: SlotOwners.none,
    migratingTo: new Map(),
    importingFrom: new Map(),
    moves: new Map(),
  };
}

/** Makes a member of which only the name is known. */
export function newNode(id: string, shardId: string, flags: number): NodeInfo {
  return {
    ip: '',
    port: 0,
    tlsPort: 0,
    busPort: 0,
    hostname: '',
    id,
    shardId,
    humanName: '',
    clientIpv4: '',
    clientIpv6: '',
    clientTcpPort: 0,
    clientTlsPort: 0,
    flags,
    primaryId: '',
    configEpoch: 0n,
    pingSentMs: 0,
    pongReceivedMs: 0,
    replicationOffset: 0,
    linked: false,
  };
}

export function myself(state: ClusterState): NodeInfo {
  return nodeOf(state, state.myId);
}

/** Returns the member with that id, which must exist. */
export function nodeOf(state: ClusterState, id: string): NodeInfo {
  const node = state.nodes.get(id);
  assert(node !== undefined, 'owners, marks and primaries name members of the cluster');
  return node;
}

/**
 * Returns the member with that id, if there is one. A node that is still being met does not count, since its id is made up and
 * nothing may come to rely on it.
 */
export function memberOf(state: ClusterState, id: string): NodeInfo | undefined {
  const node = state.nodes.get(id);
  return node === undefined || (node.flags & NodeFlag.handshake) !== 0 ? undefined : node;
}

/** Returns the members that replicate `id`, in the order in which they became known. */
export function replicasOf(state: ClusterState, id: string): NodeInfo[] {
  return [...state.nodes.values()].filter((node) => node.primaryId === id);
}

/** Returns the greatest epoch that any node has shown. */
export function maxEpoch(state: ClusterState): bigint {
  let max = state.currentEpoch;
  for (const node of state.nodes.values()) if (node.configEpoch > max) max = node.configEpoch;
  return max;
}

/** Returns `state` with some fields of one member replaced. */
export function withNode(state: ClusterState, id: string, change: Partial<NodeInfo>): ClusterState {
  return { ...state, nodes: new Map(state.nodes).set(id, { ...nodeOf(state, id), ...change }) };
}

/** Returns `state` with this node's own address as given. It is the same object if nothing changes. */
export function withMyAddress(state: ClusterState, address: AnnouncedAddress): ClusterState {
  const me = myself(state);
  const { ip, port, tlsPort, busPort, hostname } = address;
  const change: AnnouncedAddress = { ip, port, tlsPort, busPort, hostname };
  const fields = Object.keys(change) as (keyof AnnouncedAddress)[];
  return fields.every((field) => me[field] === change[field]) ? state : withNode(state, state.myId, change);
}
