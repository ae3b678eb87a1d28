/**
 * Replicas move to where they are needed: a primary with slots whose replicas are all gone gets one of the primary that has the
 * most, if that primary keeps `cluster-migration-barrier` of them. Of all replicas that could go, the one with the smallest id
 * does.
 */
import { NodeFlag, hasFailed, isPrimary, isReplica } from '../node-info.ts';
import type { NodeInfo } from '../node-info.ts';
import { nodeOf } from '../state.ts';
import { isInSync, myRegister } from '../sync/bid.ts';
import type { CoreContext } from './context.ts';
import { follow } from './ownership.ts';

/** How long a primary has to be without replicas before it gets one of another primary. Its own may be on their way back. */
const orphanedMinMs = 5000;

/** Moves this replica to a primary without replicas, if it is the one to go. Called at each tick. */
export function migrateIfMissed(core: CoreContext): void {
  const replicas = Map.groupBy(core.state.nodes.values(), ({ primaryId }) => primaryId);
  const orphans = core.members().filter((node) => isOrphaned(core, node, workingOf(replicas.get(node.id))));
  for (const { id } of core.members()) if (!orphans.some((orphan) => orphan.id === id)) core.peer(id).orphanedSinceMs = 0;
  if (!isReplica(core.me) || !core.settings.allowReplicaMigration || !core.isUp || core.manual !== undefined) return;
  const target = orphans.find(({ id }) => core.nowMs - core.peer(id).orphanedSinceMs > orphanedMinMs);
  if (target === undefined || nodeToSpare(core, replicas) !== core.me.id) return;
  // The last replica that is in sync stays, since its primary may have lost its data just now.
  if (core.sync !== undefined && isInSync(core, core.sync) && myRegister(core).roster!.copies.length <= 2) return;
  core.log('notice', `Migrating to orphaned master ${target.id}`);
  follow(core, target.id);
}

/** Whether a primary has had replicas, and has none that works now. */
function isOrphaned(core: CoreContext, node: NodeInfo, working: readonly NodeInfo[]): boolean {
  const peer = core.peer(node.id);
  if (working.length > 0) peer.hasHadReplicas = true;
  if (working.length > 0 || !peer.hasHadReplicas || hasFailed(node) || !isPrimary(node) || !core.ownsSlots(node.id)) return false;
  if (peer.orphanedSinceMs === 0) peer.orphanedSinceMs = core.nowMs;
  return true;
}

/** Returns the smallest id among the replicas of the primaries that have the most, or '' if none can be spared. */
function nodeToSpare({ state, settings }: CoreContext, replicas: ReadonlyMap<string, readonly NodeInfo[]>): string {
  const groups = [...replicas].filter(([primaryId]) => primaryId !== '' && !hasFailed(nodeOf(state, primaryId))).map(([, group]) => workingOf(group));
  const most = Math.max(0, ...groups.map((group) => group.length));
  if (most < 2 || most <= settings.migrationBarrier) return '';
  return groups.filter((group) => group.length === most).flat().map(({ id }) => id).toSorted()[0]!;
}

function workingOf(replicas: readonly NodeInfo[] = []): NodeInfo[] {
  return replicas.filter(({ flags }) => (flags & NodeFlag.failed) === 0);
}
