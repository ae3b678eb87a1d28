/** A connection that the wire serves (wire.ts). Its socket has no object of Node's: what there is of it stands here. */
import { type Addresses, Connection, type ConnectionOwner } from '../connection.ts';
import type { ReceiveBuffers } from './socket-driver.ts';
import { type OutputWire, WireOutput } from './wire-output.ts';

export interface ConnectionWire extends OutputWire {
  /** The memory into which the kernel receives, and the address of each buffer. */
  readonly buffers: ReceiveBuffers;
  readonly bufferAddresses: readonly bigint[];
  /** Begins or stops to receive from the connection's socket, as its `reading` says. */
  follow(connection: WireConnection): void;
  /** Ends the connection; `onClose` is called once the kernel has no more to do with it. */
  end(connection: WireConnection): void;
  /** Forgets a connection with which the kernel has nothing to do. Its socket stays open. */
  release(connection: WireConnection): void;
}

export class WireConnection extends Connection {
  readonly output: WireOutput;
  readonly #wire: ConnectionWire;
  /** The place of the connection in the wire's list. It is given to another one only when the kernel has no more to do with this. */
  readonly position: number;
  readonly socket: number;
  owner: ConnectionOwner | undefined;
  /** Whether the kernel is receiving for the connection. */
  isReceiving = false;
  /** Whether the kernel waits until the client takes a piece. */
  isSending = false;
  /** Whether there was more for the client than it took at once. */
  isBehind = false;
  /** Whether the client has sent its last. */
  hasEnded = false;
  isClosed = false;
  /** Whether the connection ends once everything has been sent. */
  isFinishing = false;

  constructor(wire: ConnectionWire, position: number, socket: number, addresses: Addresses, outputOf?: (connection: WireConnection) => WireOutput) {
    super(addresses);
    this.#wire = wire;
    this.output = outputOf?.(this) ?? new WireOutput(wire, this);
    this.position = position;
    this.socket = socket;
  }

  /** Begins to report to `owner`. */
  start(owner: ConnectionOwner): void {
    this.owner = owner;
    this.#wire.follow(this);
  }

  /** Takes what the kernel has received into the wire's buffers, from this one on. Returns what `onBytes` does. */
  take(buffer: number, length: number): boolean {
    const { bytes, bufferBytes } = this.#wire.buffers;
    const start = buffer * bufferBytes;
    this.receivedBytes += length;
    return this.owner!.onBytes(bytes, start, start + length) === true;
  }

  /** Notes that the client has sent its last. */
  takeEnd(): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    if (!this.isClosed) this.owner!.onEnd();
  }

  get descriptor(): number | undefined {
    return this.isClosed ? undefined : this.socket;
  }

  protected followReading(): void {
    if (!this.isClosed) this.#wire.follow(this);
  }

  /** Whether a connection that is held has sent everything, and the kernel receives no more for it. */
  get isQuiet(): boolean {
    return !this.isReceiving && !this.isSending && this.output.pendingBytes === 0;
  }

  /** Gives a quiet connection up, and returns its descriptor. The owner hears no more of it. */
  release(): number {
    this.isClosed = true;
    this.#wire.release(this);
    return this.socket;
  }

  closeAfterFlush(): void {
    this.isFinishing = true;
    this.output.flush();
    this.finishIfSent();
  }

  /** Closes the connection if that is to happen once everything has been sent, and it has. */
  finishIfSent(): void {
    if (this.isFinishing && this.output.pendingBytes === 0) this.closeNow();
  }

  closeNow(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#wire.end(this);
  }

  /** Gives the memory back once the socket is closed. */
  drop(): void {
    this.output.drop();
  }
}
