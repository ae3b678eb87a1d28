/** Runs the threads that take in snapshots, and that do the work on files around them. */
import { Clock } from '../src/base/clock.ts';
import { nameThread } from '../src/base/thread-name.ts';
import { checksumOfFile } from '../src/persistence/checksums.ts';
import { ChunkReading, type ReadOutcome } from '../src/persistence/chunk-reading.ts';
import { addIncrement, adoptBase, type LogPlace, type NextParts, type WrittenBase } from '../src/persistence/compaction.ts';
import { type Failure, failureOf, readableError } from '../src/persistence/file-error.ts';
import { runJob, sideBySide } from '../src/persistence/file-job.ts';
import { diskFiles } from '../src/persistence/files.ts';
import { createShardLog } from '../src/persistence/generation.ts';
import type { DumpPlan } from '../src/persistence/load-dump.ts';
import { makeEmptyParts } from '../src/persistence/snapshot/empty-parts.ts';
import { PackingThreads } from '../src/persistence/snapshot/packing-threads.ts';
import { runSnapshotThread, type SnapshotResult, type SnapshotTask } from '../src/persistence/snapshot/snapshot-thread.ts';
import { unsyncedFiles } from '../src/persistence/sync-generation.ts';
import { startThread } from '../src/server/threads/start-thread.ts';

export { packBatch } from '../src/persistence/snapshot/packing-threads.ts';

/** A thread that has had no task for this time is parked, and frees the buffers of its tasks. */
const tidyAfterMs = 300;

let tidying: NodeJS.Timeout | undefined;
const keptParts: object[] = [];
const packingThreads = new PackingThreads(() => startThread('snapshot'));

nameThread('snapshot');

export default async function run(task: SnapshotTask): Promise<SnapshotResult> {
  return await readably(() => runSnapshotThread(task, packingThreads));
}

/** Does nothing, so that its answer comes once the thread has started. */
export function prepare(): void {}

/** The same for a thread that compresses for another. */
export function preparePacking(): void {
  nameThread('compress');
}

/** Makes logs with empty bases. They are not synced. */
export async function createLogs({ places }: { readonly places: readonly LogPlace[] }): Promise<void> {
  await readably(() => places.map((place) => createShardLog(unsyncedFiles, place, 0)));
}

export async function beginCompaction({ places, sequences, isRdb }: {
  readonly places: readonly LogPlace[]; readonly sequences: readonly number[]; readonly isRdb: boolean;
}): Promise<NextParts[]> {
  return await readably(() => runJob(sideBySide(places.map((place) => addIncrement(diskFiles, place, isRdb, sequences[place.shard])))));
}

export async function endCompaction({ bases }: { readonly bases: readonly WrittenBase[] }): Promise<void> {
  await readably(() => runJob(sideBySide(bases.map(({ place, parts, foldedId }) => adoptBase(diskFiles, place, parts, foldedId)))));
}

export async function checksum({ path }: { readonly path: string }): Promise<string> {
  return await readably(() => checksumOfFile(diskFiles, path));
}

let reading: ChunkReading | undefined;

/** Fills the next chunk from a snapshot that is being loaded. The thread is there for that file alone, which is closed when it ends. */
export function readChunk({ dump, shardCount, memory }: { dump: DumpPlan; shardCount: number; memory: SharedArrayBuffer }): ReadOutcome | Failure {
  try {
    return (reading ??= new ChunkReading({ dump }, shardCount, () => 0)).read(memory, new Clock(), Infinity);
  } catch (error) {
    const failure = failureOf(error);
    if (failure === undefined) throw error;
    return failure;
  }
}

function tidy(): void {
  packingThreads.end();
  keptParts.splice(0, Infinity, ...makeEmptyParts());
  globalThis.gc?.();
}

/** Runs `action`. Its error is made readable, since only its text gets to the other thread. */
async function readably<Result>(action: () => Result | Promise<Result>): Promise<Result> {
  clearTimeout(tidying);
  try {
    return await action();
  } catch (error) {
    throw readableError(error);
  } finally {
    tidying = setTimeout(tidy, tidyAfterMs).unref();
  }
}
