/** Faults of a group's primary under load, and that the check would notice a loss. `npm run crash -- --group 300` has more, with partitions. */
import { expect, test } from 'vitest';
import { isLong } from '../support/long-run.ts';
import { startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import { ask } from './group/deployment.ts';
import { FaultRun, isFlawless } from './group/fault-run.ts';
import { ListLoad } from './group/list-load.ts';
import { deployGroup } from './group/tessera-group.ts';

test.runIf(isLong)('a group loses no acknowledged write when its primary is killed, paused or stopped', async () => {
  const run = new FaultRun(await deployGroup({ hasWitness: true, appendonly: 'yes' }, ['127.0.0.1', '127.0.0.1', '127.0.0.1']));
  try {
    await run.start();
    for (const kind of ['kill', 'pause', 'term'] as const) await run.suffer({ kind, victim: 0, lastsMs: undefined });
    expect((await run.rounds()).filter((round) => !isFlawless(round))).toEqual([]);
  } catch (error) {
    throw new Error(`${(error as Error).message}\n${run.logs}`, { cause: error });
  } finally {
    await run.stop();
  }
});

test('the check finds values that are lost, repeated or out of place', async () => {
  const { address } = await startTessera({ shards: 1 });
  const load = new ListLoad('list', () => Promise.resolve(address));
  await until('writes are acknowledged', () => load.acknowledgedCount > 50);
  await load.stop();
  const list = await ask(address, ['LRANGE', 'list', 0, -1], 30_000) as string[];
  expect(isFlawless(load.check(list))).toBe(true);
  expect(load.check([]).lostCount).toBe(load.acknowledgedCount);
  expect(load.check([...list, list[0]!])).toMatchObject({ lostCount: 0, misplacedCount: 1 });
  expect(load.check(list.toReversed()).misplacedCount).toBeGreaterThan(0);
});
