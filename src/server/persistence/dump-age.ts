/**
 * Tells whether dump.rdb or the append-only files have the later data, for ignored-dump.ts and
 * unloaded-files.ts. A copy, a restored volume or `touch` changes the times of files, so this goes by contents. A
 * snapshot has its time in its header. Append-only files have none, so two notes lie beside them:
 *
 *   tessera.snapshot   the fingerprint of a snapshot whose data they have; with `newer`, of one that has more
 *   tessera.written    when the node last opened or closed them, or saved; beside those of Redis also their sizes
 *
 * A crash can come between a snapshot and the first note. So a snapshot that is taken while the files are written has
 * the time of the second note in its auxiliary field `aof-noted`. While that note stays the same, they have its data.
 *
 * Files of Redis and of earlier releases come without the second note. Their own times are all there is, so those are
 * used once, and the result is noted.
 */
import { statSync } from 'node:fs';
import { ignoreSystemError, replaceFile } from '../../base/durable-file.ts';
import { diskFiles } from '../../persistence/files.ts';
import { readTextFile } from '../../persistence/text-file.ts';
import { withFile } from '../../persistence/with-file.ts';

/** Only earlier releases note `newer`: they started beside such a snapshot. */
export type Verdict = 'covered' | 'newer';

/** The time in `tessera.written` of files that were written once, and on which no reply has relied. */
export const neverUsedMs = 0;

const fingerprintName = 'tessera.snapshot';
const writtenName = 'tessera.written';
const marks: Readonly<Record<Verdict, string>> = { covered: '', newer: 'newer ' };
/** The beginning of a snapshot has its time, and the end its checksum. */
const endBytes = 128;
/** The auxiliary field `ctime`, as an int32 or as ten digits. */
const timeField = /\xfa.ctime(?:\xc2(.{4})|\n(\d{10}))/s;
const notedField = /\xfa\taof-noted\r(\d{13})/;
/** The auxiliary fields up to `aof-noted` take less than this. */
const fieldsBytes = 1024;

/** Returns the auxiliary field for a snapshot that begins while the append-only files are written. */
export function coverageField(writtenMs: number | undefined): Readonly<Record<string, string>> {
  return writtenMs === undefined ? {} : { 'aof-noted': String(writtenMs) };
}

/** Notes whether the append-only files in `root` have all that the snapshot has. */
export async function noteVerdict(root: string, dumpPath: string, verdict: Verdict): Promise<void> {
  try {
    await replaceFile(`${root}/${fingerprintName}`, marks[verdict] + fingerprintOf(dumpPath));
  } catch (error) {
    ignoreSystemError(error);
  }
}

export function notedVerdict(root: string, dumpPath: string): Verdict | undefined {
  const [note, fingerprint] = [readNote(root, fingerprintName), fingerprintOf(dumpPath)];
  const noted = (['covered', 'newer'] as const).find((verdict) => note === marks[verdict] + fingerprint);
  if (noted !== undefined) return noted;
  const [, time] = notedField.exec(endsOf(dumpPath, fieldsBytes).head.toString('latin1')) ?? [];
  return Number(time) === notedWrittenMs(root) ? 'covered' : undefined;
}

/** Resolves with whether it is stored. `foreignSizes` describes files that Redis may go on to write, which voids it. */
export async function noteWrittenMs(root: string, writtenMs: number, foreignSizes = ''): Promise<boolean> {
  try {
    await replaceFile(`${root}/${writtenName}`, `${Math.floor(writtenMs)}\n${foreignSizes}`);
    return true;
  } catch (error) {
    ignoreSystemError(error);
    return false;
  }
}

export function notedWrittenMs(root: string, foreignSizes = ''): number | undefined {
  const [, time, sizes] = /^(\d+)\n(.*)$/s.exec(readNote(root, writtenName) ?? '') ?? [];
  return sizes === foreignSizes ? Number(time) : undefined;
}

/** Also returns undefined if the note cannot be read. */
export function tryNotedWrittenMs(root: string): number | undefined {
  try {
    return notedWrittenMs(root);
  } catch (error) {
    ignoreSystemError(error);
    return undefined;
  }
}

/** Returns the first and the last millisecond at which the snapshot may have begun. */
export function dumpTimes(path: string): { readonly firstMs: number; readonly lastMs: number } {
  const [, word, digits] = timeField.exec(endsOf(path).head.toString('latin1')) ?? [];
  const second = word === undefined ? Number(digits) : Buffer.from(word, 'latin1').readInt32LE();
  if (second > 0) return { firstMs: second * 1000, lastMs: second * 1000 + 999 };
  // Redis before 3.2 has no such field.
  const { mtimeMs } = statSync(path);
  return { firstMs: mtimeMs, lastMs: mtimeMs };
}

export function fingerprintOf(path: string): string {
  const { sizeBytes, head, tail } = endsOf(path);
  return `${sizeBytes} ${head.toString('base64')} ${tail.toString('base64')}\n`;
}

function endsOf(path: string, count = endBytes): Readonly<{ sizeBytes: number; head: Buffer; tail: Buffer }> {
  return withFile(diskFiles, path, 'read', (file) => {
    const sizeBytes = diskFiles.sizeBytes(file);
    const readAt = (position: number): Buffer => {
      const bytes = Buffer.alloc(count);
      return bytes.subarray(0, diskFiles.read(file, bytes, 0, count, position));
    };
    return { sizeBytes, head: readAt(0), tail: readAt(Math.max(0, sizeBytes - count)) };
  });
}

function readNote(root: string, name: string): string | undefined {
  return readTextFile(diskFiles, `${root}/${name}`);
}
