/**
 * Writes into snapshots which place in the history they have, so that a node that starts with one goes on from there. A file without a place
 * means a full sync, so whatever is not certain is left out.
 */
import type { History } from '../../replication/history.ts';
import { earlyFacts, type Facts, lateFacts, type Place } from '../../replication/place.ts';
import type { Host } from '../host.ts';
import type { SnapshotOptions } from '../persistence/snapshots.ts';
import type { StreamSource } from './stream-source.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'order' | 'pool'>;

export interface PlaceSource extends Pick<StreamSource, 'atMoment'> {
  readonly history: History;
  readonly isReplica: boolean;
}

/** What a snapshot says of its place. */
export type PlaceOptions = Pick<SnapshotOptions, 'aux' | 'lateFacts'>;

/** Calls `begin`, which has to begin the snapshot within the call, at one place among all commands. It is handed what the file is to say. */
export async function beginAtPlace<T>(host: Surroundings, source: PlaceSource, begin: (options: PlaceOptions) => T): Promise<T> {
  const { promise, resolve } = Promise.withResolvers<Facts>();
  let place: Pick<Place, 'id' | 'offset'> | undefined;
  const hold = (offset: number): void => {
    const { id, isExact } = source.history;
    if (isExact) place = { id, offset };
  };
  try {
    const begun = await source.atMoment(hold, (db) => begin({ aux: earlyFacts(db), lateFacts: promise }));
    if (place !== undefined && !(source.isReplica && await hasOwnKeys(host))) resolve(lateFacts(place));
    return begun;
  } finally {
    // The snapshot waits for its facts, whatever has failed.
    resolve({});
  }
}

/**
 * Whether clients of this replica have written keys that expire. Files do not tell them from the primary's keys, so that nobody would remove them
 * after a start: the full sync does.
 */
export async function hasOwnKeys(host: Surroundings): Promise<boolean> {
  await host.order(() => ({ order: 'hello' }));
  return hasOwnKeysNow(host);
}

export function hasOwnKeysNow({ pool: { keyspaces } }: Pick<Host, 'pool'>): boolean {
  return keyspaces.some((keyspace) =>
    Array.from({ length: keyspace.databaseCount }, (_, db) => keyspace.ownExpiringCount(db)).some((count) => count > 0));
}
