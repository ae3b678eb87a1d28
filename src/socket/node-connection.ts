/**
 * Connects to the client port of another node of the cluster, over TLS if the cluster's own connections use it. As in Redis,
 * lasting links come from bind-source-addr, if the host has that address, and those of MIGRATE from any address.
 */
import { connect as connectTcp, isIP } from 'node:net';
import type { OnReadOpts, Socket, TcpNetConnectOpts } from 'node:net';
import { lookup } from '../base/name-lookup.ts';
import type { ConfigValues } from '../config/options.ts';
import { BusLink } from './bus-link.ts';
import { cuttable } from './partition.ts';
import { connectTls } from './tls-settings.ts';

type SocketValues = Pick<ConfigValues, 'tls-cluster'>;

/** Opens a link. `onConnected` is called once the other node can be talked to. */
export function connectToNode(values: SocketValues & Pick<ConfigValues, 'bind-source-addr'>, ip: string, port: number, onConnected: () => void): BusLink {
  const source = values['bind-source-addr'];
  if (isIP(source) === 0) return new BusLink(openNodeSocket(values, ip, port, onConnected));
  return new BusLink(openNodeSocket(values, ip, port, onConnected, source), () => openNodeSocket(values, ip, port, onConnected));
}

/** Returns the command with which this node logs in at others; no words if there is no password. */
export function loginWords({ masterauth, masteruser, requirepass }: Pick<ConfigValues, 'masterauth' | 'masteruser' | 'requirepass'>): string[] {
  if (masterauth === '') return requirepass === '' ? [] : ['AUTH', requirepass];
  return masteruser === '' ? ['AUTH', masterauth] : ['AUTH', masteruser, masterauth];
}

/** Opens a socket. The caller has to handle its errors. Without TLS it reads into the memory of `onread`, if that is given. */
export function openNodeSocket(
  values: SocketValues & { readonly onread?: OnReadOpts }, host: string, port: number, onConnected: () => void, localAddress = '',
): Socket {
  const { 'tls-cluster': overTls, onread } = values;
  const to = connectOptions(host, port, localAddress);
  const socket = cuttable(overTls ? connectTls(to) : connectTcp(onread === undefined ? to : { ...to, onread }), to);
  socket.once(overTls ? 'secureConnect' : 'connect', onConnected);
  return socket;
}

export function connectOptions(host: string, port: number, localAddress: string): TcpNetConnectOpts {
  return { host, port, lookup, ...(localAddress === '' ? {} : { localAddress, family: isIP(localAddress) }) };
}
