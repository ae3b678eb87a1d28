import { expect, it } from 'vitest';
import { fullNames, rows } from '../../../src/commands/table/table.ts';
import { resumed, timeoutMsOf } from '../../../src/forward/blocked-commands.ts';
import { Request } from '../../../src/protocol/request.ts';

/** Each blocking command with a timeout of 5 s, which is marked. */
const lines = [
  'blpop a b (5)', 'brpop a (5)', 'blmpop (5) 1 a LEFT', 'blmove a b LEFT LEFT (5)', 'brpoplpush a b (5)', 'blmovem a b LEFT LEFT (5) COUNT 2 OBO', 'bzpopmin a (5)',
  'bzpopmax a (5)', 'bzmpop (5) 1 a MIN', 'bzmove a b MIN (5) COUNT 2', 'xread COUNT 1 BLOCK (5000) STREAMS block 0', 'xreadgroup GROUP block streams BLOCK (5000) STREAMS a >',
  'ts.read a 7 BLOCK (5000) 1',
];

const requestOf = (line: string): Request => Request.of(fullNames.indexOf(line.split(' ')[0]!), line.replaceAll(/[()]/g, '').split(' ').map((word) => Buffer.from(word)));
const lineOf = (request: Request | undefined): string | undefined => request && Array.from({ length: request.argc }, (_, i) => request.text(i)).join(' ');

it('knows every command that waits for keys', () => {
  expect(lines.map((line) => line.split(' ')[0]).toSorted()).toEqual(fullNames.filter((_, id) => 'mayWait' in rows[id]!).toSorted());
});

it.each([...lines, 'wait 1 (5000)', 'waitaof 1 1 (5000)'])('gives %s the rest of its timeout', (line) => {
  expect(timeoutMsOf(requestOf(line))).toBe(5000);
  expect(lineOf(resumed(requestOf(line), 1250, []))).toBe(line.replace('(5)', '1.25').replace('(5000)', '1250'));
});

it('never turns a time that is over into a wait for ever, and leaves such a wait as it is', () => {
  expect(lineOf(resumed(requestOf('blpop a 5'), -20, []))).toBe('blpop a 0.001');
  expect(lineOf(resumed(requestOf('blpop a 0'), Infinity, []))).toBe('blpop a 0');
});

it('has XREAD go on behind the ids that the streams had, or not at all', () => {
  const request = requestOf('xread BLOCK 0 STREAMS a b c $ 1-1 +');
  expect(lineOf(resumed(request, Infinity, ['5-0', '0-0']))).toBe('xread BLOCK 0 STREAMS a b c 5-0 1-1 0-0');
  expect(resumed(request, Infinity, [])).toBeUndefined();
  expect(resumed(requestOf('ts.read a $ BLOCK 0 1'), Infinity, [])).toBeUndefined();
});
