/** A connection that the wire has accepted, and the reading of its addresses. */
import type { AcceptCalls } from '../../base/ffi.ts';
import type { Addresses } from '../connection.ts';

/** It is plain data, so any thread can take it over. Nobody has read or written the socket yet. */
export interface AcceptedSocket extends Addresses {
  readonly descriptor: number;
}

export function isAccepted(socket: object): socket is AcceptedSocket {
  return 'descriptor' in socket;
}

/** Returns the IP address of a TCP client. */
export function peerHostOf({ peerAddress, isIpv6 }: AcceptedSocket): string {
  const host = peerAddress.slice(0, peerAddress.lastIndexOf(':'));
  return isIpv6 ? host.slice(1, -1) : host;
}

const ipv4Family = 2;
const addressBytesMax = 128;
const textBytesMax = 46;

/**
 * Memory into which the kernel writes the address of a TCP socket (sockaddr_in or sockaddr_in6), and its length.
 *
 *   byte  0  family   2  port   4  IPv4 address   8  IPv6 address   128  length   132  the address as text
 */
export class SocketAddress {
  readonly pointer: bigint;
  readonly lengthPointer: bigint;
  readonly #bytes = Buffer.allocUnsafeSlow(addressBytesMax + 4 + textBytesMax);
  readonly #calls: AcceptCalls;

  constructor(calls: AcceptCalls, pointerOf: (bytes: Buffer) => bigint) {
    this.#calls = calls;
    this.pointer = pointerOf(this.#bytes);
    this.lengthPointer = this.pointer + BigInt(addressBytesMax);
  }

  /** Has to be called before each system call that fills it in. */
  reset(): void {
    this.#bytes.writeInt32LE(addressBytesMax, addressBytesMax);
  }

  get port(): number {
    return this.#bytes.readUInt16BE(2);
  }

  get host(): string {
    const bytes = this.#bytes;
    const family = bytes.readUInt16LE(0);
    if (family === ipv4Family) return `${bytes[4]}.${bytes[5]}.${bytes[6]}.${bytes[7]}`;
    const textOffset = addressBytesMax + 4;
    this.#calls.inet_ntop(family, this.pointer + 8n, this.pointer + BigInt(textOffset), textBytesMax);
    return bytes.toString('latin1', textOffset, bytes.indexOf(0, textOffset));
  }
}
