/** Lists slots and shards with their nodes, for CLUSTER SLOTS and CLUSTER SHARDS. All functions are pure. */
import { hasFailed, isPrimary, isReplica } from './node-info.ts';
import type { NodeInfo } from './node-info.ts';
import type { SlotRange } from './slot-owners.ts';
import { nodeOf, replicasOf } from './state.ts';
import type { ClusterState } from './state.ts';

export interface ServedRange extends SlotRange {
  /** The primary, then its replicas that are ready to serve. */
  readonly nodes: readonly NodeInfo[];
}

export interface ClusterShard {
  readonly ranges: readonly SlotRange[];
  /** The primary, then all its replicas. */
  readonly nodes: readonly ShardNode[];
}

export interface ShardNode extends NodeInfo {
  readonly role: 'master' | 'replica';
  /** The health of the node. A replica that has no data yet is `loading`. */
  readonly health: 'fail' | 'loading' | 'online';
}

export function servedRanges(state: ClusterState): ServedRange[] {
  return state.owners.ranges.map((range) => {
    const replicas = replicasOf(state, range.ownerId).filter((node) => !hasFailed(node) && node.replicationOffset !== 0);
    return { ...range, nodes: [nodeOf(state, range.ownerId), ...replicas] };
  });
}

/** Returns a shard for each primary, including those without slots. */
export function clusterShards(state: ClusterState): ClusterShard[] {
  return [...state.nodes.values()].filter(isPrimary).map((primary) => ({
    ranges: state.owners.rangesOf(primary.id),
    nodes: [primary, ...replicasOf(state, primary.id)].map(shardNode),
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
