/**
 * An example of every command that writes. A word such as `@list` or `@list2` stands for a key that only this example
 * uses, and that `fixtures` creates beforehand. A word such as `%dump` stands for a value that the test supplies.
 */

function lines(text: string): string[] {
  return text.trim().split(/\s*[;\n]\s*/);
}

/** The commands that create a key of each kind. `@` is the key. */
export const fixtures: Readonly<Record<string, readonly string[]>> = {
  new: [],
  string: ['SET @ 10 EX 9000'],
  blessed: lines('SET @ 1; BLESS SET @ NO-EVICT'),
  list: ['RPUSH @ 3 1 2'],
  set: lines('SADD @ a b c; SEXPIRE @ 9000 MEMBERS 1 c'),
  hash: lines('HSET @ a 1 b 2 c 3; HEXPIRE @ 9000 FIELDS 1 c'),
  zset: ['ZADD @ 1 a 2 b 3 c'],
  geo: ['GEOADD @ 1 1 a 1.1 1 b'],
  hll: ['PFADD @ a b'],
  stream: lines('XADD @ 1 a 1; XADD @ 2 a 2; XGROUP CREATE @ g 0; XREADGROUP GROUP g c COUNT 1 STREAMS @ >'),
  vectors: lines('VADD @ VALUES 2 1 0 a; VADD @ VALUES 2 0 1 b'),
  array: ['ARINSERT @ a b c'],
  paths: ['PHSET @ p FIELDS 2 a 1 b 2'],
  json: [`JSON.SET @ $ '{"n":2,"s":"a","b":true,"a":[1,2,3]}'`],
  bloom: ['BF.ADD @ a'],
  cuckoo: ['CF.ADD @ a'],
  cms: lines('CMS.INITBYDIM @ 10 2; CMS.INCRBY @ a 1'),
  topk: ['TOPK.RESERVE @ 3'],
  tdigest: lines('TDIGEST.CREATE @; TDIGEST.ADD @ 1 2'),
  series: ['TS.ADD @ 1 1'],
  /** A write to this series also changes a key that the command does not name. */
  source: lines('TS.CREATE @; TS.CREATE @:sum; TS.CREATERULE @ @:sum AGGREGATION sum 10; TS.MADD @ 1 1 @ 11 1'),
  suggestions: lines('FT.SUGADD @ a 1; FT.SUGADD @ b 1'),
};

/** These run in order, on a server or a cluster node, and can be repeated with other keys. */
export const examples: readonly string[] = lines(`
  APPEND @string x; DECR @string; DECRBY @string 2; DELEX @string IFEQ 10; DELIFEQ @string 10; GETDEL @string
  GETEX @string PERSIST; GETSET @string x; INCR @string; INCRBY @string 2; INCRBYFLOAT @string 0.5; INCREX @string
  MSET @string x @new y; MSETEX 2 @string x @new y EX 9000; MSETNX @new x @new2 y; PSETEX @string 9000000 x
  SET @string x; SETEX @string 9000 x; SETNX @new x; SETRANGE @string 1 x
  BITFIELD @string SET u8 0 1; BITOP NOT @string @string2; SETBIT @string 0 1

  BLMOVE @list @list2 LEFT RIGHT 0; BLMOVEM @list @list2 LEFT RIGHT 0; BLMPOP 0 2 @new @list LEFT; BLPOP @new @list 0
  BRPOP @list 0; BRPOPLPUSH @list @list2 0; LINSERT @list BEFORE 1 x; LMOVE @list @list2 LEFT RIGHT
  LMOVEM @list @list2 LEFT RIGHT; LMPOP 2 @new @list LEFT; LPOP @list; LPUSH @list x; LPUSHX @list x; LREM @list 0 1
  LSET @list 0 x; LTRIM @list 0 0; RPOP @list; RPOPLPUSH @list @list2; RPUSH @list x; RPUSHX @list x

  SADD @set x; SADDEX @set EX 9000 MEMBERS 1 x; SDIFFSTORE @set @set2 @set3; SEXPIRE @set 9000 MEMBERS 1 a
  SEXPIREAT @set 1 MEMBERS 1 a; SINTERSTORE @new @set @set2; SMOVE @set @new a; SPERSIST @set MEMBERS 1 c
  SPEXPIRE @set 9000000 MEMBERS 1 a; SPEXPIREAT @set 1 MEMBERS 1 a; SPOP @set; SREM @set a; SUNIONSTORE @new @set

  PFADD @hll x; PFCOUNT @hll; PFDEBUG TODENSE @hll; PFMERGE @new @hll

  COPY @list @string REPLACE; DEL @list @set; EXPIRE @list 9000; EXPIREAT @list 1; PERSIST @string
  PEXPIRE @list 9000000; PEXPIREAT @list 1; RENAME @list @set; RENAME @source @new; RENAMENX @list @new
  RESTORE @list 0 %dump REPLACE; RESTORE-ASKING @new 0 %dump; UNLINK @list @set
  SORT @list STORE @set; SORT @list STORE @new STORE @set; MIGRATE 127.0.0.1 %port @list 0 30000 REPLACE
  BLESS SET @string NO-EVICT; BLESS CLEAR @blessed NO-EVICT; DEBUG POPULATE 3 @new

  GEOADD @geo 2 2 x; GEORADIUS @geo 1 1 50 km STORE @zset; GEORADIUS @geo 1 1 50 km STORE @new STORE @zset
  GEORADIUSBYMEMBER @geo a 50 km STOREDIST @new STOREDIST @zset; GEOSEARCHSTORE @zset @geo FROMMEMBER a BYRADIUS 50 km

  HDEL @hash a; HEXPIRE @hash 9000 FIELDS 1 a; HEXPIREAT @hash 1 FIELDS 1 a; HGETDEL @hash FIELDS 1 a
  HGETEX @hash EX 9000 FIELDS 1 a; HINCRBY @hash a 1; HINCRBYFLOAT @hash a 0.5; HMSET @hash x 1
  HPERSIST @hash FIELDS 1 c; HPEXPIRE @hash 9000000 FIELDS 1 a; HPEXPIREAT @hash 1 FIELDS 1 a; HSET @hash x 1
  HSETEX @hash EX 9000 FIELDS 1 x 1; HSETNX @hash x 1; HIMPORT PREPARE fields x; HIMPORT SET @hash fields 1

  BZMOVE @zset @new MIN 0; BZMPOP 0 1 @zset MIN; BZPOPMAX @zset 0; BZPOPMIN @zset 0; ZADD @zset 4 x
  ZDIFFSTORE @new 1 @zset; ZINCRBY @zset 1 a; ZINTERSTORE @zset 2 @zset2 @zset3; ZMOVE @zset @new MIN
  ZMOVEMEMBER @zset @new MEMBERS 1 a; ZMPOP 1 @zset MIN; ZPOPMAX @zset; ZPOPMIN @zset; ZRANGESTORE @zset @zset2 0 0
  ZREM @zset a; ZREMRANGEBYLEX @zset - +; ZREMRANGEBYRANK @zset 0 0; ZREMRANGEBYSCORE @zset 1 2
  ZUNIONSTORE @zset 2 @zset2 @zset3

  XACK @stream g 1; XACKDEL @stream g IDS 1 1; XADD @stream * a 3; XAUTOCLAIM @stream g d 0 0
  XCFGSET @stream IDMP-MAXSIZE 5; XCLAIM @stream g d 0 1; XDEL @stream 1; XDELEX @stream IDS 1 1
  XIDMPRECORD @stream p i 1-0; XNACK @stream g FAIL IDS 1 1; XREADGROUP GROUP g c STREAMS @stream @stream2 > >
  XREADGROUP GROUP g streams STREAMS @stream >; XSETID @stream 9; XTRIM @stream MAXLEN 1
  XGROUP CREATE @new g 0 MKSTREAM; XGROUP CREATECONSUMER @stream g d; XGROUP DELCONSUMER @stream g c
  XGROUP DESTROY @stream g; XGROUP SETID @stream g 2

  PUBLISH channel x; SPUBLISH @new x; MULTI; INCR @string; LPOP @list; EXEC
  EVAL %script 1 @string; EVALSHA %sha 1 @string
  FUNCTION FLUSH; FUNCTION LOAD %library; FUNCTION DELETE app; FUNCTION RESTORE %functions; FCALL increment 1 @string

  VADD @vectors VALUES 2 1 1 x; VREM @vectors a; VSETATTR @vectors a {}
  ARDEL @array 0; ARDELRANGE @array 0 1; ARINSERT @array x; ARMSET @array 0 x; ARRING @array 2 x; ARSEEK @array 9
  ARSET @array 0 x; PHDEL @paths p a; PHMSET @paths q FIELDS 1 x 1; PHPATHDEL @paths p; PHSET @paths p FIELDS 1 x 1

  JSON.SET @json $.n 3; JSON.MSET @json $.n 3 @new $ 1; JSON.MERGE @json $.n 3; JSON.DEL @json $.n; JSON.FORGET @json
  JSON.CLEAR @json; JSON.TOGGLE @json $.b; JSON.NUMINCRBY @json $.n 2; JSON.NUMMULTBY @json $.n 2
  JSON.NUMPOWBY @json $.n 2; JSON.STRAPPEND @json $.s '"x"'; JSON.ARRAPPEND @json $.a 4; JSON.ARRINSERT @json $.a 0 4
  JSON.ARRPOP @json $.a; JSON.ARRTRIM @json $.a 0 0

  BF.RESERVE @new 0.1 10; BF.ADD @bloom x; BF.MADD @bloom x y; BF.INSERT @bloom ITEMS x; BF.LOADCHUNK @bloom 9 12345678
  CF.RESERVE @new 10; CF.ADD @cuckoo x; CF.ADDNX @cuckoo x; CF.INSERT @cuckoo ITEMS x; CF.INSERTNX @cuckoo ITEMS x
  CF.DEL @cuckoo a; CF.COMPACT @cuckoo; CF.LOADCHUNK @cuckoo 9 12345678
  CMS.INITBYDIM @new 10 2; CMS.INITBYPROB @new 0.1 0.1; CMS.INCRBY @cms x 1; CMS.MERGE @cms 2 @cms2 @cms3
  TOPK.RESERVE @new 3; TOPK.ADD @topk x; TOPK.INCRBY @topk x 2
  TDIGEST.CREATE @new; TDIGEST.RESET @tdigest; TDIGEST.ADD @tdigest 3; TDIGEST.MERGE @tdigest 1 @tdigest2

  TS.ADD @source 21 1; TS.ALTER @series LABELS a b; TS.CREATE @new; TS.CREATERULE @series @series2 AGGREGATION sum 10
  TS.DECRBY @source 1 TIMESTAMP 21; TS.DEL @source 0 5; TS.DELETERULE @source @source:sum
  TS.INCRBY @source 1 TIMESTAMP 21; TS.MADD @source 21 1 @series 2 1

  FT.SUGADD @suggestions x 1; FT.SUGDEL @suggestions a
  FT.CREATE i PREFIX 1 @hash SCHEMA a TAG; FT.ALTER i SCHEMA ADD b TAG; FT.DEL i @hash; FT.ALIASADD alias i
  FT.ALIASUPDATE alias i; FT.ALIASDEL alias; FT.SYNUPDATE i g a b; FT.DICTADD words a; FT.DICTDEL words a
  FT.DROPINDEX i DD; FT.CREATE i PREFIX 1 @hash SCHEMA a TAG; FT.DROP i
`);

/** These need several databases, or stand for commands of a primary, which would bypass a cluster's index versions. */
export const standaloneExamples: readonly string[] = lines(`
  MOVE @list 1; COPY @list @new DB 1; SWAPDB 0 1; SELECT 1; LPOP @list; MOVE @list 0; SWAPDB 1 0
  SELECT 5; FLUSHDB; SELECT 2; FLUSHDB; SET @new x; SWAPDB 2 3; FLUSHDB ASYNC; SWAPDB 1 4; SELECT 0

  _FT._CREATEIFNX i SCHEMA a TAG; _FT._ALTERIFNX i SCHEMA ADD b TAG; _FT._ALIASADDIFNX alias i
  _FT.ALIASUPDATE alias i; _FT._ALIASDELIFX alias; _FT.SYNUPDATE i g a b; _FT._DROPINDEXIFX i
  FT._CREATEIFNX i SCHEMA a TAG; FT._ALTERIFNX i SCHEMA ADD b TAG; FT._ALIASADDIFNX alias i; FT._ALIASDELIFX alias
  FT._DROPINDEXIFX i; _FT._RESTOREIFNX SCHEMA 24 %schema; _FT._DROPIFX hash; FT._RESTOREIFNX SCHEMA 24 %schema
  FT._DROPIFX hash; _FT.DICTADD words a; _FT.DICTDEL words a; _FT._SETVERSION '{"changes":{"1":1},"restored":[]}'
`);

/** The node owns slot 5, and not slot 16383. */
export const clusterExamples: readonly string[] = lines('CLUSTER FLUSHSLOT 5; TRIMSLOTS RANGES 1 16383 16383');

/** These remove the keys of all other examples. As in Redis, they end a slot migration. */
export const flushExamples: readonly string[] = lines('FLUSHALL; SET @new x; FLUSHALL ASYNC; FLUSHDB; SET @new x');
