/**
 * Compaction of the append-only files (BGREWRITEAOF): the log of one shard after the other is written anew from a snapshot.
 * It begins by itself when the files have grown enough. Where no such files are kept, they are written once, as in Redis.
 *
 * The steps that sync run side by side: all logs get their next increments at once, and all bases come into force together. Only on a disk that
 * gets short of room do the written ones come into force sooner, so that it needs little more than one of them takes.
 */
import { statfsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Logger } from '../../base/logger.ts';
import type { OneAtATime } from '../../base/one-at-a-time.ts';
import type { Compaction } from '../../commands/call/saves.ts';
import { LogWord } from '../../effects/effect-log.ts';
import { SnapshotLoss } from '../../effects/snapshot-logs.ts';
import type { LogPlace, NextParts, WrittenBase } from '../../persistence/compaction.ts';
import { errnoOf } from '../../persistence/errno-of.ts';
import { readableError } from '../../persistence/file-error.ts';
import { fullDiskErrno } from '../../persistence/full-disk.ts';
import { PersistenceError } from '../../persistence/persistence-error.ts';
import { carryOut, resultOf } from './carry-out.ts';
import type { Host } from '../host.ts';
import { SnapshotError, type Snapshots } from './snapshots.ts';
import { unsavedError } from './unsaved-error.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'config' | 'clock' | 'pool' | 'order' | 'workers' | 'logControl'>;

const syncEveryBytes = 4 * 2 ** 20;
/** Bases that are not in force yet may take this share of the room that the disk has without them. */
const waitingShareMax = 1 / 2;
const minuteMs = 60_000;
/** The sizes of the new files are known within this time after a compaction. */
const sizesKnownMs = 5000;
const longestPauseMinutes = 60;

/** What compaction needs to know about the files that are being written. */
export interface RunningLogs {
  /** `isOn` and `generation` do not change while this lock is held. */
  readonly fileChanges: OneAtATime;
  readonly isOn: boolean;
  readonly root: string;
  readonly generation: number;
  readonly directory: { look(): Promise<string> };
  /** The highest transaction id so far; later transactions have higher ones. */
  readonly newestTransactionId: number;
  /** Resolves once everything written so far is synced. */
  sync(): Promise<void>;
  /** Writes files with all data, while none are kept. */
  writeOnce(): Promise<void>;
}

export class LogCompaction implements Compaction {
  /** The number of compactions that succeeded. */
  count = 0;
  /** The number of failures since the last success. */
  failureCount = 0;
  lastDurationMs: number | undefined;
  startedMs: number | undefined;
  readonly #server: Surroundings;
  readonly #snapshots: Snapshots;
  readonly #logs: RunningLogs;
  readonly #logger: Logger;
  #running: Promise<void> | undefined;
  #cancel: () => void = () => undefined;
  #isCancelled = false;
  #notBeforeMs = 0;
  readonly #waiting: WrittenBase[] = [];
  #waitingBytes = 0;

  constructor(server: Surroundings, snapshots: Snapshots, logs: RunningLogs, logger: Logger) {
    this.#server = server;
    this.#snapshots = snapshots;
    this.#logs = logs;
    this.#logger = logger;
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  async run(): Promise<void> {
    this.#running ??= this.#compactAll().finally(() => { this.#running = undefined; });
    await this.#running;
  }

  /** Compacts the logs of a generation in preparation. The caller holds `fileChanges`. `end` gives this up too. */
  async replaceEmptyBases(generation: number): Promise<void> {
    if (this.#running !== undefined) return await this.#writeBases(generation);
    this.#isCancelled = false;
    this.#running = this.#writeBases(generation).finally(() => { this.#running = undefined; });
    return await this.#running;
  }

  /** Gives up the compaction that is under way. The files stay whole. */
  async end(): Promise<void> {
    if (this.#running === undefined) return;
    this.#isCancelled = true;
    this.#cancel();
    await this.#running.catch(() => undefined);
  }

  /** Begins a compaction if the files have grown enough. Called once a second with the sizes of all bases, and of all files. */
  runIfDue(nowMs: number, baseBytes: number, totalBytes: number): void {
    const { values } = this.#server.config;
    const percentage = values['auto-aof-rewrite-percentage'];
    if (!this.#logs.isOn || this.isRunning || percentage === 0 || nowMs < this.#notBeforeMs || totalBytes < values['auto-aof-rewrite-min-size']) {
      return;
    }
    const grownPercent = (totalBytes * 100) / Math.max(1, baseBytes) - 100;
    if (grownPercent < percentage) return;
    this.#logger.notice(`Starting automatic rewriting of AOF on ${Math.floor(grownPercent)}% growth`);
    this.run().catch(() => undefined);
  }

  async #compactAll(): Promise<void> {
    const { clock } = this.#server;
    const startedMs = clock.now();
    this.startedMs = startedMs;
    this.#isCancelled = false;
    try {
      await this.#logs.fileChanges.use(() => this.#writeFiles());
      this.count++;
      this.failureCount = 0;
      this.#notBeforeMs = clock.now() + sizesKnownMs;
      this.#logger.notice('Background AOF rewrite finished successfully', { seconds: (clock.now() - startedMs) / 1000 });
    } catch (error) {
      if (this.#isCancelled) return;
      // Each failed try leaves one more file behind, so the pauses between tries grow.
      this.#notBeforeMs = clock.now() + Math.min(longestPauseMinutes, 2 ** this.failureCount) * minuteMs;
      this.failureCount++;
      this.#logger.warning(`Could not rewrite the append only files, which stay as they are: ${(readableError(error) as Error).message}`);
      throw error;
    } finally {
      this.lastDurationMs = clock.now() - startedMs;
      this.startedMs = undefined;
    }
  }

  async #writeFiles(): Promise<void> {
    const { logControl } = this.#server;
    if (this.#isCancelled) throw new SnapshotError(SnapshotLoss.cancelled);
    // Files that wait to be begun anew are not those of the data in memory, so no part may be added to them.
    if (logControl.staleError !== 0) throw new PersistenceError(unsavedError(logControl));
    if (!this.#logs.isOn) await this.#logs.writeOnce();
    else await this.#compactLogs();
  }

  async #compactLogs(): Promise<void> {
    // Files that have taken the place of the node's own must not get parts of these.
    const loss = await this.#logs.directory.look();
    if (loss !== '') throw new PersistenceError(loss);
    await this.#writeBases(this.#logs.generation);
  }

  async #writeBases(generation: number): Promise<void> {
    const { config: { values }, pool } = this.#server;
    const { root } = this.#logs;
    const places = pool.links.map((_, shard): LogPlace => ({ root, generation, shard, appendFilename: values.appendfilename }));
    const isRdb = values['aof-use-rdb-preamble'];
    const parts = await this.#addIncrements(places, isRdb);
    try {
      for (const place of places) {
        if (!this.#hasRoomFor(place)) await this.#adoptWaiting();
        await this.#writeBasePatiently(place, parts[place.shard]!, isRdb);
      }
    } finally {
      await this.#adoptWaiting();
    }
  }

  /** The next base is taken to be as large as its shard's memory. If the system does not tell of its room, a failed write will. */
  #hasRoomFor({ root, shard }: LogPlace): boolean {
    let freeBytes = Infinity;
    errnoOf(() => {
      const { bavail, bsize } = statfsSync(root);
      freeBytes = bavail * bsize;
    });
    return this.#waitingBytes + this.#server.pool.keyspaces[shard]!.arena.usedBytes <= (this.#waitingBytes + freeBytes) * waitingShareMax;
  }

  async #addIncrements(places: readonly LogPlace[], isRdb: boolean): Promise<NextParts[]> {
    const sequences = this.#server.pool.effectLogs.map(({ words }) => words[LogWord.fileSequence]!);
    return await this.#snapshots.inThread('beginCompaction', { places, sequences, isRdb }) as NextParts[];
  }

  /** If the disk fills up, the waiting bases replace their old files to make room, and the base is written again. */
  async #writeBasePatiently(place: LogPlace, parts: NextParts, isRdb: boolean): Promise<void> {
    try {
      await this.#writeBase(place, parts, isRdb);
    } catch (error) {
      // Only the text of an error comes from the snapshot's thread.
      const isDiskFull = fullDiskErrno(new PersistenceError((error as Error).message)) !== undefined;
      if (this.#isCancelled || !isDiskFull || this.#waiting.length === 0) throw error;
      await this.#adoptWaiting();
      await this.#writeBase(place, (await this.#addIncrements([place], isRdb))[0]!, isRdb);
    }
  }

  async #writeBase(place: LogPlace, parts: NextParts, isRdb: boolean): Promise<void> {
    const { config: { values } } = this.#server;
    const { generation, shard } = place;
    if (this.#isCancelled || this.#snapshots.arePostponed) throw new SnapshotError(SnapshotLoss.cancelled);
    // The orders and the newest transaction id have to belong to one place among the commands, so nothing is awaited in between.
    const foldedId = this.#logs.newestTransactionId;
    const { sequence } = parts.increment;
    const switched = this.#server.workers.orderOne(shard, { order: 'log-to', generation, sequence }).then(resultOf);
    const snapshot = this.#snapshots.write({
      path: parts.basePath,
      temporaryPath: join(dirname(parts.basePath), `temp-${process.pid}.base`),
      syncEveryBytes: values['aof-rewrite-incremental-fsync'] ? syncEveryBytes : 0,
      isSyncedLater: true,
    }, { shard, isCommands: !isRdb, aux: { 'aof-base': '1' } });
    this.#cancel = snapshot.cancel;
    const [, baseBytes] = await Promise.all([switched, snapshot.done]);
    this.#waiting.push({ place, parts, foldedId });
    this.#waitingBytes += baseBytes;
  }

  async #adoptWaiting(): Promise<void> {
    const bases = this.#waiting.splice(0);
    this.#waitingBytes = 0;
    if (bases.length === 0) return;
    // After a crash, what another shard's log lacks of a batch or transaction is cut from this log too, and nothing can be cut from a base.
    // So all shards execute what came before the bases, and all logs are synced.
    await carryOut(this.#server, () => ({ order: 'hello' }));
    await this.#logs.sync();
    await this.#snapshots.inThread('endCompaction', { bases });
  }
}
