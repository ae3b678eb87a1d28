/** Says where commands go, and when they can. The forwarder (forwarder.ts) takes them there, and knows nothing of clusters or groups. */
import type { Session } from '../door/clients/session.ts';
import type { Wait } from '../door/clients/wait.ts';
import type { Routing } from '../door/forwarding.ts';
import type { Request } from '../protocol/request.ts';
import type { Exchange } from './exchange.ts';

/** A node to which commands can be sent, which may be this one. */
export interface Peer {
  readonly host: string;
  readonly port: number;
  /** `host:port`, by which peers are told apart. */
  readonly address: string;
  /** Who is expected there: a cluster's node by its id, or a group's primary by its run id. */
  readonly id?: string;
  readonly runId?: string | undefined;
  /** False while the node is known or suspected to have failed. */
  readonly isUp: boolean;
}

export const Route = {
  /** This node executes or refuses the command. */
  here: 0,
  /** The command is routed again when `Wait.primary` is over. */
  later: 1,
  /** This node executes the command, and could as well be sent it as the owner of its slot. */
  ownSlot: 2,
  /** The command goes to the owner of its slot. In a group the primary owns all. */
  owner: 3,
  /** The command has keys of several slots. */
  slots: 4,
  /** The command concerns every primary, or every node. */
  primaries: 5,
  /** The command publishes a message, which the subscribers of all nodes get. */
  subscribers: 6,
} as const;
export type Route = (typeof Route)[keyof typeof Route];

/** A node's answer that it has not executed a command, which is to be sent again. */
export interface Redirect {
  /** Undefined if the command has to wait a moment, and then goes to the owner of its slot. */
  readonly peer: Peer | undefined;
  /** Whether ASKING has to come before the command. */
  readonly isAsking: boolean;
}

export interface Router extends Routing {
  /** This node, if it sends commands to itself. */
  readonly self?: Peer | undefined;
  /** Returns where a command goes. Sets the request's slot. */
  route(session: Session, request: Request): Route;
  /** Whether a command of a transaction can be executed on the other node. */
  carries(command: Request): boolean;
  /** Returns the error for a command that is not for here, or what it has to wait for; `Wait.nothing` if it can be sent. */
  obstacleOf(session: Session, request: Request): Wait | string;
  ownerOf(slot: number): Peer | undefined;
  /** Whether this node, as a replica of the slot's owner, gets the command back in the replication stream. */
  replicates?(id: number, slot: number): boolean;
  /** Returns what an error reply to a command of `slot` asks for; undefined if it is for the client. */
  redirectOf?(error: string, slot: number): Redirect | undefined;
  /** Executes a command that concerns several nodes. */
  spread?(exchange: Exchange, request: Request): void;
  /** Has a node execute a command of this node's own. Resolves with its reply, if one comes. */
  ask(peer: Peer, words: readonly string[]): Promise<Buffer | undefined>;
}
