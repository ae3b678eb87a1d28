import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { longOnly } from './long-run.ts';

const root = new URL('../..', import.meta.url).pathname;
const tools = ['test/soak/main.ts', ...longOnly(
  'test/fuzz/main.ts', 'bench/load/main.ts', 'test/crash/main.ts', 'test/generator/main.ts', 'test/sim/main.ts', 'bench/micro/request-path.ts',
)];

function run(tool: string, option: string): { status: number | null; stdout: string; stderr: string } {
  return spawnSync(process.execPath, [root + tool, option], { encoding: 'utf8' });
}

test.each(tools)('%s tells its options, and does nothing, when it is asked', (tool) => {
  const { status, stdout, stderr } = run(tool, '--help');
  expect([status, stderr]).toEqual([0, '']);
  expect(stdout).toMatch(/npm run|node bench/);
});

test('a tool tells its options, and does nothing, when it does not know one', () => {
  const [asked, wrong] = [run(tools[0]!, '--help'), run(tools[0]!, '--no-such-option')];
  expect([wrong.status, wrong.stdout]).toEqual([2, '']);
  expect(wrong.stderr).toMatch(/^Unknown option '--no-such-option'/);
  expect(wrong.stderr.endsWith(asked.stdout)).toBe(true);
});
