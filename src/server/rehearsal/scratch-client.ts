/** A client of a rehearsal. It is on a pair of sockets where the thread has a wire, and on a stream otherwise. */
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { Session } from '../../door/clients/session.ts';
import { ReplyScanner } from '../../protocol/reply-scanner.ts';
import type { Connection } from '../../socket/connection.ts';
import { DirectConnection } from '../../socket/direct-connection.ts';
import { SocketPair } from '../../socket/wire/socket-pair.ts';
import type { Wire } from '../../socket/wire/wire.ts';
import type { Exchange } from './exchanges.ts';

const [errorType, pushType] = Buffer.from('->');
const readBuffer = Buffer.allocUnsafeSlow(32 * 1024);

interface Line {
  readonly write: (bytes: Buffer) => void;
  /** Takes what has come, unless that happens by itself. */
  readonly read: () => void;
  readonly close: () => void;
}

export class ScratchClient {
  /** The first line of each error reply. */
  readonly errors: string[] = [];
  readonly #scanner = new ReplyScanner();
  readonly #line: Line;
  #owedCount = 0;
  /** The first byte of the reply in hand; 0 between two. */
  #type = 0;

  constructor(wire: Wire | undefined, welcome: (connection: Connection) => Session) {
    this.#line = wire === undefined ? this.#openStream(welcome) : this.#openSockets(wire, welcome);
  }

  send({ bytes, replyCount }: Exchange): void {
    this.#owedCount += replyCount;
    this.#line.write(bytes);
  }

  /** Reads replies, and returns whether all have come. */
  isAnswered(): boolean {
    if (this.#owedCount > 0) this.#line.read();
    return this.#owedCount <= 0;
  }

  close(): void {
    this.#line.close();
  }

  #openSockets(wire: Wire, welcome: (connection: Connection) => Session): Line {
    const pair = new SocketPair(wire);
    pair.connection.start(welcome(pair.connection));
    const read = (): void => {
      for (let length = pair.read(readBuffer); length > 0; length = pair.read(readBuffer))
        this.#take(readBuffer, length);
    };
    return { write: (bytes) => pair.write(bytes), read, close: () => pair.close() };
  }

  #openStream(welcome: (connection: Connection) => Session): Line {
    const stream = new Duplex({
      read() {},
      write: (chunk: Buffer, _, done) => {
        this.#take(chunk, chunk.length);
        done();
      },
    });
    const connection = new DirectConnection(stream as unknown as Socket, 'unix', 'rehearsal');
    connection.start(welcome(connection));
    return {
      write: (bytes) => void connection.take(bytes, bytes.length),
      read() {},
      close: () => void stream.destroy(),
    };
  }

  #take(bytes: Buffer, length: number): void {
    for (let at = 0; at >= 0 && at < length;) {
      if (this.#type === 0 && bytes[at] === errorType)
        this.errors.push(bytes.toString('latin1', at, bytes.indexOf(13, at)));
      this.#type ||= bytes[at]!;
      at = this.#scanner.scan(bytes, at, length);
      if (at < 0) return;
      if (this.#type !== pushType) this.#owedCount--;
      this.#type = 0;
    }
  }
}
