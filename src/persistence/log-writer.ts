/**
 * The log thread's work: opens the files, syncs them by policy, and writes where the executing threads do not
 * (effects/file-keeper.ts).
 *
 * Syncs run in the background, side by side, and each file counts as durable when its own has ended. Under `always` all that a log has
 * published during one sync shares the next. While writes are slow, they run side by side too.
 *
 * A write or sync that fails is tried again after a while, from where it stopped; the error stands
 * in the control block meanwhile, and the door answers writes with it. Under `always` the log keeps what
 * is not durable, so that it can be written again after a failed sync. Under the other policies the error of
 * a sync stands until the main thread ends the logs, to write the files anew from memory.
 */
import type { Logger } from '../base/logger.ts';
import type { EffectLog } from '../effects/effect-log.ts';
import type { LogControl } from '../effects/log-control.ts';
import { isQuickWrite, WriteTimer } from '../effects/write-timer.ts';
import { errnoOf } from './errno-of.ts';
import { errnoText } from '../base/errno-text.ts';
import { shardDirectory } from './layout.ts';
import { type LogDisk, LogFile } from './log-file.ts';
import { incrementName } from './manifest.ts';

export interface LogWriterParts extends LogDisk {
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

export class LogWriter {
  readonly #parts: LogWriterParts;
  readonly #files: readonly LogFile[];
  readonly #timer: WriteTimer;
  #lastSyncMs: number;
  /** Whether the executing threads may have written since the last round. */
  #wasLent = false;
  #syncRequestCount = 0;
  #hasSyncEnded = false;
  /** The time before which no failed sync is tried again, and that at which a slow one was last reported. */
  #retryMs = 0;
  #reportedMs = -Infinity;
  /** The time at which a stop gives up on a failing disk, and whether it only waits for the files' last lines. */
  #giveUpMs = Infinity;
  #isClosing = false;

  constructor(parts: LogWriterParts) {
    this.#parts = parts;
    this.#files = parts.logs.map((log, shard) => new LogFile(
      parts, log,
      (generation, sequence) => `${shardDirectory(parts.root, generation, shard)}/${incrementName(parts.appendFilename, sequence)}`,
    ));
    this.#timer = new WriteTimer(parts.control, { uptimeMs: parts.nowMs });
    this.#lastSyncMs = parts.nowMs();
  }

  /** Writes if that is this thread's task at the moment, and begins the syncs that are due. After a stop, some round marks the thread as ended. */
  round(): void {
    const { control } = this.#parts;
    do {
      this.#hasSyncEnded = false;
      if (control.stopping) this.#finish();
      else this.#work(control.policy === 'always');
    } while (this.#hasSyncEnded && !control.ended);
    control.keeper.setSyncing(this.#isSyncing);
  }

  /** Whether the next round is due at once. The end of a sync wakes the thread in any case. */
  get hasWork(): boolean {
    const { control } = this.#parts;
    if (control.stopping) return this.#giveUpMs === Infinity;
    // A failing disk is tried again after a while, not at once.
    if (control.error !== 0) return false;
    if (control.syncRequestCount !== this.#syncRequestCount) return true;
    const isAlways = control.policy === 'always';
    if (control.keeper.isLent) return isAlways || this.#isBusy;
    if (!isAlways && !this.#isSyncing && !this.#isWriting && !this.#isSlow) return true;
    return this.#files.some((file) => (file.isBehind || (isAlways && file.isUnsynced)) && !file.isHeldUp(isAlways));
  }

  /** The time after which a round is due in any case. */
  get sleepMs(): number {
    const { control, nowMs } = this.#parts;
    if (control.error !== 0 || control.stopping) return retryIntervalMs;
    return control.policy === 'everysec' ? Math.max(1, Math.ceil(this.#lastSyncMs + syncIntervalMs - nowMs())) : idleMs;
  }

  get #isSyncing(): boolean {
    return this.#files.some((file) => file.isSyncing);
  }

  get #isWriting(): boolean {
    return this.#files.some((file) => file.isWriting);
  }

  get #isSlow(): boolean {
    const { control, writeInBackground } = this.#parts;
    return control.areWritesSlow && !control.stopping && writeInBackground !== undefined;
  }

  /** Whether there is more to do than to write. */
  get #isBusy(): boolean {
    return this.#files.some((file) => file.isSyncing || file.isWriting || file.wantsSync || !file.log.isSwitched);
  }

  /** With `isAlways` all that is written is synced, and stays in the logs until then. */
  #work(isAlways: boolean): void {
    const { keeper } = this.#parts.control;
    if (this.#takeSyncDuty()) for (const file of this.#files) file.askForSync();
    if (keeper.isLent && !isAlways && !this.#isBusy) return;
    this.#take();
    let errno = this.#write(isAlways);
    for (const file of this.#files) if (isAlways || file.wantsSync) this.#beginSync(file);
    if (!isAlways && errno === 0 && !this.#isBusy && !this.#isSlow) errno = this.#lend();
    this.#setError(errno);
  }

  /** Returns true once for each request to sync all files, and once a second under `everysec`. */
  #takeSyncDuty(): boolean {
    const { control: { policy, syncRequestCount }, nowMs } = this.#parts;
    const isDue = syncRequestCount !== this.#syncRequestCount || (policy === 'everysec' && nowMs() - this.#lastSyncMs >= syncIntervalMs);
    if (isDue) this.#lastSyncMs = nowMs();
    this.#syncRequestCount = syncRequestCount;
    return isDue;
  }

  /** Takes the task of writing over, from where the executing threads have come to. */
  #take(): void {
    if (!this.#wasLent) return;
    this.#parts.control.keeper.take();
    for (const file of this.#files) file.follow();
    this.#wasLent = false;
  }

  /** Writes what is published. Returns the last errno, or 0 if no write has failed. */
  #write(retain: boolean, mayBegin = true): number {
    const { logs, onProgress } = this.#parts;
    const before = logs.map((log) => log.consumed);
    const isSlow = mayBegin && this.#isSlow;
    const errno = this.#each((file) => (isSlow ? this.#beginWrite(file, retain) : this.#writeTimed(file, retain)));
    if (logs.some((log, shard) => log.consumed !== before[shard])) onProgress();
    return errno;
  }

  #writeTimed(file: LogFile, retain: boolean): void {
    const { position } = file;
    this.#timer.begin();
    file.write(retain);
    this.#timer.end((file.position - position) | 0);
  }

  #beginWrite(file: LogFile, retain: boolean): void {
    const { control, nowMs, onProgress } = this.#parts;
    const startMs = nowMs();
    file.beginWrite(retain, () => {
      if (isQuickWrite(nowMs() - startMs)) control.setWritesSlow(false);
      if (!retain) onProgress();
      this.#noteSyncEnd();
    });
  }

  /** Hands the task of writing back to the executing threads, once the files hold all that came meanwhile. Returns the last errno. */
  #lend(): number {
    const { keeper } = this.#parts.control;
    keeper.hold();
    const errno = this.#write(false, false) || this.#each((file) => file.lend());
    this.#wasLent = errno === 0;
    if (errno === 0) keeper.lend();
    else keeper.take();
    this.#parts.onProgress();
    return errno;
  }

  #beginSync(file: LogFile): void {
    const { nowMs, onProgress } = this.#parts;
    const startMs = nowMs();
    if (file.syncErrno !== 0 && startMs < this.#retryMs) return;
    file.beginSync(() => {
      if (file.syncErrno !== 0) this.#retryMs = nowMs() + retryIntervalMs;
      if (nowMs() - startMs > slowSyncMs && startMs >= this.#reportedMs) this.#noteSlowSync(nowMs() - startMs);
      onProgress();
      this.#noteSyncEnd();
    });
  }

  readonly #noteSyncEnd = (): void => {
    this.#hasSyncEnded = true;
    this.#parts.control.interrupt();
  };

  /** Syncs that have run side by side count as one. */
  #noteSlowSync(ms: number): void {
    const { control, logger, nowMs } = this.#parts;
    this.#reportedMs = nowMs();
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
    const errno = errnoOfRound || holeErrno || (this.#files.find((file) => file.syncErrno !== 0)?.syncErrno ?? 0);
    control.setHoleError(holeErrno);
    const before = control.error;
    if (errno === before) return;
    control.setError(errno);
    if (errno !== 0) logger.warning(`Error writing to the AOF file: ${errnoText(errno)}`);
    else if (this.#files.some((file) => file.isOn)) logger.notice('AOF write error looks solved, writes are accepted again');
    else if (control.staleError === 0) logger.warning('The AOF files lack the last writes: logging has ended while they could not be written');
    onProgress();
  }

  /** Takes a step of the stop. After the last one all is durable, or the error stands. */
  #finish(): void {
    if (!this.#isClosing && !this.#drain()) return;
    if (!this.#isClosing) for (const file of this.#files) file.markSynced(this.#noteSyncEnd);
    this.#isClosing = true;
    if (this.#isSyncing) return;
    for (const file of this.#files) file.close();
    this.#parts.control.markEnded();
  }

  /** Writes and syncs what is left. Returns whether that is done, or given up. */
  #drain(): boolean {
    const { nowMs, logger } = this.#parts;
    this.#giveUpMs = Math.min(this.#giveUpMs, nowMs() + stopPatienceMs);
    this.#work(true);
    if (this.#isSyncing || this.#isWriting) return false;
    if (!this.#files.some((file) => file.isBehind || file.syncErrno !== 0)) return true;
    if (nowMs() < this.#giveUpMs) return false;
    logger.warning('The AOF files lack the last writes: the disk does not take them');
    return true;
  }
}
