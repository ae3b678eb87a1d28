/** Reads the body of a request, up to a limit. It counts as memory of the request's client. */
import type { IncomingMessage } from 'node:http';
import { closedByServer, type HttpClient } from './http-client.ts';
import { HttpError } from './http-error.ts';

/** About what the object for a chunk takes, which matters where a body comes a few bytes at a time. */
const chunkOverheadBytes = 200;

/**
 * Rejects with HttpError as soon as it is clear that the body is longer than `bytesMax`, or the client is closed. What comes behind the
 * chunk that passes `keptBytes` is read and dropped, since many clients see no response before they have sent everything.
 */
export async function readBody(client: HttpClient, request: IncomingMessage, bytesMax: number, keptBytes = bytesMax): Promise<Buffer> {
  if (Number(request.headers['content-length'] ?? 0) > bytesMax) throw tooLong();
  if (client.socket.destroyed) throw closedByServer();
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const chunks: Buffer[] = [];
  let byteCount = 0;
  const keep = (chunk: Buffer): void => {
    if (byteCount <= keptBytes) {
      chunks.push(chunk);
      client.requestBytes += chunk.length + chunkOverheadBytes;
    }
    byteCount += chunk.length;
    if (byteCount > bytesMax) reject(tooLong());
  };
  client.onClose = () => reject(closedByServer());
  request.on('data', keep).once('end', resolve);
  try {
    await promise;
    return chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
  } finally {
    request.off('data', keep).pause();
    client.onClose = () => {};
    chunks.length = 0;
  }
}

function tooLong(): HttpError {
  return new HttpError(413, 'ERR the request is too long');
}
