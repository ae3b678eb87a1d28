/** Does TLS handshakes on the wire, by the same rules as tls-gate.ts does on Node's sockets. */
import { crypto } from '../../../base/lazy-modules.ts';
import type { Logger } from '../../../base/logger.ts';
import { namesIn, type UserField } from '../../certified-names.ts';
import { logFailedHandshake } from '../../tls-gate.ts';
import { handshakeMsMax, type TlsSettings } from '../../tls-settings.ts';
import { Turnstile } from '../../turnstile.ts';
import type { AcceptedSocket } from '../accepted-socket.ts';
import type { Wire } from '../wire.ts';
import { openSsl } from './openssl.ts';
import type { TlsConnection } from './tls-connection.ts';
import { newTlsContext } from './tls-context.ts';
import { TlsSession } from './tls-session.ts';

export interface WireTlsGateHooks<Client> {
  /** Called with each client after its handshake. It has to give the connection another owner. */
  readonly welcome: (client: Client, connection: TlsConnection) => void;
  readonly failed: (client: Client) => void;
}

interface Handshake<Client> {
  readonly client: Client;
  readonly connection: TlsConnection;
  readonly userField: UserField;
  readonly timer: NodeJS.Timeout;
  stage: 'silent' | 'queued' | 'begun';
}

export class WireTlsGate<Client> {
  readonly #wire: Wire;
  readonly #logger: Logger;
  readonly #hooks: WireTlsGateHooks<Client>;
  #settings: TlsSettings | undefined;
  #context: bigint | undefined;
  readonly #handshakes = new Set<Handshake<Client>>();
  readonly #turnstile = new Turnstile<Handshake<Client>>(1, (handshake) => this.#goOn(handshake));

  constructor(wire: Wire, logger: Logger, hooks: WireTlsGateHooks<Client>) {
    this.#wire = wire;
    this.#logger = logger;
    this.#hooks = hooks;
  }

  get handshakingCount(): number {
    return this.#handshakes.size;
  }

  /** Whether there are settings, and OpenSSL can be called with them. */
  get isOpen(): boolean {
    return this.#context !== undefined;
  }

  /** Sets the settings for later connections. With undefined, or with other rules for clients, all handshakes end. */
  use(settings: TlsSettings | undefined): void {
    if (this.#context !== undefined) openSsl().SSL_CTX_free(this.#context);
    this.#context = undefined;
    if (rulesOf(settings) !== rulesOf(this.#settings)) for (const { connection } of this.#handshakes) connection.closeNow();
    this.#settings = settings;
    if (settings === undefined) return;
    this.#turnstile.perTurn = settings.handshakesPerTurn;
    try {
      this.#context = newTlsContext(settings);
    } catch (error) {
      this.#logger.notice(`TLS connections are served through Node: ${(error as Error).message}`);
    }
  }

  /** Takes a new connection. The gate has to be open. */
  enter(client: Client, socket: AcceptedSocket): void {
    const connection = this.#wire.adoptTls(socket.descriptor, socket, TlsSession.open(this.#context!));
    const close = (): void => connection.closeNow();
    const timer = setTimeout(close, handshakeMsMax).unref();
    const handshake: Handshake<Client> = { client, connection, userField: this.#settings!.userField, timer, stage: 'silent' };
    this.#handshakes.add(handshake);
    connection.onHandshakeBytes = () => this.#onBytes(handshake);
    connection.start({ onBytes() {}, onWritable() {}, onEnd: close, onClose: () => this.#fail(handshake) });
  }

  #onBytes(handshake: Handshake<Client>): void {
    if (handshake.stage === 'begun') {
      this.#goOn(handshake);
    } else if (handshake.stage === 'queued') {
      handshake.connection.hold(true);
    } else {
      handshake.stage = 'queued';
      this.#turnstile.enter(handshake);
    }
  }

  #goOn(handshake: Handshake<Client>): void {
    const { client, connection, userField } = handshake;
    if (connection.isClosed) return;
    handshake.stage = 'begun';
    connection.hold(false);
    const isComplete = connection.tls.shakeHands();
    if (connection.tls.failure !== undefined) logFailedHandshake(this.#logger, connection.tls.failure, connection);
    connection.followTls();
    if (!isComplete || connection.isClosed) return;
    const certificate = userField === 'off' ? undefined : connection.tls.peerCertificate();
    if (certificate !== undefined) connection.certifiedNames = namesIn(new (crypto().X509Certificate)(certificate).toLegacyObject(), userField);
    this.#forget(handshake);
    this.#hooks.welcome(client, connection);
    // Commands may have come with the last message of the handshake.
    if (!connection.isClosed) connection.decrypt();
  }

  #fail(handshake: Handshake<Client>): void {
    this.#forget(handshake);
    this.#hooks.failed(handshake.client);
  }

  #forget(handshake: Handshake<Client>): void {
    clearTimeout(handshake.timer);
    handshake.connection.onHandshakeBytes = undefined;
    this.#handshakes.delete(handshake);
  }
}

/** Returns what decides who is let in, as text. The server's own certificate and keys are no part of it. */
function rulesOf(settings: TlsSettings | undefined): string {
  if (settings === undefined) return '';
  const { options, isCertificateOptional, userField } = settings;
  return JSON.stringify({ ...options, cert: '', key: '', passphrase: '', ticketKeys: '', isCertificateOptional, userField });
}
