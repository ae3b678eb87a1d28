/**
 * Decides which connections are admitted. A connection beyond the limit, or from another host while protected mode holds, is told
 * the reason and closed. One that has not finished its TLS handshake cannot be told.
 */
import type { Socket } from 'node:net';
import { isLoopback } from '../base/is-loopback.ts';
import { maxClients, maxNewConnections, protectedMode } from '../protocol/errors.ts';
import type { ConnectionKind } from './connection.ts';

export interface Admission {
  /** Whether there is room for one more client, beside those that were reported and `handshakingCount` that are not reported yet. */
  readonly admit: (handshakingCount: number) => boolean;
  /** Whether only clients on this host are served, because protected mode is on and the default user has no password. */
  readonly isProtected: () => boolean;
  /** The addresses from which other members of this node's group connect. */
  readonly memberHosts?: ReadonlySet<string>;
  /** The limits of how often an address may connect; undefined if there are none. */
  readonly throttle?: {
    readonly limitsConnections: boolean;
    /** Returns how long a new connection from this address has to wait for its turn; Infinity if it is refused. */
    connectionWaitMs(address: string): number;
  };
}

/**
 * A connection from a member's host is admitted on probation: no limit holds for it while it may be a link between members. The error for
 * one that is not stands behind this sign, and is empty if there is room for it.
 */
export const probationSign = '?';

export type Refusal = typeof maxClients | typeof maxNewConnections | typeof protectedMode | `${typeof probationSign}${string}`;

/** Whether a connection is turned away at once. */
export function isFinal(refusal: string | undefined): refusal is string {
  return refusal !== undefined && !refusal.startsWith(probationSign);
}

export function refuseForRoom(admission: Admission, handshakingCount: number): Refusal | undefined {
  return admission.admit(handshakingCount) ? undefined : maxClients;
}

/**
 * Refuses clients of other hosts in protected mode. If the address is no longer known, the client has gone. What it sent may
 * still be there to read, so it counts as one of another host.
 */
export function refuseForOrigin(admission: Pick<Admission, 'isProtected'>, kind: ConnectionKind, peerAddress: string | undefined): Refusal | undefined {
  const isLocal = kind === 'unix' || isLoopback(peerAddress);
  return isLocal || !admission.isProtected() ? undefined : protectedMode;
}

/** Sends the reason, and closes the connection without reading from it. */
export function turnAway(socket: Socket, refusal: string): void {
  socket.on('error', () => socket.destroy());
  socket.end(`-${refusal}\r\n`, () => socket.destroy());
}
