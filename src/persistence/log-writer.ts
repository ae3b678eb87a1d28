/**
 * The log thread's work: opens the files, syncs them by policy, and writes where the executing threads do not
 * (effects/file-keeper.ts).
 *
 * A round in which it writes takes what each log has published, syncs, and only then publishes what is durable.
 *
 * A write or sync that fails is tried again in the next round, from where it stopped; the error stands
 * in the control block meanwhile, and the door answers writes with it. Under `always` the log keeps what
 * is not durable, so that it can be written again after a failed sync. Under the other policies the error of
 * a sync stands until the main thread ends the logs, to write the files anew from memory.
 */
import type { Logger } from '../base/logger.ts';
import { type Loop, loopEnd } from '../base/loop.ts';
import type { EffectLog } from '../effects/effect-log.ts';
import type { LogControl } from '../effects/log-control.ts';
import { errnoOf } from './errno-of.ts';
import { errnoText } from './errno-text.ts';
import type { Files } from './files.ts';
import { shardDirectory } from './layout.ts';
import { LogFile } from './log-file.ts';
import { incrementName } from './manifest.ts';

export interface LogWriterParts {
  readonly files: Files;
  readonly control: LogControl;
  /** The logs, one for each shard. */
  readonly logs: readonly EffectLog[];
  /** `<dir>/<appenddirname>`. */
  readonly root: string;
  readonly appendFilename: string;
  /** Milliseconds of a clock that never goes back. */
  readonly nowMs: () => number;
  /** Wakes the door. It is called when replies may leave that had to wait, and when the error has changed. */
  readonly onProgress: () => void;
  readonly logger: Logger;
}

const syncIntervalMs = 1000;
/** A sync that takes longer is counted and logged. redis-server waits as long for a sync before its next write. */
const slowSyncMs = 2000;
const retryIntervalMs = 100;
/** The thread wakes this often even if there is nothing to do. */
const idleMs = 1000;
/** The time after which a stop gives up on a failing disk. */
const stopPatienceMs = 2000;

export class LogWriter implements Loop {
  readonly #parts: LogWriterParts;
  readonly #files: readonly LogFile[];
  #lastSyncMs: number;
  /** Whether the executing threads may have written since the last round. */
  #wasLent = false;

  constructor(parts: LogWriterParts) {
    this.#parts = parts;
    this.#files = parts.logs.map((log, shard) => new LogFile(
      parts.files, log,
      (generation, sequence) => `${shardDirectory(parts.root, generation, shard)}/${incrementName(parts.appendFilename, sequence)}`,
    ));
    this.#lastSyncMs = parts.nowMs();
  }

  /** Does a round. Once the control block says stop, it ends the loop instead; then all is durable, or the error stands. */
  step(): number {
    const { control } = this.#parts;
    if (control.stopping) {
      this.#finish();
      control.markEnded();
      return loopEnd;
    }
    this.round();
    return this.#sleepMs();
  }

  sleep(timeoutMs: number): void {
    this.#parts.control.sleep(timeoutMs, () => this.#hasWork());
  }

  /** Does one round: writes if that is this thread's task at the moment, and syncs if it is time. */
  round(): void {
    const { control, nowMs } = this.#parts;
    const isAlways = control.policy === 'always';
    const isLent = control.keeper.isLent && !isAlways && !this.#isSwitching;
    if (!isLent) control.keeper.take();
    this.#follow(isLent);
    let errno = isLent ? 0 : this.#write(isAlways);
    // The task of writing is handed back before the sync, so that nobody has to wait for that.
    if (!isLent && !isAlways && errno === 0) errno = this.#lend();
    const isDue = control.policy === 'everysec' && (control.error !== 0 || nowMs() - this.#lastSyncMs >= syncIntervalMs);
    if (isAlways || isDue) errno = this.#sync() || errno;
    this.#setError(errno);
  }

  get #isSwitching(): boolean {
    return this.#files.some((file) => !file.log.isSwitched);
  }

  get #isBehind(): boolean {
    return this.#files.some((file) => file.isBehind);
  }

  get #isUnsynced(): boolean {
    return this.#files.some((file) => file.isUnsynced);
  }

  #hasWork(): boolean {
    const { control } = this.#parts;
    // A failing disk is tried again after a while, not at once.
    if (control.stopping || control.error !== 0) return control.stopping;
    const isAlways = control.policy === 'always';
    const changesHands = control.keeper.isLent === isAlways || this.#isSwitching;
    return changesHands || (isAlways && (this.#isBehind || this.#isUnsynced));
  }

  #sleepMs(): number {
    const { control, nowMs } = this.#parts;
    if (control.error !== 0) return retryIntervalMs;
    if (control.policy !== 'everysec' || !this.#isUnsynced) return idleMs;
    return Math.max(1, this.#lastSyncMs + syncIntervalMs - nowMs());
  }

  /** Takes note of what the executing threads have written since the last round. */
  #follow(isLent: boolean): void {
    if (this.#wasLent) for (const file of this.#files) file.follow();
    this.#wasLent = isLent;
  }

  /** Writes what is published. Returns the last errno, or 0 if all is written. */
  #write(retain: boolean): number {
    return this.#each((file) => file.write(file.log.written, retain));
  }

  /**
   * Hands the task of writing back to the executing threads, once the files hold all that came meanwhile. Returns the last errno,
   * or 0 if it is handed back.
   */
  #lend(): number {
    const { keeper } = this.#parts.control;
    keeper.hold();
    const errno = this.#write(false) || this.#each((file) => file.lend());
    this.#wasLent = errno === 0;
    if (errno === 0) keeper.lend();
    else keeper.take();
    this.#parts.onProgress();
    return errno;
  }

  #sync(): number {
    if (!this.#isUnsynced) return 0;
    const { control, nowMs, onProgress } = this.#parts;
    const startMs = nowMs();
    control.keeper.setSyncing(true);
    const errno = this.#each((file) => file.sync());
    control.keeper.setSyncing(false);
    for (const file of this.#files) file.publishDurable();
    this.#lastSyncMs = nowMs();
    if (this.#lastSyncMs - startMs > slowSyncMs) this.#noteSlowSync(this.#lastSyncMs - startMs);
    onProgress();
    return errno;
  }

  #noteSlowSync(ms: number): void {
    const { control, logger } = this.#parts;
    control.noteSlowSync();
    logger.notice('Syncing the AOF files takes too long (disk is busy?)', { seconds: ms / 1000 });
  }

  /** Calls `action` for every file, even if it fails for some. Returns the last errno. */
  #each(action: (file: LogFile) => void): number {
    let errno = 0;
    for (const file of this.#files) errno = errnoOf(() => action(file)) || errno;
    return errno;
  }

  #setError(errnoOfRound: number): void {
    const { control, logger, onProgress } = this.#parts;
    const holeErrno = this.#files.find((file) => file.holeErrno !== 0)?.holeErrno ?? 0;
    const errno = errnoOfRound || holeErrno;
    control.setHoleError(holeErrno);
    const before = control.error;
    if (errno === before) return;
    control.setError(errno);
    if (errno !== 0) logger.warning(`Error writing to the AOF file: ${errnoText(errno)}`);
    else if (this.#files.some((file) => file.isOn)) logger.notice('AOF write error looks solved, writes are accepted again');
    else if (control.staleError === 0) logger.warning('The AOF files lack the last writes: logging has ended while they could not be written');
    onProgress();
  }

  #finish(): void {
    const { control, nowMs, logger } = this.#parts;
    const giveUpMs = nowMs() + stopPatienceMs;
    control.keeper.take();
    this.#follow(false);
    for (;;) {
      const errno = this.#write(true) || this.#sync();
      this.#setError(errno);
      if (errno === 0) break;
      if (nowMs() >= giveUpMs) {
        logger.warning('The AOF files lack the last writes: the disk does not take them');
        break;
      }
      control.sleep(retryIntervalMs, () => false);
    }
    for (const file of this.#files) file.markSynced();
    for (const file of this.#files) file.close();
  }
}
