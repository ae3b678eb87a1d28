/**
 * Answers a scrape of Prometheus. Everything comes from commands that the scraper's own user executes. That user has to have INFO; what
 * comes from other commands is left out if they are not allowed.
 */
import { timeSlices } from '../../base/time-slices.ts';
import { healthSections } from '../../health/health.ts';
import { fieldsOf, pairsOf } from '../../health/info-fields.ts';
import type { ConfigValues } from '../../config/options.ts';
import type { HttpClient } from '../http-client.ts';
import { HttpError } from '../http-error.ts';
import type { HttpHost, Words } from '../http-host.ts';
import { healthFacts } from '../readiness.ts';
import { valueOf } from '../replies.ts';
import { allowedOf } from '../rights.ts';
import { Exposition } from './exposition.ts';
import { addClusterInfo, addInfo } from './info-metrics.ts';
import { addPatterns } from './pattern-metrics.ts';
import { addClusterSync, addDisk, addProblems } from './safety-metrics.ts';

/** The number of slots whose figures are told, those with the most keys first. All 16384 would be too much for a scrape. */
const slotsShown = '16';
/** Databases from this number on are shown only while they have keys, since `databases` may be very large. */
const emptyDatabasesShown = 256;

/** What is told beside INFO, where the user may execute it. */
const lengthOfSlowLog = ['SLOWLOG', 'LEN'];
const latestSlowCommand = ['SLOWLOG', 'GET', '1'];
const latencySpikes = ['LATENCY', 'LATEST'];
const latencies = ['LATENCY', 'HISTOGRAM'];
const cluster = ['CLUSTER', 'INFO'];
const fullestSlots = ['CLUSTER', 'SLOT-STATS', 'ORDERBY', 'KEY-COUNT', 'LIMIT', slotsShown];

/** Resolves with the text, which is made in slices, since clients may wait for this thread. Rejects with HttpError if the user may not execute INFO. */
export async function scrape(host: HttpHost, client: HttpClient): Promise<string> {
  const { values } = host.config;
  const wanted = [lengthOfSlowLog, latestSlowCommand, latencySpikes, latencies, ...(values['cluster-enabled'] ? [cluster, fullestSlots] : [])];
  const allowed = await allowedOf(host, client.user, wanted);
  const [info, ...replies] = (await client.execute([['INFO', 'everything'], ...allowed])).map(valueOf);
  if (info instanceof Error) throw new HttpError(403, info.message);
  const replyTo = (command: Words): unknown => replies[allowed.indexOf(command as string[])];
  const metrics = new Exposition();
  const pause = timeSlices(host.clock);
  metrics.add('gauge', 'redis_up', 1);
  metrics.add('gauge', 'redis_exporter_last_scrape_error', 0, { err: '' });
  for (const _ of addInfo(metrics, String(info), host.clock.now() / 1000)) await pause();
  // Prometheus sees no increase in a counter that begins above 0, so an alert would miss the first refusals.
  if (!String(info).includes('\nerrorstat_OOM:')) metrics.add('counter', 'redis_errors_total', 0, { err: 'OOM' });
  addEmptyDatabases(metrics, values['cluster-enabled'] ? 1 : values.databases);
  addConfig(metrics, values);
  addProblems(metrics, await healthFacts(host, healthSections));
  await addDisk(metrics, values.dir);
  addPatterns(metrics, await host.patternUsages.look());
  addSlowLog(metrics, replyTo(lengthOfSlowLog), replyTo(latestSlowCommand));
  for (const [event, at, ms] of rowsOf(replyTo(latencySpikes))) {
    metrics.add('gauge', 'redis_latency_spike_last', Number(at), { event_name: String(event) });
    metrics.add('gauge', 'redis_latency_spike_duration_seconds', Number(ms) / 1000, { event_name: String(event) });
  }
  await pause();
  addHistograms(metrics, replyTo(latencies), String(info));
  const clusterInfo = replyTo(cluster);
  if (clusterInfo instanceof Uint8Array) addClusterInfo(metrics, String(clusterInfo));
  if (clusterInfo instanceof Uint8Array && values['sync-replication'] === 'yes') {
    addClusterSync(metrics, String(clusterInfo), String((await host.ask(['CLUSTER', 'NODES']))[0]), values['sync-eligible']);
  }
  for (const [slot, figures] of rowsOf(replyTo(fullestSlots))) {
    for (const [name, figure] of namedOf(figures)) {
      metrics.add('gauge', `tessera_slot_${name}`, Number(figure), { slot: String(slot) });
    }
  }
  await pause();
  return metrics.toString();
}

/** INFO leaves out empty databases. Without their zeros a graph would end where the last key goes. Figures that INFO has given stay. */
function addEmptyDatabases(metrics: Exposition, databaseCount: number): void {
  for (let db = 0; db < Math.min(databaseCount, emptyDatabasesShown); db++) {
    metrics.add('gauge', 'redis_db_keys', 0, { db: `db${db}` });
    metrics.add('gauge', 'redis_db_keys_expiring', 0, { db: `db${db}` });
  }
}

function addConfig(metrics: Exposition, values: ConfigValues): void {
  metrics.add('gauge', 'redis_config_maxclients', values.maxclients);
  metrics.add('gauge', 'redis_config_maxmemory', values.maxmemory);
  metrics.add('gauge', 'tessera_config_save_points', values.save.length);
  metrics.add('gauge', 'redis_config_io_threads', values['io-threads']);
  metrics.add('gauge', 'redis_config_repl_backlog_size', values['repl-backlog-size']);
  for (const [name, { hardBytes, softBytes, softSeconds }] of Object.entries(values['client-output-buffer-limit'])) {
    const labels = { class: name === 'replica' ? 'slave' : name };
    metrics.add('gauge', 'redis_config_client_output_buffer_limit_bytes', hardBytes, { ...labels, limit: 'hard' });
    metrics.add('gauge', 'redis_config_client_output_buffer_limit_bytes', softBytes, { ...labels, limit: 'soft' });
    metrics.add('gauge', 'redis_config_client_output_buffer_limit_overcome_seconds', softSeconds, { ...labels, limit: 'soft' });
  }
}

function addSlowLog(metrics: Exposition, count: unknown, latest: unknown): void {
  if (typeof count !== 'string') return;
  const [[id, , us] = ['0', '0', '0']] = rowsOf(latest);
  metrics.add('gauge', 'redis_slowlog_length', Number(count));
  metrics.add('gauge', 'redis_slowlog_last_id', Number(id));
  metrics.add('gauge', 'redis_last_slow_execution_duration_seconds', Number(us) / 1e6);
}

function addHistograms(metrics: Exposition, histograms: unknown, info: string): void {
  if (!Array.isArray(histograms)) return;
  const name = 'redis_commands_latencies_usec';
  const fields = fieldsOf(info);
  for (const [command, details] of namedOf(histograms)) {
    const labels = { cmd: command };
    const parts = new Map(namedOf(details));
    for (const [us, count] of namedOf(parts.get('histogram_usec'))) metrics.add('histogram', name, Number(count), { ...labels, le: us }, '_bucket');
    const calls = Number(parts.get('calls'));
    metrics.add('histogram', name, calls, { ...labels, le: '+Inf' }, '_bucket');
    metrics.add('histogram', name, Number(pairsOf(fields.get(`cmdstat_${command}`) ?? '').get('usec') ?? 0), labels, '_sum');
    metrics.add('histogram', name, calls, labels, '_count');
  }
}

/** Returns the rows of a reply; none if it is an error, or was not asked for. */
function rowsOf(reply: unknown): readonly (readonly unknown[])[] {
  return Array.isArray(reply) ? (reply as readonly (readonly unknown[])[]) : [];
}

/** Returns a reply that has names and values by turns as pairs. */
function namedOf(reply: unknown): (readonly [string, unknown])[] {
  if (!Array.isArray(reply)) return [];
  return Array.from({ length: reply.length / 2 }, (_, i) => [String(reply[2 * i]), reply[2 * i + 1] as unknown] as const);
}
