/** What the live page shows: the node in this second. Rates are those since the snapshot before. */
import { fieldsOf, pairsOf } from '../../health/info-fields.ts';

type Fields = ReadonlyMap<string, string>;

export interface ThreadFigures {
  readonly name: string;
  readonly busyPercent: number;
}

export interface ShardFigures {
  readonly keys: number;
  readonly usedBytes: number;
}

export interface CommandFigures {
  readonly name: string;
  readonly perSecond: number;
  readonly usPerCall: number;
}

export interface Snapshot {
  readonly atMs: number;
  readonly node: {
    readonly version: string;
    readonly role: string;
    readonly mode: string;
    readonly port: string;
    readonly uptimeSeconds: number;
    readonly processId: string;
  };
  readonly commandsPerSecond: number;
  readonly receivedPerSecond: number;
  readonly sentPerSecond: number;
  /** The share of reads that found their key, in percent; null if nothing was read. */
  readonly hitPercent: number | null;
  readonly keys: number;
  readonly expiring: number;
  readonly memory: {
    readonly usedBytes: number;
    readonly maxBytes: number;
    readonly peakBytes: number;
    readonly processBytes: number;
    readonly policy: string;
    readonly evictedPerSecond: number;
  };
  readonly clients: { readonly connected: number; readonly max: number; readonly blocked: number; readonly subscribed: number };
  readonly threads: { readonly door: ThreadFigures; readonly sockets: readonly ThreadFigures[]; readonly shards: readonly ThreadFigures[] };
  readonly shards: readonly ShardFigures[];
  /** The commands that took the most time, the worst first. */
  readonly commands: readonly CommandFigures[];
  readonly files: {
    readonly isLoading: boolean;
    readonly hasLog: boolean;
    readonly isLogWell: boolean;
    readonly isSaveWell: boolean;
    readonly savedAtSeconds: number;
    readonly changesSince: number;
  };
  readonly primary: { readonly address: string; readonly isUp: boolean; readonly isSyncing: boolean } | null;
  readonly replicas: readonly { readonly address: string; readonly state: string; readonly lagSeconds: number; readonly behindBytes: number }[];
}

const commandsShown = 8;

interface Observation {
  /** The text of INFO, and that of the last one, which was `seconds` ago; '' if there was none. */
  readonly info: string;
  readonly before: string;
  readonly seconds: number;
  readonly atMs: number;
  /** How many of the hits since then are those of the page itself. */
  readonly ownHits: number;
}

export function snapshotOf({ info, before, seconds, atMs, ownHits }: Observation): Snapshot {
  const [fields, earlier] = [fieldsOf(info), fieldsOf(before)];
  const number = (name: string): number => Number(fields.get(name) ?? 0);
  const rate = (name: string): number => perSecond(Number(fields.get(name)), Number(earlier.get(name)), seconds);
  const [hits, misses] = [Math.max(0, rate('keyspace_hits') - ownHits / seconds), rate('keyspace_misses')];
  const databases = rowsNamed(fields, /^db\d+$/);
  const shards = rowsNamed(fields, /^shard\d+$/);
  return {
    atMs,
    node: {
      version: fields.get('tessera_version') ?? '', role: fields.get('role') ?? '', mode: fields.get('redis_mode') ?? '',
      port: fields.get('tcp_port') ?? '',
      uptimeSeconds: number('uptime_in_seconds'), processId: fields.get('process_id') ?? '',
    },
    commandsPerSecond: rate('total_commands_processed'),
    receivedPerSecond: rate('total_net_input_bytes'),
    sentPerSecond: rate('total_net_output_bytes'),
    hitPercent: hits + misses === 0 ? null : (100 * hits) / (hits + misses),
    keys: sumOf(databases, 'keys'),
    expiring: sumOf(databases, 'expires'),
    memory: {
      usedBytes: number('used_memory'), maxBytes: number('maxmemory'), peakBytes: number('used_memory_peak'), processBytes: number('used_memory_rss'),
      policy: fields.get('maxmemory_policy') ?? '', evictedPerSecond: rate('evicted_keys'),
    },
    clients: {
      connected: number('connected_clients'), max: number('maxclients'), blocked: number('blocked_clients'),
      subscribed: number('pubsub_clients'),
    },
    threads: {
      door: threadOf('Front door', pairsOf(fields.get('door') ?? '')),
      sockets: rowsNamed(fields, /^sockets\d+$/).map((row, i) => threadOf(`Sockets ${i}`, row)),
      shards: shards.map((row, i) => threadOf(`Shard ${i}`, row)),
    },
    shards: shards.map((row) => ({ keys: Number(row.get('keys')), usedBytes: Number(row.get('used_bytes')) })),
    commands: commandsOf(fields, earlier, seconds),
    files: {
      isLoading: number('loading') === 1, hasLog: number('aof_enabled') === 1, isLogWell: fields.get('aof_last_write_status') === 'ok',
      isSaveWell: fields.get('rdb_last_bgsave_status') === 'ok', savedAtSeconds: number('rdb_last_save_time'),
      changesSince: number('rdb_changes_since_last_save'),
    },
    primary: fields.get('role') === 'slave'
      ? {
        address: `${fields.get('master_host')}:${fields.get('master_port')}`, isUp: fields.get('master_link_status') === 'up',
        isSyncing: number('master_sync_in_progress') === 1,
      } : null,
    replicas: rowsNamed(fields, /^slave\d+$/).map((row) => ({
      address: `${row.get('ip')}:${row.get('port')}`, state: row.get('state') ?? '', lagSeconds: Number(row.get('lag')),
      behindBytes: Math.max(0, number('master_repl_offset') - Number(row.get('offset'))),
    })),
  };
}

function commandsOf(fields: Fields, earlier: Fields, seconds: number): readonly CommandFigures[] {
  const commands = [...fields].filter(([name]) => name.startsWith('cmdstat_')).map(([name, value]) => {
    const [now, then] = [pairsOf(value), pairsOf(earlier.get(name) ?? '')];
    const calls = growth(Number(now.get('calls')), Number(then.get('calls') ?? 0));
    const us = growth(Number(now.get('usec')), Number(then.get('usec') ?? 0));
    return { name: name.slice('cmdstat_'.length).replace('|', ' '), perSecond: calls / seconds, usPerCall: calls === 0 ? 0 : us / calls };
  });
  const isRated = earlier.size > 0;
  return commands.filter((command) => isRated && command.perSecond > 0)
    .toSorted((a, b) => b.perSecond * b.usPerCall - a.perSecond * a.usPerCall).slice(0, commandsShown);
}

function threadOf(name: string, row: Fields): ThreadFigures {
  return { name, busyPercent: Number(row.get('busy_percent') ?? 0) };
}

function rowsNamed(fields: Fields, form: RegExp): Fields[] {
  return [...fields].filter(([name]) => form.test(name)).map(([, value]) => pairsOf(value));
}

function sumOf(rows: readonly Fields[], name: string): number {
  return rows.reduce((sum, row) => sum + Number(row.get(name)), 0);
}

/** Returns 0 where there is nothing to compare with. */
function perSecond(now: number, then: number, seconds: number): number {
  return Number.isNaN(then) ? 0 : growth(now, then) / seconds;
}

/** Counters begin anew with CONFIG RESETSTAT. */
function growth(now: number, then: number): number {
  return now < then ? now : now - then;
}
