/**
 * The commands that `--like` imitates, by the type of their keys, and the arguments that it gives them. Words in lower
 * case are placeholders, which imitation.ts fills in. No form may fail, block, or let the data grow without a bound.
 */
import type { KeyType } from './profile.ts';

export interface Form {
  readonly type: KeyType;
  readonly words: readonly string[];
}

const table: Readonly<Record<KeyType, Readonly<Record<string, string>>>> = {
  string: {
    'get getex exists': 'keyOrMiss',
    'strlen type ttl pttl touch persist del unlink getdel': 'key',
    set: 'key value expiry',
    'setnx getset': 'key value',
    'setex psetex': 'key 86400000 value',
    'expire pexpire': 'key 86400000',
    'expireat pexpireat': 'key 9000000000000',
    mget: 'keys',
    mset: 'pairs',
    getrange: 'key 0 99',
    getbit: 'key 7',
    setbit: 'key 7 1',
    'incr decr': 'counter',
    'incrby decrby incrbyfloat': 'counter 2',
    'ping time': '',
    select: '0',
  },
  hash: {
    'hgetall hkeys hvals hlen': 'key',
    'hget hexists hstrlen hdel': 'key member',
    hmget: 'key members',
    'hset hmset hsetnx': 'key member value',
    'hincrby hincrbyfloat': 'key COUNTER 2',
    hscan: 'key 0',
  },
  list: {
    'lpush rpush': 'key value',
    'lpop rpop llen': 'key',
    lrange: 'key 0 9',
    lindex: 'key 0',
    ltrim: 'key 0 length',
    lrem: 'key 1 value',
    rpoplpush: 'key key',
    lmove: 'key key RIGHT LEFT',
  },
  set: {
    'smembers scard srandmember spop': 'key',
    'sadd srem sismember': 'key member',
    sscan: 'key 0',
  },
  zset: {
    'zcard zpopmin zpopmax': 'key',
    zadd: 'key score member',
    zincrby: 'key 1 member',
    'zscore zrank zrevrank zrem': 'key member',
    'zrange zrevrange': 'key 0 9',
    zrangebyscore: 'key score +INF LIMIT 0 10',
    zrevrangebyscore: 'key score -INF LIMIT 0 10',
    zcount: 'key score +INF',
    zremrangebyscore: 'key -INF 0',
    zremrangebyrank: 'key length -1',
    zscan: 'key 0',
  },
  stream: {
    xadd: 'key MAXLEN ~ length * F value',
    xlen: 'key',
    xrange: 'key - + COUNT 10',
    xrevrange: 'key + - COUNT 10',
    xtrim: 'key MAXLEN ~ length',
  },
};

export const forms: ReadonlyMap<string, Form> = new Map(
  Object.entries(table).flatMap(([type, rows]) =>
    Object.entries(rows).flatMap(([names, words]) =>
      names.split(' ').map((name) => [name, { type: type as KeyType, words: words.match(/\S+/g) ?? [] }] as const),
    ),
  ),
);
