/**
 * Measures value-compression: the memory of the process once all values are idle, and the CPU time of a Zipf load beside a server without it.
 *
 * What compression costs depends on how many commands there are for each key within value-compression-idle. So the load has few
 * keys, and moves the servers' clocks on as if a million keys had the rate that is named.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { Random } from '../../src/base/random.ts';
import type { RespClient } from '../../test/support/resp-client.ts';
import type { Server } from '../../test/support/server.ts';
import { pass } from '../../test/support/server-time.ts';
import { randomValue, webValue } from '../../test/support/web-values.ts';
import { zipf } from '../../test/support/zipf.ts';
import { type Contestant, withClient, withServer, withServers } from '../support/contestants.ts';
import { info } from '../support/info.ts';
import { wholeProcessSeconds } from '../../src/benchmark/processor-time.ts';
import { grouped, percent, type Report, round, times } from '../support/report.ts';
import { ReplyCounter } from '../../src/benchmark/reply-counter.ts';

const [leastBytes, mostBytes] = [300, 20_000];
/** Keys share so many values, which no server makes use of. */
const valueCountMax = 8192;
const idleSeconds = 300;
const modelledKeyCount = 1_000_000;
/** Commands a second. The low rate is first, since it has the code of compression compiled with few commands. */
const paces = [{ rate: 5000, roundCount: 15 }, { rate: 50_000, roundCount: 5 }];
/** A round has one walk for idle values, and lasts at least so long that workers begin and end it. */
const [roundSeconds, walkMs] = [idleSeconds / 4, 200];
const clientCount = 32;
/** A prime, by which popular keys lie anywhere among the others. */
const stride = 7919;

/** Values as the last argument of a command. */
type Values = readonly Buffer[];

const kinds = [['JSON and HTML', webValue], ['random bytes', randomValue]] as const;

/** `only` chooses among the kinds of values. */
export async function measureCompressedMemory([subject, peer]: readonly Contestant[], keyCount: number, only: string, report: Report): Promise<void> {
  const memoryRows: string[][] = [];
  for (const [name, make] of kinds.filter(([each]) => each.includes(only))) {
    const values = valuesOf(keyCount, make);
    const [plain, compressed] = await processBytes(subject!, values, keyCount);
    const [theirs] = peer === undefined ? [Number.NaN] : await processBytes(peer, values, keyCount);
    const megabytes = [theirs, plain, compressed].map((bytes) => grouped(bytes / 2 ** 20));
    report.figure(`${name}, beside Valkey`, round(compressed / theirs));
    memoryRows.push([name, ...megabytes, times(compressed / theirs), times(compressed / plain)]);
  }
  report.section(`Compression: the whole process with ${grouped(keyCount)} idle values of 0.3 to 20 KB, in MB`);
  report.table(['values', peer?.name ?? 'Valkey', 'off', 'on', 'beside Valkey', 'beside off'], memoryRows);
  report.remark('Sizes are spread evenly on a logarithmic scale. `test/support/web-values.ts` makes the values.');
}

export async function measureCompressionCost(subject: Contestant, keyCount: number, only: string, report: Report): Promise<void> {
  const loadRows: string[][] = [];
  for (const [name, make] of kinds.filter(([each]) => each.includes(only))) {
    for (const row of await measureLoads(subject, valuesOf(keyCount, make), keyCount)) loadRows.push([name, ...row]);
  }
  report.section(`Compression: CPU time of GET and 10% SET from ${clientCount} clients without pipelines, Zipf exponent 0.99`);
  const headings = ['values', 'commands a second for a million keys', 'µs, off', 'µs, on', 'ratio', 'commands that decompress', 'data saved'];
  report.table(headings, loadRows);
  report.remark(`The load has ${grouped(keyCount)} keys, and moves the clock on so that each is used as often as at that rate.`);
  report.remark('Times are those of the whole process, in the round with the median ratio.');
}

function valuesOf(keyCount: number, make: (random: Random, bytes: number) => string | Buffer): Values {
  const random = new Random(1);
  return Array.from({ length: Math.min(valueCountMax, Math.ceil(keyCount / 10)) }, () => {
    const value = Buffer.from(make(random, Math.floor(leastBytes * (mostBytes / leastBytes) ** random.float())));
    return Buffer.concat([Buffer.from(`$${value.length}\r\n`), value, Buffer.from('\r\n')]);
  });
}

/** Returns the resident memory after the values were written, and after they were compressed. */
async function processBytes(contestant: Contestant, values: Values, keyCount: number): Promise<[number, number]> {
  return await withServer(contestant, async (server, client) => {
    await fill(server, values, keyCount);
    if (contestant.kind !== 'tessera') return [server.residentBytes(), Number.NaN];
    const plain = await settledBytes(server, client);
    await compressAll(client, keyCount);
    return [plain, await settledBytes(server, client)];
  });
}

/** Waits until the process has stopped shrinking. Pages go back once they have been free for five seconds, which the clock is moved on by. */
async function settledBytes(server: Server, client: RespClient): Promise<number> {
  for (;;) {
    const before = server.residentBytes();
    for (let i = 0; i < 3; i++) {
      await pass(client, 5000);
      await delay(1000);
    }
    if (server.residentBytes() > before * 0.99) return server.residentBytes();
  }
}

async function compressAll(client: RespClient, keyCount: number): Promise<void> {
  await pass(client, idleSeconds * 1000);
  await client.call('CONFIG', 'SET', 'value-compression', 'yes');
  while (await figureOf(client, 'compressions') + await figureOf(client, 'compressions_without_gain') < keyCount) await delay(250);
}

/** The two servers take turns. At each rate, the first rounds let the values settle and the code be compiled. */
async function measureLoads(subject: Contestant, values: Values, keyCount: number): Promise<string[][]> {
  return await withServers([subject, subject], {}, (servers) => withClient(servers[1]!, async (client) => {
    for (const server of servers) await fill(server, values, keyCount);
    await compressAll(client, keyCount);
    const loads = servers.map(() => zipfLoad(values, keyCount));
    const rows: string[][] = [];
    for (const { rate, roundCount } of paces) {
      const count = Math.ceil((rate * roundSeconds * keyCount) / modelledKeyCount);
      for (let i = 0; i < roundCount; i++) await runRound(servers, loads, count);
      const before = await figureOf(client, 'decompressions');
      const rounds: number[][] = [];
      for (let i = 0; i < roundCount; i++) rounds.push(await runRound(servers, loads, count));
      const share = (await figureOf(client, 'decompressions') - before) / (count * roundCount);
      const saved = await figureOf(client, 'compression_saved_bytes');
      const savedShare = saved / (saved + await figureOf(client, 'used_memory'));
      const [offUs, onUs] = rounds.toSorted((a, b) => a[1]! / a[0]! - b[1]! / b[0]!)[roundCount >> 1] as [number, number];
      rows.push([grouped(rate), round(offUs), round(onUs), times(onUs / offUs), `${(share * 100).toFixed(1)}%`, percent(savedShare)]);
    }
    return rows;
  }));
}

/** Returns each server's microseconds for a command. The one that compresses is first, so that its walk meets the load. */
async function runRound(servers: readonly Server[], loads: readonly (() => Buffer[])[], count: number): Promise<number[]> {
  const before = servers.map(({ pid }) => wholeProcessSeconds(pid));
  const walked = delay(walkMs);
  for (const i of [1, 0]) {
    await withClient(servers[i]!, (client) => pass(client, roundSeconds * 1000));
    await send(servers[i]!, count, 1, loads[i]!);
  }
  await walked;
  return servers.map(({ pid }, i) => ((wholeProcessSeconds(pid) - before[i]!) * 1e6) / count);
}

async function figureOf(client: RespClient, name: string): Promise<number> {
  return Number((await info(client, 'memory')).get(name));
}

function zipfLoad(values: Values, keyCount: number): () => Buffer[] {
  const random = new Random(2);
  const next = zipf(modelledKeyCount, 0.99, random);
  return () => {
    // Each key stands for several of neighbouring ranks.
    const number = (Math.floor((next() * keyCount) / modelledKeyCount) * stride) % keyCount;
    return random.below(10) === 0 ? setOf(values, number) : [Buffer.from(`*2\r\n$3\r\nGET\r\n${keyOf(number)}`)];
  };
}

async function fill(server: Server, values: Values, keyCount: number): Promise<void> {
  let number = 0;
  await send(server, keyCount, 8, () => setOf(values, number++));
}

function setOf(values: Values, number: number): Buffer[] {
  return [Buffer.from(`*3\r\n$3\r\nSET\r\n${keyOf(number)}`), values[number % values.length]!];
}

function keyOf(number: number): string {
  return `$16\r\nkey:${String(number).padStart(12, '0')}\r\n`;
}

/** Has all clients together send `count` commands, in pipelines of `depth`. */
async function send({ address: { port } }: Server, count: number, depth: number, next: () => Buffer[]): Promise<void> {
  let left = count;
  const buffer = Buffer.allocUnsafe(64 * 1024);
  await Promise.all(Array.from({ length: clientCount }, async () => {
    const replies = new ReplyCounter();
    const goOn = (receivedBytes: number): true => {
      replies.take(buffer, receivedBytes);
      if (replies.owed > 0) return true;
      socket.cork();
      for (; left > 0 && replies.owed < depth; left--, replies.owed++) for (const piece of next()) socket.write(piece);
      socket.uncork();
      if (replies.owed === 0) socket.destroy();
      return true;
    };
    const socket = connect({ port, host: '127.0.0.1', noDelay: true, onread: { buffer, callback: goOn } }, () => goOn(0));
    await once(socket, 'close');
    if (replies.owed > 0) throw new Error('the server has closed a connection');
  }));
}
