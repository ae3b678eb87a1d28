/**
 * Replies on their way to a TLS client. They wait as plain bytes, and are encrypted when the socket is ready for a further chunk. So all replies
 * of a turn share records, and statistics count plain bytes.
 */
import { writeSync } from 'node:fs';
import { type Chunk, largeBytes, mediumBytes } from '../../chunk-pool.ts';
import type { WireConnection } from '../wire-connection.ts';
import { type OutputWire, WireOutput } from '../wire-output.ts';
import { recordBytes, type TlsSession } from './tls-session.ts';

/** About what encryption adds to a short reply. What does not fit into a chunk goes with the next. */
const overheadBytes = 128;

export class TlsOutput extends WireOutput {
  readonly #connection: WireConnection;
  readonly #tls: TlsSession;
  /** The chunk that is being encrypted, and how much of it is left. */
  #plain: Chunk | undefined;
  #leftBytes = 0;

  constructor(wire: OutputWire, connection: WireConnection, tls: TlsSession) {
    super(wire, connection);
    this.#connection = connection;
    this.#tls = tls;
  }

  override get isEmpty(): boolean {
    return super.isEmpty && this.#leftBytes === 0 && this.#tls.outputBytes === 0;
  }

  override drop(): void {
    if (this.#plain !== undefined) this.#endPlain();
    while (!super.isEmpty) this.pool.giveBack(super.takeChunk());
    this.#tls.outputBytes = 0;
    super.drop();
  }

  override get queuedBytes(): number {
    return super.queuedBytes + this.#leftBytes + this.#tls.outputBytes;
  }

  /** Sends close_notify without waiting, before an abrupt close. It cannot overtake records that are still unsent. */
  sendCloseNotify(): void {
    if (this.unsentBytes() > 0) return;
    this.#tls.end();
    const chunk = this.pool.take(recordBytes);
    const length = this.#tls.takeOutput(chunk.address, chunk.bytes.length);
    try {
      writeSync(this.#connection.socket, chunk.bytes, 0, length);
    } catch {
      // The client has gone, or its socket is full.
    }
    this.pool.giveBack(chunk);
  }

  /** Returns a chunk of encrypted bytes. */
  protected override takeChunk(): Chunk {
    const tls = this.#tls;
    const bytesMax = this.hasShared ? mediumBytes : largeBytes;
    const chunk = this.pool.take(Math.min(this.pendingBytes + overheadBytes, bytesMax));
    chunk.used = 0;
    do {
      if (tls.outputBytes === 0) this.#encryptRecord();
      chunk.used += tls.takeOutput(addressAt(chunk, chunk.used), chunk.bytes.length - chunk.used);
    } while (chunk.used < chunk.bytes.length && !this.isEmpty);
    if (tls.failure !== undefined) this.#connection.isFinishing = true;
    return chunk;
  }

  /** OpenSSL's buffer never shrinks, so it gets one record at a time. */
  #encryptRecord(): void {
    if (this.#plain === undefined) {
      this.#plain = super.takeChunk();
      this.#leftBytes = this.#plain.used;
    }
    const length = Math.min(this.#leftBytes, recordBytes);
    this.#tls.write(addressAt(this.#plain, this.#plain.used - this.#leftBytes), length);
    this.#leftBytes -= length;
    if (this.#leftBytes === 0) this.#endPlain();
  }

  #endPlain(): void {
    this.pool.giveBack(this.#plain!);
    this.#plain = undefined;
    this.#leftBytes = 0;
  }
}

function addressAt({ address }: Chunk, offset: number): bigint {
  return offset === 0 ? address : address + BigInt(offset);
}
