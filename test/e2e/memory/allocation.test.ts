/** The way of a request through the door and a shard allocates nothing: not a string, not a closure, not a boxed number. */
import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { longOnly } from '../../support/long-run.ts';

const root = new URL('../../..', import.meta.url).pathname;
/**
 * Functions that are inlined do not box the numbers that go in and out. What V8 inlines differs from one process to the next, so here it
 * inlines only the small functions that it always does. It compiles at once, whatever the machine's load.
 */
const flags = ['--max-inlined-bytecode-size-cumulative=0', '--no-concurrent-recompilation', '--no-concurrent-osr'];

type Case = [names: string[], condition: string, options: string[]];

test.each<Case>([
  [['GET', 'SET', ...longOnly('INCR')], '', []],
  ...longOnly<Case>([['GET', 'SET'], ' with 16 shards', ['--shards', '16']], [['GET'], ' while hot keys are counted', ['--hot-keys']]),
])('the way of %s allocates nothing on the JavaScript heap%s', (names, _, options) => {
  const args = [...flags, `${root}/bench/micro/request-path.ts`, '--pipeline', '1', '--passes', '0', '--samples', '3', ...options, ...names];
  const lines = execFileSync(process.execPath, args, { encoding: 'utf8' }).trim().split('\n');
  const bytes = lines.map((line) => /^(\w+) .* ([\d.]+) B$/.exec(line)!).map(([, name, each]) => [name, Number(each)]);
  expect(bytes.map(([name]) => name)).toEqual(names);
  // The smallest object takes 16 bytes.
  expect(bytes.filter(([, each]) => Number(each) >= 4)).toEqual([]);
});
