/**
 * Stands in for the socket of a client whose commands come by HTTP. The door reads commands from it and writes replies to it, as with
 * any other client, and closing it ends the client.
 */
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { ReplySplitter } from './reply-splitter.ts';

export interface ReplyEvents {
  /** Takes a whole reply in RESP2. */
  readonly onReply: (reply: Buffer) => void;
  readonly onClose: () => void;
}

export class ClientSocket extends Duplex {
  readonly remoteAddress: string | undefined;
  readonly remotePort: number | undefined;
  readonly localAddress: string | undefined;
  readonly localPort: number | undefined;
  /** The most bytes of replies. Beyond that the client is closed, since all replies to a request have to be in memory. */
  replyBytesMax = 64 * 1024 * 1024;
  /** The bytes of replies that have come. Whoever drops a reply subtracts it. */
  replyBytes = 0;
  /** Calls its argument when more replies can be taken. Until then they count as what a slow client has yet to read. */
  whenReady: (goOn: () => void) => void = (goOn) => goOn();
  readonly #splitter: ReplySplitter;
  readonly #onClose: () => void;
  #isFinished = false;

  /** `below` is the socket that the request came over, whose addresses are the client's. */
  constructor({ remoteAddress, remotePort, localAddress, localPort }: Socket, { onReply, onClose }: ReplyEvents) {
    super();
    Object.assign(this, { remoteAddress, remotePort, localAddress, localPort });
    this.#onClose = onClose;
    this.#splitter = new ReplySplitter(onReply);
  }

  /** Whether there was more than `replyBytesMax`. */
  get isTooLarge(): boolean {
    return this.replyBytes > this.replyBytesMax;
  }

  /** Whether the client was closed without regard to its replies, as by CLIENT KILL or a limit. */
  get isAborted(): boolean {
    return this.destroyed && !this.#isFinished;
  }

  override _read(): void {}

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: () => void): void {
    this.replyBytes += chunk.length;
    if (this.isTooLarge) {
      this.destroy();
      return;
    }
    // The door uses its memory again once this is done, and the splitter keeps parts of what it is given.
    this.#splitter.feed(Buffer.from(chunk));
    this.whenReady(done);
  }

  /** Closes at once, since everything that was written has been taken already. */
  destroySoon(): void {
    this.#isFinished ||= !this.destroyed;
    this.destroy();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#onClose();
    done(error);
  }
}
