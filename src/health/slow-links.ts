/** Names slow links and disks outside a group, which has its own figures (group-problems.ts). */
import { memoryNearlyFull, replicaTooSmall } from './fullness.ts';
import { type Fields, rowsNamed } from './info-fields.ts';
import type { Member } from './members.ts';
import type { Problem } from './problem.ts';
import { timeText } from './wording.ts';

/** Finds the replicas that are slow to answer this primary, in its INFO. */
export function slowReplicaProblems(info: Fields): Problem[] {
  return rowsNamed(info, /^slow_replica\d+$/).map((row) => {
    const replica = `the replica ${row.get('ip')}:${row.get('port')}`;
    const effect = row.get('awaited') === '1' ? 'Writes wait for it.' : 'Writes go on without it, and its data is old.';
    if (row.get('slow_disk') !== '1') return slowLink(replica, Number(row.get('delay_ms')), effect);
    const summary = `the disk of ${replica} is slow: ${answerText(Number(row.get('delay_ms')))}`;
    const detail = `${effect} Find what else uses the disk, or use a faster one.`;
    return { code: 'slow-member-disk', level: 'slow', scope: 'node', summary, detail };
  });
}

/** Finds the nodes whose pongs are late, in this node's CLUSTER INFO. */
export function slowBusProblems(info: Fields, members: readonly Member[]): Problem[] {
  const delaysMs = new Map(
    info
      .get('cluster_slow_links')
      ?.split(',')
      .map((link) => link.split('=') as [string, string]),
  );
  return members
    .filter(({ id }) => delaysMs.has(id))
    .map(({ id, address }) =>
      slowLink(`the node ${address}`, Number(delaysMs.get(id)), 'Failovers and slot migrations take longer.'),
    );
}

/** Whether `status` shows a problem as a warning, though it needs no repair. */
export function isShownAsWarning({ code }: Problem): boolean {
  return code === 'slow-link' || code === 'slow-member-disk' || code === replicaTooSmall || code === memoryNearlyFull;
}

function slowLink(peer: string, delayMs: number, effect: string): Problem {
  const detail = `${effect} Look at the delay and bandwidth of the network, and at the CPU time of both ends.`;
  const summary = `the link to ${peer} is slow: ${answerText(delayMs)}`;
  return { code: 'slow-link', level: 'slow', scope: 'node', summary, detail };
}

function answerText(delayMs: number): string {
  return `an answer takes ${timeText(delayMs * 1000)}`;
}
