/** The parsed arguments of `tessera group`. */
import type { BackupTask, LocalPlan, PlanRequest, RestoreTask } from '../arguments.ts';
import type { Source } from '../server-arguments.ts';

export interface CreateGroupRequest extends LocalPlan {
  readonly action: 'create';
  readonly memberCount: number;
  /** Whether the last member is a witness. */
  readonly hasWitness: boolean;
  readonly basePort: number;
}

export interface ChangeRequest extends Source {
  readonly action: 'add' | 'remove' | 'failover';
  /** The member that it is about; undefined for a failover to any replica. */
  readonly member: string | undefined;
}

export interface FilesRequest extends Source {
  readonly action: 'diff' | 'apply';
  readonly prunes: boolean;
  /** Whether `apply` goes on without asking, even if it lets everybody or nobody in. */
  readonly isConfirmed: boolean;
  readonly asJson: boolean;
}

export interface OperateRequest extends Source, PlanRequest {
  readonly action: 'operate';
  readonly task: BackupTask | RestoreTask | { readonly action: 'restart'; readonly startsOver: boolean };
}

export type GroupRequest =
  | CreateGroupRequest
  | (Source & { readonly action: 'status'; readonly asJson: boolean })
  | ChangeRequest
  | FilesRequest
  | OperateRequest
  | { readonly action: 'start' | 'stop'; readonly dir: string };
