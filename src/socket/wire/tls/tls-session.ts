/**
 * OpenSSL's state of one connection (SSL). It never sees the socket, which the wire serves like any other:
 *
 *   socket -> feed -> incoming buffer -> read       write -> outgoing buffer -> takeOutput -> socket
 *
 * All of it is outside the JavaScript heap, so another thread can go on with it by its `address`, even in the middle of a record.
 */
import { certificateError, checked, newMemoryBio, openSsl, takeError } from './openssl.ts';

/** The most plain bytes in a record. */
export const recordBytes = 16 * 1024;
/** Results of SSL_get_error. */
const [wantsInput, peerHasEnded] = [2, 6];
/** The command of SSL_ctrl that sets the name for SNI. */
const setServerName = 55;

export class TlsSession {
  readonly address: bigint;
  /** Whether the client has said that it sends no more (close_notify). */
  hasEnded = false;
  /** Why the connection is of no more use; undefined while it is. */
  failure: string | undefined;
  /** The bytes in the outgoing buffer, as of the last `countOutput` or `takeOutput`. */
  outputBytes = 0;
  readonly #ssl = openSsl();
  readonly #incoming: bigint;
  readonly #outgoing: bigint;

  /** Returns the address of a new session with a client. */
  static open(context: bigint): bigint {
    const ssl = openSsl();
    const address = checked(ssl.SSL_new(context));
    ssl.SSL_set_bio(address, newMemoryBio(), newMemoryBio());
    ssl.SSL_set_accept_state(address);
    return address;
  }

  /** The same with a server, whose name may be ''. */
  static openAsClient(context: bigint, serverName: string): bigint {
    const address = TlsSession.open(context);
    openSsl().SSL_set_connect_state(address);
    if (serverName !== '') openSsl().SSL_ctrl(address, setServerName, 0n, serverName);
    return address;
  }

  constructor(address: bigint) {
    this.address = address;
    this.#incoming = this.#ssl.SSL_get_rbio(address);
    this.#outgoing = this.#ssl.SSL_get_wbio(address);
  }

  feed(source: bigint, length: number): void {
    if (this.#ssl.BIO_write(this.#incoming, source, length) !== length) this.#fail(takeError());
  }

  hasInput(): boolean {
    return this.#ssl.BIO_ctrl_pending(this.#incoming) > 0;
  }

  /** Goes on with the handshake as far as the input allows. Returns whether it is complete. */
  shakeHands(): boolean {
    return this.#outcome(this.#ssl.SSL_do_handshake(this.address)) > 0;
  }

  /** The same as a client. OpenSSL verifies nothing if the server has chosen an anonymous cipher suite. */
  shakeHandsWithServer(): boolean {
    const isComplete = this.shakeHands();
    if (this.failure !== undefined) this.failure = certificateError(this.address) || this.failure;
    else if (isComplete && this.peerCertificate() === undefined) this.#fail('the server has shown no certificate');
    return isComplete && this.failure === undefined;
  }

  /** Decrypts one record into memory of `recordBytes`. Returns its length, or 0 if no whole one is there. */
  read(target: bigint): number {
    return this.#outcome(this.#ssl.SSL_read(this.address, target, recordBytes));
  }

  write(source: bigint, length: number): void {
    if (this.failure === undefined && this.#ssl.SSL_write(this.address, source, length) !== length) this.#fail(takeError());
  }

  /** Writes that no more will follow (close_notify). */
  end(): void {
    if (this.failure === undefined && this.#ssl.SSL_shutdown(this.address) < 0) this.#fail(takeError());
  }

  countOutput(): number {
    return this.outputBytes = this.#ssl.BIO_ctrl_pending(this.#outgoing);
  }

  /** Moves encrypted bytes to `target`, and returns their number. */
  takeOutput(target: bigint, roomBytes: number): number {
    const length = Math.max(0, this.#ssl.BIO_read(this.#outgoing, target, roomBytes));
    this.outputBytes = length < roomBytes ? 0 : this.countOutput();
    return length;
  }

  /** Returns the peer's certificate in DER, if it has shown one. A handshake is only complete if that was verified. */
  peerCertificate(): Buffer | undefined {
    const ssl = this.#ssl;
    const certificate = ssl.SSL_get0_peer_certificate(this.address);
    if (certificate === 0n) return undefined;
    const bio = newMemoryBio();
    ssl.i2d_X509_bio(bio, certificate);
    const bytes = Buffer.alloc(ssl.BIO_ctrl_pending(bio));
    ssl.BIO_read(bio, bytes, bytes.length);
    ssl.BIO_free(bio);
    return bytes;
  }

  /** No method may be called after this one. */
  free(): void {
    this.#ssl.SSL_free(this.address);
  }

  #outcome(result: number): number {
    if (result > 0) return result;
    // The queue is emptied first, since SSL_get_error would take what other code has left there for a failure.
    const text = takeError();
    const reason = this.#ssl.SSL_get_error(this.address, result);
    if (reason === peerHasEnded) this.hasEnded = true;
    else if (reason !== wantsInput) this.#fail(text);
    return 0;
  }

  #fail(text: string): void {
    this.failure ??= text || 'TLS protocol error';
  }
}
