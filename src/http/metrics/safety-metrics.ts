/** The figures that say how safe the data is and that INFO does not have: health, the disk's room, who is in sync. */
import { diskSpace } from '../../base/disk-space.ts';
import { type HealthFacts, healthOf } from '../../health/health.ts';
import { fieldsOf } from '../../health/info-fields.ts';
import { membersOf } from '../../health/members.ts';
import type { Exposition } from './exposition.ts';

/** The shipped alerts go by the level, so each problem of health has one. */
export function addProblems(metrics: Exposition, facts: HealthFacts): void {
  for (const { code, level, scope, nodeId } of healthOf(facts).problems) {
    metrics.add('gauge', 'tessera_health_problem', 1, { code, level, scope, ...(nodeId && { member: nodeId }) });
  }
}

export async function addDisk(metrics: Exposition, dir: string): Promise<void> {
  const disk = await diskSpace(dir);
  if (disk === undefined) return;
  metrics.add('gauge', 'tessera_disk_free_bytes', disk.freeBytes);
  metrics.add('gauge', 'tessera_disk_size_bytes', disk.sizeBytes);
}

/** Takes CLUSTER INFO and CLUSTER NODES of a node with data in a synchronous cluster. A shard is named by its primary's id. */
export function addClusterSync(metrics: Exposition, info: string, nodes: string, isEligible: boolean): void {
  const inSync = (fieldsOf(info).get('cluster_in_sync') ?? '').split(',');
  const me = membersOf(nodes).find(({ flags }) => flags.includes('myself'));
  if (me === undefined || (me.primaryId === '' && me.slotCount === 0)) return;
  const labels = { shard: me.primaryId || me.id };
  metrics.add('gauge', 'tessera_cluster_in_sync', Number(inSync.includes(me.id)), labels);
  metrics.add('gauge', 'tessera_cluster_sync_eligible', Number(isEligible), labels);
  if (me.primaryId === '') metrics.add('gauge', 'tessera_cluster_copies', inSync.length, labels);
}
