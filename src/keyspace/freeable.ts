/**
 * Estimates how much memory could be freed without the loss of a key, by compression or on disk. It reads only counts,
 * and so needs no lock.
 *
 * Only a trial tells what a value saves, so the values that have not been tried are taken to be like those that have.
 * Before the first trial the estimate is 0. Compression begins before a node counts as nearly full, and a value that
 * does not shrink stops being a candidate, so the estimate gets better as the limit comes closer. Strings that look
 * random are tried first (eviction/victims.ts), so their failures say nothing of the candidates that are left.
 */
import { allDatabases, List } from './candidates.ts';
import type { Keyspace } from './keyspace.ts';
import { packedNodeFigure } from '../structures/packed-node.ts';

/** About so much of a key stays in memory when its value goes to disk. */
const coldKeyBytes = 64;

export function freeableBytesOf(keyspaces: readonly Keyspace[]): number {
  const sum = (figure: (keyspace: Keyspace) => number): number =>
    keyspaces.reduce((total, keyspace) => total + figure(keyspace), 0);
  const savedBytes = Math.max(
    0,
    sum(({ compressed }) => compressed.figure('savedBytes')),
  );
  const savedShare = savedBytes / (savedBytes + sum(({ compressed }) => compressed.figure('bytes')) || 1);
  const failures = sum(({ compressed }) => compressed.figure('failures') - compressed.figure('randomFailures'));
  const failedShare = failures / (failures + sum(({ compressed }) => compressed.figure('compressions')) || 1);
  // Many values are candidates for both.
  return Math.floor(Math.max(sum(plainBytesOf) * savedShare * (1 - failedShare), sum(movableBytesOf)));
}

/** A list or a stream is a candidate as a whole, with the nodes that are compressed already. */
function plainBytesOf({ arena, candidates }: Keyspace): number {
  return Math.max(0, candidates.bytes(allDatabases, List.compress) - packedNodeFigure(arena, 'bytes'));
}

function movableBytesOf({ candidates, cold }: Keyspace): number {
  if (cold === undefined || cold.isFull || cold.errno !== 0) return 0;
  const keyBytes = candidates.count(allDatabases, List.move) * coldKeyBytes;
  return Math.max(0, candidates.bytes(allDatabases, List.move) - keyBytes);
}
