/** What the live page shows of the node in this second, beside its charts. Rates are those since the reading before. */
import { type ArchiveState, archiveStateOf } from '../../health/archive-state.ts';
import { type GroupState, groupStateOf } from '../../health/group-state.ts';
import { type Fields, pairsOf, rowsNamed } from '../../health/info-fields.ts';
import { type Point, pointOf, rateOf, type Reading, redirectKinds, sumOfDatabases } from './history.ts';
import { type WaitFigures, waitFiguresOf } from './waits.ts';

export interface CommandFigures {
  readonly name: string;
  readonly perSecond: number;
  readonly usPerCall: number;
}

export interface DatabaseFigures {
  readonly db: number;
  readonly usedBytes: number;
  readonly maxBytes: number;
  readonly policy: string;
  readonly evictions: number;
  readonly hits: number;
  readonly misses: number;
}

export interface Snapshot {
  readonly node: { readonly version: string; readonly role: string; readonly mode: string; readonly port: string; readonly uptimeSeconds: number };
  readonly point: Point;
  readonly waits: WaitFigures;
  readonly expiring: number;
  /** The databases that have keys. */
  readonly databases: readonly { readonly db: number; readonly keys: number }[];
  /** The databases that have a limit, hold data or have been read. Their counts are those since the start. */
  readonly databaseUse: readonly DatabaseFigures[];
  /** `maxBytes` is the nearer limit, and `fullness` the share of it that cannot be freed. */
  readonly memory: {
    readonly maxBytes: number; readonly fullness: number; readonly processBytes: number;
    readonly evictedPerSecond: number;
    readonly savedBytes: number;
  };
  readonly clients: { readonly blocked: number; readonly subscribed: number };
  readonly threads: readonly { readonly name: string; readonly busyPercent: number }[];
  readonly shards: readonly { readonly keys: number; readonly usedBytes: number }[];
  /** The commands that took the most time, the worst first. */
  readonly commands: readonly CommandFigures[];
  /** The errors by their first word: those of this second first, then the most frequent. */
  readonly errors: readonly { readonly kind: string; readonly perSecond: number; readonly total: number }[];
  /** `changesSince` the last snapshot is null unless this process has written or loaded it. */
  readonly files: { readonly hasLog: boolean; readonly isLogWell: boolean; readonly changesSince: number | null };
  readonly primary: { readonly address: string; readonly isUp: boolean } | null;
  readonly replicas: readonly { readonly address: string; readonly isOnline: boolean; readonly behindBytes: number }[];
  readonly group: GroupState | null;
  readonly archive: ArchiveState | null;
}

const rowsShown = 8;

export function snapshotOf(now: Reading, before: Reading): Snapshot {
  const { fields } = now;
  const text = (name: string): string => fields.get(name) ?? '';
  const number = (name: string): number => Number(text(name));
  const hasLog = number('aof_enabled') === 1;
  return {
    node: { version: text('tessera_version'), role: text('role'), mode: text('redis_mode'), port: text('tcp_port'), uptimeSeconds: number('uptime_in_seconds') },
    point: pointOf(now, before),
    waits: waitFiguresOf(fields),
    expiring: sumOfDatabases(fields, 'expires'),
    databases: namesAfter(fields, 'db').map((db) => ({ db: Number(db), keys: Number(pairsOf(text(`db${db}`)).get('keys')) })),
    databaseUse: namesAfter(fields, 'database_').map((db) => databaseFiguresOf(Number(db), pairsOf(text(`database_${db}`)))),
    memory: {
      maxBytes: number('maxmemory_effective'), fullness: number('maxmemory_fullness'),
      processBytes: number('used_memory_rss'), evictedPerSecond: rateOf(now, before, 'evicted_keys'),
      savedBytes: number('compression_saved_bytes') || 0,
    },
    clients: { blocked: number('blocked_clients'), subscribed: number('pubsub_clients') },
    threads: threadsOf(fields),
    shards: rowsNamed(fields, /^shard\d+$/).map((row) => ({ keys: Number(row.get('keys')), usedBytes: Number(row.get('used_bytes')) })),
    commands: commandsOf(now, before),
    errors: errorsOf(now, before),
    files: {
      hasLog, isLogWell: text('aof_last_write_status') === 'ok',
      changesSince: number('rdb_saves') > 0 || (!hasLog && number('rdb_last_load_keys_loaded') > 0) ? number('rdb_changes_since_last_save') : null,
    },
    primary: text('role') === 'slave' ? { address: `${text('master_host')}:${text('master_port')}`, isUp: text('master_link_status') === 'up' } : null,
    replicas: rowsNamed(fields, /^slave\d+$/).map((row) => ({
      address: `${row.get('ip')}:${row.get('port')}`, isOnline: row.get('state') === 'online',
      behindBytes: Math.max(0, number('master_repl_offset') - Number(row.get('offset'))),
    })),
    group: groupStateOf(fields) ?? null,
    archive: archiveStateOf(fields) ?? null,
  };
}

function databaseFiguresOf(db: number, row: Fields): DatabaseFigures {
  const number = (name: string): number => Number(row.get(name));
  return {
    db, usedBytes: number('used_bytes'), maxBytes: number('max_bytes'), policy: row.get('policy') ?? '',
    evictions: number('evictions'), hits: number('hits'), misses: number('misses'),
  };
}

function threadsOf(fields: Fields): Snapshot['threads'] {
  const named = (form: RegExp, nameOf: (index: number) => string): Snapshot['threads'] =>
    rowsNamed(fields, form).flatMap((row, i) => (row.get('running') === '0' ? [] : { name: nameOf(i), busyPercent: Number(row.get('busy_percent')) }));
  const doors = named(/^sockets\d+$/, (i) => `I/O thread ${i + 1}`);
  return [...named(/^door$/, () => 'Main thread'), ...doors, ...named(/^worker\d+$/, (i) => `Worker ${i}`)];
}

function commandsOf(now: Reading, before: Reading): readonly CommandFigures[] {
  return namesAfter(now.fields, 'cmdstat_').map((name) => {
    const perSecond = rateOf(now, before, `cmdstat_${name}`, 'calls');
    return { name: name.replace('|', ' '), perSecond, usPerCall: rateOf(now, before, `cmdstat_${name}`, 'usec') / perSecond };
  }).filter(({ perSecond }) => perSecond > 0).toSorted((a, b) => b.perSecond * b.usPerCall - a.perSecond * a.usPerCall).slice(0, rowsShown);
}

function errorsOf(now: Reading, before: Reading): Snapshot['errors'] {
  return namesAfter(now.fields, 'errorstat_').filter((kind) => !redirectKinds.includes(kind)).map((kind) => ({
    kind, perSecond: rateOf(now, before, `errorstat_${kind}`, 'count'), total: Number(pairsOf(now.fields.get(`errorstat_${kind}`)!).get('count')),
  })).toSorted((a, b) => b.perSecond - a.perSecond || b.total - a.total).slice(0, rowsShown);
}

/** Returns the rest of each field's name that begins with the prefix. */
function namesAfter(fields: Fields, prefix: string): string[] {
  return [...fields.keys()].filter((name) => name.startsWith(prefix)).map((name) => name.slice(prefix.length));
}
