/** What Redis 8.10 and 8.12 and Valkey 9.2 add to time series, count-min sketches, JSON, EXEC and older commands. */
import { createClient } from '@redis/client';
import timeSeries from '@redis/time-series';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import type { RespClient } from '../support/resp-client.ts';
import { ReplyError } from '../support/resp-reply.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';

const ts = timeSeries.default ?? timeSeries;
let server: Server;
let client: RespClient;
const shown = (reply: unknown): unknown => (reply instanceof ReplyError ? reply.text : Array.isArray(reply) ? reply.map(shown) : reply);
const run = async (lines: string, on = client): Promise<unknown[]> => (await on.pipeline(lines.split(/;\s*/).map((line) => line.split(' ') as [string]))).map(shown);
const last = async (lines: string, on = client): Promise<unknown> => (await run(lines, on)).at(-1);
const blocked = () => until('the reader waits', async () => String(await last('INFO clients')).includes('blocked_clients:1'));

beforeAll(async () => {
  server = await startTessera({ shards: 2, config: { 'json-auto-create-deep-paths': 'yes' } });
  client = await connect(server);
});
beforeEach(() => run('FLUSHALL'));
afterAll(() => {
  client.close();
  return server.kill();
});

describe.each([2, 3] as const)('@redis/time-series in RESP%i', (RESP) => {
  async function open() {
    const typed = await createClient({ RESP, socket: { host: '127.0.0.1', port: server.address.port }, modules: { ts } }).connect();
    onTestFinished(() => typed.destroy());
    await run('TS.ADD a 10 1 LABELS room hall unit C; TS.ADD a 20 2; TS.ADD b 20 5 LABELS room attic; TS.ADD b 35 6');
    return typed.ts;
  }

  test('joins ranges by time', async () => {
    const series = await open();
    expect(await series.nRange(['a', 'b'], '-', '+')).toEqual([{ timestamp: 10, values: [1, NaN] }, { timestamp: 20, values: [2, 5] }, { timestamp: 35, values: [NaN, 6] }]);
    expect(await series.nRevRange(['a', 'b'], '-', '+', { COUNT: 1, AGGREGATION: { types: [['MIN', 'MAX'], ['COUNT']], timeBucket: 100, EMPTY: true } }))
      .toEqual([{ timestamp: 0, values: [1, 2, 2] }]);
    expect(await run('TS.NRANGE 0 a - +; TS.NRANGE 3 a - +; TS.NRANGE 2 a b - + AGGREGATION avg 5; TS.NRANGE 1 none - +'))
      .toEqual([/numkeys/, /wrong number/, /equal to numkeys/, /does not exist/].map((text) => expect.stringMatching(text)));
  });

  test('lists labels, and leaves out empty series', async () => {
    const series = await open();
    expect([await series.queryLabels(), await series.queryLabels('room=attic'), await series.queryLabelValues('room')]).toEqual([['room', 'unit'], ['room'], ['attic', 'hall']]);
    expect(Object.keys(await series.mRange(30, '+', 'room=(hall,attic)', { EXCLUDEEMPTY: true }))).toEqual(['b']);
  });

  test('reads on, and waits for enough samples, for its time, or until the key goes', async () => {
    const series = await open();
    expect([await series.read('a', '-', { MAX_COUNT: 1 }), await series.read('none', '$')]).toEqual([[{ timestamp: 10, value: 1 }], []]);
    const enough = series.read('a', '$', { BLOCK: { milliseconds: 0, minCount: 2 } });
    await blocked();
    await run('TS.ADD a 30 3; TS.ADD a 40 4');
    expect(await enough).toEqual([{ timestamp: 30, value: 3 }, { timestamp: 40, value: 4 }]);
    expect(await series.read('a', '+', { BLOCK: { milliseconds: 5, minCount: 9 } })).toEqual([{ timestamp: 40, value: 4 }]);
    const partial = series.read('a', '$', { BLOCK: { milliseconds: 0, minCount: 9 } });
    await blocked();
    await run(`TS.ADD a 50 5; CLIENT UNBLOCK ${/id=(\d+).*cmd=ts.read/.exec(String(await last('CLIENT LIST')))![1]}`);
    expect(await partial).toEqual([{ timestamp: 50, value: 5 }]);
    for (const [change, samples] of [['DEL a', []], ['TS.ADD a 7 1', [{ timestamp: 7, value: 1 }]]] as const) {
      const waiting = series.read('a', '$', { BLOCK: { milliseconds: 0, minCount: 1 } });
      await blocked();
      await run(change);
      expect(await waiting).toEqual(samples);
    }
    expect(await last('MULTI; TS.READ a $ BLOCK 0 1; EXEC')).toEqual([expect.stringContaining('not allowed inside MULTI')]);
  });
});

test.each([[1, 255], [2, 65_535], [8, 2 ** 52]])('a count-min sketch with cells of %i bytes counts up and down', async (size, max) => {
  expect(await run(`CMS.INITBYDIM s 9 2 CELL_SIZE ${size}; CMS.INCRBY s x ${max} x -5 x -${max}; DEBUG RELOAD; CMS.QUERY s x; CMS.INFO s`))
    .toEqual(['OK', [max, max - 5, 'CMS: INCRBY underflow'], 'OK', [max - 5], ['width', 9, 'depth', 2, 'count', max - 5, 'cell_size', size]]);
  expect(await run('CMS.INCRBY s x 9223372036854775807; CMS.MERGE s 1 s WEIGHTS 9999; CMS.MERGE s 2 s s WEIGHTS 3 -2; CMS.QUERY s x; CMS.INITBYDIM t 9 2; CMS.MERGE t 1 s'))
    .toEqual([['CMS: INCRBY overflow'], 'CMS: MERGE overflow', 'OK', [max - 5], 'OK', 'CMS: cell size is not equal']);
});

test.each([
  ['JSON.SET d $.a.b 5', '{"a":{"b":5}}'],
  ['JSON.MSET d $.a.b 5 d $.c.d 6', '{"a":{"b":5},"c":{"d":6}}'],
  ['JSON.MERGE d $.a.b {"c":1}', '{"a":{"b":{"c":1}}}'],
  ['JSON.SET d $.a.b oops', null],
  ['JSON.SET d $ {"a":{},"b":{"c":1},"s":3}; JSON.SET d $.*.c 7; JSON.SET d $.s.t.u 1', '{"a":{"c":7},"b":{"c":7},"s":3}'],
  ['JSON.SET d $ {"a":{"b":{}}}; JSON.NUMINCRBY d $..n 2', '{"a":{"b":{"n":2},"n":2},"n":2}'],
  ['JSON.SET d $ {}; JSON.SET d $.a.b 1 NX; JSON.SET d $.a.b 2 NX; JSON.SET d $.c.d 1 XX', '{"a":{"b":1}}'],
  ['JSON.SET d $ {}; JSON.ARRAPPEND d $.a.l 1 2; JSON.STRAPPEND d .a.s "x"; JSON.ARRINSERT d $.i 0 3', '{"a":{"l":[1,2],"s":"x"},"i":[3]}'],
  [`JSON.SET d $ {}; JSON.ARRINSERT d $.i 1 3; JSON.NUMINCRBY d $.n "x"; JSON.NUMMULTBY d $.n 2; JSON.SET d $${'.a'.repeat(130)} 1`, '{}'],
])('JSON creates what a path lacks (%#)', async (lines, document) => {
  expect(await last(`${lines}; JSON.GET d`)).toBe(document);
});

test.each([
  ['IFEQ v 1', [1]], ['ifne v 2 XX list NX none IFNE none 1', [1]], ['IFEQ v 2', null], ['IFEQ none 1', null], ['XX v NX list', null],
  ['IFEQ list 1', expect.stringMatching(/^EXECABORT.*WRONGTYPE/)], ['IFEQ v', expect.stringMatching(/^EXECABORT/)], ['SOON v', expect.stringMatching(/^EXECABORT/)],
])('EXEC %s', async (conditions, reply) => {
  await run('SET v 1; RPUSH list x');
  expect(await last(`MULTI; INCR n; EXEC ${conditions}`)).toEqual(reply);
  // The door has a part in this one.
  expect(await last(`MULTI; SELECT 0; INCR m; EXEC ${conditions}`)).toEqual(Array.isArray(reply) ? ['OK', 1] : reply);
  expect(await last('EXISTS n m')).toBe(Array.isArray(reply) ? 2 : 0);
});

test('a condition of EXEC needs the right to read its key', async () => {
  const other = await connect(server);
  onTestFinished(() => other.close());
  await run('ACL SETUSER some on nopass +@all ~mine; AUTH some x', other);
  expect([await last('MULTI; INCR mine; EXEC NX mine', other), await last('MULTI; EXEC XX mine', other), await last('MULTI; INCR mine; EXEC NX theirs', other)])
    .toEqual([[1], [], expect.stringMatching(/^EXECABORT.*NOPERM/)]);
});

describe('options of Valkey 9.2', () => {
  test('MOVE with REPLACE works for clients, in transactions and in scripts', async () => {
    const script = "return(redis.call('MOVE',KEYS[1],1,'REPLACE'))";
    expect(await last('HSET k f 1; MOVE k 1; RPUSH k a; MOVE k 1 REPLACE')).toBe(1);
    expect(await last('SET k 2; MULTI; MOVE k 1 REPLACE; EXEC')).toEqual([1]);
    expect(await last(`SET k 3; EVAL ${script} 1 k`)).toBe(1);
    expect(await run('EXISTS k; SELECT 1; GET k; SELECT 0')).toEqual([0, 'OK', '3', 'OK']);
  });

  test('COMMAND GETKEYS and ACL DRYRUN take the extra word of a command, and no other', async () => {
    expect(await run('COMMAND GETKEYS MOVE k 1 REPLACE; COMMAND GETKEYS SISMEMBER s a xx')).toEqual([['k'], ['s']]);
    expect(await run('ACL DRYRUN default MOVE k 1 REPLACE; ACL DRYRUN default SISMEMBER s a XX')).toEqual(['OK', 'OK']);
    expect(await run('COMMAND GETKEYS MOVE k 1 XX; ACL DRYRUN default SISMEMBER s a XX XX')).toEqual([
      'ERR Invalid number of arguments specified for command', "ERR wrong number of arguments for 'sismember' command",
    ]);
  });

  test('XX tells a missing key from a missing member', async () => {
    await run('SADD s a; ZADD z 1 a');
    expect(await run('SISMEMBER s a XX; SISMEMBER s b xx; SISMEMBER none a XX')).toEqual([1, 0, -1]);
    expect(await last('SISMEMBER s a NX')).toBe("ERR wrong number of arguments for 'sismember' command");
    expect(await run('ZRANGE z 0 0 XX; ZRANGE z 1 1 XX; ZRANGE none 0 0 XX')).toEqual([['a'], [], null]);
    expect(await run('ZREVRANGEBYSCORE none 1 0 XX; ZRANGEBYLEX none - +')).toEqual([null, []]);
    expect(await run('ZRANGEBYSCORE none 0 1 XX; ZREVRANGE none 0 1 XX')).toEqual([null, null]);
    expect(await run('ZREVRANGEBYLEX none + - XX; ZREVRANGEBYLEX z + - XX')).toEqual([null, ['a']]);
    expect(await last('ZRANGESTORE to z 0 0 XX')).toBe('ERR syntax error');
  });

  test('CONFIG INFO tells types and values', async () => {
    const values = ['everysec', 'always', 'no'];
    expect(await last('CONFIG HELP')).toContain('INFO <pattern>');
    expect(await last('CONFIG INFO appendfsync port slave-read-only nosuch')).toEqual([
      ['name', 'appendfsync', 'type', 'enum', 'flags', [], 'alias', '', 'values', expect.arrayContaining(values)],
      ['name', 'port', 'type', 'numeric', 'flags', [], 'alias', '', 'range', ['0', '65535']],
      ['name', 'slave-read-only', 'type', 'bool', 'flags', ['alias'], 'alias', 'replica-read-only'],
    ]);
  });
});
