/** Whole rehearsals, which a server on a busy machine cuts short. Their scratch workers open channels of node:worker_threads. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { advanceClocks, Clock } from '../../../src/base/clock.ts';
import { Control, Setting } from '../../../src/channel/control.ts';
import { lookupForClient, renameForClients } from '../../../src/commands/table/table.ts';
import { type ConfigValues, defaultValues } from '../../../src/config/options.ts';
import { valueLimits } from '../../../src/keyspace/value-limits.ts';
import { rehearsalLength, rehearses } from '../../../src/server/rehearsal/rehearsal-length.ts';
import { rehearseFor } from '../../../src/server/rehearsal/rehearse-for.ts';
import { rehearse } from '../../../src/server/rehearsal/rehearse.ts';
import { longOnly, sized } from '../../support/long-run.ts';

const isKnown = (name: string) => lookupForClient(Buffer.from(name), 0, name.length) >= 0;

function modelOf(changes: Partial<ConfigValues>) {
  const values = { ...defaultValues(), ...changes };
  const control = Control.create(values.shards);
  const { settings } = control;
  settings[Setting.maxBulkBytes] = values['proto-max-bulk-len'];
  settings[Setting.evictionSamples] = values['maxmemory-samples'];
  settings[Setting.mayHaveCold] = 1;
  settings[Setting.compressionIdleSeconds] = values['value-compression-idle'];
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
  // Each pass has all modes.
  const { exchangeCount, problems } = await rehearse(modelOf(changes), sized(2, Infinity), () => false);
  expect(problems).toEqual([]);
  expect(exchangeCount).toBeGreaterThan(sized(700, 5000));
});

test("a rehearsal ends when its time is over, and leaves the thread with the real node's clock", async () => {
  const model = modelOf({ shards: 2 });
  advanceClocks(1e6);
  let looks = 0;
  expect((await rehearse(model, Infinity, () => ++looks > 30)).exchangeCount).toBeLessThan(200);
  expect(new Clock().now() - Date.now()).toBeGreaterThan(0.9e6);
  advanceClocks(-1e6);
  expect(model.control.settings[Setting.clock]).toBe(0);
});

test("a rehearsal has its own configuration, and leaves the thread with the real node's command names", async () => {
  const commandNames = new Map(Object.entries({ hello: '', multi: 'begin', flushall: '' }));
  const model = { ...modelOf({ shards: 1, timeout: 1, 'commands-per-second-per-user': 1 }), commandNames };
  const logger = { debug: vi.fn<() => void>(), warning: vi.fn<() => void>() };
  onTestFinished(() => renameForClients(new Map()));
  await rehearseFor({ passesMax: 1, msMax: Infinity }, model, logger as never);
  expect(logger.debug.mock.calls).toMatchObject([['Warmed up', { problems: [] }]]);
  expect(['hello', 'multi', 'flushall', 'begin'].filter(isKnown)).toEqual(['begin']);
});

const lengthOf = (changes: Partial<ConfigValues>, isAtStart = true) =>
  rehearsalLength({ ...defaultValues(), ...changes }, isAtStart);

test('a member has longer to rehearse than a lone server, and servers of tests have no time', () => {
  const member = { rehearsal: 'yes', 'cluster-enabled': true } as const;
  expect([lengthOf({}), lengthOf({ rehearsal: 'yes' }), lengthOf(member), lengthOf(member, false)]).toEqual([
    undefined,
    { passesMax: 1, msMax: 800 },
    { passesMax: Infinity, msMax: 3000 },
    { passesMax: Infinity, msMax: 800 },
  ]);
  expect(lengthOf({ ...member, rehearsal: 'no' })).toBeUndefined();
});

test('assertions do not keep a server from rehearsing, but a lack of memory does', () => {
  vi.stubEnv('TESSERA_SKIP_REHEARSAL', undefined);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect([1000, 200].map((mb) => rehearses(defaultValues(), () => mb * 2 ** 20))).toEqual([true, false]);
});
