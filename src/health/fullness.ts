/** Reads from INFO how full a server is, and whether its data would fit a server that does not compress. */
import type { Fields } from './info-fields.ts';
import type { Problem } from './problem.ts';
import { bytesText } from './wording.ts';

export const nearlyFullShare = 0.9;
/** The codes of the advice about memory, and about replicas that do not compress. */
export const memoryNearlyFull = 'memory-nearly-full';
export const replicaTooSmall = 'replica-does-not-compress';

/** Returns the memory that cannot be freed, as a share of the nearer limit. */
export function fullnessOf(info: Fields): number {
  if (info.has('maxmemory_fullness')) return Number(info.get('maxmemory_fullness'));
  // This is a server that does not tell the figure. One that moves values to disk is always at its limit.
  return info.has('cold_keys') ? 0 : countedBytesOf(info) / limitBytesOf(info);
}

/** Whether the limit of the process is nearer than maxmemory. */
export function isLimitedByProcess(info: Fields): boolean {
  return limitBytesOf(info) < (Number(info.get('maxmemory')) || Infinity);
}

/** Returns a clause with the sizes if the data fits its limit only because it is compressed. */
export function plainExcessText(info: Fields): string | undefined {
  const savedBytes = Number(info.get('compression_saved_bytes') ?? 0);
  const [plainBytes, limitBytes] = [countedBytesOf(info) + savedBytes, limitBytesOf(info)];
  if (savedBytes === 0 || plainBytes <= limitBytes) return undefined;
  const limit = isLimitedByProcess(info) ? 'the limit of the process leaves' : 'maxmemory is';
  return `the data takes ${bytesText(plainBytes)} without compression, and ${limit} ${bytesText(limitBytes)}`;
}

/** Whether a version of Tessera is older than rc.5, the first that loads and keeps all types compressed. */
export function needsPlainMemory(version: string): boolean {
  return /^(0\.|1\.0\.0-rc\.[0-4](?!\d))/.test(version);
}

/** A primary does not know the limits of its replicas, so this is advice, which holds up nothing. */
export function plainReplicaProblems(info: Fields): Problem[] {
  const [replicas, excess] = [info.get('replicas_without_compression'), plainExcessText(info)];
  if (replicas === undefined || excess === undefined) return [];
  // The handshake of rc.5 is that of rc.4, so a primary cannot tell the two apart.
  const detail =
    'With the same limit it evicts keys or refuses writes once it is promoted. Give it that much memory, ' +
    'unless it is a Tessera rc.5 with value-compression on, which compresses without saying so.';
  return replicas.split(',').map((replica) => {
    const summary = `the replica ${replica} has not said that it compresses: ${excess}`;
    return { code: replicaTooSmall, level: 'advice', scope: 'node', summary, detail };
  });
}

function countedBytesOf(info: Fields): number {
  return Number(info.get('used_memory')) - Number(info.get('mem_not_counted_for_evict') ?? 0);
}

function limitBytesOf(info: Fields): number {
  const limits = ['maxmemory', 'maxmemory_room', 'maxmemory_effective'];
  return Math.min(...limits.map((name) => Number(info.get(name)) || Infinity));
}
