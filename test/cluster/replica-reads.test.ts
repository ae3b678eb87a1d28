/** What a READONLY client gets at replicas while a slot moves between their primaries. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { slotOfKey } from '../../src/base/slot-of-key.ts';
import { join, type Member, openSlot, password, startMember, succeed } from '../forward/support.ts';
import { ReplyError } from '../support/resp-reply.ts';
import { until } from '../support/until.ts';

let members: Member[] = [];
let [source, target, replica]: Member[] = [];

const at = ({ server }: Member): string => `127.0.0.1:${server.address.port}`;
const read = (...words: string[]): Promise<unknown> => replica!.own.call(...words).then((reply) => (reply instanceof ReplyError ? reply.text : reply));
const keysAtReplica = (count: number) => until(`the replica has ${count} keys`, async () => await read('DBSIZE') === count);

beforeAll(async () => {
  const config = { 'cluster-forward': 'no', 'repl-diskless-sync-delay': '0', 'shards': '1' };
  [source, target, replica] = members = await Promise.all([startMember(config), startMember(config), startMember({ ...config, 'io-threads': '2' })]);
  await join([source!, target!], [replica!]);
  await succeed(replica!.own, 'CLUSTER', 'REPLICATE', source!.id);
  await until('the replica is linked', async () => String(await read('INFO', 'replication')).includes('master_link_status:up'));
  await read('READONLY');
  // The replica learns nothing more over the bus, as if that were slow.
  await succeed(replica!.own, 'DEBUG', 'DROP-CLUSTER-PACKET-FILTER', '-2');
});

afterAll(() => Promise.all(members.map(({ server }) => server.kill())));

test('a key that MIGRATE has moved is asked of the primary, until the slot is whole again', async () => {
  const ask = `ASK ${slotOfKey('b')} ${at(source!)}`;
  await succeed(source!.own, 'MSET', '{b}moved', 1, '{b}stays', 2);
  await keysAtReplica(2);
  await openSlot('b', source!, target!);
  await succeed(source!.own, 'MIGRATE', '127.0.0.1', target!.server.address.port, '{b}moved', 0, 60_000, 'AUTH', password);
  await keysAtReplica(1);
  expect([await read('GET', '{b}moved'), await read('MGET', '{b}moved', '{b}stays'), await read('GET', '{b}stays'), await read('GET', 'c')]).toEqual([ask, ask, '2', null]);
  for (const { own } of [source!, target!]) await succeed(own, 'CLUSTER', 'SETSLOT', slotOfKey('b'), 'STABLE');
  await succeed(source!.own, 'DEL', '{b}stays');
  await until('the replica answers for the slot', async () => await read('GET', '{b}stays') === null);
});

test('so is a key whose slot has moved whole', async () => {
  await succeed(source!.own, 'SET', 'c', 1);
  await keysAtReplica(1);
  await succeed(source!.own, 'CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', slotOfKey('c'), slotOfKey('c'), 'NODE', target!.id);
  await keysAtReplica(0);
  expect([await read('GET', 'c'), await target!.own.call('GET', 'c')]).toEqual([`ASK ${slotOfKey('c')} ${at(source!)}`, '1']);
});
