/** The parsed arguments of `tessera cluster`. */
import type { BackupTask, LocalPlan, PlanRequest, RestoreTask } from '../arguments.ts';
import type { Access, Address } from '../connect.ts';
import type { Source } from '../server-arguments.ts';

export interface CreateRequest extends LocalPlan {
  readonly action: 'create';
  /** The number of nodes that share the slots. */
  readonly nodeCount: number;
  /** The number of replicas of each of them. */
  readonly replicaCount: number;
  /** Whether a witness comes after them. */
  readonly hasWitness: boolean;
  readonly basePort: number;
  /** The bus port of the first node. */
  readonly baseBusPort: number;
}

export interface StatusRequest extends Source {
  readonly action: 'status';
  readonly asJson: boolean;
  readonly showsShards: boolean;
}

export type ClusterRequest =
  CreateRequest | StatusRequest | { readonly action: 'start' | 'stop'; readonly dir: string };

export const measures = ['memory', 'load', 'keys', 'slots'] as const;
/** What is evened out between primaries. */
export type Measure = (typeof measures)[number];

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

export type AddTask = {
  action: 'add';
  primaries: readonly HostPort[];
  replicas: readonly HostPort[];
  primaryName: string | undefined;
};
export type RemoveTask = { action: 'remove'; names: readonly string[] };
export type RebalanceTask = { action: 'rebalance'; measure: Measure; tolerance: number; sampleMs: number };
export type RestartTask = {
  action: 'restart';
  allowsDowntime: boolean;
  isPrimariesFirst: boolean;
  startsOver: boolean;
};
export type Task = AddTask | RemoveTask | RebalanceTask | BackupTask | RestoreTask | RestartTask;
export type FleetAction = Task['action'];

export interface FleetRequest extends PlanRequest {
  readonly task: Task;
  /** A cluster that `create` has made, or some members of any cluster. */
  readonly from: { readonly dir: string } | { readonly addresses: readonly Address[] };
  readonly access: Access;
}
