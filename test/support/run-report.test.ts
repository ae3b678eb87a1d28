import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { conditionAt, type RunReport, skippedLine } from './run-report.ts';
import { makeTempDir } from './temp-dir.ts';

test.each([
  ["test.runIf(has('a') && b)('x', () => {});", 1, "needs has('a') && b"],
  ["  it.skipIf(a).each([\n1,\n])('x', () => {});", 3, 'since a'],
  ["describe.runIf(a)('x', () => {\n  test('y', f);\n  test.runIf(b)('z', f);\n});", 2, undefined],
])('the condition in %j at line %d is: %s', (source, line, condition) => {
  expect(conditionAt(source, line)).toBe(condition);
});

test('the summary tells why tests were skipped, and counts a run without a report as failed', () => {
  const cwd = makeTempDir();
  const report: RunReport = { passedCount: 2, failed: [], skipped: [{ file: 'a.test.ts', reason: 'needs hasS3' }] };
  writeFileSync(`${cwd}/one.json`, JSON.stringify(report));
  const words = [`${import.meta.dirname}/summarize-runs.ts`, 'one.json', 'two.json'];
  const { status, stdout } = spawnSync(process.execPath, words, { cwd, encoding: 'utf8', env: {} });
  expect(stdout).toContain('1 skipped: needs hasS3 (a.test.ts)');
  expect([status, stdout.split('\n').at(-2)]).toEqual([1, '2 passed, 1 failed, 1 skipped']);
});

test('a release fails for tests that its host could not run, and for no other skips', () => {
  const cwd = makeTempDir();
  const skipped = ['needs hasS3', 'needs isLong && hasS3', 'since isCluster'].map((reason) => ({ file: 'a', reason }));
  for (const isLong of [false, true]) {
    writeFileSync(`${cwd}/${isLong}.json`, JSON.stringify({ isLong, passedCount: 1, failed: [], skipped }));
  }
  const words = [`${import.meta.dirname}/summarize-runs.ts`, 'false.json', 'true.json'];
  const { status, stdout } = spawnSync(process.execPath, words, { cwd, encoding: 'utf8', env: { NO_SKIPS: 'yes' } });
  expect(stdout.match(/(?<=FAILED: .*: ).*/g)).toEqual(['needs hasS3', 'needs hasS3', 'needs isLong && hasS3']);
  expect(status).toBe(1);
});

test('the last line of npm test says how to run what was skipped', () => {
  const skipped = ['needs isLong', 'needs isLong && hasS3', 'needs hasRedis()'].map((reason) => ({
    file: 'a',
    reason,
  }));
  const [files, ...parts] = skippedLine({ passedCount: 1, failed: [], skipped }, 'quick').split('; ');
  expect(files).toMatch(/^Skipped: \d+ files with real processes \(npm run test:system\)$/);
  expect(parts).toEqual([
    '2 tests of the full size (npm run test:system)',
    expect.stringMatching(/^\d+ files with bounds on time \(npm run test:timing\)$/),
    '1 tests that need root or a program such as redis-server (.ci/run has them).',
  ]);
});
