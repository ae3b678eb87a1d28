/**
 * Measures a server with four times as much data as memory: how long GET takes whose value is in memory, beside a server that has all of
 * them there, and GET whose value is on disk. Then the same with all types, and the hit rate of a cache with the same memory.
 *
 * The system's page cache would have most values, since the data is small. So what the system keeps of the files is dropped all the time.
 */
import { Worker } from 'node:worker_threads';
import { Random } from '../../src/base/random.ts';
import type { RespClient, Word } from '../../test/support/resp-client.ts';
import { connect } from '../../test/support/start-server.ts';
import { zipf } from '../../test/support/zipf.ts';
import { type Contestant, withServer } from '../support/contestants.ts';
import { info } from '../support/info.ts';
import { grouped, percent, type Report, round, times } from '../support/report.ts';
import { quantile } from '../../src/benchmark/statistics.ts';

const valueBytes = 1000;
const clientCount = 8;
/** A client asks for so many keys at once whether their values are in memory, and then reads them one by one. */
const readsPerLook = 16;
const keysPerBatch = 500;
const exponent = 0.99;
/** A prime, by which popular keys lie anywhere among the others. */
const stride = 7919;
/** A key whose value is on disk takes less than this in memory, and each other one more. */
const coldKeyBytes = valueBytes / 2;

interface Kind {
  readonly make: (key: string, parts: readonly string[]) => readonly Word[];
  readonly read: (key: string) => readonly Word[];
}

const strings: Kind = { make: (key, parts) => ['SET', key, parts.join('')], read: (key) => ['GET', key] };
const allKinds: readonly Kind[] = [
  strings,
  { make: (key, parts) => ['RPUSH', key, ...parts], read: (key) => ['LRANGE', key, 0, -1] },
  { make: (key, parts) => ['HSET', key, ...parts], read: (key) => ['HGETALL', key] },
  { make: (key, parts) => ['SADD', key, ...parts], read: (key) => ['SMEMBERS', key] },
  { make: (key, parts) => ['ZADD', key, ...parts.flatMap((part, i) => [i, part])], read: (key) => ['ZRANGE', key, 0, -1] },
];

interface Outcome {
  /** How long reads took whose values were in memory, and on disk. */
  readonly hitsUs: number[];
  readonly missesUs: number[];
  /** What the process takes, and what of that is data and counts towards maxmemory. */
  processBytes: number;
  dataBytes: number;
  readonly facts: ReadonlyMap<string, string>;
}

export async function measureCold(subject: Contestant, memoryBytes: number, useCount: number, report: Report): Promise<void> {
  const keyCount = Math.floor((4 * memoryBytes) / valueBytes);
  const inMemory = { maxmemory: '0' };
  const onDisk = { maxmemory: String(memoryBytes), 'cold-directory': 'cold' };
  report.section(`More data than memory: ${grouped(keyCount)} values of 1 KB, a quarter of them in memory`);
  const whole = await measure(subject, inMemory, keyCount, useCount, [strings]);
  const cold = await measure(subject, onDisk, keyCount, useCount, [strings]);
  const mixed = await measure(subject, onDisk, keyCount, useCount, allKinds);
  report.table(['µs', 'reads', 'p50', 'p99', 'p99.9', 'max'], [
    row('GET, all data in memory', whole.hitsUs), row('GET, value in memory', cold.hitsUs), row('GET, value on disk', cold.missesUs),
    row('all types, value in memory', mixed.hitsUs), row('all types, value on disk', mixed.missesUs),
  ]);
  report.table(['', 'measured'], [
    ['p99 of GET from memory, beside a server that has all there', times(quantile(cold.hitsUs, 0.99) / quantile(whole.hitsUs, 0.99))],
    ['median of GET from disk beyond that from memory, µs', round(quantile(cold.missesUs, 0.5) - quantile(cold.hitsUs, 0.5))],
    ['how long the disk takes for a value, µs', cold.facts.get('cold_read_usec_avg')!],
    ['reads whose value was in memory', percent(hitRate(cold))],
    ['the same of a cache with the same memory', percent(await hitRateOfCache(subject, memoryBytes, keyCount, useCount))],
    ['values for which a shard waited', cold.facts.get('cold_reads_in_place')!],
    ['memory of the process, MB', round(cold.processBytes / 2 ** 20)],
    ['of that beside the data', round((cold.processBytes - cold.dataBytes) / 2 ** 20)],
    ['the same of a server that has all in memory', round((whole.processBytes - whole.dataBytes) / 2 ** 20)],
  ]);
}

function row(name: string, valuesUs: readonly number[]): (string | number)[] {
  return [name, grouped(valuesUs.length), ...[0.5, 0.99, 0.999, 1].map((share) => round(quantile(valuesUs, share)))];
}

function hitRate({ hitsUs, missesUs }: Outcome): number {
  return hitsUs.length / (hitsUs.length + missesUs.length);
}

async function measure(subject: Contestant, config: Record<string, string>, keyCount: number, useCount: number, kinds: readonly Kind[]): Promise<Outcome> {
  return await withServer(subject, async (server, client) => {
    await fill(client, keyCount, kinds);
    const outcome: Outcome = { hitsUs: [], missesUs: [], processBytes: 0, dataBytes: 0, facts: new Map() };
    await using _dropping = dropPages(server.pid);
    const next = zipf(keyCount, exponent, new Random(1));
    const clients = await Promise.all(Array.from({ length: clientCount }, async () => await connect(server)));
    let uses = 0;
    await Promise.all(clients.map(async (each) => {
      while (uses < useCount) {
        const numbers = Array.from({ length: readsPerLook }, () => (next() * stride) % keyCount);
        const sizes = await each.pipelineRaw(numbers.map((number) => ['MEMORY', 'USAGE', keyOf(number)]));
        const onDisk = new Set(numbers.filter((_, i) => Number(sizes[i]!.toString('latin1', 1)) < coldKeyBytes));
        for (const number of numbers) {
          const isMeasured = uses++ > useCount / 2;
          const fromMs = performance.now();
          await each.callRaw(...kinds[number % kinds.length]!.read(keyOf(number)));
          const tookUs = (performance.now() - fromMs) * 1000;
          // The first read brings a value back.
          const isMiss = onDisk.delete(number);
          if (isMeasured) (isMiss ? outcome.missesUs : outcome.hitsUs).push(tookUs);
        }
      }
      each.close();
    }));
    const facts = await info(client, 'memory');
    return { ...outcome, processBytes: server.residentBytes(), dataBytes: Number(facts.get('used_memory')), facts };
  }, config);
}

async function fill(client: RespClient, keyCount: number, kinds: readonly Kind[]): Promise<void> {
  for (let first = 0; first < keyCount; first += keysPerBatch) {
    const numbers = Array.from({ length: Math.min(keysPerBatch, keyCount - first) }, (_, i) => first + i);
    await client.pipelineRaw(numbers.map((number) => kinds[number % kinds.length]!.make(keyOf(number), partsOf(number))));
  }
}

/** Uses a cache whose data is elsewhere: what it lacks is written to it. Returns the share of what it had in the second half. */
async function hitRateOfCache(subject: Contestant, memoryBytes: number, keyCount: number, useCount: number): Promise<number> {
  return await withServer(subject, async (_, client) => {
    await fill(client, keyCount, [strings]);
    const next = zipf(keyCount, exponent, new Random(1));
    let [hits, reads] = [0, 0];
    for (let uses = 0; uses < useCount; uses += keysPerBatch) {
      const numbers = Array.from({ length: keysPerBatch }, () => (next() * stride) % keyCount);
      const replies = await client.pipelineRaw(numbers.map((number) => strings.read(keyOf(number))));
      const missing = numbers.filter((_number, i) => replies[i]!.length < valueBytes);
      await client.pipelineRaw(missing.map((number) => strings.make(keyOf(number), partsOf(number))));
      if (uses <= useCount / 2) continue;
      reads += numbers.length;
      hits += numbers.length - missing.length;
    }
    return hits / reads;
  }, { maxmemory: String(memoryBytes), 'maxmemory-policy': 'allkeys-lru' });
}

function keyOf(number: number): string {
  return `key:${String(number).padStart(12, '0')}`;
}

/** Returns ten texts, which are different, and together about as long as a value is to be. */
function partsOf(number: number): string[] {
  return Array.from({ length: 10 }, (_, i) => `${i}:${number}:`.padEnd(valueBytes / 10, 'x'));
}

/** Has the system forget, again and again, what it keeps in memory of a server's files for values, until this is disposed of. */
function dropPages(pid: number): AsyncDisposable {
  const thread = new Worker(new URL('../support/drop-pages.ts', import.meta.url), { workerData: pid });
  return { [Symbol.asyncDispose]: async () => { await thread.terminate(); } };
}
