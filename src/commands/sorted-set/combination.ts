/**
 * Unions, intersections and differences of sorted sets and sets, and how scores come together in them. Sums are
 * rounded in the order in which Redis adds: from the smallest input to the largest.
 */
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { bySize } from '../call/by-size.ts';
import type { MadeMembers } from './made-members.ts';
import type { Operand, ScoredMember } from './operand.ts';

export type Aggregate = 'sum' | 'min' | 'max' | 'count';

export function unite(operands: readonly Operand[], aggregate: Aggregate, keyspace: Keyspace, made: MadeMembers): void {
  const sorted = bySize(operands, 1);
  made.beginIndex(sorted.reduce((sum, { size }) => sum + size, 0));
  for (const operand of sorted) {
    operand.each((member) => {
      const score = orZero(weighted(operand, member.score, aggregate));
      const known = made.findOrAdd(keyspace, member, score);
      if (known >= 0) made.scored.keys[known] = aggregated(aggregate, made.scored.keys[known]!, score);
      return true;
    });
  }
}

export function intersect(operands: readonly Operand[], aggregate: Aggregate, made: MadeMembers): void {
  const sorted = bySize(operands, 1);
  const smallest = sorted[0]!;
  smallest.each((member) => {
    let score = orZero(weighted(smallest, member.score, aggregate));
    for (let i = 1; i < sorted.length; i++) {
      const further = sorted[i]!.scoreOf(member);
      if (Number.isNaN(further)) return true;
      score = aggregated(aggregate, score, weighted(sorted[i]!, further, aggregate));
    }
    made.add(member, score);
    return true;
  });
}

/** The number of members that all operands have, counted up to `limit`; 0 is no limit. */
export function countCommon(operands: readonly Operand[], limit: number): number {
  let count = 0;
  const sorted = bySize(operands, 1);
  sorted[0]!.each((member) => !othersAgree(sorted, member, true) || ++count !== limit);
  return count;
}

/** Makes what only the first operand has. */
export function subtract(operands: readonly Operand[], made: MadeMembers): void {
  operands[0]!.each((member) => {
    if (othersAgree(operands, member, false)) made.add(member, member.score);
    return true;
  });
}

/** Whether all operands but the first have the member, or else all lack it. */
function othersAgree(operands: readonly Operand[], member: ScoredMember, isThere: boolean): boolean {
  for (let i = 1; i < operands.length; i++) if (Number.isNaN(operands[i]!.scoreOf(member)) === isThere) return false;
  return true;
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
