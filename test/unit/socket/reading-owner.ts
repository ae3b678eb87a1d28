import type { Socket } from 'node:net';
import type { Connection, ConnectionOwner } from '../../../src/socket/connection.ts';
import type { DirectConnection } from '../../../src/socket/direct-connection.ts';

/** Returns an owner that sends back what is read. */
export function echoingOwner(connection: Connection): ConnectionOwner {
  const onBytes = (bytes: Uint8Array, start: number, end: number): void => {
    connection.output.append(bytes, start, end - start);
    connection.output.flush();
  };
  return { onBytes, onWritable: () => connection.output.flush(), onEnd: () => connection.closeAfterFlush(), onClose() {} };
}

/** Returns an owner for a connection of Node's that hands on what is read. */
export function readingOwner(connection: Connection, take: (socket: Socket, bytes: Uint8Array) => unknown): ConnectionOwner {
  const { socket } = connection as DirectConnection;
  return { onBytes: (bytes, start, end) => void take(socket, bytes.subarray(start, end)), onWritable() {}, onEnd: () => void socket.end(), onClose() {} };
}
