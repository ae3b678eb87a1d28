import type { Socket } from 'node:net';
import type { Connection, ConnectionOwner } from '../../../src/socket/connection.ts';
import type { DirectConnection } from '../../../src/socket/direct-connection.ts';

/** Returns an owner for a connection of Node's that hands on what is read. Without `take` that is sent back. */
export function readingOwner(connection: Connection, take = (socket: Socket, bytes: Uint8Array): unknown => socket.write(Buffer.from(bytes))): ConnectionOwner {
  const { socket } = connection as DirectConnection;
  return { onBytes: (bytes, start, end) => void take(socket, bytes.subarray(start, end)), onWritable() {}, onEnd: () => void socket.end(), onClose() {} };
}
