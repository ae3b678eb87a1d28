/**
 * All that the main thread and a front door say to each other. A client is named by its position.
 *
 * Bytes from the main thread are for a client's socket. Bytes from a door come from another node, whose link the main thread has taken over.
 */
import type { Login } from '../../commands/call/client.ts';
import type { UserChanges } from '../../acl/access-control.ts';
import type { Request } from '../../protocol/request.ts';
import type { StreamHandle } from '../../shard/stream-output.ts';
import type { Addresses, Connection } from '../../socket/connection.ts';
import type { NewSocket } from '../../socket/new-sockets.ts';
import type { TlsSettings } from '../../socket/tls-settings.ts';
import type { Modes } from '../clients/modes.ts';
import type { NodeView } from './node-view.ts';

export interface Newcomer extends NewSocket {
  readonly kind: 'socket';
  readonly client: number;
  readonly id: number;
}

/** A command for the main thread, with all that it may have to know of the client. */
export interface MainCall {
  /** The bytes of a short request are a Latin-1 text, so that JSON can hold the letter. */
  readonly request: Pick<Request, 'id' | 'slot'> & {
    readonly args: readonly number[];
    readonly bytes: Uint8Array | string;
  };
  readonly user: string;
  readonly name: string;
  readonly login: Login | undefined;
  readonly relayedAddress: string | undefined;
  readonly isSilent: boolean;
  readonly modes: Pick<
    Modes, 'db' | 'resp' | 'noTouch' | 'importBit' | 'readonlyMode' | 'redirects' | 'asking' | 'isShown'
  >;
}

export type SocketFacts = Addresses & Pick<Connection, 'descriptor'> & { readonly isOnWire: boolean };

export type ToClient = { readonly client: number } & (
  /**
   * The reply is whole. With `progress` the client is another node, and the main thread takes over its link. The door then keeps two numbers
   * there: the bytes that have come since, less the output's `pendingBytes`, and less its `backlogBytes`.
   * With `wantsSocket` no more bytes come, and the door answers with `released` once it has sent those so far.
   */
  | { readonly kind: 'done'; readonly progress?: Float64Array; readonly wantsSocket?: boolean }
  /** The command waits for replicas, which CLIENT LIST calls blocked. */
  | { readonly kind: 'blocked' }
  /** The client's transaction has the node to itself. */
  | { readonly kind: 'granted' }
  /** What the client has waited for is over. */
  | { readonly kind: 'resume' }
  | { readonly kind: 'flow'; readonly isReading: boolean }
  | { readonly kind: 'close'; readonly isAfterFlush: boolean });

export type FromClient = { readonly client: number } & (
  | { readonly kind: 'call'; readonly call: MainCall; readonly socket: SocketFacts }
  | { readonly kind: 'ask-alone'; readonly socket: SocketFacts }
  | { readonly kind: 'end-alone' }
  /** The socket and its TLS session are the main thread's. The door counts the client until the letter `close`. */
  | { readonly kind: 'released'; readonly socket: number; readonly tls: bigint | undefined }
  | { readonly kind: 'closed' }
  /** Shards have done with the client's position. This is the last letter about it. */
  | { readonly kind: 'free' });

/** A task for all doors (commands/call/doors.ts), and its result. */
export type TaskLetter =
  | { readonly kind: 'task'; readonly number: number; readonly name: string; readonly args: readonly unknown[] }
  | { readonly kind: 'result'; readonly number: number; readonly value?: unknown; readonly error?: unknown };

export type ToDoor =
  | Newcomer
  | ToClient
  | TaskLetter
  /** A task for which the main thread waits in place. */
  | { readonly kind: 'task-now'; readonly name: string; readonly args: readonly unknown[] }
  | { readonly kind: 'message'; readonly channel: string; readonly content: string; readonly isSharded: boolean }
  /** Positions for the clients that the door accepts itself. */
  | { readonly kind: 'positions'; readonly positions: readonly number[] }
  | { readonly kind: 'tls'; readonly settings: TlsSettings | undefined }
  | { readonly kind: 'view'; readonly view: NodeView }
  /** The change that the last views have told of is whole. */
  | { readonly kind: 'settled' }
  | { readonly kind: 'users'; readonly users: UserChanges }
  | { readonly kind: 'stream'; readonly stream: StreamHandle }
  | { readonly kind: 'stop' };

export type ToMain = FromClient | TaskLetter | { readonly kind: 'ready'; readonly bell: number | undefined } | { readonly kind: 'overdue' };
