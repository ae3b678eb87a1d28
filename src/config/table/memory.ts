/** The options for memory: the limit, eviction, expiry, freeing, and the sizes at which values leave their compact form. */
import { evictionPolicies } from '../../base/eviction-policy.ts';
import { databaseLimits } from '../database-limits.ts';
import {
  int32Max, int32Min, int64Max, integer, memory, memoryOrPercent, oneOf, text, uint64Max, yesNo,
} from '../kinds.ts';
import { atStart, foreign, refuses } from './traits.ts';

const [noEviction, ...evictions] = evictionPolicies.map(({ name }) => name);

const harmless = { isHarmless: true } as const;
const freeing = { ...foreign('large values are always freed in steps'), idle: true };
const templates = foreign('hashes do not share the names of their fields');
const arrayLayout = foreign('arrays have a layout of their own');

export const memoryOptions = {
  databases: integer(16, 1, int32Max, atStart),
  maxmemory: memory(0, 0, uint64Max),
  'maxmemory-policy': oneOf(noEviction!, [...evictions, noEviction!]),
  'database-maxmemory': databaseLimits(),
  'cold-directory': text('', atStart),
  'maxmemory-cold': memory(0, 0, uint64Max),
  'value-compression': yesNo(true),
  'value-compression-idle': integer(300, 0, 30 * 86_400),
  'value-compression-dictionary': yesNo(true),
  'maxmemory-scripts': memoryOrPercent(foreign('the scripts of EVAL are limited by their number')),
  'maxmemory-samples': integer(5, 1, int32Max, harmless),
  'maxmemory-eviction-tenacity': integer(10, 0, 100),
  'lfu-log-factor': integer(10, 0, int32Max, harmless),
  'lfu-decay-time': integer(1, 0, int32Max, harmless),
  'active-expire-effort': integer(1, 1, 10, harmless),
  'lazyexpire-nested-arbitrary-keys': yesNo(true, {
    hidden: true, ...foreign('the deletion of an expired key is replicated by itself'),
  }),
  'import-mode': yesNo(false, refuses('import mode', false, 'keys expire while data is imported; set it to no')),

  'lazyfree-lazy-eviction': yesNo(false, freeing),
  'lazyfree-lazy-expire': yesNo(false, freeing),
  'lazyfree-lazy-server-del': yesNo(false, freeing),
  'lazyfree-lazy-user-del': yesNo(false, freeing),
  'lazyfree-lazy-user-flush': yesNo(false, harmless),
  activerehashing: yesNo(true, foreign('tables grow a bucket at a time')),
  activedefrag: yesNo(true, harmless),
  'active-defrag-cycle-min': integer(1, 1, 99, harmless),
  'active-defrag-cycle-max': integer(25, 1, 99, harmless),
  'active-defrag-cycle-us': integer(500, 0, 100_000, harmless),
  'active-defrag-threshold-lower': integer(10, 0, 1000, harmless),
  'active-defrag-threshold-upper': integer(100, 0, 1000, harmless),
  'active-defrag-ignore-bytes': memory(2 ** 20, 1, int64Max, harmless),
  'active-defrag-max-scan-fields': integer(1000, 1, int64Max, foreign('every collection is compacted in steps')),
  'jemalloc-bg-thread': yesNo(true, foreign('the arena gives memory back by itself')),

  'hash-max-listpack-entries': integer(512, 0, int64Max, { aliases: ['hash-max-ziplist-entries'] }),
  'hash-max-listpack-value': memory(64, 0, int64Max, { aliases: ['hash-max-ziplist-value'] }),
  'hash-min-template-entries': integer(0, 0, int64Max, templates),
  'hash-max-template-entries': integer(0, 0, int64Max, templates),
  'hash-rdb-load-min-template-entries': integer(0, 0, int64Max, templates),
  'hash-rdb-load-max-template-entries': integer(0, 0, int64Max, templates),
  'hash-rdb-load-template-disassembly-threshold': integer(0, 0, int64Max, templates),
  'bitmap-default-roaring': yesNo(false, foreign('bitmaps are always strings')),
  'list-max-listpack-size': integer(-2, int32Min, int32Max, { aliases: ['list-max-ziplist-size'] }),
  'list-compress-depth': integer(0, 0, int32Max),
  'set-max-intset-entries': integer(512, 0, int64Max),
  'set-max-listpack-entries': integer(128, 0, int64Max),
  'set-max-listpack-value': integer(64, 0, int64Max),
  'zset-max-listpack-entries': integer(128, 0, int64Max, { aliases: ['zset-max-ziplist-entries'] }),
  'zset-max-listpack-value': memory(64, 0, int64Max, { aliases: ['zset-max-ziplist-value'] }),
  'stream-node-max-bytes': memory(4096, 0, int64Max),
  'stream-node-max-entries': integer(100, 0, int64Max),
  'stream-idmp-duration': integer(100, 1, 86_400),
  'stream-idmp-maxsize': integer(100, 1, 10_000),
  'hll-sparse-max-bytes': memory(3000, 0, int64Max),
  'array-slice-size': integer(4096, 0, int64Max, arrayLayout),
  'array-sparse-kmin': integer(5, 0, int64Max, arrayLayout),
  'array-sparse-kmax': integer(10, 0, int64Max, arrayLayout),
  'vset-force-single-threaded-execution': yesNo(false, foreign('a search is executed by the thread that has the shard')),
};
