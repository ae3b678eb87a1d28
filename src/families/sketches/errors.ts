/** The error texts of the sketches. As in Redis, many have no prefix. */
export const tooCostly = 'ERR too much work for one command with a sketch of this shape, use fewer or shorter items';

export const filter = {
  notFound: 'ERR not found',
  exists: 'ERR item exists',
  tooLarge: 'ERR Insufficient memory to create filter',
  unknownOption: 'Unknown argument received',
  capacity: 'Bad capacity',
} as const;

export const bloom = {
  reservedRate: 'ERR bad error rate',
  rateRange: 'ERR error rate must be in the range (0.000000, 1.000000)',
  reservedCapacity: 'ERR bad capacity',
  capacityRange: 'ERR capacity must be in the range [1, 1073741824]',
  noExpansion: 'ERR no expansion',
  reservedExpansion: 'ERR bad expansion',
  expansionRange: 'ERR expansion must be in the range [0, 32768]',
  cannotExpand: 'Nonscaling filters cannot expand',
  rate: 'Bad error rate',
  expansion: 'Bad expansion',
  full: 'ERR non scaling filter is full',
  cannotGrow: 'ERR problem inserting into filter',
  infoField: 'Invalid information value',
  dumpCursor: 'Second argument must be numeric',
  loadCursor: 'ERR Second argument must be numeric',
  badData: 'ERR received bad data',
  noLayer: 'ERR invalid offset - no link found',
  chunkTooLong: 'ERR invalid chunk - Too big for current filter',
} as const;

export const cuckoo = {
  reservedCapacity: 'Capacity must be in the range [2 * BUCKETSIZE, 1073741824]',
  insertedCapacity: 'Capacity must be in the range [cf-bucket-size * 2, 1073741824]',
  notInteger: (option: string): string => `Couldn't parse ${option}`,
  range: (option: string, min: number, max: number): string => `${option}: value must be in the range [${min}, ${max}]`,
  maxExpansions: 'Maximum expansions reached',
  full: 'Filter is full',
  cannotGrow: 'Memory allocation failure',
  notFoundToDelete: 'Not found',
  notFoundToCompact: 'Cuckoo filter was not found',
  position: 'Invalid position',
  header: 'Invalid header',
  chunk: "Couldn't load chunk!",
} as const;

export const countMin = {
  notFound: 'CMS: key does not exist',
  exists: 'CMS: key already exists',
  tooLarge: 'CMS: Insufficient memory to create the key',
  width: 'CMS: invalid width',
  depth: 'CMS: invalid depth',
  overestimation: 'CMS: invalid overestimation value',
  probability: 'CMS: invalid prob value',
  increment: 'CMS: Cannot parse number',
  underflow: 'CMS: INCRBY underflow',
  unknownArgument: 'CMS: unknown argument',
  cellSize: 'CMS: CELL_SIZE must be 1, 2, 4 or 8',
  otherCellSize: 'CMS: cell size is not equal',
  overflow: 'CMS: INCRBY overflow',
  keyCount: 'CMS: invalid numkeys',
  noKeys: 'CMS: Number of keys must be positive',
  keys: 'CMS: wrong number of keys',
  weights: 'CMS: wrong number of keys/weights',
  weight: 'CMS: invalid weight value',
  otherShape: 'CMS: width/depth is not equal',
  mergeOverflow: 'CMS: MERGE overflow',
} as const;

export const topK = {
  notFound: 'TopK: key does not exist',
  exists: 'TopK: key already exists',
  tooLarge: 'ERR Insufficient memory to create topk data structure',
  k: 'TopK: invalid k',
  width: 'TopK: invalid width',
  depth: 'TopK: invalid depth',
  decay: "TopK: invalid decay value. must be '<= 1' & '> 0'",
  increment: `TopK: increment must be an integer greater or equal to 0${' '.repeat(28)}and smaller or equal to 100,000`,
  withCount: 'WITHCOUNT keyword expected',
} as const;

export const tDigest = {
  notFound: 'ERR T-Digest: key does not exist',
  exists: 'ERR T-Digest: key already exists',
  tooLarge: 'ERR T-Digest: allocation failed',
  keyword: 'ERR T-Digest: wrong keyword',
  parsing: (what: string): string => `ERR T-Digest: error parsing ${what}`,
  notPositive: (what: string): string => `ERR T-Digest: ${what} needs to be a positive integer`,
  notFinite: 'ERR T-Digest: val parameter needs to be a finite number',
  overflow: 'ERR T-Digest: overflow detected',
  quantile: 'ERR T-Digest: quantile should be in [0,1]',
  rank: 'ERR T-Digest: rank needs to be non negative',
  cutRange: 'ERR T-Digest: low_cut_percentile and high_cut_percentile should be in [0,1]',
  cutOrder: 'ERR T-Digest: low_cut_percentile should be lower than high_cut_percentile',
} as const;
