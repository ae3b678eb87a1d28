/**
 * Writes the sections `commandstats`, `errorstats` and `latencystats` of INFO: the commands that the node was given, and how they
 * went.
 */
import { percentileUs } from '../command-statistics.ts';
import { allStats } from './info-source.ts';
import { hundredths, type Field, type InfoContext } from './section.ts';

export function commandFields({ commands }: InfoContext): readonly Field[] {
  return commands.counts().map(({ name, calls, us, rejected, failed }) => [
    `cmdstat_${name}`,
    `calls=${calls},usec=${Math.round(us)},usec_per_call=${hundredths(calls === 0 ? 0 : us / calls)},rejected_calls=${rejected},failed_calls=${failed}`,
  ]);
}

export function errorFields(context: InfoContext): readonly Field[] {
  return errorCounts(context).map(({ prefix, count }) => [`errorstat_${prefix.replace(/[#:\r\n]/g, '_')}`, `count=${count}`]);
}

export function latencyFields({ source, commands }: InfoContext): readonly Field[] {
  if (!source.config.values['latency-tracking']) return [];
  const percentiles = source.config.values['latency-tracking-info-percentiles'];
  return commands.histograms().map((histogram) => [
    `latency_percentiles_usec_${histogram.name}`,
    percentiles.map((percentile) => `p${percentile}=${percentileUs(histogram, percentile).toFixed(3)}`).join(','),
  ]);
}

export function errorCounts({ source }: InfoContext): { prefix: string; count: number }[] {
  const counts = new Map<string, number>();
  for (const stats of allStats(source)) stats.eachError((prefix, count) => counts.set(prefix, (counts.get(prefix) ?? 0) + count));
  return [...counts]
    .map(([prefix, count]) => ({ prefix, count }))
    .toSorted((a, b) => (a.prefix < b.prefix ? -1 : 1));
}
