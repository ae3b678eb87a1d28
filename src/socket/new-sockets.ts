/** Makes connections of the sockets that a thread is to serve: after their TLS handshake, or on the wire, or with Node's own reading. */
import type { Socket } from 'node:net';
import type { Logger } from '../base/logger.ts';
import { idleSocketOf, socketOver, takeDescriptor, takeHandle } from './accept.ts';
import { isFinal, probationSign, turnAway } from './admission.ts';
import type { Connection, ConnectionKind, ConnectionOwner } from './connection.ts';
import { DirectConnection } from './direct-connection.ts';
import { addressesOf } from './peer-address.ts';
import { TlsGate } from './tls-gate.ts';
import type { Wire } from './wire/wire.ts';

/** An admitted client. Its socket is an object of Node's or a descriptor, and nobody has read or written it yet. */
export interface NewSocket {
  readonly via: ConnectionKind;
  readonly socket: Socket | number;
  /** The error with which the client is turned away after its TLS handshake, or its probation (admission.ts). */
  readonly refusal: string | undefined;
}

export interface NewSocketHooks<Client> {
  readonly logger: Logger;
  /** Undefined where Node's sockets serve plain connections. */
  readonly wire: Wire | undefined;
  readonly unixPath: () => string;
  readonly welcome: (connection: Connection, client: Client) => ConnectionOwner;
  /** Called instead if a client has gone before, or is turned away. */
  readonly onLost?: (client: Client) => void;
}

/** All plain sockets of a thread read into this. */
const readBuffer = Buffer.alloc(64 * 1024);

export class NewSockets<Client extends NewSocket> {
  readonly tls: TlsGate<Client>;
  readonly #hooks: NewSocketHooks<Client>;

  constructor(hooks: NewSocketHooks<Client>) {
    this.#hooks = hooks;
    this.tls = new TlsGate(hooks.logger, {
      welcome: (client, socket, names) => {
        if (!isFinal(client.refusal) && !socket.destroyed) return this.#start(client, new DirectConnection(socket, 'tls', '', names)).readChunks();
        if (isFinal(client.refusal)) turnAway(socket, client.refusal);
        return hooks.onLost?.(client);
      },
      failed: (client) => hooks.onLost?.(client),
    });
  }

  take(client: Client): void {
    const { wire, unixPath, onLost } = this.#hooks;
    const socket = typeof client.socket === 'number' ? idleSocketOf(client.socket) : client.socket;
    if (socket.destroyed) return onLost?.(client);
    if (client.via === 'tls') return this.tls.enter(client, takeHandle(socket));
    if (wire !== undefined) return this.#adopt(client, socket, wire);
    const reading = socketOver(takeHandle(socket), { buffer: readBuffer, callback: (length): boolean => connection.take(readBuffer, length) });
    const connection = new DirectConnection(reading, client.via, unixPath());
    return void this.#start(client, connection);
  }

  /** A connection takes two descriptors for a moment, and is closed if the process has none left. */
  #adopt(client: Client, socket: Socket, wire: Wire): void {
    const addresses = addressesOf(socket, client.via, this.#hooks.unixPath());
    let descriptor: number;
    try {
      descriptor = takeDescriptor(socket);
    } catch {
      socket.destroy();
      return this.#hooks.onLost?.(client);
    }
    return void this.#start(client, wire.adopt(descriptor, addresses));
  }

  #start<Started extends Connection & { start(owner: ConnectionOwner): void }>(client: Client, connection: Started): Started {
    const owner = this.#hooks.welcome(connection, client);
    if (client.refusal !== undefined) owner.onProbation?.(client.refusal.slice(probationSign.length));
    connection.start(owner);
    return connection;
  }
}
