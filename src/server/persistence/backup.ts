/**
 * A backup of the running node: a snapshot, and everything that changes from its moment on, in a directory of its own. A sealed
 * backup is a multi-part append-only file with the data of the moment of sealing, whatever kind of files the node itself keeps:
 *
 *   backupdir/appendonly.aof.1.base.rdb     from the end of the snapshot on
 *   backupdir/appendonly.aof.1.incr.aof     once sealed, as the manifest; it has another name before
 *   backupdir/appendonly.aof.manifest
 *
 *   idle ── start ─▶ snapshotting ──▶ incrementing ── seal ─▶ sealed ── cleanup ─▶ idle
 *                         └──── abort, or an error ───▶ failed ── start, or cleanup
 */
import { join, resolve } from 'node:path';
import { fileSystem } from '../../base/lazy-modules.ts';
import type { Logger } from '../../base/logger.ts';
import { OneAtATime } from '../../base/one-at-a-time.ts';
import type { Backups, BackupState } from '../../commands/call/backups.ts';
import { readableError } from '../../persistence/file-error.ts';
import { type FileJob, makingDirectory, removing, runJob, succeeds } from '../../persistence/file-job.ts';
import { diskFiles } from '../../persistence/files.ts';
import {
  baseName, incrementName, type ManifestFile, manifestName, writingManifest,
} from '../../persistence/manifest.ts';
import * as errors from '../../protocol/persistence-errors.ts';
import type { Host } from '../host.ts';
import { StreamFile } from '../replication/stream-file.ts';
import type { RunningSnapshot, Snapshots } from './snapshots.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'config' | 'clock' | 'replication'>;

const syncEveryBytes = 4 * 2 ** 20;
const sequence = 1;
const temporaryName = 'temp-changes.aof';

/** A backup that is not sealed yet. */
interface Run {
  readonly directory: string;
  readonly appendFilename: string;
  readonly abandoned: AbortController;
  changes: StreamFile | undefined;
  sealing: Promise<void> | undefined;
  /** Settles when nothing of the snapshot is being written any more. */
  snapshot: Promise<unknown> | undefined;
}

export class Backup implements Backups {
  state: BackupState = 'idle';
  failure = '';
  startedAt = 0;
  sealedAt = 0;
  paths: readonly string[] = [];
  readonly #server: Surroundings;
  readonly #snapshots: Snapshots;
  readonly #logger: Logger;
  readonly #directoryChanges = new OneAtATime();
  #run: Run | undefined;

  constructor(server: Surroundings, snapshots: Snapshots, logger: Logger) {
    this.#server = server;
    this.#snapshots = snapshots;
    this.#logger = logger;
  }

  get isRunning(): boolean {
    return this.#run !== undefined;
  }

  start(): Promise<string | undefined> {
    return this.#directoryChanges.use(() => this.#start());
  }

  async #start(): Promise<string | undefined> {
    if (this.isRunning) return errors.backupRunning;
    if (this.state === 'sealed') return errors.backupSealed;
    const { clock, config: { values } } = this.#server;
    const directory = this.#directory;
    try {
      await runJob(makingDirectory(directory));
      if (diskFiles.list(directory)!.length > 0) return errors.backupDirectoryInUse(values.backupdirname);
    } catch (error) {
      return errors.backupFailed(reasonOf(error));
    }
    const run: Run = {
      directory, appendFilename: values.appendfilename, abandoned: new AbortController(), changes: undefined, sealing: undefined,
      snapshot: undefined,
    };
    const startedAt = Math.floor(clock.now() / 1000);
    this.#logger.notice(`Starting a backup into ${directory}`);
    Object.assign(this, { state: 'snapshotting', failure: '', startedAt, sealedAt: 0 });
    this.#run = run;
    this.#takeSnapshot(run).catch((error: unknown) => this.#fail(run, reasonOf(error)));
    return undefined;
  }

  async seal(): Promise<string | undefined> {
    const run = this.#run;
    if (run === undefined || this.state !== 'incrementing') return errors.backupNotReady;
    try {
      run.sealing ??= this.#seal(run);
      await run.sealing;
      return undefined;
    } catch (error) {
      await this.#fail(run, reasonOf(error));
      return errors.backupFailed(this.failure);
    }
  }

  async abort(): Promise<string | undefined> {
    if (this.#run === undefined) return errors.noBackup;
    await this.#fail(this.#run, 'aborted by user');
    return undefined;
  }

  cleanUp(): Promise<string | undefined> {
    return this.#directoryChanges.use(() => this.#cleanUp());
  }

  async #cleanUp(): Promise<string | undefined> {
    if (this.isRunning) return errors.backupInProgress;
    try {
      await runJob(removeFiles(this.#directory, this.#server.config.values.appendfilename));
    } catch (error) {
      return errors.backupFailed(reasonOf(error));
    }
    Object.assign(this, { state: 'idle', failure: '', startedAt: 0, sealedAt: 0, paths: [] });
    return undefined;
  }

  /** Removes a backup that has been sealed for long enough. Persistence calls this once a second. */
  everySecond(nowMs: number): void {
    const ttlSeconds = this.#server.config.values['backup-sealed-ttl'];
    if (this.state === 'sealed' && ttlSeconds > 0 && nowMs >= (this.sealedAt + ttlSeconds) * 1000) void this.cleanUp();
  }

  /** Gives up a backup that is not sealed. Called when the node stops. */
  async end(): Promise<void> {
    if (this.#run !== undefined) await this.#fail(this.#run, 'the server was stopped');
  }

  get #directory(): string {
    const { values } = this.#server.config;
    return resolve(values.dir, values.backupdirname);
  }

  async #takeSnapshot(run: Run): Promise<void> {
    await this.#snapshots.prepare();
    if (!run.abandoned.signal.aborted) await this.#writeBase(run);
    if (run.abandoned.signal.aborted) return;
    this.state = 'incrementing';
    this.paths = [join(run.directory, baseName(run.appendFilename, sequence, true))];
  }

  async #writeBase(run: Run): Promise<void> {
    const { replication } = this.#server;
    const { directory, appendFilename, abandoned: { signal } } = run;
    const changes = new StreamFile(join(directory, temporaryName));
    run.changes = changes;
    // Nobody else waits for `failed` until the backup is sealed, so failures are dealt with here.
    changes.failed.catch((error: Error) => this.#fail(run, reasonOf(error)));
    replication.addReader(changes);
    const place = {
      path: join(directory, baseName(appendFilename, sequence, true)), temporaryPath: join(directory, `temp-${process.pid}.base`), syncEveryBytes,
    };
    const snapshot: RunningSnapshot = await replication.atMoment((position) => { changes.position = position; }, (db) => {
      changes.db = db;
      // No start takes users from an AOF, so the programs that fetch these files need not see password hashes.
      return this.#snapshots.write(place, { aux: { 'aof-base': '1' }, omitsSettings: true });
    });
    signal.addEventListener('abort', snapshot.cancel);
    if (signal.aborted) snapshot.cancel();
    run.snapshot = snapshot.done;
    await snapshot.done;
  }

  async #seal(run: Run): Promise<void> {
    const { clock, replication } = this.#server;
    const { directory, appendFilename } = run;
    const changes = run.changes!;
    await replication.atMoment((position) => changes.endAt(position), () => undefined);
    await changes.end();
    replication.removeReader(changes);
    const [base, increment] = [baseName(appendFilename, sequence, true), incrementName(appendFilename, sequence)];
    await fileSystem().rename(join(directory, temporaryName), join(directory, increment));
    const listed = async (name: string): Promise<ManifestFile> =>
      ({ name, sequence, checksum: await this.#snapshots.inThread('checksum', { path: join(directory, name) }) as string });
    const manifest = { base: await listed(base), history: [], increments: [await listed(increment)], foldedId: 0 };
    run.abandoned.signal.throwIfAborted();
    await this.#directoryChanges.use(() => runJob(writingManifest(diskFiles, directory, appendFilename, manifest)));
    run.abandoned.signal.throwIfAborted();
    this.#run = undefined;
    this.state = 'sealed';
    this.sealedAt = Math.floor(clock.now() / 1000);
    this.paths = [base, increment, manifestName(appendFilename)].map((name) => join(directory, name));
    this.#logger.notice(`The backup in ${directory} is complete`);
  }

  /** Ends the backup without a result. Resolves when nothing of it is left. */
  async #fail(run: Run, reason: string): Promise<void> {
    if (this.#run !== run || run.abandoned.signal.aborted) return;
    run.abandoned.abort();
    Object.assign(this, { state: 'failed', failure: reason, paths: [] });
    this.#logger.warning(`The backup has ended without a result: ${reason}`);
    await this.#forgetChanges(run);
    await run.snapshot?.catch(() => undefined);
    await this.#directoryChanges.use(() => runJob(succeeds(removeFiles(run.directory, run.appendFilename))));
    this.#run = undefined;
  }

  async #forgetChanges({ changes }: Run): Promise<void> {
    if (changes === undefined) return;
    this.#server.replication.removeReader(changes);
    await changes.abandon();
  }
}

function reasonOf(error: unknown): string {
  return (readableError(error) as Error).message;
}

/** Removes the files of a backup: only names that a backup gives are touched. */
function* removeFiles(directory: string, appendFilename: string): FileJob {
  const own = [
    baseName(appendFilename, sequence, true), incrementName(appendFilename, sequence), manifestName(appendFilename),
    `temp-${manifestName(appendFilename)}`, temporaryName,
  ];
  for (const name of diskFiles.list(directory) ?? []) {
    if (own.includes(name) || /^temp-\d+\.base$/.test(name)) yield* removing(join(directory, name));
  }
}
