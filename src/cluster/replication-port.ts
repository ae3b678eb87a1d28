/**
 * The interface between a node's role in its cluster and its link to a primary. The cluster decides whom to follow; the link
 * brings the data and tells how far it is.
 */
export interface ReplicationPort {
  /** Follows the node at this place from now on. Nothing changes if it is followed already. */
  follow(primary: PrimaryPlace): void;
  /** Makes the node a primary with the data that it has. Its replicas stay, under a new replication id. */
  lead(): void;
  /** Returns how far the data is. Called ten times a second, and for every header of the bus. */
  progress(): ReplicationProgress;
  /** Resolves when the effects of everything that was executed so far are counted in `offset`. */
  settle(): Promise<void>;
}

export interface PrimaryPlace {
  /** The node that is expected there. */
  readonly nodeId: string;
  readonly ip: string;
  readonly port: number;
  readonly overTls: boolean;
}

export interface ReplicationProgress {
  /**
   * The number of bytes of the primary's stream that a replica has applied, or 0 if its data set is not complete. A primary has
   * the offset here at which its own stream ends.
   */
  readonly offset: number;
  /** Whether a replica has its primary's data set and receives what is new. */
  readonly isConnected: boolean;
  /** Whether it has been connected to its present primary, be it only between two ticks. */
  readonly wasConnected?: boolean;
  /** Whether a replica has given up its data in a full sync, and has not got the new data. */
  readonly lacksData?: boolean;
  /** When a replica last heard its primary over the link, in milliseconds since 1970; 0 if not since the start. */
  readonly heardMs: number;
}

/** The progress of a node that has no link. */
export const noProgress: ReplicationProgress = { offset: 0, isConnected: false, heardMs: 0 };
