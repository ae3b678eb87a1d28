/** Compares the CPU time of a request of a user with restricted rights with that of a user who may do everything. */
import { withServer } from '../support/contestants.ts';
import type { Contestant } from '../support/contestants.ts';
import { processorSeconds } from '../support/processor-time.ts';
import { redisBenchmark } from '../support/redis-benchmark.ts';
import { round, times } from '../support/report.ts';
import type { Report } from '../support/report.ts';
import { median, medianRatio } from '../support/statistics.ts';

const worker = { name: 'worker', password: 'secret' };
/** The rights of the restricted user. The load generator has to be able to read the configuration. */
const rules = ['on', `>${worker.password}`, '~key:*', '+@read', '+@write', '+config|get'];

export async function measureRights(contestants: readonly Contestant[], rounds: number, requestCount: number, report: Report): Promise<void> {
  report.section('Users who may not do everything: CPU µs a request, pipelines of 16');
  const rows: string[][] = [];
  for (const contestant of contestants) {
    await withServer(contestant, async (server, client) => {
      await client.call('ACL', 'SETUSER', worker.name, ...rules);
      for (const test of ['set', 'get']) {
        const load = { test, pipeline: 16, valueBytes: 64, requestCount, clientCount: 50, keyCount: 100_000 };
        const cost = async (user?: typeof worker): Promise<number> => {
          const before = processorSeconds(server.pid);
          await redisBenchmark(server.address.port, { ...load, ...(user === undefined ? {} : { user }) });
          return ((processorSeconds(server.pid) - before) * 1e6) / requestCount;
        };
        await cost();
        const [ordinary, restricted]: [number[], number[]] = [[], []];
        for (let turn = 0; turn < rounds; turn++) {
          ordinary.push(await cost());
          restricted.push(await cost(worker));
        }
        rows.push([contestant.name, test.toUpperCase(), round(median(ordinary)), round(median(restricted)), times(medianRatio(restricted, ordinary))]);
      }
    });
  }
  report.table(['server', 'command', 'default', 'worker', 'ratio'], rows);
}
