/**
 * Lets replicas that need the whole data set wait for each other, so that one snapshot is enough for all of them. They wait for
 * repl-diskless-sync-delay seconds from the first one on, or until repl-diskless-sync-max-replicas are there. In a cluster nobody
 * waits once all replicas are connected that the cluster knows of this node, and a synchronous replica never waits.
 */
import { replicasOf } from '../../cluster/state.ts';
import type { ClusterState } from '../../cluster/state.ts';
import type { Host } from '../host.ts';
import type { Replica } from './replica.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'clock' | 'config' | 'cluster'>;

export interface SyncQueueParts {
  readonly host: Surroundings;
  /** Returns how many replicas of this node are connected, whether or not they need data. */
  readonly connectedCount: () => number;
  /** Sends all of `replicas` the same data set. */
  readonly begin: (replicas: readonly Replica[]) => void;
}

export class SyncQueue {
  readonly #parts: SyncQueueParts;
  #waiting: Replica[] = [];
  /** Since when the replica has waited that came first. */
  #sinceMs = 0;

  constructor(parts: SyncQueueParts) {
    this.#parts = parts;
  }

  add(replica: Replica): void {
    if (this.#waiting.length === 0) this.#sinceMs = this.#parts.host.clock.now();
    this.#waiting.push(replica);
    this.#look();
  }

  everySecond(): void {
    this.#waiting = this.#waiting.filter(({ session }) => !session.connection.isClosed);
    this.#look();
  }

  #look(): void {
    const waiting = this.#waiting;
    if (waiting.length === 0 || !this.#isTime()) return;
    this.#waiting = [];
    // Replicas of different kinds cannot share a data set: some get a stream, some a file whose length they are told, some no data or functions
    // alone, Valkey's get types of its own, and not all may see the users.
    for (const isAlike of [takesNothing, takesFunctions, takesStream, takesFile, takesValkeyTypes]) {
      for (const replicas of Map.groupBy(waiting.filter(isAlike), ({ mayListUsers }) => mayListUsers).values()) this.#parts.begin(replicas);
    }
  }

  #isTime(): boolean {
    const { host: { clock, config: { values }, cluster }, connectedCount } = this.#parts;
    const enoughCount = values['repl-diskless-sync-max-replicas'] || Infinity;
    const isLongEnough = clock.now() - this.#sinceMs >= values['repl-diskless-sync-delay'] * 1000;
    if (this.#waiting.some(({ syncName }) => syncName !== '')) return true;
    return !values['repl-diskless-sync'] || isLongEnough || this.#waiting.length >= enoughCount || connectedCount() >= replicaCountIn(cluster?.state);
  }
}

/** Returns how many replicas of this node the cluster knows; Infinity if it knows of none. */
function replicaCountIn(state: ClusterState | undefined): number {
  return (state !== undefined && replicasOf(state, state.myId).length) || Infinity;
}

const takesNothing = ({ wantsNoData, wantsFunctions }: Replica): boolean => wantsNoData && !wantsFunctions;
const takesFunctions = ({ wantsFunctions }: Replica): boolean => wantsFunctions;
const takesStream = ({ wantsNoData, knowsEndMark, isValkey }: Replica): boolean => !wantsNoData && knowsEndMark && !isValkey;
const takesFile = ({ wantsNoData, knowsEndMark, isValkey }: Replica): boolean => !wantsNoData && !knowsEndMark && !isValkey;
const takesValkeyTypes = ({ wantsNoData, isValkey }: Replica): boolean => !wantsNoData && isValkey;
