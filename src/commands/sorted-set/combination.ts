/**
 * Unions, intersections and differences of sorted sets and sets, and how scores come together in them. Sums are
 * rounded in the order in which Redis adds: from the smallest input to the largest.
 */
import { NewMember } from '../../keyspace/sorted-sets/new-member.ts';
import { PutFlag, PutResult, type SortedSets } from '../../keyspace/sorted-sets/sorted-sets.ts';
import type { Operand } from './operand.ts';

const combined = new NewMember();

export type Aggregate = 'sum' | 'min' | 'max' | 'count';

/** Puts the union into a draft that is being filled. */
export function unite(operands: readonly Operand[], aggregate: Aggregate, sortedSets: SortedSets, draft: number): void {
  for (const operand of bySize(operands)) {
    operand.each((member) => {
      const { bytes, offset, length } = member;
      const score = orZero(weighted(operand, member.score, aggregate));
      if (sortedSets.put(draft, combined.of(score, bytes, offset, length), PutFlag.ifAbsent) === PutResult.skipped) {
        combined.score = aggregated(aggregate, combined.score, score);
        sortedSets.setScore(draft, combined);
      }
      return true;
    });
  }
}

/** Puts the intersection into a draft that is being filled. */
export function intersect(operands: readonly Operand[], aggregate: Aggregate, sortedSets: SortedSets, draft: number): void {
  const [smallest, ...others] = bySize(operands);
  smallest!.each((member) => {
    let score = orZero(weighted(smallest!, member.score, aggregate));
    for (const other of others) {
      const further = other.scoreOf(member);
      if (Number.isNaN(further)) return true;
      score = aggregated(aggregate, score, weighted(other, further, aggregate));
    }
    sortedSets.put(draft, combined.of(score, member.bytes, member.offset, member.length));
    return true;
  });
}

/** The number of members that all operands have, counted up to `limit`; 0 is no limit. */
export function countCommon(operands: readonly Operand[], limit: number): number {
  let count = 0;
  const [smallest, ...others] = bySize(operands);
  smallest!.each((member) => others.some((other) => Number.isNaN(other.scoreOf(member))) || ++count !== limit);
  return count;
}

/** Puts what only the first operand has into a draft that is being filled. */
export function subtract([first, ...others]: readonly Operand[], sortedSets: SortedSets, draft: number): void {
  first!.each((member) => {
    const isElsewhere = others.some((other) => !Number.isNaN(other.scoreOf(member)));
    if (!isElsewhere) sortedSets.put(draft, combined.of(member.score, member.bytes, member.offset, member.length));
    return true;
  });
}

function bySize(operands: readonly Operand[]): Operand[] {
  return operands.toSorted((a, b) => a.size - b.size);
}

function weighted(operand: Operand, score: number, aggregate: Aggregate): number {
  return aggregate === 'count' ? operand.weight : operand.weight * score;
}

function aggregated(aggregate: Aggregate, old: number, next: number): number {
  if (aggregate === 'min') return next < old ? next : old;
  if (aggregate === 'max') return next > old ? next : old;
  return orZero(old + next);
}

/** Returns the score, or 0 for what is no number: infinity times 0, and infinity less infinity. */
function orZero(score: number): number {
  return Number.isNaN(score) ? 0 : score;
}
