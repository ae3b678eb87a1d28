/** Joins the problems that several nodes of a group or cluster have reported into one list. */
import { worstFirst } from './health.ts';
import type { Problem } from './problem.ts';
import { type LatencyProblem, waitsForUnnamedNode } from './request-latency.ts';

/** `node` is the address of the node that has reported it. */
export type LocatedProblem = LatencyProblem & { readonly node: string };

/** Problems of another node that explain waits for it. */
const absences = /^(member-(unreachable|not-in-sync)|node-(unreachable|failed|silent)|replica-(lagging|silent|lost))$/;

/** `starved` has the lack of CPU time of any node. That of a slow replica is its cause, and comes before it. */
export function joinProblems(problems: readonly LocatedProblem[], starved: readonly LocatedProblem[] = []): LocatedProblem[] {
  // Forwarded requests are slow wherever the node that executes them is.
  const isExplained = problems.some(({ level, code }) => level === 'slow' && code !== 'slow-forwarding');
  const kept = problems.filter(({ code }) => code !== 'slow-forwarding' || !isExplained);
  const starvedOf = ({ replica }: LocatedProblem): LocatedProblem[] => starved.filter(({ node }) => node === replica);
  const ranked = causesFirst(kept).flatMap((problem) => [...starvedOf(problem), problem]);
  return Array.from(Map.groupBy(ranked, identityOf).values(), ([first]) => first!);
}

/** Puts the worst problems first, but a node that is absent before the waits for it. */
export function causesFirst<Found extends LatencyProblem>(problems: readonly Found[]): Found[] {
  const causesOf = (wait: Found): Found[] => problems.filter((problem) => explains(problem, wait));
  return [...new Set(worstFirst(problems).flatMap((problem) => [...causesOf(problem), problem]))];
}

function explains({ code, nodeId }: Problem, wait: LatencyProblem): boolean {
  if (waitsForUnnamedNode(wait)) return absences.test(code);
  return code === 'member-unreachable' && nodeId === wait.replica;
}

/** Members may report the same problem of another member with different figures. */
function identityOf({ scope, node, code, nodeId, summary }: LocatedProblem): string {
  if (scope === 'group' && nodeId !== undefined) return `${code} ${nodeId}`;
  return `${scope === 'node' ? node : ''} ${summary}`;
}
