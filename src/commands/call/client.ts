/**
 * A client as commands see it: who it is, how it has asked to be treated, and what CLIENT LIST tells of it.
 */
import type { Connection } from '../../socket/connection.ts';
import type { KnownUser } from '../acl/access.ts';
import type { Subscriptions } from '../../messages/subscriptions.ts';
import type { TrackedClient, TrackingMode } from '../../messages/tracking.ts';
import type { Fieldsets } from '../hash/fieldsets.ts';

export interface Client {
  readonly id: number;
  /** The client's position in the tables that threads share. */
  readonly index: number;
  readonly connection: Connection;
  /** The number of the client's door; 0 is the main thread's. */
  readonly door?: number;
  readonly who: ClientIdentity;
  readonly modes: ClientModes;
  readonly wait: {
    /** Whether the client's command waits for others: the end of a pause, or a lock. */
    readonly isBlocked: boolean;
    /** Whether the client's transaction is being executed, and has the node to itself. */
    readonly isAlone: boolean;
    /** The client's command that has to wait. */
    readonly held: { readonly args: Int32Array } | undefined;
  };
  readonly lastInteractionMs: number;
  /** What the client is subscribed to; undefined while that is nothing. */
  subscriptions: Subscriptions | undefined;
  /** Whether the connection closes when the replies are out. No further command is executed. */
  closing: boolean;
  /** The client's link to the primary of a group, which has to hear of HELLO and RESET. */
  readonly relay?: { refresh(): void; leave(): void } | undefined;
  /** Whether the client has closed its side of the connection. */
  readonly ended: boolean;

  /** What the client has queued since MULTI. */
  readonly transaction: Readonly<Record<'count' | 'byteLength' | 'memoryBytes', number>> | undefined;
  /** The keys that the client watches, with their databases. */
  readonly watchedKeys: ReadonlySet<string>;
  /** The memory that its watches take until they are ended. */
  readonly watchedBytes: number;
  /** Whether a key that the client watches has been changed, so that EXEC will fail. */
  readonly isWatchBroken: boolean;
  /** The replies that came before their turn and are kept, in bytes. */
  readonly replies: { readonly earlyBytes: number };
  /** The full name of the last command, such as `client|list`; undefined before the first command and after an unknown one. */
  readonly lastCommandName: string | undefined;
  readonly commandCount: number;

  beginTransaction(): void;
  authenticate(user: KnownUser): void;
  /** Does what RESET asks for. The client is `user` from then on. */
  reset(user: KnownUser, isAuthenticated: boolean): void;
}

export interface ClientIdentity {
  readonly createdMs: number;
  name: string;
  libName: string;
  libVersion: string;
  readonly user: string;
  readonly account: KnownUser;
  readonly authenticated: boolean;
  /** Whether the client is sent the stream of what changes (PSYNC). */
  readonly isReplica: boolean;
  /** Whether the client is this node's primary, whose stream it executes. */
  readonly isPrimary: boolean;
  /** Whether the client brings what another server has executed, such as the stream of a primary. */
  readonly isReplaying: boolean;
  /** The member of the group whose client the connection stands for, and that client's id and address there. */
  relayed?: { readonly member: string; readonly id: number; readonly address: string } | undefined;
  /** Whether the client is another member of this node's group, whose commands are for this node alone. */
  readonly isMember?: boolean;
  readonly login?: Login | undefined;
}

export interface Login {
  readonly user: string;
  /** The password's SHA-256, `certificate` or `none`. */
  readonly proof: string;
  readonly uptimeMs: number;
  /** Whether the member has had no primary since. */
  isProvisional: boolean;
}

export interface ClientModes {
  db: number;
  resp: 2 | 3;
  noEvict: boolean;
  noTouch: boolean;
  /** Whether the client has sent READONLY in a cluster. */
  readonlyMode: boolean;
  /** Whether the client has sent ASKING, which holds for the next command. */
  asking: boolean;
  /** Whether the client follows redirects, as it has told by CLIENT CAPA. */
  redirects: boolean;
  /** `importContext` (channel/records.ts) after CLIENT IMPORT-GUARD ON, else 0. */
  importBit?: number;
  /** Whether the connection carries the commands of many clients of another node, which applies their limits. */
  isShared?: boolean;
  /** The fieldsets that HIMPORT has prepared; undefined if there are none. */
  fieldsets: Fieldsets | undefined;
  /** How the client is told of keys that it has read when they change; undefined if it is not. */
  tracking: TrackingMode<TrackedClient> | undefined;
  /** Whether the client has sent CLIENT CACHING, which holds for the next command. */
  isCachingSwitched: boolean;
  /** Whether the client sees what others execute (MONITOR). */
  readonly isMonitor: boolean;
  /** Whether the client gets no replies to its commands: CLIENT REPLY OFF or SKIP. */
  readonly isSilent: boolean;
  /** Does what CLIENT REPLY asks for. */
  setReplies(mode: 'on' | 'off' | 'skip'): void;
}
