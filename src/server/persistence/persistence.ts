/**
 * The append-only files of a running node: has them loaded at the start, keeps the log thread, and begins or ends logging when
 * `appendonly` changes. The shards and the log thread do the reading and writing; this class decides who does what, and when.
 *
 *   start, nothing there       dump.rdb is loaded if there is one, and every shard begins a log
 *   start, our own logs        incomplete batches and transactions are cut; all shards load, and go on with their logs;
 *                              with another number of shards they begin new ones
 *   start, redis-server's      the commands go through the door like a client's; then as if nothing was there
 *   start, damaged files       where other nodes have the data, they are moved aside; then as if nothing was there
 *
 * With `appendonly no` dump.rdb alone is loaded, unless append-only files beside it have newer data.
 */
import { constants } from 'node:os';
import { resolve } from 'node:path';
import { assert, isDefect } from '../../base/assert.ts';
import type { FileLock } from '../../base/file-lock.ts';
import { OneAtATime } from '../../base/one-at-a-time.ts';
import type { ServerLogger } from '../../base/server-logger.ts';
import { Setting } from '../../channel/control.ts';
import type { DumpReload } from '../../commands/call/node.ts';
import { lockDirectory } from '../../persistence/directory-lock.ts';
import { readableError } from '../../persistence/file-error.ts';
import { runJob, sideBySide, succeeds } from '../../persistence/file-job.ts';
import { diskFiles } from '../../persistence/files.ts';
import { fullDiskErrno, ifThereIsRoom } from '../../persistence/full-disk.ts';
import { beginGeneration, commitGeneration, removeLeftovers } from '../../persistence/generation.ts';
import { raiseFormat } from '../../persistence/layout.ts';
import { type Extent, LogLengths, measureLogs } from '../../persistence/log-lengths.ts';
import { PersistenceError } from '../../persistence/persistence-error.ts';
import { type ForeignPlan, type OwnPlan, planRecovery, type RecoveryPlan } from '../../persistence/recovery-plan.ts';
import { keepsCount, repairLog } from '../../persistence/recovery.ts';
import type { OrderAnswer, ShardOrder } from '../../shard/shard-orders.ts';
import { Backup } from './backup.ts';
import { carryOut } from './carry-out.ts';
import { damageBehind, DamagedFiles } from './damaged-files.ts';
import { DataDirectory } from './data-directory.ts';
import { coverageField } from './dump-age.ts';
import { DumpFile } from './dump-file.ts';
import { writeFirstBases } from './first-bases.ts';
import { loadForeignLogs } from './foreign-logs.ts';
import type { Host } from '../host.ts';
import { isDumpNewer, newerDumpError } from './ignored-dump.ts';
import { LogCompaction } from './log-compaction.ts';
import { loadInPlace } from './load-in-place.ts';
import { LoadWatch } from './load-watch.ts';
import { type LoadedLogs, loadOwnLogs } from './own-logs.ts';
import { RdbSaves } from './rdb-saves.ts';
import { type TakeOverHost, takeOverFile } from '../replication/staged-sync.ts';
import { SnapshotError, Snapshots, type SnapshotsHost } from './snapshots.ts';
import { LogThread } from './start-log-thread.ts';
import { filesOf, recordSavedLogs, refuseNewerLogs } from './unloaded-files.ts';
import { unsavedError } from './unsaved-error.ts';

/** What is needed of the node: for snapshots, for taking over a data set, and for the append-only files. */
type Surroundings = SnapshotsHost & TakeOverHost & Pick<Host, 'replication' | 'observer' | 'onFault'>;

export class Persistence {
  readonly snapshots: Snapshots;
  readonly saves: RdbSaves;
  readonly compaction: LogCompaction;
  readonly backup: Backup;
  readonly damaged: DamagedFiles;
  readonly directory: DataDirectory;
  readonly #server: Surroundings;
  readonly #logger: ServerLogger;
  /** `<dir>/<appenddirname>`. */
  readonly root: string;
  /** The generation of the files that are in force. */
  generation = 0;
  /** What the start has found of the node's own logs; undefined if there were none. */
  found: LoadedLogs | undefined;
  /** Undefined while the files in force are not written. */
  logLengths: LogLengths | undefined;
  /** The same, but kept while the files wait to be rewritten. */
  #lastLengths: LogLengths | undefined;
  #lock: FileLock | undefined;
  readonly #logThread: LogThread;
  /** Whether append-only files are written. */
  isOn = false;
  #doesBackgroundWork = false;
  /** The lock of whoever tells the shards of a running node where to log: a compaction, a new generation, or a switch of `appendonly`. */
  readonly fileChanges = new OneAtATime();
  #isRetrying = false;
  readonly watch: LoadWatch;
  readonly #dump: DumpFile;

  constructor(server: Surroundings, logger: ServerLogger) {
    const { values } = server.config;
    this.#server = server;
    this.#logger = logger;
    this.root = resolve(values.dir, values.appenddirname);
    this.#logThread = new LogThread(server, logger, this.root);
    this.snapshots = new Snapshots(server);
    this.directory = new DataDirectory(server, this);
    this.saves = new RdbSaves(server, this.snapshots, logger, {
      fields: () => coverageField(this.isLogging ? this.directory.notedMs : undefined),
      onSaved: (path) => Promise.all([this.isOn && this.directory.noteUse(path), this.directory.noteFiles('snapshot')]),
      replaceLostLogs: () => this.#replaceLostLogs(),
    });
    this.compaction = new LogCompaction(server, this.snapshots, this, logger);
    this.backup = new Backup(server, this.snapshots, logger);
    this.damaged = new DamagedFiles(server);
    this.watch = new LoadWatch(logger, server.clock, (bytes) => server.workers.prepareToLoad(bytes));
    this.#dump = new DumpFile(server, logger, this.watch);
  }

  /** Whether a start would find what is synced. That is not so while CONFIG SET turns `appendonly` on or off. */
  get isLogging(): boolean {
    return this.isOn && this.#server.config.values.appendonly;
  }

  /** The load that is under way, for INFO. */
  get loading(): LoadWatch['current'] {
    return this.watch.current;
  }

  /** What was taken from dump.rdb at start, for INFO. */
  get dump(): DumpFile['loaded'] {
    return this.#dump.loaded;
  }

  /** Whether the start has loaded less than the last process had left. */
  get hasDroppedData(): boolean {
    return this.found?.wasCut === true || this.damaged.keptIn !== undefined;
  }

  /** Keeps other nodes off the files. With `appendonly` it comes before `open`. Throws PersistenceError. */
  async lock(): Promise<void> {
    this.#unlock();
    this.#lock = await lockDirectory(this.root, process.pid).catch((error: unknown) => { throw readableError(error); });
  }

  /** Loads what is on disk, and follows the configuration from then on. Throws PersistenceError; with `hasOtherCopies` not for damage. */
  async open(hasOtherCopies = false): Promise<void> {
    const { config, logControl } = this.#server;
    await this.#loadOrMoveAside(hasOtherCopies).catch((error: unknown) => { throw readableError(error); });
    await this.directory.noteFiles(config.values.appendonly ? 'logs' : 'snapshot');
    this.isOn = config.values.appendonly;
    this.saves.skipFlushes();
    this.#doesBackgroundWork = true;
    config.onChange(['appendfsync'], ({ appendfsync }) => logControl.setPolicy(appendfsync));
    config.onChange(['appendonly'], ({ appendonly }) => this.#follow(appendonly));
  }

  /** Resolves once everything written so far is synced; rejects if it cannot be. */
  async sync(): Promise<void> {
    if (!this.#logThread.exists) return;
    const { logControl, pool } = this.#server;
    if (logControl.staleError !== 0) throw new PersistenceError(unsavedError(logControl));
    const lengths = pool.effectLogs.map((log) => log.progress.lengthAt(log.written));
    const isDurable = (): boolean => pool.effectLogs.every((log, shard) => log.progress.durableLength >= lengths[shard]!);
    let failure: string | undefined;
    logControl.requestSync();
    while (!isDurable() && failure === undefined) {
      await new Promise((done) => { setTimeout(done, 1); });
      if (logControl.error !== 0) failure = unsavedError(logControl);
    }
    if (!isDurable()) throw new PersistenceError(failure!);
    // Logs that have been ended meanwhile look durable.
    if (logControl.staleError !== 0) throw new PersistenceError(unsavedError(logControl));
  }

  /** Ends the background work that needs the shards: backups, compaction, and snapshots that are under way. */
  async endBackgroundWork(): Promise<void> {
    this.#doesBackgroundWork = false;
    await this.backup.end();
    await this.compaction.end();
    await this.snapshots.end();
  }

  /** Writes out and syncs everything, and ends the log thread. */
  async stop(): Promise<void> {
    await this.snapshots.stop();
    if (!this.#logThread.exists) return;
    this.#server.logControl.stop();
    await this.#logThread.join();
    if (this.isOn) await this.directory.noteUse();
    if (this.isOn && this.saves.hasSavedAll && this.#dump.path) await recordSavedLogs(this.root, this.#dump.path);
    this.#unlock();
    if (this.#server.logControl.error !== 0) throw new PersistenceError(unsavedError(this.#server.logControl));
  }

  async reload(): Promise<void> {
    await this.#server.replication.beginAnew();
    await this.#changeData(async () => {
      const plan = await this.plan();
      assert(plan.kind === 'own', 'a node that logs has logs of its own');
      await loadInPlace(this.#server, () => loadOwnLogs(this.#server, this.watch, plan));
    });
  }

  async reloadDump({ isSaved, isMerged }: DumpReload): Promise<void> {
    const { path } = this.#dump;
    if (path === undefined) throw new PersistenceError(`There is no ${this.#server.config.values.dbfilename}`);
    // Replicas go on if the data stays the same.
    if (isMerged || !isSaved) await this.#server.replication.beginAnew();
    await this.#changeData(() => (isMerged ? this.#dump.load(path, true) : takeOverFile(this.#server, path)));
  }

  /**
   * Has `change` change the data in another way than by commands, while clients are kept off. The files stay as they are meanwhile, so that a
   * process that ends comes back with what it had. Then they begin anew with what is in memory, whatever has become of the change.
   */
  async #changeData(change: () => Promise<void>): Promise<void> {
    await this.#server.replication.atRest();
    // Once this is answered, everything that clients had sent before is executed.
    await this.#order(() => ({ order: 'hello' }));
    await this.sync();
    await this.#changeFiles(async () => {
      try {
        if (this.isOn) await this.#endLogs();
        await change();
      } catch (error) {
        await this.#rebase().catch(() => undefined);
        throw error;
      }
      await this.#rebase();
    });
  }

  /** Calls `change` with the lock. A compaction that is under way is given up, and one that is asked for meanwhile waits. */
  async #changeFiles(change: () => Promise<void>): Promise<void> {
    await Promise.all([this.fileChanges.use(change), this.compaction.end()]);
  }

  /**
   * Begins the files anew with what is in memory. This is needed when that did not come from commands. Throws PersistenceError; then no write
   * is accepted until it has succeeded, which is tried again every second.
   */
  async rebase(): Promise<void> {
    await this.#changeFiles(() => this.#rebase());
    if (this.isOn) await this.directory.noteUse(this.#dump.path);
  }

  async #rebase(): Promise<void> {
    if (!this.isOn) return;
    const { holeError } = this.#server.logControl;
    if (holeError !== 0) {
      this.#logger.warning('A failed sync may have left a hole in the append only files. Writes are refused until they are rewritten');
      this.#setStale(holeError);
      await this.#endLogs();
    }
    try {
      await this.#beginGeneration();
      this.#setStale(0);
    } catch (error) {
      this.#refuseWrites(error);
      throw error;
    }
  }

  /** Writes the append-only files anew if they have been deleted or moved. Throws PersistenceError. */
  async #replaceLostLogs(): Promise<void> {
    if (await this.directory.look() === '' || !this.isOn) return;
    await this.#changeFiles(() => this.directory.reclaim(() => this.lock()).then(() => this.#rebase()));
  }

  /** Tries `rebase` again, unless that is still being done. */
  async #retry(): Promise<void> {
    if (this.#isRetrying) return;
    this.#isRetrying = true;
    await this.rebase().catch(() => undefined);
    this.#isRetrying = false;
  }

  /** The door learns of this in its next turn, and an idle one has none unless it is asked to. */
  #setStale(errno: number): void {
    this.#server.logControl.setStale(errno);
    // Bug switch idle-door-refuses-writes: skip.
    this.#server.door.planTurn();
  }

  /** Has writes refused until `rebase` succeeds. */
  #refuseWrites(error: unknown): void {
    const { logControl } = this.#server;
    if (logControl.staleError !== 0) return;
    this.#setStale(fullDiskErrno(error) ?? Math.abs((error as NodeJS.ErrnoException).errno ?? constants.errno.EIO));
    const { message } = readableError(error) as Error;
    this.#logger.warning(`The append only files could not be rewritten from the data in memory. Writes are refused until they are: ${message}`, isDefect(error) ? { error } : {});
  }

  /** Writes append-only files with what is in memory, and leaves them at that. Throws PersistenceError. */
  async writeOnce(): Promise<void> {
    await this.#beginLogs(true);
    await this.#endLogs();
    this.#unlock();
  }

  /** Begins what is due. */
  everySecond(): void {
    if (!this.#doesBackgroundWork) return;
    const { clock, door, logControl, observer: { logSizes } } = this.#server;
    this.logLengths?.now();
    if (door.loading) return;
    if (logControl.staleError !== 0 || logControl.holeError !== 0) return void this.#retry();
    const nowMs = clock.now();
    this.directory.everySecond();
    this.backup.everySecond(nowMs);
    this.saves.saveIfDue(nowMs);
    this.compaction.runIfDue(nowMs, logSizes.baseBytes, logSizes.totalBytes);
  }

  async #loadOrMoveAside(hasOtherCopies: boolean): Promise<void> {
    const { appendonly } = this.#server.config.values;
    const load = (): Promise<void> => (appendonly ? this.#load() : this.#loadWithoutLogs());
    this.damaged.recall();
    try {
      await load();
    } catch (error) {
      const damage = hasOtherCopies ? damageBehind(error, appendonly ? undefined : this.#dump.path) : undefined;
      if (damage === undefined) throw error;
      this.damaged.moveAside(damage);
      // Drops what was loaded before the damage showed.
      await loadInPlace(this.#server, () => Promise.resolve());
      await load();
    }
    this.damaged.afterLoad(hasOtherCopies);
  }

  async #load(): Promise<void> {
    const { clock } = this.#server;
    const plan = await this.plan();
    const { path } = this.#dump;
    let newerDump: string | undefined;
    if (path !== undefined && plan.kind !== 'fresh') {
      const logPaths = plan.kind === 'own' ? plan.logs.flatMap(({ paths }) => paths) : plan.paths;
      if (await isDumpNewer(this.#logger, path, this.root, logPaths)) newerDump = path;
    }
    if (newerDump !== undefined && plan.kind === 'own') throw newerDumpError(newerDump, this.root);
    const logThread = this.#logThread.start().catch(this.#server.onFault);
    const startMs = clock.now();
    if (plan.kind === 'own') await this.#loadOwn(plan);
    else if (plan.kind === 'foreign') await this.#takeOver(plan, newerDump);
    else await this.#beginAnew();
    if (plan.kind !== 'fresh') this.#logger.notice(`DB loaded from append only file: ${((clock.now() - startMs) / 1000).toFixed(3)} seconds`);
    await this.directory.noteUse(plan.kind === 'own' ? undefined : this.#dump.path);
    // If that thread cannot start, the process has to end before it takes writes.
    await logThread;
  }

  /**
   * Begins append-only files, with the data of dump.rdb if there is one. redis-server 7 would start empty here, and its users
   * have lost data that way.
   */
  async #beginAnew(): Promise<void> {
    const { path } = this.#dump;
    if (path !== undefined && this.damaged.keptIn === undefined) {
      await this.#dump.load(path);
      this.#logger.notice(`Taking over ${path} into append only files, which are the data from now on. The file itself stays as it is`);
    }
    await this.#beginGeneration();
  }

  async #loadWithoutLogs(): Promise<void> {
    const { path: dumpPath } = this.#dump;
    const { values } = this.#server.config;
    if (values.witness) return;
    await refuseNewerLogs(filesOf(values));
    if (dumpPath !== undefined) await this.#dump.load(dumpPath);
    if (dumpPath !== undefined) this.saves.noteLoaded();
  }

  plan(): Promise<RecoveryPlan> {
    const { values } = this.#server.config;
    return runJob(planRecovery(diskFiles, {
      root: this.root,
      appendFilename: values.appendfilename,
      shardCount: this.#server.pool.links.length,
      loadTruncated: values['aof-load-truncated'],
      loadIncomplete: values['aof-load-incomplete'],
    }));
  }

  /**
   * Loads the node's own logs, and goes on with them. If the number of shards has changed, it begins new ones.
   * Where the disk has no room for those, reads are served meanwhile.
   */
  async #loadOwn(plan: OwnPlan): Promise<void> {
    for (const { orphan } of plan.logs) {
      if (orphan !== undefined) this.#logger.warning(`Moved the content of ${orphan} to dropped/, since the file before it was not written to its end`);
    }
    const { reports } = this.found = await loadOwnLogs(this.#server, this.watch, plan);
    const { path } = this.#dump;
    if (path !== undefined && reports.every(({ isEmpty }) => isEmpty)) {
      this.#logger.warning(`The append only files are empty, and ${path} is not loaded in their place. To take it over, stop, move ${this.root} away and start again`);
    }
    const targets = keepsCount(plan) ? await runJob(sideBySide(reports.map((report) => repairLog(diskFiles, plan, report)))) : undefined;
    if (targets?.includes(undefined) === false && ifThereIsRoom(() => raiseFormat(diskFiles, this.root))) {
      const extent = measureLogs(diskFiles, plan);
      await this.#order((shard) => ({ order: 'log-to', ...targets[shard]! }));
      this.logLengths = this.#lastLengths = new LogLengths(this.#server.pool.effectLogs, extent);
      this.generation = plan.generation;
    } else {
      await this.#beginGeneration().catch((error: unknown) => {
        if (fullDiskErrno(error) === undefined) throw error;
        this.#refuseWrites(error);
      });
    }
  }

  async #takeOver(plan: ForeignPlan, newerDump: string | undefined): Promise<void> {
    this.#logger.notice('Taking over the append only files of redis-server');
    await loadForeignLogs(this.#server, plan, newerDump);
    await this.#beginGeneration(plan.obsolete);
    this.#logger.notice(`The append only files of redis-server are kept in ${plan.keptIn}`);
  }

  /** The extent that the files in force need to have all writes so far, also when the disk has failed to take them. */
  get neededExtent(): Extent | undefined {
    return this.isOn ? this.#lastLengths?.now() : undefined;
  }

  /** The highest transaction id so far; later transactions have higher ones. */
  get newestTransactionId(): number {
    return this.#server.pool.control.settings[Setting.transactionBase]! + this.#server.door.links.newestPlace;
  }

  /** Makes every shard write its content as a base, and log from there on. `obsolete` files are removed once that is safe. */
  async #beginGeneration(obsolete: readonly string[] = [], areServed = false): Promise<void> {
    const root = this.root;
    this.logLengths = undefined;
    try {
      const generation = await runJob(beginGeneration(diskFiles, root));
      const lengths = await writeFirstBases(this.#server, this, generation, areServed);
      await runJob(commitGeneration(diskFiles, root, generation, this.#server.pool.links.length, obsolete));
      this.generation = generation;
      await this.directory.noteFiles('logs');
      this.logLengths = this.#lastLengths = lengths;
    } catch (error) {
      if (this.isOn) this.#refuseWrites(error);
      // Shards that did begin must not go on with a generation that never comes into force.
      await this.#endLogs();
      // Files that cannot be removed now are removed at the next start.
      await runJob(succeeds(removeLeftovers(diskFiles, root)));
      throw error;
    }
  }

  /**
   * Switches logging on or off, if it is not as wanted already. It is when a change was refused, since the configuration then
   * goes back to the former value.
   */
  async #follow(isWanted: boolean): Promise<void> {
    if (isWanted === this.isOn) return;
    await this.#changeFiles(async () => {
      if (isWanted) await this.#beginLogs();
      else await this.#endLogs().then(() => this.directory.noteUse());
      if (!isWanted) this.#unlock();
      this.isOn = isWanted;
      this.#setStale(0);
    }).catch(async (error: unknown) => {
      // A load has replaced the data of the bases.
      if (error instanceof SnapshotError && error.isCancelled && this.#doesBackgroundWork) {
        return await this.snapshots.prepare().then(() => this.#follow(isWanted));
      }
      if (isWanted) this.#logger.warning(`Could not begin the append only files: ${(error as Error).message}`);
      throw isWanted ? new Error('Unable to turn on AOF. Check server logs.', { cause: error }) : error;
    });
  }

  async #beginLogs(isExport = false): Promise<void> {
    await this.lock();
    try {
      // Replies wait for that thread as soon as shards log.
      await Promise.all([this.#logThread.start(), isExport && this.directory.noteUse(undefined, true)]);
      await this.#beginGeneration([], true);
      await this.directory.noteUse(this.#dump.path, isExport);
    } catch (error) {
      this.#unlock();
      throw error;
    }
  }

  #unlock(): void {
    this.#lock?.release();
    this.#lock = undefined;
  }

  /**
   * Ends logging. Resolves when the files are closed and the log thread has taken back an error that they had, so that writes are accepted
   * from then on. Bytes that a failing disk does not take by then are given up.
   */
  async #endLogs(): Promise<void> {
    const { pool, logControl } = this.#server;
    this.logLengths = undefined;
    await this.#order(() => ({ order: 'log-to', generation: 0, sequence: 0 }));
    while (!pool.effectLogs.every((log) => log.isSwitched) || logControl.error !== 0) await new Promise((done) => { setTimeout(done, 1); });
  }

  /** Sends one order to each shard and waits for all answers. Throws PersistenceError with the first failure. */
  #order(make: (shard: number) => ShardOrder): Promise<OrderAnswer['result'][]> {
    return carryOut(this.#server, make);
  }
}
