/** What the jobs of a migration need of the node, on either side. */
import type { ClusterNode } from '../../../cluster/cluster-node.ts';
import type { Range } from '../../../cluster/migration/ranges.ts';
import type { NodeInfo } from '../../../cluster/node-info.ts';
import type { KeySummary } from '../../../keyspace/key-digests.ts';
import type { Host } from '../../host.ts';

/**
 * The other node of a migration. `login` is the AUTH command that an operator has given for it, a character for a byte.
 */
export type Peer = NodeInfo & { readonly login?: readonly string[] | undefined };

export interface JobHost {
  readonly server: Host;
  readonly cluster: ClusterNode;
  now(): number;
  /** Logs a defect of ours. */
  noteDefect(error: unknown): void;
  /** Does what has to be done in any case: again, if a defect prevents it. Resolves with undefined if the node stops before that. */
  insist<Result>(action: () => Promise<Result>): Promise<Result | undefined>;
  /** Sets the marks and holds of slots anew, as the states of all tasks require. Called when a task has taken a step. Never throws. */
  readonly settle: () => void;
  /**
   * Sums up the keys of slots, behind all commands so far. The first time that takes a walk in steps, which ends with
   * undefined once the task is over.
   */
  sumKeys(task: { readonly ranges: readonly Range[]; readonly isOver: boolean }): Promise<KeySummary | undefined>;
  /** Syncs everything that was executed so far, if there is a log. */
  sync(): Promise<void>;
  /** How long a destination's replicas are waited for. */
  readonly replicaWaitMs: number;
  /**
   * Resolves when all replicas that could be elected have what was executed so far. Rejects with the reason if one has
   * not in time. While the source's writes are paused, one that is not connected is not waited for.
   */
  replicate(areWritesPaused: boolean): Promise<void>;
  /** Resolves when those that follow the stream lack at most `lackedBytes` of it. Rejects as `replicate` does. */
  keepPace(lackedBytes: number): Promise<void>;
  /**
   * Deletes the keys of slots that are not this node's, and syncs that. A replica's keys go when its primary deletes them. Resolves with false
   * if the node stops before that is done; nodes.conf then has the next start go on.
   */
  drop(ranges: readonly Range[]): Promise<boolean>;
}
