/** What the number of shards must not make slower: loading, and a search of a small index. shards-writes.ts has the rest of the part. */
import { setTimeout as delay } from 'node:timers/promises';
import { ChunkWriter, slackBytes } from '../../src/persistence/load-chunk.ts';
import { diskFiles } from '../../src/persistence/files.ts';
import { DumpLoad } from '../../src/persistence/load-dump.ts';
import { makeTempDir, removeTempDir } from '../../test/support/temp-dir.ts';
import { type Contestant, withServer } from '../support/contestants.ts';
import { send } from '../support/data-set.ts';
import { beginStep } from '../support/meter.ts';
import { ioCount, wholeProcessSeconds } from '../../src/benchmark/processor-time.ts';
import { grouped, type Report, round } from '../support/report.ts';
import { longStrings, mixedTypes, type Sample, writeSnapshot } from '../support/snapshot-file.ts';
import type { Effort } from '../support/workloads.ts';

const laterSearchCount = 300;

export async function measureLoading(contestants: readonly Contestant[], mixedCount: number, { hurry, only }: Effort, report: Report): Promise<void> {
  const files: [string, Sample, number][] = [['strings of 480 bytes', longStrings, 1_000_000 / hurry], ['keys of mixed types', mixedTypes, mixedCount]];
  for (const [name, sample, count] of files) {
    const title = `Loading a snapshot of ${grouped(count)} ${name}`;
    if (!title.includes(only)) continue;
    // The meter does not see starts, so only this table compares them.
    beginStep();
    const dir = makeTempDir('loading');
    await writeSnapshot(`${dir}/dump.rdb`, contestants.at(-1)!, sample, count);
    report.section(title);
    await tabulate(contestants, ['seconds', 'CPU seconds', 'MB read'], report, async (contestant) => {
      const empty = await costOfStart(contestant, makeTempDir('empty'), 0);
      return (await costOfStart(contestant, dir, count)).map((figure, i) => figure - empty[i]!);
    });
    report.remark(`The start of an empty server is subtracted. Reading and checking, which one thread does, takes ${round(readingSeconds(dir))} s.`);
    removeTempDir(dir);
  }
}

export async function measureSmallIndex(contestants: readonly Contestant[], { hurry, only }: Effort, report: Report): Promise<void> {
  const title = 'An index of three hashes';
  if (!title.includes(only)) return;
  beginStep(title);
  report.section(title);
  const rows = ['with its first search: CPU seconds', 'with its first search: MB', 'a later search: CPU ms'];
  await tabulate(contestants.filter(({ kind }) => kind === 'tessera'), rows, report, (contestant) => withServer(contestant, async (server, client) => {
    const search = async (): Promise<void> => {
      const [count] = await client.call('FT.SEARCH', 'notes', 'hello', 'NOCONTENT') as unknown[];
      if (count !== 3) throw new Error(`the search has found ${String(count)} of 3 hashes`);
    };
    await send(client, [0, 1, 2].map((i) => ['HSET', `note:${i}`, 'text', 'hello']));
    await delay(2000 / hurry);
    const [seconds, bytes] = [wholeProcessSeconds(server.pid), server.residentBytes()];
    await send(client, [['FT.CREATE', 'notes', 'SCHEMA', 'text', 'TEXT']]);
    await search();
    const [firstSeconds, firstBytes] = [wholeProcessSeconds(server.pid), server.residentBytes()];
    for (let i = 0; i < laterSearchCount; i++) await search();
    return [firstSeconds - seconds, (firstBytes - bytes) / 2 ** 20, ((wholeProcessSeconds(server.pid) - firstSeconds) / laterSearchCount) * 1000];
  }));
}

/** Makes a table with a column for each contestant. */
async function tabulate(
  contestants: readonly Contestant[], rows: readonly string[], report: Report, measure: (contestant: Contestant) => Promise<number[]>,
): Promise<void> {
  const columns: number[][] = [];
  for (const contestant of contestants) columns.push(await measure(contestant));
  report.table(['', ...contestants.map(({ name }) => name)], rows.map((row, i) => [row, ...columns.map((column) => round(column[i]!))]));
}

function costOfStart(contestant: Contestant, dir: string, keyCount: number): Promise<number[]> {
  const fromMs = performance.now();
  return withServer(contestant, async ({ pid }, client) => {
    const figures = [(performance.now() - fromMs) / 1000, wholeProcessSeconds(pid), ioCount(pid, 'rchar') / 2 ** 20];
    if (await client.call('DBSIZE') !== keyCount) throw new Error(`${contestant.name} has not loaded ${keyCount} keys`);
    return figures;
  }, { dir });
}

/** Fills chunks for 16 shards in this thread, and returns its CPU time. */
function readingSeconds(dir: string): number {
  const [writer, memory] = [new ChunkWriter(16), new SharedArrayBuffer(4 * slackBytes)];
  const load = new DumpLoad(diskFiles, { origin: 'dump', path: `${dir}/dump.rdb`, databaseCount: 1, nowMs: 0, skipsUnreadable: false }, writer);
  const before = process.threadCpuUsage();
  do {
    if (writer.isFull) writer.end();
    writer.begin(memory);
  } while (load.step() === undefined);
  load.close();
  const { user, system } = process.threadCpuUsage(before);
  return (user + system) / 1e6;
}
