/** Looks after a term while it lasts: has segments and snapshots uploaded when they are due, replaces what is lost, and deletes what is too old. */
import { findLoss, type Loss, renewTerms } from '../../archive/audit.ts';
import { type SnapshotHeader, timeText } from '../../archive/objects.ts';
import { deleteBefore, deleteEndedLines, oldestNeeded } from '../../archive/retention.ts';
import { parseDuration } from '../../config/archive-url.ts';
import { HeartbeatWriter, type TermParts } from './heartbeat-writer.ts';
import type { UploadedSnapshot, Uploader } from './uploader.ts';

/** A snapshot is also taken when the stream since the last is this many times as long, and at least so many bytes. That bounds the time of a restore. */
const [streamShareMax, streamBytesMin] = [4, 2 ** 30];
const intervalsPerAudit = 120;
/** Nothing is deleted until the time has been continuous for so long. A directory on this host shares its clock, and cannot check it. */
const steadyMsMin = 600_000;
const pruneEveryMsMax = 3_600_000;
const snapshotPauseMsMax = 60_000;

export class TermKeeper {
  readonly uploader: Uploader;
  readonly heartbeats: HeartbeatWriter;
  /** The last snapshot from which this term can be restored. */
  snapshot: UploadedSnapshot | undefined;
  readonly #host: TermParts['host'];
  readonly #catalog: TermParts['catalog'];
  readonly #time: TermParts['time'];
  readonly #line: string;
  #snapshotFailure = '';
  /** What the latest moment lacks until there is a new snapshot. */
  #loss: Loss | undefined;
  #auditAtMs = 0;
  #isSnapshotting = false;
  #snapshotAtMs = 0;
  #snapshotPauseMs = 0;
  #pruneAtMs = 0;
  #prunedTo = '';

  private constructor(parts: TermParts) {
    this.#host = parts.host;
    this.#catalog = parts.catalog;
    this.#time = parts.time;
    this.uploader = parts.uploader;
    this.#line = parts.claimed.line.name;
    this.heartbeats = new HeartbeatWriter(parts);
  }

  static async open(parts: TermParts): Promise<TermKeeper> {
    const { catalog, uploader, claimed: { line, tip, header } } = parts;
    const keeper = new TermKeeper(parts);
    if (header.base === undefined) return keeper;
    const snapshot = line.snapshotOf(tip!);
    uploader.changedTo = tip!.offset;
    // Where the manifest cannot be read, a new snapshot is the remedy.
    keeper.snapshot = await catalog.vault.get<SnapshotHeader>(snapshot.name).then(({ header: { bytes } }) => ({ ...snapshot, bytes }), () => undefined);
    return keeper;
  }

  /** What is wrong beside the upload of segments; '' if nothing is. */
  get failure(): string {
    return this.#snapshotFailure || this.heartbeats.failure || this.#loss?.reason || '';
  }

  /** Does what is due. Resolves with whether a segment was uploaded. */
  async step(flushTo: number, mayBegin: boolean): Promise<boolean> {
    const { uploader, snapshot, heartbeats } = this;
    if (!heartbeats.hasBegun) return false;
    heartbeats.noteOffset();
    if (mayBegin && this.#isSnapshotDue()) void this.#takeSnapshot();
    if (mayBegin && snapshot !== undefined && !this.#isSnapshotting && this.#host.clock.uptimeMs() >= this.#auditAtMs) void this.#audit(snapshot);
    if (mayBegin && uploader.isGrounded && this.#isPruneDue()) void this.#prune();
    return uploader.isDue(flushTo) && await uploader.uploadSegment();
  }

  get #retentionMs(): number {
    return parseDuration(this.#host.config.values['archive-retention'])!;
  }

  #isSnapshotDue(): boolean {
    const { clock, config: { values } } = this.#host;
    const { snapshot, uploader: { changedTo } } = this;
    if (this.#isSnapshotting || clock.uptimeMs() < this.#snapshotAtMs) return false;
    if (snapshot === undefined || this.#loss !== undefined) return true;
    const ageMs = this.#time.now() - snapshot.atMs;
    const isOld = ageMs >= parseDuration(values['archive-snapshot-interval'])!;
    // The snapshot of an idle server must not grow so old that a lifecycle rule of the bucket deletes it.
    if (isOld && ageMs >= this.#retentionMs) return true;
    return changedTo - snapshot.offset > (isOld ? 0 : Math.max(streamBytesMin, streamShareMax * snapshot.bytes));
  }

  async #takeSnapshot(): Promise<void> {
    const { clock, logger } = this.#host;
    const broken = this.#loss?.snapshot;
    this.#isSnapshotting = true;
    try {
      const snapshot = await this.uploader.uploadSnapshot();
      if (snapshot === undefined) return;
      logger.notice(`The archive has a snapshot of ${timeText(snapshot.atMs)}`);
      // Without its manifest, the moments of a broken snapshot come from the one before it, if there is one.
      if (broken !== undefined) await this.#catalog.vault.remove(broken).catch(() => undefined);
      [this.snapshot, this.#snapshotFailure, this.#snapshotPauseMs, this.#loss] = [snapshot, '', 0, undefined];
    } catch (error) {
      this.#snapshotPauseMs = Math.min(snapshotPauseMsMax, 2 * this.#snapshotPauseMs || 1000);
      this.#snapshotAtMs = clock.uptimeMs() + this.#snapshotPauseMs;
      if (!this.uploader.isOver) this.#snapshotFailure = (error as Error).message;
    } finally {
      this.#isSnapshotting = false;
    }
  }

  async #audit(snapshot: UploadedSnapshot): Promise<void> {
    const { clock, config: { values }, logger } = this.#host;
    this.#auditAtMs = Infinity;
    try {
      const line = await this.#catalog.line(this.#line);
      const loss = line.terms.at(-1)?.id === this.uploader.term ? await findLoss(this.#catalog.vault, line, snapshot.name) : undefined;
      if (loss === undefined || snapshot !== this.snapshot || this.#isSnapshotting) return;
      logger.warning(`The archive gets a new snapshot, since ${loss.reason}`);
      this.#loss = loss;
    } catch (error) {
      logger.warning(`Can't check the objects of the archive: ${(error as Error).message}`);
    } finally {
      const snapshotIntervalMs = parseDuration(values['archive-snapshot-interval'])!;
      this.#auditAtMs = clock.uptimeMs() + Math.min(intervalsPerAudit * values['archive-interval'] * 1000, snapshotIntervalMs, this.#retentionMs / 4);
    }
  }

  #isPruneDue(): boolean {
    const uptimeMs = this.#host.clock.uptimeMs();
    if (uptimeMs < this.#pruneAtMs || this.#loss !== undefined) return false;
    return uptimeMs - this.#time.steadySinceMs >= Math.min(steadyMsMin, this.#retentionMs / 4);
  }

  async #prune(): Promise<void> {
    const { clock, cluster, logger } = this.#host;
    const retentionMs = this.#retentionMs;
    // A moment has to be too old by the host's clock and by the bucket's.
    const sinceMs = Math.min(clock.now(), this.#time.now()) - retentionMs;
    this.#pruneAtMs = Infinity;
    try {
      const line = await this.#catalog.line(this.#line);
      const oldest = oldestNeeded(line, sinceMs);
      if (oldest === undefined || line.terms.at(-1)?.id !== this.uploader.term) return;
      const count = oldest.name === this.#prunedTo ? 0 : await deleteBefore(this.#catalog.vault, this.#line, oldest);
      if (count > 0) logger.notice(`Deleted ${count} objects of the archive from before ${timeText(oldest.atMs)}`);
      this.#prunedTo = oldest.name;
      await renewTerms(this.#catalog, this.#line, sinceMs);
      // In a cluster, one primary sees to the lines that nobody has.
      if (cluster !== undefined && cluster.state.owners.at(0) !== cluster.state.myId) return;
      const liveNames = [this.#line, ...Array.from(cluster?.state.nodes.values() ?? [], ({ shardId }) => shardId)];
      for (const name of await deleteEndedLines(this.#catalog, liveNames, sinceMs)) logger.notice(`Deleted the objects of ${name} in the archive, whose slots others have`);
    } catch (error) {
      logger.warning(`Can't delete old objects of the archive: ${(error as Error).message}`);
    } finally {
      this.#pruneAtMs = clock.uptimeMs() + Math.min(pruneEveryMsMax, retentionMs / 4);
    }
  }
}
