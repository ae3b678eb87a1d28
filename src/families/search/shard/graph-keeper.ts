/**
 * The background work for one vector graph, one thing at a time: restore it from its file, link and unlink nodes, and save it when enough
 * has changed. The files are in `search-graphs` in the data directory, which is the working directory.
 */
import { crc32 } from 'node:zlib';
import { Setting } from '../../../channel/control.ts';
import type { ShardIndexesParts } from '../../../commands/call/indexes.ts';
import { diskFiles } from '../../../persistence/files.ts';
import { restoreGraph, saveGraph } from './graph-file.ts';
import type { Steps } from './steps.ts';
import type { VectorIndex } from './vector-index.ts';

const folder = 'search-graphs';
/** Fewer changes are not worth a file: to make them again takes a fraction of a second. */
const savedChangesMin = 256;
/** A graph is saved when this share of it has changed, or a smaller one and it has been at rest for a moment. */
const [busyShare, restingShare, restMs] = [1 / 4, 1 / 100, 1000];

/** Plain data. */
export interface GraphState {
  /** Whether the file has been looked for. */
  isRestored: boolean;
  /** The changes that a save has failed for. They do not bring about the next one. */
  failedCount: number;
  changedAtMs: number;
}

export class GraphKeeper {
  readonly state: GraphState;
  readonly fileName: string;
  readonly #vectors: VectorIndex;
  readonly #parts: ShardIndexesParts;
  #fileWork: Steps | undefined;

  constructor(vectors: VectorIndex, parts: ShardIndexesParts, state: GraphState = { isRestored: false, failedCount: 0, changedAtMs: 0 }) {
    this.fileName = `${crc32(vectors.identity).toString(16)}${suffixOf(parts)}`;
    this.#vectors = vectors;
    this.#parts = parts;
    this.state = state;
  }

  get isAtFile(): boolean {
    return this.#fileWork !== undefined;
  }

  get isMostlyRemoved(): boolean {
    return this.#vectors.isMostlyRemoved;
  }

  /** Does a small piece of work. Returns false if there is none. */
  work(): boolean {
    const vectors = this.#vectors;
    if (!this.state.isRestored) this.#fileWork = restoreGraph(diskFiles, `${folder}/${this.fileName}`, vectors);
    this.state.isRestored = true;
    if (this.#fileWork === undefined && this.#isSaveDue()) this.#fileWork = this.#save();
    if (this.#fileWork !== undefined) {
      if (ignoringFileErrors(() => this.#fileWork!.next().done) !== false) this.#fileWork = undefined;
      return true;
    }
    if (!vectors.hasChores) return false;
    vectors.doChore();
    this.state.changedAtMs = this.#parts.clock.uptimeMs();
    return true;
  }

  close(): void {
    ignoringFileErrors(() => this.#fileWork?.return());
  }

  #isSaveDue(): boolean {
    const { unsavedCount, linkedCount, hasChores } = this.#vectors;
    const isResting = !hasChores && this.#parts.clock.uptimeMs() - this.state.changedAtMs > restMs;
    return this.#parts.control.settings[Setting.indexesKeepFiles] === 1 && unsavedCount - this.state.failedCount >= Math.max(savedChangesMin, linkedCount * (isResting ? restingShare : busyShare));
  }

  *#save(): Steps {
    const path = `${folder}/${this.fileName}`;
    this.state.failedCount = this.#vectors.unsavedCount;
    diskFiles.makeDirectory(folder);
    try {
      yield* saveGraph(diskFiles, `${path}.tmp`, this.#vectors);
      diskFiles.rename(`${path}.tmp`, path);
      this.#vectors.unsavedCount = this.state.failedCount = 0;
    } finally {
      diskFiles.remove(`${path}.tmp`);
    }
  }
}

/** Removes the shard's files that no keeper has. The first shard also removes those that were made with another number of shards. */
export function removeUnusedFiles(parts: ShardIndexesParts, keepers: readonly GraphKeeper[]): void {
  const { shard, shardCount } = parts.keyspace;
  ignoringFileErrors(() => {
    for (const name of diskFiles.list(folder) ?? []) {
      const count = /^[\da-f]+-\d+-of-(\d+)\.graph/.exec(name)?.[1];
      const isOwn = count !== undefined && (name.includes(suffixOf(parts)) || (shard === 0 && Number(count) !== shardCount));
      if (isOwn && !keepers.some(({ fileName }) => name.startsWith(fileName))) diskFiles.remove(`${folder}/${name}`);
    }
  });
}

function suffixOf({ keyspace }: ShardIndexesParts): string {
  return `-${keyspace.shard}-of-${keyspace.shardCount}.graph`;
}

/** The files are a cache, so one that is missing or cannot be written is no failure. */
function ignoringFileErrors<Result>(action: () => Result): Result | undefined {
  try {
    return action();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).errno === undefined) throw error;
    return undefined;
  }
}
