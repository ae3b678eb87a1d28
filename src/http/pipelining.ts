/**
 * Has the requests of one connection served one after the other. Node hands over pipelined requests as it reads them, so their
 * commands could overtake each other, and all their replies would be in memory at once.
 */
import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** A connection is read no further while this many requests wait. */
const waitingMax = 16;
/** About what Node's objects for a waiting request take. */
const requestBytes = 4096;

const queues = new WeakMap<Socket, { waiting: number }>();

/** Resolves when the responses before this one have been sent; never if the connection ends first. */
export async function awaitTurn(response: ServerResponse): Promise<void> {
  if (response.socket !== null) return;
  const { socket } = response.req;
  const queue = queues.get(socket) ?? openQueue(socket);
  if (++queue.waiting === waitingMax) process.nextTick(pauseIfFull, socket);
  await new Promise((resolve) => { response.once('socket', resolve); });
  if (queue.waiting-- === waitingMax) socket.resume();
}

/** Returns the memory of a connection's requests that wait for their turn. */
export function waitingBytes(socket: Socket): number {
  return (queues.get(socket)?.waiting ?? 0) * requestBytes;
}

function openQueue(socket: Socket): { waiting: number } {
  const queue = { waiting: 0 };
  queues.set(socket, queue);
  // Node resumes the socket by itself after each request that it has parsed.
  socket.on('resume', () => pauseIfFull(socket));
  return queue;
}

function pauseIfFull(socket: Socket): void {
  if (queues.get(socket)!.waiting >= waitingMax) socket.pause();
}
