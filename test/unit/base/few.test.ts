import { expect, test } from 'vitest';
import {
  countOf,
  type Few,
  forEachMember,
  hasMember,
  membersOf,
  withMember,
  withoutMember,
} from '../../../src/base/few.ts';

test.each([1, 2, 16, 17, 100])('a set grows to %i members, and shrinks to none', (count) => {
  const model = new Set<number>();
  let few: Few<number> | undefined;
  const check = (member: number): void => {
    const visited: number[] = [];
    if (few !== undefined) forEachMember(few, (each) => visited.push(each));
    expect([countOf(few), hasMember(few, member), visited]).toEqual([model.size, model.has(member), [...model]]);
    expect(few === undefined ? [] : membersOf(few)).toEqual(visited);
  };
  for (let member = 0; member < count; member++) {
    few = withMember(few, member);
    model.add(member);
    check(member);
  }
  for (let i = 0; i < count; i++) {
    const member = (i * 7 + 1) % count;
    few = withoutMember(few!, member);
    model.delete(member);
    check(member);
  }
  expect(few).toBeUndefined();
});
