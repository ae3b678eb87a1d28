/**
 * Decompresses a snapshot that Valkey has written under `rdbcompression lz4` or `zstd`. It has an envelope of 7 bytes,
 * and then one frame with an ordinary RDB file:
 *
 *   VCS, the version 1, the codec (1: LZ4, 2: zstd), 0, the content (1: an RDB file)
 */
import { createReadStream, createWriteStream } from 'node:fs';
import { pipeline, Readable } from 'node:stream';
import { createZstdDecompress } from 'node:zlib';
import { DamageError, PersistenceError } from '../persistence-error.ts';
import { BadFormatError, expectFormat } from './bad-format.ts';
import { decompressLz4 } from './lz4-frame.ts';

const envelopeBytes = 7;
const [lz4Envelope, zstdEnvelope] = ['56435301010001', '56435301020001'];

/** Writes the RDB file within the file at `path` to `plainPath`. Rejects with PersistenceError. */
export function unpackDump(path: string, plainPath: string): Promise<void> {
  const unpack = (chunks: AsyncIterable<Buffer>) => decompressDump(chunks[Symbol.asyncIterator](), path);
  return new Promise((resolve, reject) => {
    pipeline(createReadStream(path), unpack, createWriteStream(plainPath, { mode: 0o640 }), (error) => {
      if (!error) resolve();
      else if (error instanceof PersistenceError) reject(error);
      else reject(new PersistenceError(`${path} is compressed, and cannot be unpacked: ${error.message}`));
    });
  });
}

/** Yields the RDB file within the bytes of the file at `path`. Throws PersistenceError, and the errors of `chunks`. */
export async function* decompressDump(chunks: AsyncIterator<Buffer>, path: string): AsyncGenerator<Buffer> {
  let ahead: Buffer = Buffer.alloc(0);
  const read = async (count: number): Promise<Buffer> => {
    while (ahead.length < count) {
      const next = await chunks.next();
      expectFormat(next.done !== true, 'it has an end');
      ahead = Buffer.concat([ahead, next.value]);
    }
    const bytes = ahead.subarray(0, count);
    ahead = ahead.subarray(count);
    return bytes;
  };
  async function* rest(): AsyncGenerator<Buffer> {
    yield ahead;
    yield* { [Symbol.asyncIterator]: () => chunks };
  }
  try {
    const envelope = (await read(envelopeBytes)).toString('hex');
    if (envelope === lz4Envelope) yield* decompressLz4(read);
    else if (envelope === zstdEnvelope) yield* pipeline(Readable.from(rest()), createZstdDecompress(), () => {});
    else {
      throw new PersistenceError(
        `${path} cannot be loaded: Valkey has compressed it in a way that is not known here (${envelope}). ` +
          'On that server, set rdbcompression to yes and run SAVE, then start again with the new file',
      );
    }
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException;
    if (!(error instanceof BadFormatError) && !code.startsWith('Z')) throw error;
    const reason = error instanceof BadFormatError ? `breaks the rule that ${message}` : `has an error (${message})`;
    const remedy = 'The file is damaged: bring it back from a copy';
    throw new DamageError(`${path} cannot be loaded: its compressed data ${reason}`, remedy);
  }
}
