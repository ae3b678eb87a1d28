/**
 * Unions, intersections and differences of sorted sets and sets, and how scores come together in them. Sums are
 * rounded in the order in which Redis adds: from the smallest input to the largest.
 */
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { sortBySize, totalSize } from '../call/inputs.ts';
import { MadeMembers } from './made-members.ts';
import type { Operand, ScoredMember } from './operand.ts';

export type Aggregate = 'sum' | 'min' | 'max' | 'count';

/** So many look-ups take about as long as putting a member into an index. */
const lookUpsPerMember = 4;
const met = new MadeMembers();

export function unite(operands: Operand[], aggregate: Aggregate, keyspace: Keyspace, made: MadeMembers): void {
  sortBySize(operands, 0, 1);
  made.beginIndex(totalSize(operands));
  for (const operand of operands) {
    for (let member = operand.first(); member !== undefined; member = operand.next()) {
      const score = orZero(weighted(operand, member.score, aggregate));
      const known = made.findOrAdd(keyspace, member, score);
      if (known >= 0) made.scored.keys[known] = aggregated(aggregate, made.scored.keys[known]!, score);
    }
  }
}

export function intersect(operands: Operand[], aggregate: Aggregate, made: MadeMembers): void {
  sortBySize(operands, 0, 1);
  const smallest = operands[0]!;
  for (let member = smallest.first(); member !== undefined; member = smallest.next()) {
    let score = orZero(weighted(smallest, member.score, aggregate));
    let i = 1;
    for (; i < operands.length; i++) {
      const further = operands[i]!.scoreOf(member);
      if (Number.isNaN(further)) break;
      score = aggregated(aggregate, score, weighted(operands[i]!, further, aggregate));
    }
    if (i === operands.length) made.add(member, score);
  }
}

/** The number of members that all operands have, counted up to `limit`; 0 is no limit. */
export function countCommon(operands: Operand[], limit: number): number {
  sortBySize(operands, 0, 1);
  const smallest = operands[0]!;
  let count = 0;
  for (let member = smallest.first(); member !== undefined; member = smallest.next()) {
    if (othersAgree(operands, member, true) && ++count === limit) break;
  }
  return count;
}

/** Makes what only the first operand has. */
export function subtract(operands: readonly Operand[], keyspace: Keyspace, made: MadeMembers): void {
  const first = operands[0]!;
  if (first.size * (operands.length - 1) > lookUpsPerMember * totalSize(operands)) {
    return subtractUnion(operands, keyspace, made);
  }
  for (let member = first.first(); member !== undefined; member = first.next()) {
    if (othersAgree(operands, member, false)) made.add(member, member.score);
  }
}

/** The same, by one index of all others, instead of a look into each. */
function subtractUnion(operands: readonly Operand[], keyspace: Keyspace, made: MadeMembers): void {
  try {
    met.beginIndex(totalSize(operands));
    for (let i = operands.length - 1; i >= 0; i--) {
      const operand = operands[i]!;
      for (let member = operand.first(); member !== undefined; member = operand.next()) {
        if (met.findOrAdd(keyspace, member, 0) < 0 && i === 0) made.add(member, member.score);
      }
    }
  } finally {
    met.clear();
  }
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
