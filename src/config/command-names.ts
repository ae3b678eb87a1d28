/**
 * The names of all commands of Redis 8 and Valkey 9, whether or not this server has them, and of its own. They are the names that rename-command
 * may use. The configuration is read before the program's own table of commands is loaded.
 */
import { families } from '../families/list.ts';

const coreNames = `
  acl activity append asking auth backup bgrewriteaof bgsave bitcount bitfield bitfield_ro bitop bitpos bitrangeintarray bless
  blmove blmovem blmpop blpop brpop brpoplpush bzmove bzmpop bzpopmax bzpopmin client cluster clusterscan command
  commandlog config copy dbsize debug decr decrby del delex delifeq digest discard dump echo eval eval_ro evalsha
  evalsha_ro exec exists expire expireat expiretime failover fcall fcall_ro flushall flushdb function geoadd geodist
  geohash geopos georadius georadius_ro georadiusbymember georadiusbymember_ro geosearch geosearchstore get getbit
  getdel getex getrange getset group hdel hello hexists hexpire hexpireat hexpiretime hget hgetall hgetdel hgetex himport
  hincrby hincrbyfloat hkeys hlen hmget hmset hotkeys hpersist hpexpire hpexpireat hpexpiretime hpttl hrandfield hscan
  hset hsetex hsetnx hstrlen httl hvals incr incrby incrbyfloat increx info keys lastsave latency lcs lindex linsert
  llen lmove lmovem lmpop lolwut lpop lpos lpush lpushx lrange lrem lset ltrim memory mget migrate module monitor move
  mset msetex msetnx multi object persist pexpire pexpireat pexpiretime pfadd pfcount pfdebug pfmerge pfselftest ping
  psetex psubscribe psync pttl publish pubsub punsubscribe quit randomkey readonly readwrite rename renamenx replconf
  replicaof reset restore restore-asking role rpop rpoplpush rpush rpushx sadd saddex save scan scard script sdiff
  sdiffcard sdiffstore select sentinel set setbit setex setnx setrange sexpire sexpireat sexpiretime shutdown sinter sintercard
  sinterstore sismember slaveof slowlog smembers smismember smove sort sort_ro spersist spexpire spexpireat
  spexpiretime spop spttl spublish srandmember srem sscan ssubscribe strlen sttl subscribe substr sunion sunioncard
  sunionstore sunsubscribe swapdb sync time touch trimslots ttl type unlink unsubscribe unwatch wait waitaof watch xack
  xackdel xadd xautoclaim xcfgset xclaim xdel xdelex xgroup xidmprecord xinfo xlen xnack xpending xrange xread
  xreadgroup xrevrange xsetid xtrim zadd zcard zcount zdiff zdiffstore zincrby zinter zintercard zinterstore zlexcount
  zmove zmovemember zmpop zmscore zpopmax zpopmin zrandmember zrange zrangebylex zrangebyscore zrangestore zrank zrem
  zremrangebylex zremrangebyrank zremrangebyscore zrevrange zrevrangebylex zrevrangebyscore zrevrank zscan zscore
  zunion zunionstore
`.trim().split(/\s+/);

export const commandNames: readonly string[] = [
  ...coreNames, ...families.flatMap(({ commands }) => commands.flatMap(({ rows }) => Object.keys(rows))),
].toSorted();
