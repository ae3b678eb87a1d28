/** The keyspace: whether reads find their keys, whether expiry keeps up, and whether keys vanish. */
import { type Fields, rowsNamed } from '../info-fields.ts';
import { commandUses, largest, ratio, senderText } from '../shares.ts';
import { sum, type Watch } from '../watch.ts';
import { commandText, countText, durationText, percentText, sentences } from '../wording.ts';
import { burden, lastingCounter, type Measurement, recentSeconds, type Resource } from './resource.ts';

const expiryShareMax = 0.1;
const missesPerSecondMin = 100;
/** A loss of keys matters from this number and this share of all keys. */
const [lostCountMin, lostShareMin] = [5000, 0.25];
const lookups = /get|exists|member|range|score/;
const spreadExpiries = 'Add a random part to expiry times, so that keys do not expire together.';

export const keys: Resource = {
  name: 'keys',
  utilization: [(watch) => ({ text: `${watch.now(keyCount)} in all, ${watch.now(persistentCount)} without expiry` })],
  saturation: [expiry],
  errors: [
    misses,
    lastingCounter('search_errors_indexing_failures', {
      code: 'indexing-failed',
      level: 'warning',
      summary: 'keys could not be indexed, so searches miss them',
      remedy: 'FT.INFO names the last such key and the reason, under "Index Errors". Correct the values or the schema.',
    }),
  ],
  trend: [flushes, loss],
  largestShare: () => '',
  explains: [],
};

export function keyCount(info: Fields): number {
  return sum(rowsNamed(info, /^db\d+$/).map((row) => Number(row.get('keys'))));
}

export function persistentCount(info: Fields): number {
  return keyCount(info) - sum(rowsNamed(info, /^db\d+$/).map((row) => Number(row.get('expires'))));
}

function expiry(watch: Watch): Measurement {
  const share = 1000 * watch.timeShare('expire_cycle_cpu_milliseconds');
  const isBehind = watch.increase('expired_time_cap_reached_count') > 0 && watch.mean('expired_stale_perc') >= 25;
  return {
    text: `${watch.perSecond('expired_keys')} expire each second, which takes ${percentText(share)} of a core`,
    finding: share * watch.coreShare >= expiryShareMax && {
      code: 'mass-expiry',
      level: isBehind || watch.isSlow ? burden(watch) : 'note',
      summary: 'many keys expire at once',
      remedy: spreadExpiries,
    },
  };
}

/** Some applications mostly look for keys that do not exist, so only a fall of the hit rate is a problem. */
function misses(watch: Watch): Measurement | [] {
  const [hits, missed] = [watch.increase('keyspace_hits'), watch.increase('keyspace_misses')];
  if (hits + missed === 0) return [];
  const earlierHits = watch.series('keyspace_hits')[0]!;
  const [rate, usual] = [hits / (hits + missed), ratio(earlierHits, earlierHits + watch.series('keyspace_misses')[0]!)];
  const read = largest(commandUses(watch), ({ name, calls }) => (lookups.test(name) ? calls : 0));
  const hasFallen = earlierHits >= 1000 && rate <= usual / 2 && usual - rate >= 0.2;
  return {
    text: `the hit rate is ${percentText(rate)}, after ${percentText(usual)} so far`,
    finding: missed >= missesPerSecondMin * watch.seconds &&
      (hasFallen || rate < 0.2) && {
        code: 'cache-misses',
        level: hasFallen ? 'advice' : 'note',
        summary: 'most reads miss',
        cause: read && senderText(watch, read.name, read.calls),
        remedy: 'If this is a cache, look for changed key names, a wrong database, short expiries or a flush.',
      },
  };
}

function flushes(watch: Watch): Measurement | [] {
  if (watch.info.get('role') !== 'master') return [];
  const use = commandUses(watch).find(({ name, calls, failed }) => /^flush(all|db)$/.test(name) && calls > failed);
  const { flush } = watch.last;
  const finding = {
    code: 'flushed',
    summary: 'a database was flushed',
    cause: flush?.text,
    remedy: 'If that was a mistake, restore a backup, and forbid it: ACL SETUSER with -flushall -flushdb.',
  };
  if (use !== undefined)
    return {
      text: `${commandText(use.name)} ran ${countText(use.calls, 'time')}`,
      finding: { ...finding, level: 'warning' },
    };
  if (flush === undefined || flush.secondsAgo > recentSeconds) return [];
  return { text: `the last flush was ${durationText(flush.secondsAgo)} ago`, finding: { ...finding, level: 'note' } };
}

function loss(watch: Watch): Measurement | [] {
  const counts = watch.series(keyCount);
  const lostCount = Math.max(...counts.map((count, i) => count - Math.min(...counts.slice(i))));
  const peak = Math.max(...counts);
  if (lostCount < Math.max(lostCountMin, lostShareMin * peak) || watch.info.get('role') !== 'master') return [];
  const text = `${lostCount} of ${peak} keys went within ${durationText(watch.seconds)}`;
  if (watch.increase('expired_keys') >= lostCount / 2) {
    return {
      text,
      finding: {
        code: 'mass-expiry',
        level: burden(watch),
        summary: 'many keys expire at once',
        remedy: spreadExpiries,
      },
    };
  }
  const use = largest(commandUses(watch), ({ name, us }) => (/^(del|unlink|getdel|flush.*)$/.test(name) ? us : 0));
  return {
    text,
    finding: use !== undefined &&
      watch.increase('evicted_keys') < lostCount / 2 && {
        code: 'mass-deletion',
        level: burden(watch),
        summary: `${commandText(use.name)} removes a large part of the keys`,
        cause: sentences(senderText(watch, use.name, use.calls)),
        remedy: 'If that is a mistake, stop the client, and restore a backup.',
      },
  };
}
