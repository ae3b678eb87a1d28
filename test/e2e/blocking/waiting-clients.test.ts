/** Clients that wait for keys, as others see them, and what ends their waiting but a key. */
import { performance } from 'node:perf_hooks';
import { expect, test } from 'vitest';
import { gatherCrowd } from '../../support/crowd.ts';
import type { RespClient, Word } from '../../support/resp-client.ts';
import { encodeCommand } from '../../support/resp-client.ts';
import { decodeReply, ReplyError } from '../../support/resp-reply.ts';
import type { Reply } from '../../support/resp-reply.ts';
import { pass } from '../../support/server-time.ts';
import { connect, startSubject, subjectIsRedis } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const crowd = gatherCrowd(3);

async function blockedClients(observer: RespClient): Promise<number> {
  return Number(/blocked_clients:(\d+)/.exec(String(await observer.call('INFO', 'clients')))![1]);
}

/** Sends a command that makes its client wait, and awaits that it does. */
async function haveWait(client: RespClient, ...words: Word[]): Promise<void> {
  const [observer] = crowd.clients;
  const before = await blockedClients(observer!);
  client.write(encodeCommand(words));
  await until('the client waits', async () => await blockedClients(observer!) > before);
}

async function read(client: RespClient): Promise<Reply> {
  return decodeReply(await client.readReply() as Buffer);
}

test('each wait of a worker has its own timeout, whatever that of the wait before was', async () => {
  const [main, worker] = crowd.clients as [RespClient, RespClient];
  for (const [timeout, passedMs] of [[100, 60_000], [100, 60_000], [0, 200_000], [1000, 0]] as const) {
    await haveWait(worker, 'BLPOP', 'jobs', timeout);
    if (!subjectIsRedis()) await pass(main, passedMs);
    await main.call('RPUSH', 'jobs', 'job');
    expect(await read(worker)).toEqual(['jobs', 'job']);
  }
  expect(await worker.call('BLPOP', 'jobs', 0.01)).toBeNull();
  await until('no timeout is left', async () => String(await main.call('INFO', 'clients')).includes('clients_in_timeout_table:0'));
});

test('CLIENT UNBLOCK ends the waiting of a client as if its time were over, or with an error', async () => {
  const [main, worker, other] = crowd.clients as [RespClient, RespClient, RespClient];
  const id = await worker.call('CLIENT', 'ID') as number;
  expect(await main.call('CLIENT', 'UNBLOCK', id)).toBe(0);
  await haveWait(worker, 'BLPOP', 'a', 'b', 0);
  expect(await main.call('CLIENT', 'UNBLOCK', id)).toBe(1);
  expect(await read(worker)).toBe(null);
  await haveWait(worker, 'BLMOVE', 'a', 'b', 'LEFT', 'LEFT', 0);
  expect(await main.call('CLIENT', 'UNBLOCK', id, 'ERROR')).toBe(1);
  expect(await read(worker)).toEqual(new ReplyError('UNBLOCKED client unblocked via CLIENT UNBLOCK'));
  await haveWait(worker, 'XREAD', 'BLOCK', 0, 'STREAMS', 'a', '$');
  await haveWait(other, 'BLPOP', 'a', 0);
  expect(await main.call('CLIENT', 'UNBLOCK', id, 'timeout')).toBe(1);
  expect(await read(worker)).toBe(null);
  // The elements that are pushed now go to the client that still waits.
  expect(await main.call('RPUSH', 'a', '1', '2')).toBe(2);
  expect(await read(other)).toEqual(['a', '1']);
  expect(await main.call('LRANGE', 'a', 0, -1)).toEqual(['2']);
});

// Of three shards, these keys are in the third and in the second.
const [urgent, ordinary] = ['urgent', 'jobs'];

test.each([
  ['BLPOP', (keys: Word[]) => ['BLPOP', ...keys, 0], (key: string) => ['RPUSH', key, 1]],
  ['BLMPOP', (keys: Word[]) => ['BLMPOP', 0, 2, ...keys, 'LEFT'], (key: string) => ['RPUSH', key, 1]],
  ['BZPOPMIN', (keys: Word[]) => ['BZPOPMIN', ...keys, 0], (key: string) => ['ZADD', key, 1, 1]],
  ['XREAD', (keys: Word[]) => ['XREAD', 'BLOCK', 0, 'STREAMS', ...keys, 0, 0], (key: string) => ['XADD', key, '*', 'n', 1]],
])('%s over several shards is served by the first write of a pipeline', async (_, waitFor, writeTo) => {
  const [main, worker] = crowd.clients as [RespClient, RespClient];
  for (const [first, second] of [[urgent, ordinary], [ordinary, urgent]] as const) {
    await main.call('DEL', first, second);
    await haveWait(worker, ...waitFor([urgent, ordinary]));
    await main.pipeline([writeTo(first), writeTo(second)]);
    expect([await read(worker)].flat(2)[0]).toBe(first);
  }
});

// Redis does so since 7.2.
test.skipIf(subjectIsRedis())('a command whose keys a transaction has all made ready is executed as if it came then', async () => {
  const [main, worker] = crowd.clients as [RespClient, RespClient];
  await haveWait(worker, 'BLPOP', urgent, ordinary, 0);
  await main.pipeline([['MULTI'], ['RPUSH', ordinary, 1], ['RPUSH', urgent, 2], ['EXEC'], ['DEL', ordinary]]);
  expect(await read(worker)).toEqual([urgent, '2']);
  await haveWait(worker, 'XREAD', 'BLOCK', 0, 'STREAMS', urgent, ordinary, '$', '$');
  await main.pipeline([['MULTI'], ['XADD', ordinary, 1, 'n', 1], ['XADD', urgent, 2, 'n', 2], ['EXEC']]);
  expect(await read(worker)).toEqual([[urgent, [['2-0', ['n', '2']]]], [ordinary, [['1-0', ['n', '1']]]]]);
});

test('CLIENT UNBLOCK ends the waiting for replicas, too', async () => {
  const [main, worker] = crowd.clients as [RespClient, RespClient];
  const id = await worker.call('CLIENT', 'ID') as number;
  await haveWait(worker, 'WAIT', 1, 0);
  expect(await main.call('CLIENT', 'UNBLOCK', id)).toBe(1);
  expect(await read(worker)).toBe(0);
  await haveWait(worker, 'WAIT', 1, 0);
  expect(await main.call('CLIENT', 'UNBLOCK', id, 'ERROR')).toBe(1);
  expect(await read(worker)).toEqual(new ReplyError('UNBLOCKED client unblocked via CLIENT UNBLOCK'));
});

// WAITAOF is newer than the reference: it came with 7.2.
test.skipIf(subjectIsRedis())('WAITAOF tells that what was written is on the disk', async () => {
  const [main] = crowd.clients as [RespClient];
  expect(await main.call('WAITAOF', 0, 0, 0)).toEqual([0, 0]);
  expect(await main.call('WAITAOF', 1, 0, 0)).toEqual(new ReplyError('ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.'));
  expect(await main.call('WAITAOF', 2, 0, 0)).toEqual(new ReplyError('ERR value is out of range, value must between 0 and 1'));
  const server = await startSubject({ shards: 2, config: { appendonly: 'yes', appendfsync: 'no' } });
  const client = await connect(server);
  const [, , , one, both] = await client.pipeline([['SET', 'a', 1], ['SET', 'b', 1], ['SET', 'c', 1], ['WAITAOF', 1, 0, 0], ['WAITAOF', 1, 1, 20]]);
  expect([one, both]).toEqual([[1, 0], [1, 0]]);
  client.close();
  await server.stop();
});

const outlastsExpiry = "redis.call('RPUSH', KEYS[1], 'old') redis.call('PEXPIRE', KEYS[1], 1) local n = 0 for i = 1, 5e6 do n = n + i end return n";

test.each<[string, Word[][]]>([
  ['transaction', [['MULTI'], ['RPUSH', 'a', 'old'], ['PEXPIRE', 'a', 1], ['DEBUG', 'SLEEP', 0.005], ['EXEC']]],
  ['script', [['EVAL', outlastsExpiry, 1, 'a']]],
])('a list that has expired by the end of the %s that made it is not handed out', async (_, commands) => {
  const [main, worker] = crowd.clients as [RespClient, RespClient];
  await haveWait(worker, 'BLPOP', 'a', 0);
  await main.pipeline([...commands, ['RPUSH', 'a', 'new']]);
  expect(await read(worker)).toEqual(['a', 'new']);
});

test('INFO and CLIENT LIST tell who waits', async () => {
  const [main, worker, other] = crowd.clients as [RespClient, RespClient, RespClient];
  await worker.call('CLIENT', 'SETNAME', 'worker');
  await haveWait(worker, 'BRPOP', 'a', 'b', 100);
  await haveWait(other, 'XREAD', 'BLOCK', 0, 'STREAMS', 'a', '$');
  const line = String(await main.call('CLIENT', 'LIST')).split('\n').find((one) => one.includes('name=worker'))!;
  expect(line).toMatch(/ flags=b .* cmd=brpop /);
  const info = String(await main.call('INFO', 'clients'));
  expect(info).toContain('blocked_clients:2');
  expect(info).toContain('clients_in_timeout_table:1');
  // This field came with 7.2, so the reference does not have it.
  expect(/total_blocking_keys:(\d+)/.exec(info)?.[1] ?? '2').toBe('2');
  await main.call('RPUSH', 'b', 1);
  await read(worker);
  expect(await blockedClients(main)).toBe(1);
});

test('a client that is killed or leaves takes nothing, and the next one is served', async () => {
  const [main, killed, gone, next] = crowd.clients as [RespClient, RespClient, RespClient, RespClient];
  const id = await killed.call('CLIENT', 'ID') as number;
  await haveWait(killed, 'BLPOP', 'other', 'list', 0);
  await haveWait(gone, 'BLPOP', 'list', 'other', 0);
  await haveWait(next, 'BLPOP', 'list', 0);
  gone.close();
  await until('the server knows', async () => await blockedClients(main) === 2);
  expect(await main.pipeline([['CLIENT', 'KILL', 'ID', id], ['RPUSH', 'list', 'x'], ['RPUSH', 'other', 'y']])).toEqual([1, 1, 1]);
  expect(await read(next)).toEqual(['list', 'x']);
  expect(await main.pipeline([['LLEN', 'list'], ['LLEN', 'other']])).toEqual([0, 1]);
});

test('a client that sends no more is let go, as by Redis', async () => {
  const [main, worker] = crowd.clients as [RespClient, RespClient];
  await haveWait(worker, 'BLPOP', 'list', 0);
  worker.socket.end();
  await until('the server knows', async () => await blockedClients(main) === 0);
  expect(await main.call('RPUSH', 'list', 'x')).toBe(1);
  expect(await main.call('LLEN', 'list')).toBe(1);
});

test('the time is kept, and what comes later stays', async () => {
  const [main, worker] = crowd.clients as [RespClient, RespClient];
  for (const words of [['BLPOP', 'a', 'b', 0.2], ['XREAD', 'BLOCK', 200, 'STREAMS', 'a', '$'], ['BZPOPMIN', 'a', 0.2]]) {
    const from = performance.now();
    expect(await worker.call(...words)).toBe(null);
    expect(performance.now() - from).toBeGreaterThanOrEqual(199);
  }
  await main.call('RPUSH', 'a', 1);
  expect(await main.call('LLEN', 'a')).toBe(1);
});

test('a pause holds back those who come, and does not stop the time of those who wait', async () => {
  const [main, worker, pusher, late] = crowd.clients as [RespClient, RespClient, RespClient, RespClient];
  await haveWait(worker, 'BLPOP', 'list', 5);
  await main.call('CLIENT', 'PAUSE', 100_000, 'WRITE');
  pusher.write(encodeCommand(['RPUSH', 'list', 'x']));
  await pass(main, 5000);
  expect(await read(worker)).toBe(null);
  late.write(encodeCommand(['BLPOP', 'list', 0]));
  await until('both are held back', async () => await blockedClients(main) === 2);
  await main.call('CLIENT', 'UNPAUSE');
  expect(await read(pusher)).toBe(1);
  expect(await read(late)).toEqual(['list', 'x']);
});

test('what a client sends behind the command that waits is executed after it', async () => {
  const [main, worker] = crowd.clients as [RespClient, RespClient];
  await haveWait(worker, 'BLPOP', 'a', 'b', 0);
  worker.write(Buffer.concat([['PING'], ['LPUSH', 'b', 'mine'], ['BLPOP', 'b', 0], ['CLIENT', 'GETNAME']].map((words) => encodeCommand(words))));
  await main.call('RPUSH', 'a', 1);
  const replies = [];
  for (let i = 0; i < 5; i++) replies.push(await read(worker));
  expect(replies).toEqual([['a', '1'], 'PONG', 1, ['b', 'mine'], null]);
});

test('without replies a client waits all the same', async () => {
  const [main, worker] = crowd.clients as [RespClient, RespClient];
  worker.write(Buffer.concat([['CLIENT', 'REPLY', 'OFF'], ['BLPOP', 'a', 0], ['BLPOP', 'none', 0.01], ['CLIENT', 'REPLY', 'ON'], ['PING']].map((words) => encodeCommand(words))));
  await until('it waits', async () => await blockedClients(main) === 1);
  await main.call('RPUSH', 'a', 1);
  expect([await read(worker), await read(worker)]).toEqual(['OK', 'PONG']);
  expect(await main.call('EXISTS', 'a')).toBe(0);
});

test('a large value reaches the client that waits, whole', async () => {
  const [main, worker] = crowd.clients as [RespClient, RespClient];
  const value = Buffer.alloc(3_000_000, 'value ');
  await haveWait(worker, 'BLPOP', 'a', 0);
  await main.call('RPUSH', 'a', value);
  expect((await worker.readReply() as Buffer).includes(value)).toBe(true);
  await haveWait(worker, 'BLPOP', 'k'.repeat(300_000), 'b', 0);
  await main.call('RPUSH', 'b', 'x');
  expect(await read(worker)).toEqual(['b', 'x']);
});

test('a transaction with a command about the server serves when all of it is over', async () => {
  const [main, worker] = crowd.clients as [RespClient, RespClient];
  await haveWait(worker, 'BLPOP', 'a', 0);
  const replies = await main.pipeline([['MULTI'], ['RPUSH', 'a', 1, 2], ['CONFIG', 'GET', 'port'], ['LLEN', 'a'], ['EXEC']]);
  expect((replies.at(-1) as Reply[]).at(-1)).toBe(2);
  expect(await read(worker)).toEqual(['a', '1']);
});

const gone = new ReplyError("NOGROUP No such key 's' or consumer group 'g' in XREADGROUP with GROUP option");

// These are the errors that Redis answers since 7.2; 7.0 has an error of its own for each case.
test.skipIf(subjectIsRedis()).each([
  ['its group is deleted', ['XGROUP', 'DESTROY', 's', 'g'], gone],
  ['its stream is deleted', ['DEL', 's'], gone],
  ['its stream gets another name', ['RENAME', 's', 't'], gone],
  ['its database is emptied', ['FLUSHDB'], gone],
  ['its stream is over', ['PEXPIRE', 's', 1], gone],
  ['its key becomes another type', ['SET', 's', 1], new ReplyError('WRONGTYPE Operation against a key holding the wrong kind of value')],
])('a consumer that waits is told when %s', async (_, change, expected) => {
  const [main, worker, second] = crowd.clients as [RespClient, RespClient, RespClient];
  await main.call('XGROUP', 'CREATE', 's', 'g', '$', 'MKSTREAM');
  await haveWait(worker, 'XREADGROUP', 'GROUP', 'g', 'one', 'BLOCK', 0, 'STREAMS', 's', '>');
  await haveWait(second, 'XREADGROUP', 'GROUP', 'g', 'two', 'BLOCK', 0, 'STREAMS', 's', '>');
  await main.call(...change);
  expect([await read(worker), await read(second)]).toEqual([expected, expected]);
});

test.skipIf(subjectIsRedis())('consumers whose commands differ in length are served in turn', async () => {
  const [main, first, second] = crowd.clients as [RespClient, RespClient, RespClient];
  for (const key of ['{a}s', '{a}t']) await main.call('XGROUP', 'CREATE', key, 'g', '$', 'MKSTREAM');
  const pairs = [['a', 'b'.repeat(3000)], ['c'.repeat(70_000), 'd'], ['e', 'f']] as const;
  for (const [i, [one, other]] of pairs.entries()) {
    const ids = [`${i + 1}-1`, `${i + 1}-2`] as const;
    const entry = (key: string, id: string) => [key, [[id, ['n', String(i)]]]];
    const add = (key: string, id: string) => ['XADD', key, id, 'n', i];
    await haveWait(first, 'XREADGROUP', 'GROUP', 'g', one, 'BLOCK', 0, 'STREAMS', '{a}s', '{a}t', '>', '>');
    await haveWait(second, 'XREADGROUP', 'GROUP', 'g', other, 'BLOCK', 0, 'STREAMS', '{a}s', '>');
    await main.pipeline([['MULTI'], add('{a}s', ids[0]), add('{a}t', ids[0]), ['EXEC'], add('{a}s', ids[1])]);
    expect(await read(first)).toEqual([entry('{a}s', ids[0]), entry('{a}t', ids[0])]);
    expect(await read(second)).toEqual([entry('{a}s', ids[1])]);
    expect(await main.call('XPENDING', '{a}s', 'g', '-', '+', 9, other)).toMatchObject([{ 0: ids[1] }]);
  }
});

test('a server stops though clients wait', async () => {
  const server = await startSubject({ shards: 2 });
  const clients = await Promise.all(Array.from({ length: 3 }, async () => await connect(server)));
  clients.forEach((client, i) => client.write(encodeCommand(['BLPOP', 'a', `b${i}`, 0])));
  await until('all wait', async () => {
    const observer = await connect(server);
    const count = await blockedClients(observer);
    observer.close();
    return count === 3;
  });
  await server.stop();
  await expect.poll(() => clients.every(({ closed }) => closed)).toBe(true);
});

test.skipIf(subjectIsRedis())('waiting leaves no memory behind', async () => {
  const [main, ...workers] = crowd.clients as [RespClient, ...RespClient[]];
  const figure = async (section: string, name: string): Promise<number> => Number(new RegExp(`${name}:(\\d+)`).exec(String(await main.call('INFO', section)))![1]);
  const round = async (): Promise<number> => {
    for (const worker of workers) await haveWait(worker, 'BLPOP', 'a', 'b', 'c', 'd', 0);
    for (const [i, worker] of workers.entries()) {
      await main.call('RPUSH', 'abcd'[i % 4]!, i);
      expect(await read(worker)).toEqual(['abcd'[i % 4]!, `${i}`]);
    }
    await until('nobody waits', async () => await figure('clients', 'total_blocking_keys') === 0);
    return await figure('memory', 'used_memory');
  };
  // The first round makes the tables of the keys' slots, which stay.
  const before = await round();
  expect(await round()).toBe(before);
});

test.skipIf(subjectIsRedis())('BZMOVE waits for its source alone, and moves what there is then', async () => {
  const [main, worker, other] = crowd.clients as [RespClient, RespClient, RespClient];
  await haveWait(worker, 'BZMOVE', 's', 't', 'MIN', 0, 'COUNT', 2);
  await haveWait(other, 'BZMOVE', 's', 'u', 'MAX', 0);
  await main.call('ZADD', 't', 0, 'x');
  await main.call('ZADD', 's', 1, 'a', 2, 'b', 3, 'c');
  expect(await read(worker)).toEqual([['a', '1'], ['b', '2']]);
  expect(await read(other)).toEqual([['c', '3']]);
  expect(await main.pipeline([['ZRANGE', 't', 0, -1], ['ZRANGE', 'u', 0, -1], ['EXISTS', 's']])).toEqual([['x', 'a', 'b'], ['c'], 0]);
  await main.call('SET', 'text', 'v');
  await haveWait(worker, 'BZMOVE', 's', 'text', 'MIN', 0);
  await main.call('ZADD', 's', 1, 'a');
  expect(await read(worker)).toEqual(new ReplyError('WRONGTYPE Operation against a key holding the wrong kind of value'));
  expect(await main.call('ZCARD', 's')).toBe(1);
});
