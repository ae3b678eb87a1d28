/** Shards that wait for each other, on a server with fewer workers than shards. */
import { expect, onTestFinished, test } from 'vitest';
import { keySlot } from '../../../src/base/crc16.ts';
import { shortCallsMin } from '../../../src/scripting/placement.ts';
import { isLong } from '../../support/long-run.ts';
import { encodeCommand, type RespClient, type Word } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const shardCount = 16;

function key(name: string, shard: number): string {
  for (let i = 0; ; i++) {
    const bytes = Buffer.from(`${name}${i}`);
    if (keySlot(bytes, 0, bytes.length) % shardCount === shard) return String(bytes);
  }
}

async function start(config: Record<string, string> = {}, shards = shardCount): Promise<Server> {
  const always = { 'io-threads-always-active': 'no', 'busy-reply-threshold': '0', 'repl-diskless-sync-delay': '0' };
  const server = await startTessera({ shards, config: { ...always, ...config } });
  onTestFinished(() => server.kill());
  return server;
}

async function open(server: Server): Promise<RespClient> {
  const client = await connect(server);
  onTestFinished(() => client.close());
  return client;
}

async function figure(client: RespClient, name: string): Promise<number> {
  return Number(new RegExp(`\\b${name}:(\\d+)`).exec(String(await client.call('INFO', 'everything')))![1]);
}

/** Sends commands on a new connection, and returns that once the last of them has been taken up. */
async function send(server: Server, admin: RespClient, ...commands: Word[][]): Promise<RespClient> {
  const client = await open(server);
  const id = Number(await client.call('CLIENT', 'ID'));
  const last = `cmd=${String(commands.at(-1)![0]).toLowerCase()} `;
  client.write(Buffer.concat(commands.map(encodeCommand)));
  await until('the commands are taken up', async () =>
    String(await admin.call('CLIENT', 'LIST', 'ID', id)).includes(last),
  );
  return client;
}

/** Has a client wait in two shards, and keeps the first of them busy until the returned function is called. */
async function holdBesideWaiter(server: Server, admin: RespClient, shards: number[]): Promise<() => Promise<void>> {
  const waiter = await send(server, admin, ['BRPOP', ...shards.map((shard) => key('queue', shard)), 0]);
  await until('the client is blocked', async () => (await figure(admin, 'blocked_clients')) === 1);
  const digest = String(await admin.call('SCRIPT', 'LOAD', "while true do redis.call('GET', KEYS[1]) end"));
  const looper = await send(server, admin, ['EVALSHA', digest, 1, key('k', shards[0]!)]);
  return async () => {
    await until('the script is killed', async () => (await admin.call('SCRIPT', 'KILL')) === 'OK');
    expect(String(await looper.readReply())).toContain('killed by user');
    expect(String(await waiter.readReply())).toContain('job');
  };
}

test('a script over two shards that moves to a worker waits for an earlier push, and not the push for it', async () => {
  const server = await start();
  const [admin, caller] = await Promise.all([open(server), open(server)]);
  const text = "redis.call('INCR', KEYS[1]) for i = 1, tonumber(ARGV[1]) do end return redis.call('INCR', KEYS[2])";
  // The shard of the blocked client is not the first of the script's.
  const call = ['EVALSHA', String(await admin.call('SCRIPT', 'LOAD', text)), 2, key('k', 0), key('k', 1)];
  await until('a door runs the script', async () => {
    await caller.pipeline(Array.from({ length: shortCallsMin }, () => [...call, 1]));
    const before = await figure(admin, 'direct_commands');
    await caller.call(...call, 1);
    return (await figure(admin, 'direct_commands')) > before;
  });
  const release = await holdBesideWaiter(server, admin, [2, 1]);
  const pusher = await send(server, admin, ['LPUSH', key('queue', 2), 'job']);
  const suspended = await send(server, admin, [...call, 50_000]);
  await admin.call('PING');
  await release();
  expect(String(await pusher.readReply())).toBe(':1\r\n');
  expect(String(await suspended.readReply())).toMatch(/^:\d+\r\n$/);
});

test('other shards of a primary go on while its stream waits behind a slow script', async () => {
  const server = await start();
  const replica = await start({ replicaof: `127.0.0.1 ${server.address.port}` }, 1);
  const [admin, writer, reader] = await Promise.all([open(server), open(server), open(replica)]);
  await admin.call('SET', 'a', 1);
  await until('the replica follows', async () => (await admin.call('WAIT', 1, 100)) === 1);
  const release = await holdBesideWaiter(server, admin, [0, 1]);
  const pusher = await send(server, admin, ['LPUSH', key('queue', 1), 'job'], ['INCR', key('jobs', 2)]);
  // Each of these writes takes a mark in its shard's log, which has room for 8192.
  const counters = [key('n', 4), key('n', 5)];
  const pipeline = Array.from({ length: 1000 }, (_, i) => ['INCR', counters[i % 2]!]);
  for (let round = 1; round <= 24; round++) expect((await writer.pipeline(pipeline)).at(-1)).toBe(500 * round);
  expect(await reader.call('GET', counters[0]!)).toBeNull();
  await release();
  expect([String(await pusher.readReply()), String(await pusher.readReply())]).toEqual([':1\r\n', ':1\r\n']);
  await until('the replica has all', async () => (await reader.call('GET', counters[1]!)) === '12000');
  expect(await reader.call('DEBUG', 'DIGEST')).toBe(await admin.call('DEBUG', 'DIGEST'));
});

test.runIf(isLong)(
  'writes wait once half of the output limit of replicas is held up behind a slow script',
  async () => {
    const server = await start({ 'client-output-buffer-limit': 'replica 40mb 0 0' });
    const replica = await start({ replicaof: `127.0.0.1 ${server.address.port}` }, 1);
    const [admin, writer, reader] = await Promise.all([open(server), open(server), open(replica)]);
    await admin.call('SET', 'a', 1);
    await until('the replica follows', async () => (await admin.call('WAIT', 1, 100)) === 1);
    const release = await holdBesideWaiter(server, admin, [0, 1]);
    await send(server, admin, ['LPUSH', key('queue', 1), 'job'], ['INCR', key('jobs', 2)]);
    const piece = 'x'.repeat(100_000);
    let count = 0;
    const writing = (async () => {
      for (; count < 300; count++) await writer.call('APPEND', key('n', 4), piece);
    })();
    await until('writes are paused', async () =>
      String(await admin.call('INFO')).includes('replication_stream_held_up'),
    );
    expect(await admin.call('STRLEN', key('n', 4))).toBeGreaterThan(20 * 2 ** 20);
    expect(count).toBeLessThan(300);
    await release();
    await writing;
    await until('the replica has all', async () => (await reader.call('STRLEN', key('n', 4))) === 300 * piece.length);
    expect(await figure(admin, 'sync_full')).toBe(1);
  },
);
