/**
 * Replies on their way to one socket of the wire. `append` collects them, `flush` asks for them to be sent, and the wire does that
 * for all clients with one system call a turn.
 *
 * The first attempt sends what the socket takes at once, which is nearly always everything. The rest goes piece by piece, each
 * once the client has made room, while further replies are collected behind it.
 */
import type { Chunk, ChunkPool } from '../chunk-pool.ts';
import { Output } from '../output.ts';
import type { Piece } from './socket-driver.ts';
import type { WireConnection } from './wire-connection.ts';

/** The most bytes that wait for a slow client at a time. So much of what it takes is not seen. */
const pieceBytes = 64 * 1024;

export interface OutputWire {
  readonly chunks: ChunkPool;
  /** Asks for a call of `nextPiece` of the connection's output at the end of this turn. */
  willSend(connection: WireConnection): void;
}

export class WireOutput extends Output {
  readonly #wire: OutputWire;
  readonly #connection: WireConnection;
  /** The chunk that is being sent, and how much of it was taken. */
  #sending: Chunk | undefined;
  #takenBytes = 0;
  #isPatient = false;
  #isQueued = false;

  constructor(wire: OutputWire, connection: WireConnection) {
    super(wire.chunks);
    this.#wire = wire;
    this.#connection = connection;
  }

  flush(): void {
    if (this.hasNews) this.sendOn();
  }

  /** Asks for the next piece to be sent at the end of this turn, once however often it is called. */
  sendOn(): void {
    if (this.#isQueued) return;
    this.#isQueued = true;
    this.#wire.willSend(this.#connection);
  }

  /** Writes down what to send next. Returns false if there is nothing. */
  nextPiece(piece: Piece): boolean {
    this.#isQueued = false;
    if (this.#sending === undefined && this.isEmpty) return false;
    const chunk = this.#sending ??= this.takeChunk();
    const low = chunk.addressLow + this.#takenBytes;
    // The address is counted on in its lower half, as a signed number, and may pass into the upper one.
    piece.addressLow = low | 0;
    piece.addressHigh = chunk.addressHigh + ((chunk.addressLow >>> 0) + this.#takenBytes > 0xffffffff ? 1 : 0);
    piece.length = chunk.used - this.#takenBytes;
    if (this.#isPatient && piece.length > pieceBytes) piece.length = pieceBytes;
    piece.isPatient = this.#isPatient;
    return true;
  }

  /** Notes that the socket took only so many bytes of an attempt. The rest waits for the client. */
  noteShort(byteCount: number): void {
    this.#takenBytes += byteCount;
    this.#isPatient = true;
  }

  /** Notes that the client has taken a piece for which it had to make room. */
  notePiece(byteCount: number): void {
    this.#takenBytes += byteCount;
    this.#isPatient = this.unsentBytes() > 0;
    if (!this.#isPatient) this.#end();
  }

  /** Notes that an attempt has sent everything, unless `noteShort` was called for it. Returns whether there is more to send. */
  settle(): boolean {
    if (!this.#isPatient && this.#sending !== undefined) this.#end();
    return this.#isPatient || !this.isEmpty;
  }

  /** Gives the memory back once the connection has ended. */
  drop(): void {
    while (!this.isEmpty) this.#wire.chunks.giveBack(this.takeChunk());
    if (this.#sending !== undefined) this.#end();
    this.#isPatient = false;
  }

  get hasNews(): boolean {
    return !this.#isQueued && this.#sending === undefined && !this.isEmpty;
  }

  protected unsentBytes(): number {
    return (this.#sending?.used ?? 0) - this.#takenBytes;
  }

  #end(): void {
    this.#wire.chunks.giveBack(this.#sending!);
    this.#sending = undefined;
    this.#takenBytes = 0;
  }
}
