/**
 * All that the main thread and a front door say to each other. docs/execution.md tells how a client moves between them.
 *
 * A client is named by its serial number. Bytes from a door are what a lent client has sent, and bytes from the main thread are for a client's
 * socket.
 */
import type { Socket } from 'node:net';
import type { ClientReport } from '../../commands/call/client.ts';
import type { StreamHandle } from '../../shard/stream-output.ts';
import type { ConnectionKind } from '../../socket/connection.ts';
import type { TlsSettings } from '../../socket/tls-settings.ts';
import type { ClientState, KnownClient, RequestData } from './client-state.ts';
import type { ForwardingView } from './forwarding-view.ts';
import type { NodeView } from './node-view.ts';

export type ClientLetter = { readonly client: number } & (
  /** The main thread has opened a session at this position. The door begins to read. */
  | { readonly kind: 'open'; readonly position: number }
  /** The door serves the client from here on. `input` has not been executed, and `seenBytes` is all that has come from the door so far. */
  | { readonly kind: 'hand-back'; readonly who: KnownClient; readonly state: ClientState; readonly input: Uint8Array; readonly seenBytes: number }
  /** These bytes have crossed with `hand-back`, and follow its input. */
  | { readonly kind: 'bounce'; readonly input: Uint8Array }
  /** The main thread has taken so many bytes of a lent client in all, and wants more or not. */
  | { readonly kind: 'flow'; readonly seenBytes: number; readonly isReading: boolean }
  /** The client's rights have changed, so its next command is the main thread's. */
  | { readonly kind: 'recall' }
  /** What the client has waited for is over. */
  | { readonly kind: 'resume' }
  | { readonly kind: 'unblock'; readonly error: string | undefined }
  | { readonly kind: 'close'; readonly isAfterFlush: boolean });

/** What the main thread waits for in place. A door has queued all commands that it has taken up before it answers. */
export type Question = 'nothing' | 'clients' | 'figures' | 'is-answering';

export type ToDoor =
  | ClientLetter
  | { readonly kind: 'socket'; readonly client: number; readonly via: ConnectionKind; readonly socket: Socket }
  /** A client is turned away after its TLS handshake. */
  | { readonly kind: 'turn-away'; readonly client: number; readonly reason: string }
  | { readonly kind: 'tls'; readonly settings: TlsSettings | undefined }
  | { readonly kind: 'view'; readonly view: NodeView }
  | { readonly kind: 'forwarding'; readonly view: ForwardingView }
  | { readonly kind: 'stream'; readonly stream: StreamHandle }
  /** All clients that wait for keys get this error. */
  | { readonly kind: 'stop-waits'; readonly error: string }
  | { readonly kind: 'ask'; readonly question: Question }
  | { readonly kind: 'stop' };

interface SocketFigures {
  readonly descriptor: number | undefined;
  readonly receivedBytes: number;
  readonly writtenBytes: number;
}

export type FromClient = { readonly client: number } & (
  /** The TLS handshake is over, and the client's certificate has these names. */
  | { readonly kind: 'secured'; readonly names: readonly string[] }
  /** The main thread serves the client from here on, beginning with `input`. */
  | { readonly kind: 'lend'; readonly state: ClientState; readonly input: Uint8Array } & SocketFigures
  /** A lent client will send no more. */
  | { readonly kind: 'ended' }
  /** The client has taken most of what the main thread has sent it. */
  | { readonly kind: 'writable' }
  | { readonly kind: 'unblocked'; readonly hasWaited: boolean }
  | { readonly kind: 'closed' }
  /** Shards have done with the client's position for this door. This is the last letter with its serial number. */
  | { readonly kind: 'released' });

export type ToMain = FromClient | { readonly kind: 'ready' } | { readonly kind: 'figures'; readonly figures: DoorFigures };

/** What INFO tells of a door. Bytes of traffic are those of all its sockets ever; the other sums are of the clients that it serves now. */
export interface DoorFigures {
  readonly busyPercent: number;
  readonly receivedBytes: number;
  readonly writtenBytes: number;
  readonly largestInputBytes: number;
  readonly largestOutputBytes: number;
  readonly bufferBytes: number;
  /** What counts for maxmemory-clients. */
  readonly clientBytes: number;
  readonly blockedCount: number;
  readonly timeoutCount: number;
  /** For each client that watches keys, those. */
  readonly watchedKeys: readonly ReadonlySet<string>[];
}

/** The answer to `clients`: a serial number, what CLIENT LIST tells of that client, and the command that blocks it. */
export type ClientReports = readonly (readonly [client: number, report: ClientReport, blockedBy: RequestData | undefined])[];

/**
 * A door tells in shared memory how far lent clients have read, with two numbers at each position: the bytes from the main thread that the
 * kernel has taken, and how many of them are still there.
 */
export const progressWords = 2;
/** The most bytes of a lent client that may be on their way to the main thread. */
export const lentBytesMax = 1024 * 1024;
