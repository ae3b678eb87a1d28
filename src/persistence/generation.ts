/**
 * A generation is a complete set of log files, one sub-directory per shard. A new one is written when
 * there is none, when the number of shards has changed, when files of redis-server are taken over, and
 * when appendonly is switched on while running:
 *
 *   beginGeneration    door         the layout names it as `preparing`; an old set stays in force
 *   createShardLog     each shard   base, first increment, manifest
 *   syncGeneration     door         all of these go to the disk (sync-generation.ts)
 *   commitGeneration   door         the layout names it as the generation in force; the old set goes
 *
 * A crash before the last step leaves the old set as it was, one after it leaves the new set.
 */
import { basename, dirname, join } from 'node:path';
import { assert } from '../base/assert.ts';
import type { Effects } from '../effects/effects.ts';
import { writeBaseFile } from './base-file.ts';
import { checksumOfFile } from './checksums.ts';
import {
  type FileJob, makingDirectory, removing, renaming, runBlocking, succeeds, syncingDirectory,
} from './file-job.ts';
import type { Files } from './files.ts';
import { isFullDisk } from './full-disk.ts';
import { emptyLayout, generationDirectory, readingLayout, shardDirectory, writingLayout } from './layout.ts';
import { baseName, incrementName, writeManifest } from './manifest.ts';
import { sizeOfFile } from './with-file.ts';

/** The file to which a shard's log is written next. */
export interface LogTarget {
  readonly generation: number;
  readonly sequence: number;
}

/**
 * The number that the next generation gets. It is above those of all folders into which files of another server were moved, so
 * that each folder has a number of its own.
 */
export function* nextGeneration(files: Files, root: string): FileJob<number> {
  const names = [root, dirname(root)].flatMap((directory) => files.list(directory) ?? []);
  const kept = names.map((name) => Number(/^redis-server-(\d{1,9})$/.exec(name)?.[1] ?? 0));
  return Math.max((yield* readingLayout(files, root))?.generation ?? 0, ...kept) + 1;
}

/** Begins a new generation and returns its number. Only one can be in preparation. */
export function* beginGeneration(files: Files, root: string): FileJob<number> {
  yield* makeDurableDirectory(root);
  yield* removeLeftovers(files, root);
  const layout = (yield* readingLayout(files, root)) ?? emptyLayout;
  const generation = yield* nextGeneration(files, root);
  yield* writingLayout(files, root, { ...layout, preparing: generation });
  yield* makeDurableDirectory(generationDirectory(root, generation));
  return generation;
}

/**
 * Writes one shard's log of a generation in preparation. `emit`, which is given if there is data to keep, writes the effects that
 * make the shard's whole content; these include transactions up to `foldedId`.
 */
export function createShardLog(
  files: Files, place: { readonly root: string; readonly generation: number; readonly shard: number; readonly appendFilename: string },
  foldedId: number, emit?: (effects: Effects) => void,
): LogTarget {
  const { root, generation, shard, appendFilename } = place;
  const directory = shardDirectory(root, generation, shard);
  runBlocking(files, makeDurableDirectory(directory));
  // A shard without content gets an empty base too, because the base's line in the manifest carries `folded`.
  const base = { name: baseName(appendFilename, 1), sequence: 1 };
  const increment = { name: incrementName(appendFilename, 1), sequence: 1 };
  if (emit === undefined) createEmptyFile(files, `${directory}/${base.name}`);
  else writeBaseFile(files, `${directory}/${base.name}`, emit);
  createEmptyFile(files, `${directory}/${increment.name}`);
  files.syncDirectory(directory);
  const baseBytes = sizeOfFile(files, `${directory}/${base.name}`);
  const checksum = checksumOfFile(files, `${directory}/${base.name}`);
  writeManifest(files, directory, appendFilename, { base: { ...base, checksum }, history: [], increments: [increment], foldedId, baseBytes });
  return { generation, sequence: 1 };
}

/** Puts the generation into force, removes the set before it and moves `obsolete` aside (see layout.ts). */
export function* commitGeneration(
  files: Files, root: string, generation: number, shardCount: number, obsolete: readonly string[] = [],
): FileJob {
  const layout = (yield* readingLayout(files, root)) ?? emptyLayout;
  assert(layout.preparing === generation, 'the generation put into force is the one in preparation');
  const old = layout.generation > 0 ? [`gen-${layout.generation}`] : [];
  const names = [...layout.obsolete, ...old, ...obsolete];
  yield* writingLayout(files, root, { ...emptyLayout, generation, shardCount, obsolete: names });
  yield* removeLeftovers(files, root);
}

/** Removes or moves aside what the layout names as obsolete, and removes a generation whose preparation was interrupted. */
export function* removeLeftovers(files: Files, root: string): FileJob {
  const layout = yield* readingLayout(files, root);
  if (layout === undefined || (layout.preparing === 0 && layout.obsolete.length === 0)) return;
  if (layout.preparing > 0) yield* removing(generationDirectory(root, layout.preparing));
  for (const name of layout.obsolete) {
    if (/^gen-\d+$/.test(name)) yield* removing(join(root, name));
    else yield* moveAside(files, join(root, name), layout.generation);
  }
  yield* syncingDirectory(root);
  // A layout that still names them does no harm, so a full disk need not keep the node from starting.
  yield* succeeds(writingLayout(files, root, { ...layout, preparing: 0, obsolete: [] }), isFullDisk);
}

/** The folder to which a file of another server is moved when `generation` has taken its place. */
export function folderAside(path: string, generation: number): string {
  return join(dirname(path), `redis-server-${generation}`);
}

/** Moves a file into the folder for its generation, unless that was done before a crash. */
function* moveAside(files: Files, path: string, generation: number): FileJob {
  const directory = dirname(path);
  const folder = folderAside(path, generation);
  if (files.list(directory)?.includes(basename(path)) !== true) return;
  yield* makeDurableDirectory(folder);
  yield* renaming(path, join(folder, basename(path)));
  yield* syncingDirectory(folder);
  yield* syncingDirectory(directory);
}

function* makeDurableDirectory(path: string): FileJob {
  yield* makingDirectory(path);
  yield* syncingDirectory(dirname(path));
}

function createEmptyFile(files: Files, path: string): void {
  const file = files.open(path, 'create');
  try {
    files.sync(file);
  } finally {
    files.close(file);
  }
}
