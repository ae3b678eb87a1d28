/**
 * Estimates how much memory could be freed without the loss of a key, by compression or on disk. It reads only counts,
 * and so needs no lock.
 *
 * Only a trial tells what a value saves, so the values that have not been tried are taken to be like those that have.
 * Before the first trial the estimate is 0. Compression begins before a node counts as nearly full, and a value that
 * does not shrink stops being a candidate. The least used values are tried first and may be unlike the others, so a
 * sample of all candidates tells which share looks random.
 */
import { allDatabases, List } from './candidates.ts';
import { typeOf, valueLength, valueOffset, ValueType } from './entry.ts';
import type { Keyspace } from './keyspace.ts';
import { looksRandom } from './looks-random.ts';
import { packedNodeFigure } from '../structures/packed-node.ts';

/** About so much of a key stays in memory when its value goes to disk. */
const coldKeyBytes = 64;
/** Each sample takes this share of the weight from those before it. */
const sampleDecay = 1 / 32;

/** Notes a candidate for compression that was drawn at random. The caller has the shard's lock. */
export function noteSampled(keyspace: Keyspace, entry: number): void {
  const { arena, compressed } = keyspace;
  const bytes = keyspace.entryBytes(entry);
  const length = typeOf(arena, entry) === ValueType.string ? valueLength(arena, entry) : 0;
  const isRandom = length > 0 && looksRandom(arena.u8, valueOffset(arena, entry) + (length >> 1), length >> 1);
  compressed.addTo('sampledBytes', bytes - compressed.figure('sampledBytes') * sampleDecay);
  compressed.addTo(
    'sampledRandomBytes',
    bytes * Number(isRandom) - compressed.figure('sampledRandomBytes') * sampleDecay,
  );
}

export function freeableBytesOf(keyspaces: readonly Keyspace[]): number {
  const sum = (figure: (keyspace: Keyspace) => number): number =>
    keyspaces.reduce((total, keyspace) => total + figure(keyspace), 0);
  const savedBytes = Math.max(
    0,
    sum(({ compressed }) => compressed.figure('savedBytes')),
  );
  const savedShare = savedBytes / (savedBytes + sum(({ compressed }) => compressed.figure('bytes')) || 1);
  const failures = sum(({ compressed }) => compressed.figure('failures'));
  const failedShare = failures / (failures + sum(({ compressed }) => compressed.figure('compressions')) || 1);
  const sampledBytes = sum(({ compressed }) => compressed.figure('sampledBytes'));
  const randomShare = sum(({ compressed }) => compressed.figure('sampledRandomBytes')) / (sampledBytes || 1);
  const shrinkingBytes = sum(plainBytesOf) * (1 - Math.max(failedShare, randomShare));
  // Many values are candidates for both.
  return Math.floor(Math.max(shrinkingBytes * savedShare, sum(movableBytesOf)));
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
