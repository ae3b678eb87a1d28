/**
 * Gives loads a snapshot that they can read at any position: one that Valkey has compressed as a whole is unpacked
 * first.
 */
import { dirname, join } from 'node:path';
import { fileSystem } from '../../base/lazy-modules.ts';
import { diskFiles } from '../../persistence/files.ts';
import { valkeyEnvelope } from '../../persistence/rdb/rdb-types.ts';
import { withFile } from '../../persistence/with-file.ts';

/** Calls `use` with `path`, or with that of a temporary copy beside it. Throws PersistenceError. */
export async function withPlainDump<Result>(path: string, use: (path: string) => Promise<Result>): Promise<Result> {
  if (!isCompressed(path)) return await use(path);
  const { unpackDump } = await import('../../persistence/rdb/compressed-dump.ts');
  // With one name for all processes, the next start replaces what a crash has left.
  const copy = join(dirname(path), 'temp-unpacked.rdb');
  try {
    await unpackDump(path, copy);
    return await use(copy);
  } finally {
    await fileSystem().rm(copy, { force: true });
  }
}

/** A file that cannot be read is left to the load, which says why. */
function isCompressed(path: string): boolean {
  const head = Buffer.alloc(valkeyEnvelope.length);
  try {
    withFile(diskFiles, path, 'read', (file) => diskFiles.read(file, head, 0, head.length, 0));
  } catch {
    return false;
  }
  return head.toString('latin1') === valkeyEnvelope;
}
