/** Notifications that name the fields of a hash, as Redis 8.8 documents them. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { splitWords } from '../../support/quoting.ts';
import type { RespClient } from '../../support/resp-client.ts';
import { decodeReply, ReplyError } from '../../support/resp-reply.ts';
import { pass } from '../../support/server-time.ts';
import type { Server } from '../../support/server.ts';
import { borrowSubject } from '../../support/server-pool.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

let server: Server;
let client: RespClient;
let subscriber: RespClient;

beforeAll(async () => {
  server = await borrowSubject();
  [client, subscriber] = [await connect(server), await connect(server)];
  await client.call('DEBUG', 'SET-ACTIVE-EXPIRE', 0);
  await subscriber.call('PSUBSCRIBE', '__*');
});

afterAll(async () => {
  for (const one of [client, subscriber]) one.close();
  await server.stop();
});

/** Returns what a subscriber gets while commands are executed in an empty keyspace, as `channel message`; `@20` lets 20 ms pass. */
async function tell(letters: string, ...commands: readonly string[]): Promise<string[]> {
  await client.call('FLUSHALL');
  await client.call('CONFIG', 'SET', 'notify-keyspace-events', letters);
  for (const command of commands) {
    if (command.startsWith('@')) {
      await pass(client, Number(command.slice(1)));
      continue;
    }
    const reply = await client.call(...splitWords(command));
    if (reply instanceof ReplyError) throw new Error(`${command}: ${reply.text}`);
  }
  await client.call('PUBLISH', '__end', '');
  return await heard(subscriber);
}

/** Returns what a subscriber has got until the end was published. */
async function heard(listener: RespClient): Promise<string[]> {
  const told: string[] = [];
  while (told.at(-1) !== '__end ') told.push(await next(listener));
  return told.slice(0, -1);
}

async function next(listener: RespClient): Promise<string> {
  return (decodeReply(await listener.readReply() as Buffer) as string[]).slice(2).join(' ');
}

/** Events of the key `k`, as `event|fields`. */
async function fieldsOf(...commands: readonly string[]): Promise<string[]> {
  return (await tell('Sh', ...commands)).map((line) => line.replace('__subkeyspace@0__:k ', ''));
}

test('each of the four channels has its own form', async () => {
  const command = 'HSET user name Ann mail a@b.c';
  expect(await tell('Sh', command)).toEqual(['__subkeyspace@0__:user hset|4:name,4:mail']);
  expect(await tell('Th', command)).toEqual(['__subkeyevent@0__:hset 4:user|4:name,4:mail']);
  expect(await tell('Ih', command)).toEqual(['__subkeyspaceitem@0__:user\nname hset', '__subkeyspaceitem@0__:user\nmail hset']);
  expect(await tell('Vh', command)).toEqual(['__subkeyspaceevent@0__:hset|user 4:name,4:mail']);
});

test('they follow the events of the key, which are independent of them', async () => {
  expect(await tell('VITSEKA', 'SET s 1', 'HSET k f v', 'HDEL k f')).toEqual([
    '__keyspace@0__:s set', '__keyevent@0__:set s',
    '__keyspace@0__:k hset', '__keyevent@0__:hset k',
    '__subkeyspace@0__:k hset|1:f', '__subkeyevent@0__:hset 1:k|1:f', '__subkeyspaceitem@0__:k\nf hset', '__subkeyspaceevent@0__:hset|k 1:f',
    '__keyspace@0__:k hdel', '__keyevent@0__:hdel k',
    '__subkeyspace@0__:k hdel|1:f', '__subkeyevent@0__:hdel 1:k|1:f', '__subkeyspaceitem@0__:k\nf hdel', '__subkeyspaceevent@0__:hdel|k 1:f',
    '__keyspace@0__:k del', '__keyevent@0__:del k',
  ]);
  expect(await tell('STIVg$', 'HSET k f v', 'DEL k')).toEqual([]);
  expect(await tell('Kh', 'HSET k f v')).toEqual(['__keyspace@0__:k hset']);
  expect(await tell('SA', 'SET s 1', 'HSET k f v', 'DEL k')).toEqual(['__subkeyspace@0__:k hset|1:f']);
});

test('the option shows their letters behind all others, of which A stands for none of them', async () => {
  const shown: unknown[] = [];
  for (const letters of ['VITSmEKA', 'hS', 'KEA', '']) {
    await client.call('CONFIG', 'SET', 'notify-keyspace-events', letters);
    shown.push(((await client.call('CONFIG', 'GET', 'notify-keyspace-events')) as string[])[1]);
  }
  expect(shown).toEqual(['AKEmSTIV', 'hS', 'AKE', '']);
});

test.each<[string, string[], string[]]>([
  ['HSET names all fields, twice if they are given twice', ['HSET k a 1 a 2 b 3', 'HSET k a 4'], ['hset|1:a,1:a,1:b', 'hset|1:a']],
  ['HMSET does as well', ['HMSET k a 1 b 2'], ['hset|1:a,1:b']],
  ['HSETNX names a field that was not there', ['HSETNX k a 1', 'HSETNX k a 2'], ['hset|1:a']],
  ['HDEL names the fields that were there', ['HSET k a 1 b 2 c 3', 'HDEL k x a a c', 'HDEL k x'], ['hset|1:a,1:b,1:c', 'hdel|1:a,1:c']],
  ['HGETDEL does as well', ['HSET k a 1 b 2', 'HGETDEL k FIELDS 3 a x a'], ['hset|1:a,1:b', 'hdel|1:a']],
  ['HINCRBY and HINCRBYFLOAT name the field', ['HINCRBY k 12 5', 'HINCRBYFLOAT k 12 1.5'], ['hincrby|2:12', 'hincrbyfloat|2:12']],
  ['HEXPIRE names the fields whose time has changed', ['HSET k a 1 b 2', 'HEXPIRE k 100 FIELDS 3 a x b', 'HEXPIRE k 50 GT FIELDS 1 a'],
    ['hset|1:a,1:b', 'hexpire|1:a,1:b']],
  ['a time that is over deletes', ['HSET k a 1 b 2', 'HPEXPIREAT k 1 FIELDS 2 x a'], ['hset|1:a,1:b', 'hdel|1:a']],
  ['HPERSIST names the fields that had a time', ['HSET k a 1 b 2', 'HEXPIRE k 100 FIELDS 1 a', 'HPERSIST k FIELDS 2 b a'],
    ['hset|1:a,1:b', 'hexpire|1:a', 'hpersist|1:a']],
  ['HGETEX names what it changes', ['HSET k a 1 b 2', 'HGETEX k FIELDS 1 a', 'HGETEX k EX 100 FIELDS 2 x a', 'HGETEX k PERSIST FIELDS 2 a b', 'HGETEX k PXAT 1 FIELDS 1 b'],
    ['hset|1:a,1:b', 'hexpire|1:a', 'hpersist|1:a', 'hdel|1:b']],
  ['HSETEX names all fields for each of its events', ['HSETEX k FIELDS 1 a 1', 'HSETEX k EX 100 FIELDS 2 a 1 b 2', 'HSETEX k KEEPTTL FIELDS 1 a 2'],
    ['hset|1:a', 'hset|1:a,1:b', 'hexpire|1:a,1:b', 'hset|1:a']],
  ['HSETEX with a time that is over sets and deletes', ['HSET k a 1 c 3', 'HSETEX k PXAT 1 FIELDS 2 a 1 b 2'], ['hset|1:a,1:c', 'hset|1:a,1:b', 'hdel|1:a,1:b']],
  ['HIMPORT names the shorter fields first', ['HIMPORT PREPARE set long b a', 'HIMPORT SET k set 1 2 3'], ['hset|1:a,1:b,4:long']],
  ['fields whose time is over are named in one event', ['HSET k a 1 b 2 12 3', 'HPEXPIRE k 5 FIELDS 2 b 12', '@20', 'HLEN k'],
    ['hset|1:a,1:b,2:12', 'hexpire|1:b,2:12', 'hexpired|1:b,2:12']],
  ['the last fields are, too', ['HSET k a 1 b 2', 'HPEXPIRE k 5 FIELDS 2 a b', '@20', 'HLEN k'], ['hset|1:a,1:b', 'hexpire|1:a,1:b', 'hexpired|1:a,1:b']],
  ['changes to the key as a whole name none', ['HSET k a 1', 'EXPIRE k 100', 'RENAME k j', 'COPY j k', 'DEL k'], ['hset|1:a']],
])('%s', async (_, commands, events) => {
  expect(await fieldsOf(...commands)).toEqual(events);
});

test('a key that HSETEX would make only to lose it again was there for a moment', async () => {
  expect(await tell('EShgn', 'HSETEX k PXAT 1 FIELDS 1 a 1', 'EXISTS k')).toEqual([
    '__keyevent@0__:new k', '__keyevent@0__:hset k', '__subkeyspace@0__:k hset|1:a', '__keyevent@0__:hdel k', '__subkeyspace@0__:k hdel|1:a', '__keyevent@0__:del k',
  ]);
});

test('names may hold any bytes, but a key with a line feed has no channels of its fields', async () => {
  expect(await tell('STIVh', String.raw`HSET "a|b\nc" "1:x,|" v "" w`)).toEqual([
    '__subkeyspace@0__:a|b\nc hset|5:1:x,|,0:', '__subkeyevent@0__:hset 5:a|b\nc|5:1:x,|,0:', '__subkeyspaceevent@0__:hset|a|b\nc 5:1:x,|,0:',
  ]);
  expect(await tell('Ih', 'HSET k "1:x,|" v "" w "a\\nb" x')).toEqual([
    '__subkeyspaceitem@0__:k\n1:x,| hset', '__subkeyspaceitem@0__:k\n hset', '__subkeyspaceitem@0__:k\na\nb hset',
  ]);
});

test('transactions, scripts and other databases tell in the order of their changes', async () => {
  expect(await tell('Th', 'MULTI', 'HSET a f 1', 'HSET b g 1', 'HDEL a f', 'HSET c h 1', 'EXEC')).toEqual([
    '__subkeyevent@0__:hset 1:a|1:f', '__subkeyevent@0__:hset 1:b|1:g', '__subkeyevent@0__:hdel 1:a|1:f', '__subkeyevent@0__:hset 1:c|1:h',
  ]);
  expect(await tell('Th', 'EVAL "redis.call(\'HSET\', KEYS[1], \'f\', 1, \'g\', 2) redis.call(\'HDEL\', KEYS[1], \'f\')" 1 k')).toEqual([
    '__subkeyevent@0__:hset 1:k|1:f,1:g', '__subkeyevent@0__:hdel 1:k|1:f',
  ]);
  expect(await tell('STIVh', 'SELECT 3', 'HSET k f v', 'SELECT 0')).toEqual([
    '__subkeyspace@3__:k hset|1:f', '__subkeyevent@3__:hset 1:k|1:f', '__subkeyspaceitem@3__:k\nf hset', '__subkeyspaceevent@3__:hset|k 1:f',
  ]);
});

test('a list of any length arrives whole, and many expired fields in lists of a thousand', async () => {
  const long = Array.from({ length: 9 }, (_, i) => String(i).repeat(100_000));
  const listed = long.map((name) => `100000:${name}`).join(',');
  expect(await fieldsOf(`HSET k ${long.map((name) => `${name} v`).join(' ')}`)).toEqual([`hset|${listed}`]);
  const many = Array.from({ length: 2500 }, (_, i) => `f${i}`);
  for (const other of ['HSET k stays v', 'PING']) {
    const events = await fieldsOf(`HSET k ${many.map((name) => `${name} v`).join(' ')}`, other, `HPEXPIRE k 1 FIELDS 2500 ${many.join(' ')}`, '@10', 'HLEN k');
    const expired = events.filter((event) => event.startsWith('hexpired|')).map((event) => event.slice(9).split(','));
    expect(expired.map(({ length }) => length)).toEqual([1000, 1000, 500]);
    expect(expired.flat().toSorted()).toEqual(many.map((name) => `${name.length}:${name}`).toSorted());
  }
});

test('fields expire without being asked for', async () => {
  await client.call('DEBUG', 'SET-ACTIVE-EXPIRE', 1);
  try {
    const told = await tell('Sh', 'HSET k a 1 b 2', 'HPEXPIRE k 10 FIELDS 1 a');
    while (told.length < 3) told.push(await next(subscriber));
    expect(told.at(-1)).toBe('__subkeyspace@0__:k hexpired|1:a');
  } finally {
    await client.call('DEBUG', 'SET-ACTIVE-EXPIRE', 0);
  }
});

test('a replica tells its own subscribers of what its primary does', async () => {
  const replica = await startTessera({ config: { 'notify-keyspace-events': 'Sh' } });
  const [control, listener] = [await connect(replica), await connect(replica)];
  try {
    await client.call('FLUSHALL');
    expect(await control.call('REPLICAOF', '127.0.0.1', server.address.port)).toBe('OK');
    await until('the replica is there', async () => String(await control.call('INFO', 'replication')).includes('master_link_status:up'));
    await listener.call('PSUBSCRIBE', '__*');
    for (const command of ['HSET k a 1 b 2', 'HGETDEL k FIELDS 2 x a', 'HEXPIRE k 100 FIELDS 1 b']) await client.call(...splitWords(command));
    await client.call('PUBLISH', '__end', '');
    expect(await heard(listener)).toEqual(['__subkeyspace@0__:k hset|1:a,1:b', '__subkeyspace@0__:k hdel|1:a', '__subkeyspace@0__:k hexpire|1:b']);
  } finally {
    for (const one of [control, listener]) one.close();
    await replica.stop();
  }
});
