/** The figures that say how safe the data is and that INFO does not have: the room on the disk, and who is in sync in a cluster. */
import { statfs } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { fieldsOf } from '../../health/info-fields.ts';
import { membersOf } from '../../health/members.ts';
import type { Exposition } from './exposition.ts';

const diskMsMax = 1000;
/** Scrapes share one question, so that a disk that hangs holds up one thread of the pool at most. */
let asking: Promise<{ readonly bavail: number; readonly blocks: number; readonly bsize: number } | undefined> | undefined;

export async function addDisk(metrics: Exposition, dir: string): Promise<void> {
  asking ??= statfs(dir).catch(() => undefined).finally(() => { asking = undefined; });
  const disk = await Promise.race([asking, delay(diskMsMax, undefined, { ref: false })]);
  if (disk === undefined) return;
  metrics.add('gauge', 'tessera_disk_free_bytes', disk.bavail * disk.bsize);
  metrics.add('gauge', 'tessera_disk_size_bytes', disk.blocks * disk.bsize);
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
