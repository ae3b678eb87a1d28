/**
 * What the door needs to have other nodes execute commands (src/forward). A client has commands either with this node's shards or with other
 * nodes, and never with both at once.
 */
import type { Request } from '../protocol/request.ts';
import type { Session } from './clients/session.ts';
import type { Wait } from './clients/wait.ts';

/** What the door has to know of where commands go. */
export interface Routing {
  /** Whether another node has all the data, so that this one's reasons to refuse commands do not hold for what a transaction queues. */
  readonly takesAllData: boolean;
  /** Whether all commands for shards stay here, of all clients that have had none forwarded. */
  readonly isIdle?: boolean;
  /** The numbers of clients that subscribe and that track keys on another node. */
  readonly listenerCounts?: { readonly subscribers: number; readonly trackers: number };
  /** Returns the command with which a blocked client goes on when this node stops being the primary, or the error for it. */
  interrupt?(session: Session, error: string): Request | string;
  /** Whether a command is queued without further checks, since another node has its keys. Sets the request's slot. */
  queues?(session: Session, request: Request): boolean;
}

export interface Forwarding {
  readonly router: Routing;
  /** Resolves when the blocking commands of closed clients can take nothing from other nodes any more. */
  awaitClosed(): Promise<unknown>;
  /** Whether a command is to be forwarded. The client's rights have been checked. */
  takes(session: Session, request: Request): boolean;
  /** Forwards the command that `takes` has just accepted. Returns what the client has to wait for instead, or `Wait.nothing`. */
  forward(session: Session, request: Request): Wait;
}
