/**
 * Sends the body of a response no faster than the other side reads it. The request stays a client until then, so what waits for a slow
 * reader counts towards maxmemory-clients.
 */
import type { ServerResponse } from 'node:http';
import type { HttpClient } from './http-client.ts';

const pieceLength = 64 * 1024;

/** Resolves when the system has all of the text, or one side has gone. */
export function sendText(client: HttpClient, response: ServerResponse, texts: Iterable<string>): Promise<void> {
  return sendPieces(client, response, joined(texts));
}

/** Like `sendText`, for bytes. */
export function sendBytes(client: HttpClient, response: ServerResponse, buffers: readonly Buffer[]): Promise<void> {
  return sendPieces(client, response, sliced(buffers));
}

async function sendPieces(client: HttpClient, response: ServerResponse, pieces: Iterable<string | Buffer>): Promise<void> {
  // The last piece leaves with the end, so that a short response is one write.
  let last: string | Buffer | undefined;
  for (const piece of pieces) {
    if (last !== undefined && !response.write(last) && !await written(client, response, 'drain')) return;
    last = piece;
  }
  response.end(last);
  if (!response.writableFinished) await written(client, response, 'finish');
}

/** Resolves with true at the event. The connection is closed if the client is before that, or reads nothing for as long as `timeout` allows. */
async function written(client: HttpClient, response: ServerResponse, event: 'drain' | 'finish'): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const [succeed, fail] = [(): void => resolve(true), (): void => resolve(false)];
  const { socket } = response.req;
  if (client.socket.isAborted || socket.destroyed) fail();
  client.onClose = () => { if (client.socket.isAborted) fail(); };
  response.once(event, succeed).once('close', fail);
  const timer = client.timeoutMs > 0 ? setTimeout(fail, Math.min(client.timeoutMs, 2 ** 31 - 1)) : undefined;
  const isWritten = await promise;
  clearTimeout(timer);
  response.off(event, succeed).off('close', fail);
  if (!isWritten) socket.destroy();
  // A reader that keeps up would otherwise get all of a large reply while other clients wait.
  else if (event === 'drain') await new Promise(setImmediate);
  return isWritten;
}

function* joined(texts: Iterable<string>): Generator<string> {
  let piece = '';
  for (const text of texts) {
    piece += text;
    if (piece.length < pieceLength) continue;
    yield piece;
    piece = '';
  }
  yield piece;
}

function* sliced(buffers: readonly Buffer[]): Generator<Buffer> {
  for (const bytes of buffers) {
    for (let at = 0; at < bytes.length; at += pieceLength) yield bytes.subarray(at, at + pieceLength);
  }
}
