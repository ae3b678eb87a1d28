/**
 * Replies on their way to one socket of the wire. `append` collects them, `flush` asks for them to be sent, and the wire does that
 * for all clients with one system call a turn.
 *
 * The first attempt sends what the socket takes at once, which is nearly always everything. The rest goes piece by piece, each
 * once the client has made room, while further replies are collected behind it.
 */
import { copyBytes } from '../../base/copy-bytes.ts';
import type { Output } from '../connection.ts';
import type { SendChunk, SendMemory } from './send-memory.ts';
import type { Piece } from './socket-driver.ts';
import type { WireConnection } from './wire-connection.ts';

/** The chunks of a client that has no full ones, which is one array for all of them. Nothing is put into it. */
const noChunks: SendChunk[] = [];
const smallBytes = 4096;
const mediumBytes = 64 * 1024;
/** The most bytes that wait for a slow client at a time. So much of what it takes is not seen. */
const pieceBytes = 64 * 1024;

export interface OutputWire {
  readonly sendMemory: SendMemory;
  /** Asks for a call of `nextPiece` of the connection's output at the end of this turn. */
  willSend(connection: WireConnection): void;
}

export class WireOutput implements Output {
  readonly #wire: OutputWire;
  readonly #connection: WireConnection;
  #chunk: SendChunk | undefined;
  #used = 0;
  #full = noChunks;
  #fullBytes = 0;
  /** The chunk that is being sent, how much of it was taken, and where it ends. */
  #sending: SendChunk | undefined;
  #takenBytes = 0;
  #endBytes = 0;
  #isPatient = false;
  #isQueued = false;
  writtenBytes = 0;
  uncountedBytes = 0;
  #peakBytes = 0;
  #earlierPeakBytes = 0;

  constructor(wire: OutputWire, connection: WireConnection) {
    this.#wire = wire;
    this.#connection = connection;
  }

  append(source: Uint8Array, offset: number, length: number): void {
    this.uncountedBytes += length;
    let at = offset;
    let left = length;
    if (this.#chunk?.bytes.length === smallBytes && this.#used + length > smallBytes) this.#widen(this.#chunk);
    if (this.#chunk === undefined || this.#used + length > this.#chunk.bytes.length) {
      const fitting = this.#chunk === undefined ? 0 : this.#chunk.bytes.length - this.#used;
      if (fitting > 0) this.#copy(source, offset, fitting);
      at += fitting;
      left -= fitting;
      if (this.#used > 0) this.#fill();
      this.#chunk = this.#wire.sendMemory.take(left);
    }
    this.#copy(source, at, left);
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
    if (this.#sending === undefined && !this.#begin()) return false;
    const chunk = this.#sending!;
    const low = chunk.addressLow + this.#takenBytes;
    // The address is counted on in its lower half, as a signed number, and may pass into the upper one.
    piece.addressLow = low | 0;
    piece.addressHigh = chunk.addressHigh + ((chunk.addressLow >>> 0) + this.#takenBytes > 0xffffffff ? 1 : 0);
    piece.length = this.#endBytes - this.#takenBytes;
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
    this.#isPatient = this.#takenBytes < this.#endBytes;
    if (!this.#isPatient) this.#end();
  }

  /** Notes that an attempt has sent everything, unless `noteShort` was called for it. Returns whether there is more to send. */
  settle(): boolean {
    if (!this.#isPatient && this.#sending !== undefined) this.#end();
    return this.#isPatient || !this.isEmpty;
  }

  /** Gives the memory back once the connection has ended. */
  drop(): void {
    const { sendMemory } = this.#wire;
    for (const chunk of this.#full) sendMemory.giveBack(chunk);
    if (this.#chunk !== undefined) sendMemory.giveBack(this.#chunk);
    if (this.#sending !== undefined) sendMemory.giveBack(this.#sending);
    this.#full = noChunks;
    this.#chunk = this.#sending = undefined;
    this.#used = this.#fullBytes = this.#takenBytes = this.#endBytes = 0;
    this.#isPatient = false;
  }

  get hasNews(): boolean {
    return !this.#isQueued && this.#sending === undefined && !this.isEmpty;
  }

  get isEmpty(): boolean {
    return this.#used === 0 && this.#fullBytes === 0;
  }

  get pendingBytes(): number {
    return this.#used + this.queuedBytes;
  }

  get backlogBytes(): number {
    return this.pendingBytes;
  }

  get takenBytes(): number {
    return this.writtenBytes - (this.#endBytes - this.#takenBytes);
  }

  get chunkBytes(): number {
    return this.#chunk?.bytes.length ?? 0;
  }

  get collectedBytes(): number {
    return this.#used;
  }

  get queuedChunks(): number {
    return this.#full.length;
  }

  get queuedBytes(): number {
    return this.#fullBytes + this.#endBytes - this.#takenBytes;
  }

  get recentPeakBytes(): number {
    return Math.max(this.#peakBytes, this.#earlierPeakBytes);
  }

  agePeak(): void {
    this.#earlierPeakBytes = this.#peakBytes;
    this.#peakBytes = 0;
  }

  /** Takes the next chunk to be sent. Returns false if there is none. */
  #begin(): boolean {
    const bytes = this.#used + this.#fullBytes;
    if (bytes === 0) return false;
    if (bytes > this.#peakBytes) this.#peakBytes = bytes;
    if (this.#fullBytes > 0) {
      this.#sending = this.#full.shift()!;
      this.#endBytes = this.#sending.used;
      this.#fullBytes -= this.#endBytes;
    } else {
      this.#sending = this.#chunk;
      this.#endBytes = this.#used;
      this.#chunk = undefined;
      this.#used = 0;
    }
    this.writtenBytes += this.#endBytes;
    return true;
  }

  #end(): void {
    this.#wire.sendMemory.giveBack(this.#sending!);
    this.#sending = undefined;
    this.#takenBytes = this.#endBytes = 0;
  }

  #fill(): void {
    const chunk = this.#chunk!;
    chunk.used = this.#used;
    if (this.#full === noChunks) this.#full = [];
    this.#full.push(chunk);
    this.#fullBytes += this.#used;
    this.#used = 0;
    this.#chunk = undefined;
  }

  #copy(source: Uint8Array, offset: number, length: number): void {
    copyBytes(this.#chunk!.bytes, this.#used, source, offset, length);
    this.#used += length;
  }

  /** Moves the replies from a small chunk to a larger one. */
  #widen(small: SendChunk): void {
    this.#chunk = this.#wire.sendMemory.take(mediumBytes);
    copyBytes(this.#chunk.bytes, 0, small.bytes, 0, this.#used);
    this.#wire.sendMemory.giveBack(small);
  }
}
