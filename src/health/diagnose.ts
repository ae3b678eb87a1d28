/** Applies the checks of all resources (resources/resource.ts) to a watched node, and adds its health problems. */
import { type HealthFacts, healthOf, worstFirst } from './health.ts';
import { fieldsOf } from './info-fields.ts';
import type { LocatedProblem } from './join-problems.ts';
import { type Level, needsRepair } from './problem.ts';
import { waitsForUnnamedNode } from './request-latency.ts';
import { buffers } from './resources/buffers.ts';
import { commands } from './resources/commands.ts';
import { connections } from './resources/connections.ts';
import { cpu } from './resources/cpu.ts';
import { disk } from './resources/disk.ts';
import { keys } from './resources/keys.ts';
import { locks } from './resources/locks.ts';
import { memory } from './resources/memory.ts';
import { queues } from './resources/queues.ts';
import { replicas } from './resources/replicas.ts';
import { type Aspect, aspects, recentSeconds } from './resources/resource.ts';
import { findSingleCopy } from './single-copy.ts';
import type { Watch } from './watch.ts';
import { countText, durationText, sentences } from './wording.ts';

/** The measurements of one resource of one node. */
export interface Checked extends Readonly<Record<Aspect, string[]>> {
  readonly node: string;
  readonly resource: string;
  readonly largestShare: string;
}

export interface NodeDiagnosis {
  readonly problems: LocatedProblem[];
  /** The node's lack of CPU time, even if its own clients do not wait: a primary may wait for it. */
  readonly starved: LocatedProblem[];
  readonly notes: string[];
  readonly checked: Checked[];
}

const resources = [commands, cpu, locks, memory, keys, queues, disk, connections, buffers, replicas];

export function diagnose(watch: Watch, node: string, cluster?: HealthFacts['cluster']): NodeDiagnosis {
  const result: NodeDiagnosis = {
    problems: gapsOf(watch).map((reason) => unexamined(node, reason)),
    starved: [],
    notes: [...failoverNotes(watch, node), ...busNotes(cluster)],
    checked: [],
  };
  for (const resource of watch.info.size === 0 ? [] : resources) {
    const largestShare = resource.largestShare(watch);
    const row: Checked = {
      node,
      resource: resource.name,
      utilization: [],
      saturation: [],
      errors: [],
      trend: [],
      largestShare,
    };
    for (const aspect of aspects) {
      for (const { text, finding } of resource[aspect].flatMap((check) => check(watch))) {
        row[aspect].push(text);
        if (!finding) continue;
        const { code, summary, cause = largestShare, remedy } = finding;
        const evidence = sentences(sentenceOf(text), cause);
        const problem = (level: Level): LocatedProblem => ({
          code,
          level,
          scope: 'node',
          node,
          summary,
          evidence,
          detail: remedy,
        });
        if (finding.level === 'note') result.notes.push(sentences(sentenceOf(summary), evidence, remedy));
        else result.problems.push(problem(finding.level));
        if (code === 'cpu-starved') result.starved.push(problem('slow'));
      }
    }
    if (aspects.some((aspect) => row[aspect].length > 0)) result.checked.push(row);
  }
  // Both may report busy threads. Health sees only their last second.
  const measured = new Set(result.problems.map(({ code }) => code));
  const ofHealth = healthProblems(watch, node, cluster).filter(({ code }) => !measured.has(code));
  return { ...result, problems: worstFirst([...ofHealth, ...result.problems]) };
}

export function unexamined(node: string, detail: string): LocatedProblem {
  return {
    code: 'not-examined',
    level: 'advice',
    scope: 'node',
    node,
    summary: `${node} could not be examined in full`,
    detail,
  };
}

function gapsOf({ hasRestarted }: Watch): string[] {
  return hasRestarted ? ['It has restarted during the watch. Its log says why.'] : [];
}

function healthProblems(watch: Watch, node: string, cluster: HealthFacts['cluster']): LocatedProblem[] {
  const facts = { info: watch.last.info ?? '', cluster, before: watch.before };
  // A pause, an election or a stalled disk may come and go between the first reading and the last.
  const passing = watch.readings
    .flatMap(({ info = '' }) => healthOf({ info }).problems)
    .filter(({ level, code }) => needsRepair(level, code));
  const found = [...healthOf(facts).problems, ...findSingleCopy(facts)];
  for (const problem of passing) {
    if (!found.some(({ code }) => code === problem.code))
      found.push({ ...problem, evidence: 'That was so for a part of the watched time.' });
  }
  return found.map((problem) => {
    const share = resources.find(({ explains }) => explains.includes(problem.code))?.largestShare(watch);
    return { ...problem, node, evidence: sentences(problem.evidence, !waitsForUnnamedNode(problem) && share) };
  });
}

function failoverNotes({ info }: Watch, node: string): string[] {
  const seconds = Number(info.get('promotions_seconds_ago') ?? Infinity);
  if (seconds > recentSeconds) return [];
  const failover = `There was a failover ${durationText(seconds)} ago, in which ${node} became the primary.`;
  return [`${failover} Clients may have waited or been disconnected.`];
}

function busNotes(cluster: HealthFacts['cluster']): string[] {
  const count = Number(fieldsOf(cluster?.info ?? '').get('total_cluster_links_buffer_limit_exceeded') ?? 0);
  if (count === 0) return [];
  const closed = `The cluster bus has closed ${countText(count, 'link')} at cluster-link-sendbuf-limit.`;
  return [`${closed} Subscribers may have missed messages. Raise the limit, or use SPUBLISH.`];
}

/** The name of a field or a directive keeps its case. */
function sentenceOf(clause: string): string {
  return `${clause.replace(/^[a-z](?=[a-z']* )/, (letter) => letter.toUpperCase())}.`;
}
