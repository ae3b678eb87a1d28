/** JSON documents: their memory, and the CPU time of commands beside that of GET and SET with the same text. The commands take turns. */
import { type Contestant, withServer } from '../support/contestants.ts';
import { info } from '../support/info.ts';
import { processorSeconds } from '../../src/benchmark/processor-time.ts';
import { redisBenchmark } from '../support/redis-benchmark.ts';
import { grouped, type Report, spread, times } from '../support/report.ts';
import { median } from '../../src/benchmark/statistics.ts';

const record = JSON.stringify({
  id: 12_345, name: 'user0012345', email: 'u123@example.com', age: 27, active: true, tags: ['a', 'bb', 't7'], address: { city: 'City7', zip: '00007' }, score: 0.875,
});
const embedding = JSON.stringify(Array.from({ length: 768 }, (_, i) => Math.sin(i + 1)));
const list = (count: number): string => `{"users":[${Array.from({ length: count }, () => record).join(',')}]}`;

/** Each command, and the one that it is compared with. */
const commands: Record<string, { readonly words: readonly string[]; readonly beside?: string }> = {
  SET: { words: ['SET', 'str:__rand_int__', record] },
  'JSON.SET': { words: ['JSON.SET', 'doc:__rand_int__', '$', record], beside: 'SET' },
  GET: { words: ['GET', 'str:__rand_int__'] },
  'JSON.GET': { words: ['JSON.GET', 'doc:__rand_int__'], beside: 'GET' },
  'JSON.GET of a member': { words: ['JSON.GET', 'doc:__rand_int__', '$.address.city'], beside: 'GET' },
  'JSON.NUMINCRBY, 1 KB': { words: ['JSON.NUMINCRBY', 'small', '$.users[3].age', '1'] },
  'JSON.NUMINCRBY, 10 MB': { words: ['JSON.NUMINCRBY', 'large', '$.users[40000].age', '1'], beside: 'JSON.NUMINCRBY, 1 KB' },
};

export async function measureJson(contestant: Contestant, rounds: number, requestCount: number, report: Report): Promise<void> {
  const keyCount = Math.ceil(requestCount / 2);
  report.section(`JSON: ${grouped(keyCount)} records of ${record.length} bytes, pipelines of 16, medians of ${rounds} rounds`);
  await withServer(contestant, async (server, client) => {
    const sizes: [string, string][] = [];
    for (const [what, count, words] of [
      ['record as a string', keyCount, (id: string) => ['SET', `str:${id}`, record]],
      ['record', keyCount, (id: string) => ['JSON.SET', `doc:${id}`, '$', record]],
      ['768 doubles', 500, (id: string) => ['JSON.SET', `vec:${id}`, '$', embedding]],
      ['array of 64,000 records', 1, () => ['JSON.SET', 'large', '$', list(64_000)]],
    ] as const) {
      const before = Number((await info(client, 'memory')).get('used_memory'));
      await client.pipelineRaw(Array.from({ length: count }, (_, i) => words(String(i).padStart(12, '0'))));
      sizes.push([what, grouped((Number((await info(client, 'memory')).get('used_memory')) - before) / count)]);
    }
    report.table(['value', 'bytes with its key'], sizes);
    for (const [what, bytes] of sizes) report.figure(what, bytes);
    await client.call('JSON.SET', 'small', '$', list(6));
    const samples = new Map(Object.keys(commands).map((name) => [name, [] as number[]]));
    // The first round warms up.
    for (let turn = 0; turn <= rounds; turn++) {
      for (const [name, { words }] of Object.entries(commands)) {
        const before = processorSeconds(server.pid);
        await redisBenchmark(server.address.port, { test: words, pipeline: 16, valueBytes: 1, requestCount, clientCount: 50, keyCount });
        if (turn > 0) samples.get(name)!.push((processorSeconds(server.pid) - before) * 1e6 / requestCount);
      }
    }
    const microseconds = (name: string): number => median(samples.get(name)!);
    report.table(['command', 'µs of CPU time', 'compared with', 'ratio'], Object.entries(commands).map(([name, { beside }]) =>
      [name, spread(samples.get(name)!), beside ?? '', beside === undefined ? '' : times(microseconds(name) / microseconds(beside))]));
  });
}
