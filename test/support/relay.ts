/** A listener that hands all bytes on to another address, as a router does that translates addresses. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import { Transform } from 'node:stream';

export class Relay {
  /** The bandwidth towards the target of the connections that come from now on. */
  bytesPerMs = Infinity;
  /** Changes what goes to the target over the connections that come from now on. */
  alter: ((chunk: Buffer) => Buffer) | undefined;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  private constructor(targetPort: number) {
    this.#server = createServer((socket) => {
      const onward = connect({ host: '127.0.0.1', port: targetPort });
      for (const [from, to] of [[socket, onward], [onward, socket]] as const) {
        this.#sockets.add(from);
        const sent = from === socket && this.alter !== undefined ? from.pipe(altered(this.alter)) : from;
        (from === socket && this.bytesPerMs < Infinity ? sent.pipe(narrowed(this.bytesPerMs)) : sent).pipe(to);
        from.on('error', () => from.destroy());
        from.on('close', () => {
          this.#sockets.delete(from);
          to.destroy();
        });
      }
    });
  }

  /** Opens a relay from `host:port` to `targetPort` of 127.0.0.1. */
  static async open(host: string, port: number, targetPort: number): Promise<Relay> {
    const relay = new Relay(targetPort);
    relay.#server.listen(port, host);
    await once(relay.#server, 'listening');
    return relay;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }
}

function altered(alter: (chunk: Buffer) => Buffer): Transform {
  return new Transform({ transform: (chunk: Buffer, _, done) => done(null, alter(chunk)) });
}

function narrowed(bytesPerMs: number): Transform {
  return new Transform({
    transform: (chunk: Buffer, _, done) => void setTimeout(() => done(null, chunk), chunk.length / bytesPerMs),
  });
}
