/**
 * The one connection to a node that the CLI and the testing library have: it matches replies to commands, and says why there are none. Strings
 * have one character for each byte. connect.ts decodes them for single commands, and move/link.ts adds what copying keys needs.
 */
import type { Socket } from 'node:net';
import { EarlyClose, LinkError } from './link-errors.ts';
import { ProtocolError, RespReader, type Sink, type Value } from './move/resp-reader.ts';
import { reasonOf } from './reason.ts';

interface Waiting {
  readonly replies: Value[];
  readonly count: number;
  readonly resolve: (replies: Value[]) => void;
  readonly reject: (error: Error) => void;
}

const tlsAlert = 0x15;

export class Connection {
  protected readonly socket: Socket;
  readonly #waiting: Waiting[] = [];
  #failure: Error | undefined;
  #hasAnswered = false;

  /** The socket's timeout is how long the node may be silent while a reply is due. */
  protected constructor(socket: Socket, openSink?: (byteLength: number) => Sink) {
    this.socket = socket.setNoDelay();
    const reader = new RespReader((value) => this.take(value), openSink);
    socket.once('connect', () => {
      if (isOwnEcho(socket)) this.fail(new LinkError('Connection refused', { cause: { code: 'ECONNREFUSED' } }));
    });
    socket.on('data', (chunk: Buffer) => this.#read(reader, chunk));
    socket.on('error', (cause: NodeJS.ErrnoException) => {
      if (cause.code === 'ECONNRESET' || cause.code === 'EPIPE') this.#noteClosed(reasonOf(cause));
      else this.fail(new LinkError(reasonOf(cause), { cause }));
    });
    socket.on('close', () => this.#noteClosed());
    socket.on('timeout', () => {
      if (this.#waiting.length > 0) this.fail(new LinkError(`nothing came within ${socket.timeout! / 1000} s`));
    });
  }

  get isOpen(): boolean {
    return this.#failure === undefined;
  }

  /** Sends `count` commands, and resolves with their replies, errors among them. Rejects with LinkError. */
  send(commands: string | Buffer, count: number): Promise<Value[]> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    if (count === 0) return Promise.resolve([]);
    // This may not use Promise.withResolvers, since tests call it on any Node from version 20 on.
    return new Promise((resolve, reject) => {
      this.#waiting.push({ replies: [], count, resolve, reject });
      this.socket.write(commands, 'latin1');
    });
  }

  close(): void {
    this.fail(new LinkError('closed'));
  }

  protected take(value: Value): void {
    const first = this.#waiting[0];
    if (first === undefined || first.replies.push(value) < first.count) return;
    this.#waiting.shift();
    first.resolve(first.replies);
  }

  protected fail(error: Error): void {
    this.#failure ??= error;
    this.socket.destroy();
    for (const { reject } of this.#waiting.splice(0)) reject(this.#failure);
  }

  #read(reader: RespReader, chunk: Buffer): void {
    if (!this.#hasAnswered && chunk[0] === tlsAlert) return this.#noteClosed();
    this.#hasAnswered = true;
    try {
      return reader.push(chunk);
    } catch (error) {
      const isHttp = chunk.toString('latin1', 0, 5) === 'HTTP/';
      const stranger = isHttp ? 'this is an HTTP port; name the port for Redis clients' : 'what answers there is no Redis server';
      return this.fail(new LinkError(error instanceof ProtocolError ? stranger : reasonOf(error)));
    }
  }

  #noteClosed(reason = 'the connection was closed'): void {
    this.fail(this.#hasAnswered ? new LinkError(reason) : new EarlyClose(reason));
  }
}

/**
 * Whether the system has connected the socket to itself. That can happen when nobody listens on the port, since the system may
 * choose that same port for the outgoing connection.
 */
function isOwnEcho({ localPort, remotePort, localAddress, remoteAddress }: Socket): boolean {
  return localPort !== undefined && localPort === remotePort && localAddress === remoteAddress;
}
