/**
 * Finds out what is in the data directory and how it will be loaded. The door decides that once, before the shards load. A plan
 * is plain data and goes to the shard threads as it is.
 *
 *   layout in force   redis-server's manifest   legacy file   -> plan
 *   no                no                        no            fresh
 *   no                yes                       any           foreign: its files, in order
 *   no                no                        yes           foreign: that file
 *   yes               no                        any           own: one log per shard that wrote it
 *   yes               yes                       any           refused: which of the two is the data?
 */
import { basename, dirname } from 'node:path';
import type { FileChecksum } from './checksums.ts';
import { type FileJob, sideBySide } from './file-job.ts';
import type { Files } from './files.ts';
import { readableError } from './file-error.ts';
import { folderAside, nextGeneration, removeLeftovers } from './generation.ts';
import { secureLink } from './increment-link.ts';
import { checksumFormat, generationDirectory, readingLayout, shardDirectory } from './layout.ts';
import type { Layout } from './layout.ts';
import { dropTornEnd } from './log-end.ts';
import { manifestName, readManifest } from './manifest.ts';
import type { Manifest } from './manifest.ts';
import { DamageError, PersistenceError } from './persistence-error.ts';
import { sizeOfFile } from './with-file.ts';

export interface RecoveryOptions {
  /** `<dir>/<appenddirname>`. */
  readonly root: string;
  readonly appendFilename: string;
  readonly shardCount: number;
  /** The directive aof-load-truncated. */
  readonly loadTruncated: boolean;
  /** The directive aof-load-incomplete. */
  readonly loadIncomplete?: boolean;
  /** The second of the rewind for which the plan is made. */
  readonly rewinding?: number;
}

/** One shard's log as it lies on disk. */
export interface LogPlan extends Pick<Manifest, 'baseBytes' | 'replacedBytes'> {
  /** The paths of the base, if there is one, and of the increments, in order, without later increments that are still empty. */
  readonly paths: readonly string[];
  /** A last increment that has been emptied, and kept in `dropped/`, since the end of the one before it is lost. */
  readonly orphan?: string | undefined;
  /** Whether the increment before the last may lack pages on the disk, which did not take them again. */
  readonly isLinkUnsynced?: boolean;
  /** The index of the first increment in `paths`. */
  readonly firstIncrement: number;
  /** The sequence number of the last increment, to which writing goes on. */
  readonly lastSequence: number;
  /** Batches and transactions with an id up to this one are in the base. */
  readonly foldedId: number;
  readonly checksums: readonly FileChecksum[];
}

/** The files of another server, or of a backup. */
interface ForeignFiles {
  readonly paths: readonly string[];
  readonly obsolete: readonly string[];
  readonly checksums: readonly FileChecksum[];
}

export type RecoveryPlan = RecoveryOptions & (
  | { readonly kind: 'fresh' }
  /** `logs[s]` was written by shard s of `logs.length`. `hasChecksums` says that each write to them has ended with a checksum line. */
  | { readonly kind: 'own'; readonly generation: number; readonly logs: readonly LogPlan[]; readonly hasChecksums: boolean }
  /** `obsolete` is what a new generation replaces (see layout.ts), and `keptIn` the folder to which it is moved then. */
  | ForeignFiles & { readonly kind: 'foreign'; readonly keptIn: string }
);

export type OwnPlan = Extract<RecoveryPlan, { kind: 'own' }> & {
  /** The memory of a LoadProgress, if somebody wants to know how far loading is. */
  readonly progress?: SharedArrayBuffer;
};
export type ForeignPlan = Extract<RecoveryPlan, { kind: 'foreign' }>;

/** Clears up after an interrupted change of layout or of increments, then makes the plan. Throws PersistenceError. */
export function* planRecovery(files: Files, options: RecoveryOptions): FileJob<RecoveryPlan> {
  try {
    return yield* plan(files, options);
  } catch (error) {
    throw readableError(error);
  }
}

function* plan(files: Files, options: RecoveryOptions): FileJob<RecoveryPlan> {
  const { root, appendFilename } = options;
  yield* removeLeftovers(files, root);
  const layout = yield* readingLayout(files, root);
  if (layout?.rewinding !== undefined && layout.rewinding !== options.rewinding) {
    const command = `tessera rewind ${root} --at ${new Date(layout.rewinding * 1000).toISOString()}`;
    throw new PersistenceError(`An interrupted rewind has left the shards at different times. Finish it: ${command}`);
  }
  const manifest = yield* readManifest(files, root, appendFilename);
  if (layout !== undefined && layout.generation > 0) {
    if (manifest !== undefined) refuseTwoLayouts(root, appendFilename);
    const hasChecksums = layout.format >= checksumFormat;
    return { ...options, kind: 'own', generation: layout.generation, logs: yield* ownLogs(files, options, layout), hasChecksums };
  }
  const names = files.list(root) ?? [];
  if (layout === undefined && names.some((name) => /^gen-\d+$/.test(name))) {
    throw new DamageError(
      `${root} holds data (gen-*) but no tessera.layout that says which is current: take that file from where the directory was copied from`);
  }
  const found = manifest !== undefined ? foreignFiles(files, options, manifest)
    : isBeside(files, root, appendFilename) ? { paths: [`${dirname(root)}/${appendFilename}`], obsolete: [`../${appendFilename}`], checksums: [] }
    : undefined;
  if (found === undefined) return { ...options, kind: 'fresh' };
  const keptIn = folderAside(found.paths[0]!, yield* nextGeneration(files, root));
  return { ...options, kind: 'foreign', ...found, keptIn };
}

function refuseTwoLayouts(root: string, appendFilename: string): never {
  throw new PersistenceError(
    `${root} holds Tessera's files and ${manifestName(appendFilename)} of another server. `
    + 'Move away the ones that are not your data',
  );
}

function* ownLogs(files: Files, options: RecoveryOptions, { generation, shardCount }: Layout): FileJob<LogPlan[]> {
  const { root } = options;
  const present = files.list(generationDirectory(root, generation)) ?? [];
  const wanted = Array.from({ length: shardCount }, (_, shard) => `shard-${shard}`);
  const missing = wanted.filter((name) => !present.includes(name));
  const surplus = present.filter((name) => /^shard-\d+$/.test(name) && !wanted.includes(name));
  const place = `${generationDirectory(root, generation)} holds the logs of ${shardCount} ${shardCount === 1 ? 'shard' : 'shards'}, as tessera.layout says`;
  if (missing.length > 0) throw new DamageError(`${place}, but ${missing.join(' and ')} ${missing.length === 1 ? 'is' : 'are'} missing: bring the whole directory back`);
  if (surplus.length > 0) throw new PersistenceError(`${place}, but there is ${surplus.join(' and ')} too: bring back the tessera.layout that belongs to it`);
  return yield* sideBySide(wanted.map((_, shard) => ownLog(files, options, shardDirectory(root, generation, shard))));
}

function* ownLog(files: Files, options: RecoveryOptions, directory: string): FileJob<LogPlan> {
  const { appendFilename } = options;
  const manifest = (yield* readManifest(files, directory, appendFilename)) ?? refuseMissingManifest(files, directory, appendFilename);
  return { ...yield* logPlan(files, options, directory, manifest), checksums: checksumsOf(directory, appendFilename, manifest) };
}

/** Finds a shard's manifest, whatever appendfilename was. */
export function findManifestName(files: Files, directory: string): string | undefined {
  return files.list(directory)?.find((name) => name.endsWith('.manifest') && !name.startsWith('temp-'));
}

function refuseMissingManifest(files: Files, directory: string, appendFilename: string): never {
  const other = findManifestName(files, directory);
  if (other === undefined) throw new DamageError(`${directory}/${manifestName(appendFilename)} is missing: bring it back from a copy of the directory`);
  throw new PersistenceError(
    `${directory} holds ${other}, and appendfilename is ${appendFilename}: set it to ${other.slice(0, -manifestName('').length)}`);
}

function* logPlan(files: Files, options: RecoveryOptions, directory: string, manifest: Manifest): FileJob<Omit<LogPlan, 'checksums'>> {
  const last = manifest.increments.at(-1);
  if (last === undefined) throw new DamageError(`The manifest in ${directory} names no increment`);
  const paths = partPaths(directory, manifest);
  refuseMissingParts(files, directory, paths);
  const firstIncrement = manifest.base === undefined ? 0 : 1;
  // A compaction adds an increment before the shard goes over to it, so a crash may have torn the one before.
  while (paths.length > firstIncrement + 1 && sizeOfFile(files, paths.at(-1)!) === 0) paths.pop();
  const link = paths.length > firstIncrement + 1 ? yield* secureLink(files, paths.at(-2)!, paths.at(-1)!) : undefined;
  const orphan = link === 'orphan' ? paths.pop() : undefined;
  if (orphan !== undefined) yield* dropOrphan(files, options, orphan);
  const { foldedId, baseBytes, replacedBytes } = manifest;
  return { paths, orphan, isLinkUnsynced: link === 'unsynced', firstIncrement, lastSequence: last.sequence, foldedId, baseBytes, replacedBytes };
}

function* dropOrphan(files: Files, { root, loadTruncated }: RecoveryOptions, path: string): FileJob {
  if (!loadTruncated) {
    throw new PersistenceError(
      `Unexpected end of file reading the append only file before ${path}: it was not written whole. `
      + 'Set the \'aof-load-truncated\' option to yes and start again');
  }
  yield* dropTornEnd(files, root, { path, offset: 0 });
}

function refuseMissingParts(files: Files, directory: string, paths: readonly string[]): void {
  const present = new Set(files.list(directory));
  const missing = paths.find((path) => !present.has(basename(path)));
  if (missing !== undefined) throw new DamageError(`${missing} is in the manifest but does not exist: bring it back from a copy of the directory`);
}

function foreignFiles(files: Files, options: RecoveryOptions, manifest: Manifest): ForeignFiles {
  const { root, appendFilename } = options;
  if (isHalfUpgraded(files, options, manifest)) {
    return { paths: [`${dirname(root)}/${appendFilename}`], obsolete: [manifestName(appendFilename), `../${appendFilename}`], checksums: [] };
  }
  const paths = partPaths(root, manifest);
  if (paths.length === 0) throw new PersistenceError(`The manifest in ${root} names no file to load`);
  refuseMissingParts(files, root, paths);
  const names = [...paths.map((path) => basename(path)), ...manifest.history.map((file) => file.name)];
  return { paths, obsolete: [manifestName(appendFilename), ...names], checksums: checksumsOf(root, appendFilename, manifest) };
}

/**
 * Whether redis-server 7 was stopped in the middle of an upgrade: its manifest already names the single file of an older version,
 * which still lies in its old place.
 */
function isHalfUpgraded(files: Files, { root, appendFilename }: RecoveryOptions, { base, increments }: Manifest): boolean {
  return base?.name === appendFilename && increments.length === 0 &&
    files.list(root)?.includes(appendFilename) !== true && isBeside(files, root, appendFilename);
}

function isBeside(files: Files, root: string, name: string): boolean {
  return files.list(dirname(root))?.includes(name) === true;
}

function checksumsOf(directory: string, appendFilename: string, { base, increments }: Manifest): FileChecksum[] {
  const manifestPath = `${directory}/${manifestName(appendFilename)}`;
  return [base, ...increments]
    .flatMap((file) => (file?.checksum === undefined ? [] : [{ path: `${directory}/${file.name}`, manifestPath, checksum: file.checksum }]));
}

function partPaths(directory: string, manifest: Manifest): string[] {
  const parts = manifest.base === undefined ? manifest.increments : [manifest.base, ...manifest.increments];
  return parts.map((file) => `${directory}/${file.name}`);
}
