/**
 * Measures what commands that read, copy, combine or free whole collections cost, by the size of the collection. Tessera and
 * redis-server take turns. A figure is the server's CPU time for each element, so it stays the same if the time grows in
 * proportion. It includes neither the client nor other work on the machine.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { keySlot } from '../../src/base/crc16.ts';
import { slotCount } from '../../src/keyspace/keyspace.ts';
import type { RespClient } from '../../test/support/resp-client.ts';
import type { Server } from '../../test/support/server.ts';
import { connect } from '../../test/support/start-server.ts';
import type { Contestant } from '../support/contestants.ts';
import { collections, element, send } from '../support/data-set.ts';
import type { Command } from '../support/data-set.ts';
import { processorSeconds } from '../support/processor-time.ts';
import { grouped, round, times } from '../support/report.ts';
import type { Report } from '../support/report.ts';
import { median, medianRatio } from '../support/statistics.ts';
import { Stopwatch } from '../support/stopwatch.ts';

interface Probe {
  readonly name: string;
  /** Commands that run before and are not measured. */
  readonly before?: readonly Command[];
  readonly commands: (client: RespClient) => Promise<readonly Command[]>;
}

const sources = ['set', 'zset', 'hash', 'list'] as const;
const wordsPerCommand = 1000;
const replyTimeoutMs = 120_000;
/** A thread compiles its code during the first runs, which can be done with small collections. */
const warmUpRounds = 10;
const warmUpSize = 10_000;
/** The pause until the server's threads sleep again. The system only counts the time that a thread has used when it stops. */
const restMs = 10;
/** The names of target keys. `targets` are in other shards than their sources, and `renamed` in yet others. */
const targets = { set: nextTo('set'), zset: nextTo('zset'), hash: nextTo('hash'), list: nextTo('list') } as const;
const renamed = { set: nextTo(targets.set), zset: nextTo(targets.zset), hash: nextTo(targets.hash), list: nextTo(targets.list) } as const;
const clearing: Command = ['DEL', ...Object.values(targets), ...Object.values(renamed)];

const probes: readonly Probe[] = [
  ...sources.flatMap((source): Probe[] => {
    const copy: Command = ['COPY', source, targets[source]];
    return [
      always(`COPY of a ${source}`, copy),
      always(`RENAME of a ${source}`, ['RENAME', targets[source], renamed[source]], copy),
      always(`DUMP of a ${source}`, ['DUMP', source]),
      { name: `RESTORE of a ${source}`, commands: async (client) => [['RESTORE', targets[source], 0, payloadOf(await client.callRaw('DUMP', source))]] },
      always(`DEL of a ${source}`, ['DEL', targets[source]], copy),
      always(`UNLINK of a ${source}`, ['UNLINK', targets[source]], copy),
    ];
  }),
  always('SUNION with a small set', ['SUNION', 'set', 'few']),
  always('SUNIONSTORE', ['SUNIONSTORE', targets.set, 'set', 'few']),
  always('SINTERSTORE', ['SINTERSTORE', targets.set, 'set', 'set']),
  always('SDIFFSTORE', ['SDIFFSTORE', targets.set, 'set', 'few']),
  always('ZUNIONSTORE', ['ZUNIONSTORE', targets.zset, 2, 'zset', 'few']),
  always('SORT STORE', ['SORT', 'list', 'ALPHA', 'STORE', targets.list]),
  fed('SMEMBERS', ['SMEMBERS', 'set'], 'SADD', targets.set),
  fed('HGETALL', ['HGETALL', 'hash'], 'HSET', targets.hash),
  fed('ZRANGE', ['ZRANGE', 'zset', 0, -1, 'WITHSCORES'], 'ZADD', targets.zset),
  fed('LRANGE', ['LRANGE', 'list', 0, -1], 'RPUSH', targets.list),
];

export async function measureWholeValues(contestants: readonly Contestant[], sizes: readonly number[], rounds: number, only: readonly string[], report: Report): Promise<void> {
  report.section(`Whole collections: µs of CPU time an element by size, medians of ${rounds} rounds`);
  const wanted = probes.filter(({ name }) => only.length === 0 || only.some((word) => name.includes(word)));
  const rows: string[][] = wanted.map(({ name }) => [name]);
  const servers: Server[] = [];
  try {
    for (const contestant of contestants) servers.push(await contestant.start());
    const firstClients = await Promise.all(servers.map(async (server) => await filled(server, warmUpSize)));
    for (const probe of wanted) await compare(servers, firstClients, probe, warmUpSize, warmUpRounds);
    for (const client of firstClients) client.close();
    for (const size of sizes) {
      const clients = await Promise.all(servers.map(async (server) => await filled(server, size)));
      for (const [at, probe] of wanted.entries()) {
        const figures = await compare(servers, clients, probe, size, rounds);
        rows[at]!.push(...figures);
        console.log(`${grouped(size)}  ${probe.name}  ${figures.join('  ')}`);
      }
      for (const client of clients) client.close();
    }
  } finally {
    for (const server of servers) await server.kill();
  }
  const names = contestants.map(({ name }) => name);
  report.table(['command', ...sizes.flatMap((size) => [...names.map((name) => `${name} ${grouped(size)}`), ...(names.length > 1 ? ['time'] : [])])], rows);
}

/** Empties a server, and makes a collection of each kind. */
async function filled(server: Server, size: number): Promise<RespClient> {
  const client = await connect(server, 'tcp', replyTimeoutMs);
  await send(client, [['FLUSHALL'], ['SADD', 'few', element(0), 'another']]);
  for (const { name, commands } of collections) if (/^(set|hash|list|sorted set)$/.test(name)) await send(client, commands(size));
  return client;
}

async function compare(servers: readonly Server[], clients: readonly RespClient[], probe: Probe, size: number, rounds: number): Promise<string[]> {
  const all: number[][] = servers.map(() => []);
  for (let left = rounds; left > 0; left--) {
    for (const [at, server] of servers.entries()) all[at]!.push(await timeOf(server, clients[at]!, probe));
  }
  const row = all.map((ms) => round((median(ms) * 1000) / size));
  if (all.length > 1) row.push(times(medianRatio(all[0]!, all[1]!)));
  return row;
}

/** Returns the milliseconds of the server's CPU time that a probe's commands take beyond those of a PING. */
async function timeOf(server: Server, client: RespClient, { before, commands }: Probe): Promise<number> {
  await send(client, [clearing, ...(before ?? [])]);
  const timed = await commands(client);
  const stopwatch = await Stopwatch.of(server);
  try {
    const least = await processorMs(server, stopwatch, [['PING']]);
    return Math.max(0, (await processorMs(server, stopwatch, timed)) - least);
  } finally {
    stopwatch.close();
  }
}

async function processorMs(server: Server, stopwatch: Stopwatch, commands: readonly Command[]): Promise<number> {
  await pause(restMs);
  const from = processorSeconds(server.pid);
  await stopwatch.time(commands);
  await pause(restMs);
  return (processorSeconds(server.pid) - from) * 1000;
}

function always(name: string, command: Command, before?: Command): Probe {
  return { name, commands: async () => [command], ...(before === undefined ? {} : { before: [before] }) };
}

/**
 * Makes a probe for what a client does that copies a value itself: it writes the reply of `read` to another key, some hundred
 * elements at a time.
 */
function fed(name: string, read: Command, write: string, key: string): Probe {
  return {
    name: `${write} of what ${name} returns`,
    commands: async (client) => {
      const words = (await client.call(...read)) as string[];
      if (write === 'ZADD') for (let at = 0; at < words.length; at += 2) [words[at], words[at + 1]] = [words[at + 1]!, words[at]!];
      return Array.from({ length: Math.ceil(words.length / wordsPerCommand) }, (_, i) =>
        [write, key, ...words.slice(i * wordsPerCommand, (i + 1) * wordsPerCommand)]);
    },
  };
}

/** Returns a key in the slot after that of `key`, which is in another shard if there are several. */
function nextTo(key: string): string {
  const slot = (slotOf(key) + 1) % slotCount;
  for (let i = 0; ; i++) if (slotOf(`target:${i}`) === slot) return `target:${i}`;
}

function slotOf(key: string): number {
  return keySlot(Buffer.from(key), 0, key.length);
}

/** Returns the bytes in a bulk string reply. */
function payloadOf(reply: Buffer): Buffer {
  return reply.subarray(reply.indexOf(0x0a) + 1, -2);
}
