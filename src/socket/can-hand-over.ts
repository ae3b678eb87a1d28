/** Tells whether this Node can hand a socket to another thread, which `io-threads` above 1 needs. */
import { Socket } from 'node:net';
import { MessageChannel, type MessagePort } from 'node:worker_threads';

let canHandOver: boolean | undefined;

export function canHandOverSockets(): boolean {
  return (canHandOver ??= tryHandOver());
}

function tryHandOver(): boolean {
  const socket = new Socket();
  const { port1 } = new MessageChannel();
  try {
    // The types of Node do not list sockets among the transferable objects.
    port1.postMessage(socket, [socket as unknown as MessagePort]);
    return true;
  } catch (error) {
    // A Node that can transfer sockets objects only to this one, which is not connected.
    return (error as Error).name !== 'DataCloneError';
  } finally {
    port1.close();
  }
}
