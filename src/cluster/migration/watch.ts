/**
 * Tells the tasks of migrations what has become of the cluster since they began: who owns the slots, and who leads the shards at
 * both ends. Called at each tick, and when this node becomes a replica.
 */
import { hasFailed, isPrimary, isReplica } from '../node-info.ts';
import { maxEpoch, myself } from '../state.ts';
import type { ClusterState } from '../state.ts';
import { rosterOf } from '../sync/register.ts';
import type { ExportTask } from './export-task.ts';
import type { ImportTask } from './import-task.ts';
import type { Range } from './ranges.ts';

/** With synchronous replication a successor inherits the migration: that of the destination is asked, and that of the source asks. */
export function watchExport(task: ExportTask, state: ClusterState, nowMs: number, isSync = false): void {
  if (!state.nodes.has(task.peerId)) task.forgotten(nowMs);
  if (!areOwned(state, task.ranges, state.myId)) task.lost(nowMs, 'the slots are no longer served by this node');
  else if (!isSync && successorOf(state, task.peerId) !== undefined) task.replaced(nowMs);
  if (isSync && isReplica(myself(state))) task.forgotten(nowMs);
}

/** With synchronous replication a primary remembers that it has taken slots until the source's roster knows, also if they have moved on. */
export function watchImport(task: ImportTask, state: ClusterState): void {
  if (!state.nodes.has(task.peerId)) task.forgotten();
  if (!areOwned(state, task.ranges, state.myId) && !leadsByRoster(state)) task.lost();
  if (isReplica(myself(state))) task.displaced('the destination has become a replica');
  else if (!areOwned(state, task.ranges, task.peerId)) task.broken('the slots are no longer served by the source');
}

/** The part of a cluster node that decides whether it may take slots. */
export interface Taker {
  readonly state: ClusterState;
  obstacleToTaking(sourceEpoch: bigint): string | undefined;
}

/**
 * Tells the task that everything which has come is on the disk, and ends it if the node is not to have the slots any more. The
 * task takes them in the same step, so nothing can happen in between.
 */
export function finishSync(task: ImportTask, node: Taker, nowMs: number): void {
  watchImport(task, node.state);
  const obstacle = task.state === 'syncing' ? node.obstacleToTaking(task.grantedEpoch) : undefined;
  if (obstacle !== undefined) task.broken(obstacle);
  task.synced(nowMs, maxEpoch(node.state));
}

/** Returns the id of the node that leads the shard of `id` in its place, or undefined while nobody does. */
export function successorOf({ nodes, owners }: ClusterState, id: string): string | undefined {
  const former = nodes.get(id);
  if (former === undefined || (isPrimary(former) && !hasFailed(former))) return undefined;
  if (isReplica(former)) return nodes.has(former.primaryId) ? former.primaryId : undefined;
  return [...owners.ids()].find((owner) => owner !== id && former.shardId !== '' && nodes.get(owner)!.shardId === former.shardId);
}

function leadsByRoster(state: ClusterState): boolean {
  return isPrimary(myself(state)) && rosterOf(state, state.myId) !== undefined;
}

export function areOwned({ owners }: ClusterState, ranges: readonly Range[], id: string): boolean {
  const owned = owners.rangesOf(id);
  let at = 0;
  return ranges.toSorted((a, b) => a.start - b.start).every(({ start, end }) => {
    while (at < owned.length && owned[at]!.end < start) at++;
    return at < owned.length && owned[at]!.start <= start && end <= owned[at]!.end;
  });
}
