/** The facts about time series. */
import { allKeys, countedKeys, oneKey } from '../../commands/table/key-specs.ts';
import type { Family, FamilyRow } from '../family.ts';

const settings = '[RETENTION retention] [ENCODING <COMPRESSED | UNCOMPRESSED>] [CHUNK_SIZE size] [DUPLICATE_POLICY policy]';
const ignoreAndLabels = '[IGNORE max-time-diff max-value-diff] [LABELS label value [label value ...]]';
const samples = '[LATEST] [FILTER_BY_TS timestamp [timestamp ...]] [FILTER_BY_VALUE min max]';
const buckets = '[COUNT count] [ALIGN align] [AGGREGATION aggregators bucket-duration [BUCKETTIMESTAMP position] [EMPTY]]';
const labels = '[WITHLABELS | SELECTED_LABELS label [label ...]]';
const argumentTypes = { 'retention': 'integer', 'bucket-duration': 'integer', 'min': 'double', 'max': 'double', 'max-value-diff': 'double' };
const write = { flags: ['write', 'denyoom'], keys: 'RW update', argumentTypes } as const;
const creates = { ...write, isWeighed: true } as const;
const adds = { ...write, linkedKeys: 'uses', quickArgc: 32, isWeighed: true } as const;
const read = { flags: ['readonly'], keys: 'RO access', argumentTypes, linkedKeys: 'uses' } as const;
const query = { flags: ['readonly'], place: 'every-shard', argumentTypes, spansNodes: true } as const;
const twoKeys = [...oneKey('RW update'), ...oneKey('RW update', 2)];

const increment = (name: string, summary: string): FamilyRow => ({
  ...adds, arity: -3, since: '1.0.0', summary, syntax: `${name} key value [TIMESTAMP timestamp] ${settings} ${ignoreAndLabels}`,
});
const range = (name: string, order: string): FamilyRow => ({
  isWeighed: true,
  ...read, arity: -4, since: '1.0.0', summary: `Returns the samples of a time series in a range, ${order} first.`,
  syntax: `${name} key from to ${samples} ${buckets}`, complexity: 'O(N) with N samples in the chunks of the range',
});
const ranges = (name: string, order: string): FamilyRow => ({
  ...query, arity: -4, readsAnyKey: true, since: '1.0.0', summary: `Returns a range of each time series whose labels match, ${order} first.`,
  syntax: `${name} from to ${samples} ${labels} ${buckets} [EXCLUDEEMPTY] FILTER filter [filter ...] [GROUPBY label REDUCE reducer]`,
  complexity: 'O(N) with N samples in the chunks of all ranges',
});

const joinedRanges = (name: string, order: string): FamilyRow => ({
  ...read, flags: ['readonly', 'movablekeys'], keys: countedKeys('RO access'), arity: -5, since: '8.10.0', summary: `Returns the ranges of several time series joined by time, ${order} first.`,
  syntax: `${name} numkeys key [key ...] from to ${samples} ${buckets.replace('aggregators', 'aggregators [aggregators ...]')}`,
  isWeighed: true,
  complexity: 'O(N) with N samples in the chunks of all ranges',
});

/** The places at which TS.READ may have BLOCK. */
const blockPlaces = [3, 5];

const rows: Record<string, FamilyRow> = {
  'ts.add': {
    ...adds, arity: -4, since: '1.0.0', summary: 'Adds a sample to a time series; creates the key if need be.',
    syntax: `TS.ADD key timestamp value ${settings} [ON_DUPLICATE policy] ${ignoreAndLabels}`,
  },
  'ts.alter': {
    ...creates, arity: -2, since: '1.0.0', summary: 'Changes the settings or labels of a time series.',
    syntax: `TS.ALTER key [RETENTION retention] [CHUNK_SIZE size] [DUPLICATE_POLICY policy] ${ignoreAndLabels}`,
  },
  'ts.create': { ...creates, arity: -2, since: '1.0.0', summary: 'Creates a time series.', syntax: `TS.CREATE key ${settings} ${ignoreAndLabels}` },
  'ts.createrule': {
    ...write, arity: -6, keys: twoKeys, linkedKeys: 'creates', since: '1.0.0', summary: 'Has the buckets of one time series aggregated into another.',
    syntax: 'TS.CREATERULE source destination AGGREGATION aggregator bucket-duration [align]',
  },
  'ts.decrby': increment('TS.DECRBY', 'Adds a sample whose value is that of the newest less a number.'),
  'ts.del': {
    arity: 4, flags: ['write'], keys: 'RW delete', linkedKeys: 'uses', since: '1.6.0', summary: 'Removes the samples of a time series in a range.',
    syntax: 'TS.DEL key from to', complexity: 'O(N) with N chunks in the range', isWeighed: true,
  },
  'ts.deleterule': {
    arity: 3, flags: ['write'], keys: twoKeys, since: '1.0.0', summary: 'Removes a compaction rule.', syntax: 'TS.DELETERULE source destination',
  },
  'ts.get': { ...read, arity: -2, quickArgc: 2, since: '1.0.0', summary: 'Returns the newest sample of a time series.', syntax: 'TS.GET key [LATEST]' },
  'ts.incrby': increment('TS.INCRBY', 'Adds a sample whose value is that of the newest plus a number.'),
  'ts.info': {
    ...read, arity: -2, since: '1.0.0', summary: 'Returns the settings, labels, rules and size of a time series.', syntax: 'TS.INFO key [DEBUG]',
    complexity: 'O(N) with N chunks', isWeighed: true,
  },
  'ts.madd': {
    ...adds, arity: -4, keys: allKeys('RW update', 3), since: '1.0.0', summary: 'Adds samples to time series that exist.',
    syntax: 'TS.MADD key timestamp value [key timestamp value ...]', complexity: 'O(N) with N samples',
  },
  'ts.mget': {
    ...query, arity: -3, readsAnyKey: true, since: '1.0.0', summary: 'Returns the newest sample of each time series whose labels match.',
    syntax: `TS.MGET [LATEST] ${labels} FILTER filter [filter ...]`, complexity: 'O(N) with N series that match the most selective filter',
  },
  'ts.mrange': ranges('TS.MRANGE', 'oldest'),
  'ts.mrevrange': ranges('TS.MREVRANGE', 'newest'),
  'ts.nrange': joinedRanges('TS.NRANGE', 'oldest'),
  'ts.nrevrange': joinedRanges('TS.NREVRANGE', 'newest'),
  'ts.queryindex': {
    ...query, arity: -2, since: '1.0.0', summary: 'Returns the keys of the time series whose labels match.', syntax: 'TS.QUERYINDEX filter [filter ...]',
    complexity: 'O(N) with N series that match the most selective filter',
  },
  'ts.querylabels': {
    ...query, arity: -2, readsAnyKey: true, since: '8.10.0', summary: 'Returns the names of labels, or the values of one.',
    syntax: 'TS.QUERYLABELS <LABELS | VALUES label> [FILTER filter [filter ...]]', complexity: 'O(N) with N series that match the most selective filter',
  },
  'ts.range': range('TS.RANGE', 'oldest'),
  'ts.read': {
    arity: -3, flags: ['readonly'], keys: 'RO access', since: '8.10.0', summary: 'Returns the samples of a time series from a time on, and may wait for them.',
    syntax: 'TS.READ key timestamp [BLOCK milliseconds min-count] [MAX_COUNT max-count]', complexity: 'O(N) with N samples',
    isWeighed: true,
    mayWait: (request) => blockPlaces.some((at) => at < request.argc && request.text(at).toLowerCase() === 'block'),
    afterTimeout: (words) => words.toSpliced(blockPlaces.find((at) => words[at]?.toLowerCase() === 'block')!, 3),
  },
  'ts.revrange': range('TS.REVRANGE', 'newest'),
  '_ts.peer': {
    ...query, flags: ['admin', 'noscript', 'no_multi'], arity: -5, readsAnyKey: true, showsData: true, databases: 'all',
    since: '8.8.0',
    summary: 'Answers another node of the cluster about time series. For nodes only.',
    syntax: '_TS.PEER argument [argument ...] command database slots', complexity: 'As of the command',
  },
};

/** RDB files number the aggregators from 1, in this order. */
export const aggregators = [
  'min', 'max', 'sum', 'avg', 'count', 'first', 'last', 'range', 'std.p', 'std.s', 'var.p', 'var.s', 'twa', 'countnan', 'countall',
] as const;
export type Aggregator = (typeof aggregators)[number];
/** RDB files number the policies from 1, in this order. */
export const duplicatePolicies = ['block', 'last', 'first', 'min', 'max', 'sum'] as const;
export const chunkBytesMin = 48;
export const chunkBytesMax = 2 ** 20;

export const compactionPolicy = 'ts-compaction-policy';
const policyRulesMax = 1000;
/** The milliseconds of the units in a compaction policy, the largest first. */
const units = new Map([['d', 86_400_000], ['h', 3_600_000], ['M', 60_000], ['s', 1000], ['m', 1]]);

interface PolicyRule {
  readonly aggregator: Aggregator;
  readonly duration: number;
  readonly retention: number;
  readonly alignment: number;
}

/** Reads rules such as `avg:1M:7d;max:1d:0:6h`. Throws SyntaxError. */
export function parseCompactionPolicy(text: string): PolicyRule[] {
  const rules = text.split(';').filter((rule) => rule !== '');
  if (rules.length > policyRulesMax) throw new SyntaxError(`a compaction policy has at most ${policyRulesMax} rules`);
  return rules.map((rule) => {
    const refuse = (reason: string): never => { throw new SyntaxError(`invalid compaction rule '${rule.slice(0, 128)}': ${reason}`); };
    const [name, ...times] = rule.split(':').filter((part) => part !== '');
    if (times.length < 2 || times.length > 3) refuse('it has to be aggregator:bucket:retention[:alignment]');
    const aggregator = aggregators.find((own) => own === name!.toLowerCase()) ?? refuse('unknown aggregator');
    const [duration, retention, alignment = 0] = times.map((time) => {
      const [, count, unit = 'm'] = /^(\d+)([dhMsm])$/.exec(time) ?? /^(0+)$/.exec(time) ??
        refuse('a time is a whole number with the unit m (milliseconds), s, M (minutes), h or d');
      return Math.min(Number(count) * units.get(unit)!, Number.MAX_SAFE_INTEGER);
    });
    return duration === 0 ? refuse('the bucket must be longer than 0') : { aggregator, duration: duration!, retention: retention!, alignment };
  });
}

/** Writes a time in the largest unit that divides it, as Redis does. */
function timeText(ms: number): string {
  const [unit, size] = [...units].find(([, each]) => ms % each === 0)!;
  return `${ms / size}${unit}`;
}

function normalizeCompactionPolicy(text: string): string {
  return parseCompactionPolicy(text).map(({ aggregator, duration, retention, alignment }) =>
    [aggregator, ...[duration, retention, ...(alignment === 0 ? [] : [alignment])].map(timeText)].join(':')).join(';');
}

export const timeSeries: Family = {
  name: 'time-series',
  module: { name: 'timeseries', version: 81_000, files: ['redistimeseries'] },
  types: [{ name: 'TSDB-TYPE', versions: { written: 9, oldest: 2, newest: 9 } }],
  commands: [{ aclCategory: 'timeseries', group: 'timeseries', rows }],
  events: {
    letter: 'd',
    names: [
      'ts.create', 'ts.alter', 'ts.add', 'ts.incrby', 'ts.decrby', 'ts.del', 'ts.add:dest', 'ts.createrule:src', 'ts.createrule:dest',
      'ts.deleterule:src', 'ts.deleterule:dest',
    ],
  },
  directives: [
    { name: 'ts-retention-policy', kind: 'integer', usual: 0, min: 0, max: Number.MAX_SAFE_INTEGER },
    { name: 'ts-chunk-size-bytes', kind: 'integer', usual: 4096, min: chunkBytesMin, max: chunkBytesMax, onlyTunes: true },
    { name: 'ts-duplicate-policy', kind: 'choice', usual: 'block', choices: duplicatePolicies },
    { name: 'ts-encoding', kind: 'choice', usual: 'compressed', choices: ['compressed', 'uncompressed'], onlyTunes: true },
    { name: 'ts-ignore-max-time-diff', kind: 'integer', usual: 0, min: 0, max: Number.MAX_SAFE_INTEGER },
    { name: 'ts-ignore-max-val-diff', kind: 'real', usual: 0, min: 0, max: Number.MAX_VALUE },
    {
      name: compactionPolicy, kind: 'text', domain: 'aggregator:bucket:retention[:alignment], with ; between rules', normalize: normalizeCompactionPolicy,
      linksKeys: true,
    },
  ],
};
