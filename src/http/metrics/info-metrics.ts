/** Turns the text of INFO and CLUSTER INFO into figures with the names and labels of redis_exporter, and into those that only this server has. */
import { archiveStateOf } from '../../health/archive-state.ts';
import { type GroupState, groupStateOf } from '../../health/group-state.ts';
import { type Fields, fieldsOf, pairsOf } from '../../health/info-fields.ts';
import { counters, gauges } from './exporter-names.ts';
import type { Exposition, Labels } from './exposition.ts';
import { addRequestLatency } from './latency-metrics.ts';

/** Adds the figures of INFO, and yields after each field. `atSeconds` is the time of the answer. */
export function* addInfo(metrics: Exposition, text: string, atSeconds: number): Generator<undefined, void> {
  const fields = fieldsOf(text);
  for (const [field, value] of fields) {
    const [counter, gauge] = [counters.get(field), gauges.get(field)];
    if (counter !== undefined) metrics.add('counter', counter, numberOf(value));
    else if (gauge !== undefined) metrics.add('gauge', gauge, numberOf(value));
    else addRow(metrics, field, value, fields);
    yield;
  }
  metrics.add('gauge', 'redis_start_time_seconds', Math.floor(atSeconds) - numberOf(fields.get('uptime_in_seconds')));
  metrics.add('gauge', 'redis_latest_fork_seconds', numberOf(fields.get('latest_fork_usec')) / 1e6);
  const labels = [
    'role', 'redis_version', 'redis_build_id', 'redis_mode', 'os', 'maxmemory_policy', 'tcp_port', 'run_id', 'process_id', 'master_replid',
    'tessera_version', 'tessera_commit',
  ];
  metrics.add('gauge', 'redis_instance_info', 1, Object.fromEntries(labels.map((label) => [label, fields.get(label) ?? ''])));
  if (fields.get('role') === 'slave') {
    metrics.add('gauge', 'redis_slave_info', 1, { ...primaryOf(fields), read_only: fields.get('slave_read_only') ?? '' });
  }
  const group = groupStateOf(fields);
  if (group !== undefined) addGroup(metrics, group, fields);
  addArchive(metrics, fields);
}

function addArchive(metrics: Exposition, fields: Fields): void {
  const archive = archiveStateOf(fields);
  if (archive === undefined) return;
  metrics.add('gauge', 'tessera_archive_info', 1, { state: archive.state });
  metrics.add('gauge', 'tessera_archive_failing', Number(archive.error !== ''));
  metrics.add('gauge', 'tessera_archive_last_upload_age_seconds', archive.uploadAgeSeconds ?? -1);
  metrics.add('gauge', 'tessera_archive_lag_seconds', archive.lagSeconds);
  metrics.add('gauge', 'tessera_archive_waiting_bytes', numberOf(fields.get('archive_waiting_bytes')));
  metrics.add('counter', 'tessera_archive_uploaded_bytes_total', numberOf(fields.get('archive_uploaded_bytes')));
  metrics.add('gauge', 'tessera_archive_last_snapshot_timestamp_seconds', numberOf(fields.get('archive_last_snapshot_time')));
}

function addGroup(metrics: Exposition, { name, myself, state, epoch, primary, members }: GroupState, fields: Fields): void {
  metrics.add('gauge', 'tessera_group_info', 1, { name, myself });
  metrics.add('gauge', 'tessera_group_epoch', epoch);
  metrics.add('gauge', 'tessera_group_has_primary', Number(primary !== null));
  metrics.add('gauge', 'tessera_group_has_majority', Number(state !== 'no-majority'));
  metrics.add('gauge', 'tessera_group_files_differences', numberOf(fields.get('group_files_differences')));
  metrics.add('gauge', 'tessera_group_files_unreadable', numberOf(fields.get('group_files_unreadable')));
  if (state === 'leading') metrics.add('gauge', 'tessera_group_copies', members.filter(({ isInSync }) => isInSync).length);
  for (const { address: member, role, isReachable, isInSync, isEligible, canVote, canWrite, lagBytes } of members) {
    metrics.add('gauge', 'tessera_group_member_primary', Number(member === primary), { member });
    metrics.add('gauge', 'tessera_group_member_reachable', Number(isReachable), { member });
    if (role !== 'witness') metrics.add('gauge', 'tessera_group_member_in_sync', Number(isInSync), { member });
    if (role !== 'witness') metrics.add('gauge', 'tessera_group_member_eligible', Number(isEligible), { member });
    if (isReachable) metrics.add('gauge', 'tessera_group_member_can_vote', Number(canVote), { member });
    if (isReachable && role !== 'witness') metrics.add('gauge', 'tessera_group_member_can_write', Number(canWrite), { member });
    if (lagBytes !== null) metrics.add('gauge', 'tessera_group_member_lag_bytes', lagBytes, { member });
  }
}

/** Adds the figures of CLUSTER INFO. */
export function addClusterInfo(metrics: Exposition, text: string): void {
  for (const [field, value] of fieldsOf(text)) metrics.add('gauge', gauges.get(field) ?? `redis_${field}`, numberOf(value));
}

/** Fields that are there once for each database, command, replica and so on: how they begin, and what is made of them. */
const rows: readonly (readonly [RegExp, (metrics: Exposition, name: string, value: string, fields: ReadonlyMap<string, string>) => void])[] = [
  [/^cluster_(.+)/, (metrics, name, value) => metrics.add('gauge', `redis_cluster_${name}`, numberOf(value))],
  [/^cmdstat_(.+)/, addCommand],
  [/^latency_percentiles_usec_(.+)/, addPercentiles],
  [/^requeststat_(.+)/, addRequestLatency],
  [/^total_forwarded_commands()$/, (metrics, _, value) => metrics.add('counter', 'tessera_forwarded_commands_total', numberOf(value))],
  [/^tls_(.+)_cert_expires_in/, (metrics, kind, value) => metrics.add('gauge', 'tessera_certificate_expires_in_seconds', numberOf(value), { kind })],
  [/^errorstat_(.+)/, (metrics, err, value) => metrics.add('counter', 'redis_errors_total', numberOf(pairsOf(value).get('count')), { err })],
  [/^(db\d+)$/, addDatabase],
  [/^database_(\d+)$/, addDatabaseMemory],
  [/^slave(\d+)$/, addReplica],
  [/^master_link_status()$/, (metrics, _, value, fields) => metrics.add('gauge', 'redis_master_link_up', value === 'up' ? 1 : 0, primaryOf(fields))],
  [
    /^(master_last_io_seconds_ago|master_sync_in_progress|slave_repl_offset)$/,
    (metrics, name, value, fields) => metrics.add('gauge', `redis_${name}`, numberOf(value), primaryOf(fields)),
  ],
  [/^shard(\d+)$/, (metrics, shard, value) => addEach(metrics, 'tessera_shard', value, { shard })],
  [/^(sockets\d+|worker\d+|door)$/, (metrics, thread, value) => addEach(metrics, 'tessera_thread', value, { thread })],
  [/^running_(doors|workers)$/, (metrics, name, value) => metrics.add('gauge', `tessera_running_${name}`, numberOf(value))],
  [/^(audit_\w+_lines)$/, (metrics, name, value) => metrics.add('counter', `tessera_${name}_total`, numberOf(value))],
  [/^audit_status()$/, (metrics, _, value) => metrics.add('gauge', 'tessera_audit_failing', Number(value !== 'ok'))],
  [
    /^(moved_clients|direct_commands|queued_commands|lock_waits)$/,
    (metrics, name, value) => metrics.add('counter', `tessera_${name}_total`, numberOf(value)),
  ],
  [
    /^lock_wait_usec()$/,
    (metrics, _, value) => metrics.add('counter', 'tessera_lock_wait_seconds_total', Number(value) / 1e6),
  ],
  [/^maxmemory_fullness()$/, (metrics, _, value) =>
    metrics.add('gauge', 'tessera_memory_fullness_ratio', numberOf(value))],
  [/^maxmemory_(process|effective)$/, (metrics, name, value) =>
    metrics.add('gauge', `tessera_maxmemory_${name}_bytes`, numberOf(value))],
  [/^mem_process_(.+)/, (metrics, part, value) => metrics.add('gauge', 'tessera_process_memory_bytes', numberOf(value), { part })],
  [/^(cold_keys|disk_stalled|stuck_shards)$/, (metrics, name, value) => metrics.add('gauge', `tessera_${name}`, numberOf(value))],
  [/^(compressed_keys|compressed_bytes|compression_saved_bytes)$/, (metrics, name, value) => metrics.add('gauge', `tessera_${name}`, numberOf(value))],
  [
    /^(compressions|compressions_without_gain|decompressions)$/,
    (metrics, name, value) => metrics.add('counter', `tessera_${name}_total`, numberOf(value)),
  ],
  [/^throttled_(connections|commands)$/, (metrics, name, value) => metrics.add('counter', `tessera_throttled_${name}_total`, numberOf(value))],
];

function addRow(metrics: Exposition, field: string, value: string, fields: ReadonlyMap<string, string>): void {
  for (const [form, add] of rows) {
    const match = form.exec(field);
    if (match !== null) {
      add(metrics, match[1]!, value, fields);
      return;
    }
  }
}

function addCommand(metrics: Exposition, cmd: string, value: string): void {
  const pairs = pairsOf(value);
  const add = (name: string, field: string, divisor = 1): void => metrics.add(
    'counter', `redis_commands_${name}`, numberOf(pairs.get(field)) / divisor, { cmd },
  );
  add('total', 'calls');
  add('duration_seconds_total', 'usec', 1e6);
  add('rejected_calls_total', 'rejected_calls');
  add('failed_calls_total', 'failed_calls');
}

function addPercentiles(metrics: Exposition, cmd: string, value: string, fields: ReadonlyMap<string, string>): void {
  const name = 'redis_latency_percentiles_usec';
  for (const [percentile, us] of pairsOf(value)) metrics.add('summary', name, numberOf(us), { cmd, quantile: percentile.slice(1) });
  const calls = pairsOf(fields.get(`cmdstat_${cmd}`) ?? '');
  metrics.add('summary', name, numberOf(calls.get('usec')), { cmd }, '_sum');
  metrics.add('summary', name, numberOf(calls.get('calls')), { cmd }, '_count');
}

function addDatabase(metrics: Exposition, db: string, value: string): void {
  const pairs = pairsOf(value);
  metrics.add('gauge', 'redis_db_keys', numberOf(pairs.get('keys')), { db });
  metrics.add('gauge', 'redis_db_keys_expiring', numberOf(pairs.get('expires')), { db });
  metrics.add('gauge', 'redis_db_avg_ttl_seconds', numberOf(pairs.get('avg_ttl')) / 1000, { db });
  metrics.add('gauge', 'redis_db_keys_with_expiring_items', numberOf(pairs.get('subexpiry')), { db });
}

function addDatabaseMemory(metrics: Exposition, index: string, value: string): void {
  const pairs = pairsOf(value);
  const labels = { db: `db${index}` };
  metrics.add('gauge', 'tessera_db_memory_bytes', numberOf(pairs.get('used_bytes')), labels);
  metrics.add('gauge', 'tessera_db_memory_max_bytes', numberOf(pairs.get('max_bytes')), { ...labels, policy: pairs.get('policy') ?? '' });
  for (const name of ['evictions', 'hits', 'misses']) metrics.add('counter', `tessera_db_${name}_total`, numberOf(pairs.get(name)), labels);
}

function addReplica(metrics: Exposition, _index: string, value: string): void {
  const pairs = pairsOf(value);
  const labels = { slave_ip: pairs.get('ip') ?? '', slave_port: pairs.get('port') ?? '', slave_state: pairs.get('state') ?? '' };
  metrics.add('gauge', 'redis_connected_slave_offset_bytes', numberOf(pairs.get('offset')), labels);
  metrics.add('gauge', 'redis_connected_slave_lag_seconds', numberOf(pairs.get('lag')), labels);
}

function addEach(metrics: Exposition, prefix: string, value: string, labels: Labels): void {
  for (const [name, text] of pairsOf(value)) metrics.add('gauge', `${prefix}_${name}`, numberOf(text), labels);
}

function primaryOf(fields: ReadonlyMap<string, string>): Labels {
  return { master_host: fields.get('master_host') ?? '', master_port: fields.get('master_port') ?? '' };
}

/** Returns the figure in a field. `ok` and `fail` are 1 and 0; what is no figure is NaN, which is left out. */
function numberOf(text: string | undefined): number {
  if (text === 'ok') return 1;
  if (text === 'fail' || text === 'err') return 0;
  return text === undefined || text === '' ? Number.NaN : Number(text);
}
