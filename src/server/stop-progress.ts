/** Tells whether the work that a stop waits for still moves. Each function here gives a step its `isProgressing`. */
import { join, resolve } from 'node:path';
import { fileSystem } from '../base/lazy-modules.ts';
import { Counter } from '../channel/shard-stats.ts';
import type { ShutdownStep } from '../lifecycle/shutdown.ts';
import type { Host } from './host.ts';
import { watchSync } from './persistence/sync-progress.ts';

type Patience = Required<Pick<ShutdownStep, 'timeoutMs' | 'extraMs' | 'isProgressing'>>;
type Surroundings = Pick<Host, 'config' | 'disk' | 'persistence' | 'pool' | 'stuckShards'>;

/** The time for which work on the disk may show no progress. */
const diskMsMax = 60_000;
/** A sync shows nothing until it ends, so it also gets the time that a slow disk takes for its bytes. */
const slowDiskBytesPerMs = 5000;
/** A long command or script holds a step up. It counts as progress for so many looks, since it may be endless. */
const busyLooksMax = 240;

/** For a step that waits until queued commands are executed. */
export function whileShardsWork(host: Surroundings, timeoutMs: number): Patience {
  const hasMoved = watchChanges(() => host.stuckShards.progress);
  let stillLooks = 0;
  return {
    timeoutMs,
    extraMs: () => 0,
    isProgressing() {
      stillLooks = hasMoved() ? 0 : stillLooks + 1;
      return stillLooks === 0 || (stillLooks < busyLooksMax && isExecuting(host));
    },
  };
}

/** Makes a step wait for a long command or script too, behind which its own work may be queued. */
export function behindLongCommands(host: Surroundings, step: ShutdownStep): ShutdownStep {
  let looks = 0;
  const isHeldUp = (): boolean => ++looks < busyLooksMax && isExecuting(host);
  return { ...step, isProgressing: () => step.isProgressing?.() === true || isHeldUp() };
}

/** For a step that syncs the AOF. */
export function whileSyncing({ pool: { effectLogs } }: Pick<Host, 'pool'>): Patience {
  let hasMoved: (() => boolean) | undefined;
  let unsyncedBytes = 0;
  return {
    timeoutMs: diskMsMax,
    extraMs: () => unsyncedBytes / slowDiskBytesPerMs,
    isProgressing() {
      if (hasMoved === undefined) {
        for (const { progress, written } of effectLogs) {
          unsyncedBytes += Math.max(0, progress.lengthAt(written) - progress.durableLength);
        }
      }
      return (hasMoved ??= watchSync(effectLogs))();
    },
  };
}

/** For a step that waits for a snapshot, the AOF's bases or a load. Long commands count while it `isWanted`. */
export function whileSaving(host: Surroundings, isWanted = (): boolean => true): Patience {
  const files = new GrowingFiles(host);
  const hasMoved = watchChanges(() => `${files.grownBytes} ${host.persistence.watch.current?.loadedBytes}`);
  let stillLooks = 0;
  return {
    timeoutMs: diskMsMax,
    extraMs: () => files.unsyncedBytes / slowDiskBytesPerMs,
    isProgressing() {
      void files.look();
      stillLooks = hasMoved() ? 0 : stillLooks + 1;
      return stillLooks === 0 || (stillLooks < busyLooksMax && isWanted() && isExecuting(host));
    },
  };
}

/** For a step that is short, unless a load or a rewrite `isRunning` on a disk that answers. */
export function whileRunning(host: Surroundings, isRunning: () => boolean, timeoutMs: number): Patience {
  const saving = whileSaving(host);
  const isLong = (): boolean => isRunning() && !host.disk.isStalled;
  // A data set with commands among its keys shows its progress only in the changes that they make.
  const changes = (): string => host.pool.stats.map((stats) => stats.get(Counter.changes)).join();
  const hasMoved = watchChanges(() => `${isLong()} ${host.stuckShards.progress} ${changes()}`);
  return {
    timeoutMs,
    extraMs: () => (isLong() ? saving.timeoutMs + saving.extraMs() : 0),
    isProgressing: () => (isLong() && saving.isProgressing()) || hasMoved(),
  };
}

/** Returns a function that tells whether `read` gives another value than at its last call. */
function watchChanges(read: () => string): () => boolean {
  let last: string | undefined;
  return () => last !== (last = read());
}

function isExecuting({ disk, pool: { control }, stuckShards }: Surroundings): boolean {
  const sinceMs = Array.from({ length: control.shardCount }, (_, worker) => control.locks.owners.sinceMs(worker));
  return sinceMs.some((ms) => ms !== 0) && !stuckShards.areAny && !disk.isStalled;
}

/** Watches the sizes of snapshots and bases. The AOF's increments are left out: a replica's grow all the time. */
class GrowingFiles {
  grownBytes = 0;
  /** The most that a sync at the end of these files may have to write. */
  unsyncedBytes = 0;
  readonly #host: Surroundings;
  readonly #sizes = new Map<string, number>();
  #isLooking = false;
  #hasLooked = false;

  constructor(host: Surroundings) {
    this.#host = host;
  }

  async look(): Promise<void> {
    if (this.#isLooking) return;
    this.#isLooking = true;
    const { values } = this.#host.config;
    const snapshots = await pathsIn(values.dir, /^temp-.*\.rdb$/, false);
    const bases = await pathsIn(resolve(values.dir, values.appenddirname), /\.base\b/, true);
    for (const path of snapshots) await this.#measure(path, values['rdb-save-incremental-fsync']);
    for (const path of bases) await this.#measure(path, false);
    [this.#isLooking, this.#hasLooked] = [false, true];
  }

  async #measure(path: string, isSynced: boolean): Promise<void> {
    const found = await fileSystem()
      .stat(path)
      .catch(() => undefined);
    if (found === undefined) return;
    // A second save begins the same temporary file anew.
    const bytes = Math.abs(found.size - (this.#sizes.get(path) ?? 0));
    this.#sizes.set(path, found.size);
    this.grownBytes += bytes;
    if (!isSynced && (this.#hasLooked || path.includes('/temp-'))) this.unsyncedBytes += bytes;
  }
}

async function pathsIn(directory: string, pattern: RegExp, recursive: boolean): Promise<string[]> {
  const names = await fileSystem()
    .readdir(directory, { recursive })
    .catch(() => []);
  return names.filter((name) => pattern.test(name)).map((name) => join(directory, name));
}
