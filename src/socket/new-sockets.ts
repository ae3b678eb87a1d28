/** Makes connections of the sockets that a thread is to serve: after their TLS handshake, or on the wire, or with Node's own reading. */
import type { Socket } from 'node:net';
import type { Logger } from '../base/logger.ts';
import { idleSocketOf, socketOver, takeHandle } from './accept.ts';
import { isFinal, probationSign, turnAway } from './admission.ts';
import type { Connection, ConnectionKind, ConnectionOwner } from './connection.ts';
import { DirectConnection } from './direct-connection.ts';
import { TlsGate } from './tls-gate.ts';
import { setCurrentTls, type TlsSettings } from './tls-settings.ts';
import { type AcceptedSocket, isAccepted } from './wire/accepted-socket.ts';
import { WireTlsGate } from './wire/tls/wire-tls-gate.ts';
import type { Wire } from './wire/wire.ts';

/** An admitted client. Its socket is the wire's, or an object of Node's or a descriptor for one. Nobody has read or written it yet. */
export interface NewSocket {
  readonly via: ConnectionKind;
  readonly socket: AcceptedSocket | Socket | number;
  /** The error with which the client is turned away after its TLS handshake, or its probation (admission.ts). */
  readonly refusal: string | undefined;
}

export interface NewSocketHooks<Client> {
  readonly logger: Logger;
  /** Undefined where Node's sockets serve the connections. */
  readonly wire: Wire | undefined;
  readonly unixPath: () => string;
  readonly welcome: (connection: Connection, client: Client) => ConnectionOwner;
  /** Called instead if a client has gone before, or is turned away. */
  readonly onLost?: (client: Client) => void;
}

/** All plain sockets of a thread read into this. */
const readBuffer = Buffer.alloc(64 * 1024);

export class NewSockets<Client extends NewSocket> {
  readonly #nodeTls: TlsGate<Client>;
  readonly #wireTls: WireTlsGate<Client> | undefined;
  readonly #hooks: NewSocketHooks<Client>;

  constructor(hooks: NewSocketHooks<Client>) {
    this.#hooks = hooks;
    this.#nodeTls = new TlsGate(hooks.logger, {
      welcome: (client, socket, names) => {
        if (!isFinal(client.refusal) && !socket.destroyed) return this.#start(client, new DirectConnection(socket, 'tls', '', names)).readChunks();
        if (isFinal(client.refusal)) turnAway(socket, client.refusal);
        return hooks.onLost?.(client);
      },
      failed: (client) => hooks.onLost?.(client),
    });
    this.#wireTls = hooks.wire && new WireTlsGate(hooks.wire, hooks.logger, {
      welcome: (client, connection) => {
        if (!isFinal(client.refusal)) return void this.#start(client, connection);
        const reply = Buffer.from(`-${client.refusal}\r\n`);
        connection.start({ onBytes() {}, onWritable() {}, onEnd() {}, onClose: () => hooks.onLost?.(client) });
        connection.output.append(reply, 0, reply.length);
        return connection.closeAfterFlush();
      },
      failed: (client) => hooks.onLost?.(client),
    });
  }

  get tlsSettings(): TlsSettings | undefined {
    return this.#nodeTls.settings;
  }

  get handshakingCount(): number {
    return this.#nodeTls.handshakingCount + (this.#wireTls?.handshakingCount ?? 0);
  }

  /**
   * Sets this thread's settings for later connections in both directions. With undefined, all incoming handshakes end,
   * but outgoing links keep their settings: a node that stops still has to reach others.
   */
  useTls(settings: TlsSettings | undefined): void {
    if (settings !== undefined) setCurrentTls(settings);
    this.#nodeTls.use(settings);
    this.#wireTls?.use(settings);
  }

  take(client: Client): void {
    const socket: NewSocket['socket'] = client.socket;
    if (typeof socket === 'number') this.#takeThroughNode(client, idleSocketOf(socket));
    else if (!isAccepted(socket)) this.#takeThroughNode(client, socket);
    else if (client.via !== 'tls') this.#start(client, this.#hooks.wire!.adopt(socket.descriptor, socket));
    else if (this.#wireTls!.isOpen) this.#wireTls!.enter(client, socket);
    else this.#takeThroughNode(client, idleSocketOf(socket.descriptor));
  }

  #takeThroughNode(client: Client, socket: Socket): void {
    const { unixPath, onLost } = this.#hooks;
    if (socket.destroyed) return onLost?.(client);
    if (client.via === 'tls') return this.#nodeTls.enter(client, takeHandle(socket));
    const reading = socketOver(takeHandle(socket), { buffer: readBuffer, callback: (length): boolean => connection.take(readBuffer, length) });
    const connection = new DirectConnection(reading, client.via, unixPath());
    return void this.#start(client, connection);
  }

  #start<Started extends Connection & { start(owner: ConnectionOwner): void }>(client: Client, connection: Started): Started {
    const owner = this.#hooks.welcome(connection, client);
    if (client.refusal !== undefined) owner.onProbation?.(client.refusal.slice(probationSign.length));
    connection.start(owner);
    return connection;
  }
}
