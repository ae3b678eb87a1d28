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
import type { Files } from './files.ts';
import { shardDirectory } from './layout.ts';
import { baseName, incrementName, type Manifest, type ManifestFile, readManifest, writeManifest } from './manifest.ts';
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

export function addIncrement(files: Files, place: LogPlace, isRdb: boolean): NextParts {
  const { appendFilename } = place;
  const directory = directoryOf(place);
  const manifest = manifestOf(files, place);
  removeStrays(files, directory, appendFilename, manifest);
  const sequence = manifest.increments.at(-1)!.sequence + 1;
  const increment = { name: incrementName(appendFilename, sequence), sequence };
  const file = files.open(`${directory}/${increment.name}`, 'create');
  files.close(file);
  files.syncDirectory(directory);
  writeManifest(files, directory, appendFilename, { ...manifest, history: [], increments: [...manifest.increments, increment] });
  const baseSequence = (manifest.base?.sequence ?? 0) + 1;
  const base = { name: baseName(appendFilename, baseSequence, isRdb), sequence: baseSequence };
  return { increment, base, basePath: `${directory}/${base.name}` };
}

/** Puts the new base into force. It holds what all increments before `increment` left, and with it all transactions up to `foldedId`. */
export function adoptBase(files: Files, place: LogPlace, { base, increment }: NextParts, foldedId: number): void {
  const directory = directoryOf(place);
  const manifest = manifestOf(files, place);
  const increments = manifest.increments.filter(({ sequence }) => sequence >= increment.sequence);
  const superseded = manifest.increments.filter(({ sequence }) => sequence < increment.sequence);
  const history = manifest.base === undefined ? superseded : [manifest.base, ...superseded];
  const sizeOf = ({ name }: ManifestFile): number => sizeOfFile(files, `${directory}/${name}`);
  const replacedBytes = superseded.reduce((sum, file) => sum + sizeOf(file), manifest.replacedBytes ?? 0);
  const checksum = checksumOfFile(files, `${directory}/${base.name}`);
  const next = { base: { ...base, checksum }, increments, foldedId, baseBytes: sizeOf(base), replacedBytes };
  writeManifest(files, directory, place.appendFilename, { ...next, history });
  for (const { name } of history) files.remove(`${directory}/${name}`);
  writeManifest(files, directory, place.appendFilename, { ...next, history: [] });
}

function directoryOf({ root, generation, shard }: LogPlace): string {
  return shardDirectory(root, generation, shard);
}

function manifestOf(files: Files, place: LogPlace): Manifest {
  const manifest = readManifest(files, directoryOf(place), place.appendFilename);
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
