/** The error replies of time series. Those without `ERR` have none in Redis either. */
const tsdb = (text: string): string => `ERR TSDB: ${text}`;

/** An argument or a state that a command does not accept. It is thrown before any change, and its text is the reply. */
export class Rejection {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

export function reject(text: string): never {
  throw new Rejection(text);
}

export const unparsable = (what: string): string => tsdb(`Couldn't parse ${what}`);
export const missingArguments = (option: string): string => tsdb(`${option} one or more arguments are missing`);

export const noKey = tsdb('the key does not exist');
export const keyExists = tsdb('key already exists');
export const notSeries = tsdb('the key is not a TSDB key');
export const wrongType = 'ERR WRONGTYPE Operation against a key holding the wrong kind of value';

export const negativeRetention = 'TSDB: Couldn\'t parse RETENTION';
export const chunkSizeRange = tsdb('CHUNK_SIZE value must be a multiple of 8 in the range [48 .. 1048576]');
export const unknownEncoding = tsdb('unknown ENCODING parameter');
export const unknownPolicy = tsdb('Unknown DUPLICATE_POLICY');
export const negativeIgnore = tsdb('IGNORE arguments cannot be negative');

export const invalidValue = tsdb('invalid value');
export const invalidIncrement = tsdb('invalid increase/decrease value');
export const invalidTimestamp = tsdb('invalid timestamp');
export const negativeTimestamp = tsdb('invalid timestamp, must be a nonnegative integer');
export const hugeTimestamp = tsdb('invalid timestamp, must be at most 9007199254740991');
export const beyondRetention = tsdb('Timestamp is older than retention');
export const duplicate = tsdb(
  'Error at upsert, update is not supported when DUPLICATE_POLICY is set to BLOCK mode, or either current or new value is NaN and ' +
  'DUPLICATE_POLICY is MAX/MIN/SUM');
export const incrementInPast = 'TSDB: timestamp must be equal to or higher than the maximum existing timestamp';
export const incrementOfNan = tsdb('cannot increment/decrement NaN value');
export const deletionBeyondRetention = tsdb(
  'When a series has compactions, deleting samples or compaction buckets beyond the series retention period is not possible');

export const wrongFrom = tsdb('wrong fromTimestamp');
export const wrongTo = tsdb('wrong toTimestamp');
export const wrongThirdArgument = tsdb('wrong 3rd argument');
export const missingCount = tsdb('COUNT argument is missing');
export const invalidCount = tsdb('Invalid COUNT value');
export const unknownAggregator = tsdb('Unknown aggregation type');
export const tooManyAggregators = tsdb('Too many aggregation types');
export const bucketNotPositive = tsdb('bucketDuration must be greater than zero');
export const misplacedEmpty = tsdb('EMPTY flag should be the 3rd or 5th flag after AGGREGATION flag');
export const misplacedBucketTimestamp = tsdb('BUCKETTIMESTAMP flag should be the 3rd or 4th flag after AGGREGATION flag');
export const unknownBucketTimestamp = tsdb('unknown BUCKETTIMESTAMP parameter');
export const unknownAlign = tsdb('unknown ALIGN parameter');
export const alignWithoutAggregation = tsdb('ALIGN parameter can only be used with AGGREGATION');
export const alignWithoutBound = (end: string): string => tsdb(`${end} alignment can only be used with explicit ${end} timestamp`);
export const tooManyBuckets = tsdb('EMPTY would return more than 500000 values of empty buckets, use a shorter range, longer buckets or COUNT');

export const invalidFilter = tsdb('failed parsing labels');
export const noMatcher = tsdb('please provide at least one matcher');
export const missingFilter = tsdb('missing FILTER argument');
export const missingFilters = tsdb('missing labels for filter argument');
export const bothLabelOptions = tsdb('cannot accept WITHLABELS and SELECT_LABELS together');
export const noSelectedLabels = tsdb('SELECT_LABELS should have at least 1 parameter');
export const groupBeforeFilter = tsdb('GROUPBY should always come after filter');
export const invalidReducer = tsdb('Invalid reducer type');
export const tooManyGroupTimes = tsdb('a group may have more than 5000000 timestamps, use a shorter range, AGGREGATION or COUNT');
export const needsPeers = tsdb(
  'queries by label are not allowed in a transaction or script in a cluster of several primaries',
);
export const partTooLarge = tsdb(
  'a node has too many samples for one query, use a shorter range, AGGREGATION or COUNT',
);
export const unfitPeer = (address: string): string =>
  tsdb(`the node at ${address} does not answer other nodes' queries by label`);
export const slotsMoved = 'TRYAGAIN Slots have moved during the query';
export const clusterDown = 'CLUSTERDOWN The cluster is down';
export const groupOfSeveralAggregators = tsdb('GROUPBY is not allowed when multiple aggregators are specified');

export const sameKeys = tsdb('the source key and destination key should be different');
export const oneAggregatorOnly = tsdb('CREATERULE requires exactly one aggregation type');
export const sourceIsDestination = tsdb('the source key already has a source rule');
export const destinationIsSource = tsdb('the destination key already has a dst rule');
export const destinationIsTaken = tsdb('the destination key already has a src rule');
export const noRule = tsdb('compaction rule does not exist');
export const linkedKeyMoving = 'TRYAGAIN TSDB: the other key of a compaction rule may be on another node while the slot moves';
export const linkedKeyNotLocked = 'TRYAGAIN TSDB: the other key of a compaction rule is on a shard that this command has not locked';
export const excludeEmptyWithGroups = tsdb('EXCLUDEEMPTY is not allowed with GROUPBY');
export const invalidKeyCount = tsdb('numkeys must be a positive integer');
export const aggregatorsPerKey = tsdb('the number of AGGREGATION arguments must be equal to numkeys');
export const tooManyJoinedValues = tsdb('the reply may have more than 5000000 values, use a shorter range, AGGREGATION or COUNT');
export const unknownLabelQuery = tsdb('unknown subtype, must be one of LABELS|VALUES');
export const emptyFilter = tsdb('FILTER given with no filter expressions');
export const invalidCursor = 'TSDB: invalid timestamp';
export const invalidMaxCount = 'TSDB: MAX_COUNT must be a positive integer';
export const invalidBlockTime = 'TSDB: BLOCK milliseconds must be a non-negative integer';
export const invalidMinCount = 'TSDB: BLOCK min_count must be a positive integer';
export const minAboveMaxCount = 'TSDB: BLOCK min_count must be <= MAX_COUNT';
export const mayNotBlock = 'TSDB: blocking TS.READ (with BLOCK) is not allowed inside MULTI, EVAL, or a deny-blocking context';
