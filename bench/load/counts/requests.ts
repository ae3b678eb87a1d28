/** The requests whose instructions are counted. Each is one exchange on the data of the mix, made from a number. */
import { hash } from 'node:crypto';
import { type Exchange, usualLoads } from '../../../src/benchmark/loads.ts';

export const limiterScript = usualLoads.find(({ name }) => name === 'limiter')!.fill()[0]![2] as string;
const limiter = hash('sha1', limiterScript);

/** The mix seldom deletes these keys. */
const fragments = (count: number, i: number): string[] =>
  Array.from({ length: count }, (_, k) => `cache:fragment:${40_000 + count * i + k}`);

export const countedRequests: Readonly<Record<string, (i: number) => Exchange>> = {
  get: (i) => [['GET', ...fragments(1, i)]],
  set: (i) => [['SET', ...fragments(1, i), 'v'.repeat(400), 'EX', 3600]],
  'get-16': (i) => fragments(16, i).map((key) => ['GET', key]),
  'set-16': (i) => fragments(16, i).map((key) => ['SET', key, 'v'.repeat(400), 'EX', 3600]),
  'mixed-16': (i) =>
    fragments(4, i).flatMap((key, k) => [
      ['GET', key],
      ['HSET', `session:${4 * i + k}`, 'seen', 1e8 + i],
      ['EXPIRE', `session:${4 * i + k}`, 1800],
      ['INCR', `views:${4 * i + k}`],
    ]),
  'mget-20': (i) => [['MGET', ...fragments(20, i)]],
  hgetall: (i) => [['HGETALL', `session:${i}`]],
  transaction: (i) => [
    ['MULTI'],
    ['HSET', `session:${i}`, 'seen', 1e8 + i],
    ['EXPIRE', `session:${i}`, 1800],
    ['ZADD', 'sessions:ending', 7919 * i * i, `session:${i}`],
    ['EXEC'],
  ],
  script: (i) => [['EVALSHA', limiter, 2, `limit:${i}:8`, `limit:${i}:7`, 600_000]],
  zincrby: (i) => [['ZINCRBY', 'board:1', 7, `player:${i}`]],
  'top-20': (i) => [['ZREVRANGE', `board:${i % 10}`, 0, 19, 'WITHSCORES']],
  xadd: () => [['XADD', 'events:1', 'MAXLEN', '~', 10_000, '*', 'type', 'click', 'body', 'v'.repeat(200)]],
};
