/** Lists slots and shards with their nodes, for CLUSTER SLOTS and CLUSTER SHARDS. All functions are pure. */
import { hasFailed, isPrimary, isReplica } from './node-info.ts';
import type { NodeInfo } from './node-info.ts';
import type { SlotRange } from './slot-owners.ts';
import { nodeOf, replicasOf } from './state.ts';
import type { ClusterState } from './state.ts';

export interface ClusterShard {
  readonly ranges: readonly SlotRange[];
  /** The primary, then its replicas and the primaries that it has replaced. */
  readonly nodes: readonly ShardNode[];
}

export interface ShardNode extends NodeInfo {
  readonly role: 'master' | 'replica';
  /** The health of the node. A replica that has no data yet is `loading`. */
  readonly health: 'fail' | 'loading' | 'online';
}

/** Returns for each owner of slots the nodes that serve them: itself, then its replicas that are ready. */
export function servingNodes(state: ClusterState): Map<string, NodeInfo[]> {
  const serving = new Map(Array.from(state.owners.ids(), (id) => [id, [nodeOf(state, id)]]));
  for (const node of state.nodes.values()) {
    if (!hasFailed(node) && node.replicationOffset !== 0) serving.get(node.primaryId)?.push(node);
  }
  return serving;
}

/**
 * Returns a shard for each primary, including those without slots. One without slots stays in the shard of the owner
 * that has its shard id, and has so replaced it. A Redis that runs does not, since it keeps that id through a reset.
 */
export function clusterShards(state: ClusterState, isRedis: (id: string) => boolean): ClusterShard[] {
  const members = [...state.nodes.values()].filter((node) => isPrimary(node) || isReplica(node));
  const owners = members.filter((node) => isPrimary(node) && node.shardId !== '' && state.owners.owns(node.id));
  const ownerOfShard = new Map(owners.map((node) => [node.shardId, node]));
  const leaderOf = (node: NodeInfo): NodeInfo => {
    const primary = state.nodes.get(node.primaryId);
    if (primary !== undefined && isPrimary(primary)) return leaderOf(primary);
    const leads = isPrimary(node) && (state.owners.owns(node.id) || (isRedis(node.id) && !hasFailed(node)));
    return leads ? node : ownerOfShard.get(node.shardId) ?? node;
  };
  const shards = Map.groupBy(members, leaderOf);
  return members.filter((node) => shards.has(node)).map((leader) => ({
    ranges: state.owners.rangesOf(leader.id),
    nodes: [leader, ...shards.get(leader)!.filter((node) => node !== leader)].map(shardNode),
  }));
}

/**
 * Returns the ids of the primaries of each shard that has several with slots, one of them without a replica. A primary
 * that is replaced just after it has taken slots keeps those that its successor never heard of. A Redis is left out,
 * since a replica keeps its shard id there when it is reset to become a primary of its own.
 */
export function splitShards(state: ClusterState, isRedis: (id: string) => boolean): string[][] {
  const owners = [...state.owners.ids()].map((id) => nodeOf(state, id))
    .filter((node) => isPrimary(node) && node.shardId !== '' && !isRedis(node.id));
  return [...Map.groupBy(owners, ({ shardId }) => shardId).values()]
    .map((nodes) => nodes.map(({ id }) => id).toSorted())
    .filter((ids) => ids.length > 1 && ids.some((id) => replicasOf(state, id).length === 0));
}

function shardNode(node: NodeInfo): ShardNode {
  const isEmpty = isReplica(node) && node.replicationOffset === 0;
  return { ...node, role: isReplica(node) ? 'replica' : 'master', health: hasFailed(node) ? 'fail' : isEmpty ? 'loading' : 'online' };
}
