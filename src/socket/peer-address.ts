/** The addresses of a socket. An IPv4 address that came over an IPv6 socket is given in its IPv4 form. */
import type { Socket } from 'node:net';
import type { Addresses, ConnectionKind } from './connection.ts';

const mapped = '::ffff:';

/** Returns '' if the address is not known. */
export function hostOf(address: string | undefined): string {
  if (address === undefined) return '';
  return address.startsWith(mapped) && address.includes('.') ? address.slice(mapped.length) : address;
}

export function addressesOf(socket: Socket, kind: ConnectionKind, unixPath: string): Addresses {
  const peerAddress = peerOf(socket, kind, unixPath);
  return { kind, peerAddress, localAddress: kind === 'unix' ? peerAddress : printable(socket.localAddress, socket.localPort), isIpv6: hostOf(socket.remoteAddress).includes(':') };
}

export function peerOf(socket: Socket, kind: ConnectionKind, unixPath: string): string {
  return kind === 'unix' ? `${unixPath}:0` : printable(socket.remoteAddress, socket.remotePort);
}

export function printable(address: string | undefined, port = 0): string {
  const host = hostOf(address);
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
