/** What an import that has failed leaves behind, on a connection or on a replica of its destination, does not get into the next one. */
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { encodeRequest } from '../../src/protocol/encode-request.ts';
import type { RespClient } from '../support/resp-client.ts';
import { connect } from '../support/start-server.ts';
import { migrate, whenIdle } from './migration-support.ts';
import { MixedCluster } from './mixed-cluster.ts';
import type { ClusterMember } from './mixed-cluster.ts';

const half = 8192;
/** Keys in slot 0. */
const [kept, deleted] = ['{06S}kept', '{06S}deleted'];
const digest = 1;
const taskId = 'a'.repeat(40);

let cluster: MixedCluster;
let source: ClusterMember;
let destination: ClusterMember;
let replica: ClusterMember;

beforeAll(async () => {
  cluster = await MixedCluster.start(['tessera', 'tessera', 'tessera'], { 'cluster-announce-ip': '127.0.0.1' }, { shards: 2 });
  [source, destination, replica] = cluster.members as [ClusterMember, ClusterMember, ClusterMember];
  await source.client.call('CLUSTER', 'ADDSLOTSRANGE', 0, half - 1);
  await destination.client.call('CLUSTER', 'ADDSLOTSRANGE', half, 16383);
  for (const [i, { client }] of cluster.members.entries()) await client.call('CLUSTER', 'SET-CONFIG-EPOCH', i + 1);
  for (const { port, options } of [destination, replica]) await source.client.call('CLUSTER', 'MEET', '127.0.0.1', port, options.config!['cluster-port'] as string);
  for (const member of cluster.members) await member.isUp();
  await replica.sees(destination.port, /^master$/);
  await replica.client.call('CLUSTER', 'REPLICATE', await destination.id());
  await replica.when('it follows its primary', async () => (await replica.client.callRaw('INFO', 'replication')).includes('master_link_status:up'));
  // Otherwise the source would show it as a primary before the failover too.
  await source.sees(replica.port, /slave/);
});

afterAll(async () => {
  await cluster?.stop();
});

test('what is left on the connection of a failed attempt is not applied to the next', async () => {
  const id = 'b'.repeat(40);
  const [earlier, later] = [await connect(destination.server), await connect(destination.server)];
  const say = async (client: RespClient, word: string, ...words: readonly (string | number | Uint8Array)[]) => String(await client.callRaw('CLUSTER', 'SYNCSLOTS', word, id, ...words));
  const sourceId = await source.id();
  expect(await say(earlier, 'ESTABLISH', sourceId, 0, 0)).toBe('+OK\r\n');
  await say(earlier, 'ABORT', 'the other node is silent');
  await destination.when('it begins anew', async () => await say(later, 'ESTABLISH', sourceId, 0, 0) === '+OK\r\n');

  const refusal = '-ABORTED the task is not under way on this connection\r\n';
  expect(await say(earlier, 'DATA', 0, encodeRequest('RPUSH', kept, 'twice'))).toBe(refusal);
  expect(await say(earlier, 'TAKE', 9)).toBe(refusal);
  earlier.close();
  expect(await say(later, 'SYNC')).toBe('+OK\r\n');
  later.close();
  await destination.when('the import is over', async () => (await destination.client.callRaw('CLUSTER', 'INFO')).includes('migration_active_tasks:0'));
});

const answerTo = async (line: string) => String(await destination.client.callRaw(...line.split(' '))).trimEnd();

describe('behind the back of an import', () => {
  let client: RespClient;
  let attempt = 0;
  const say = async (word: string, ...words: readonly (string | number | Uint8Array)[]) =>
    String(await client.callRaw('CLUSTER', 'SYNCSLOTS', word, String(attempt).repeat(40), ...words));

  beforeEach(async () => {
    attempt++;
    client = await connect(destination.server);
    await say('ESTABLISH', await source.id(), 0, 0);
    await say('DATA', 0, Buffer.concat([kept, deleted].map((key) => encodeRequest('SET', key, 'v'))));
    await say('SYNC', 'LIBRARIES');
    return async () => {
      client.close();
      await whenIdle(destination);
    };
  });

  test('no command deletes its keys, or serves them before they are all there', async () => {
    const refusal = '-ERR the slot 0 is being imported by this node';
    expect(await answerTo('TRIMSLOTS RANGES 1 0 0')).toBe(refusal);
    expect(await answerTo('CLUSTER FLUSHSLOT 0')).toBe(refusal);
    expect(await answerTo(`CLUSTER SETSLOT 0 NODE ${await destination.id()}`)).toBe('-ERR Slot import in progress.');
    expect(await answerTo('INFO keyspace')).toContain('keys=2,');
  });

  test.each([3, 1])('two keys are not taken for %i', async (count) => {
    const reason = `the destination has 2 keys in the slots, and the source ${count}`;
    expect(await say('TAKE', 9, count, digest)).toBe(`-ABORTED ${reason}\r\n`);
  });

  test('a reload fails it', async () => {
    expect(await answerTo('DEBUG RELOAD')).toBe('+OK');
    expect(await say('TAKE', 9, 2, digest)).toBe('-ABORTED a database was flushed\r\n');
  });

  test('an error within a transaction fails it', async () => {
    const commands = [['MULTI'], ['SET', kept, 'v', 'NEWOPTION'], ['EXEC']];
    await say('DATA', 0, Buffer.concat(commands.map((words) => encodeRequest(...words))));
    expect(await say('TAKE', 9, 2, digest)).toBe('-ABORTED ERR syntax error\r\n');
  });
});

test('a replica promoted during an import drops its copies, and the next one brings no deleted key', async () => {
  // The test speaks as the source does, so that the import is under way for as long as it takes.
  const say = async (...words: readonly (string | number | Uint8Array)[]): Promise<string> => String(await destination.client.callRaw('CLUSTER', 'SYNCSLOTS', ...words));
  expect(await say('ESTABLISH', taskId, await source.id(), 0, 0)).toBe('+OK\r\n');
  const copies = [kept, deleted].map((key) => encodeRequest('HSET', key, 'f', 'v'));
  expect(await say('DATA', taskId, 0, Buffer.concat(copies))).toBe('+OK\r\n');
  await replica.when('it has the copies', async () => await replica.client.call('DBSIZE') === 2);
  expect(String(await replica.client.call('CLUSTER', 'FAILOVER', 'TAKEOVER'))).toBe('OK');
  await source.sees(replica.port, /^master$/);
  await destination.sees(destination.port, /slave/);
  await replica.when('it has dropped the copies', async () => await replica.client.call('DBSIZE') === 0);
  const ask = (line: string) => source.client.call(...line.split(' '));
  await source.client.call('HSET', '{06S}own', 'f', 'v');
  await source.when('the index is made', async () => await ask('FT.CREATE i SCHEMA f TAG') === 'OK');
  await source.when('both have built it', async () => /percent_indexed,1\b/.test(String(await ask('FT.INFO i'))));
  expect(await source.client.call('FT.SEARCH', 'i', '*', 'NOCONTENT')).toEqual([1, '{06S}own']);
  await source.client.call('DEL', '{06S}own');

  expect(String(await source.client.call('SET', kept, 'new'))).toBe('OK');
  await migrate(source, replica, 0, 0);
  expect(await replica.client.call('CLUSTER', 'COUNTKEYSINSLOT', 0)).toBe(1);
  expect([await replica.client.call('GET', kept), await replica.client.call('GET', deleted)].map(String)).toEqual(['new', 'null']);
});
