/** Decides whether a node may be stopped now, for rolling restarts that go on as soon as a node serves clients. */
import { groupStateOf } from './group-state.ts';
import type { HealthFacts } from './health.ts';
import { type Fields, fieldsOf, rowsNamed } from './info-fields.ts';
import { type Member, membersOf } from './members.ts';
import { stuckProblems } from './stuck-problems.ts';

/**
 * Returns that the node may have the only copy and has lost its files, or which replica is catching up and counts on
 * this node meanwhile; '' if neither holds. Nodes that are away are not waited for, or the last ones of a group that is
 * being shut down would never stop. A stuck node can neither save nor help a replica.
 */
export function reasonToStay({ info, cluster }: HealthFacts): string {
  const fields = fieldsOf(info);
  if (stuckProblems(fields).length > 0) return '';
  const loss = fields.get('data_files_lost');
  if (loss !== undefined) return followsPrimary(fields) ? '' : `the data is only in memory: ${loss}`;
  if (fields.has('sync_waits_for_save')) return 'the primary may lack the data here, which cannot be saved aside';
  const group = groupStateOf(fields);
  if (group !== undefined) {
    const hasCopy = group.members.some(({ address, isInSync }) => address === group.myself && isInSync);
    const behind = group.members.find(({ address, condition }) => address !== group.myself && condition === 'not in sync');
    return group.primary !== null && hasCopy && behind !== undefined ? `the replica ${behind.address} is not in sync yet` : '';
  }
  const replicas = rowsNamed(fields, /^slave\d+$/);
  const isAlone = fieldsOf(cluster?.info ?? '').get('cluster_in_sync')?.includes(',') === false;
  const members = isAlone ? membersOf(cluster!.nodes) : [];
  // A server that follows by REPLICAOF never gets into the roster.
  const expectsOne = members.some(({ isLinked, primaryId }) => isLinked && members.some(({ id, flags }) => id === primaryId && flags.includes('myself')));
  const behind = replicas.find((row) => expectsOne || row.get('state') !== 'online');
  if (behind !== undefined) return `the replica ${behind.get('ip')}:${behind.get('port')} is not in sync yet`;
  const successor = findSuccessor(members);
  return successor === undefined ? '' : `${successor.address} has come back without its data, and is no replica yet`;
}

/** Whether the node is a replica whose primary is there, and has the data. */
export function followsPrimary(info: Fields): boolean {
  if (info.has('group_state')) return info.get('group_state') === 'following';
  return info.get('master_link_status') === 'up';
}

/** Finds a node that may be about to take the place of a replica of this primary (cluster/forming/replacement.ts). */
function findSuccessor(members: readonly Member[]): Member | undefined {
  const me = members.find(({ flags, slotCount }) => flags.includes('myself') && slotCount > 0);
  const named = members.filter(({ hostname, slotCount, primaryId }) => hostname !== '' && slotCount === 0 && (primaryId === me?.id || primaryId === ''));
  const formers = named.filter(({ isLinked }) => !isLinked);
  return me && named.find(({ isLinked, hostname, port }) => isLinked && formers.some((former) => former.hostname === hostname && (former.port === port || former.port === 0)));
}
