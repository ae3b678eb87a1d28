/**
 * Writes snapshots to dbfilename: begins one when it is due by the save points, and keeps how the last one went. The file is
 * replaced only when the new one is complete and synced, so that there always is a good one.
 */
import { join } from 'node:path';
import { isDefect } from '../../base/assert.ts';
import type { Logger } from '../../base/logger.ts';
import { Setting } from '../../channel/control.ts';
import { Counter } from '../../channel/shard-stats.ts';
import type { Saves } from '../../commands/call/saves.ts';
import type { SavePoint } from '../../config/list-kinds.ts';
import type { ConfigValues } from '../../config/options.ts';
import { readableError } from '../../persistence/file-error.ts';
import { misconfAof } from '../../protocol/errors.ts';
import { unsavedSnapshot } from '../../protocol/persistence-errors.ts';
import type { Host } from '../host.ts';
import type { RunningSnapshot, Snapshots } from './snapshots.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'config' | 'clock' | 'door' | 'pool' | 'replication' | 'order'>;

/** What has to be done for the other files of the directory. */
export interface OtherFiles {
  /** Returns auxiliary fields for a snapshot that begins now. */
  fields(): Readonly<Record<string, string>>;
  onSaved(path: string): Promise<unknown>;
  replaceLostLogs(): Promise<void>;
}

/** The number of bytes that are written between two syncs while a file is made. */
const syncEveryBytes = 4 * 2 ** 20;
/** The time after a failure in which save points begin no snapshot. */
const retryMs = 5000;

export class RdbSaves implements Saves {
  atEnd: boolean | undefined;
  begun: Promise<void> = Promise.resolve();
  lastSavedMs: number;
  hasFailed = false;
  /** The cause of the last failure. */
  lastError = '';
  /** The number of snapshots that have failed since the last that succeeded. */
  failureCount = 0;
  /** The number of snapshots that succeeded. */
  count = 0;
  /** How long the last snapshot took; undefined before the first. */
  lastDurationMs: number | undefined;
  /** When the snapshot began that is under way; undefined if there is none. */
  startedMs: number | undefined;
  readonly #server: Surroundings;
  readonly #snapshots: Snapshots;
  readonly #logger: Logger;
  readonly #others: OtherFiles;
  /** The number of changes since the start, and the sum of the shards' counters when they were last added to it. */
  #changes = 0;
  #countedChanges = 0;
  #savedChanges = 0;
  #triedMs = 0;
  /** Whether no client writes after the snapshot that is under way. */
  #isLast = false;
  #running: Promise<void> | undefined;
  #snapshot: RunningSnapshot | undefined;
  /** Whether FLUSHALL has made the running snapshot outdated, and whether anything else has asked for that snapshot. */
  #isOutdated = false;
  #isAskedFor = false;
  /** Whether SAVE or a shutdown waits for the running snapshot. */
  #isAwaited = false;
  #areFilesLost = false;
  /** The number of FLUSHALLs that have been seen to, and the snapshot that the last has caused. */
  #flushCount = 0;
  #afterFlush: Promise<void> | undefined;
  /** Whether `appendonly yes` was configured and has stayed. Any other AOF may be unknown to the next start. */
  #wasAlwaysLogged: boolean;

  constructor(server: Surroundings, snapshots: Snapshots, logger: Logger, others: OtherFiles) {
    this.#server = server;
    this.#snapshots = snapshots;
    this.#logger = logger;
    this.#others = others;
    this.lastSavedMs = server.clock.now();
    this.#wasAlwaysLogged = server.config.values.appendonly && server.config.isGiven('appendonly');
    server.config.onChange(['appendonly'], () => { this.#wasAlwaysLogged = false; });
    server.config.onChange(['stop-writes-on-bgsave-error', 'save', 'appendonly'], () => this.#judgeWrites());
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  /** The number of changes to keys since the last snapshot that succeeded. */
  get changesSince(): number {
    return this.#countChanges() - this.#savedChanges;
  }

  /** Notes that the file holds exactly what is in memory. */
  noteLoaded(): void {
    this.#savedChanges = this.#countChanges();
    this.lastSavedMs = this.#server.clock.now();
  }

  /** Notes whether the data files have been deleted or replaced. */
  noteLoss(isLost: boolean): void {
    this.#areFilesLost = isLost;
    this.#judgeWrites();
  }

  async save(isAwaited = true): Promise<void> {
    if (!this.hasSavePoints) this.skipFlushes();
    this.#isAskedFor = true;
    this.#isAwaited ||= isAwaited;
    await (this.#running ??= this.#saveUntilCurrent());
  }

  /** Leaves the FLUSHALLs so far without a snapshot, as those of a loaded AOF. Returns whether there were any. */
  skipFlushes(): boolean {
    const before = this.#flushCount;
    this.#flushCount = Atomics.load(this.#server.pool.control.flushAllCount, 0);
    return this.#flushCount !== before;
  }

  /** As in Redis, a running snapshot is given up, and a failure of this one alone stops no writes. */
  async saveAfterFlush(): Promise<void> {
    if (this.skipFlushes() && (this.hasSavePoints || (this.isRunning && !this.#isAwaited))) {
      this.#isOutdated = true;
      this.#snapshot?.cancel();
      this.#afterFlush = (this.#running ??= this.#saveUntilCurrent()).catch(() => undefined);
    }
    await this.#afterFlush;
  }

  async saveAll(): Promise<void> {
    await this.#running?.catch(() => undefined);
    await this.save();
  }

  /**
   * Saves everything that clients were answered before the node stops, if that is wanted. Clients cannot write from here on. Rejects if
   * saving fails. A node that never had any data can end in a folder that it may not write to.
   */
  async saveBeforeEnd(): Promise<void> {
    const { door, replication } = this.#server;
    if (this.atEnd !== false && !this.#isEmpty) await this.#others.replaceLostLogs();
    if (!(this.atEnd ?? this.hasSavePoints)) return;
    door.pause.begin('stop', Infinity, false);
    try {
      await replication.end.beQuiet();
      await this.#running?.catch(() => undefined);
      this.#isLast = true;
      this.skipFlushes();
      await this.save();
    } catch (error) {
      if (this.changesSince > 0 || !this.#isEmpty) throw error;
    } finally {
      this.#isLast = false;
    }
  }

  get hasSavedAll(): boolean {
    return this.count > 0 && this.changesSince === 0;
  }

  get hasSavePoints(): boolean {
    return this.#savePoints.length > 0;
  }

  /** The save points that apply. Where append-only files hold the data, only those that somebody has set do. */
  get #savePoints(): readonly SavePoint[] {
    const { config } = this.#server;
    return this.#wasAlwaysLogged && !config.isGiven('save') ? [] : config.values.save;
  }

  get #isEmpty(): boolean {
    return this.#server.pool.keyspaces.every((keyspace) =>
      Array.from({ length: keyspace.databaseCount }, (_, db) => keyspace.keyCount(db)).every((count) => count === 0));
  }

  /** Begins a snapshot if a save point says so. Called once a second. */
  saveIfDue(nowMs: number): void {
    void this.saveAfterFlush();
    if (this.isRunning || (this.hasFailed && nowMs - this.#triedMs < retryMs)) return;
    const due = this.#savePoints
      .find(({ seconds, changeCount }) => this.changesSince >= changeCount && nowMs - this.lastSavedMs > seconds * 1000);
    if (due === undefined) return;
    this.#logger.notice(`${due.changeCount} changes in ${due.seconds} seconds. Saving...`);
    this.save(false).catch(() => undefined);
  }

  async #saveUntilCurrent(): Promise<void> {
    try {
      do await this.#save();
      while (this.#isOutdated && (this.hasSavePoints || this.#isAwaited));
    } finally {
      this.#running = undefined;
      this.#isAskedFor = this.#isAwaited = this.#isOutdated = false;
    }
  }

  async #save(): Promise<void> {
    const followsFlush = this.#isOutdated;
    this.#isOutdated = false;
    const { clock, config: { values } } = this.#server;
    const startedMs = clock.now();
    const { promise, resolve: begin } = Promise.withResolvers<void>();
    this.begun = promise;
    this.startedMs = startedMs;
    this.#triedMs = startedMs;
    try {
      // FLUSHALL shows in its own counter while it runs, and among the changes only when it has ended.
      if (followsFlush) await this.#server.order(() => ({ order: 'hello' }));
      const changes = this.#countChanges();
      const byteCount = await this.#write(values, begin);
      const path = join(values.dir, values.dbfilename);
      await this.#others.onSaved(path);
      this.hasFailed = false;
      this.failureCount = 0;
      this.lastSavedMs = clock.now();
      this.#savedChanges = changes;
      this.count++;
      this.#logger.notice(`DB saved on disk: ${values.dbfilename}`, { byteCount, seconds: (clock.now() - startedMs) / 1000 });
    } catch (error) {
      if (this.#isOutdated) return;
      this.hasFailed ||= this.#isAskedFor;
      this.lastError = (readableError(error) as Error).message;
      this.failureCount += Number(this.#isAskedFor);
      const stack = isDefect(error) ? { error } : {};
      this.#logger.warning(`Could not save the DB on disk; ${values.dbfilename} stays as it was: ${this.lastError}`, stack);
      throw error;
    } finally {
      begin();
      this.#snapshot = undefined;
      this.startedMs = undefined;
      this.lastDurationMs = clock.now() - startedMs;
      this.#judgeWrites();
    }
  }

  /**
   * Makes the door refuse writes while snapshots fail, if there are save points: whoever relies on snapshots has to learn that
   * there are none. The same holds while the data files are lost.
   */
  #judgeWrites(): void {
    const { config: { values }, door, pool } = this.#server;
    const lacksSnapshot = (this.hasFailed || this.#areFilesLost) && this.hasSavePoints;
    let refusal = lacksSnapshot && values['stop-writes-on-bgsave-error'] ? unsavedSnapshot : '';
    if (this.#areFilesLost && values.appendonly) refusal = misconfAof('No such file or directory');
    door.refusals.set({ unsavedSnapshot: refusal });
    // The door cannot know whether a script without flags will write, so redis.call checks this setting.
    pool.control.settings[Setting.snapshotStopsWrites] = Number(refusal !== '');
  }

  async #write(values: ConfigValues, begin: () => void): Promise<number> {
    const place = {
      path: join(values.dir, values.dbfilename),
      temporaryPath: join(values.dir, `temp-${process.pid}.rdb`),
      syncEveryBytes: values['rdb-save-incremental-fsync'] ? syncEveryBytes : 0,
    };
    const { replication } = this.#server;
    const lastFacts = this.#isLast ? replication.sync.copy.lastFacts : {};
    // The thread is started first, since commands that change keys would otherwise have to wait for it.
    await this.#snapshots.prepare();
    let snapshot: RunningSnapshot | undefined;
    try {
      await replication.beginSnapshot((facts) => {
        snapshot = this.#snapshots.write(place, {
          ...facts,
          aux: { ...facts.aux, ...this.#others.fields(), ...lastFacts },
        });
      });
    } catch (error) {
      // The next save uses the same temporary file.
      snapshot?.cancel();
      await Promise.allSettled([snapshot?.done]);
      throw error;
    }
    this.#snapshot = snapshot;
    if (this.#isOutdated) snapshot!.cancel();
    begin();
    return await snapshot!.done;
  }

  /** Returns the number of changes since the start. The shards' counters begin anew with CONFIG RESETSTAT. */
  #countChanges(): number {
    const counted = this.#server.pool.stats.reduce((sum, stats) => sum + stats.get(Counter.changes), 0);
    this.#changes += counted < this.#countedChanges ? counted : counted - this.#countedChanges;
    this.#countedChanges = counted;
    return this.#changes;
  }
}
