/** What applications send. The mixes are made up after the commands of web frameworks and job queues. */
import { hash } from 'node:crypto';
import { Random } from '../base/random.ts';

export type Command = readonly (string | number | Uint8Array)[];
/** What a client sends before it waits for the replies. */
export type Exchange = readonly Command[];

export interface Load {
  readonly name: string;
  readonly summary: string;
  /** Returns the commands that prepare an empty server. */
  readonly fill: () => readonly Command[];
  readonly exchange: (index: number) => Exchange;
  /** `usualClientCount` unless given. */
  readonly clientCount?: number;
  readonly overTls?: boolean;
  /** Whether each exchange has a connection of its own, and sends its commands one after the other. */
  readonly reconnects?: boolean;
  /** Further clients, which send a blocking command again whenever it is answered. */
  readonly workers?: { readonly count: number; readonly command: Command };
}

export const usualClientCount = 50;
/** Undoes the `fill` of any load. Before Redis 7, CONFIG SET takes one directive. */
export const resetCommands: readonly Command[] = [
  ['CONFIG', 'SET', 'appendonly', 'no'],
  ['CONFIG', 'SET', 'maxmemory', 0],
  ['CONFIG', 'SET', 'maxmemory-policy', 'noeviction'],
  ['FLUSHALL'],
];

let random = new Random(1);

/** Has a load draw the same numbers whichever ran before it. */
export function reseed(): void {
  random = new Random(1);
}

const daySeconds = 86_400;
const queues = ['queue:urgent', 'queue:default', 'queue:low', 'queue:mail', 'queue:reports'];
const limiterScript = `
  local count = redis.call('INCR', KEYS[1])
  if count == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end
  return math.floor(tonumber(redis.call('GET', KEYS[2]) or 0) / 2) + count`;

const between = (low: number, high: number): number => low + random.below(high - low + 1);
/** Half of the draws are among the first eighth. */
const popular = (count: number): number => Math.floor(count * random.float() ** 3);
const normal = (): number => Math.sqrt(-2 * Math.log(1 - random.float())) * Math.cos(2 * Math.PI * random.float());
const text = (bytes: number): string => 'v'.repeat(bytes);
const some = <T>(count: number, make: (index: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));

const product = (index: number): string => `cache:views/products/${index}-20260301`;
const fragments = (low: number, high: number): string[] =>
  some(between(low, high), () => `cache:fragment:${popular(50_000)}`);
const session = (): string => `session:${random.below(20_000)}`;
const board = (): string => `board:${random.below(10)}`;
const player = (): string => `player:${random.below(10_000)}`;
const stream = (): string => `events:${random.below(8)}`;
const item = (): string => `item:${random.below(1e6)}`;
const cache = readThrough(50_000, () => Math.min(Math.exp(6.5 + 1.4 * normal()), 200_000));

/** The loads over which the mean is taken. */
export const usualLoads: readonly Load[] = [
  {
    name: 'cache',
    summary: 'GET and SET with an expiry time, 9 to 1; values around 700 bytes, a few above 20 KB',
    ...cache,
  },
  { name: 'cache-tls', summary: '`cache` over TLS', ...cache, overTls: true },
  {
    name: 'pages',
    summary: '`cache` with values of 20 to 100 KB',
    ...readThrough(2000, () => between(20_000, 100_000)),
  },
  {
    name: 'blobs',
    summary: '`cache` with values of 1 MB and 8 clients',
    ...readThrough(100, () => 2 ** 20),
    clientCount: 8,
  },
  {
    name: 'fragments',
    summary: "a web framework's cache: GET, MGET of 5 to 50 keys, pipelined SETs, UNLINK of several keys",
    fill: () => some(50_000, (i) => ['SET', `cache:fragment:${i}`, text(400), 'EX', daySeconds]),
    exchange: mix(
      [70, () => [['GET', ...fragments(1, 1)]]],
      [20, () => [['MGET', ...fragments(5, 50)]]],
      [8, () => fragments(1, 8).map((key) => ['SET', key, text(400), 'PX', 3_600_000])],
      [2, () => [['UNLINK', ...fragments(2, 5)]]],
    ),
  },
  {
    name: 'features',
    summary: 'a feature store: pipelines of 50 HMGETs',
    fill: () => some(20_000, (i) => ['HSET', `entity:${i}`, ...some(20, (field) => [`f${field}`, text(12)]).flat()]),
    exchange: () => some(50, () => ['HMGET', `entity:${random.below(20_000)}`, 'f1', 'f5', 'f9', 'f13', 'f19']),
  },
  {
    name: 'sessions',
    summary: '500 clients: HGETALL, and a transaction that writes a session and an index of sessions',
    clientCount: 500,
    fill: () =>
      some(20_000, (i) => ['HSET', `session:${i}`, 'user', i, 'seen', 0, 'token', text(40), 'context', text(600)]),
    exchange: mix([2, () => [['HGETALL', session()]]], [1, () => touch(session())]),
  },
  {
    name: 'limiter',
    summary: "a rate limiter's script over two keys",
    fill: () => [['SCRIPT', 'LOAD', limiterScript]],
    exchange: () => {
      const user = popular(100_000);
      return [['EVALSHA', hash('sha1', limiterScript), 2, `limit:${user}:8`, `limit:${user}:7`, 2000]];
    },
  },
  {
    name: 'jobs',
    summary: 'a job queue with an AOF: a transaction pushes, BRPOP over three queues takes, counters follow',
    fill: () => [
      ['LPUSH', queues[2]!, ...some(1000, () => text(300))],
      ['CONFIG', 'SET', 'appendonly', 'yes'],
    ],
    exchange: (index) =>
      [
        [['MULTI'], ['SADD', 'queues', 'default'], ['LPUSH', queues[random.below(3)]!, text(300)], ['EXEC']],
        [['BRPOP', ...queues.slice(0, 3), 1]],
        [
          ['INCRBY', 'stat:processed', 1],
          ['INCRBY', 'stat:processed:today', 1],
        ],
      ][index % 3]!,
  },
  {
    name: 'ranking',
    summary: 'leaderboards: ZINCRBY, a rank, the top 100',
    fill: () =>
      some(10, (i) => [
        'ZADD',
        `board:${i}`,
        ...some(10_000, (member) => [random.below(1e6), `player:${member}`]).flat(),
      ]),
    exchange: mix(
      [5, () => [['ZINCRBY', board(), 7, player()]]],
      [3, () => [['ZREVRANK', board(), player()]]],
      [2, () => [['ZREVRANGE', board(), 0, 99, 'WITHSCORES']]],
    ),
  },
  {
    name: 'events',
    summary: 'capped streams with a consumer group',
    fill: () => some(8, (i) => ['XGROUP', 'CREATE', `events:${i}`, 'readers', '$', 'MKSTREAM']),
    exchange: mix(
      [4, () => [['XADD', stream(), 'MAXLEN', '~', 10_000, '*', 'type', 'click', 'body', text(200)]]],
      [1, () => [['XREADGROUP', 'GROUP', 'readers', 'one', 'COUNT', 20, 'NOACK', 'STREAMS', stream(), '>']]],
    ),
  },
  {
    name: 'full-cache',
    summary: 'a cache at `maxmemory`, half of whose requests are writes',
    fill: () => [
      // About 4,100 values fit, and Redis 8.8 may answer OOM while its table grows past 4,096 keys. These keys have it
      // grow earlier. They precede the limit, since Valkey may still be freeing the previous load's data.
      ...some(2000, (i) => ['SET', `small:${i}`, 'v', 'EX', 600]),
      ['CONFIG', 'SET', 'maxmemory', '16mb'],
      ['CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lru'],
    ],
    exchange: mix([1, () => [['GET', item()]]], [1, () => [['SET', item(), text(between(500, 6000)), 'EX', 600]]]),
  },
];

export const furtherLoads: readonly Load[] = [
  {
    name: 'workers',
    summary: '500 workers wait in BRPOP over five queues; an exchange is one job, pushed and taken',
    workers: { count: 500, command: ['BRPOP', ...queues, 30] },
    fill: () => [],
    exchange: () => [['LPUSH', queues[random.below(queues.length)]!, text(300)]],
  },
  {
    name: 'connections',
    summary: 'short connections, as PHP makes them; an exchange is connect, AUTH, SELECT, two GETs, SET and close',
    reconnects: true,
    fill: () => [
      ['ACL', 'SETUSER', 'web', 'on', '>secret', '~*', '+@all'],
      ['SELECT', 1],
      ...some(20_000, (i) => ['SET', `session:${i}`, text(400)]),
    ],
    exchange: () => [
      ['AUTH', 'web', 'secret'],
      ['SELECT', 1],
      ['GET', session()],
      ['GET', session()],
      ['SET', session(), text(400), 'EX', 1800],
    ],
  },
];

/** Loads in which threads meet at locks. */
export const contendedLoads: readonly Load[] = [
  {
    name: 'hot-key',
    summary: '`cache`, but half of all requests read one hash of feature flags',
    fill: () => [...cache.fill(), ['HSET', 'flags', ...some(40, (i) => [`flag${i}`, text(10)]).flat()]],
    exchange: (index) => (random.below(2) === 0 ? cache.exchange(index) : [['HGETALL', 'flags']]),
  },
  {
    name: 'counters',
    summary: 'HINCRBY of unrelated keys, with an AOF',
    fill: () => [['CONFIG', 'SET', 'appendonly', 'yes']],
    exchange: () => [['HINCRBY', `visits:${random.below(20_000)}`, `day${random.below(7)}`, 1]],
  },
  {
    name: 'pipelines',
    summary: 'pipelines of 32 GETs and SETs of 64 bytes',
    fill: () => some(100_000, (i) => ['SET', `key:${i}`, text(64)]),
    exchange: () =>
      some(32, () => {
        const key = `key:${random.below(100_000)}`;
        return random.below(2) === 0 ? ['GET', key] : ['SET', key, text(64)];
      }),
  },
];

function readThrough(keyCount: number, valueBytes: () => number): Pick<Load, 'fill' | 'exchange'> {
  const set = (index: number): Command => ['SET', product(index), text(valueBytes()), 'EX', daySeconds];
  return {
    fill: () => some(keyCount, set),
    exchange: mix([9, () => [['GET', product(popular(keyCount))]]], [1, () => [set(popular(keyCount))]]),
  };
}

function touch(key: string): Exchange {
  return [
    ['MULTI'],
    ['HSET', key, 'seen', random.below(1e9)],
    ['EXPIRE', key, 1800],
    ['ZADD', 'sessions:ending', random.below(1e9), key],
    ['EXEC'],
  ];
}

function mix(...choices: readonly (readonly [weight: number, make: () => Exchange])[]): () => Exchange {
  const lots = choices.flatMap(([weight, make]) => some(weight, () => make));
  return () => lots[random.below(lots.length)]!();
}
