/**
 * The figures about memory in INFO memory, MEMORY STATS and MEMORY DOCTOR.
 *
 *   resident: all of the process   =  Node and its threads  +  held: pages of the shards' arenas
 *   held                           =  reserved for keys     +  free, yet not given back to the system
 *   reserved                       =  used                  +  room between keys
 *
 * `maxmemory` limits what is used. Fragmentation is what is held and not used; Node's own memory does not count as such.
 */
import { type InfoSource, usedBytesOf } from './info/info-source.ts';
import type { ReplicationFigures } from './replication-figures.ts';

export interface MemoryFigures {
  readonly usedBytes: number;
  readonly peakBytes: number;
  readonly startupBytes: number;
  /** The memory of tables and indexes, which serve to find the keys. */
  readonly overheadBytes: number;
  readonly datasetBytes: number;
  /** The share of the data in the memory that was taken since the start, in percent. */
  readonly datasetPercent: number;
  readonly peakPercent: number;
  readonly reservedBytes: number;
  readonly heldBytes: number;
  readonly residentBytes: number;
  readonly fragmentationBytes: number;
  /** How much larger the process is than it would be without fragmentation. It is below 1 if a part of the data has been swapped out. */
  readonly fragmentationRatio: number;
  /** The size of effects that the log thread has not taken yet. */
  readonly logBytes: number;
  /** The size of messages that wait to be sent to other nodes of the cluster. */
  readonly clusterLinkBytes: number;
  /** The size of the texts of scripts that may be called again. */
  readonly scriptBytes: number;
  /** The size of the libraries of functions. */
  readonly functionBytes: number;
}

export interface ReplicationMemory {
  /** The part of the stream that is kept for replicas that come back. */
  readonly backlogBytes: number;
  /** The backlog, and what is kept beyond it for replicas that are slow. */
  readonly bufferBytes: number;
  /** What was sent to replicas and they have not taken yet. */
  readonly replicaBytes: number;
}

export function memoryFigures(
  source: InfoSource, sampled: { readonly peakBytes: number; readonly startupBytes: number }, residentBytes: number,
): MemoryFigures {
  const { keyspaces } = source.pool;
  const usedBytes = usedBytesOf(source);
  const { startupBytes } = sampled;
  const peakBytes = Math.max(sampled.peakBytes, usedBytes);
  const overheadBytes = keyspaces.reduce((sum, { arena }) => {
    const { table, index } = arena.usedByPurpose();
    return sum + table + index;
  }, 0);
  const datasetBytes = usedBytes - overheadBytes;
  const heldBytes = keyspaces.reduce((sum, { arena }) => sum + arena.residentBytes, 0);
  const fragmentationBytes = heldBytes - usedBytes;
  return {
    usedBytes, peakBytes, startupBytes, overheadBytes, datasetBytes,
    datasetPercent: usedBytes > startupBytes ? (datasetBytes * 100) / (usedBytes - startupBytes) : 0,
    peakPercent: (usedBytes * 100) / peakBytes,
    reservedBytes: keyspaces.reduce((sum, { arena }) => sum + arena.reservedBytes, 0),
    heldBytes, residentBytes, fragmentationBytes,
    fragmentationRatio: residentBytes / Math.max(residentBytes - fragmentationBytes, usedBytes),
    logBytes: logBytesOf(source),
    scriptBytes: source.pool.control.scripts.usedBytes,
    functionBytes: source.pool.control.scripts.functions.usedBytes,
    clusterLinkBytes: source.cluster?.links().reduce((sum, { waitingBytes }) => sum + waitingBytes, 0) ?? 0,
  };
}

export function logBytesOf({ pool: { links } }: InfoSource): number {
  return links.reduce((sum, { effects }) => sum + (effects ? (effects.written - effects.consumed) | 0 : 0), 0);
}

export function replicationMemory({ backlog, replicas }: ReplicationFigures): ReplicationMemory {
  const bufferBytes = backlog?.usedBytes ?? 0;
  return {
    backlogBytes: Math.min(bufferBytes, backlog?.sizeBytes ?? 0), bufferBytes,
    replicaBytes: replicas.reduce((sum, { owedBytes }) => sum + owedBytes, 0),
  };
}

export interface DatabaseKeys {
  readonly keyCount: number;
  readonly volatileCount: number;
  /** The number of hashes with fields that expire. */
  readonly expiringFieldsCount: number;
  /** The average time to live of keys with an expiry, as far as active expiry has met them. */
  readonly averageTtlMs: number;
}

/** Returns the counts of every database, in order. */
export function databaseKeys({ pool }: InfoSource): DatabaseKeys[] {
  const { keyspaces, stats } = pool;
  return Array.from({ length: keyspaces[0]!.databaseCount }, (_, db) => {
    let [keyCount, volatileCount, expiringFieldsCount, ttlMs] = [0, 0, 0, 0];
    for (let shard = 0; shard < keyspaces.length; shard++) {
      const keyspace = keyspaces[shard]!;
      keyCount += keyspace.keyCount(db);
      volatileCount += keyspace.volatileCount(db);
      expiringFieldsCount += keyspace.expiringFieldsCount(db);
      ttlMs += keyspace.volatileCount(db) * stats[shard]!.averageTtlMs(db);
    }
    return { keyCount, volatileCount, expiringFieldsCount, averageTtlMs: volatileCount === 0 ? 0 : Math.floor(ttlMs / volatileCount) };
  });
}
