/**
 * Measures what scripts cost the server: the processor time of a call, in pipelines of 16, by one client and by many, with one shard and
 * with two. Tessera and redis-server take turns, so that other work on the machine affects both.
 */
import type { Word } from '../../test/support/resp-client.ts';
import { ReplyError } from '../../test/support/resp-reply.ts';
import type { Server } from '../../test/support/server.ts';
import { connect } from '../../test/support/start-server.ts';
import { withServer } from '../support/contestants.ts';
import type { Contestant } from '../support/contestants.ts';
import { processorSeconds } from '../support/processor-time.ts';
import { redisBenchmark } from '../support/redis-benchmark.ts';
import { grouped, round, times } from '../support/report.ts';
import type { Report } from '../support/report.ts';
import { median, medianRatio } from '../support/statistics.ts';

interface ScriptLoad {
  readonly name: string;
  readonly script: string;
  /** The keys and arguments, after the number of keys. */
  readonly args?: readonly string[];
  /** Without it the script is called by its digest. */
  readonly sentAs?: 'text' | 'function';
  /** The number of calls in one run. */
  readonly count: number;
}

interface SentLoad extends ScriptLoad {
  readonly clientCount: number;
}

const [keyCount, pipeline] = [100_000, 16];
const settings = [{ shards: 1, clientCount: 1 }, { shards: 1, clientCount: 50 }, { shards: 2, clientCount: 50 }];
const busyAfterMs = 50;
const warmUpMs = 1500;
const key = 'key:__rand_int__';
const document = JSON.stringify(Array.from({ length: 12 }, (_, i) => ({ id: i, name: `customer ${i}`, tags: ['new', 'paid'], total: i * 1.5, open: i % 2 === 0 })));

/** Takes a lock and frees it. */
const lock = {
  args: ['1', key, 'token'], count: 200_000,
  script: `redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', 30000)
if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end
return 0`,
};

const loads: readonly ScriptLoad[] = [
  { name: 'return 1', script: 'return 1', count: 400_000 },
  { name: 'one GET', script: "return redis.call('GET', KEYS[1])", args: ['1', key], count: 400_000 },
  {
    name: 'ten calls', count: 150_000, args: ['1', key, '100'],
    script: `local n = redis.call('INCR', KEYS[1])
if n == 1 then redis.call('PEXPIRE', KEYS[1], 60000) end
for i = 1, 4 do redis.call('SET', KEYS[1], n) redis.call('GET', KEYS[1]) end
if n > tonumber(ARGV[1]) then return 0 end
return n`,
  },
  { name: 'a lock', ...lock },
  { name: 'the same with EVAL', ...lock, sentAs: 'text' },
  { name: 'the same with FCALL', ...lock, sentAs: 'function' },
  {
    name: 'visits within a minute', count: 100_000, args: ['1', `visits:${key}`, 'visit:__rand_int__'],
    script: `local call, now = redis.call, tonumber(redis.call('TIME')[1])
call('ZREMRANGEBYSCORE', KEYS[1], 0, now - 60)
if call('ZCARD', KEYS[1]) >= 10 then return 0 end
call('ZADD', KEYS[1], now, ARGV[1])
return call('EXPIRE', KEYS[1], 60)`,
  },
  {
    name: 'a job that is due', count: 100_000, args: ['1', `jobs:${key}`, 'job:__rand_int__'],
    script: `redis.call('ZADD', KEYS[1], 1, ARGV[1])
local due = redis.call('ZRANGE', KEYS[1], '-inf', 2, 'BYSCORE', 'LIMIT', 0, 1)
if due[1] then redis.call('ZREM', KEYS[1], due[1]) end
return due[1]`,
  },
  { name: `cjson of ${document.length} bytes`, script: `return #cjson.encode(cjson.decode('${document}'))`, count: 60_000 },
  {
    name: 'sort of 1000', count: 10_000,
    script: 'local t, n = {}, 1 for i = 1, 1000 do n = (n * 7919) % 104729 t[i] = n end table.sort(t) return t[500]',
  },
  { name: 'text of 100 KB', script: "local t = {} for i = 1, 10000 do t[i] = 'line ' .. i .. ';' end return #table.concat(t)", count: 2000 },
];

export async function measureScripts(contestants: (shards: number) => readonly Contestant[], rounds: number, hurry: number, report: Report): Promise<void> {
  for (const { shards, clientCount } of settings) {
    const chosen = contestants(shards);
    report.section(`Scripts: µs of processor time a call, pipelines of ${pipeline}, shards: ${shards}, clients: ${clientCount}, medians of ${rounds} rounds`);
    const servers: Server[] = [];
    try {
      for (const contestant of chosen) servers.push(await contestant.start());
      const rows: string[][] = [];
      for (const load of loads) rows.push(await compare(servers, { ...load, count: Math.ceil(load.count / hurry), clientCount }, rounds));
      report.table(['script', ...chosen.map(({ name }) => `${name} µs`), ...(chosen.length > 1 ? ['times'] : [])], rows);
    } finally {
      for (const server of servers) await server.kill();
    }
  }
}

/** Measures in milliseconds how long answers take while an endless script runs. The script is killed and called again `rounds` times. */
export async function measureEndlessScripts(tessera: Contestant, rounds: number, report: Report): Promise<void> {
  report.section(`Answers while a script of another client does not end: milliseconds, ${rounds} times`);
  const asked: Readonly<Record<string, readonly Word[]>> = {
    PING: ['PING'], 'GET of a key of another shard': ['GET', 'b'], 'GET that is told BUSY': ['GET', 'a'], 'SCRIPT KILL': ['SCRIPT', 'KILL'],
  };
  const timings = new Map(Object.keys(asked).map((name) => [name, [] as number[]]));
  await withServer(tessera, async (server, client) => {
    const digest = await loaded(server, "while true do redis.call('GET', KEYS[1]) end");
    for (let turn = 0; turn < rounds; turn++) {
      const caller = await connect(server, 'tcp', 60_000);
      const ended = caller.call('EVALSHA', digest, '1', 'a');
      while (!((await client.call('GET', 'a')) instanceof ReplyError));
      for (const [name, words] of Object.entries(asked)) {
        const from = performance.now();
        await client.call(...words);
        if (name === 'SCRIPT KILL') await ended;
        timings.get(name)!.push(performance.now() - from);
      }
      caller.close();
    }
  }, { 'busy-reply-threshold': String(busyAfterMs) });
  report.table(['asked', 'median ms', 'most ms'], [...timings].map(([name, all]) => [name, round(median(all)), round(Math.max(...all))]));
}

async function compare(servers: readonly Server[], load: SentLoad, rounds: number): Promise<string[]> {
  const names = await Promise.all(servers.map(async (server) => await named(server, load)));
  // A thread compiles its code during the first runs, even if the measurement is short.
  for (const [i, server] of servers.entries()) {
    const untilMs = performance.now() + warmUpMs;
    while (performance.now() < untilMs) await run(server, load, names[i]!);
  }
  const done: number[][] = servers.map(() => []);
  for (let turn = 0; turn < rounds; turn++) {
    const order = [...servers.keys()];
    for (const i of turn % 2 === 0 ? order : order.toReversed()) done[i]!.push(await run(servers[i]!, load, names[i]!));
  }
  const row = [load.name, ...done.map((each) => round(median(each)))];
  if (servers.length > 1) row.push(times(medianRatio(done[0]!, done[1]!)));
  console.log(`${grouped(load.count)}  ${row.join('  ')}`);
  return row;
}

/** Returns the words with which a call of the script begins. */
async function named(server: Server, { script, sentAs }: ScriptLoad): Promise<readonly string[]> {
  if (sentAs === 'text') return ['EVAL', script];
  if (sentAs === undefined) return ['EVALSHA', await loaded(server, script)];
  const client = await connect(server);
  await client.call('FUNCTION', 'LOAD', 'REPLACE', `#!lua name=bench\nredis.register_function('bench', function(KEYS, ARGV)\n${script}\nend)`);
  client.close();
  return ['FCALL', 'bench'];
}

async function loaded(server: Server, script: string): Promise<string> {
  const client = await connect(server);
  const digest = String(await client.call('SCRIPT', 'LOAD', script));
  client.close();
  return digest;
}

/** Returns the microseconds of processor time for each call. */
async function run({ pid, address }: Server, { args = ['0'], count: requestCount, clientCount }: SentLoad, name: readonly string[]): Promise<number> {
  const before = processorSeconds(pid);
  await redisBenchmark(address.port, { test: [...name, ...args], pipeline, valueBytes: 3, requestCount, clientCount, keyCount });
  return ((processorSeconds(pid) - before) / requestCount) * 1e6;
}
