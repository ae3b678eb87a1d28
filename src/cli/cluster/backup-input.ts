/**
 * Opens an RDB file as people keep it: plain or compressed, on a disk or in a pipe. A restore reads it twice, so all
 * but a plain file are copied.
 */
import { createHash } from 'node:crypto';
import { createReadStream, existsSync, statSync } from 'node:fs';
import { addAbortSignal, type Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { PersistenceError } from '../../persistence/persistence-error.ts';
import { decompressDump } from '../../persistence/rdb/compressed-dump.ts';
import { valkeyEnvelope } from '../../persistence/rdb/rdb-types.ts';
import { Spool } from '../move/spool.ts';
import { reasonOf } from '../reason.ts';
import { isStandardInput } from '../standard-streams.ts';
import { CommandError } from '../usage.ts';

export interface BackupInput {
  /** The checksum of the uncompressed bytes. */
  readonly sha256: string;
  /** Those bytes, unless the file has them as they are. */
  readonly copy?: Spool | undefined;
}

/** The first byte of gzip, with which neither an RDB file nor JSON begins. */
export const gzipMark = 0x1f;

/** Returns the name that gzip has given a file, if only that is there. */
export function plainOrGzipped(path: string): string {
  return !existsSync(path) && existsSync(`${path}.gz`) ? `${path}.gz` : path;
}

/** Throws CommandError. */
export async function openInput(path: string, signal: AbortSignal): Promise<BackupInput> {
  const isPiped = isStandardInput(path);
  if (isPiped && process.stdin.isTTY) throw new CommandError('standard input is a terminal: pipe the backup in, or name its file');
  const stream: Readable = addAbortSignal(signal, isPiped ? process.stdin : createReadStream(path));
  try {
    const rest = stream[Symbol.asyncIterator]() as AsyncIterableIterator<Buffer>;
    const first = (await rest.next()).value as Buffer | undefined;
    if (first === undefined) throw new Error('it is empty');
    const isGzipped = first[0] === gzipMark;
    const isValkeys = first.toString('latin1', 0, valkeyEnvelope.length) === valkeyEnvelope;
    const copy = isGzipped || isValkeys || isPiped || !statSync(path).isFile() ? new Spool() : undefined;
    const hash = createHash('sha256');
    const take = async (chunks: AsyncIterable<Buffer>): Promise<void> => {
      for await (const chunk of chunks) {
        hash.update(chunk);
        copy?.append(chunk);
      }
    };
    const all = joined(first, rest);
    await (isGzipped ? pipeline(all, createGunzip(), take) : take(isValkeys ? decompressDump(all, path) : all));
    return { sha256: hash.digest('hex'), copy };
  } catch (error) {
    if (error instanceof CommandError) throw error;
    if (error instanceof PersistenceError) throw new CommandError(error.message, { cause: error });
    const { code, message } = error as NodeJS.ErrnoException;
    const reason = code?.startsWith('Z_') === true ? `its gzip data is damaged (${message})` : reasonOf(error);
    throw new CommandError(`cannot read ${isPiped ? 'standard input' : path}: ${reason}`, { cause: error });
  } finally {
    stream.destroy();
  }
}

async function* joined(first: Buffer, rest: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  yield first;
  yield* rest;
}
