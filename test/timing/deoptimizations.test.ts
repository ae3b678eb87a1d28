/** Routine events throw little of a warm door's optimized code away. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect as connectSocket } from 'node:net';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Random } from '../../src/base/random.ts';
import type { Word } from '../support/resp-client.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';

const keyCount = 20_000;
const clientCount = 20;
/** The most functions that an event may cost. Without a rehearsal the first ones cost 60 to 120. */
const deoptimizationsMax = { first: 40, again: 15 };

function exchange(random: Random): Word[][] {
  const key = (prefix = 'text') => `${prefix}:${random.below(keyCount)}`;
  const kinds: (() => Word[][])[] = [
    () => [['GET', key()]],
    () => [['MGET', key(), key(), key()]],
    () => [['SET', key(), 'x'.repeat(random.below(2000)), 'EX', 1000]],
    () => [['HGETALL', key('hash')]],
    () => [
      ['MULTI'],
      ['HSET', key('hash'), 'seen', random.below(1e9)],
      ['ZADD', 'ending', random.below(1e9), key()],
      ['EXEC'],
    ],
    () => [['EVAL', "return redis.call('INCR', KEYS[1])", 1, key('count')]],
  ];
  return kinds[random.below(kinds.length)]!();
}

test('a snapshot, a replica and the AOF deoptimize few functions of a warm door', async () => {
  // V8 then writes a file for each thread into the working directory. The door's is number 2, behind the worker's.
  const preload = join(makeTempDir('trace'), 'trace.cjs');
  writeFileSync(preload, "require('node:v8').setFlagsFromString('--trace-deopt --redirect-code-traces');");
  const server = await startTessera({
    shards: 2,
    asOperatorsDo: true,
    config: {
      'io-threads': '2',
      'io-threads-always-active': 'no',
      'socket-driver': 'auto',
      rehearsal: 'yes',
      appendonly: 'no',
      'repl-diskless-sync-delay': '0',
    },
    environment: { NODE_OPTIONS: `--require=${preload}`, TESSERA_ASSERT_ALL: 'no', TESSERA_HEAD_START: '' },
  });
  const admin = await connect(server);
  const clients = await Promise.all(Array.from({ length: clientCount }, () => connect(server)));
  const random = new Random(1);
  const play = () =>
    Promise.all(
      clients.map(async (client) => {
        for (let i = 0; i < 1000; i++) await client.pipeline(exchange(random));
      }),
    );
  const trace = () => readFileSync(join(server.dir, `code-${server.pid}-2.asm`), 'latin1');
  const during = async (event: () => unknown) => {
    const from = trace().length;
    await Promise.all([play(), event()]);
    return Array.from(
      trace()
        .slice(from)
        .matchAll(/(?:deopt-eager.*?<JSFunction|<SharedFunctionInfo) ?([^ >]*)/g),
      ([, name]) => name,
    );
  };
  const sync = () =>
    connectSocket(server.address.port, '127.0.0.1')
      .on('error', () => {})
      .resume()
      .write('SYNC\r\n');
  for (let i = 0; i < 4; i++) await play();
  const lost = {
    snapshot: await during(() => admin.call('BGSAVE')),
    replica: await during(sync),
    aof: await during(() => admin.call('CONFIG', 'SET', 'appendonly', 'yes')),
    snapshotAgain: await during(() => admin.call('BGSAVE', 'SCHEDULE')),
    replicaAgain: await during(sync),
  };
  expect(await admin.call('INFO', 'stats')).toContain('sync_full:2');
  expect(/dispatch|takeAll|parseNext|nextPiece|enterShards/.test(trace()), "the trace is the door's").toBe(true);
  for (const [event, names] of Object.entries(lost)) {
    expect(names.length, `${event}: ${names.join(' ')}`).toBeLessThanOrEqual(
      deoptimizationsMax[event.endsWith('Again') ? 'again' : 'first'],
    );
  }
  await server.kill();
});

test('a shard beyond 2 GiB keeps its optimized code', async () => {
  const preload = join(makeTempDir('trace'), 'trace.cjs');
  writeFileSync(preload, "require('node:v8').setFlagsFromString('--trace-deopt --redirect-code-traces');");
  const server = await startTessera({
    shards: 1,
    asOperatorsDo: true,
    environment: { NODE_OPTIONS: `--require=${preload}`, TESSERA_ASSERT_ALL: 'no', TESSERA_HEAD_START: '1' },
  });
  const client = await connect(server);
  for (let round = 0; round < 300; round++) {
    await client.pipeline(Array.from({ length: 1000 }, (_, i) => ['HSET', `hash:${round % 50}:${i}`, 'field', round]));
  }
  const traces = readdirSync(server.dir).filter((name) => name.endsWith('.asm'));
  const trace = traces.map((name) => readFileSync(join(server.dir, name), 'latin1')).join('');
  expect(trace).toContain('deoptimiz');
  expect(trace.split('reason: not int32').length).toBeLessThan(50);
  await server.kill();
});
