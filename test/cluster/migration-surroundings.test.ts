/** What a migration means for function libraries, fast writers, a full destination, and clients that wait. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { claimPort } from '../support/free-port.ts';
import { Relay } from '../support/relay.ts';
import { encodeCommand } from '../support/resp-client.ts';
import { ReplyError } from '../support/resp-reply.ts';
import { connect } from '../support/start-server.ts';
import { beginMigration, jobs, migrate, whenIdle } from './migration-support.ts';
import { type ClusterMember, MixedCluster } from './mixed-cluster.ts';

/** The hash tags of the slots 0, 1, 2 and 5. Each test moves a slot of its own. */
const tags = ['{06S}', '{Qi}', '{5L5}', '', '', '{460}'];

/** `result` need not be UTF-8. */
function library(name: string, result: string): Buffer {
  return Buffer.from(
    `#!lua name=${name}\nredis.register_function('${name}', function() return '${result}' end)`,
    'latin1',
  );
}

describe.each(['1', '2'])('with %s I/O threads', (doorCount) => {
  let cluster: MixedCluster;
  let source: ClusterMember;
  let destination: ClusterMember;
  let relay: Relay;

  beforeAll(async () => {
    const config = { 'io-threads': doorCount, 'value-compression': 'no' };
    cluster = await MixedCluster.start(['tessera', 'tessera'], config, { shards: 2 });
    [source, destination] = cluster.members as [ClusterMember, ClusterMember];
    relay = await Relay.open('127.0.0.1', await claimPort(), destination.port);
    await destination.client.call('CONFIG', 'SET', 'cluster-announce-port', relay.port);
    await source.client.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
    const busPort = Number(destination.options.config!['cluster-port']);
    await source.client.call('CLUSTER', 'MEET', '127.0.0.1', relay.port, busPort);
    await cluster.converge();
    for (const member of cluster.members) await member.isUp();
  });

  afterAll(async () => {
    relay?.close();
    await cluster?.stop();
  });

  test('libraries move with a slot, also those that are loaded meanwhile, and replace their namesakes', async () => {
    await destination.client.call('FUNCTION', 'LOAD', library('early', 'old'));
    await destination.client.call('FUNCTION', 'LOAD', library('own', 'own'));
    await source.client.call('FUNCTION', 'LOAD', library('early', '\u00ff'));
    const call = async (name: string) => (await destination.client.callRaw('FCALL', name, 0)).toString('latin1');
    await source.client.call('DEBUG', 'PAUSE-WALKS', 2);
    await beginMigration(source, destination, 0, 0);
    await destination.when('the library has come', async () => (await call('early')) === '$1\r\n\u00ff\r\n');
    await source.client.call('FUNCTION', 'LOAD', library('late', 'new'));
    await source.client.call('DEBUG', 'PAUSE-WALKS', 0);
    await whenIdle(source, destination);
    expect([await call('late'), await call('own')]).toEqual(['$3\r\nnew\r\n', '$3\r\nown\r\n']);
  });

  test('AUTH names the user as which the source logs in, and stays out of the slow log', async () => {
    await destination.client.call('ACL', 'SETUSER', 'mover', 'on', '>secret', '+@all');
    await source.client.call('CONFIG', 'SET', 'slowlog-log-slower-than', 0);
    const move = ['MIGRATESLOTS', 'SLOTSRANGE', 3, 3, 'NODE', await destination.id(), 'AUTH', 'mover'];
    expect(await source.client.call('CLUSTER', ...move)).toMatchObject({ text: 'ERR syntax error' });
    for (const password of ['wrong', 'secret']) {
      await source.client.call('CLUSTER', ...move, password);
      await whenIdle(source, destination);
    }
    expect(await jobs(source)).toMatchObject([
      { state: 'success' },
      { message: expect.stringMatching(/WRONGPASS/) },
      {},
    ]);
    expect(String(await source.client.callRaw('SLOWLOG', 'GET', -1))).not.toContain('secret');
    await source.client.call('CONFIG', 'SET', 'slowlog-log-slower-than', 10_000);
  });

  test('a destination without memory for the keys leaves them where they are', async () => {
    const keys = Array.from({ length: 400 }, (_, i) => tags[1]! + i);
    await source.client.pipeline(keys.map((key) => ['SET', key, 'v'.repeat(20_000)]));
    const usedBytes = Number(/used_memory:(\d+)/.exec(String(await destination.client.call('INFO', 'memory')))![1]);
    await destination.client.call('CONFIG', 'SET', 'maxmemory', usedBytes + 1_000_000);
    await beginMigration(source, destination, 1, 1);
    await whenIdle(source, destination);
    await destination.client.call('CONFIG', 'SET', 'maxmemory', 0);
    expect((await jobs(source))[0]).toMatchObject({ state: 'failed', message: expect.stringMatching(/^OOM /) });
    expect(await destination.client.call('DBSIZE')).toBe(0);
    expect(await source.client.call('DEL', ...keys)).toBe(keys.length);
  });

  test('a destination that has one key in the place of another leaves the slot where it is', async () => {
    const keys = ['one', 'two', 'six'].map((name) => tags[1]! + name);
    await source.client.pipeline(keys.map((key) => ['SET', key, 'v']));
    relay.alter = (chunk) => Buffer.from(chunk.toString('latin1').replace('}two', '}ten'), 'latin1');
    await beginMigration(source, destination, 1, 1);
    await whenIdle(source, destination);
    relay.alter = undefined;
    const message = 'the destination has other keys in the slots than the source';
    expect((await jobs(source))[0]).toMatchObject({ state: 'failed', message });
    expect(await destination.client.call('DBSIZE')).toBe(0);
    expect(await source.client.call('DEL', ...keys)).toBe(keys.length);
  });

  test('keys that come and expire up to the hand-over are no difference', async () => {
    const writer = await connect(source.server);
    const tag = tags[1]!;
    const keyOf = (i: number): string => `${tag}${i}`;
    await writer.pipeline(Array.from({ length: 20_000 }, (_, i) => ['SET', keyOf(i), 'v', 'PX', 1 + (i >> 3)]));
    const writing = (async () => {
      for (let i = 20_000; (await writer.call('SET', keyOf(i), 'v', 'PX', 1 + (i % 50))) === 'OK'; i++);
    })();
    // Reads go on during the pause, and remove the keys whose time is over.
    const reader = await connect(source.server);
    const reading = (async () => {
      for (let i = 0; !((await reader.call('GET', keyOf(i % 20_000))) instanceof ReplyError); i++);
    })();
    await migrate(source, destination, 1, 1);
    await Promise.all([writing, reading]);
    expect((await jobs(source))[0]).toMatchObject({ state: 'success' });
    for (const client of [writer, reader]) client.close();
    await destination.when('the keys have expired', async () => (await destination.client.call('DBSIZE')) === 0);
  });

  test('writers that are faster than the link are slowed until it ends, and no write is lost or doubled', async () => {
    const tag = tags[2]!;
    const value = 'v'.repeat(30_000);
    await source.client.pipeline(Array.from({ length: 100 }, (_, i) => ['SET', `${tag}old${i}`, value]));
    await source.client.call('CONFIG', 'SET', 'client-output-buffer-limit', 'replica 32mb 0 0');
    relay.bytesPerMs = 8000;
    const writers = Array.from({ length: 4 }, async (_, writer) => {
      const client = await connect(source.server);
      for (let count = 0; ; count++) {
        const [, reply] = await client.pipeline([
          ['SET', `${tag}large${writer}`, value],
          ['INCR', tag + writer],
        ]);
        if (reply === count + 1) continue;
        client.close();
        return { count, reply };
      }
    });
    await migrate(source, destination, 2, 2);
    relay.bytesPerMs = Infinity;
    for (const [writer, { count, reply }] of (await Promise.all(writers)).entries()) {
      expect(reply).toEqual(new ReplyError(`MOVED 2 127.0.0.1:${relay.port}`));
      expect(await destination.client.call('GET', tag + writer)).toBe(String(count));
    }
    expect([await source.client.call('DBSIZE'), await destination.client.call('DBSIZE')]).toEqual([0, 108]);
  });

  test('clients that wait are redirected when the last slots leave, and stay connected', async () => {
    const key = tags[5]!;
    await source.client.call('XGROUP', 'CREATE', `${key}stream`, 'group', '$', 'MKSTREAM');
    const commands = [
      ['BLPOP', key, '0'],
      ['BZPOPMIN', `${key}scores`, '1000'],
      ['XREAD', 'BLOCK', '0', 'STREAMS', `${key}stream`, '$'],
      ['XREADGROUP', 'GROUP', 'group', 'me', 'BLOCK', '0', 'STREAMS', `${key}stream`, '>'],
    ];
    const clients = await Promise.all(commands.map(() => connect(source.server)));
    for (const [i, client] of clients.entries()) client.write(encodeCommand(commands[i]!));
    await source.when('they wait', async () =>
      String(await source.client.call('INFO', 'clients')).includes(`blocked_clients:${clients.length}`),
    );
    await source.client.call('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', 4, 16383, 'NODE', await destination.id());
    await source.sees(source.port, /slave/);
    for (const client of clients) {
      expect(String(await client.readReply())).toBe(`-MOVED 5 127.0.0.1:${relay.port}\r\n`);
      expect(await client.call('PING')).toBe('PONG');
      client.close();
    }
  });
});
