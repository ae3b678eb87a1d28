import { test } from 'vitest';
import { evaluate } from '../lua/sandbox.ts';
import { cpuMsOf, expectBelow, mediansOf } from './medians.ts';

const compileMs = 10;
const loop = (body: string): string => `local s = ('item number 7, '):rep(2000) for i = 1, 200 do s:${body} end`;
const timeOf = (call: string) => () => cpuMsOf(() => evaluate(loop(call)));

test.each(["find('f3c1-77ab')", "match('id=(%d+)')", "gsub('[;|]', '')", "gmatch('%b<>')()", "match('^(.-);')"])(
  'a pattern passes bytes that do not fit about as fast as a loop would: %s',
  async (call) => {
    const medians = await mediansOf(timeOf(call), timeOf("find('^[^;]*')"));
    expectBelow(medians, 5 * (medians.control + compileMs));
  },
);
