/**
 * Keeps the id of the data's history and its offset beside the append-only files, from an orderly stop to the next start, so that
 * primary and replica go on where they were. The record is valid for exactly those files, which it recognises by their size, and
 * for one start.
 *
 *   tessera replication history 1
 *   id <40 digits> <offset>
 *   former <40 digits> <where it ended, or -1>
 *   db <the database of the stream's next command>
 *   logs <bytes of all files beside it>
 *   # checksum <of the lines above>
 */
import { readdirSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { replaceFile } from '../../base/durable-file.ts';
import type { ConfigValues } from '../../config/options.ts';
import { withChecksum, withoutChecksum } from '../../persistence/checksums.ts';
import { pidName } from '../../persistence/directory-lock.ts';
import { diskFiles } from '../../persistence/files.ts';
import { historyName as fileName } from '../../persistence/layout.ts';
import { readTextFile } from '../../persistence/text-file.ts';
import type { History } from '../../replication/history.ts';

const head = 'tessera replication history 1';
const pattern = /^id ([\da-f]{40}) (\d{1,15})\nformer ([\da-f]{40}) (-1|\d{1,15})\ndb (\d{1,9})\nlogs (\d{1,15})\n$/;
/** Seven digits and a line end. */
const pidBytesMax = 8;

type Kept = Pick<History, 'id' | 'offset' | 'formerId' | 'formerEnd' | 'db'>;

/** Writes the record. `directory` holds the append-only files, which are closed. */
export async function keepHistory(directory: string, { id, offset, formerId, formerEnd, db }: Kept): Promise<void> {
  const path = join(directory, fileName);
  const facts = [head, `id ${id} ${offset}`, `former ${formerId} ${formerEnd}`, `db ${db}`, `logs ${logBytes(directory)}`];
  await replaceFile(path, withChecksum(facts.map((fact) => `${fact}\n`).join('')));
}

/**
 * Reads the record and removes it, before the append-only files are opened. Returns undefined if there is none that is valid for
 * them.
 */
export function takeHistory(directory: string): Kept | undefined {
  const path = join(directory, fileName);
  const stored = readTextFile(diskFiles, path);
  if (stored === undefined) return undefined;
  const text = withoutChecksum(stored) ?? '';
  diskFiles.remove(path);
  diskFiles.syncDirectory(directory);
  const match = text.startsWith(`${head}\n`) ? pattern.exec(text.slice(head.length + 1)) : null;
  if (match === null) return undefined;
  // This process has written its own id by now. A log that differs by so few bytes ends torn, which the load finds.
  const pidBytes = statSync(join(directory, pidName), { throwIfNoEntry: false })?.size ?? 0;
  const formerPidBytes = Number(match[6]) - (logBytes(directory) - pidBytes);
  if (formerPidBytes < 0 || formerPidBytes > (pidBytes === 0 ? 0 : pidBytesMax)) return undefined;
  const [, id, offset, formerId, formerEnd, db] = match;
  return { id: id!, offset: Number(offset), formerId: formerId!, formerEnd: Number(formerEnd), db: Number(db) };
}

/** Returns the directory of the append-only files. */
export function logDirectory({ dir, appenddirname }: ConfigValues): string {
  return resolve(dir, appenddirname);
}

function logBytes(directory: string): number {
  return readdirSync(directory, { recursive: true, withFileTypes: true }).reduce((sum, entry) =>
    (entry.isFile() && !entry.name.startsWith(fileName) ? sum + statSync(join(entry.parentPath, entry.name)).size : sum), 0);
}
