/**
 * The layout file `tessera.layout` in appenddirname says which files are the data:
 *
 *   format 4                  the logs of 3 have no commands on two keys and no links (increment-link.ts), those of 2 no checksums
 *                             either, and those of 1 no batches (batch-cut.ts)
 *   generation 3              directory gen-3 holds the data; 0: none does yet
 *   shards 2                  gen-3/shard-0 and gen-3/shard-1, each a multi-part append-only file
 *   preparing 4               gen-4 is being written and does not count: removed at the next start
 *   rewinding 1767225600      the logs are being truncated to that second (rewind.ts), and cannot be loaded
 *   obsolete gen-2            superseded; a name here or `../name` beside us
 *   # checksum 5d0c21f7       of the lines above (checksums.ts)
 *
 * Replacing this file, which is atomic, is the one step that puts another set of files into force. Only what it
 * names as preparing or obsolete is ever touched: generations are removed, and everything else, which was another
 * server's, is moved into the folder `redis-server-<generation>` beside it.
 */
import { assert } from '../base/assert.ts';
import { quoteWord, splitWords } from '../base/words.ts';
import { refuseDamagedText, withChecksum, withoutChecksum } from './checksums.ts';
import { editedLines } from './edited-lines.ts';
import { type FileJob, runBlocking } from './file-job.ts';
import type { Files } from './files.ts';
import { DamageError, PersistenceError } from './persistence-error.ts';
import { readingTextFile, replacingTextFile } from './text-file.ts';

export interface Layout {
  /** That of the generation in force. */
  readonly format: number;
  readonly generation: number;
  readonly shardCount: number;
  readonly preparing: number;
  readonly rewinding?: number;
  readonly obsolete: readonly string[];
}

/** The format that this release writes. */
const currentFormat = 4;
/** The first format with checksums. */
export const checksumFormat = 3;
export const emptyLayout: Layout = { format: currentFormat, generation: 0, shardCount: 0, preparing: 0, obsolete: [] };

/** The file beside the layout in which a graceful shutdown keeps the replication id and offset. */
export const historyName = 'replication.history';

export const layoutName = 'tessera.layout';
const readableFormats = [1, 2, checksumFormat, currentFormat];

export function generationDirectory(root: string, generation: number): string {
  return `${root}/gen-${generation}`;
}

export function shardDirectory(root: string, generation: number, shard: number): string {
  return `${generationDirectory(root, generation)}/shard-${shard}`;
}

/** The layout of the directory `root`, or undefined if it has none. */
export function readLayout(files: Files, root: string): Layout | undefined {
  return runBlocking(files, readingLayout(files, root));
}

export function* readingLayout(files: Files, root: string): FileJob<Layout | undefined> {
  const path = `${root}/${layoutName}`;
  const text = yield* readingTextFile(files, path);
  return text === undefined ? undefined : parseLayout(text, path);
}

export function writeLayout(files: Files, root: string, layout: Layout): void {
  runBlocking(files, writingLayout(files, root, layout));
}

export function* writingLayout(files: Files, root: string, layout: Layout): FileJob {
  yield* replacingTextFile(files, `${root}/${layoutName}`, `${root}/temp-${layoutName}`, formatLayout(layout));
}

/** Notes that the logs end with checksums, and keeps releases away that would misread what is appended from now on. */
export function raiseFormat(files: Files, root: string): void {
  const layout = readLayout(files, root)!;
  if (layout.format < currentFormat) writeLayout(files, root, { ...layout, format: currentFormat });
}

export function formatLayout(layout: Layout): string {
  const lines = [`format ${layout.format}`, `generation ${layout.generation}`, `shards ${layout.shardCount}`];
  if (layout.preparing > 0) lines.push(`preparing ${layout.preparing}`);
  if (layout.rewinding !== undefined) lines.push(`rewinding ${layout.rewinding}`);
  for (const name of layout.obsolete) {
    assert(isNear(name), 'an obsolete name lies here or beside us');
    lines.push(`obsolete ${isPlain(name) ? name : quoteWord(name)}`);
  }
  const text = `${lines.join('\n')}\n`;
  return layout.format < checksumFormat ? text : withChecksum(text);
}

/** Parses the text of a layout file. `path` is only for messages. */
export function parseLayout(text: string, path: string): Layout {
  const numbers = { format: 0, generation: 0, shards: 0, preparing: 0, rewinding: 0 };
  const obsolete: string[] = [];
  const lines = editedLines(withoutChecksum(text) ?? refuseDamagedText(path)).map(([, line]) => line);
  if (lines.length === 0) throw new DamageError(`${path}, which says where the data is, is empty: take it from a backup`);
  // The format comes first, since only versions that know a format know its lines.
  const found = /^format (\d+)\s*$/.exec(lines[0]!)?.[1];
  if (found !== undefined && !readableFormats.includes(Number(found))) {
    throw new PersistenceError(`${path} has format ${found}, and this version reads formats 1 to ${currentFormat}: start the version that wrote it, or a newer one`);
  }
  for (const line of lines) {
    const [key, value] = splitOnce(line);
    const name = value.startsWith('"') ? splitWords(value)?.[0] ?? '' : value;
    if (key === 'obsolete' && isNear(name)) obsolete.push(name);
    else if (Object.hasOwn(numbers, key) && /^\d+\s*$/.test(value)) numbers[key as keyof typeof numbers] = Number(value);
    else throw new DamageError(`Bad layout file ${path}: "${line}"`);
  }
  if (!readableFormats.includes(numbers.format)) throw new DamageError(`Bad layout file ${path}: it does not begin with "format ${currentFormat}"`);
  const { format, generation, shards: shardCount, preparing, rewinding } = numbers;
  return { format, generation, shardCount, preparing, obsolete, ...(rewinding > 0 && { rewinding }) };
}

function splitOnce(line: string): [string, string] {
  const at = line.indexOf(' ');
  return at < 0 ? [line, ''] : [line.slice(0, at), line.slice(at + 1)];
}

/** Whether the name is that of a file in this directory or in the one above it. */
function isNear(name: string): boolean {
  const own = name.startsWith('../') ? name.slice(3) : name;
  return own !== '' && own !== '.' && own !== '..' && !own.includes('/');
}

/** Whether the name reads back from a line as it is, without quotes. */
function isPlain(name: string): boolean {
  return !name.startsWith('"') && !/[\r\n]/.test(name);
}
