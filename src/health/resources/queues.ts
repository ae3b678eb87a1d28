/** The applications' queues in lists and streams: whether their consumers keep up. The server is well either way. */
import { nameText } from '../../base/name-text.ts';
import { commandUses, senderText } from '../shares.ts';
import { type Backlog, sum, type Watch } from '../watch.ts';
import { sentences } from '../wording.ts';
import type { Measurement, Resource } from './resource.ts';

export const backlogCountMin = 10_000;
const pushes = /^([lr]pushx?|xadd)$/;
const remedies: Readonly<Record<Backlog['kind'], string>> = {
  waiting: 'If it is a queue, start or add consumers. Otherwise bound it with LTRIM.',
  unread: 'Start or add consumers, or remove an unused group with XGROUP DESTROY.',
  unacknowledged: 'Have consumers send XACK, and take over the entries of dead ones with XAUTOCLAIM.',
};

export const queues: Resource = {
  name: 'queues',
  utilization: [(watch) => ({ text: `${Math.round(pushCount(watch) / watch.seconds)} pushes a second` })],
  saturation: [backlogs],
  errors: [],
  trend: [],
  largestShare(watch) {
    const use = commandUses(watch).find(({ name }) => pushes.test(name));
    return sentences(use && senderText(watch, use.name, use.calls));
  },
  explains: [],
};

export function hasQueues(watch: Watch): boolean {
  return watch.canReadKeys && watch.last.hot !== undefined && pushCount(watch) > 0;
}

function pushCount(watch: Watch): number {
  return sum(commandUses(watch).map(({ name, calls }) => (pushes.test(name) ? calls : 0)));
}

function backlogs(watch: Watch): Measurement | Measurement[] {
  if (!hasQueues(watch)) return [];
  if (watch.backlogs === undefined) return { text: 'backlogs are unknown: TYPE, LLEN, XINFO or SELECT failed' };
  const long = watch.backlogs.filter(({ counts }) => counts[0]! >= backlogCountMin);
  return long.length === 0 ? { text: 'none of the busiest keys has a long backlog' } : long.map(measure);
}

function measure({ db, name, group, kind, counts }: Backlog): Measurement {
  const key = `${nameText(name)}${db === 0 ? '' : ` in database ${db}`}`;
  const queue = group === undefined ? `the list ${key}` : `the group ${nameText(group)} of the stream ${key}`;
  // The length of a trimmed list wavers, so a single rise proves nothing.
  const keepsGrowing = counts.length > 2 && counts.slice(1).every((count, i) => count > counts[i]!);
  return {
    text: `${queue} has ${counts.at(-1)} ${kind} entries, after ${counts[0]} a moment before`,
    finding: keepsGrowing && {
      code: 'queue-backlog',
      level: 'advice',
      summary: `${kind} entries pile up in ${queue}`,
      remedy: remedies[kind],
    },
  };
}
