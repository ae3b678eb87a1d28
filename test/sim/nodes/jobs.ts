/**
 * Checks lists of jobs that clients pop from several at a time. A pop has a `take` step for each of its keys, in their order. Nothing records
 * the order of the pushes, so only those are compared that real time or a connection puts in order.
 */
import { fail } from '../violation.ts';
import { describe, type Operation, type Order } from './history.ts';
import type { SeenState } from './seen-states.ts';

/** `left` are the jobs that the lists have in the end. `operations` are in the order sent. */
export function checkJobs(operations: readonly Operation[], left: readonly string[], order: Order, reach: (state: SeenState) => void): void {
  const ofKind = (kind: string): Operation[] => operations.filter(({ steps, outcome }) => steps[0]?.kind === kind && outcome !== 'refused');
  const [pushes, pops] = [ofKind('give'), ofKind('take')];
  const pushOf = new Map(pushes.map((push) => [push.steps[0]!.token!, push]));
  const takers = new Map<Operation, Operation | 'nobody'>();
  const settle = (job: string, taker: Operation | 'nobody'): void => {
    const push = pushOf.get(job) ?? fail('replies', `nobody has pushed the job ${job}`);
    if (takers.has(push)) fail('serial order', `the job is there twice of ${describe(push)}`);
    takers.set(push, taker);
  };
  for (const job of left) settle(job, 'nobody');
  for (const pop of pops) for (const { seen } of pop.steps) if (typeof seen === 'string') settle(seen, pop);

  const lost = pushes.filter((push) => order.isTrusted(push) && !takers.has(push));
  const unansweredCount = pops.filter(({ outcome }) => outcome === 'unknown').length;
  if (lost.length > unansweredCount) fail('acknowledged', `${lost.length} jobs are lost, such as that of ${describe(lost[0]!)}`);
  if (lost.length > 0) reach('a client leaves with a job that it has popped');

  const numbers = new Map(operations.map((operation, number) => [operation, number]));
  const isBefore = (one: Operation, other: Operation | undefined): boolean =>
    other !== undefined && (one.answeredMs < other.sentMs || (one.connection === other.connection && numbers.get(one)! < numbers.get(other)!));
  const pushesTo = Map.groupBy(takers.keys(), ({ steps }) => steps[0]!.key);
  for (const pop of pops.filter((each) => order.isTrusted(each))) {
    const source = pushOf.get(pop.steps.find(({ seen }) => seen !== null)?.seen as string);
    if (source === undefined) reach('a pop on several keys times out');
    else if (source.sentMs > pop.sentMs) reach('a pop on several keys is served by a later push');
    order.add(source, pop, 'pops that job');
    // The keys before the one with the job were empty, and that one had no older job.
    for (const { key, seen } of pop.steps) {
      for (const push of pushesTo.get(key) ?? []) {
        if (!isBefore(push, source) && !(seen === null && isBefore(push, pop))) continue;
        const taker = takers.get(push)!;
        if (taker === 'nobody') fail('serial order', `${describe(pop)} passes over the job of ${describe(push)}`);
        order.add(taker, pop, 'would have got that job otherwise');
      }
      if (seen !== null) break;
    }
  }
}
