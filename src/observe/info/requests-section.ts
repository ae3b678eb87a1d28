/**
 * Writes the sections `requests` and `requeststats` of INFO: latency as clients have it, of the last seconds and since the start.
 * health/request-latency.ts reads them.
 */
import { waitCauses } from '../../base/wait-causes.ts';
import { Figure } from '../../channel/door-figures.ts';
import type { Durations } from '../../channel/durations.ts';
import { bucketUpperUs, Counter } from '../../channel/shard-stats.ts';
import { percentileUs } from '../command-statistics.ts';
import type { Latency } from '../request-latencies.ts';
import { counted } from './info-source.ts';
import type { Field, InfoContext } from './section.ts';

/** The buckets that end at the powers of two from 16 microseconds to 8 seconds. */
const shownBuckets = Array.from({ length: 20 }, (_, i) => 4 * (i + 4));
const recentTexts = new WeakMap<Latency, string>();
const wholeTexts = new WeakMap<Latency, string>();

export function requestFields({ source, requests }: InfoContext): readonly Field[] {
  const { figures } = source.doors;
  const running = figures.ofDoors.filter((_, door) => figures.isRunning(door));
  const oldest = running.toSorted((a, b) => b[Figure.oldestRequestUs]! - a[Figure.oldestRequestUs]!)[0]!;
  return [
    ['total_forwarded_commands', counted(source, Counter.forwardedCommands)],
    ['latency_target_ms', source.config.values['latency-target']],
    ['oldest_request', `usec=${Math.round(oldest[Figure.oldestRequestUs]!)},cause=${waitCauses[oldest[Figure.oldestRequestCause]!]}`],
    ...rowsOf('request', requests.all(), recentText),
  ];
}

function recentText(latency: Latency): string {
  if (recentTexts.has(latency)) return recentTexts.get(latency)!;
  const { name, recent } = latency;
  const histogram = { name, total: recent.count, buckets: recent.buckets };
  const percentile = (percent: number): number =>
    (recent.count === 0 ? 0 : Math.round(percentileUs(histogram, percent)));
  const text = `${sumsOf(recent)},p50=${percentile(50)},p99=${percentile(99)},max=${percentile(100)}`;
  recentTexts.set(latency, text);
  return text;
}

export function requestStatFields({ requests }: InfoContext): readonly Field[] {
  return rowsOf('requeststat', requests.all(), wholeText);
}

function wholeText(latency: Latency): string {
  if (wholeTexts.has(latency)) return wholeTexts.get(latency)!;
  const { buckets } = latency.sinceReset;
  let text = sumsOf(latency.sinceReset);
  let [bucket, count] = [0, 0];
  for (const last of shownBuckets) {
    while (bucket <= last) count += buckets[bucket++]!;
    text += `,le_${Math.round(bucketUpperUs(last))}=${count}`;
  }
  wholeTexts.set(latency, text);
  return text;
}

function rowsOf(prefix: string, latencies: readonly Latency[], textOf: (latency: Latency) => string): Field[] {
  return [
    ...latencies.filter(({ isReplica }) => !isReplica).map((each): Field => [`${prefix}_${each.name}`, textOf(each)]),
    ...latencies.filter(({ isReplica }) => isReplica).map((each, i): Field => [`${prefix}_replica${i}`, `address=${each.name},${textOf(each)}`]),
  ];
}

function sumsOf({ count, us, slowCount, slowUs }: Durations): string {
  return `count=${count},usec=${Math.round(us)},slow_count=${slowCount},slow_usec=${Math.round(slowUs)}`;
}
