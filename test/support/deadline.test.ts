import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, test } from 'vitest';
import { Deadline } from './deadline.ts';
import { descendantsBusyMs, treeCpuSeconds } from './process-tree.ts';
import { until } from './until.ts';

/** Returns when a deadline passes while processes take `share` of a core until `busyUntilMs`. */
function endOf(timeoutMs: number, share: number, busyUntilMs = Infinity): number {
  let nowMs = 0;
  const busyMs = () => share * Math.min(nowMs, busyUntilMs);
  const deadline = new Deadline(timeoutMs, () => nowMs, busyMs);
  for (let againMs = deadline.check(); againMs > 0; againMs = deadline.check()) nowMs += againMs;
  return nowMs;
}

test.each([
  ['idle servers', 30_000, 0.05, Infinity, 30_000],
  ['servers that work for a minute', 30_000, 1, 60_000, 90_000],
  ['servers in an endless loop', 30_000, 1, Infinity, 150_000],
  ['a short timeout', 2000, 1, Infinity, 2000],
])('a deadline counts from the last progress: %s', (_, timeoutMs, share, busyUntilMs, endMs) => {
  expect(endOf(timeoutMs, share, busyUntilMs)).toBe(endMs);
});

test.runIf(process.platform === 'linux')(
  "a grandchild's work is seen, and its CPU time also after its end",
  async () => {
    const [busyMs, cpuSeconds] = [descendantsBusyMs(), treeCpuSeconds()];
    const work = 'while (process.cpuUsage().user < 200_000); console.log(); process.stdin.resume()';
    const child = spawn('sh', ['-c', '"$0" -e "$1"; true', process.execPath, work]);
    await once(child.stdout, 'data');
    await until('the work shows', () => descendantsBusyMs() - busyMs >= 150);
    child.stdin.end();
    await once(child, 'close');
    expect(treeCpuSeconds() - cpuSeconds).toBeGreaterThan(0.15);
  },
);
