/**
 * Knows how far this node's copy reaches (replication/reach.ts), and has its files say so: snapshots by a field, append-only files by checkpoints
 * (reach-file.ts). The reach follows the stream while the node is a primary in its term or is linked to one, and stands still otherwise.
 *
 * A checkpoint is written for each acknowledgement, once the logs have what it names, and one is synced each second. One that is missing only
 * makes the files claim less, so failures to write are passed over. An acknowledgement waits for the write of its
 * checkpoint, unless the disk is stalled or has failed, or a long command keeps the logs from being written.
 *
 * A replica's main thread writes the checkpoint itself whenever it has just written the logs itself. A primary's must
 * never wait for the disk, since it keeps the leases.
 */
import { ignoreSystemError } from '../../base/durable-file.ts';
import type { LogLengths } from '../../persistence/log-lengths.ts';
import type { History } from '../../replication/history.ts';
import type { Facts } from '../../replication/place.ts';
import { compareReaches, type Election, type Lineage, parseReach, printReach, type Reach } from '../../replication/reach.ts';
import type { Host } from '../host.ts';
import type { DamagedFiles } from '../persistence/damaged-files.ts';
import type { LoadedLogs } from '../persistence/own-logs.ts';
import { logDirectory } from './kept-history.ts';
import { type Checkpoint, ReachFile } from './reach-file.ts';

/** What is needed of the node. */
export type ReachHost = Pick<Host, 'config' | 'disk' | 'logControl' | 'logger' | 'onFault' | 'pool' | 'wire'> & {
  readonly persistence: Host['persistence'] & {
    readonly found?: LoadedLogs | undefined;
    readonly logLengths?: LogLengths | undefined;
    readonly damaged?: DamagedFiles;
  };
};

const factName = 'repl-reach';
/** Nothing wakes this thread when the logs have been written, so it looks. */
const logLookMs = 1;
/** Effects that are not published after so many looks are those of a long command, for which nobody else waits. */
const unpublishedLooksMax = 10;

export class ReachKeeper {
  /** These three are as in `Evidence`. */
  reach: Reach | undefined;
  floor: Reach | undefined;
  isIntact = false;
  /** Whether the append-only files were shorter at the start than they once were. */
  wasCut = false;
  /** Whether the file is being removed. The data must not change meanwhile. */
  isForgetting = false;
  readonly #host: ReachHost;
  readonly #history: History;
  readonly #file: ReachFile;
  /** That of the last primary with which this process has had its data. */
  #lineage: Lineage | undefined;
  #isCounting = false;
  /** The last checkpoint that was written, one that waits for the logs to be written, and one that waits for them to be synced. */
  #written: Checkpoint | undefined;
  #unwritten: Checkpoint | undefined;
  #unsynced: Checkpoint | undefined;
  #synced: Checkpoint | undefined;
  #isSyncing = false;
  /** The looks at the logs since a checkpoint was last written, and whether the next is planned. */
  #lookCount = 0;
  #isLookPlanned = false;
  /** The writes that are under way, oldest first, each with the offset of the checkpoint before it. */
  readonly #writes: { readonly work: Promise<void>; readonly formerOffset: number; waiter?: () => void }[] = [];
  #lastWork: Promise<void> | undefined;
  readonly #onRecorded: () => void;

  /** `onRecorded` is called when `recordedOffset` may have grown. */
  constructor(host: ReachHost, history: History, onRecorded: () => void) {
    this.#onRecorded = onRecorded;
    this.#host = host;
    this.#history = history;
    this.#file = new ReachFile(logDirectory(host.config.values), host.wire);
  }

  /** As in `Evidence`. */
  get isDamaged(): boolean {
    return this.#host.persistence.damaged?.keptIn !== undefined;
  }

  /** Returns the offset up to which writes may be acknowledged. Called after `advance`. */
  recordedOffset(): number {
    const offset = this.#writes[0]?.formerOffset ?? Infinity;
    if (!this.#awaitsLogs()) return offset;
    this.#planLook();
    return Math.min(offset, this.#written?.reach.offset ?? -1);
  }

  /** Whether no checkpoint is being written. */
  get isRecorded(): boolean {
    return this.#writes.length === 0;
  }

  /** Calls `acknowledge` once the checkpoints so far are written, unless a later call has superseded it. */
  whenRecorded(acknowledge: () => void): void {
    const last = this.#writes.at(-1);
    if (last === undefined) acknowledge();
    else last.waiter = acknowledge;
  }

  /** What the node tells its replicas as their primary. */
  get lineage(): Lineage {
    return { ...this.#lineage!, floor: this.floor };
  }

  /** What a snapshot that begins now says of itself. */
  get facts(): Facts {
    this.advance();
    return this.reach === undefined ? {} : { [factName]: printReach(this.reach) };
  }

  /** Finds out how far the data reaches that has been loaded. Called before it changes. */
  async recall(): Promise<void> {
    const { logger, persistence: { dump, found: logs, logLengths } } = this.#host;
    const found = logs && this.#file.recall(logs.extent, logs.checksumBytesBehind);
    this.reach = found?.reach ?? parseReach(dump?.facts[factName] ?? '');
    this.floor = found?.floor;
    this.isIntact = found?.isIntact === true;
    this.wasCut = found?.isIntact === false;
    if (this.wasCut) logger.warning('The append only files are shorter than they once were, so this node may lack writes that it has acknowledged');
    this.wasCut ||= this.isDamaged;
    if (this.reach !== undefined && logLengths !== undefined) this.#write(this.#checkpoint());
    await new Promise<void>((resolve) => this.whenRecorded(resolve));
    // Logs that grow again must not meet the checkpoints that they have lost.
    if (!this.#file.isOpen && logLengths !== undefined && !this.isIntact) await this.#file.remove();
  }

  /** Notes that the data in memory is about to be replaced. */
  drop(): void {
    this.#isCounting = false;
    this.reach = this.floor = this.#lineage = this.#written = this.#unwritten = this.#unsynced = undefined;
  }

  /** Has the files claim nothing either, since they are about to change in a way that no reach tells. */
  async forget(): Promise<void> {
    this.drop();
    if (!this.#host.config.values.appendonly) return;
    this.isForgetting = true;
    await this.#file.remove().catch(ignoreSystemError);
    this.isForgetting = false;
  }

  /** Begins this node's own term. */
  lead({ origin, term, mayLackWrites }: Election): void {
    const former = mayLackWrites || this.#lineage?.start.origin !== origin ? undefined : this.#lineage;
    const start = { origin, term, since: former?.start.since ?? term, offset: this.#history.offset };
    const own = this.reach?.origin === origin ? this.reach : undefined;
    this.follow({ start, base: former === undefined ? own : former.base, floor: own && this.floor });
  }

  /** Notes that the data is that of a primary, up to the present offset. */
  follow(lineage: Lineage | undefined): void {
    this.#host.persistence.damaged?.noteRepaired();
    if (lineage === undefined) return this.reach === undefined ? undefined : void this.forget();
    this.#lineage = lineage;
    this.floor = lineage.floor;
    this.isIntact = this.#isCounting = true;
    return this.advance();
  }

  leave(): void {
    this.advance();
    this.#isCounting = false;
  }

  /** Notes that all of the stream that is counted has been executed. `mayWait`: the caller is a replica. */
  advance(mayWait = false): void {
    const { offset, isExact } = this.#history;
    const start = this.#lineage?.start;
    const hasMoved = this.#isCounting && isExact && (offset !== this.reach?.offset || start!.term !== this.reach.term || start!.origin !== this.reach.origin);
    if (hasMoved) this.reach = { origin: start!.origin, term: start!.term, since: start!.since, offset };
    const { logLengths } = this.#host.persistence;
    if (logLengths === undefined || !(hasMoved || this.#unwritten !== undefined)) return;
    const now = hasMoved ? this.#checkpoint() : this.#unwritten!;
    const waiting = this.#unwritten?.generation === now.generation ? this.#unwritten : now;
    const ready = logLengths.has(now, 'consumed') ? now : logLengths.has(waiting, 'consumed') ? waiting : undefined;
    this.#unwritten = ready === now || now.generation !== logLengths.generation ? undefined : ready === undefined ? waiting : now;
    if (ready !== undefined) this.#write(ready, mayWait);
  }

  /** Syncs a checkpoint, which on a primary becomes the floor as far as it is committed. `commitOffset` is -1 on all others. */
  everySecond(commitOffset: number): void {
    const { persistence: { logLengths }, onFault } = this.#host;
    if (this.#host.disk.isStalled && this.#writes.length > 0) this.#endWrites(this.#writes.length);
    if (logLengths === undefined) return void this.#file.close();
    const isKept = this.#file.isOpen && this.#written?.generation === logLengths.generation;
    if (!isKept) {
      void this.#file.close();
      this.#written = undefined;
      this.#unwritten ??= this.reach && this.#checkpoint();
    }
    this.advance();
    if (!isKept || !this.#file.isOpen || this.#isSyncing) return undefined;
    const ready = [this.#written, this.#unsynced].find((checkpoint) => checkpoint !== undefined && logLengths.has(checkpoint, 'durable'));
    if (ready !== undefined || this.#unsynced?.generation !== logLengths.generation) this.#unsynced = this.#written;
    if (ready !== undefined && (ready.reach !== this.#synced?.reach || !isSame(this.floor, this.#synced.floor))) this.#sync({ ...ready, floor: this.floor }, commitOffset).catch(onFault);
    return undefined;
  }

  async #sync(checkpoint: Checkpoint, commitOffset: number): Promise<void> {
    const { reach } = checkpoint;
    const isOwn = commitOffset >= 0 && reach.term === this.#lineage?.start.term;
    this.#isSyncing = true;
    try {
      if (!await this.#file.sync(checkpoint)) return;
      this.#synced = checkpoint;
      if (isOwn && this.#isCounting && reach.term === this.reach?.term) this.floor = { ...reach, offset: Math.min(reach.offset, commitOffset) };
    } catch (error) {
      if ((error as NodeJS.ErrnoException).errno === undefined) throw error;
    } finally {
      this.#isSyncing = false;
    }
  }

  #awaitsLogs(): boolean {
    const { disk, logControl, persistence: { logLengths } } = this.#host;
    if (this.#unwritten === undefined || logLengths === undefined) return false;
    if (disk.isStalled || logControl.error !== 0) return false;
    return this.#lookCount < unpublishedLooksMax || logLengths.has(this.#unwritten, 'written');
  }

  #planLook(): void {
    if (this.#isLookPlanned) return;
    this.#isLookPlanned = true;
    setTimeout(() => {
      this.#isLookPlanned = false;
      this.#lookCount++;
      this.#onRecorded();
    }, logLookMs);
  }

  #checkpoint(): Checkpoint {
    const { generation, lengths, lostBaseBytes } = this.#host.persistence.logLengths!.now();
    return { generation, lengths, lostBaseBytes, reach: this.reach!, floor: this.floor, isIntact: this.isIntact };
  }

  /** The first checkpoint of a term or a generation is synced at once. If the file cannot be written, that is tried again each second. */
  #write(checkpoint: Checkpoint, mayWait = false): void {
    const former = this.#written;
    const isFirst = former?.generation !== checkpoint.generation || former.reach.term !== checkpoint.reach.term || former.reach.origin !== checkpoint.reach.origin;
    this.#written = checkpoint;
    this.#lookCount = 0;
    if (!isFirst && !this.#file.isOpen) return;
    if (mayWait && this.#takeOwnWrites() && !isFirst && this.#isDiskQuick() && this.#file.writeNow(checkpoint)) return;
    const work = isFirst ? this.#file.rewrite(checkpoint) : this.#file.write(checkpoint);
    if (work === this.#lastWork) return;
    this.#lastWork = work;
    const { disk } = this.#host;
    if (!disk.isStalled) this.#writes.push({ work, formerOffset: isFirst ? -1 : former.reach.offset });
    void disk.track(work).catch(ignoreSystemError)
      .then(() => this.#endWrites(this.#writes.findIndex((write) => write.work === work) + 1));
  }

  /** Returns whether this thread has written a log's file since the last call. */
  #takeOwnWrites(): boolean {
    let hasWritten = false;
    for (const log of this.#host.pool.effectLogs) {
      hasWritten ||= log.hasWrittenFile;
      log.hasWrittenFile = false;
    }
    return hasWritten;
  }

  /** Whether nothing is known to hold a write up. */
  #isDiskQuick(): boolean {
    return this.isRecorded && !this.#isSyncing && this.#host.logControl.keeper.isLent;
  }

  #endWrites(count: number): void {
    for (const { waiter } of this.#writes.splice(0, count)) waiter?.();
    this.#onRecorded();
  }
}

function isSame(one: Reach | undefined, other: Reach | undefined): boolean {
  return one === undefined || other === undefined ? one === other : compareReaches(one, other) === 0;
}
