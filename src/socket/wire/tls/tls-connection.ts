/** A connection of the wire whose bytes pass through OpenSSL. Every whole record is reported as it arrives, so no plain bytes wait in OpenSSL. */
import type { Addresses } from '../../connection.ts';
import { type ConnectionWire, WireConnection } from '../wire-connection.ts';
import { TlsOutput } from './tls-output.ts';
import { recordBytes, type TlsSession } from './tls-session.ts';

/** A client is closed if it has OpenSSL write more alerts than this and does not read them. */
const unreadBytesMax = 64 * 1024;

export class TlsConnection extends WireConnection {
  declare readonly output: TlsOutput;
  readonly tls: TlsSession;
  /** Until the handshake is complete, this is told of input in the place of the owner. */
  onHandshakeBytes: (() => void) | undefined;
  readonly #wire: ConnectionWire;
  /** The output's `writtenBytes` when bytes last came. */
  #writtenBefore = 0;
  #hasWrittenEnd = false;

  constructor(wire: ConnectionWire, position: number, socket: number, addresses: Addresses, tls: TlsSession) {
    super(wire, position, socket, addresses, (connection) => new TlsOutput(wire, connection, tls));
    this.#wire = wire;
    this.tls = tls;
  }

  /** OpenSSL's memory never shrinks, so it gets one buffer at a time. */
  override take(buffer: number, length: number): boolean {
    const { bufferBytes } = this.#wire.buffers;
    if (length <= bufferBytes) return this.#takeBuffer(buffer, length);
    for (let i = 0; i * bufferBytes < length; i++) this.#takeBuffer(buffer + i, Math.min(bufferBytes, length - i * bufferBytes));
    return false;
  }

  #takeBuffer(buffer: number, length: number): boolean {
    if (this.isClosed || this.hasEnded || this.tls.failure !== undefined) return false;
    this.tls.feed(this.#wire.bufferAddresses[buffer]!, length);
    if (this.onHandshakeBytes === undefined) return this.decrypt();
    this.onHandshakeBytes();
    return false;
  }

  /** Reports all whole records that have come. Returns whether the owner has returned true for each. */
  decrypt(): boolean {
    const { tls, output: { writtenBytes } } = this;
    const plain = this.#wire.chunks.take(recordBytes);
    let isPlain = true;
    let length: number;
    do {
      length = tls.read(plain.address);
      this.receivedBytes += length;
      if (length === 0 || this.owner!.onBytes(plain.bytes, 0, length) !== true) isPlain = false;
    } while (length > 0 && !this.isClosed && tls.hasInput());
    this.#wire.chunks.giveBack(plain);
    // While requests and replies alternate, OpenSSL's own messages leave with the replies, which saves a call.
    if (length === 0 || writtenBytes === this.#writtenBefore) this.followTls();
    this.#writtenBefore = writtenBytes;
    return isPlain;
  }

  /** Sends what OpenSSL has written by itself, and acts on the end or the failure that it has found. */
  followTls(): void {
    const { tls, output } = this;
    if (this.isClosed) return;
    const isBehind = output.pendingBytes > 0;
    if (tls.countOutput() > 0) output.flush();
    if (isBehind && (tls.failure !== undefined || tls.outputBytes > unreadBytesMax)) this.closeNow();
    else if (tls.failure !== undefined) this.closeAfterFlush();
    else if (tls.hasEnded) this.takeEnd();
  }

  override get isQuiet(): boolean {
    return super.isQuiet && !this.isFinishing;
  }

  override finishIfSent(): void {
    if (!this.isFinishing || this.isClosed) return;
    if (!this.#hasWrittenEnd && this.output.pendingBytes === 0) {
      this.#hasWrittenEnd = true;
      this.tls.end();
      if (this.tls.countOutput() > 0) this.output.flush();
    }
    super.finishIfSent();
  }

  override closeNow(): void {
    const isEstablished = !this.isClosed && this.onHandshakeBytes === undefined && this.tls.failure === undefined;
    if (isEstablished && !this.#hasWrittenEnd) this.output.sendCloseNotify();
    super.closeNow();
  }

  override drop(): void {
    super.drop();
    this.tls.free();
  }
}
