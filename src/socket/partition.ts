/**
 * Keeps the connections that this node opens to other nodes, and lets a test cut them (DEBUG PARTITION). Cut connections end and
 * new ones fail, as if the network between the nodes were broken. Clients are not affected.
 */

/** Node's socket, or the wire's. */
interface Socket {
  once(event: 'close', listener: () => void): unknown;
  destroy(error: Error): unknown;
}

const opened = new Map<Socket, string>();
let cut: ReadonlySet<string> = new Set();

/** Cuts the connections to these places, and restores all others. */
export function cutOff(places: readonly { readonly host: string; readonly port: number }[]): void {
  cut = new Set(places.map(({ host, port }) => `${host}:${port}`));
  for (const [socket, place] of opened) endIfCut(socket, place);
}

/** Registers a socket and returns it. The socket ends when its place is cut off. */
export function cuttable<S extends Socket>(socket: S, { host, port }: { readonly host?: string | undefined; readonly port: number }): S {
  const place = `${host}:${port}`;
  opened.set(socket, place);
  socket.once('close', () => opened.delete(socket));
  endIfCut(socket, place);
  return socket;
}

function endIfCut(socket: Socket, place: string): void {
  if (cut.has(place)) socket.destroy(new Error('the network is cut by DEBUG PARTITION'));
}
