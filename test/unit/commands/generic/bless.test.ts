/** BLESS: replies, errors and what becomes of the mark are those of Redis 8.12. */
import { afterEach, expect, test } from 'vitest';
import { sized } from '../../../support/long-run.ts';
import { CommandBench } from '../command-bench.ts';
import { play } from '../play.ts';

const benches = [1, 3].map((shards) => new CommandBench({ shards }));
afterEach(() => benches.map((bench) => bench.checkAndFlush()));

test.each(benches)('a key is blessed, and no longer (shards: $keyspaces.length)', (bench) => {
  expect(play(bench, `
    SET k v                                  -> +OK
    BLESS GET k                              -> *0
    BLESS SET k no-evict                     -> :1                    => BLESS SET k no-evict
    BLESS SET k NO-EVICT                     -> :0                    => nothing
    BLESS GET k                              -> *1 $8 NO-EVICT
    BLESS CLEAR k NO-EVICT                   -> :1                    => BLESS CLEAR k NO-EVICT
    BLESS CLEAR k NO-EVICT                   -> :0                    => nothing
    BLESS GET k                              -> *0
    BLESS SET missing NO-EVICT               -> -ERR no such key
    BLESS CLEAR missing NO-EVICT             -> -ERR no such key
    BLESS GET missing                        -> -ERR no such key
    BLESS SET k                              -> -ERR wrong number of arguments for 'bless|set' command
    BLESS SET missing bogus                  -> -ERR syntax error
    BLESS SCAN 0 bogus                       -> -ERR syntax error
    BLESS SCAN 0 NO-EVICT COUNT              -> -ERR syntax error
    BLESS SCAN 0 NO-EVICT COUNT x            -> -ERR value is not an integer or out of range
    BLESS SCAN x NO-EVICT                    -> -ERR invalid cursor
  `)).toEqual([]);
});

test.each(benches)('other values keep the mark, other names get it with the value, and payloads have none (shards: $keyspaces.length)', (bench) => {
  expect(play(bench, `
    HSET k f v                               -> :1
    BLESS SET k NO-EVICT                     -> :1
    SET k v                                  -> +OK
    BLESS GET k                              -> *1 $8 NO-EVICT
    RPUSH l 2 1                              -> :2
    SORT l STORE k                           -> :2
    BLESS GET k                              -> *1 $8 NO-EVICT
    COPY k copy                              -> :1
    BLESS GET copy                           -> *1 $8 NO-EVICT
    RENAME copy l                            -> +OK
    BLESS GET l                              -> *1 $8 NO-EVICT
    SET plain v                              -> +OK
    COPY plain l REPLACE                     -> :1                    => MULTI ; SET l v ; BLESS CLEAR l NO-EVICT ; EXEC
    BLESS GET l                              -> *0
    RENAME plain k                           -> +OK
    BLESS GET k                              -> *0
    BLESS SET k NO-EVICT                     -> :1
    MOVE k 3                                 -> :1                    => MULTI ; 3:SET k v ; 3:BLESS SET k NO-EVICT ; DEL k ; EXEC
    BLESS SCAN 0 NO-EVICT                    -> *2 $1 0 *0
    SET k v                                  -> +OK
    BLESS GET k                              -> *0
  `)).toEqual([]);
  const payload = bench.read('DUMP k') as string;
  bench.db = 3;
  expect(bench.run(['RESTORE', 'other', '0', payload])).toBe('+OK\r\n');
  expect(bench.run(['RESTORE', 'k', '0', payload, 'REPLACE'])).toBe('+OK\r\n');
  expect([bench.read('BLESS GET other'), bench.read('BLESS GET k')]).toEqual([[], ['NO-EVICT']]);
  bench.db = 0;
});

test.each([
  'SET k v', 'SET k v PXAT 4102444800000', 'SET k v KEEPTTL GET', 'GETSET k v', 'SETEX k 100 v', 'MSET k v other v', 'MSETEX 1 k v EX 100', 'APPEND k v', 'SETRANGE k 3000 v',
  'BITOP NOT k text', 'PFMERGE k text2', 'SORT list STORE k', 'SUNIONSTORE k set', 'SINTERSTORE k set', 'SDIFFSTORE k set', 'ZUNIONSTORE k 1 zset',
  'ZINTERSTORE k 1 zset', 'ZDIFFSTORE k 1 zset', 'ZRANGESTORE k zset 0 -1', 'GEOSEARCHSTORE k geo FROMLONLAT 1 1 BYRADIUS 9 km', 'EXPIRE k 100', 'GETEX k EX 100',
  'INCRBYFLOAT k 1.5',
])('%s keeps the mark, here and where its effects go', (command) => {
  const bench = new CommandBench({ shards: 3 });
  const copy = new CommandBench();
  for (const line of [
    'SET text t', 'RPUSH list 2 1', 'SADD set a b', 'ZADD zset 1 a', 'GEOADD geo 1 1 a', command.startsWith('PFMERGE') ? 'PFADD k a' : 'SET k 1', 'BLESS SET k NO-EVICT', command,
  ]) expect(bench.run(line)).not.toMatch(/^-/);
  copy.replay(bench.takeEffects());
  expect([bench, copy].map((each) => each.read('BLESS GET k'))).toEqual([['NO-EVICT'], ['NO-EVICT']]);
});

test.each(benches)('a walk finds each blessed key, and few others are looked at (shards: $keyspaces.length)', (bench) => {
  const names = Array.from({ length: sized(1000, 3000) }, (_, i) => `key:${i}`);
  for (const name of names) bench.run(['SET', name, 'v']);
  const blessed = names.filter((_, i) => i % 10 === 0);
  for (const name of blessed) bench.run(['BLESS', 'SET', name, 'NO-EVICT']);
  const found: string[] = [];
  const count = String(blessed.length / 10);
  let [cursor, calls] = ['0', 0];
  do {
    const [next, keys] = bench.read(['BLESS', 'SCAN', cursor, 'NO-EVICT', 'COUNT', count]) as [string, string[]];
    found.push(...keys);
    cursor = next;
    calls++;
  } while (cursor !== '0');
  expect([...new Set(found)].toSorted()).toEqual(blessed.toSorted());
  expect(calls).toBeGreaterThan(5);
  expect(calls).toBeLessThan(20);
});
