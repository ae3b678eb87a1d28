/** kill -9 under load: nothing acknowledged is lost, and the check would notice. `npm run crash -- --kills 100` kills more often. */
import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { isLong, sized } from '../support/long-run.ts';
import { startSubject } from '../support/start-server.ts';
import { seed } from '../unit/base/seed.ts';
import { startColdSubject } from './cold-subject.ts';
import { POLICIES, runCrashes } from './crash-run.ts';
import { prlimit, runPrimaryEnds } from './primary-run.ts';
import { Expectation } from './expectation.ts';
import { SharedCounter } from './shared-counter.ts';
import { WriteOrder } from './write-order.ts';

const killCount = 2;

test.each(sized<readonly (typeof POLICIES)[number][]>(['no'], POLICIES))(`under %s, ${killCount} kills lose no acknowledged write (TEST_SEED=${seed})`, async (policy) => {
  const summary = await runCrashes({ seed, killCount, policy, start: startSubject });
  expect(summary.acknowledgedCount).toBeGreaterThan(50 * killCount);
  expect(summary.pendingCount).toBeGreaterThan(killCount);
}, 600_000);

test.runIf(isLong).each(['yes', 'no'])(`compaction (aof-use-rdb-preamble %s) loses nothing wherever a kill meets it (TEST_SEED=${seed})`, async (preamble) => {
  const summary = await runCrashes({ seed, killCount: 2, policy: 'everysec', start: startSubject, compacts: true, config: { 'aof-use-rdb-preamble': preamble } });
  expect(summary.acknowledgedCount).toBeGreaterThan(100);
}, 600_000);

test.runIf(isLong)(`a primary that ends, or gives its place away, loses nothing that its replica has to have (TEST_SEED=${seed})`, async () => {
  const acknowledgedCount = await runPrimaryEnds({ seed, count: 4, ways: ['term', 'kill', 'failover', ...(existsSync(prlimit) ? ['full'] : [])], start: startSubject });
  expect(acknowledgedCount).toBeGreaterThan(100);
}, 600_000);

test.runIf(isLong)(`values on disk are lost neither by kills nor when a replica takes over (TEST_SEED=${seed})`, async () => {
  const summary = await runCrashes({ seed, killCount: 2, policy: 'everysec', start: startColdSubject });
  expect(summary.acknowledgedCount).toBeGreaterThan(100);
  expect(await runPrimaryEnds({ seed, count: 2, ways: ['kill', 'failover'], start: startColdSubject })).toBeGreaterThan(50);
}, 600_000);

test.runIf(isLong)('a server without a log is caught', async () => {
  const run = runCrashes({ seed: 1, killCount: 3, policy: 'always', start: startSubject, config: { appendonly: 'no' } });
  await expect(run).rejects.toThrow(/always, seed 1, after kill [123] .*\n.*(acknowledged was|must be between)/);
});

test('what may be found after a crash', () => {
  const key = new Expectation(['k']);
  key.sent('one');
  key.acknowledged();
  key.sent('two');
  key.sent(null);
  expect(key.latest).toBeNull();
  expect(key.settle(['two'])).toBeUndefined();
  expect(key.latest).toBe('two');
  expect(key.settle(['one'])).toContain('k is one, acknowledged was two');
});

test('a group that is half written is wrong even if both halves were sent', () => {
  const group = new Expectation(['a', 'b']);
  group.sent('one');
  group.sent('two');
  expect(group.settle(['one', 'two'])).toContain('half written');
});

test('a write that is found without an earlier one of its client is wrong', () => {
  const [data, flag, order] = [new Expectation(['data']), new Expectation(['flag']), new WriteOrder()];
  order.sent(data, 'one');
  order.sent(flag, 'set');
  expect(order.problemWith(new Map([[data, null], [flag, null]]))).toBeUndefined();
  expect(order.problemWith(new Map([[data, 'one'], [flag, null]]))).toBeUndefined();
  expect(order.problemWith(new Map([[data, 'one'], [flag, 'set']]))).toBeUndefined();
  expect(order.problemWith(new Map([[data, null], [flag, 'set']]))).toContain('data missing, flag found');
});

test('a shared counter is between what was acknowledged and what was sent', () => {
  const counter = new SharedCounter();
  for (let i = 0; i < 5; i++) counter.sent();
  for (let i = 0; i < 3; i++) counter.acknowledged();
  expect(counter.settle('4')).toBeUndefined();
  expect(counter.settle('3')).toContain('must be between 4 and 4');
});
