/** The rows of the sketches' commands. */
import { countedKeys, oneKey } from '../../commands/table/key-specs.ts';
import type { FamilyRow } from '../family.ts';
import { Extent } from '../../commands/call/extent-kinds.ts';

type Rows = Readonly<Record<string, FamilyRow>>;

/**
 * Commands with up to so many arguments take about as long as a SET, if the sketch has a usual shape (weights.ts).
 * Those that may go through a whole sketch say `movesValue`.
 */
const quickArgc = 32;
const creates = { flags: ['write', 'denyoom', 'fast'], keys: 'RW insert', movesValue: true, isWeighed: true } as const;
const writes = { flags: ['write', 'denyoom'], keys: 'RW access update' } as const;
const adds = { ...writes, quickArgc, isWeighed: true } as const;
const removes = { flags: ['write', 'fast'], keys: 'RW access delete', movesValue: true, extent: Extent.all } as const;
const merges = {
  flags: ['write', 'denyoom', 'movablekeys'], keys: [...oneKey('RW access update'), ...countedKeys('RO access', 2)],
  extent: Extent.all,
} as const;
const looksUp = { flags: ['readonly', 'fast'], keys: 'RO access' } as const;
const probes = { ...looksUp, isWeighed: true } as const;
const dumps = { ...looksUp, movesValue: true, extent: Extent.all } as const;
const estimates = { flags: ['readonly'], keys: 'RO access' } as const;

export const bloomRows: Rows = {
  'bf.reserve': {
    ...creates, arity: -4, since: '1.0.0', summary: 'Creates an empty Bloom filter.',
    syntax: 'BF.RESERVE key error_rate capacity [EXPANSION expansion] [NONSCALING]', complexity: 'O(B) with B bytes',
  },
  'bf.add': {
    ...adds, arity: 3, since: '1.0.0', summary: 'Adds an item to a Bloom filter, which is created if there is none.',
    syntax: 'BF.ADD key item', complexity: 'O(H) with H hashes in all layers',
  },
  'bf.madd': {
    ...adds, arity: -3, since: '1.0.0', summary: 'Adds items to a Bloom filter, which is created if there is none.',
    syntax: 'BF.MADD key item [item ...]', complexity: 'O(N × H) with N items and H hashes in all layers',
  },
  'bf.insert': {
    ...adds, arity: -4, since: '1.0.0', summary: 'Adds items to a Bloom filter, which may be created with the given options.',
    syntax: 'BF.INSERT key [CAPACITY capacity] [ERROR error] [EXPANSION expansion] [NOCREATE] [NONSCALING] ITEMS item [item ...]',
    complexity: 'O(N × H) with N items and H hashes in all layers',
  },
  'bf.exists': {
    ...probes, arity: 3, since: '1.0.0', summary: 'Tells whether a Bloom filter may have an item.',
    syntax: 'BF.EXISTS key item', complexity: 'O(H) with H hashes in all layers',
  },
  'bf.mexists': {
    ...probes, arity: -3, since: '1.0.0', summary: 'Tells for each item whether a Bloom filter may have it.',
    syntax: 'BF.MEXISTS key item [item ...]', complexity: 'O(N × H) with N items and H hashes in all layers',
  },
  'bf.card': {
    ...looksUp, arity: 2, since: '2.4.4', summary: 'Returns how many items were added to a Bloom filter as new.',
    syntax: 'BF.CARD key',
  },
  'bf.info': {
    ...looksUp, quickArgc: 0, arity: -2, since: '1.0.0', summary: 'Returns the capacity, size and counts of a Bloom filter.',
    extent: Extent.all,
    syntax: 'BF.INFO key [CAPACITY | SIZE | FILTERS | ITEMS | EXPANSION]', complexity: 'O(L) with L layers',
  },
  'bf.debug': {
    ...looksUp, quickArgc: 0, arity: 2, since: '1.0.0', summary: 'Describes each layer of a Bloom filter.',
    extent: Extent.all,
    syntax: 'BF.DEBUG key', complexity: 'O(L) with L layers',
  },
  'bf.scandump': {
    ...dumps, arity: 3, since: '1.0.0', summary: 'Returns the next chunk of a Bloom filter.',
    syntax: 'BF.SCANDUMP key iterator', complexity: 'O(B) with B bytes',
  },
  'bf.loadchunk': {
    ...writes, arity: 4, since: '1.0.0', summary: 'Loads a chunk that BF.SCANDUMP has returned.',
    syntax: 'BF.LOADCHUNK key iterator data', complexity: 'O(B) with B bytes',
  },
};

export const cuckooRows: Rows = {
  'cf.reserve': {
    ...creates, arity: -3, since: '1.0.0', summary: 'Creates an empty Cuckoo filter.',
    syntax: 'CF.RESERVE key capacity [BUCKETSIZE bucketsize] [MAXITERATIONS maxiterations] [EXPANSION expansion]', complexity: 'O(B) with B bytes',
  },
  'cf.add': {
    ...adds, arity: 3, since: '1.0.0', summary: 'Adds an item to a Cuckoo filter, which is created if there is none.',
    syntax: 'CF.ADD key item', complexity: 'O(L) with L layers',
  },
  'cf.addnx': {
    ...adds, arity: 3, since: '1.0.0', summary: 'Adds an item to a Cuckoo filter unless that may have it.',
    syntax: 'CF.ADDNX key item', complexity: 'O(L) with L layers',
  },
  'cf.insert': {
    ...adds, arity: -4, since: '1.0.0', summary: 'Adds items to a Cuckoo filter, which may be created with the given capacity.',
    syntax: 'CF.INSERT key [CAPACITY capacity] [NOCREATE] ITEMS item [item ...]', complexity: 'O(N × L) with N items and L layers',
  },
  'cf.insertnx': {
    ...adds, arity: -4, since: '1.0.0', summary: 'Adds those items to a Cuckoo filter that it certainly lacks.',
    syntax: 'CF.INSERTNX key [CAPACITY capacity] [NOCREATE] ITEMS item [item ...]', complexity: 'O(N × L) with N items and L layers',
  },
  'cf.exists': {
    ...probes, arity: 3, since: '1.0.0', summary: 'Tells whether a Cuckoo filter may have an item.',
    syntax: 'CF.EXISTS key item', complexity: 'O(L) with L layers',
  },
  'cf.mexists': {
    ...probes, arity: -3, since: '1.0.0', summary: 'Tells for each item whether a Cuckoo filter may have it.',
    syntax: 'CF.MEXISTS key item [item ...]', complexity: 'O(N × L) with N items and L layers',
  },
  'cf.count': {
    ...probes, arity: 3, since: '1.0.0', summary: 'Estimates how often a Cuckoo filter has an item.',
    syntax: 'CF.COUNT key item', complexity: 'O(L) with L layers',
  },
  'cf.del': {
    ...removes, arity: 3, since: '1.0.0', summary: 'Removes an item from a Cuckoo filter once.',
    syntax: 'CF.DEL key item', complexity: 'O(L) with L layers, and O(B) with B bytes when it compacts the filter',
  },
  'cf.compact': {
    ...removes, arity: 2, since: '1.0.0', summary: 'Moves the items of a Cuckoo filter to older layers, and frees the empty ones.',
    syntax: 'CF.COMPACT key', complexity: 'O(B) with B bytes',
  },
  'cf.info': {
    ...looksUp, quickArgc: 0, arity: 2, since: '1.0.0', summary: 'Returns the size and counts of a Cuckoo filter.', extent: Extent.all,
    syntax: 'CF.INFO key', complexity: 'O(L) with L layers',
  },
  'cf.debug': {
    ...looksUp, arity: 2, since: '1.0.0', summary: 'Describes a Cuckoo filter in one line.',
    syntax: 'CF.DEBUG key',
  },
  'cf.scandump': {
    ...dumps, arity: 3, since: '1.0.0', summary: 'Returns the next chunk of a Cuckoo filter.',
    syntax: 'CF.SCANDUMP key iterator', complexity: 'O(B) with B bytes',
  },
  'cf.loadchunk': {
    ...writes, arity: 4, since: '1.0.0', summary: 'Loads a chunk that CF.SCANDUMP has returned.',
    syntax: 'CF.LOADCHUNK key iterator data', complexity: 'O(B) with B bytes',
  },
};

export const countMinRows: Rows = {
  'cms.initbydim': {
    ...creates, arity: -4, since: '2.0.0', summary: 'Creates a count-min sketch of a width and depth.',
    syntax: 'CMS.INITBYDIM key width depth [CELL_SIZE size]', complexity: 'O(B) with B bytes',
  },
  'cms.initbyprob': {
    ...creates, arity: -4, since: '2.0.0', summary: 'Creates a count-min sketch for an error, and the probability of a larger one.',
    syntax: 'CMS.INITBYPROB key error probability [CELL_SIZE size]', complexity: 'O(B) with B bytes',
  },
  'cms.incrby': {
    ...adds, arity: -4, since: '2.0.0', summary: 'Raises or lowers the counts of items in a count-min sketch.',
    syntax: 'CMS.INCRBY key item increment [item increment ...]', complexity: 'O(N × D) with N items and depth D',
  },
  'cms.query': {
    ...estimates, quickArgc, isWeighed: true, arity: -3, since: '2.0.0', summary: 'Estimates the counts of items in a count-min sketch.',
    syntax: 'CMS.QUERY key item [item ...]', complexity: 'O(N × D) with N items and depth D',
  },
  'cms.merge': {
    ...merges, arity: -4, since: '2.0.0', summary: 'Makes a count-min sketch the weighted sum of others.',
    syntax: 'CMS.MERGE destination numkeys source [source ...] [WEIGHTS weight [weight ...]]', complexity: 'O(N × B) with N sketches of B bytes',
  },
  'cms.info': {
    ...looksUp, arity: 2, since: '2.0.0', summary: 'Returns the width, depth and total of a count-min sketch.',
    syntax: 'CMS.INFO key',
  },
};

export const topKRows: Rows = {
  'topk.reserve': {
    ...creates, arity: -3, since: '2.0.0', summary: 'Creates a top-k sketch.',
    syntax: 'TOPK.RESERVE key topk [width depth decay]', complexity: 'O(B) with B bytes',
  },
  'topk.add': {
    ...writes, arity: -3, since: '2.0.0', summary: 'Counts items in a top-k sketch, and returns those that leave its list.',
    extent: Extent.all,
    syntax: 'TOPK.ADD key item [item ...]', complexity: 'O(N × (K + D)) with N items, K listed items and depth D',
  },
  'topk.incrby': {
    ...writes, arity: -4, since: '2.0.0', summary: 'Raises the counts of items in a top-k sketch, and returns those that leave its list.',
    extent: Extent.all, isWeighed: true,
    syntax: 'TOPK.INCRBY key item increment [item increment ...]', complexity: 'O(N × (K + D)) with N items, K listed items and depth D',
  },
  'topk.query': {
    ...estimates, arity: -3, since: '2.0.0', summary: 'Tells for each item whether a top-k sketch lists it.', extent: Extent.all,
    syntax: 'TOPK.QUERY key item [item ...]', complexity: 'O(N × K) with N items and K listed items',
  },
  'topk.count': {
    ...estimates, arity: -3, since: '2.0.0', summary: 'Estimates the counts of items in a top-k sketch.', extent: Extent.all,
    syntax: 'TOPK.COUNT key item [item ...]', complexity: 'O(N × (K + D)) with N items, K listed items and depth D',
  },
  'topk.list': {
    ...estimates, arity: -2, since: '2.0.0', summary: 'Returns the list of a top-k sketch, the highest count first.', extent: Extent.all,
    syntax: 'TOPK.LIST key [WITHCOUNT]', complexity: 'O(K × log(K)) with K listed items',
  },
  'topk.info': {
    ...looksUp, arity: 2, since: '2.0.0', summary: 'Returns the parameters of a top-k sketch.',
    syntax: 'TOPK.INFO key',
  },
};

export const tDigestRows: Rows = {
  'tdigest.create': {
    ...creates, arity: -2, since: '2.4.0', summary: 'Creates an empty t-digest.',
    syntax: 'TDIGEST.CREATE key [COMPRESSION compression]',
  },
  'tdigest.reset': {
    ...removes, arity: 2, since: '2.4.0', summary: 'Removes all observations from a t-digest.',
    syntax: 'TDIGEST.RESET key',
  },
  'tdigest.add': {
    ...adds, arity: -3, since: '2.4.0', summary: 'Adds observations to a t-digest.',
    syntax: 'TDIGEST.ADD key value [value ...]', complexity: 'O(N × log(C)) on average with N values and compression C',
  },
  'tdigest.merge': {
    ...merges, arity: -4, since: '2.4.0', summary: 'Merges t-digests into one.', isWeighed: true,
    syntax: 'TDIGEST.MERGE destination numkeys source [source ...] [COMPRESSION compression] [OVERRIDE]',
    complexity: 'O(N × C × log(C)) with N digests of compression C',
  },
  'tdigest.min': {
    ...looksUp, arity: 2, since: '2.4.0', summary: 'Returns the least observation of a t-digest.',
    syntax: 'TDIGEST.MIN key',
  },
  'tdigest.max': {
    ...looksUp, arity: 2, since: '2.4.0', summary: 'Returns the greatest observation of a t-digest.',
    syntax: 'TDIGEST.MAX key',
  },
  'tdigest.quantile': {
    ...estimates, arity: -3, since: '2.4.0', summary: 'Estimates the values below which fractions of the observations lie.',
    extent: Extent.all,
    syntax: 'TDIGEST.QUANTILE key quantile [quantile ...]', complexity: 'O(N × C) with N arguments and compression C',
  },
  'tdigest.cdf': {
    ...estimates, arity: -3, since: '2.4.0', summary: 'Estimates the fractions of the observations that lie below values.',
    extent: Extent.all,
    syntax: 'TDIGEST.CDF key value [value ...]', complexity: 'O(N × C) with N arguments and compression C',
  },
  'tdigest.rank': {
    ...estimates, arity: -3, since: '2.4.0', summary: 'Estimates the ranks of values, from the least observation.', extent: Extent.all,
    syntax: 'TDIGEST.RANK key value [value ...]', complexity: 'O(N × C) with N arguments and compression C',
  },
  'tdigest.revrank': {
    ...estimates, arity: -3, since: '2.4.0', summary: 'Estimates the ranks of values, from the greatest observation.', extent: Extent.all,
    syntax: 'TDIGEST.REVRANK key value [value ...]', complexity: 'O(N × C) with N arguments and compression C',
  },
  'tdigest.byrank': {
    ...estimates, arity: -3, since: '2.4.0', summary: 'Estimates the observations with ranks, from the least.', extent: Extent.all,
    syntax: 'TDIGEST.BYRANK key rank [rank ...]', complexity: 'O(N × C) with N arguments and compression C',
  },
  'tdigest.byrevrank': {
    ...estimates, arity: -3, since: '2.4.0', summary: 'Estimates the observations with ranks, from the greatest.', extent: Extent.all,
    syntax: 'TDIGEST.BYREVRANK key rank [rank ...]', complexity: 'O(N × C) with N arguments and compression C',
  },
  'tdigest.trimmed_mean': {
    ...estimates, arity: 4, since: '2.4.0', summary: 'Estimates the mean of the observations between two quantiles.', extent: Extent.all,
    syntax: 'TDIGEST.TRIMMED_MEAN key low_cut_quantile high_cut_quantile', complexity: 'O(C) with compression C',
  },
  'tdigest.info': {
    ...looksUp, arity: 2, since: '2.4.0', summary: 'Returns the compression and counts of a t-digest.',
    syntax: 'TDIGEST.INFO key',
  },
};
