/** Stands in for the connection of a client within the process: takes the replies that the door writes, and keeps the first error. */
import { Duplex } from 'node:stream';
import RedisParser from 'redis-parser';

/** The ends of a connection, named as those of a socket. */
export interface SocketAddress {
  readonly remoteAddress: string | undefined;
  readonly remotePort: number | undefined;
  readonly localAddress: string | undefined;
  readonly localPort: number | undefined;
}

export class ReplySink extends Duplex {
  /** The text of the first error reply; '' if there was none. */
  failure = '';
  /** Called when a reply or a part of one has come, and at the end. */
  onWrite: () => void = () => {};
  /** Takes the replies as they come, which are then not parsed. The bytes are valid during the call. */
  onBytes: ((chunk: Buffer) => void) | undefined;
  readonly #parser: RedisParser;

  /**
   * `onReply` is called with each reply that is no error, in RESP2 with strings as bytes. `onError` is called with each error
   * reply; without it the first one is kept in `failure`.
   */
  constructor(onReply: (reply: unknown) => void, onError?: (error: Error) => void) {
    super();
    this.#parser = new RedisParser({
      returnBuffers: true,
      returnReply: onReply,
      returnError: onError ?? ((error) => { this.failure ||= error.message; }),
      returnFatalError: (error) => { this.failure ||= error.message; },
    });
  }

  override _read(): void {}

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: () => void): void {
    if (this.onBytes === undefined) this.#parser.execute(Buffer.from(chunk));
    else this.onBytes(chunk);
    done();
    this.onWrite();
  }

  /** Closes at once, since everything that was written has been taken already. */
  destroySoon(): void {
    this.destroy();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.onWrite();
    done(error);
  }
}
