/** Measures the memory of the whole process as the kernel counts it, and that of a key and of an element as the server does. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Server } from '../../test/support/server.ts';
import { type Contestant, tesseraFor, withClient, withServers } from '../support/contestants.ts';
import { collections, send } from '../support/data-set.ts';
import { info } from '../support/info.ts';
import { loadKeys } from '../support/loader.ts';
import { grouped, type Report, round, spread } from '../support/report.ts';
import { median } from '../../src/benchmark/statistics.ts';
import type { Effort } from '../support/workloads.ts';

/** How long servers get to free memory, which they do on timers of their own. */
const [afterStartMs, afterLoadMs] = [15_000, 500];
const restMs = 25_000;
const mb = 2 ** 20;

interface Used {
  readonly residentBytes: number;
  readonly countedBytes: number;
}

export async function measureMemory(contestants: readonly Contestant[], keyCount: number, effort: Effort, report: Report): Promise<void> {
  await measureKeys(contestants, keyCount, effort, report);
  await measureElements(contestants, Math.ceil(keyCount / 2), report);
  await measureRest(effort, report);
}

async function measureKeys(contestants: readonly Contestant[], keyCount: number, { rounds, hurry }: Effort, report: Report): Promise<void> {
  report.section(`Keys of 16 bytes: ${rounds} rounds, each with new processes`);
  const loads = [{ first: 0, count: keyCount, valueBytes: 3 }, { first: keyCount, count: 2 * keyCount, valueBytes: 64 }];
  const steps = ['empty', ...loads.map(({ count, valueBytes }) => `+ ${grouped(count)} values of ${valueBytes} bytes`)];
  /** By step, contestant and round. */
  const used = steps.map(() => contestants.map((): Used[] => []));
  for (let turn = 0; turn < rounds; turn++) {
    await withServers(contestants, {}, async (servers) => {
      await delay(afterStartMs / hurry);
      for (const [step, load] of [undefined, ...loads].entries()) {
        if (load !== undefined) await Promise.all(servers.map(({ address }) => loadKeys(address.port, load.count, load.valueBytes, load.first)));
        await delay(afterLoadMs / hurry);
        for (const [i, server] of servers.entries()) used[step]![i]!.push(await usedBy(server));
      }
    });
  }
  const names = contestants.map(({ name }) => name);
  const resident = used.map((ofStep) => ofStep.map((own) => own.map(({ residentBytes }) => residentBytes / mb)));
  const perKey = (at: number, field: keyof Used): number[][] =>
    used[at + 1]!.map((own, i) => own.map((after, turn) => (after[field] - used[at]![i]![turn]![field]) / loads[at]!.count));
  report.table(['the whole process, resident MB', ...names], steps.map((step, at) => [step, ...resident[at]!.map((values) => spread(values))]));
  report.chart({ title: 'Resident memory of the whole process in MB (less is better)', series: names, groups: steps.map((name, at) => ({ name, values: resident[at]! })) });
  report.table(['bytes per key', ...names], loads.flatMap(({ valueBytes }, at) => ([['used_memory', 'countedBytes'], ['resident', 'residentBytes']] as const)
    .map(([name, field]) => [`value of ${valueBytes} bytes, ${name}`, ...perKey(at, field).map((values) => spread(values))])));
  for (const [i, { kind }] of contestants.entries()) {
    report.figure(`short key, ${kind}`, grouped(median(perKey(0, 'countedBytes')[i]!)));
    report.figure(`short key, resident, ${kind}`, grouped(median(perKey(0, 'residentBytes')[i]!)));
    report.figure(`longer key, resident, ${kind}`, grouped(median(perKey(1, 'residentBytes')[i]!)));
    report.figure(`empty, ${kind}`, grouped(median(resident[0]![i]!)));
    report.figure(`full, ${kind}`, grouped(median(resident.at(-1)![i]!)));
  }
}

async function measureElements(contestants: readonly Contestant[], count: number, report: Report): Promise<void> {
  report.section(`Collections with ${grouped(count)} elements of 16 bytes: one count of \`used_memory\` each`);
  const columns = await withServers(contestants, {}, (servers) => Promise.all(servers.map((server) => withClient(server, async (client) => {
    const sizes: string[] = [];
    for (const { commands } of collections) {
      await client.call('FLUSHALL', 'SYNC');
      // A server allocates some memory with its first key, which must not count for the elements.
      await client.call('SET', 'first', '1');
      const before = await usedBy(server);
      await send(client, commands(count));
      await delay(afterLoadMs);
      sizes.push(round(((await usedBy(server)).countedBytes - before.countedBytes) / count));
    }
    return sizes;
  }))));
  report.table(['bytes per element', ...contestants.map(({ name }) => name)], collections.map(({ name }, at) => [name, ...columns.map((sizes) => sizes[at]!)]));
}

async function measureRest({ hurry }: Effort, report: Report): Promise<void> {
  report.section('An empty server at rest, with the defaults of a host');
  const coreCounts = [2, 4, 16];
  const sizes = await withServers(coreCounts.map(tesseraFor), {}, async (servers) => {
    await delay(restMs / hurry);
    return servers.map((server) => grouped(server.residentBytes() / mb));
  });
  report.table(['', ...coreCounts.map((count) => `${count} cores`)], [['resident MB', ...sizes]]);
  for (const [i, count] of coreCounts.entries()) report.figure(`MB at rest, ${count} cores`, sizes[i]!);
}

async function usedBy(server: Server): Promise<Used> {
  const fields = await withClient(server, (client) => info(client, 'memory'));
  return { residentBytes: server.residentBytes(), countedBytes: Number(fields.get('used_memory')) };
}
