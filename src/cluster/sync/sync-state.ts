/** What a node with `sync-replication yes` knows about its own shard beside the register. None of it is kept over a restart. */
import type { Survivor } from '../../replication/survivors.ts';
import type { Election } from '../../replication/reach.ts';
import type { Register, Roster, Statement } from './register.ts';

/** What the cluster needs of replication. */
export interface SyncPort {
  /** Returns the id of this node's copy of the data, which changes whenever it may have lost some; '' until the data is loaded. */
  copyId(): string;
  /** Returns what counts for this node's copy once none that is in sync is left. */
  files(): Pick<Survivor, 'evidence' | 'isFromLog'>;
  /** Whether this node has keys that are only in files at the moment, during a full sync. */
  readonly hasUnloadedKeys?: boolean;
  /** Whether a former primary may still rely on the lease that this node has granted it. */
  isPromised(): boolean;
  /**
   * Begins to serve as the primary of the replicas with these copy ids, until the node follows another. `store` has a new list committed.
   * Both resolve with false if the role has changed meanwhile, which `isWanted` tells.
   */
  beginTerm(inSync: readonly string[], store: (inSync: readonly string[]) => Promise<boolean>, isWanted: () => boolean, election: Election): Promise<boolean>;
  /** Resolves when the in-sync replicas have all that was executed so far, or with false if the term is over. */
  commit(): Promise<boolean>;
}

/** The time from a node's election until it is no longer the primary. */
export interface Tenure {
  /** The epoch of the election. */
  readonly epoch: bigint;
  /** The primary that this node was connected to when it was elected; '' if there was none. */
  readonly predecessorId: string;
  /** The copy ids that the roster is to have. */
  copies: readonly string[];
  /** The newest roster of this tenure that a majority has stored. */
  committed: Roster | undefined;
  /** Whether a roster is committed, and no former primary can still serve. */
  mayServe: boolean;
}

export class SyncState {
  readonly port: SyncPort;
  shardId = '';
  tenure: Tenure | undefined;
  /** The epoch in which this node asks to write the roster, or writes it; 0 for none. */
  epoch = 0n;
  /** The epoch of its last CLUSTER FAILOVER TAKEOVER. */
  takeOverEpoch = 0n;
  /** The uptime of its first step. */
  beganMs: number | undefined;
  /** The uptime before which a primary leaves the register to another node that has asked for it. */
  yieldsUntilMs = 0;
  /** The least time for which it last did so; 0 once a roster of its own is committed. */
  yieldMs = 0;
  /** The register when this primary last considered a bid. */
  yieldedTo: Register | undefined;
  /** The last statement of each node about this shard. */
  readonly heard = new Map<string, Statement>();
  /** What each node was last told, and at which uptime. */
  readonly told = new Map<string, { readonly register: Register; readonly atMs: number }>();
  /** What this node waits for, since which uptime; Infinity once that is logged. */
  waiting = { reason: '', sinceMs: 0 };
  /** Whether something has happened that the state does not show. */
  isDue = true;

  constructor(port: SyncPort) {
    this.port = port;
  }
}
