/**
 * A connection whose socket belongs to this thread. Reading stops while its owner wants that. `onWritable` tells the owner when a
 * client that is slow to read can be written to again.
 */
import type { Socket } from 'node:net';
import { type ConnectionHandle, handleOf, takeDescriptor, takeHandle } from './accept.ts';
import { Connection, type ConnectionKind, type ConnectionOwner } from './connection.ts';
import { OutputBuffer } from './output-buffer.ts';
import { addressesOf } from './peer-address.ts';
import { closeSocket } from './tls-settings.ts';

export class DirectConnection extends Connection {
  readonly socket: Socket;
  readonly output: OutputBuffer;
  #owner: ConnectionOwner | undefined;
  #closed = false;

  constructor(socket: Socket, kind: ConnectionKind, unixPath: string, certifiedNames?: readonly string[]) {
    super(addressesOf(socket, kind, unixPath), certifiedNames);
    this.socket = socket;
    this.output = new OutputBuffer(socket);
  }

  /** Begins to report to `owner`. What the socket reads has to come by `take` or `readChunks`. */
  start(owner: ConnectionOwner): void {
    const { socket } = this;
    this.#owner = owner;
    this.output.owner = owner;
    socket.on('error', destroy);
    socket.allowHalfOpen = true;
    socket.on('end', () => owner.onEnd());
    socket.on('close', () => {
      this.#closed = true;
      owner.onClose();
    });
  }

  /** Reads a socket whose bytes come in chunks of their own, as with TLS. */
  readChunks(): void {
    this.socket.on('data', (chunk: Buffer) => this.take(chunk, chunk.length));
  }

  /** Takes the first `length` bytes, which are only valid during the call. Returns whether to read on. */
  take(bytes: Uint8Array, length: number): boolean {
    this.receivedBytes += length;
    this.#owner!.onBytes(bytes, 0, length);
    return this.reading;
  }

  get descriptor(): number | undefined {
    const descriptor = handleOf(this.socket)?.fd ?? -1;
    return descriptor < 0 ? undefined : descriptor;
  }

  get isClosed(): boolean {
    return this.#closed || this.socket.destroyed;
  }

  protected followReading(): void {
    if (this.reading) this.socket.resume();
    else this.socket.pause();
  }

  /** Whether a connection that is held has sent everything. */
  get isQuiet(): boolean {
    return this.output.pendingBytes === 0;
  }

  /** Gives a quiet connection up, and returns what another thread can take it over by. Node would not hand a socket over that has been read, but does its handle. */
  release(): ConnectionHandle | number {
    this.#closed = true;
    return this.kind === 'unix' ? takeDescriptor(this.socket) : takeHandle(this.socket);
  }

  closeAfterFlush(): void {
    this.output.flushAll();
    this.socket.end();
    this.socket.destroySoon();
  }

  closeNow(): void {
    closeSocket(this.socket);
  }
}

function destroy(this: Socket): void {
  this.destroy();
}
