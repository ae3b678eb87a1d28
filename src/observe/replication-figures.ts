/** The figures that INFO and ROLE show about the node's place in replication. */
import type { Incidents } from '../base/incidents.ts';
import type { ConfigValues } from '../config/options.ts';
import type { ArchiveFigures } from './info/archive-section.ts';

export interface ReplicationFigures {
  /** Whether a full sync waits, since the data that it would replace could not be saved aside. */
  readonly holdsUnsavedData?: boolean;
  /** Undefined without archive-url. */
  readonly archive?: { figures(): ArchiveFigures } | undefined;
  readonly history: { readonly id: string; readonly offset: number; readonly formerId: string; readonly formerEnd: number };
  /** The link to the primary that the node follows; undefined if it follows none. */
  readonly following: FollowingFigures | undefined;
  readonly replicas: readonly ReplicaFigures[];
  /** When the node ends at the latest, in milliseconds since 1970, if it waits for replicas before that. */
  readonly stopsAtMs: number | undefined;
  readonly failover: 'no-failover' | 'waiting-for-sync' | 'failover-in-progress';
  /** The part of the stream that is kept for replicas that come back; undefined while nothing is kept. */
  readonly backlog: { readonly sizeBytes: number; readonly firstByte: number; readonly keptBytes: number; readonly usedBytes: number } | undefined;
  /** How often the node has taken the place of a primary that it had followed. */
  readonly promotions?: Incidents;
  /** How often replicas were sent all data, could go on where they were, or asked to go on and could not. */
  readonly syncs: {
    readonly full: number;
    readonly continued: number;
    readonly refused: number;
    /** The full syncs that were backups. */
    readonly backups?: number;
  };
}

export interface FollowingFigures {
  readonly primary: { readonly host: string; readonly port: number };
  readonly state: 'connect' | 'connecting' | 'handshake' | 'sync' | 'connected';
  /** When the primary was last heard, in milliseconds since 1970; 0 if never. */
  readonly heardMs: number;
  readonly downSinceMs: number;
  /** When the link last came up; 0 if never. */
  readonly upSinceMs: number;
  /** For how long the link was down since it first came up, without the time since it last went down. */
  readonly downMs: number;
  /** How often the node has tried to connect since it chose this primary, and since the link was last up. */
  readonly attempts: { readonly total: number; readonly current: number };
  /**
   * The data that the node had and the primary did not when it began to follow; undefined if it did not lead before, or if nobody
   * knows.
   */
  readonly loss: { readonly byteCount: number; readonly commandCount: number | undefined } | undefined;
  /** The data set that is being received, if any. */
  readonly payload: { readonly totalBytes: number | undefined; readonly receivedBytes: number } | undefined;
}

export interface ReplicaFigures {
  readonly ip: string;
  readonly port: number;
  readonly state: 'wait_bgsave' | 'send_bulk' | 'online';
  /** The offset in the stream up to which the replica has everything, as it has said itself. */
  readonly offset: number;
  readonly acknowledgedMs: number;
  /** The number of bytes that were sent to the replica and that it has not taken yet. */
  readonly owedBytes: number;
  /** Whether it takes only a snapshot. Monitors are not told of it, since they would miss a replica when it ends. */
  readonly isBackup?: boolean;
  /** Whether it keeps the data, and has not said that it compresses. */
  readonly needsPlainMemory?: boolean;
  /** Set while it is slow to answer. */
  readonly slowness?: Slowness | undefined;
}

export interface Slowness {
  readonly delayMs: number;
  /** Whether replies wait for the replica, and whether it calls its disk slow. */
  readonly isAwaited: boolean;
  readonly hasSlowDisk: boolean;
}

/** Returns the whole seconds since a replica last acknowledged. */
export function lagSeconds({ acknowledgedMs }: ReplicaFigures, nowMs: number): number {
  return Math.floor((nowMs - acknowledgedMs) / 1000);
}

/** Counts the replicas that satisfy `min-replicas-max-lag`; undefined if writes need no replicas. */
export function goodReplicaCount(
  values: Pick<ConfigValues, 'min-replicas-to-write' | 'min-replicas-max-lag'>, replicas: readonly ReplicaFigures[], nowMs: number,
): number | undefined {
  const maxLagSeconds = values['min-replicas-max-lag'];
  if (values['min-replicas-to-write'] === 0 || maxLagSeconds === 0) return undefined;
  return replicas.filter((replica) => replica.state === 'online' && lagSeconds(replica, nowMs) <= maxLagSeconds).length;
}
