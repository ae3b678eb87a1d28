/**
 * Listening sockets that hand over bare connections.
 *
 * Node's own server wraps each connection in a socket that cannot read into a given buffer (`onread`), so we take the
 * connection's handle before that happens. For this we replace the handle's property `onconnection`, which is not public. The
 * assertion below fails if a Node version no longer has it.
 */
import { once } from 'node:events';
import { createServer, Socket } from 'node:net';
import type { ListenOptions, OnReadOpts, Server, SocketConstructorOpts } from 'node:net';
import { assert } from '../base/assert.ts';
import { linuxFfi, openSocketCalls, type SocketCalls } from '../base/ffi.ts';

/** A connection of Node's system layer, from which one socket can be made with `socketOver`. */
export interface ConnectionHandle {
  readonly fd?: number;
  /** The bytes of a write that the kernel has yet to take. */
  readonly writeQueueSize?: number;
  readonly close: () => void;
  /** Fills in the address of the other end. Unix sockets do not have this function. */
  readonly getpeername?: (address: { address?: string }) => number;
}

export interface Acceptor {
  /** Takes every connection, in the order in which they came. */
  readonly take: (handle: ConnectionHandle) => void;
  /** Called when a connection could not be accepted; `errno` is negative. Accepting goes on. */
  readonly failed: (errno: number) => void;
}

/** Listens at `where`. Resolves once connections can come. Rejects with the system's error. */
export async function acceptOn(where: ListenOptions, { take, failed }: Acceptor): Promise<Server> {
  const server = await beginListening(createServer(), where);
  // This is the turn of the event loop in which listening began, so no connection has gone the usual way.
  const internals = (server as unknown as ServerInternals)._handle;
  assert(typeof internals?.onconnection === 'function', 'a listening server has a handle with an onconnection hook');
  internals.onconnection = (errno: number, handle: ConnectionHandle | undefined) => (handle === undefined ? failed(errno) : take(handle));
  return server;
}

/**
 * Has a server listen. Resolves once connections can come, and rejects with the system's error. Node looks every address up like a host
 * name, and asks whether another process listens for this one: at a start that costs 20 ms, for the modules and a regular expression.
 * An IPv4 address needs neither.
 */
export async function beginListening(server: Server, where: ListenOptions): Promise<Server> {
  const { host = '', port, backlog } = where;
  const { _listen2: listenHere } = server as unknown as ServerInternals;
  if (isIpv4(host) && listenHere !== undefined) listenHere.call(server, host, port, 4, backlog);
  else server.listen({ ...where, exclusive: true });
  await once(server, 'listening');
  return server;
}

function isIpv4(host: string): boolean {
  const parts = host.split('.');
  return parts.length === 4 && parts.every((part) => /^\d{1,3}$/.test(part) && Number(part) <= 255);
}

/** Stops listening. Resolves when the address is free again. Existing connections stay. */
export async function stopAccepting(server: Server): Promise<void> {
  const closed = once(server, 'close');
  server.close();
  await closed;
}

/** Makes a socket of a connection. It reads into the buffer of `onread`, if that is given. */
export function socketOver(handle: ConnectionHandle, onread?: OnReadOpts): Socket {
  const options = onread === undefined ? { handle } : { handle, onread };
  return new Socket(options as unknown as SocketConstructorOpts);
}

/** Makes a socket that does not read yet, so that it can be handed to another thread. */
export function idleSocketOver(handle: ConnectionHandle): Socket {
  return new Socket({ handle, pauseOnCreate: true } as unknown as SocketConstructorOpts);
}

/** Returns null once a socket or a server is closed. */
export function handleOf(socket: Socket | Server): ConnectionHandle | null {
  return (socket as unknown as { _handle: ConnectionHandle | null })._handle;
}

/** Takes the connection out of a socket that has come from another thread. The socket is of no use after that. */
export function takeHandle(socket: Socket): ConnectionHandle {
  const handle = handleOf(socket);
  assert(handle !== null, 'a socket that was handed over has a handle');
  Object.assign(socket, { _handle: null });
  return handle;
}

let socketCalls: SocketCalls | undefined;

/** Node hands only TCP sockets to other threads. Others go by their descriptors, where the system can be asked for a copy. */
export function canTakeDescriptors(): boolean {
  return linuxFfi() !== undefined;
}

/** Closes an idle socket, and returns a descriptor of its connection. Throws if there are none left. */
export function takeDescriptor(socket: Socket): number {
  const descriptor = (socketCalls ??= openSocketCalls(linuxFfi()!)).dup(handleOf(socket)!.fd!);
  if (descriptor < 0) throw new Error('too many open files');
  takeHandle(socket).close();
  return descriptor;
}

export function idleSocketOf(descriptor: number): Socket {
  return new Socket({ fd: descriptor, pauseOnCreate: true } as SocketConstructorOpts);
}

/** Returns the address of the other end, or undefined if the client has gone. */
export function peerAddressOf(handle: ConnectionHandle): string | undefined {
  const peer: { address?: string } = {};
  handle.getpeername?.(peer);
  return peer.address;
}

interface ServerInternals {
  readonly _handle: { onconnection: unknown } | null;
  /** Listens at an address of family 4 or 6. */
  readonly _listen2?: (host: string, port: number | undefined, family: 4 | 6, backlog: number | undefined) => void;
}
