/**
 * Reads connections whose bytes come in chunks of their own, as with TLS. The bytes are copied to where those of a plain
 * connection are read into, so that whoever parses them sees no difference.
 */
import type { OnReadOpts } from 'node:net';
import type { Duplex } from 'node:stream';

export interface Reader {
  /** Returns the memory into which the next bytes are to be read. It may be different for each read. */
  target(): Uint8Array;
  /** Takes this many bytes from the start of the target. Returns false to stop reading until `resume()`. */
  take(byteCount: number): boolean;
}

export function feedReader(stream: Duplex, reader: Reader): void {
  stream.on('data', (chunk: Buffer) => {
    for (let start = 0; start < chunk.length;) {
      const target = reader.target();
      const end = Math.min(chunk.length, start + target.length);
      target.set(chunk.subarray(start, end));
      if (!reader.take(end - start)) stream.pause();
      start = end;
    }
  });
}

/**
 * Has a plain socket read for a reader, and drop what comes while there is none. Node 26.15 throws when a socket reads into shared memory,
 * where large commands are collected. So those bytes go through `readBuffer`.
 */
export function readingFor(readerNow: () => Reader | undefined, readBuffer: Uint8Array): OnReadOpts {
  let shared: Uint8Array | undefined;
  return {
    buffer: () => {
      const target = readerNow()?.target() ?? readBuffer;
      shared = target !== readBuffer && target.buffer instanceof SharedArrayBuffer ? target : undefined;
      return shared === undefined ? target : readBuffer.subarray(0, target.length);
    },
    callback: (byteCount) => {
      shared?.set(readBuffer.subarray(0, byteCount));
      return readerNow()?.take(byteCount) ?? true;
    },
  };
}
