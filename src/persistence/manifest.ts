/**
 * The manifest of a multi-part append-only file, as Redis 7 writes it: one line a file.
 *
 *   file appendonly.aof.2.base.aof seq 2 type b folded 417 size 52311 replaces 904117
 *   file appendonly.aof.2.incr.aof seq 2 type i
 *
 * `b` is the base, `h` history (superseded, to be removed), `i` increments in order. Unknown pairs are
 * ignored by Redis and by redis-check-aof. Ours are `folded`: transactions with an id up to it are in
 * the base; its `size` as it was written; and how many bytes of increments it `replaces` (log-lengths.ts).
 * A file that is complete has `crc`, and the last line has the manifest's own checksum (checksums.ts). Without that line no `crc` counts.
 * Lines that begin with # are comments. The type comes last, so a line that was cut off is no entry.
 */
import { quoteIfNeeded, splitWords } from '../base/words.ts';
import { refuseDamagedText, withChecksum, withoutChecksum } from './checksums.ts';
import { editedLines } from './edited-lines.ts';
import { type FileJob, runBlocking } from './file-job.ts';
import type { Files } from './files.ts';
import { DamageError } from './persistence-error.ts';
import { readingTextFile, replacingTextFile } from './text-file.ts';

export interface ManifestFile {
  readonly name: string;
  readonly sequence: number;
  readonly checksum?: string;
}

export interface Manifest {
  readonly base: ManifestFile | undefined;
  readonly history: readonly ManifestFile[];
  readonly increments: readonly ManifestFile[];
  readonly foldedId: number;
  /** Earlier releases and Redis tell neither. */
  readonly baseBytes?: number | undefined;
  readonly replacedBytes?: number | undefined;
}

/** The name of a base, which holds either commands or keys in RDB format. */
export const baseName = (appendFilename: string, sequence: number, isRdb = false): string => `${appendFilename}.${sequence}.base.${isRdb ? 'rdb' : 'aof'}`;
export const incrementName = (appendFilename: string, sequence: number): string => `${appendFilename}.${sequence}.incr.aof`;
export const manifestName = (appendFilename: string): string => `${appendFilename}.manifest`;

/** The manifest in `directory`, or undefined if there is none. Throws PersistenceError on a bad one. */
export function* readManifest(files: Files, directory: string, appendFilename: string): FileJob<Manifest | undefined> {
  const path = `${directory}/${manifestName(appendFilename)}`;
  const text = yield* readingTextFile(files, path);
  return text === undefined ? undefined : parseManifest(text, path);
}

/** Replaces the manifest in `directory` atomically and durably. */
export function writeManifest(files: Files, directory: string, appendFilename: string, manifest: Manifest): void {
  runBlocking(files, writingManifest(files, directory, appendFilename, manifest));
}

export function* writingManifest(files: Files, directory: string, appendFilename: string, manifest: Manifest): FileJob {
  const name = manifestName(appendFilename);
  yield* replacingTextFile(files, `${directory}/${name}`, `${directory}/temp-${name}`, withChecksum(formatManifest(manifest)));
}

export function formatManifest(manifest: Manifest): string {
  const { foldedId: folded, baseBytes: size, replacedBytes: replaces } = manifest;
  const more = Object.entries({ folded, size, replaces }).map(([key, value = 0]) => (value > 0 ? ` ${key} ${value}` : '')).join('');
  return (manifest.base === undefined ? '' : formatLine(manifest.base, 'b', more))
    + manifest.history.map((file) => formatLine(file, 'h')).join('')
    + manifest.increments.map((file) => formatLine(file, 'i')).join('');
}

/** Parses the text of a manifest. `path` is only for messages. */
export function parseManifest(text: string, path: string): Manifest {
  let base: Entry | undefined;
  const history: ManifestFile[] = [];
  const increments: ManifestFile[] = [];
  const content = withoutChecksum(text) ?? refuseDamagedText(path);
  const lines = editedLines(content);
  const fail = (number: number, reason: string): never => {
    throw new DamageError(`Bad manifest ${path}, line ${number}: ${reason}`);
  };
  if (lines.length === 0) fail(1, 'it is empty');
  for (const [number, line] of lines) {
    if (line.startsWith('#')) continue;
    const entry = parseLine(line, content !== text) ?? fail(number, `"${line}" is no entry`);
    if (entry.type === 'h') {
      history.push(entry.file);
    } else if (entry.type === 'b') {
      if (base !== undefined) fail(number, 'a second base');
      base = entry;
    } else {
      const last = increments.at(-1);
      if (last !== undefined && last.sequence >= entry.file.sequence) fail(number, 'increments are not in order');
      increments.push(entry.file);
    }
  }
  return { base: base?.file, history, increments, foldedId: base?.foldedId ?? 0, baseBytes: base?.baseBytes, replacedBytes: base?.replacedBytes };
}

function formatLine(file: ManifestFile, type: string, more = ''): string {
  const crc = file.checksum === undefined ? '' : ` crc ${file.checksum}`;
  return `file ${quoteIfNeeded(file.name)} seq ${file.sequence} type ${type}${more}${crc}\n`;
}

interface Entry extends Pick<Manifest, 'foldedId' | 'baseBytes' | 'replacedBytes'> {
  readonly file: ManifestFile;
  readonly type: 'b' | 'h' | 'i';
}

function parseLine(line: string, hasChecksums: boolean): Entry | undefined {
  const words = splitWords(line);
  if (words === undefined || words.length % 2 !== 0) return undefined;
  const pairs = new Map<string, string>();
  for (let i = 0; i < words.length; i += 2) pairs.set(words[i]!.toLowerCase(), words[i + 1]!);
  const name = pairs.get('file') ?? '';
  const type = pairs.get('type');
  const sequence = Number(pairs.get('seq'));
  const foldedId = Number(pairs.get('folded') ?? 0);
  if (name === '' || name.includes('/') || (type !== 'b' && type !== 'h' && type !== 'i')) return undefined;
  if (!Number.isSafeInteger(sequence) || sequence < 1 || !Number.isSafeInteger(foldedId) || foldedId < 0) return undefined;
  const [baseBytes, replacedBytes] = ['size', 'replaces'].map((key) => (/^\d{1,15}$/.test(pairs.get(key) ?? '') ? Number(pairs.get(key)) : undefined));
  const checksum = hasChecksums ? pairs.get('crc') : undefined;
  return { file: checksum === undefined ? { name, sequence } : { name, sequence, checksum }, type, foldedId, baseBytes, replacedBytes };
}
