/** Tests which commands end a transaction whose client watches `k`, and which do not though they write, as in redis-server 7.0. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { splitWords } from '../../support/quoting.ts';
import { asMap } from '../../support/resp-reply.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { freeze, pass } from '../../support/server-time.ts';
import { borrowSubject } from '../../support/server-pool.ts';
import { connect, subjectIsRedis } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

/** Each line has the commands before WATCH, a bar, and the commands that another client then sends. `@600` lets 600 ms pass. */
const changes = `
SET k v | SET k v
 | SETNX k v
SET k v | APPEND k ""
SET k v | APPEND k x
SET k v | GETSET k v
SET k v | GETDEL k
SET k v | GETEX k EX 100
SET k v EX 100 | GETEX k PERSIST
SET k v EX 100 | PERSIST k
SET k v | EXPIRE k 100
SET k v | EXPIRE k -1
SET k v | SETRANGE k 0 v
SET k 1 | INCRBY k 0
SET k 1 | INCRBYFLOAT k 0
SET k v | BITOP AND k none
SET k v | BITOP AND k k
SET k v | DEL k
SET k v | UNLINK k
SET k v | RENAME k j
SET j v | RENAME j k
SET j v | COPY j k
SET k v;SET j v | COPY j k REPLACE
SET k v | MOVE k 1
SET k v | MSET k v
RPUSH k a b | LPUSHX k x
RPUSH k a b | LSET k 0 a
RPUSH k a b | LTRIM k 0 -1
RPUSH k a b | LTRIM k 0 0
RPUSH k a b | LREM k 0 a
RPUSH k a b | LINSERT k BEFORE a x
RPUSH k a b | LPOP k
RPUSH k a b | RPOPLPUSH k k
RPUSH k a | RPOPLPUSH k k
RPUSH k a;RPUSH j b | LMOVE j k LEFT LEFT
RPUSH k a b | LMPOP 1 k LEFT
RPUSH k 2 1 | SORT k STORE k
RPUSH k 2 1 | SORT none STORE k
SADD k a b | SADD k c
SADD k a b | SREM k a
SADD k a b | SPOP k
SADD k a b | SPOP k 5
SADD k a b | SMOVE k j a
SADD k a b;SADD j c | SMOVE j k c
SADD k a b | SINTERSTORE k none
SADD k a b | SUNIONSTORE k k
SADD j a b | SUNIONSTORE k j
HSET k f v | HSET k f v
HSET k f v | HDEL k f
HSET k f 1 | HINCRBY k f 0
HSET k f 1 | HINCRBYFLOAT k f 0
HSET k f 1 | HMSET k f 1
ZADD k 1 a | ZADD k 2 a
ZADD k 1 a | ZREM k a
ZADD k 1 a | ZPOPMIN k
ZADD k 1 a | ZMPOP 1 k MIN
ZADD k 1 a | ZREMRANGEBYSCORE k 0 6
ZADD k 1 a | ZUNIONSTORE k 1 none
ZADD k 1 a | ZUNIONSTORE k 1 k
ZADD k 1 a | ZRANGESTORE k k 0 -1
ZADD k 1 a | ZRANGESTORE k none 0 -1
GEOADD k 1 1 a | GEOSEARCHSTORE k none FROMLONLAT 1 1 BYRADIUS 1 m
GEOADD k 1 1 a | GEOSEARCHSTORE k k FROMLONLAT 1 1 BYRADIUS 1 m
GEOADD k 1 1 a | GEORADIUS k 1 1 1 m STORE k
PFADD k a | PFADD k b
 | PFADD k
PFADD k a | PFCOUNT k
PFADD k a | PFMERGE k
PFADD k a | PFMERGE k k
XADD k 1 f v | XADD k 2 f v
XADD k 1 f v | XADD k MAXLEN 0 2 f v
XADD k 1 f v | XTRIM k MAXLEN 0
XADD k 1 f v | XDEL k 1
 | XGROUP CREATE k g 0 MKSTREAM
SET k v | FLUSHDB
SET k v | FLUSHALL
SET k v | SWAPDB 0 1
SET k v PX 500 | @600
SET k v PX 500 | @600;GET k
SET k v | EXPIRE k 0
SET k v | PEXPIREAT k 1
SET k v | SET k x GET
SET k v | SET k x KEEPTTL
`;

const none = `
SET k v | SETNX k v
SET k v | GETEX k
SET k v | GETEX k PERSIST
SET k v | PERSIST k
SET k v EX 100 | EXPIRE k 1000 LT
SET k v | SETRANGE k 0 ""
SET k v | SETBIT k 1 1
SET k v | SETBIT k 7 0
SET k v | BITFIELD k SET u8 0 118
SET k v | BITFIELD k GET u8 0
SET k v | BITFIELD k INCRBY u8 0 0
SET k v | BITFIELD k OVERFLOW FAIL INCRBY u8 0 250
SET j v | BITOP AND k none
 | DEL k
SET k v | RENAME k k
SET k v;SET j v | RENAMENX j k
SET k v;SET j v | COPY j k
SET k v | TOUCH k
SET k v | OBJECT FREQ k
SET k v | MSETNX k v
 | LPUSHX k x
 | LTRIM k 0 0
RPUSH k a b | LREM k 0 z
RPUSH k a b | LINSERT k BEFORE z x
RPUSH k a b | LPOP k 0
RPUSH k a | RPOPLPUSH none k
RPUSH k 2 1 | SORT k
 | SORT none STORE k
SADD k a b | SADD k a
SADD k a b | SREM k z
SADD k a b | SPOP k 0
SADD k a b | SMOVE k k a
SADD k a b | SMOVE k j z
SADD k a b;SADD j a | SMOVE j k a
 | SINTERSTORE k none
HSET k f v | HSETNX k f v
HSET k f v | HDEL k z
ZADD k 1 a | ZADD k 1 a
ZADD k 1 a | ZADD k XX 1 b
ZADD k 1 a | ZADD k NX 2 a
ZADD k 1 a | ZADD k INCR 0 a
ZADD k 1 a | ZINCRBY k 0 a
ZADD k 1 a | ZREM k z
ZADD k 1 a | ZPOPMIN k 0
ZADD k 1 a | ZREMRANGEBYSCORE k 5 6
 | ZUNIONSTORE k 1 none
GEOADD k 1 1 a | GEOADD k 1 1 a
PFADD k a | PFADD k a
PFADD k a;PFCOUNT k | PFCOUNT k
 | XADD k NOMKSTREAM 2 f v
XADD k 1 f v | XTRIM k MAXLEN 5
XADD k 1 f v | XDEL k 5
XADD k 1 f v | XSETID k 1
XADD k 1 f v | XSETID k 9
XADD k 1 f v | XGROUP CREATE k g 0
XADD k 1 f v;XGROUP CREATE k g 0 | XGROUP SETID k g 1
XADD k 1 f v;XGROUP CREATE k g 0 | XGROUP DESTROY k g
XADD k 1 f v;XGROUP CREATE k g 0 | XGROUP DESTROY k h
XADD k 1 f v;XGROUP CREATE k g 0 | XGROUP CREATECONSUMER k g c
XADD k 1 f v;XGROUP CREATE k g 0;XGROUP CREATECONSUMER k g c | XGROUP DELCONSUMER k g c
XADD k 1 f v;XGROUP CREATE k g 0 | XREADGROUP GROUP g c STREAMS k >
XADD k 1 f v;XGROUP CREATE k g 0;XREADGROUP GROUP g c STREAMS k > | XREADGROUP GROUP g c STREAMS k 0
XADD k 1 f v;XGROUP CREATE k g 0;XREADGROUP GROUP g c STREAMS k > | XREADGROUP GROUP g d STREAMS k >
XADD k 1 f v;XGROUP CREATE k g 0 | XREADGROUP GROUP g c NOACK STREAMS k >
XADD k 1 f v;XGROUP CREATE k g 0;XREADGROUP GROUP g c STREAMS k > | XACK k g 1
XADD k 1 f v;XGROUP CREATE k g 0;XREADGROUP GROUP g c STREAMS k > | XCLAIM k g d 0 1
XADD k 1 f v;XGROUP CREATE k g 0;XREADGROUP GROUP g c STREAMS k > | XCLAIM k g c 0 1 JUSTID
XADD k 1 f v;XGROUP CREATE k g 0;XREADGROUP GROUP g c STREAMS k > | XAUTOCLAIM k g d 0 0
XADD k 1 f v;XGROUP CREATE k g 0;XREADGROUP GROUP g c STREAMS k >;XDEL k 1 | XCLAIM k g d 0 1
XADD k 1 f v;XGROUP CREATE k g 0;XREADGROUP GROUP g c STREAMS k >;XDEL k 1 | XAUTOCLAIM k g d 0 0
 | FLUSHDB
SET j v | FLUSHALL
 | SWAPDB 0 1
SET k v | SWAPDB 1 2
SET k v | SWAPDB 0 0
SET k v | SELECT 1;SET k v
SET k v | SELECT 1;DEL k
SET k v | SET k x NX
`;

let server: Server;
let watcher: RespClient;
let other: RespClient;

beforeAll(async () => {
  server = await borrowSubject();
  [watcher, other] = [await connect(server), await connect(server)];
  await freeze(other);
});
afterAll(async () => {
  watcher.close();
  other.close();
  await server.stop();
});

async function perform(client: RespClient, script: string): Promise<void> {
  for (const line of script.split(';').filter((each) => each !== '')) {
    if (line.startsWith('@')) await pass(client, Number(line.slice(1)));
    else await client.callRaw(...splitWords(line));
  }
}

/** Returns the lines after which EXEC was not refused. */
async function survivors(table: string): Promise<string[]> {
  const surviving: string[] = [];
  for (const line of table.trim().split('\n')) {
    const [before, change] = line.split(' | ') as [string, string];
    await other.pipeline([['SELECT', 0], ['FLUSHALL']]);
    await perform(watcher, before.trim());
    await watcher.call('WATCH', 'k');
    await perform(other, change);
    if ((await watcher.pipeline([['MULTI'], ['PING'], ['EXEC']])).at(-1) !== null) surviving.push(line);
  }
  return surviving;
}

test('changes end it', async () => {
  expect(await survivors(changes)).toEqual([]);
});

test('what changes nothing, or only bookkeeping, does not', async () => {
  expect(await survivors(none)).toEqual(none.trim().split('\n'));
});

test('CLIENT LIST tells whose EXEC will fail, until the client watches anew', async () => {
  const id = await watcher.call('CLIENT', 'ID') as number;
  const flags = async (): Promise<string> => /flags=(\S+)/.exec(await other.call('CLIENT', 'LIST', 'ID', id) as string)![1]!;
  await other.pipeline([['SELECT', 0], ['FLUSHALL']]);
  const seen: string[] = [];
  for (const [client, ...words] of [
    [watcher, 'WATCH', 'a', 'b', 'c'], [other, 'SET', 'none', 'v'], [other, 'SET', 'b', 'v'], [other, 'SET', 'c', 'v'], [watcher, 'MULTI'], [watcher, 'DISCARD'],
    [watcher, 'WATCH', 'a'], [other, 'SET', 'b', 'v'], [other, 'SET', 'a', 'v'], [watcher, 'UNWATCH'],
  ] as [RespClient, ...string[]][]) {
    await client.call(...words);
    seen.push(await flags());
  }
  expect(seen).toEqual(['N', 'N', 'd', 'd', 'xd', 'N', 'N', 'N', 'd', 'N']);
});

test.runIf(!subjectIsRedis())('nobody watches anything any more once a key has been changed', async () => {
  const watching = async (): Promise<unknown> => (await other.call('INFO', 'clients') as string).match(/(watching_clients|total_watched_keys):\d+/g);
  await watcher.call('WATCH', 'a', 'b');
  expect(await watching()).toEqual(['watching_clients:1', 'total_watched_keys:2']);
  await other.call('SET', 'b', 'w');
  expect(await watching()).toEqual(['watching_clients:0', 'total_watched_keys:0']);
  await watcher.call('UNWATCH');
});

test.runIf(!subjectIsRedis())('watches take no memory once their clients have gone', async () => {
  await other.pipeline([['SELECT', 0], ['FLUSHALL']]);
  const arenas = async (): Promise<unknown> => [...asMap(await other.call('DEBUG', 'ARENA'))].map(([, purposes]) => [...asMap(purposes)]);
  const before = await arenas();
  const clients = await Promise.all(Array.from({ length: 20 }, async () => await connect(server)));
  for (const client of clients) await client.call('WATCH', ...Array.from({ length: 50 }, (_, i) => `key:${i}`));
  expect(await arenas()).not.toEqual(before);
  for (const [i, client] of clients.entries()) {
    if (i % 4 === 0) client.write(Buffer.from('MULTI\r\nSET key:1 x\r\nDEL key:1\r\nEXEC\r\n'));
    if (i % 4 === 1) client.write(Buffer.from('WATCH one more\r\nMULTI\r\n'));
    if (i % 4 === 2) await client.call('RESET');
    client.close();
  }
  await other.call('FLUSHALL');
  await until('the arenas are as before', async () => {
    await other.call('FLUSHALL');
    return JSON.stringify(await arenas()) === JSON.stringify(before);
  });
});
