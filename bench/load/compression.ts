/**
 * Measures a cache of real values that do not all fit: its hit rate and CPU time at one maxmemory, under a Zipf load
 * and a uniform one. Clients read keys, and write those that they miss. The values are the records of Debian's package
 * index as JSON, so the part needs `apt-cache`.
 */
import { execFileSync } from 'node:child_process';
import { Random } from '../../src/base/random.ts';
import { wholeProcessSeconds } from '../../src/benchmark/processor-time.ts';
import type { RespClient } from '../../test/support/resp-client.ts';
import { zipf } from '../../test/support/zipf.ts';
import { type Contestant, withServer } from '../support/contestants.ts';
import { grouped, type Report, round } from '../support/report.ts';

const depth = 20;
/** The limit is this share of the values' bytes. */
const limitShare = 0.3;
/** The reads before and during the measurement, for each key. */
const [warmReads, measuredReads] = [2.5, 1.5];

type Draw = (keyCount: number, random: Random) => () => number;

const loads: Readonly<Record<string, Draw>> = {
  Zipf: (keyCount, random) => zipf(keyCount, 0.99, random),
  uniform: (keyCount, random) => () => random.below(keyCount),
};

export async function measureCache(
  contestants: readonly Contestant[],
  keyCount: number,
  report: Report,
): Promise<void> {
  const values = packageRecords();
  const meanBytes = values.reduce((sum, value) => sum + value.length, 0) / values.length;
  const megabytes = Math.ceil((keyCount * meanBytes * limitShare) / 2 ** 20);
  const config = { maxmemory: `${megabytes}mb`, 'maxmemory-policy': 'allkeys-lru' };
  const rows: string[][] = [];
  for (const [name, draw] of Object.entries(loads)) {
    for (const contestant of contestants) {
      const next = draw(keyCount, new Random(1));
      const [keys, hitRate, us, resident] = await withServer(
        contestant,
        async (server, client) => {
          await read(client, values, next, keyCount * warmReads);
          const before = wholeProcessSeconds(server.pid);
          const hits = await read(client, values, next, keyCount * measuredReads);
          const seconds = wholeProcessSeconds(server.pid) - before;
          const count = keyCount * measuredReads;
          return [Number(await client.call('DBSIZE')), hits / count, (seconds * 1e6) / count, server.residentBytes()];
        },
        config,
      );
      const hitText = `${(hitRate * 100).toFixed(0)}%`;
      report.figure(`${name}, hit rate, ${contestant.kind}`, hitText);
      report.figure(`${name}, CPU time, ${contestant.kind}`, round(us));
      rows.push([name, contestant.name, grouped(keys), hitText, round(us), grouped(resident / 2 ** 20)]);
    }
  }
  report.section(`A cache of ${megabytes} MB for ${grouped(keyCount)} JSON values of ${grouped(meanBytes)} bytes`);
  report.table(['load', 'server', 'keys held', 'hit rate', 'µs a read', 'resident MB'], rows);
  report.remark(`One client sends GETs in pipelines of ${depth}, and a SET for each miss, whose CPU time is included.`);
  report.remark("The policy is `allkeys-lru`, and Zipf's exponent 0.99. Each row is one run of a new server.");
}

function packageRecords(): string[] {
  const index = execFileSync('apt-cache', ['dumpavail'], { encoding: 'latin1', maxBuffer: 2 ** 29 });
  const records = index.replaceAll('\n ', ' ').trim().split('\n\n');
  return records.map((record) =>
    JSON.stringify(Object.fromEntries(record.split('\n').map((line) => line.split(': ', 2)))),
  );
}

/** Returns the number of hits. Keys share values, which no server makes use of. */
async function read(client: RespClient, values: readonly string[], next: () => number, count: number): Promise<number> {
  let hits = 0;
  for (let left = count; left > 0; left -= depth) {
    const numbers = Array.from({ length: Math.min(left, depth) }, next);
    const replies = await client.pipelineRaw(numbers.map((number) => ['GET', `package:${number}`]));
    const missed = numbers.filter((_, i) => replies[i]!.length === '$-1\r\n'.length);
    hits += numbers.length - missed.length;
    await client.pipelineRaw(
      missed.map((number) => ['SET', `package:${number}`, values[(number * 7919) % values.length]!]),
    );
  }
  return hits;
}
