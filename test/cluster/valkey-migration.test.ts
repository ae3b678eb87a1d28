/**
 * Slots that move whole between Tessera and Valkey 9, which has words of its own for it: with a real one where there is one, and
 * else with its part played by the test, on either side.
 */
import type { Cluster } from 'ioredis';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { valkeyVersion } from '../support/redis-binary.ts';
import type { RespClient } from '../support/resp-client.ts';
import { decodeReply } from '../support/resp-reply.ts';
import { connect } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import { FakeTarget } from './fake-target.ts';
import { agreed, clusterClient, jobs, tasks, whenIdle, WriteLoad } from './migration-support.ts';
import { MixedCluster } from './mixed-cluster.ts';
import type { ClusterMember } from './mixed-cluster.ts';

const hasMigrations = Number.parseInt(valkeyVersion() ?? '0', 10) >= 9;

describe.runIf(hasMigrations)('between Tessera and a real Valkey', () => {
  let cluster: MixedCluster;
  let client: Cluster;

  beforeAll(async () => {
    cluster = await MixedCluster.start(['tessera', 'valkey', 'tessera'], { appendonly: 'yes', appendfsync: 'always' }, { shards: 2 });
    await cluster.create();
    client = clusterClient(cluster);
  });

  afterAll(async () => {
    client?.disconnect();
    await cluster.stop();
  });

  test('slots go there and back under load, and no acknowledged write is lost', async () => {
    const [tessera, valkey] = cluster.members as [ClusterMember, ClusterMember];
    const load = new WriteLoad(client, 4000, 8);
    await until('the load is on', () => load.count > 2000, 30_000);
    // Valkey has no BLESS.
    await tessera.client.call('SET', '{06S}blessed', 'v');
    await tessera.client.call('BLESS', 'SET', '{06S}blessed', 'NO-EVICT');
    await tessera.client.call('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', 0, 2700, 'NODE', await valkey.id());
    await settled(tessera);
    expect(await valkey.client.call('GET', '{06S}blessed')).toBe('v');
    await valkey.client.call('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', 0, 1500, 'NODE', await tessera.id());
    await settled(tessera);
    const id = String(await tessera.client.call('CLUSTER', 'MIGRATION', 'IMPORT', 1501, 2700));
    await tessera.when('the import is completed', async () => (await tasks(tessera, 'ID', id))[0]!['state'] === 'completed');
    await agreed(cluster);
    await load.stop();
    expect(load.errors).toEqual([]);
    expect(await load.wrongs()).toEqual([]);
    expect((await jobs(tessera)).map(({ operation, state }) => `${operation} ${state}`)).toEqual(['IMPORT success', 'IMPORT success', 'EXPORT success']);
  });

  test('function libraries go with the slots, both ways', async () => {
    const [tessera, valkey] = cluster.members as [ClusterMember, ClusterMember];
    for (const [from, to, name] of [[tessera, valkey, 'there'], [valkey, tessera, 'back']] as const) {
      await from.client.call('FUNCTION', 'LOAD', `#!lua name=${name}\nredis.register_function('${name}', function() return 7 end)`);
      await from.client.call('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', 0, 0, 'NODE', await to.id());
      await to.when('the slot is here', async () => typeof await to.client.call('EXISTS', '{06S}') === 'number');
      await settled(tessera);
      expect(await to.client.call('FCALL', name, 1, '{06S}')).toBe(7);
    }
  });

  test('a slot stays if a Valkey destination has lost its keys, and moves although keys expire meanwhile', async () => {
    const [tessera, valkey] = cluster.members as [ClusterMember, ClusterMember];
    const countThere = (): Promise<unknown> => valkey.client.call('CLUSTER', 'COUNTKEYSINSLOT', 1);
    const move = ['MIGRATESLOTS', 'SLOTSRANGE', 1, 2, 'NODE', await valkey.id()];
    await tessera.client.call('SET', '{Qi}kept', 'v');
    // The slots 1 and 2 are on two shards, of which the first one waits.
    await tessera.client.call('DEBUG', 'PAUSE-WALKS', 1);
    await tessera.client.call('CLUSTER', ...move);
    await valkey.when('a key has come', async () => await countThere() !== 0);
    await valkey.client.call('CLUSTER', 'FLUSHSLOT', 1);
    await tessera.client.call('DEBUG', 'PAUSE-WALKS', 0);
    await whenIdle(tessera);
    expect((await jobs(tessera))[0])
      .toMatchObject({ state: 'failed', message: expect.stringContaining('keys in the slots') });
    expect(await tessera.client.call('GET', '{Qi}kept')).toBe('v');

    await tessera.client.call('DEBUG', 'SET-ACTIVE-EXPIRE', 0);
    await tessera.client.pipeline([
      ['SET', '{Qi}text', 'v', 'PX', 1], ['SADD', '{Qi}set', 'm'], ['PEXPIRE', '{Qi}set', 1],
    ]);
    await valkey.when('it has cleaned up', async () => (await jobs(valkey))[0]!['state'] === 'failed');
    await tessera.client.call('CLUSTER', ...move);
    await settled(tessera);
    expect(await valkey.client.call('MGET', '{Qi}kept', '{Qi}text')).toEqual(['v', null]);
  });

  async function settled(tessera: ClusterMember): Promise<void> {
    await whenIdle(tessera);
    expect((await jobs(tessera))[0]).toMatchObject({ state: 'success', message: '' });
    await agreed(cluster);
  }
});

/** Slot 0 is that of the hash tag `{06S}`. The second node has a client port that the test answers on. */
describe('in the words of Valkey', () => {
  const played = 'a'.repeat(40);
  let target: FakeTarget;
  let cluster: MixedCluster;
  let first: ClusterMember;
  let second: ClusterMember;
  let ids: readonly string[];

  beforeAll(async () => {
    target = await FakeTarget.start();
    cluster = await MixedCluster.start(['tessera', 'tessera'], {}, { shards: 2 });
    [first, second] = cluster.members as [ClusterMember, ClusterMember];
    ids = [await first.id(), await second.id()];
    await second.client.call('CONFIG', 'SET', 'cluster-announce-port', target.port);
    await first.client.call('CLUSTER', 'ADDSLOTSRANGE', 0, 8191);
    await second.client.call('CLUSTER', 'ADDSLOTSRANGE', 8192, 16383);
    for (const [i, { client }] of [first, second].entries()) await client.call('CLUSTER', 'SET-CONFIG-EPOCH', i + 1);
    await first.client.call('CLUSTER', 'MEET', '127.0.0.1', second.port, Number(second.options.config!['cluster-port']));
    for (const member of [first, second]) await member.isUp();
    await first.when('the port is known', async () => (await first.nodes()).some(({ port }) => port === target.port));
  });

  afterAll(async () => {
    await cluster?.stop();
    await target?.stop();
  });

  /** Plays the destination up to the grant, with which it does `onGrant` and closes the connection. */
  function play(onGrant: () => Promise<unknown>): void {
    target.begin((words, socket) => {
      const said = words.slice(0, 3).join(' ');
      const say = (word: string): void => void socket.write(`*3\r\n$7\r\nCLUSTER\r\n$9\r\nSYNCSLOTS\r\n$${word.length}\r\n${word}\r\n`);
      if (said === 'CLUSTER SYNCSLOTS ESTABLISH') socket.write(words[3] === 'SOURCE' ? '+OK\r\n' : '-ERR syntax error\r\n');
      else if (said === 'CLUSTER MYID') socket.write(`$40\r\n${ids[1]}\r\n`);
      else if (said === 'CLUSTER SYNCSLOTS ACK') say('ACK');
      else if (said === 'CLUSTER SYNCSLOTS SNAPSHOT-EOF') say('REQUEST-PAUSE');
      else if (said === 'CLUSTER SYNCSLOTS PAUSED') say('REQUEST-FAILOVER');
      else if (said === 'CLUSTER SYNCSLOTS FAILOVER-GRANTED') void onGrant().then(() => socket.end());
      else if (said === 'CLUSTER GETSLOTMIGRATIONS') socket.write('*0\r\n');
      else if (said === 'CLUSTER NODES') void second.client.callRaw('CLUSTER', 'NODES').then((reply) => socket.write(reply));
    });
  }

  async function begin(): Promise<void> {
    await first.client.call('SET', '{460}key', 'value');
    expect(await first.client.call('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', 5, 5, 'NODE', ids[1]!)).toBe('OK');
    await whenIdle(first);
  }

  describe('a source', () => {
    let source: RespClient;

    beforeEach(async () => {
      source = await connect(second.server);
      return () => source.close();
    });

    function say(...words: readonly string[]): void {
      source.write(`*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`);
    }

    async function hear(): Promise<string> {
      for (;;) {
        const [, , word] = decodeReply(await source.readReply() as Buffer) as unknown[];
        if (word !== 'ACK') return String(word);
      }
    }

    async function establish(): Promise<string> {
      return String(await source.callRaw('CLUSTER', 'SYNCSLOTS', 'ESTABLISH', 'SOURCE', ids[0]!, 'NAME', played, 'SLOTSRANGE', '0', '0'));
    }

    test('that breaks off leaves nothing behind', async () => {
      expect(await establish()).toBe('+OK\r\n');
      for (const words of [['ACK'], ['SELECT', '0'], ['SET', '{06S}half', 'v']]) say(...(words[0] === 'ACK' ? ['CLUSTER', 'SYNCSLOTS', 'ACK'] : words));
      await until('the key has come', async () => String(await second.client.call('INFO', 'keyspace')).includes('keys=1'));
      source.close();
      await whenIdle(second);
      expect((await jobs(second))[0]).toMatchObject({ name: played, operation: 'IMPORT', state: 'failed', message: 'the connection was lost' });
      expect(await second.client.call('DBSIZE')).toBe(0);
    });

    test('may send a command that is larger than what waits to be executed', async () => {
      expect(await establish()).toBe('+OK\r\n');
      say('SET', '{06S}large', 'v'.repeat(8_000_000));
      say('CLUSTER', 'SYNCSLOTS', 'SNAPSHOT-EOF');
      expect(await hear()).toBe('REQUEST-PAUSE');
      source.close();
      await whenIdle(second);
    });

    test('is asked for the pause and the grant, and the slots are taken with all that it sent', async () => {
      expect(await establish()).toBe('+OK\r\n');
      say('CLUSTER', 'SYNCSLOTS', 'ACK');
      say('RPUSH', '{06S}list', 'a', 'b');
      say('CLUSTER', 'SYNCSLOTS', 'SNAPSHOT-EOF');
      expect(await hear()).toBe('REQUEST-PAUSE');
      say('RPUSH', '{06S}list', 'c');
      say('CLUSTER', 'SYNCSLOTS', 'PAUSED');
      expect(await hear()).toBe('REQUEST-FAILOVER');
      expect(String(await second.client.callRaw('LLEN', '{06S}list'))).toMatch(/^-MOVED 0 /);
      say('CLUSTER', 'SYNCSLOTS', 'FAILOVER-GRANTED');
      await until('the slot is taken', async () => String(await second.client.callRaw('LLEN', '{06S}list')) === ':3\r\n');
      await first.when('the source sees it', async () => String(await first.client.callRaw('GET', '{06S}')).startsWith('-MOVED'));
      await whenIdle(second);
    });

    test('with a malformed request is told so', async () => {
      const answers = await source.pipelineRaw([
        ['SOURCE', played, 'NAME', 'short', 'SLOTSRANGE', '0', '0'], ['SOURCE', played, 'NAME', played], ['NAME', played, 'SLOTSRANGE', '0', '0'],
      ].map((words) => ['CLUSTER', 'SYNCSLOTS', 'ESTABLISH', ...words]));
      expect(answers.map(String)).toEqual(Array(3).fill('-ERR syntax error\r\n'));
    });
  });

  describe('a destination', () => {
    test('that does not take the slots after the grant leaves them where they were', async () => {
      play(async () => undefined);
      await begin();
      expect((await jobs(first))[0]).toMatchObject({ state: 'failed', message: 'the other node has not taken the slots' });
      expect(await first.client.call('GET', '{460}key')).toBe('value');
    });

    test('gets the keys, and owns the slots once it says so', async () => {
      play(async () => {
        await second.client.call('CLUSTER', 'SETSLOT', 5, 'IMPORTING', ids[0]!);
        await second.client.call('CLUSTER', 'SETSLOT', 5, 'NODE', ids[1]!);
      });
      await begin();
      expect((await jobs(first))[0]).toMatchObject({ state: 'success', message: '' });
      expect(target.seen.some((line) => line.endsWith('{460}key'))).toBe(true);
      expect(String(await first.client.callRaw('GET', '{460}key'))).toBe(`-MOVED 5 127.0.0.1:${target.port}\r\n`);
      expect(await first.client.call('DBSIZE')).toBe(0);
    });
  });
});
