import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { create, documents, slowSteps } from '../families/search/many-documents.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { threadsOf } from '../support/thread-ids.ts';
import { medianOf } from './medians.ts';

test.runIf(process.platform === 'linux')(
  'a slow query costs the main thread a fifth of its CPU time at most',
  async () => {
    const server = await startTessera({ shards: 3 });
    onTestFinished(() => server.kill());
    const client = await connect(server);
    await client.pipeline([create, ...documents, ['FT.SEARCH', 'i', '*']]);
    const ticksOf = (thread: unknown) =>
      Number(readFileSync(`/proc/${server.pid}/task/${thread}/stat`, 'utf8').split(') ')[1]!.split(' ')[11]);
    const ticks = () => ({ main: ticksOf(server.pid), search: ticksOf(threadsOf(server).get('search')) });
    const query = ['FT.AGGREGATE', 'i', '*', 'TIMEOUT', 0, 'LOAD', 1, '@n', ...slowSteps];
    const rounds = await Array.fromAsync({ length: 5 }, async () => {
      const before = ticks();
      await client.call(...query, 'GROUPBY', 0, 'REDUCE', 'MAX', 1, '@n', 'AS', 'm');
      const after = ticks();
      return { main: after.main - before.main, search: after.search - before.search };
    });
    const searchTicks = medianOf(rounds.map(({ search }) => search));
    expect(searchTicks).toBeGreaterThan(0);
    expect(4 * medianOf(rounds.map(({ main }) => main))).toBeLessThanOrEqual(searchTicks);
  },
);
