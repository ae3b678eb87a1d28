/** Takes the sockets that the main thread hands to a front door's thread, through the TLS handshake, until they have sessions. */
import type { Socket } from 'node:net';
import type { Newcomer } from '../../door/threads/letters.ts';
import { type ConnectionHandle, idleSocketOf, socketOver, takeHandle } from '../../socket/accept.ts';
import { turnAway } from '../../socket/admission.ts';
import type { Connection, ConnectionOwner } from '../../socket/connection.ts';
import { DirectConnection } from '../../socket/direct-connection.ts';
import { feedReader, type Reader, readingFor } from '../../socket/stream-reader.ts';
import { TlsGate } from '../../socket/tls-gate.ts';
import type { TlsSettings } from '../../socket/tls-settings.ts';
import type { Wire } from '../../socket/wire/wire.ts';
import type { DoorNode } from './door-node.ts';

export interface DoorSocketParts {
  readonly node: Pick<DoorNode, 'door' | 'logger' | 'config'>;
  readonly wire: Wire | undefined;
  readonly readBuffer: Uint8Array;
  /** Called with the position of each client that has gone before it had a session. */
  readonly onLost: (position: number) => void;
}

export class DoorSockets {
  readonly #parts: DoorSocketParts;
  readonly #gate: TlsGate;
  /** The clients that are shaking hands, by the socket below the TLS socket. */
  readonly #handshaking = new Map<Socket, Newcomer>();

  constructor(parts: DoorSocketParts) {
    this.#parts = parts;
    this.#gate = new TlsGate(parts.node.logger, {
      welcome: (socket, below, names) => {
        const newcomer = this.#handshaking.get(below)!;
        this.#handshaking.delete(below);
        if (newcomer.refusal === undefined && !socket.destroyed) return feedReader(socket, this.#start(newcomer, new DirectConnection(socket, 'tls', '', names)));
        if (newcomer.refusal !== undefined) turnAway(socket, newcomer.refusal);
        return parts.onLost(newcomer.client);
      },
      failed: (below) => {
        const newcomer = this.#handshaking.get(below);
        if (this.#handshaking.delete(below)) parts.onLost(newcomer!.client);
      },
    });
  }

  useTls(settings: TlsSettings | undefined): void {
    this.#gate.use(settings);
  }

  take(newcomer: Newcomer): void {
    const { wire, readBuffer, onLost, node: { config: { values: { unixsocket } } } } = this.#parts;
    const { via } = newcomer;
    const socket = typeof newcomer.socket === 'number' ? idleSocketOf(newcomer.socket) : newcomer.socket;
    if (socket.destroyed) return onLost(newcomer.client);
    if (via === 'tls') return this.#shakeHands(newcomer, takeHandle(socket));
    if (wire !== undefined) {
      const connection = wire.adopt(socket, via, unixsocket);
      return connection === undefined ? onLost(newcomer.client) : this.#start(newcomer, connection);
    }
    let reader: Reader | undefined;
    reader = this.#start(newcomer, new DirectConnection(socketOver(takeHandle(socket), readingFor(() => reader, readBuffer)), via, unixsocket));
    return undefined;
  }

  closeAll(): void {
    for (const socket of this.#handshaking.keys()) socket.destroy();
  }

  #shakeHands(newcomer: Newcomer, handle: ConnectionHandle): void {
    const below = this.#gate.enter(handle);
    if (below !== undefined) return void this.#handshaking.set(below, newcomer);
    handle.close();
    return this.#parts.onLost(newcomer.client);
  }

  #start<Started>({ client, id }: Newcomer, connection: Connection & { start(owner: ConnectionOwner): Started }): Started {
    return connection.start(this.#parts.node.door.welcome(connection, { index: client, id }));
  }
}
