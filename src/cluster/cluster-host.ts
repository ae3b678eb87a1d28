/** What a cluster node needs of the server around it. */
import type { Random } from '../base/random.ts';
import type { ReplicationPort } from './replication-port.ts';
import type { StateFile } from './state-keeper.ts';
import type { SyncPort } from './sync/sync-state.ts';

export interface ClusterHost {
  readonly file: StateFile;
  /** Returns 40 random hex digits. */
  newId(): string;
  keyCount(): number;
  slotKeyCount(slot: number): number;
  /** Removes all keys. Called when a replica is reset. */
  dropKeys(): Promise<void>;
  /** Returns the time in milliseconds since 1970. */
  now(): number;
  /** Returns the milliseconds since some moment, by a clock that nobody sets. */
  uptimeMs(): number;
  readonly random: Random;
  /** The link to a primary; undefined while this node cannot follow one. */
  readonly replication: ReplicationPort | undefined;
  /** Undefined where replication is asynchronous. */
  readonly syncPort?: SyncPort | undefined;
}
