/**
 * Writes the sections `commandstats`, `errorstats` and `latencystats` of INFO: the commands that the node was given, and how they
 * went.
 */
import { type CommandCount, percentileUs } from '../command-statistics.ts';
import { allStats } from './info-source.ts';
import { hundredths, type Field, type InfoContext } from './section.ts';

/** Both sections about commands need their counts, which take a pass over all commands of all shards. */
const countsOfRequests = new WeakMap<InfoContext, readonly CommandCount[]>();

/** Keeps the line of each command while that is not called, as most are not between two requests. */
class KeptLines {
  readonly #lines = new Map<string, { readonly count: CommandCount; readonly field: Field | undefined }>();
  #form: unknown;

  /** `form` stands for all else that the lines depend on. */
  of(context: InfoContext, form: unknown, write: (count: CommandCount) => Field | undefined): Field[] {
    if (form !== this.#form) this.#lines.clear();
    this.#form = form;
    if (!countsOfRequests.has(context)) countsOfRequests.set(context, context.commands.counts());
    const fields: Field[] = [];
    for (const count of countsOfRequests.get(context)!) {
      let line = this.#lines.get(count.name);
      if (line?.field === undefined || !isSame(line.count, count)) {
        line = { count, field: write(count) };
        this.#lines.set(count.name, line);
      }
      if (line.field !== undefined) fields.push(line.field);
    }
    return fields;
  }
}

const [commandLines, latencyLines] = [new KeptLines(), new KeptLines()];

export function commandFields(context: InfoContext): readonly Field[] {
  return commandLines.of(context, undefined, ({ name, calls, us, rejected, failed }) => [
    `cmdstat_${name}`,
    `calls=${calls},usec=${Math.round(us)},usec_per_call=${hundredths(calls === 0 ? 0 : us / calls)},rejected_calls=${rejected},failed_calls=${failed}`,
  ]);
}

function isSame(one: CommandCount, other: CommandCount): boolean {
  if (one.calls !== other.calls || one.us !== other.us) return false;
  return one.rejected === other.rejected && one.failed === other.failed;
}

export function errorFields(context: InfoContext): readonly Field[] {
  return errorCounts(context).map(({ prefix, count }) => [`errorstat_${prefix.replace(/[#:\r\n]/g, '_')}`, `count=${count}`]);
}

export function latencyFields(context: InfoContext): readonly Field[] {
  const { values } = context.source.config;
  if (!values['latency-tracking']) return [];
  const percentiles = values['latency-tracking-info-percentiles'];
  return latencyLines.of(context, percentiles, ({ name }) => {
    const histogram = context.commands.histogramOf(name);
    const text = percentiles.map((percentile) => `p${percentile}=${percentileUs(histogram, percentile).toFixed(3)}`);
    return histogram.total === 0 ? undefined : [`latency_percentiles_usec_${name}`, text.join(',')];
  });
}

export function errorCounts({ source }: InfoContext): { prefix: string; count: number }[] {
  const counts = new Map<string, number>();
  for (const stats of allStats(source)) stats.eachError((prefix, count) => counts.set(prefix, (counts.get(prefix) ?? 0) + count));
  return [...counts]
    .map(([prefix, count]) => ({ prefix, count }))
    .toSorted((a, b) => (a.prefix < b.prefix ? -1 : 1));
}
