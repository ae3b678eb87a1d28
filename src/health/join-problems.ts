/** Joins the problems that several nodes of a group or cluster have reported into one list. */
import { worstFirst } from './health.ts';
import type { Problem } from './problem.ts';

/** `node` is the address of the node that has reported it. */
export type LocatedProblem = Problem & { readonly node: string };

export function joinProblems(problems: readonly LocatedProblem[]): LocatedProblem[] {
  // Forwarded requests are slow wherever the node that executes them is.
  const isExplained = problems.some(({ level, code }) => level === 'slow' && code !== 'slow-forwarding');
  const kept = problems.filter(({ code }) => code !== 'slow-forwarding' || !isExplained);
  const alike = Map.groupBy(kept, ({ scope, node, summary }) => `${scope === 'node' ? node : ''} ${summary}`);
  return worstFirst(Array.from(alike.values(), ([first]) => first!));
}
