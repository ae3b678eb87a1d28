/** What commands ask of those who move keys and slots to other nodes. */
import type { Answer, SourceMessage } from '../../cluster/migration/message.ts';
import type { Range } from '../../cluster/migration/ranges.ts';
import type { Client } from './client.ts';

/** What MIGRATE asks for. */
export interface MigrateRequest {
  readonly host: string;
  /** The port as the client has written it. */
  readonly port: string;
  readonly db: string;
  readonly timeoutMs: number;
  readonly keys: readonly Uint8Array[];
  /** Whether the keys stay here, too. */
  readonly copies: boolean;
  /** Whether the keys take the place of what the other server has under their names. */
  readonly replaces: boolean;
  /** The arguments of AUTH; there are none without it. */
  readonly credentials: readonly Uint8Array[];
}

export type MigrateOutcome = { readonly kind: 'moved' | 'no-key' } | { readonly kind: 'failed'; readonly text: string };

export interface KeyMigrations {
  /** Returns why the keys cannot be moved by this client with command `id`; '' if they can. */
  refusal(client: Client, id: number, keys: readonly Uint8Array[]): string;
  move(db: number, request: MigrateRequest): Promise<MigrateOutcome>;
  /** Has to be called before a client's CLUSTER SETSLOT takes effect. */
  beforeSetSlot(): void;
  /** Whether a slot is open, and a key may have left or arrived with MIGRATE since the node last had no open slot. */
  readonly mayHaveMovedKeys: boolean;
}

/** A migration of slots as either side knows it. */
export interface JobView {
  readonly id: string;
  readonly operation: 'import' | 'export';
  readonly ranges: readonly Range[];
  readonly sourceId: string;
  readonly targetId: string;
  /** How Redis and Valkey call the state that it is in. */
  readonly state: { readonly redis: string; readonly valkey: string };
  readonly isOver: boolean;
  readonly failure: string;
  readonly retries: number;
  readonly createdMs: number;
  /** The time at which the migration started; 0 if it has not come to that. */
  readonly startedMs: number;
  readonly updatedMs: number;
  readonly heardMs: number;
  readonly endedMs: number;
  readonly pausedMs: number;
  /** Bytes that are not applied at the other node yet. */
  readonly lagBytes: number;
}

export interface SlotMigrations {
  /** Reads words as pairs of start and end. Returns the text of an error if they are none. */
  readRanges(words: readonly string[]): Range[] | string;
  /** Begins a migration to this node. Returns its id or the text of an error. */
  requestImport(ranges: readonly Range[]): { readonly id: string } | { readonly error: string };
  /** Begins migrations from this node, all or none, as the words of CLUSTER MIGRATESLOTS say. Returns the text of an error. */
  beginExports(words: readonly string[]): string | undefined;
  /** Cancels the migrations from this node. Returns false if there are none. */
  cancelExports(): boolean;
  /** Cancels the task with this id, or all tasks, and returns how many they were. */
  cancel(id: string | undefined): number;
  /** Returns the migrations that the node knows, the newest first. */
  views(): JobView[];
  /** Whether keys of the slot are not to be seen. */
  hides(slot: number): boolean;
  /** Returns the lines about migrations in CLUSTER INFO. */
  infoText(): string;
  /** Returns the direction of a migration that SETSLOT of this slot would disturb, if there is one. */
  activityAt(slot: number): 'export' | 'import' | undefined;

  // What other nodes ask for.

  establish(client: Client, id: string, sourceId: string, ranges: readonly Range[]): Promise<Answer>;
  /** The same for a Valkey, which goes on to send what belongs to the slots over the client's connection. */
  establishFromValkey(client: Client, id: string, sourceId: string, ranges: readonly Range[]): Promise<Answer>;
  receive(client: Client, id: string, message: SourceMessage): Promise<Answer>;
  /** The bytes are needed only during the call. */
  apply(client: Client, id: string, shard: number, bytes: Uint8Array): Answer | Promise<Answer>;
  requested(id: string, targetId: string, ranges: readonly Range[]): string | undefined;
}
