/**
 * Writes a shard's log anew while it goes on, as redis-server 7 does: what is written from some moment on goes into a new
 * increment, and a base with the data of that moment takes the place of everything before.
 *
 *   addIncrement    the manifest names one more increment, which stays empty until the shard writes to it
 *   adoptBase       the manifest names the new base, and lists what is superseded as history, which is then removed
 *
 * The manifest is replaced as a whole, so a crash at any moment leaves one whole state. A crash may also leave files that no
 * manifest names; the next compaction removes them.
 */
import { checksumOfFile } from './checksums.ts';
import { type FileJob, sideBySide, syncingDirectory, withSyncedFile } from './file-job.ts';
import type { Files } from './files.ts';
import { shardDirectory } from './layout.ts';
import { baseName, incrementName, type Manifest, type ManifestFile, readManifest, writingManifest } from './manifest.ts';
import { PersistenceError } from './persistence-error.ts';
import { sizeOfFile } from './with-file.ts';

/** Says where one shard's log lies. Plain data. */
export interface LogPlace {
  readonly root: string;
  readonly generation: number;
  readonly shard: number;
  readonly appendFilename: string;
}

/** The files of a compaction that is about to begin: an increment, which exists, and a base, which is still to be written. */
export interface NextParts {
  readonly increment: ManifestFile;
  readonly base: ManifestFile;
  readonly basePath: string;
}

/** A base that is written, and neither synced nor in force yet. */
export interface WrittenBase {
  readonly place: LogPlace;
  readonly parts: NextParts;
  readonly foldedId: number;
}

/**
 * The shard writes to the increment `currentSequence`. A later one, left by a compaction that was given up, is used now: a start would take an
 * empty increment between two linked ones for lost writes (increment-link.ts).
 */
export function* addIncrement(files: Files, place: LogPlace, isRdb: boolean, currentSequence = Infinity): FileJob<NextParts> {
  const { appendFilename } = place;
  const directory = directoryOf(place);
  const manifest = yield* manifestOf(files, place);
  removeStrays(files, directory, appendFilename, manifest);
  const increments = [...manifest.increments];
  let increment = increments.at(-1)!;
  if (increment.sequence <= currentSequence) {
    const sequence = increment.sequence + 1;
    increment = { name: incrementName(appendFilename, sequence), sequence };
    increments.push(increment);
    files.close(files.open(`${directory}/${increment.name}`, 'create'));
    yield* syncingDirectory(directory);
  }
  yield* writingManifest(files, directory, appendFilename, { ...manifest, history: [], increments });
  const baseSequence = (manifest.base?.sequence ?? 0) + 1;
  const base = { name: baseName(appendFilename, baseSequence, isRdb), sequence: baseSequence };
  return { increment, base, basePath: `${directory}/${base.name}` };
}

/** Syncs the new base and puts it into force. It holds what all increments before `increment` left, and so all transactions up to `foldedId`. */
export function* adoptBase(files: Files, place: LogPlace, { base, increment }: NextParts, foldedId: number): FileJob {
  const directory = directoryOf(place);
  const manifest = yield* manifestOf(files, place);
  yield* sideBySide([withSyncedFile(files, `${directory}/${base.name}`, 'write'), syncingDirectory(directory)]);
  const increments = manifest.increments.filter(({ sequence }) => sequence >= increment.sequence);
  const superseded = manifest.increments.filter(({ sequence }) => sequence < increment.sequence);
  const history = manifest.base === undefined ? superseded : [manifest.base, ...superseded];
  const sizeOf = ({ name }: ManifestFile): number => sizeOfFile(files, `${directory}/${name}`);
  const replacedBytes = superseded.reduce((sum, file) => sum + sizeOf(file), manifest.replacedBytes ?? 0);
  const checksum = checksumOfFile(files, `${directory}/${base.name}`);
  const next = { base: { ...base, checksum }, increments, foldedId, baseBytes: sizeOf(base), replacedBytes };
  yield* writingManifest(files, directory, place.appendFilename, { ...next, history });
  for (const { name } of history) files.remove(`${directory}/${name}`);
  yield* writingManifest(files, directory, place.appendFilename, { ...next, history: [] });
}

function directoryOf({ root, generation, shard }: LogPlace): string {
  return shardDirectory(root, generation, shard);
}

function* manifestOf(files: Files, place: LogPlace): FileJob<Manifest> {
  const manifest = yield* readManifest(files, directoryOf(place), place.appendFilename);
  if (manifest === undefined || manifest.increments.length === 0) throw new PersistenceError(`The manifest in ${directoryOf(place)} has gone`);
  return manifest;
}

/** Removes files that a crash has left: those that have names as we give them and are not in the manifest. */
function removeStrays(files: Files, directory: string, appendFilename: string, { base, increments }: Manifest): void {
  const named = new Set([base, ...increments].map((file) => file?.name));
  for (const name of files.list(directory) ?? []) {
    const isPart = name.startsWith(`${appendFilename}.`) && /^\d+\.(base|incr)\.(aof|rdb)$/.test(name.slice(appendFilename.length + 1));
    if ((isPart && !named.has(name)) || /^temp-\d+\.base$/.test(name)) files.remove(`${directory}/${name}`);
  }
}
