/**
 * A set that is not empty and mostly has one or two members, as the subscribers of a channel do. A single member stands
 * for itself and a few are an array, since a real set takes 300 bytes. Each change returns what to keep from then on.
 */
import { ChurnSet } from './churn-map.ts';

/** A member is no array and no ChurnSet. */
export type Few<Member> = Member | readonly Member[] | ChurnSet<Member>;

const arrayLengthMax = 16;

export function countOf<Member>(few: Few<Member> | undefined): number {
  if (few instanceof ChurnSet) return few.size;
  return Array.isArray(few) ? few.length : Number(few !== undefined);
}

export function hasMember<Member>(few: Few<Member> | undefined, member: Member): boolean {
  if (few instanceof ChurnSet) return few.has(member);
  return Array.isArray(few) ? few.includes(member) : few === member;
}

export function membersOf<Member>(few: Few<Member>): readonly Member[] {
  if (few instanceof ChurnSet) return [...few];
  return Array.isArray(few) ? few : [few as Member];
}

export function forEachMember<Member>(few: Few<Member>, action: (member: Member) => void): void {
  if (few instanceof ChurnSet) few.forEach((_, member) => action(member));
  else if (Array.isArray(few)) for (const member of few) action(member);
  else action(few as Member);
}

/** Adds a member that is not there. */
export function withMember<Member>(few: Few<Member> | undefined, member: Member): Few<Member> {
  if (few === undefined) return member;
  // Unlike a push or a spread, this leaves no spare room in the array.
  if (!(few instanceof ChurnSet) && countOf(few) < arrayLengthMax) return membersOf(few).concat(member);
  const set = few instanceof ChurnSet ? few : new ChurnSet<Member>();
  if (set !== few) for (const other of membersOf(few)) set.add(other);
  set.add(member);
  return set;
}

/** Removes a member that is there. Returns undefined if it was the last. */
export function withoutMember<Member>(few: Few<Member>, member: Member): Few<Member> | undefined {
  if (countOf(few) === 1) return undefined;
  if (!(few instanceof ChurnSet)) return membersOf(few).toSpliced(membersOf(few).indexOf(member), 1);
  few.delete(member);
  return few;
}
