/** Whole rehearsals, which a server on a busy machine cuts short. Their scratch workers open channels of node:worker_threads. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { usedUs } from '../../../src/base/busy-share.ts';
import { advanceClocks, Clock } from '../../../src/base/clock.ts';
import { Control, Setting } from '../../../src/channel/control.ts';
import { Counter, ShardStats } from '../../../src/channel/shard-stats.ts';
import { type ConfigValues, defaultValues } from '../../../src/config/options.ts';
import { valueLimits } from '../../../src/keyspace/value-limits.ts';
import { rehearsalMs } from '../../../src/server/rehearsal/rehearsal-time.ts';
import { rehearseFor } from '../../../src/server/rehearsal/rehearse-for.ts';
import { rehearse } from '../../../src/server/rehearsal/rehearse.ts';
import { isLong, longOnly, sized } from '../../support/long-run.ts';

function modelOf(changes: Partial<ConfigValues>) {
  const values = { ...defaultValues(), ...changes };
  const control = Control.create(values.shards);
  const { settings } = control;
  settings[Setting.maxBulkBytes] = values['proto-max-bulk-len'];
  settings[Setting.evictionSamples] = values['maxmemory-samples'];
  settings[Setting.clusterEnabled] = Number(values['cluster-enabled']);
  for (const [i, { directive }] of Object.values(valueLimits).entries())
    settings[Setting.valueLimits + i] = values[directive];
  return { values, control, commandNames: new Map(), wire: undefined };
}

test.each<[string, Partial<ConfigValues>]>([
  [
    'a cluster with synchronous replication',
    { shards: sized(3, 16), 'cluster-enabled': true, 'sync-replication': 'yes' },
  ],
  ...longOnly<[string, Partial<ConfigValues>]>(['a lone server', { shards: 16 }], ['one shard', { shards: 1 }]),
])('all commands of a rehearsal are answered without an error: %s', async (_, changes) => {
  // The small size ends behind the second pass. Each pass has all modes.
  let looks = 0;
  const { exchangeCount, problems } = await rehearse(modelOf(changes), () => !isLong && ++looks > 140);
  expect(problems).toEqual([]);
  expect(exchangeCount).toBeGreaterThan(sized(700, 5000));
});

test("a rehearsal ends when its time is over, and leaves the thread with the real node's clock", async () => {
  const model = modelOf({ shards: 2 });
  advanceClocks(1e6);
  let looks = 0;
  expect((await rehearse(model, () => ++looks > 10)).exchangeCount).toBeLessThan(200);
  expect(new Clock().now() - Date.now()).toBeGreaterThan(0.9e6);
  advanceClocks(-1e6);
  expect(model.control.settings[Setting.clock]).toBe(0);
});

test('a rehearsal goes on beyond its time, until the door has clients, and is no load', async () => {
  const stats = ShardStats.create(1, 1);
  const logged = Promise.withResolvers<{ exchangeCount: number }>();
  const logger = { debug: (_: string, fields: never) => logged.resolve(fields), warning: logged.reject };
  await rehearseFor(1, modelOf({ shards: 1 }), { stats, door: { loading: false } }, logger as never);
  const beforeUs = usedUs();
  for (let turns = 0; turns < 60; turns++) await new Promise(setImmediate);
  expect(usedUs()).toBe(beforeUs);
  stats.add(Counter.directCommands, 100);
  const { exchangeCount } = await logged.promise;
  expect(exchangeCount).toBeGreaterThan(30);
  expect(exchangeCount).toBeLessThan(2000);
  await expect.poll(usedUs).toBeGreaterThan(beforeUs);
});

test.runIf(isLong)('the long passes of a rehearsal wait while data loads', async () => {
  const [logged, waited] = [Promise.withResolvers<{ exchangeCount: number }>(), Promise.withResolvers<void>()];
  const logger = { debug: (_: string, fields: never) => logged.resolve(fields), warning: logged.reject };
  let looks = 0;
  const door = {
    get loading() {
      if (++looks === 5) waited.resolve();
      return true;
    },
  };
  const end = await rehearseFor(1, modelOf({ shards: 1 }), { stats: ShardStats.create(1, 1), door }, logger as never);
  await waited.promise;
  await end!();
  expect((await logged.promise).exchangeCount).toBeLessThan(6000);
});

const msOf = (changes: Partial<ConfigValues>, isAtStart = true) =>
  rehearsalMs({ ...defaultValues(), ...changes }, isAtStart);

test('a member has longer to rehearse than a lone server, and servers of tests have no time', () => {
  const member = { rehearsal: 'yes', 'cluster-enabled': true } as const;
  expect([msOf({}), msOf({ rehearsal: 'yes' }), msOf(member), msOf(member, false)]).toEqual([0, 800, 3000, 800]);
  expect(msOf({ ...member, rehearsal: 'no' })).toBe(0);
});

test('assertions do not keep a server from rehearsing', () => {
  vi.stubEnv('TESSERA_SKIP_REHEARSAL', undefined);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(msOf({})).toBe(800);
});
