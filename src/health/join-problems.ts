/** Joins the problems that several nodes of a group or cluster have reported into one list. */
import { worstFirst } from './health.ts';
import { type LatencyProblem, waitsForUnnamedNode } from './request-latency.ts';

/** `node` is the address of the node that has reported it. */
export type LocatedProblem = LatencyProblem & { readonly node: string };

/** Problems of another node that explain waits for it. */
const absences = /^(member-(unreachable|not-in-sync)|node-(unreachable|failed)|replica-(lagging|silent|lost))$/;

/** `starved` has the lack of CPU time of any node. That of a slow replica is its cause, and comes before it. */
export function joinProblems(problems: readonly LocatedProblem[], starved: readonly LocatedProblem[] = []): LocatedProblem[] {
  // Forwarded requests are slow wherever the node that executes them is.
  const isExplained = problems.some(({ level, code }) => level === 'slow' && code !== 'slow-forwarding');
  const kept = problems.filter(({ code }) => code !== 'slow-forwarding' || !isExplained);
  const causesOf = (problem: LocatedProblem): LocatedProblem[] =>
    waitsForUnnamedNode(problem)
      ? kept.filter(({ code }) => absences.test(code))
      : starved.filter(({ node }) => node === problem.replica);
  const ranked = worstFirst(kept).flatMap((problem) => [...causesOf(problem), problem]);
  return Array.from(Map.groupBy(ranked, identityOf).values(), ([first]) => first!);
}

/** Members may report the same problem of another member with different figures. */
function identityOf({ scope, node, code, nodeId, summary }: LocatedProblem): string {
  if (scope === 'group' && nodeId !== undefined) return `${code} ${nodeId}`;
  return `${scope === 'node' ? node : ''} ${summary}`;
}
