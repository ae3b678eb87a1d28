/** What happens to servers under load, in the order of the day. */
import { once } from 'node:events';
import { connect as connectSocket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { Random } from '../../../src/base/random.ts';
import type { Command } from '../../../src/benchmark/loads.ts';
import type { RespClient } from '../../../test/support/resp-client.ts';
import type { Server } from '../../../test/support/server.ts';
import { connect } from '../../../test/support/start-server.ts';
import { randomValue } from '../../../test/support/web-values.ts';
import { withClient } from '../../support/contestants.ts';
import { info } from '../../support/info.ts';
import { send } from '../applications/measure.ts';

export interface Stage {
  /** The first has the load. */
  readonly servers: readonly Server[];
  /** Sizes and pauses are divided by this. */
  readonly hurry: number;
  /** Has the clients go to the second server. */
  readonly moveClients: () => unknown;
  /** Has something called when the servers end. */
  readonly defer: (close: () => unknown) => void;
}

export interface DayEvent {
  readonly name: string;
  readonly summary: string;
  /** It lasts at least so long, and until a moment after `act` has ended. */
  readonly seconds: number;
  /** The event that has to come before it. */
  readonly follows?: string;
  /** The multiple of the usual rate. */
  readonly load?: number;
  /** What is done before the event, and not measured. */
  readonly prepare?: (stage: Stage) => Promise<void>;
  readonly act?: (stage: Stage) => Promise<void>;
}

const exportersQuestions = 'INFO all,CONFIG GET *,CLIENT LIST,SLOWLOG GET 10,LATENCY HISTOGRAM,DBSIZE'.split(',');
const [expiringCount, expiringDb] = [100_000, 9];
const [pollMs, jobMsMax] = [250, 60_000];

export const loneEvents: readonly DayEvent[] = [
  { name: 'restart', summary: 'the first seconds after the first PONG', seconds: 6 },
  { name: 'then', summary: 'the next seconds', seconds: 6, follows: 'restart' },
  { name: 'steady', summary: 'nothing happens', seconds: 3 },
  {
    name: 'monitoring',
    summary: "an exporter's questions, three times",
    seconds: 3,
    act: ({ servers, hurry }) => say(servers[0]!, Array(3).fill(exportersQuestions).flat(), 100 / hurry),
  },
  ...twice({ name: 'snapshot', summary: 'BGSAVE', seconds: 4, act: job('BGSAVE', 'rdb_bgsave_in_progress') }),
  { name: 'deploy', summary: 'new clients send commands that the server has not seen', seconds: 3, act: deploy },
  {
    name: 'expiry',
    summary: '100,000 keys expire in the same millisecond',
    seconds: 3,
    prepare: addExpiringKeys,
    act: ({ servers }) => awaitInfo(servers[0]!, 'keyspace', (fields) => !fields.has(`db${expiringDb}`)),
  },
  { name: 'burst', summary: 'the rate doubles', seconds: 5, load: 2 },
  ...twice({ name: 'replica', summary: 'a replica syncs, and then takes the stream', seconds: 4, act: addReplica }),
  {
    name: 'aof-on',
    summary: '`appendonly yes`',
    seconds: 4,
    act: job('CONFIG SET auto-aof-rewrite-percentage 0 appendonly yes', 'aof_rewrite_in_progress'),
  },
  ...twice({
    name: 'rewrite',
    summary: 'BGREWRITEAOF',
    seconds: 4,
    follows: 'aof-on',
    act: job('BGREWRITEAOF', 'aof_rewrite_in_progress'),
  }),
  { name: 'evening', summary: 'nothing happens, with the AOF and the replicas', seconds: 3 },
  { name: 'full', summary: 'the cache reaches `maxmemory`, and evicts from then on', seconds: 4, act: limitMemory },
  {
    name: 'full-snapshot',
    summary: 'BGSAVE of the full cache',
    seconds: 4,
    follows: 'full',
    act: job('BGSAVE', 'rdb_bgsave_in_progress'),
  },
];

export const promotion: DayEvent = {
  name: 'promotion',
  summary: 'REPLICAOF NO ONE, and all clients move to the former replica',
  seconds: 5,
  async act({ servers, moveClients }) {
    await say(servers[1]!, ['REPLICAOF NO ONE']);
    moveClients();
  },
};

export const migration: DayEvent = {
  name: 'migration',
  summary: 'all slots move to a new node in one step, and the clients follow',
  seconds: 5,
  async act({ servers }) {
    await say(servers[1]!, ['CLUSTER MIGRATION IMPORT 0 16383']);
    await poll(servers[1]!, 'the slots have moved', async (client) =>
      /myself.* 0-16383/.test(String(await client.callRaw('CLUSTER', 'NODES'))),
    );
  },
};

export const handover: DayEvent = {
  name: 'handover',
  summary: 'GROUP FAILOVER; the clients stay, and their member forwards',
  seconds: 5,
  async act({ servers }) {
    await say(servers[0]!, ['GROUP FAILOVER']);
    await awaitInfo(servers[0]!, 'group', (fields) =>
      fields.get('group_primary')?.endsWith(`:${servers[1]!.address.port}`),
    );
  },
};

export const production: DayEvent = {
  name: 'production',
  summary: 'a group of three with TLS, an AOF and a restricted user; Redis has `WAIT 2`',
  seconds: 5,
};

export const withoutWait: DayEvent = { name: 'without-wait', summary: 'that Redis without WAIT', seconds: 5 };

/** Sends commands, each a line, over one connection. Throws at an error reply. */
export function say(server: Server, lines: readonly string[], pauseMs = 0): Promise<void> {
  return withClient(server, (client) => sayTo(client, lines, pauseMs));
}

export function awaitInfo(
  server: Server,
  section: string,
  isReached: (fields: ReadonlyMap<string, string>) => boolean | undefined,
): Promise<void> {
  return poll(
    server,
    `INFO ${section} is as expected`,
    async (client) => isReached(await info(client, section)) === true,
  );
}

/** Asks seldom, since the questions are a load too. */
export function poll(server: Server, what: string, isReached: (client: RespClient) => Promise<boolean>): Promise<void> {
  return withClient(server, async (client) => {
    for (const fromMs = performance.now(); !(await isReached(client)); await delay(pollMs)) {
      if (performance.now() - fromMs > jobMsMax) throw new Error(`not within ${jobMsMax} ms: ${what}`);
    }
  });
}

/** The second time tells a job's own cost from that of compiling it. */
function twice(event: DayEvent): DayEvent[] {
  return [event, { ...event, name: `${event.name}-2`, summary: 'the same again', follows: event.name }];
}

/** Returns the action that starts a job, and ends when the job has succeeded. */
function job(line: string, runningField: string): (stage: Stage) => Promise<void> {
  return async ({ servers }) => {
    await say(servers[0]!, [line]);
    await awaitInfo(servers[0]!, 'persistence', (fields) => {
      const hasFailed = ['rdb_last_bgsave_status', 'aof_last_bgrewrite_status'].some(
        (name) => fields.get(name) !== 'ok',
      );
      if (hasFailed) throw new Error(`${line} has failed`);
      return fields.get(runningField) === '0' && fields.get('aof_rewrite_scheduled') === '0';
    });
  };
}

async function sayTo(client: RespClient, lines: readonly string[], pauseMs: number): Promise<void> {
  for (const line of lines) {
    const reply = await client.callRaw(...line.split(' '));
    if (reply.toString('latin1', 0, 1) === '-') throw new Error(`${line}: ${reply.toString().trim()}`);
    if (pauseMs > 0) await delay(pauseMs);
  }
}

async function deploy({ servers, hurry, defer }: Stage): Promise<void> {
  const newClient = async (): Promise<RespClient> => {
    const client = await connect(servers[0]!);
    defer(() => client.close());
    return client;
  };
  (await newClient()).write('BLPOP mail 0\r\n');
  await sayTo(await newClient(), ['SUBSCRIBE news'], 0);
  for (let i = 0; i < 20 / hurry; i++) {
    const greeting = ['HELLO 3', 'CLIENT SETNAME web', 'SELECT 1'];
    const writes = [`SADD seen ${i}`, `PFADD visitors ${i}`, 'PUBLISH news hello'];
    const transaction = ['WATCH price', 'MULTI', 'INCRBYFLOAT price 0.5', 'EXEC'];
    const others = ['EVAL return(cjson.encode(ARGV)) 0 one', 'SCAN 0'];
    await sayTo(await newClient(), [...greeting, ...writes, ...transaction, ...others], 2);
  }
}

async function addExpiringKeys({ servers, hurry }: Stage): Promise<void> {
  const atMs = Date.now() + Math.ceil(3000 / hurry);
  const set = (_: unknown, i: number): Command => ['SET', `offer:${i}`, 'v'.repeat(100), 'PXAT', atMs];
  await send(servers[0]!, [['SELECT', expiringDb], ...Array.from({ length: expiringCount / hurry }, set)]);
  await delay(Math.max(0, atMs - Date.now() - 200));
}

const pageBytes = 2000;

/** Adds new keys until the load's own are evicted. Their values are random, so that they do not shrink. */
async function limitMemory({ servers, hurry }: Stage): Promise<void> {
  await withClient(servers[0]!, async (client) => {
    const memory = await info(client, 'memory');
    const usedBytes = Number(memory.get('used_memory')) - Number(memory.get('mem_not_counted_for_evict'));
    await sayTo(client, [`CONFIG SET maxmemory-policy volatile-lru maxmemory ${usedBytes}`], 0);
    const random = new Random(1);
    for (let addedBytes = 0; (await info(client, 'stats')).get('evicted_keys') === '0';) {
      if (addedBytes > usedBytes) throw new Error('no key was evicted');
      for (let left = 2000 / hurry; left > 0; left--, addedBytes += pageBytes) {
        await client.call('SET', `page:${addedBytes}`, randomValue(random, pageBytes), 'EX', 3600);
        await delay(1);
      }
    }
  });
}

/** The replica only reads, so that it takes little of the machine. */
async function addReplica({ servers, defer }: Stage): Promise<void> {
  const socket = connectSocket(servers[0]!.address.port, '127.0.0.1');
  await once(socket, 'connect');
  const count = Number(
    (await withClient(servers[0]!, (client) => info(client, 'replication'))).get('connected_slaves'),
  );
  defer(() => socket.destroy());
  // A link that fails never goes online.
  socket
    .on('error', () => {})
    .resume()
    .write('SYNC\r\n');
  await awaitInfo(servers[0]!, 'replication', (fields) => fields.get(`slave${count}`)?.includes('state=online'));
}
