/** The variables of a library are one for the node, whichever doors and shards its functions are called through. */
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { keySlot } from '../../../src/base/crc16.ts';
import { claimPort } from '../../support/free-port.ts';
import { longOnly } from '../../support/long-run.ts';
import type { RespClient, Word } from '../../support/resp-client.ts';
import { ReplyError } from '../../support/resp-reply.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

/** A key of each of three shards. */
const keys = [2, 1, 0].map((shard) => upTo(100).map((i) => `{key${i}}`).find((key) => keySlot(Buffer.from(key), 0, key.length) % 3 === shard)!);
const tickets = `#!lua name=tickets
local last, seen = 0, {}
redis.register_function('ticket', function(keys) last = last + 1 redis.call('SET', keys[1], last) return last end)
redis.register_function{function_name = 'last', callback = function() return last end, flags = {'no-writes'}}
redis.register_function('see', function(keys) seen[#seen + 1] = keys[1] return #seen end)`;
const withoutState = "#!lua name=tickets\nredis.register_function('ticket', function(keys) return redis.call('EXISTS', keys[1]) - 2 end)";
const withOtherKeys = `#!lua name=tickets
local function ticket() for _, key in ipairs({'${keys.join("', '")}'}) do redis.call('INCR', key) end return redis.call('INCR', 'n') end
redis.register_function{function_name = 'ticket', flags = {'allow-cross-slot-keys'}, callback = ticket}`;
const other = "#!lua name=other\nredis.register_function('other', function() return 1 end)";

function ticket(i: number): Word[] {
  return ['FCALL', 'ticket', 1, keys[i % keys.length]!];
}

function upTo(count: number): number[] {
  return Array.from({ length: count }, (_, i) => i + 1);
}

describe.each([
  ...longOnly({ shards: 1, doors: 1, isCluster: false }, { shards: 3, doors: 2, isCluster: false }),
  { shards: 3, doors: 1, isCluster: false }, { shards: 3, doors: 3, isCluster: true },
])('with $shards shards and $doors doors (cluster: $isCluster)', ({ shards, doors, isCluster }) => {
  let server: Server;
  let clients: RespClient[];
  let client: RespClient;

  beforeAll(async () => {
    const cluster = isCluster ? { 'cluster-enabled': 'yes', 'cluster-port': String(await claimPort()) } : {};
    server = await startTessera({ shards, config: { 'io-threads': String(doors), ...cluster } });
    clients = await Promise.all(Array.from({ length: 4 }, async () => await connect(server)));
    client = clients[0]!;
    if (!isCluster) return;
    await client.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
    await until('the cluster is up', async () => String(await client.call('CLUSTER', 'INFO')).includes('cluster_state:ok'));
  });

  afterAll(async () => {
    for (const each of clients) each.close();
    await server.stop();
  });

  beforeEach(async () => {
    await client.pipeline([['FLUSHALL'], ['FUNCTION', 'FLUSH'], ['FUNCTION', 'LOAD', tickets]]);
  });

  test('a counter gives each number once, also when it is called often', async () => {
    const numbers = await Promise.all(clients.map(async (each) => {
      const own: unknown[] = [];
      for (let round = 0; round < 20; round++) own.push(...await each.pipeline(upTo(50).map((i) => ticket(round % 2 === 0 ? i : round))));
      return own as number[];
    }));
    expect(numbers.flat().toSorted((a, b) => a - b)).toEqual(upTo(4000));
    expect(await client.call('FCALL_RO', 'last', 0)).toBe(4000);
  });

  test('a table is one for all keys, also with large arguments and scripts-stay-in-slot', async () => {
    const counts: unknown[] = [];
    for (const [stays, argument] of [['yes', ''], ['no', 'x'.repeat(1 << 20)]] as const) {
      expect(await client.call('CONFIG', 'SET', 'scripts-stay-in-slot', stays)).toBe('OK');
      for (const key of keys) counts.push(await client.call('FCALL', 'see', 1, key, argument));
    }
    expect(counts).toEqual(upTo(2 * keys.length));
  });

  test('transactions have the same variables', async () => {
    const numbers: unknown[] = [];
    for (const [i, key] of keys.entries()) {
      for (const first of [['GET', key], ['CONFIG', 'GET', 'port']]) {
        const replies = await client.pipeline([['MULTI'], first, ticket(i), ['EXEC']]);
        numbers.push((replies.at(-1) as unknown[])[1]);
      }
    }
    expect(numbers).toEqual(upTo(2 * keys.length));
  });

  test.skipIf(isCluster)('so have calls behind a slow command over other shards', async () => {
    const numbers: unknown[] = [];
    for (const from of keys) {
      for (const to of keys) {
        for (const i of keys.keys()) numbers.push((await client.pipeline([['SORT', `${from}list`, 'STORE', `${to}list`], ticket(i)]))[1]);
      }
    }
    expect(numbers).toEqual(upTo(keys.length ** 3));
  });

  test('they outlast changes of other libraries, and begin anew with their own', async () => {
    const payload = Buffer.from(String(await client.call('FUNCTION', 'DUMP')), 'latin1');
    const changes: Word[][][] = [
      [], [['FUNCTION', 'LOAD', other]], [['FUNCTION', 'DELETE', 'other']], [['FUNCTION', 'LOAD', tickets]],
      [['FUNCTION', 'LOAD', 'REPLACE', tickets]], [], [['FUNCTION', 'RESTORE', payload, 'REPLACE']], [['FUNCTION', 'RESTORE', payload, 'FLUSH']],
      [['FUNCTION', 'FLUSH'], ['FUNCTION', 'LOAD', tickets]], [['FUNCTION', 'DELETE', 'tickets'], ['FUNCTION', 'LOAD', tickets]], [['SCRIPT', 'FLUSH'], ['FLUSHALL']],
    ];
    const numbers: unknown[] = [];
    for (const [i, change] of changes.entries()) numbers.push((await client.pipeline([...change, ticket(i)])).at(-1));
    expect(numbers).toEqual([1, 2, 3, 4, 1, 2, 1, 1, 1, 1, 2]);
  });

  test('calls behind a replacement in one pipeline have the new variables, and the keys that the new code needs', async () => {
    await client.call('FUNCTION', 'LOAD', 'REPLACE', withoutState);
    expect(await client.pipeline([['FUNCTION', 'LOAD', 'REPLACE', tickets], ...upTo(8).map(ticket)])).toEqual(['tickets', ...upTo(8)]);
    await client.call('FUNCTION', 'LOAD', 'REPLACE', withoutState);
    expect(await client.pipeline([['FUNCTION', 'LOAD', 'REPLACE', withOtherKeys], ...upTo(8).map(ticket)])).toEqual(['tickets', ...upTo(8)]);
  });

  test('a call during a replacement by code that needs further keys is executed whole, or not at all', async () => {
    await client.call('FUNCTION', 'LOAD', 'REPLACE', withoutState);
    const digest = String(await client.call('SCRIPT', 'LOAD', "while true do redis.call('EXISTS', KEYS[1]) end"));
    const counters = keys.map((key) => ['GET', key]);
    for (const key of keys) await client.call('SET', key, 0);
    // The replacement and the call are both routed while the script keeps them from being executed.
    const held = clients[1]!.callRaw('EVALSHA', digest, 1, keys[0]!);
    const isQueued = (name: string) => async () => String(await client.call('CLIENT', 'LIST')).includes(`cmd=${name} `);
    await until('the script runs', isQueued('evalsha'));
    const replaced = clients[2]!.call('FUNCTION', 'LOAD', 'REPLACE', withOtherKeys);
    await until('the replacement waits', isQueued('function|load'));
    const called = clients[3]!.call(...ticket(0));
    await until('the call waits', isQueued('fcall'));
    await until('the script is killed', async () => await client.call('SCRIPT', 'KILL') === 'OK');
    await Promise.all([held, replaced, called]);
    expect(new Set(await client.pipeline(counters)).size).toBe(1);
  });

  test('a replacement under load gives no number twice', async () => {
    for (let round = 0; round < 10; round++) {
      await client.call('FUNCTION', 'LOAD', 'REPLACE', withoutState);
      const [, ...replies] = await Promise.all(clients.map(async (each) => await each.pipeline(each === client ? [['FUNCTION', 'LOAD', 'REPLACE', tickets]] : upTo(16).map(ticket))));
      const executed = replies.flat().filter((reply) => !(reply instanceof ReplyError && reply.text.startsWith('TRYAGAIN'))) as number[];
      const numbers = executed.filter((number) => !(number < 0));
      expect(numbers.toSorted((a, b) => a - b)).toEqual(upTo(numbers.length));
    }
  });
});
