/** Says where commands go. The forwarder (forwarder.ts) takes them there, and knows nothing of slots' owners or of a cluster's members. */
import type { Session } from '../door/clients/session.ts';
import type { Request } from '../protocol/request.ts';

/** A node to which commands can be sent, which may be this one. */
export interface Peer {
  readonly host: string;
  readonly port: number;
  /** `host:port`, by which peers are told apart. */
  readonly address: string;
  /** False while the node is known or suspected to have failed. */
  readonly isUp: boolean;
}

export const Route = {
  /** This node executes or refuses the command. */
  here: 0,
  /** This node executes the command, and could as well be sent it as the owner of its slot. */
  ownSlot: 1,
  /** The command goes to the owner of its slot. */
  owner: 2,
  /** The command has keys of several slots. */
  slots: 3,
  /** The command concerns every primary, or every node. */
  primaries: 4,
  /** The command publishes a message, which the subscribers of all nodes get. */
  subscribers: 5,
} as const;
export type Route = (typeof Route)[keyof typeof Route];

/** A node's answer that it has not executed a command, which is to be sent again. */
export interface Redirect {
  /** Undefined if the command has to wait a moment, and then goes to the owner of its slot. */
  readonly peer: Peer | undefined;
  /** Whether ASKING has to come before the command. */
  readonly isAsking: boolean;
}

export interface Router {
  /** The primaries, in an order that lasts as long as their slots stay. */
  readonly primaries: readonly Peer[];
  /** Those of them that have slots. */
  readonly owners: readonly Peer[];
  /** All nodes that are not known or suspected to have failed, and this one among them. */
  readonly nodes: readonly Peer[];
  readonly self: Peer | undefined;
  /** Returns where a command goes, which may be an EXEC with what it carries. Sets the request's slot. */
  route(session: Session, request: Request): Route;
  ownerOf(slot: number): Peer | undefined;
  /** Returns what an error reply to a command of `slot` asks for; undefined if it is for the client. */
  redirectOf(error: string, slot: number): Redirect | undefined;
}
