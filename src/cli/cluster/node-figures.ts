/** Reads the load of a node from its INFO. Figures that a server does not tell are left out. */
import { parseParts } from '../replies.ts';

export interface ShardFigures {
  readonly keys: number;
  readonly usedBytes: number;
  readonly opsPerSecond: number;
}

/** The share of the last second for which each thread was busy, in percent. */
export interface ThreadFigures {
  readonly door: number;
  /** The front doors; empty where the main thread is the only one. */
  readonly sockets: readonly number[];
  readonly shards: readonly number[];
}

export interface NodeFigures {
  /** The name and version of the server, such as `Tessera 1.2.3+1a2b3c4d` with the commit, or `redis 7.0.15`. */
  readonly server: string;
  /** Its availability zone, if it has one. */
  readonly zone?: string;
  readonly processId: number;
  readonly uptimeS: number;
  readonly keys: number;
  readonly usedBytes: number;
  /** The value of maxmemory; 0 if there is no limit. */
  readonly maxBytes: number;
  /** The value of maxmemory-policy. Only scripts read it, from `--json`. */
  readonly policy?: string;
  /** Values that are on disk instead of in memory; absent where none can be. */
  readonly cold?: { readonly keys: number; readonly bytes: number; readonly readsPerSecond: number; readonly readUs: number };
  readonly opsPerSecond: number;
  /** The number of clients, without the one that asks. */
  readonly clients: number;
  readonly isLoading: boolean;
  /** Whether it is a replica in a full sync. */
  readonly isSyncing: boolean;
  /** How far the node's data is, in bytes of the stream that primaries send to replicas. */
  readonly replicationOffset: number;
  /** Whether a replica is connected to its primary. */
  readonly isLinked?: boolean;
  /** The shards, which only a Tessera has. */
  readonly shards?: readonly ShardFigures[];
  readonly threads?: ThreadFigures;
}

export function figuresOf(info: ReadonlyMap<string, string>): NodeFigures {
  const number = (name: string): number => Number(info.get(name) ?? 0);
  const shards = [...info].filter(([name]) => /^shard\d+$/.test(name)).map(([, text]) => {
    const parts = parseParts(text);
    return { keys: parts['keys'] ?? 0, usedBytes: parts['used_bytes'] ?? 0, opsPerSecond: parts['ops_per_sec'] ?? 0 };
  });
  const isReplica = info.get('role') === 'slave';
  return {
    server: serverName(info),
    ...(info.get('availability_zone') ? { zone: info.get('availability_zone')! } : {}),
    processId: number('process_id'),
    uptimeS: number('uptime_in_seconds'),
    keys: [...info].filter(([name]) => /^db\d+$/.test(name)).reduce((count, [, text]) => count + (parseParts(text)['keys'] ?? 0), 0),
    usedBytes: number('used_memory'),
    maxBytes: number('maxmemory'),
    ...(info.has('maxmemory_policy') ? { policy: info.get('maxmemory_policy')! } : {}),
    opsPerSecond: number('instantaneous_ops_per_sec'),
    clients: Math.max(0, number('connected_clients') - 1),
    isLoading: number('loading') !== 0,
    isSyncing: number('master_sync_in_progress') !== 0,
    replicationOffset: number(isReplica ? 'slave_repl_offset' : 'master_repl_offset'),
    ...(isReplica ? { isLinked: info.get('master_link_status') === 'up' } : {}),
    ...(shards.length === 0 ? {} : { shards }),
    ...(info.has('cold_keys') ? {
      cold: {
        keys: number('cold_keys'), bytes: number('cold_bytes'), readsPerSecond: number('instantaneous_cold_reads_per_sec'), readUs: number('cold_read_usec_avg'),
      },
    } : {}),
    ...threadsOf(info),
  };
}

function threadsOf(info: ReadonlyMap<string, string>): { readonly threads?: ThreadFigures } {
  const busy = (pattern: RegExp): number[] => [...info]
    .filter(([name]) => pattern.test(name))
    .flatMap(([, text]) => parseParts(text)['busy_percent'] ?? []);
  const [door] = busy(/^door$/);
  return door === undefined ? {} : { threads: { door, sockets: busy(/^sockets\d+$/), shards: busy(/^shard\d+$/) } };
}

function serverName(info: ReadonlyMap<string, string>): string {
  for (const [name, field] of [['Tessera', 'tessera_version'], ['valkey', 'valkey_version'], ['redis', 'redis_version']] as const) {
    const version = info.get(field);
    if (version !== undefined) return `${name} ${version}${info.has('tessera_commit') ? `+${info.get('tessera_commit')}` : ''}`;
  }
  return 'unknown';
}
