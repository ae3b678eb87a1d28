/** Joins the problems that several nodes of a group or cluster have reported into one list. */
import { worstFirst } from './health.ts';
import type { LatencyProblem } from './request-latency.ts';

/** `node` is the address of the node that has reported it. */
export type LocatedProblem = LatencyProblem & { readonly node: string };

/** `starved` has the lack of CPU time of any node. That of a slow replica is its cause, and comes before it. */
export function joinProblems(problems: readonly LocatedProblem[], starved: readonly LocatedProblem[] = []): LocatedProblem[] {
  // Forwarded requests are slow wherever the node that executes them is.
  const isExplained = problems.some(({ level, code }) => level === 'slow' && code !== 'slow-forwarding');
  const kept = problems.filter(({ code }) => code !== 'slow-forwarding' || !isExplained);
  const ranked = worstFirst(kept).flatMap((problem) => [...starved.filter(({ node }) => node === problem.replica), problem]);
  const alike = Map.groupBy(ranked, ({ scope, node, summary }) => `${scope === 'node' ? node : ''} ${summary}`);
  return Array.from(alike.values(), ([first]) => first!);
}
