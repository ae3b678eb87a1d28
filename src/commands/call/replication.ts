/** The node's part in replication, as commands see it. */
import type { ReplicaLink } from '../../cluster/migration/replicas.ts';
import type { ReplicationFigures } from '../../observe/replication-figures.ts';
import type { Client } from './client.ts';

export interface Replication {
  figures(): ReplicationFigures;
  /** Follows a server from now on, whose data takes the place of this node's. Resolves when nothing of a former primary is executed any more. */
  follow(host: string, port: number): Promise<void>;
  /** Goes on as a primary with the data as it is. Resolves when nothing of a former primary is executed any more. */
  lead(): Promise<void>;

  readonly isReplica: boolean;
  readonly end: StopWait;
  readonly slotMarks: SlotMarks;
  readonly sync: {
    readonly isOn: boolean;
    /** Undefined unless the node is an elected primary under synchronous replication. */
    readonly primary: { readonly lineage: string } | undefined;
    /** Resolves with whether a command's reply may leave, once `outcome` has and all that the command has seen is committed. */
    commit(outcome: Promise<void> | undefined): Promise<boolean>;
  };
  /** Whether the client is a replica of this node. */
  isReplicaOf(client: Client): boolean;
  /** Takes note of what a client says of itself before it becomes a replica. */
  introduce(client: Client, facts: ReplicaFacts): void;
  /**
   * Makes the client a replica, which has the history `id` up to the byte before `next`, counted from 1; without `id` it has nothing,
   * and only asks for the data. What it gets follows by itself. Returns an error instead if there is nothing to give.
   */
  serve(client: Client, id: string | undefined, next: number, mayListUsers: boolean): string | undefined;
  /** Closes the link to the primary. The node connects again, and asks for the stream from where it is. */
  disconnectPrimary(): void;
  /** The primary, whose data has the history `id`, asks this node to take its place. Resolves with an error, or nothing once it leads. */
  takePlace(id: string): Promise<string | undefined>;
  /** Makes a replica take this node's place. Returns an error if that cannot begin. */
  failOver(request: FailoverRequest): string | undefined;
  /** Ends the failover that is under way. Returns false if there is none. */
  abortFailover(): boolean;
  /** Notes that a replica has executed the stream up to `offset`, and has it on disk up to `synced`. */
  acknowledge(client: Client, offset: number, synced: number | undefined, isBusy?: boolean): void;
  /** Takes a synchronous replica's answer to the note that was sent at `sentAtMs`. */
  takeLease(client: Client, sentAtMs: number, copyId: string): void;
  /** Has a synchronous replica told as soon as `offset` is committed. */
  awaitCommit(client: Client, offset: number): void;

  /** Resolves when everything that was taken up so far is executed and counted in the stream; undefined if nobody counts. */
  settle(): Promise<void> | undefined;
  /** Calls back, mostly at once, with the end of everything that was executed before the call, in bytes of the stream. */
  findEnd(found: (offset: number) => void): void;
  /** Count the replicas that have executed the stream up to `offset`, and those that have it on disk up to there. */
  acknowledged(offset: number): number;
  synced(offset: number): number;
  /** Returns the connections of the replicas that acknowledge the stream, or will after their full sync. */
  replicaLinks(): ReplicaLink[];
  /** With `wantsSync`, replicas also sync their append-only files at once, and then answer again. */
  askForAcks(wantsSync?: boolean): void;
  /** Calls back after each acknowledgement, and when `appendonly` changes. Returns a function that ends this. */
  onAcknowledged(callback: () => void): () => void;
}

/** Lets SETSLOT wait, for two seconds at most, until connected replicas know what it does. */
export interface SlotMarks {
  /** Tells them that this node is about to take a slot that it imports, before any other node can hear of that. */
  announceTaking(slot: number): Promise<void>;
  /** Resolves when they have this node's marks as they are now. */
  replicated(): Promise<void>;
}

export interface FailoverRequest {
  /** The replica that is to lead; undefined for whichever has everything first. */
  readonly target: { readonly host: string; readonly port: number } | undefined;
  /** Whether the target leads after the time is over, whatever data it has. */
  readonly isForced: boolean;
  /** The longest time that the replica is waited for; 0 for no limit. */
  readonly timeoutMs: number;
}

export interface ReplicaFacts {
  readonly port?: number;
  readonly ip?: string;
  /** Whether the replica can be sent a data set whose end is told by a mark, and can be told another id when it goes on. */
  readonly knowsEndMark?: boolean;
  readonly knowsNewIds?: boolean;
  readonly takesUncompressed?: boolean;
  readonly compressesValues?: boolean;
  /** Whether it ends its link at a command that it cannot apply. */
  readonly checksCommands?: boolean;
  /** Whether it is a Valkey that has types of its own in data sets. */
  readonly isValkey?: boolean;
  /** What its greeting tells of a Redis or Valkey. */
  readonly hasToldPort?: boolean;
  readonly valkeyVersion?: string;
  readonly isRedis8?: boolean;
  /** The name of a synchronous replica among those who elect, and whether it may be in sync. */
  readonly syncName?: string;
  readonly isSyncEligible?: boolean;
  readonly knowsLineage?: boolean;
  readonly hasSlowDisk?: boolean;
  /** Which node of the cluster the replica is. */
  readonly nodeId?: string;
  /** Whether the replica wants the data set and nothing behind it. */
  readonly wantsDataOnly?: boolean;
  /** Whether the replica wants a data set without keys, and whether that is to hold the libraries of functions. */
  readonly wantsNoData?: boolean;
  readonly wantsFunctions?: boolean;
}

/** What the node waits for before it stops. */
export interface StopWait {
  /** Whether a stop waits until replicas have everything. */
  isWanted: boolean;
  /** Calls off a stop that is waiting for replicas. Returns false if there is none. */
  callOff(): boolean;
}

/** What `lead` rejects with if the node stays a replica. The message is the error reply. */
export class PromotionRefusal extends Error {}
