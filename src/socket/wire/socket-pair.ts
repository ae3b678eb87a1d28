/** The far end of a connection of the wire, for a client in the same thread. */
import { readSync, writeSync } from 'node:fs';
import { linuxFfi, openSocketCalls, type SocketCalls } from '../../base/ffi.ts';
import type { WireConnection } from './wire-connection.ts';
import type { Wire } from './wire.ts';

const unixFamily = 1;
const streamThatDoesNotBlock = 0o4001;
const addresses = { kind: 'tcp', peerAddress: '127.0.0.1:0', localAddress: '127.0.0.1:0', isIpv6: false } as const;

let calls: SocketCalls | undefined;

export class SocketPair {
  /** The wire's end, which does not read yet. */
  readonly connection: WireConnection;
  readonly #socket: number;
  #readBytes = 0;

  constructor(wire: Wire) {
    const pair = Buffer.alloc(8);
    calls ??= openSocketCalls(linuxFfi()!);
    if (calls.socketpair(unixFamily, streamThatDoesNotBlock, 0, pair) !== 0)
      throw new Error('the system gives no sockets');
    this.#socket = pair.readInt32LE(0);
    this.connection = wire.adopt(pair.readInt32LE(4), addresses);
  }

  /** Throws if the bytes do not fit into the socket's buffer. */
  write(bytes: Uint8Array): void {
    if (writeSync(this.#socket, bytes) < bytes.length) throw new Error('the buffer of a socket is too small');
  }

  /** Returns the number of bytes that were read; 0 if the wire has sent no more. */
  read(into: Uint8Array): number {
    // A read that finds nothing throws, which takes long.
    if (this.#readBytes >= this.connection.output.takenBytes) return 0;
    const length = readSync(this.#socket, into);
    this.#readBytes += length;
    return length;
  }

  close(): void {
    calls!.close(this.#socket);
  }
}
