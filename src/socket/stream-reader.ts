/** The two ways in which Node's sockets hand over what they have read. */
import type { OnReadOpts } from 'node:net';
import type { Duplex } from 'node:stream';

export interface Reader {
  /** Takes the first `length` bytes, which are only valid during the call. Returns false to stop reading until `resume()`. */
  take(bytes: Uint8Array, length: number): boolean;
}

/** Feeds a reader from a stream whose bytes come in chunks of their own, as with TLS. */
export function feedReader(stream: Duplex, reader: Reader): void {
  stream.on('data', (chunk: Buffer) => { if (!reader.take(chunk, chunk.length)) stream.pause(); });
}

/** Has a plain socket read into `buffer` for a reader, and drop what comes while there is none. */
export function readingFor(readerNow: () => Reader | undefined, buffer: Uint8Array): OnReadOpts {
  return { buffer, callback: (length) => readerNow()?.take(buffer, length) ?? true };
}
