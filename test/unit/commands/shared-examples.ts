/** An example of each read that shares its shard's lock. */
import { sized } from '../../support/long-run.ts';

/** More elements than any compact encoding takes. */
export const largeSize = sized(600, 3000);
export const ofAnyType = 'exists, expiretime, pexpiretime, pttl, ttl, touch, type';
const ofFields = (type: string, word: string) =>
  ['expiretime', 'pexpiretime', 'pttl', 'ttl'].map((name) => `${type}${name} ${word} 1 1`).join();
const ofSets = `scard, sismember 1, smembers, smismember 1 x, srandmember, srandmember 2, srandmember -5,
  srandmember ${largeSize - 100}, ${ofFields('s', 'MEMBERS')}`;
const ofHashes = `hexists 1, hget 1, hgetall, hkeys, hlen, hmget 1 x, hstrlen 1, hvals, hrandfield, hrandfield 2,
  hrandfield -5 WITHVALUES, hrandfield ${largeSize - 100}, ${ofFields('h', 'FIELDS')}`;

/** The commands that add element `#`, and the reads. The key is left out of both. */
export const values: Record<string, [string, string]> = {
  string: [
    'append #',
    'digest, get, getrange 1 5, mget x, strlen, substr 0 2, bitcount, bitfield_ro GET u8 0, bitpos 1, getbit 9',
  ],
  list: [
    'rpush element#',
    `lindex 1, lindex ${largeSize / 2}, llen, lpos element${(largeSize * 2) / 3}, lrange 0 -1,
      lrange ${largeSize / 2 + 200} ${largeSize / 2 + 210}`,
  ],
  'set of integers': ['sadd #', ofSets],
  set: ['sadd # member#', ofSets],
  'set with expiry': ['sadd #, sexpire 100 MEMBERS 1 #', ofSets],
  hash: ['hset # value', ofHashes],
  'hash with expiry': ['hset # value, hexpire 100 FIELDS 1 #', ofHashes],
  'sorted set': [
    'zadd # #',
    `zcard, zcount 1 900, zlexcount - +, zmscore 1 x, zrange 0 -1 WITHSCORES, zrange 1 900 BYSCORE LIMIT 1 5,
    zrangebylex - +, zrangebyscore 1 900, zrank 1, zrevrange 1 900, zrevrangebylex + -, zrevrangebyscore 900 1,
    zrevrank 1, zscore 1, geodist 1 2, geohash 1, geopos 1`,
  ],
  stream: ['xadd * field #', 'xlen'],
};
export const commandsOf = (list: string) => list.split(/,\s*/).map((line) => line.split(' ').toSpliced(1, 0, 'key'));
