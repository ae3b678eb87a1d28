/** What a session has while other nodes work for its client (door/forwarding.ts). */
import type { Request } from '../../protocol/request.ts';

/** Commands of a client that were forwarded and are not all answered. */
export interface Forwarded {
  /** The number of commands so far, and of those whose replies the client has been given. */
  readonly sentCount: number;
  readonly deliveredCount: number;
  /** The bytes of replies that have come and wait for others. */
  readonly earlyBytes: number;
  /** Whether the client's earlier replies wait for these, so that they leave in one write. */
  readonly defersOutput: boolean;
  /** The last command, if it may block the client on the other node. */
  readonly blocked: RemoteBlock | undefined;
  /** Takes a reply of the door's own, which follows that to the last command. Returns false if it takes none now. */
  addLocal(bytes: Uint8Array, length: number): boolean;
  /** Called when the client sends no more. Later writes then wait for those that are under way (leftovers.ts). */
  holdSlots(): void;
  /** Called when the client is gone. */
  onClose(): void;
}

export interface RemoteBlock {
  readonly blockedBy: Request | undefined;
  /** Ends the wait of a blocked client, as if its time were over or with an error. Resolves with whether it has waited. */
  unblock(error: string | undefined): Promise<boolean>;
  /** The same for a node that stops. The client gets the reply if its command has been served, and is otherwise closed without one. */
  withdraw(): Promise<void>;
  /** Called, maybe several times, when the client sends no more. */
  onEnd(): void;
}

/** Keys that a client watches on another node. */
export interface RemoteWatch {
  release(): void;
}

/** A client's own link to the primary of a group (src/forward/group/relay.ts). */
export interface SessionRelay {
  /** Whether the primary sends the client invalidations for others. */
  readonly isTarget: boolean;
  /** Whether the primary keeps something for the client, which would be lost with the link. */
  readonly isBound: boolean;
  /** Whether the client's commands wait, since it is being taken along to the next primary. */
  readonly isMoving: boolean;
  /** Called whenever the door has looked at the client, whose replies may have left. */
  followFlow(): void;
  /** Called when the client has changed its protocol. */
  refresh(): void;
  /** Ends all that the primary keeps for the client, which has gone or sent RESET. */
  leave(): void;
}
