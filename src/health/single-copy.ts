/** Says when writes are acknowledged with one copy where there should be more. Its cause is a problem of its own, so health checks do not need this one. */
import { groupStateOf } from './group-state.ts';
import type { HealthFacts } from './health.ts';
import { fieldsOf } from './info-fields.ts';
import type { Problem } from './problem.ts';

export function findSingleCopy({ info, cluster }: HealthFacts): Problem[] {
  const fields = fieldsOf(info);
  const group = groupStateOf(fields);
  const isSingle = group === undefined
    ? /^cluster_in_sync:\w+\r?$/m.test(cluster?.info ?? '')
    : group.primary !== null && group.members.filter(({ isInSync }) => isInSync).length === 1;
  if (!isSingle || fields.get('rejecting_commands')?.includes('NOSYNCREPLICAS') === true) return [];
  return [{
    code: 'single-copy', level: 'warning', scope: group === undefined ? 'node' : 'group', summary: 'writes have only one copy',
    detail: 'No replica is in sync, so they are lost if the primary loses its disk. With min-sync-replicas 1 they would be refused.',
  }];
}
