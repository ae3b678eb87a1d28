/**
 * A connection to another node that the wire serves, behind as much of a Node socket as links use. Node looks the name
 * up and connects. The wire then takes the descriptor, and does the TLS handshake if there is one.
 *
 * The events are `connect`, `error` and `close`. What is written leaves at the end of the wire's turn.
 */
import { EventEmitter } from 'node:events';
import { connect, type Socket, type TcpNetConnectOpts } from 'node:net';
import type { SecureContextOptions } from 'node:tls';
import { assert } from '../../base/assert.ts';
import { takeDescriptor } from '../accept.ts';
import type { ConnectionOwner } from '../connection.ts';
import { addressesOf } from '../peer-address.ts';
import { currentTls, serverNameOf } from '../tls-settings.ts';
import { openSsl } from './tls/openssl.ts';
import type { TlsConnection } from './tls/tls-connection.ts';
import { newClientContext } from './tls/tls-context.ts';
import { TlsSession } from './tls/tls-session.ts';
import type { WireConnection } from './wire-connection.ts';
import type { Wire } from './wire.ts';

/** The bytes are only valid during the call. */
export type TakeBytes = (bytes: Uint8Array, start: number, end: number) => void;

let shared: { readonly options?: SecureContextOptions | undefined; readonly context?: bigint | undefined } = {};

export class DialedSocket extends EventEmitter implements ConnectionOwner {
  remoteAddress: string | undefined;
  remotePort: number | undefined;
  localAddress: string | undefined;
  localPort: number | undefined;
  readonly onBytes: TakeBytes;
  readonly #dialing: Socket;
  #connection: WireConnection | undefined;
  #tls: TlsSession | undefined;
  #isDestroyed = false;

  /** Returns undefined if only Node can make the connection, or tell why there is none. */
  static open(wire: Wire, to: TcpNetConnectOpts, overTls: boolean, take: TakeBytes): DialedSocket | undefined {
    return overTls && clientContext() === undefined ? undefined : new DialedSocket(wire, to, overTls, take);
  }

  private constructor(wire: Wire, to: TcpNetConnectOpts, overTls: boolean, take: TakeBytes) {
    super();
    this.onBytes = take;
    const dialing = (this.#dialing = connect(to));
    dialing.on('error', (error) => this.emit('error', error));
    dialing.once('close', () => this.emit('close'));
    dialing.once('connect', () => {
      try {
        // The settings may have changed meanwhile.
        const context = overTls ? clientContext() : 0n;
        if (context === undefined) throw new Error('no TLS certificate is loaded');
        this.#adopt(wire, context, to.host ?? '');
      } catch (error) {
        dialing.destroy(error as Error);
      }
    });
  }

  /** `context` is 0 without TLS. */
  #adopt(wire: Wire, context: bigint, host: string): void {
    const dialing = this.#dialing;
    const { remoteAddress, remotePort, localAddress, localPort } = dialing;
    Object.assign(this, { remoteAddress, remotePort, localAddress, localPort });
    const addresses = addressesOf(dialing, context === 0n ? 'tcp' : 'tls', '');
    const descriptor = takeDescriptor(dialing);
    if (context === 0n) {
      (this.#connection = wire.adopt(descriptor, addresses)).start(this);
      this.emit('connect');
      return;
    }
    const connection = wire.adoptTls(descriptor, addresses, TlsSession.openAsClient(context, serverNameOf(host)));
    this.#connection = connection;
    this.#tls = connection.tls;
    connection.onHandshakeBytes = () => this.#shakeHands(connection);
    connection.start(this);
    this.#shakeHands(connection);
  }

  #shakeHands(connection: TlsConnection): void {
    const isComplete = connection.tls.shakeHandsWithServer();
    connection.followTls();
    if (!isComplete || connection.isClosed) return;
    connection.onHandshakeBytes = undefined;
    this.emit('connect');
    if (!connection.isClosed) connection.decrypt();
  }

  /** These two have their effect before `connect`. */
  setNoDelay(isOn: boolean): void {
    this.#dialing.setNoDelay(isOn);
  }

  setKeepAlive(isOn: boolean, afterMs: number): void {
    this.#dialing.setKeepAlive(isOn, afterMs);
  }

  /** Copies the first `length` of the bytes. */
  write(bytes: Uint8Array, length = bytes.length): void {
    assert(this.#connection !== undefined, 'nothing is written before the connection is there');
    if (this.#connection.isClosed) return;
    const { output } = this.#connection;
    output.append(bytes, 0, length);
    output.uncountedBytes = 0;
    output.flush();
  }

  /** All writes of a turn leave together anyway. */
  cork(): void {}

  uncork(): void {}

  pause(): void {
    this.#connection!.reading = false;
  }

  resume(): void {
    this.#connection!.reading = true;
  }

  isPaused(): boolean {
    return this.#connection?.reading === false;
  }

  destroy(error?: Error): void {
    if (this.#isDestroyed) return;
    this.#isDestroyed = true;
    if (this.#connection === undefined) return void this.#dialing.destroy(error);
    this.#connection.closeNow();
    if (error !== undefined) this.emit('error', error);
  }

  onWritable(): void {}

  onEnd(): void {
    this.#connection!.closeNow();
  }

  onClose(): void {
    const failure = this.#isDestroyed ? undefined : this.#tls?.failure;
    if (failure !== undefined) this.emit('error', new Error(failure));
    this.emit('close');
  }
}

/** Returns the context for the settings in force. It is made once, since parsing a system's authorities takes 10 ms. */
export function clientContext(): bigint | undefined {
  const options = currentTls()?.outgoing;
  if (options === shared.options) return shared.context;
  // Open connections hold their own references.
  if (shared.context !== undefined) openSsl().SSL_CTX_free(shared.context);
  shared = { options, context: tryClientContext(options) };
  return shared.context;
}

function tryClientContext(options: SecureContextOptions | undefined): bigint | undefined {
  try {
    return options && newClientContext(options);
  } catch {
    return undefined;
  }
}
