/** The work of a command grows in proportion to its list. `npm run bench -- --parts growth` measures all of them. */
import { expect, test, vi } from 'vitest';
import { Role } from '../../../src/acl/role.ts';
import { User } from '../../../src/acl/user.ts';
import { Call } from '../../../src/commands/call/call.ts';
import { Operand } from '../../../src/commands/sorted-set/operand.ts';
import { fullNames, rows } from '../../../src/commands/table/table.ts';
import type { Samples } from '../../../src/families/time-series/chunk.ts';
import { Chunks } from '../../../src/families/time-series/chunks.ts';
import { withoutExample } from '../../examples/example-calls.ts';
import { listCalls, listCommands, type Naming, namings } from '../../examples/list-calls.ts';
import { CommandBench } from './command-bench.ts';

test('the survey has a call of each command that takes a list', () => {
  const called = new Set(listCalls.flatMap(({ ids }) => ids));
  const lacking = fullNames.filter((name, id) => {
    const isExcused = Object.values(withoutExample).some((names) => names.test(name.toLowerCase()));
    return rows[id]!.text.syntax.includes('...') && !called.has(id) && !isExcused;
  });
  expect(lacking).toEqual([]);
});

function run(bench: CommandBench, text: string, count: number, naming: Naming = namings.existing): unknown {
  return listCommands(text, count, naming)
    .map((words) => bench.read(words.map(String)))
    .at(-1);
}

const count = 300;

test.each([
  ['SUNIONCARD % (k#)', count + 1, 0],
  ['SUNIONCARD <more> all (k#)', 2 * count + 1, count + 1],
  ['SUNIONCARD % (k#) LIMIT 7', 7, 0],
  ['SUNIONCARD % (k#) LIMIT 9999', count + 1, 0],
  ['SDIFFCARD <more> all (k#)', count, count + 1],
  ['SDIFFCARD <more> all (k#) LIMIT 7', 7, 7],
  ['SDIFFSTORE d all (k#)', count, count + 1],
])('%s looks at each member a few times', (text, ofExisting, ofMissing) => {
  const bench = new CommandBench({ shards: 3 });
  run(bench, '* SADD k# common m# && SADD all common (a#)', count);
  const spies = bench.keyspaces.flatMap(({ sets }) => [vi.spyOn(sets, 'hasLive'), vi.spyOn(sets, 'add')]);
  expect([run(bench, text, count), run(bench, text, count, namings.missing)]).toEqual([ofExisting, ofMissing]);
  expect(spies.reduce((sum, { mock }) => sum + mock.calls.length, 0)).toBeLessThan(10 * count);
  bench.checkAndFlush();
});

test('ZDIFF does not look for each member in each of many keys', () => {
  const bench = new CommandBench({ shards: 3 });
  run(bench, '* ZADD k# 1 common 2 m# && SADD k0x a0 && ZADD all 0 common 5 m7 (# a#)', count);
  using lookUps = vi.spyOn(Operand.prototype, 'scoreOf');
  const kept = Array.from({ length: count - 1 }, (_, i) => [`a${i + 1}`, String(i + 1)]).flat();
  expect(run(bench, `ZDIFF ${count + 2} all k0x (k#) WITHSCORES`, count)).toEqual(kept);
  expect(run(bench, 'ZDIFFSTORE d <more> all (k#)', count, namings.missing)).toBe(count + 2);
  expect(lookUps.mock.calls.length).toBeLessThan(10 * count);
  bench.checkAndFlush();
});

test.each([
  ['', 'ZMPOP % (k#) MIN'],
  ['* XGROUP CREATE k# g 0 MKSTREAM', 'XREADGROUP GROUP g c STREAMS (k#) (>)'],
])('%s; %s does not measure all arguments for each key', (preparation, text) => {
  const bench = new CommandBench();
  run(bench, preparation, count);
  using lengths = vi.spyOn(Call.prototype, 'length');
  expect(run(bench, text, count)).toBeNull();
  expect(lengths.mock.calls.length).toBeLessThan(50 * count);
});

test('JSON.MSET asks for the room of a document once, however often it names it', () => {
  const bench = new CommandBench({ maxBytes: 2 ** 26 });
  run(bench, 'JSON.SET k $ {} && * JSON.SET k $.m# 1', 1000);
  expect(run(bench, 'JSON.MSET (k $.m# 2) && JSON.OBJLEN k', 1000, namings.missing)).toBe(2000);
});

test('a series passes many filters as it does few', () => {
  const bench = new CommandBench();
  run(bench, 'TS.CREATE k LABELS a b (l# v)', count);
  const lines = ['(l#=v)', 'a=b (l#!=w)', 'a=b (x#=)', '(l#=v) a=c', '(l#=v) a!=b', '(l#=v) v!='];
  expect(lines.map((filters) => run(bench, `TS.QUERYINDEX ${filters}`, count))).toEqual([
    ['k'],
    ['k'],
    ['k'],
    [],
    [],
    [],
  ]);
});

test('the rules of a user are added without a search through those before', () => {
  const user = new User('u', false);
  const rules = Array.from({ length: count }, (_, i) => [`%R~k${i}`, `&c${i}`, `>p${i}`, `+select|${i}`]).flat();
  const spies = (['find', 'some', 'filter', 'includes'] as const).map((name) => vi.spyOn(Array.prototype, name));
  for (const rule of [...rules, '%W~k0', '&c0', '<p1', '+select|0']) user.apply(rule, false);
  const searched = spies.flatMap(({ mock }) => mock.contexts as unknown[][]).map(({ length }) => length);
  for (const spy of spies) spy.mockRestore();
  expect(Math.max(0, ...searched)).toBeLessThan(count / 2);
  expect(user.passwords.size).toBe(count - 1);
  expect(user.rights).toMatch(/^~k0 %R~k1 .* &c0 &c1 .* &c299 -@all \+select\|1 .* \+select\|0$/);
});

test.each(['on', 'role=r'])('selectors behind %s are added without a copy of those before', (first) => {
  const [user, role] = [new User('u', false), Role.empty('r', false)];
  role.apply('~shared', false);
  user.apply(first, false, new Map([['r', role]]));
  const lists = new Set<unknown>();
  for (let i = 0; i < count; i++) {
    user.apply(`(~k${i})`, false);
    lists.add(user.own).add(user.selectors);
  }
  expect(lists.size).toBeLessThan(20);
  const keys = (): string[] => user.rights.match(/~\w+/g) ?? [];
  const ofRole = first === 'on' ? [] : ['~shared'];
  expect(keys()).toEqual([...Array.from({ length: count }, (_, i) => `~k${i}`), ...ofRole]);
  for (const rule of ['clearselectors', '(~last)']) user.apply(rule, false);
  expect(keys()).toEqual(['~last', ...ofRole]);
});

test.each(['LAST', 'FIRST'])('a late sample reads a bounded part of its series, under the policy %s', (policy) => {
  const bench = new CommandBench();
  run(bench, `TS.CREATE k DUPLICATE_POLICY ${policy} && TS.MADD (k # 1)`, 5000);
  using reads = vi.spyOn(Chunks.prototype, 'samplesOf');
  run(bench, 'TS.MADD (k # 2)', count);
  const sampleCount = reads.mock.results.reduce((sum, { value }) => sum + (value as Samples).times.length, 0);
  expect(sampleCount).toBeLessThan(1100 * count);
  const sum = 5000 + (policy === 'LAST' ? count : 0);
  expect(bench.read('TS.RANGE k - + AGGREGATION sum 10000'.split(' '))).toEqual([[0, String(sum)]]);
  bench.checkAndFlush();
});
