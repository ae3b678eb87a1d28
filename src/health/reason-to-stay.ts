/** Decides whether a node may be stopped now, for rolling restarts that go on as soon as a node serves clients. */
import { groupStateOf } from './group-state.ts';
import type { HealthFacts } from './health.ts';
import { fieldsOf, rowsNamed } from './info-fields.ts';

/**
 * Returns which replica is catching up and counts on this node meanwhile; '' if none does. Nodes that are away are not waited for, or the last
 * ones of a group that is being shut down would never stop.
 */
export function reasonToStay({ info, cluster }: HealthFacts): string {
  const fields = fieldsOf(info);
  const group = groupStateOf(fields);
  if (group !== undefined) {
    const hasCopy = group.members.some(({ address, isInSync }) => address === group.myself && isInSync);
    const behind = group.members.find(({ address, condition }) => address !== group.myself && condition === 'not in sync');
    return group.primary !== null && hasCopy && behind !== undefined ? `the replica ${behind.address} is not in sync yet` : '';
  }
  const replicas = rowsNamed(fields, /^slave\d+$/);
  const isAlone = fieldsOf(cluster?.info ?? '').get('cluster_in_sync')?.includes(',') === false;
  const behind = replicas.find((row) => isAlone || row.get('state') !== 'online');
  return behind === undefined ? '' : `the replica ${behind.get('ip')}:${behind.get('port')} is not in sync yet`;
}
