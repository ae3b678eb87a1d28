/** Memory: the limits of the data, of each database and of the host, eviction and swapping, and growth. */
import { patternText } from '../../base/name-text.ts';
import { fullnessOf, isLimitedByProcess } from '../fullness.ts';
import { type Fields, pairsOf, rowsNamed } from '../info-fields.ts';
import { commandUses, largest, ratio, senderText, topWriterText } from '../shares.ts';
import { sum, type Watch } from '../watch.ts';
import { bytesText, countText, durationText, percentText, sentences } from '../wording.ts';
import { keyCount, persistentCount } from './keys.ts';
import { burden, type Measurement, megabyte, type Resource } from './resource.ts';

const fullShare = 0.9;
const shardBytesMax = 16 * 1024 * megabyte;
/** Growth that matters: four million keys or nearly a gigabyte a day, and 1% of the data in an hour. */
const [keysPerSecondMin, bytesPerSecondMin, hourlyShareMin] = [50, 10_000, 0.01];
const hourSeconds = 3600;
const weekSeconds = 7 * 24 * hourSeconds;
/** A volatile policy frees next to nothing if a smaller share of the keys has an expiry. */
const volatileShareMin = 0.01;
const goodHitRate = 0.8;
const largeKeyBytes = 64 * megabyte;
/** So many keys are scanned in a fraction of a second. */
const quickSurveyKeys = 1e6;

export const memory: Resource = {
  name: 'memory',
  utilization: [data, unevictable, databases, fullestShard, resident, fragmentation],
  saturation: [eviction, swapping],
  errors: [(watch) => ({ text: `${watch.increase(['errorstat_OOM', 'count'])} OOM errors` })],
  trend: [growth, timeToLimit, scriptCache],
  largestShare: heaviestText,
  explains: ['out-of-memory', 'memory-nearly-full'],
};

/** Whether a scan of all keys is worth its cost. */
export function needsSurvey(watch: Watch): boolean {
  if (!watch.canReadKeys) return false;
  const isFull = fullnessOf(watch.info) >= fullShare;
  if (isGrowing(watch) || (isFull && !makesRoom(watch))) return true;
  return watch.now(keyCount) <= quickSurveyKeys && (isFull || watch.now('used_memory') >= largeKeyBytes);
}

/** A replica only repeats its primary, and a cache makes room for new keys. */
export function isGrowing(watch: Watch): boolean {
  if (watch.info.get('role') !== 'master' || watch.before.get('loading') === '1' || makesRoom(watch)) return false;
  const bytesMin = Math.max(bytesPerSecondMin, (hourlyShareMin * watch.now('used_memory')) / hourSeconds);
  return watch.trend(unboundedCount) >= keysPerSecondMin || watch.trend(unboundedBytes) >= bytesMin;
}

function unboundedCount(info: Fields): number {
  return persistentCount(new Map([...info].filter(([name]) => !isCacheRow(info, name.replace(/^db/, 'database_')))));
}

function unboundedBytes(info: Fields): number {
  const caches = [...info].filter(([name]) => isCacheRow(info, name));
  return Number(info.get('used_memory')) - sum(caches.map(([, row]) => Number(pairsOf(row).get('used_bytes'))));
}

/** Whether a field describes a database that evicts any key at a limit of its own. */
function isCacheRow(info: Fields, name: string): boolean {
  return name.startsWith('database_') && /\bmax_bytes=[1-9].*\bpolicy=allkeys/.test(info.get(name) ?? '');
}

/** Returns `maxmemory`, or 0 if the host's memory runs out first. */
function reachableMaxBytes(watch: Watch): number {
  return watch.now('maxmemory') < (hostBytesOf(watch) || Infinity) ? watch.now('maxmemory') : 0;
}

/** `rows` selects databases in INFO keyspace. */
function findsNothingToEvict({ info }: Watch, policy: string | undefined, rows: RegExp): boolean {
  const total = (part: string): number => sum(rowsNamed(info, rows).map((row) => Number(row.get(part))));
  return policy?.startsWith('volatile') === true && total('expires') < volatileShareMin * total('keys');
}

function makesRoom(watch: Watch): boolean {
  return reachableMaxBytes(watch) > 0 && watch.info.get('maxmemory_policy')?.startsWith('allkeys') === true;
}

function heaviestText({ survey }: Watch): string {
  const top = survey?.heaviest;
  return sentences(
    top && `${patternText(top.pattern)} takes ${bytesText(top.bytes)} in ${countText(top.keyCount, 'key')}.`,
  );
}

/** Health reports a node that is full or nearly so (node-problems.ts). */
function data(watch: Watch): Measurement {
  const [usedBytes, maxBytes] = [watch.now('used_memory'), watch.now('maxmemory')];
  const top = watch.survey?.heaviest;
  return {
    text: `the data takes ${bytesText(usedBytes)}${maxBytes > 0 ? ` of ${bytesText(maxBytes)}` : ' (no maxmemory)'}`,
    finding: top?.keyCount === 1 &&
      top.bytes >= Math.max(largeKeyBytes, usedBytes / 2) && {
        code: 'large-key',
        level: 'advice',
        summary: `the key ${patternText(top.pattern)} takes most of the memory`,
        remedy: 'Trim or split it. Reading it whole or moving it blocks its shard. Delete it with UNLINK.',
      },
  };
}

/** Health does not read the keyspace, and so trusts any policy to make room. */
function unevictable(watch: Watch): Measurement | [] {
  const [policy, share] = [watch.info.get('maxmemory_policy'), fullnessOf(watch.info)];
  if (share < fullShare || !findsNothingToEvict(watch, policy, /^db\d+$/)) return [];
  return {
    text: `memory is ${percentText(share)} full, and hardly any key has an expiry`,
    finding: {
      code: 'memory-nearly-full',
      level: 'advice',
      summary: `${policy} finds too few keys to evict`,
      remedy: 'Writes get OOM at the limit. Raise maxmemory, give keys an expiry, or choose an allkeys policy.',
    },
  };
}

function databases(watch: Watch): Measurement[] {
  return watch.fields(/^database_\d+$/).flatMap((field) => {
    const [usedBytes, maxBytes] = [watch.now([field, 'used_bytes']), watch.now([field, 'max_bytes'])];
    if (maxBytes === 0) return [];
    const name = field.replace('_', ' ');
    const policy = pairsOf(watch.info.get(field)!).get('policy');
    const keyspaceRow = new RegExp(`^${field.replace('database_', 'db')}$`);
    const refuses = policy === 'noeviction' || findsNothingToEvict(watch, policy, keyspaceRow);
    return {
      text: `${name} takes ${bytesText(usedBytes)} of ${bytesText(maxBytes)}`,
      finding: refuses &&
        usedBytes >= fullShare * maxBytes && {
          code: 'database-full',
          level: usedBytes >= maxBytes ? 'error' : 'advice',
          summary: `${name} is ${usedBytes >= maxBytes ? 'full' : 'nearly full'}`,
          cause: '',
          remedy: 'Writes get OOM at its limit. Raise database-maxmemory, or delete keys.',
        },
    };
  });
}

function fullestShard({ info }: Watch): Measurement | [] {
  const bytes = Math.max(...rowsNamed(info, /^shard\d+$/).map((row) => Number(row.get('used_bytes') ?? 0)));
  if (bytes < fullShare * shardBytesMax) return [];
  return {
    text: `a shard holds ${bytesText(bytes)} of at most ${bytesText(shardBytesMax)}`,
    finding: {
      code: 'shard-full',
      level: 'warning',
      summary: 'a shard is nearly full',
      remedy: 'Restart with more shards, or spread the keys over more hash tags.',
    },
  };
}

function resident(watch: Watch): Measurement {
  const bytes = watch.now('used_memory_rss');
  const hostBytes = Math.min(hostBytesOf(watch), watch.now('maxmemory_process') || Infinity);
  const roomBytes = watch.now('maxmemory_room');
  const isRoomFull = isLimitedByProcess(watch.info) && fullnessOf(watch.info) >= fullShare;
  return {
    text: `the process takes ${bytesText(bytes)} of ${bytesText(hostBytes)}`,
    finding: (roomBytes > 0 ? isRoomFull : ratio(bytes, hostBytes) >= fullShare) && {
      code: 'host-memory-full',
      level: 'warning',
      summary: 'the process is near its memory limit',
      remedy: 'Keys are evicted or writes refused at this limit. Add memory, or raise maxmemory-process.',
    },
  };
}

function hostBytesOf(watch: Watch): number {
  return watch.last.host?.memoryBytes ?? watch.now('total_system_memory');
}

function fragmentation(watch: Watch): Measurement {
  const bytes = Math.min(...watch.series('allocator_frag_bytes'));
  // Each shard keeps some megabytes in reserve.
  const usualBytes = (64 + 4 * watch.fields(/^shard\d+$/).length) * megabyte;
  return {
    text: `${bytesText(bytes)} are reserved but unused`,
    finding: bytes >= Math.max(usualBytes, watch.now('used_memory') / 2) && {
      code: 'fragmented',
      level: watch.mean('active_defrag_running') > 0 ? 'note' : 'advice',
      summary: 'memory is fragmented',
      cause: '',
      remedy: 'With activedefrag yes it is compacted, beyond active-defrag-ignore-bytes.',
    },
  };
}

/** Eviction is harmless only in a cache that serves well: its policy evicts any key, and its reads hit. */
function eviction(watch: Watch): Measurement {
  const [count, hits] = [watch.increase('evicted_keys'), watch.increase('keyspace_hits')];
  const reads = hits + watch.increase('keyspace_misses');
  const lifeSeconds = (watch.now(keyCount) * watch.seconds) / count;
  const database = largest(watch.fields(/^database_\d+$/), (field) => watch.increase([field, 'evictions']));
  const policy = database && pairsOf(watch.info.get(database)!).get('policy');
  const isCache = policy?.startsWith('allkeys') ?? makesRoom(watch);
  const isHarmless = isCache && hits >= Math.max(goodHitRate * reads, 2 * count) && !watch.isSlow;
  return {
    text: `${countText(count, 'key')} ${count === 1 ? 'was' : 'were'} evicted`,
    finding: count > 0 && {
      code: 'evicting',
      level: isHarmless ? 'note' : burden(watch),
      summary: 'keys are evicted for lack of memory',
      cause: sentences(
        database && `Most were in ${database.replace('_', ' ')}.`,
        `At this rate a key lasts ${durationText(lifeSeconds)}.`,
        reads > 0 && `The hit rate is ${percentText(hits / reads)}.`,
        heaviestText(watch),
        topWriterText(watch),
      ),
      remedy: 'Unless this is a cache with a good hit rate, raise maxmemory or database-maxmemory, or store less.',
    },
  };
}

function swapping(watch: Watch): Measurement | [] {
  const bytes = watch.last.host?.swappedBytes;
  if (bytes === undefined) return [];
  const faults = watch.perSecond((_, { host }) => host?.majorFaults ?? NaN);
  return {
    text: `${bytesText(bytes)} are swapped out`,
    finding: bytes > 0 &&
      faults >= 10 && {
        code: 'swapping',
        level: 'slow',
        summary: 'the process is swapping',
        cause: `It waits for ${faults} pages a second.`,
        remedy: 'Lower maxmemory, add memory, or turn swap off.',
      },
  };
}

function growth(watch: Watch): Measurement {
  const [bytes, keys] = [watch.trend('used_memory'), watch.trend(unboundedCount)];
  const { growing, persistentPerSecond } = watch.survey ?? {};
  const gainsKeys = keys >= keysPerSecondMin;
  // Without a survey, growth may be that of keys that expire.
  const isUnbounded = gainsKeys || (persistentPerSecond ?? 0) >= Math.max(bytesPerSecondMin, bytes / 4);
  // A database gains keys too, but neither doubles in an hour nor fills the memory in a week.
  const isModest = bytes > 0 && bytes * hourSeconds < watch.now('used_memory') && secondsToLimit(watch) > weekSeconds;
  return {
    text: bytes === 0 ? 'the size of the data has no steady trend' : `the data grows by ${bytesText(bytes)} a second`,
    finding: isGrowing(watch) &&
      isUnbounded && {
        code: growing?.keyCount === 1 ? 'growing-key' : 'growing-prefix',
        level: isModest && gainsKeys && growing?.keyCount !== 1 ? 'note' : 'advice',
        summary:
          growing === undefined
            ? 'data without expiry piles up'
            : `${patternText(growing.pattern)} grows without expiry`,
        cause: sentences(
          gainsKeys && `${Math.round(keys)} keys without expiry are added each second.`,
          growing && `${patternText(growing.pattern)} takes ${bytesText(growing.bytes)} so far.`,
        ),
        remedy:
          gainsKeys && growing?.keyCount !== 1
            ? 'Write keys with an expiry unless they are meant to stay. tessera keys --expire adds one later.'
            : 'If it is a queue or a stream, see whether its consumers keep up and acknowledge. Otherwise trim it.',
      },
  };
}

function secondsToLimit(watch: Watch): number {
  const maxBytes = reachableMaxBytes(watch);
  const freeBytes =
    maxBytes > 0 ? maxBytes - watch.now('used_memory') : hostBytesOf(watch) - watch.now('used_memory_rss');
  return freeBytes / watch.trend('used_memory');
}

function timeToLimit(watch: Watch): Measurement | [] {
  if (!isGrowing(watch) || watch.info.has('cold_keys')) return [];
  const [maxBytes, seconds] = [reachableMaxBytes(watch), secondsToLimit(watch)];
  if (!(seconds > 0 && seconds < 24 * hourSeconds)) return [];
  // Keys with an expiry stop piling up after one lifetime, and a volatile policy evicts them.
  const ttlSeconds = Math.max(...watch.fields(/^db\d+$/).map((db) => watch.now([db, 'avg_ttl']) / 1000));
  const areVolatile = (watch.survey?.persistentPerSecond ?? 0) < watch.trend('used_memory') / 2;
  const evicts = maxBytes > 0 && watch.info.get('maxmemory_policy') !== 'noeviction';
  const levelsOff = areVolatile && (evicts || (ttlSeconds > 0 && ttlSeconds < seconds));
  return {
    text: `at this rate ${maxBytes > 0 ? 'maxmemory' : "the host's limit"} is reached in ${durationText(seconds)}`,
    finding: !levelsOff && {
      code: 'memory-filling',
      level: seconds < hourSeconds / 4 ? 'advice' : 'note',
      summary: `memory fills up by ${bytesText(watch.trend('used_memory'))} a second`,
      cause: sentences(heaviestText(watch), topWriterText(watch)),
      remedy: 'Stop the writer, shorten expiries, or set maxmemory with a policy that evicts.',
    },
  };
}

function compiledCount(info: Fields): number {
  return Number(info.get('number_of_cached_scripts') ?? 0) + Number(info.get('evicted_scripts') ?? 0);
}

function scriptCache(watch: Watch): Measurement | [] {
  const perSecond = watch.trend(compiledCount);
  if (perSecond < 5) return [];
  const use = commandUses(watch).find(({ name }) => ['eval', 'eval_ro', 'script|load'].includes(name));
  return {
    text: `${Math.round(perSecond)} new scripts are compiled and cached each second`,
    finding: {
      code: 'script-churn',
      level: burden(watch),
      summary: 'clients keep sending new scripts',
      cause: sentences(use && senderText(watch, use.name, watch.increase(compiledCount))),
      remedy: "Pass values in KEYS and ARGV, and not in the script's text.",
    },
  };
}
