/** The way of a request through the door and a shard allocates nothing: not a string, not a closure, not a boxed number. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { longOnly } from '../../support/long-run.ts';

const root = new URL('../../..', import.meta.url).pathname;
/** The server is started with these flags: functions that are inlined do not box the numbers that go in and out. */
const flags = readFileSync(`${root}/src/node-options.txt`, 'utf8').match(/--max-[\w-]+=\d+/g)!;
/** What V8 inlines depends on what it has compiled by then, which on a background thread depends on the machine's load. */
const compileInOrder = ['--no-concurrent-recompilation', '--no-concurrent-osr'];

type Case = [names: string[], condition: string, options: string[]];

test.each<Case>([
  [['GET', 'SET', ...longOnly('INCR')], '', []],
  ...longOnly<Case>([['GET', 'SET'], ' with 16 shards', ['--shards', '16']], [['GET'], ' while hot keys are counted', ['--hot-keys']]),
])('the way of %s allocates nothing on the JavaScript heap%s', (names, _, options) => {
  const args = [...flags, ...compileInOrder, `${root}/bench/micro/request-path.ts`, '--pipeline', '1', '--passes', '0', '--samples', '10', ...options, ...names];
  const lines = execFileSync(process.execPath, args, { encoding: 'utf8' }).trim().split('\n');
  const bytes = lines.map((line) => /^(\w+) .* ([\d.]+) B$/.exec(line)!).map(([, name, each]) => [name, Number(each)]);
  expect(bytes.map(([name]) => name)).toEqual(names);
  // The least thing there is takes 16 bytes.
  expect(bytes.filter(([, each]) => Number(each) >= 4)).toEqual([]);
}, 180_000);
