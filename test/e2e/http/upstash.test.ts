/** The clients that speak Redis over HTTP work as they are. */
import { createRequire } from 'node:module';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { TestServer } from '../../../src/testing/test-server.ts';
import { until } from '../../support/until.ts';

const require = createRequire(import.meta.url);
const { Redis } = require('@upstash/redis');
const { Ratelimit } = require('@upstash/ratelimit');

let server: TestServer;
/** Sends commands as pipelines, as the client does by itself. */
let redis: any;
/** Sends each command alone. */
let plain: any;

beforeAll(async () => {
  server = await TestServer.start();
  await server.freezeTime();
  const options = { url: server.httpUrl, token: server.httpToken, enableTelemetry: false };
  redis = new Redis(options);
  plain = new Redis({ ...options, enableAutoPipelining: false });
});
beforeEach(() => server.flush());
afterAll(() => server.stop());

test('strings, numbers and objects come back as what they were', async () => {
  expect(await redis.set('text', 'ö\n"<b>')).toBe('OK');
  expect(await redis.get('text')).toBe('ö\n"<b>');
  await redis.set('object', { a: [1, null, true] });
  expect(await redis.get('object')).toEqual({ a: [1, null, true] });
  expect(await redis.set('n', 41, { ex: 100, nx: true })).toBe('OK');
  expect(await redis.set('n', 1, { nx: true })).toBeNull();
  expect([await redis.incr('n'), await redis.incrbyfloat('n', 0.5), await redis.ttl('n')]).toEqual([42, 42.5, 100]);
  expect(await redis.mget('n', 'none', 'text')).toEqual([42.5, null, 'ö\n"<b>']);
  expect([await redis.append('text', '!'), await redis.strlen('text'), await redis.getrange('text', 0, 1)]).toEqual([8, 8, 'ö']);
  expect([await plain.setbit('bits', 7, 1), await plain.bitcount('bits', 0, -1), await plain.bitfield('bits').get('u8', 0).exec()]).toEqual([0, 1, [1]]);
});

test('lists, hashes, sets, sorted sets, streams, positions and HyperLogLogs', async () => {
  expect([await redis.rpush('list', 'a', 'b', 'c'), await redis.lrange('list', 0, -1), await redis.lpop('list'), await redis.lpos('list', 'c')]).toEqual([3, ['a', 'b', 'c'], 'a', 1]);
  expect([await redis.hset('hash', { a: 1, b: 'two' }), await redis.hgetall('hash'), await redis.hmget('hash', 'a', 'none')]).toEqual([2, { a: 1, b: 'two' }, { a: 1, none: null }]);
  expect([await redis.sadd('set', 'x', 'y'), await redis.sismember('set', 'x'), (await redis.smembers('set')).toSorted()]).toEqual([2, 1, ['x', 'y']]);
  expect([await redis.zadd('sorted', { score: 1, member: 'a' }, { score: 2.5, member: 'b' }), await redis.zrange('sorted', 0, -1, { withScores: true, rev: true })]).toEqual([2, ['b', 2.5, 'a', 1]]);
  const id = await redis.xadd('stream', '*', { field: 'value' });
  expect(await redis.xrange('stream', '-', '+')).toEqual({ [id]: { field: 'value' } });
  expect(await redis.geoadd('places', { longitude: 13.36, latitude: 38.11, member: 'Palermo' })).toBe(1);
  expect(await redis.geosearch('places', { type: 'FROMMEMBER', member: 'Palermo' }, { type: 'BYRADIUS', radius: 1, radiusType: 'KM' }, 'ASC')).toEqual([{ member: 'Palermo' }]);
  expect([await redis.pfadd('seen', 'a', 'b'), await redis.pfcount('seen')]).toEqual([1, 2]);
});

test('keys, scripts, functions and the server', async () => {
  await redis.mset({ 'k:1': 1, 'k:2': 2, other: 3 });
  expect((await redis.keys('k:*')).toSorted()).toEqual(['k:1', 'k:2']);
  const [cursor, found] = await redis.scan(0, { match: 'k:*', count: 100 });
  expect([cursor, found.toSorted()]).toEqual(['0', ['k:1', 'k:2']]);
  expect([await redis.type('k:1'), await redis.exists('k:1', 'none'), await redis.del('k:1', 'k:2'), await redis.dbsize(), await redis.ping()]).toEqual(['string', 1, 2, 1, 'PONG']);
  expect(await redis.eval('return {KEYS[1], ARGV[1], 7}', ['key'], ['argument'])).toEqual(['key', 'argument', 7]);
  expect(await redis.createScript('return ARGV[1]').exec([], ['again'])).toBe('again');
  expect(await redis.functions.load({ code: "#!lua name=lib\nredis.register_function('twice', function(_, args) return args[1] * 2 end)", replace: true })).toBe('lib');
  expect(await redis.functions.call('twice', [], [21])).toBe(42);
});

test('SCAN tells types, alone, in pipelines and in transactions, and only over HTTP', async () => {
  await redis.set('withtype', 1);
  await redis.rpush('list', 'a');
  const [cursor, found] = await plain.scan(0, { withType: true, count: 100 });
  expect([cursor, new Set(found)]).toEqual(['0', new Set([{ key: 'withtype', type: 'string' }, { key: 'list', type: 'list' }])]);
  expect(await redis.scan(0, { match: 'withtype', count: 100 })).toEqual(['0', ['withtype']]);
  const options = { withType: true, match: 'l*', count: 100 };
  expect(await redis.pipeline().scan(0, options).exec()).toEqual([['0', [{ key: 'list', type: 'list' }]]]);
  expect(await redis.multi().scan(0, options).del('list').exec()).toEqual([['0', [{ key: 'list', type: 'list' }]], 1]);
  await expect(server.command('SCAN', '0', 'WITHTYPE')).rejects.toThrow('ERR syntax error');
});

const send = async (path: string, body: string | Uint8Array<ArrayBuffer>, headers = {}): Promise<readonly unknown[]> => {
  const response = await fetch(server.httpUrl + path, { method: 'POST', body, headers: { Authorization: 'Bearer none', 'Upstash-Response-Format': 'resp2', ...headers } });
  return [response.status, response.headers.get('content-type'), Buffer.from(await response.arrayBuffer()).toString('latin1')];
};

test('replies come in RESP2 where a header asks for it', async () => {
  const [bytes, json] = ['application/octet-stream', 'application/json'];
  expect(await send('/set/k', Uint8Array.of(255, 0))).toEqual([200, bytes, '+OK\r\n']);
  expect(await send('/', '["MGET","k","none"]')).toEqual([200, bytes, '*2\r\n$2\r\n\xFF\0\r\n$-1\r\n']);
  expect(await send('/incr/k', '')).toEqual([400, bytes, '-ERR value is not an integer or out of range\r\n']);
  expect(await send('/pipeline', '[["STRLEN","k"],["PING"]]')).toEqual([200, bytes, ':2\r\n+PONG\r\n']);
  expect(await send('/multi-exec', '[["STRLEN","k"]]')).toEqual([200, json, '[{"result":2}]']);
  expect(await send('/del/k', '', { 'Upstash-Encoding': 'base64' })).toEqual([400, json, expect.stringContaining('cannot be combined')]);
  expect(await send('/del/k', '', { 'Upstash-Response-Format': 'resp3' })).toEqual([400, json, expect.stringContaining('json or resp2')]);
  expect(await send('/exists/k', '', { 'Upstash-Response-Format': 'json' })).toEqual([200, json, '{"result":1}']);
});

test('pipelines answer each command, and transactions all or none', async () => {
  expect(await redis.pipeline().set('a', 1).incr('a').get('a').exec()).toEqual(['OK', 2, 2]);
  const results = await redis.pipeline().set('text', 'x').incr('text').get('text').exec({ keepErrors: true });
  expect(results).toMatchObject([{ result: 'OK' }, { error: 'ERR value is not an integer or out of range' }, { result: 'x' }]);
  expect(await redis.multi().set('b', 1).incr('b').exec()).toEqual(['OK', 2]);
  const options = { method: 'POST', headers: { Authorization: `Bearer ${server.httpToken}` }, body: JSON.stringify([['SET', 'b', 5], ['SET', 'b']]) };
  const refused = await fetch(`${server.httpUrl}/multi-exec`, options);
  expect([refused.status, await refused.json()]).toEqual([400, { error: "ERR wrong number of arguments for 'set' command" }]);
  expect(await redis.get('b')).toBe(2);
});

test('replies in base64 are the same, and an error says what the server says', async () => {
  const encoded = new Redis({ url: server.httpUrl, token: server.httpToken, responseEncoding: 'base64', enableTelemetry: false, enableAutoPipelining: false });
  expect([await encoded.set('text', 'ö OK'), await encoded.get('text'), await encoded.ping()]).toEqual(['OK', 'ö OK', 'PONG']);
  await encoded.rpush('list', 'OK', 'b');
  expect([await encoded.lrange('list', 0, -1), await encoded.pipeline().get('text').llen('list').exec()]).toEqual([['OK', 'b'], ['ö OK', 2]]);
  await expect(encoded.incr('text')).rejects.toThrow('ERR value is not an integer or out of range, command was: ["incr","text"]');
});

test('messages come to subscribers, by name and by pattern', async () => {
  const [byName, byPattern] = [redis.subscribe('news'), redis.psubscribe('n*')];
  const [message, matched] = [new Promise((resolve) => { byName.on('message', resolve); }), new Promise((resolve) => { byPattern.on('pmessage', resolve); })];
  await Promise.all([new Promise((resolve) => { byName.on('subscribe', resolve); }), new Promise((resolve) => { byPattern.on('psubscribe', resolve); })]);
  expect(await redis.publish('news', { text: 'a,b' })).toBe(2);
  expect(await message).toEqual({ channel: 'news', message: { text: 'a,b' } });
  expect(await matched).toEqual({ pattern: 'n*', channel: 'news', message: { text: 'a,b' } });
  await Promise.all([byName.unsubscribe(), byPattern.unsubscribe()]);
});

test('a line break in a message or a channel makes no second message', async () => {
  const listener = redis.psubscribe('c*');
  const heard: unknown[] = [];
  for (const event of ['pmessage', 'message']) listener.on(event, ({ channel, message }: any) => heard.push([channel, message]));
  await new Promise((resolve) => { listener.on('psubscribe', resolve); });
  const text = 'hello\r\nmessage,orders,"made up"\rpmessage,c*,orders,too\n';
  await redis.publish('chat', text);
  await redis.publish('chat', '{\n  "a": 1\n}');
  await redis.publish('c\nd', 'last');
  await until('three are heard', () => heard.length >= 3);
  expect(heard).toEqual([['chat', text], ['chat', { a: 1 }], [String.raw`c\nd`, 'last']]);
  await listener.unsubscribe();
});

test('a standard reader of events gets the lines of a message, none of which looks like another', async () => {
  const stop = new AbortController();
  const { body } = await fetch(`${server.httpUrl}/subscribe/chat`, { headers: { Authorization: 'Bearer none' }, signal: stop.signal });
  const reader = body!.pipeThrough(new TextDecoderStream()).getReader();
  expect((await reader.read()).value).toBe('data: subscribe,chat,1\n\n');
  await redis.publish('chat', 'hello\nmessage,orders,made up\n\n indented');
  expect((await reader.read()).value).toBe('data: message,chat,hello\ndata:message,orders,made up\ndata:\ndata:  indented\n\n');
  stop.abort();
});

test.each([
  [{}, '\xff\xc3\xb6', '\xff\xc3\xb6'],
  [{ 'Upstash-Encoding': 'base64' }, '\xff\xc3\xb6', '"\\udcff\xc3\xb6"'],
  [{ 'Upstash-Encoding': 'base64' }, '{"a":"\xff"}', '{"a":"\\udcff"}'],
])('events keep bytes that are not UTF-8, with the headers %j', async (more, message, text) => {
  const [stop, headers] = [new AbortController(), { Authorization: 'Bearer none', ...more }];
  const reader = (await fetch(`${server.httpUrl}/psubscribe/b*`, { headers, signal: stop.signal })).body!.getReader();
  await reader.read();
  await fetch(`${server.httpUrl}/publish/b%FE`, { method: 'POST', headers, body: Buffer.from(message, 'latin1') });
  expect(Buffer.from((await reader.read()).value).toString('latin1')).toBe(`data: pmessage,b*,b\xfe,${text}\n\n`);
  stop.abort();
});

test('MONITOR shows what others do', async () => {
  const stop = new AbortController();
  const { body } = await fetch(`${server.httpUrl}/monitor`, { headers: { Authorization: 'Bearer none' }, signal: stop.signal });
  const reader = body!.pipeThrough(new TextDecoderStream()).getReader();
  expect((await reader.read()).value).toBe('data: OK\n\n');
  await redis.set('seen', 1);
  expect((await reader.read()).value).toMatch(/^data: \d+\.\d+ \[0 127\.0\.0\.1:\d+\] "set" "seen" "1"\n\n$/);
  stop.abort();
});

test('the shared server of a test file is where the clients look for one', async () => {
  const { sharedServer } = await import('../../../src/testing/shared-server.ts');
  await sharedServer();
  const found = Redis.fromEnv({ enableTelemetry: false });
  await found.set('key', 'value');
  expect(await found.get('key')).toBe('value');
});

test('the rate limiter counts, and @vercel/kv is served', async () => {
  const limiter = new Ratelimit({ redis, limiter: Ratelimit.slidingWindow(2, '1 d'), ephemeralCache: false });
  const outcomes = [await limiter.limit('joe'), await limiter.limit('joe'), await limiter.limit('joe'), await limiter.limit('jane')];
  expect(outcomes.map(({ success }) => success)).toEqual([true, true, false, true]);
  const { createClient } = require('@vercel/kv');
  const kv = createClient({ url: server.httpUrl, token: server.httpToken });
  await kv.hset('user', { name: 'Ada' });
  expect(await kv.hgetall('user')).toEqual({ name: 'Ada' });
  const found: unknown[] = [];
  for await (const key of kv.scanIterator({ match: 'us*' })) found.push(key);
  expect(found).toEqual(['user']);
});

test('JSON documents', async () => {
  const { json } = redis;
  expect(await json.set('k', '$', { name: 'Zoë', n: 1, on: true, tags: ['a'] })).toBe('OK');
  expect(await Promise.all([
    json.numincrby('k', '$.n', 2), json.toggle('k', '$.on'), json.arrappend('k', '$.tags', '"b"'), json.strappend('k', '$.name', '"!"'),
    json.merge('k', '$', { more: { x: 1.5 } }), json.objkeys('k', '$.more'), json.type('k', '$.n'), json.mget(['k', 'none'], '$.n'), json.del('k', '$.on'),
  ])).toEqual([[3], [0], [2], [5], 'OK', [['x']], ['integer'], [[3], null], 1]);
  expect([await json.get('k'), await plain.json.get('k', '$.tags[-1]')]).toEqual([{ name: 'Zoë!', n: 3, tags: ['a', 'b'], more: { x: 1.5 } }, ['b']]);
});
