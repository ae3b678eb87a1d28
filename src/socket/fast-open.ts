/**
 * TCP fast open (RFC 7413): a client that has connected before may send its first commands with its first packet, which saves a
 * round trip. The option is set on the listening socket, which is only possible where Node can call the system directly.
 */
import type { Server } from 'node:net';
import { linuxFfi } from '../base/ffi.ts';
import { readText } from '../base/host-limits.ts';
import { handleOf } from './accept.ts';

export type FastOpenState = 'off' | 'on' | 'unavailable';

const settingPath = '/proc/sys/net/ipv4/tcp_fastopen';
/** The bit of the system's setting that concerns servers. */
const forServers = 2;
const tcpLevel = 6;
const fastOpenOption = 23;

/**
 * Makes a listening socket accept data with the first packet, from up to `clientsMax` clients at a time. Returns why that is not
 * possible, or ''.
 */
export function acceptFastOpen(server: Server, clientsMax: number): string {
  const ffi = linuxFfi();
  const descriptor = handleOf(server)?.fd ?? -1;
  if (ffi === undefined || descriptor < 0) return 'it needs Linux and Node 26.9 or newer';
  if ((Number(readText(settingPath)) & forServers) === 0) return 'the system does not allow it: net.ipv4.tcp_fastopen has to be 2 or 3';
  using library = ffi.dlopen(null, { setsockopt: { arguments: ['int32', 'int32', 'int32', 'buffer', 'uint32'], return: 'int32' } });
  const value = Buffer.alloc(4);
  value.writeInt32LE(clientsMax);
  return library.functions.setsockopt(descriptor, tcpLevel, fastOpenOption, value, value.length) === 0 ? '' : 'the system refuses it for this socket';
}
