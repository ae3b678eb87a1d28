/**
 * A connection whose socket belongs to this thread. Reading stops while its owner wants that. `onWritable` tells the owner when a
 * client that is slow to read can be written to again.
 */
import type { Socket } from 'node:net';
import { type ConnectionHandle, takeDescriptor, takeHandle } from './accept.ts';
import type { Connection, ConnectionKind, ConnectionOwner } from './connection.ts';
import { InputBuffer } from './input-buffer.ts';
import { OutputBuffer } from './output-buffer.ts';
import { hostOf, printableAddress } from './peer-address.ts';

/** Most clients have no certificate. What they have in its place is one object for all of them. */
const noNames: readonly string[] = [];

export class DirectConnection implements Connection {
  readonly socket: Socket;
  readonly kind: ConnectionKind;
  readonly input = new InputBuffer();
  readonly output: OutputBuffer;
  readonly peerAddress: string;
  readonly isIpv6: boolean;
  readonly certifiedNames: readonly string[];
  receivedBytes = 0;
  #owner: ConnectionOwner | undefined;
  #reading = true;
  #isHeld = false;
  #closed = false;

  constructor(socket: Socket, kind: ConnectionKind, unixPath: string, certifiedNames = noNames) {
    this.socket = socket;
    this.kind = kind;
    this.certifiedNames = certifiedNames;
    this.output = new OutputBuffer(socket);
    this.peerAddress = kind === 'unix' ? `${unixPath}:0` : printableAddress(socket.remoteAddress, socket.remotePort);
    this.isIpv6 = hostOf(socket.remoteAddress).includes(':');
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

  /** This is rarely needed, so the text is only made then: there may be many thousands of clients. */
  get localAddress(): string {
    return this.kind === 'unix' ? this.peerAddress : printableAddress(this.socket.localAddress, this.socket.localPort);
  }

  get descriptor(): number | undefined {
    const handle = (this.socket as { readonly _handle?: { readonly fd?: number } | null })._handle;
    return handle?.fd === undefined || handle.fd < 0 ? undefined : handle.fd;
  }

  get isClosed(): boolean {
    return this.#closed || this.socket.destroyed;
  }

  set reading(wanted: boolean) {
    if (wanted === this.#reading) return;
    this.#reading = wanted;
    if (this.reading) this.socket.resume();
    else this.socket.pause();
  }

  get reading(): boolean {
    return this.#reading && !this.#isHeld;
  }

  /** Stops reading whatever the owner wants, or no more. */
  hold(isHeld: boolean): void {
    this.#isHeld = isHeld;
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
    this.socket.destroy();
  }
}

function destroy(this: Socket): void {
  this.destroy();
}
