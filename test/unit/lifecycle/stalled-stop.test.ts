/** How long a stop waits for its steps, with the clock in the test's hands. */
import { mkdirSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { makeLogger } from '../../../src/base/logger.ts';
import { Control } from '../../../src/channel/control.ts';
import { runShutdown, type ShutdownStep } from '../../../src/lifecycle/shutdown.ts';
import { whileRunning, whileSaving, whileSyncing } from '../../../src/server/stop-progress.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] }));
afterEach(() => void vi.useRealTimers());

const endless = (more: Partial<ShutdownStep>): ShutdownStep => ({
  name: 'save',
  timeoutMs: 60_000,
  run: () => new Promise(() => {}),
  ...more,
});

/** Runs a stop for at most `secondsMax`. Its outcome is undefined if it has not ended by then. */
async function stop(steps: ShutdownStep[], { isStuck = false, secondsMax = 1000 } = {}) {
  const lines: string[] = [];
  const logger = makeLogger((level, line) => void (level === 'warning' && lines.push(line)));
  let outcome: unknown;
  void runShutdown(steps, logger, () => isStuck).then((result) => (outcome = result));
  for (let seconds = 1; ; seconds++) {
    await vi.advanceTimersByTimeAsync(1000);
    if (outcome !== undefined || seconds === secondsMax) return { outcome, seconds, lines };
  }
}

function makeNode() {
  const values = { dir: makeTempDir('stop'), appenddirname: 'aof', 'rdb-save-incremental-fsync': true };
  const node = {
    config: { values },
    disk: { isStalled: false },
    persistence: { watch: { current: { loadedBytes: 0 } } },
    pool: { control: Control.create(1, 1), stats: [] },
    stuckShards: { areAny: false, progress: '' },
  };
  const resize = (name: string, bytes: number): void => {
    const path = join(values.dir, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, '', { flag: 'a' });
    truncateSync(path, bytes);
  };
  return { node, host: node as never, resize };
}

test('a save that stalls ends the process, although one that fails would not', async () => {
  const later = vi.fn<() => void>();
  expect(await stop([endless({ saves: true, mustSucceed: true }), endless({ run: later })])).toEqual({
    outcome: { isComplete: true, failedSteps: ['save'] },
    seconds: 60,
    lines: ['Shutdown: failed to save: no progress for 60000 ms', expect.stringMatching(/^Could not save, .* exits/)],
  });
  expect(later).not.toHaveBeenCalled();
});

test('a stuck node waits 20 s in all, and then a moment for each step', async () => {
  const { seconds, lines } = await stop([endless({}), endless({}), endless({ saves: true })], { isStuck: true });
  expect([seconds, lines[0]]).toEqual([26, expect.stringMatching(/since the node is stuck$/)]);
});

test('a stuck node whose save fails does not go on', async () => {
  const failing = endless({ saves: true, mustSucceed: true, run: () => Promise.reject(new Error('no directory')) });
  expect((await stop([failing], { isStuck: true })).outcome).toMatchObject({ isComplete: true });
});

test('a step that moves is not cut short, even on a stuck node', async () => {
  const moving = endless({ saves: true, isProgressing: () => true });
  expect((await stop([moving], { isStuck: true })).outcome).toBeUndefined();
});

test.each([
  ['temp-1.rdb', 0],
  ['aof/gen-2/shard-0/appendonly.aof.1.base.rdb', 1000],
  ['aof/gen-1/shard-0/temp-1.base', 1000],
])('a save moves while %s grows, and gets %i ms more for its last sync', async (name, extraMs) => {
  const { host, resize } = makeNode();
  const { isProgressing, extraMs: extra } = whileSaving(host);
  const looksUntil = async (outcome: boolean): Promise<void> => {
    while (isProgressing() !== outcome) await delay(1);
  };
  await looksUntil(false);
  resize(name, 1);
  await looksUntil(true);
  await looksUntil(false);
  resize('aof/gen-1/shard-0/appendonly.aof.1.incr.aof', 50_000_000);
  resize(name, 5_000_000);
  await looksUntil(true);
  expect(extra()).toBeCloseTo(extraMs);
});

test.each([
  [true, 300],
  [false, 61],
])('a script that never ends holds up a save that is wanted (%s) for %i s', async (isWanted, seconds) => {
  const { node, host } = makeNode();
  node.pool.control.locks.owners.beginStep(0, 0, 1);
  expect((await stop([endless(whileSaving(host, () => isWanted))])).seconds).toBe(seconds);
});

test('a load is waited for while it moves, and not for as long as it is under way', async () => {
  const { node, host } = makeNode();
  let looks = 0;
  Object.defineProperty(node.persistence.watch.current, 'loadedBytes', { get: () => Math.min(200, ++looks) });
  expect((await stop([endless(whileRunning(host, () => true, 5000))])).seconds).toBeCloseTo(265, -1);
  expect((await stop([endless(whileRunning(host, () => false, 5000))])).seconds).toBe(6);
});

test('one sync of 1 GB gets the time of a slow disk', async () => {
  const effectLogs = [{ written: 1e9, progress: { durableLength: 0, lengthAt: (at: number) => at } }];
  expect((await stop([endless(whileSyncing({ pool: { effectLogs } } as never))])).seconds).toBe(260);
});
