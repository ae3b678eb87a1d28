/**
 * Does the TLS handshake of Node's sockets, between accepting a connection and reporting it. Settings can change at any time; connections that
 * are shaking hands continue with the settings that they began with.
 *
 * A handshake costs as much as hundreds of commands. It begins when the client's first bytes have come, and only a limited number
 * begin in one turn of the event loop. However many clients come at once, existing clients are served in between.
 */
import type { Socket } from 'node:net';
import type { Server, TLSSocket } from 'node:tls';
import { assert } from '../base/assert.ts';
import { tls } from '../base/lazy-modules.ts';
import type { Logger } from '../base/logger.ts';
import { type ConnectionHandle, socketOver } from './accept.ts';
import { certifiedNames } from './certified-names.ts';
import type { Addresses } from './connection.ts';
import { addressesOf } from './peer-address.ts';
import { handshakeMsMax, type TlsSettings } from './tls-settings.ts';
import { Turnstile } from './turnstile.ts';

export interface TlsGateHooks<Client> {
  /** Called with each client after its handshake. `names` are those in its certificate. */
  readonly welcome: (client: Client, socket: TLSSocket, names: readonly string[]) => void;
  readonly failed: (client: Client) => void;
}

/** A client whose first bytes have come. */
interface Greeting {
  readonly socket: Socket;
  readonly bytes: Buffer;
  /** Called if the client goes before its handshake begins. */
  readonly onGone: () => void;
}

const firstBytesMax = 4096;

export function logFailedHandshake(logger: Logger, reason: string, { peerAddress, localAddress }: Addresses): void {
  logger.warning(`Error accepting a client connection: ${reason.trim()} (addr=${peerAddress} laddr=${localAddress})`);
}

export class TlsGate<Client> {
  /** Those that `use` has put in force. */
  settings: TlsSettings | undefined;
  readonly #logger: Logger;
  readonly #hooks: TlsGateHooks<Client>;
  /** The server that does the handshakes. It is made with the first connection after the settings have changed. */
  #server: Server | undefined;
  /** The clients that have entered and are not reported yet, by the socket below the TLS socket. */
  readonly #handshaking = new Map<Socket, Client>();
  /** Noted before the handshake, since a socket that has failed no longer knows its addresses. */
  readonly #addresses = new WeakMap<Socket, Addresses>();
  readonly #readBuffer = Buffer.alloc(firstBytesMax);
  readonly #turnstile = new Turnstile<Greeting>(1, (greeting) => this.#shakeHands(greeting));

  constructor(logger: Logger, hooks: TlsGateHooks<Client>) {
    this.#logger = logger;
    this.#hooks = hooks;
  }

  get handshakingCount(): number {
    return this.#handshaking.size;
  }

  /** Sets the settings for later connections. With undefined, all handshakes end and no connections are accepted. */
  use(settings: TlsSettings | undefined): void {
    this.settings = settings;
    this.#server = undefined;
    if (settings !== undefined) this.#turnstile.perTurn = settings.handshakesPerTurn;
    else for (const socket of this.#handshaking.keys()) socket.destroy();
  }

  /** Takes a new connection. It fails if there are no settings. */
  enter(client: Client, handle: ConnectionHandle): void {
    const socket = socketOver(handle, {
      buffer: this.#readBuffer,
      callback: (byteCount) => {
        this.#turnstile.enter({ socket, bytes: Buffer.from(this.#readBuffer.subarray(0, byteCount)), onGone });
        return false;
      },
    });
    const onGone = (): void => this.#fail(socket);
    this.#handshaking.set(socket, client);
    socket.on('error', () => socket.destroy());
    socket.once('close', onGone);
    socket.setTimeout(handshakeMsMax, () => socket.destroy());
    if (this.settings === undefined) socket.destroy();
  }

  #shakeHands({ socket, bytes, onGone }: Greeting): void {
    if (this.settings === undefined) socket.destroy();
    if (socket.destroyed) return;
    socket.off('close', onGone);
    socket.setTimeout(0);
    socket.unshift(bytes);
    this.#addresses.set(socket, addressesOf(socket, 'tls', ''));
    this.#server ??= this.#serverFor(this.settings!);
    this.#server.emit('connection', socket);
  }

  #serverFor({ options, isCertificateOptional, userField }: TlsSettings): Server {
    const server = tls().createServer(options);
    server.on('secureConnection', (socket) => {
      socket.on('error', () => socket.destroy());
      if (isCertificateOptional && !socket.authorized && socket.getPeerX509Certificate() !== undefined) {
        this.#turnAway(socket, String(socket.authorizationError));
      } else if (this.settings === undefined) this.#turnAway(socket, 'there is no TLS port any more');
      else this.#welcome(socket, certifiedNames(socket, userField));
    });
    server.on('tlsClientError', (error, socket) => {
      this.#turnAway(socket, String(socket.authorizationError ?? error.message));
    });
    return server;
  }

  #welcome(socket: TLSSocket, names: readonly string[]): void {
    const client = this.#handshaking.get(socketBelow(socket))!;
    this.#handshaking.delete(socketBelow(socket));
    this.#hooks.welcome(client, socket, names);
  }

  #turnAway(socket: TLSSocket, reason: string): void {
    logFailedHandshake(this.#logger, reason, this.#addresses.get(socketBelow(socket))!);
    this.#fail(socketBelow(socket));
    socket.destroy();
  }

  #fail(below: Socket): void {
    const client = this.#handshaking.get(below)!;
    if (this.#handshaking.delete(below)) this.#hooks.failed(client);
  }
}

/** Returns the socket below a TLS socket, which Node keeps in a property that is not public. */
function socketBelow(socket: TLSSocket): Socket {
  const { _parent: below } = socket as unknown as { readonly _parent: Socket | undefined };
  assert(below !== undefined, 'a TLS connection knows the socket below');
  return below;
}
