/** Looks after a term while it lasts: has segments and snapshots uploaded when they are due, deletes what is too old, and notices a successor. */
import type { Catalog } from '../../archive/catalog.ts';
import { type SnapshotHeader, timeText } from '../../archive/objects.ts';
import { deleteBefore, deleteEndedLines, oldestNeeded } from '../../archive/retention.ts';
import { parseDuration } from '../../config/archive-url.ts';
import type { Host } from '../host.ts';
import { SnapshotError } from '../persistence/snapshots.ts';
import type { Claimed } from './term-claim.ts';
import type { Uploader } from './uploader.ts';

/** What is needed of the node. */
export type KeeperHost = Pick<Host, 'clock' | 'cluster' | 'config' | 'logger'>;

/** A snapshot is also taken when the stream since the last is this many times as long, and at least so many bytes. That bounds the time of a restore. */
const [streamShareMax, streamBytesMin] = [4, 2 ** 30];
/** The terms are listed before an upload once so many intervals have passed. */
const intervalsPerLook = 3;
const pruneEveryMsMax = 3_600_000;
const snapshotPauseMsMax = 60_000;

export class TermKeeper {
  readonly uploader: Uploader;
  /** The last snapshot from which this term can be restored. */
  snapshot: { readonly offset: number; readonly atMs: number; readonly bytes: number } | undefined;
  /** Why the last snapshot has failed; '' if it has not. */
  snapshotFailure = '';
  readonly #host: KeeperHost;
  readonly #catalog: Catalog;
  readonly #line: string;
  #lookedAtMs = -Infinity;
  #isSnapshotting = false;
  #snapshotAtMs = 0;
  #snapshotPauseMs = 0;
  #pruneAtMs = 0;
  #prunedTo = '';

  private constructor(host: KeeperHost, catalog: Catalog, uploader: Uploader, line: string) {
    this.#host = host;
    this.#catalog = catalog;
    this.uploader = uploader;
    this.#line = line;
  }

  static async open(host: KeeperHost, catalog: Catalog, uploader: Uploader, { line, tip, header }: Claimed): Promise<TermKeeper> {
    const keeper = new TermKeeper(host, catalog, uploader, line.name);
    if (header.base === undefined) return keeper;
    const snapshot = line.snapshotOf(tip!);
    uploader.changedTo = tip!.offset;
    // Where the manifest cannot be read, a new snapshot is the remedy.
    keeper.snapshot = await catalog.vault.get<SnapshotHeader>(snapshot.name).then(({ header: { bytes } }) => ({ ...snapshot, bytes }), () => undefined);
    return keeper;
  }

  /** Does what is due, and ends the term if it is not the last one any more. Resolves with whether a segment was uploaded. */
  async step(flushTo: number, mayBegin: boolean): Promise<boolean> {
    const { clock, config: { values }, logger } = this.#host;
    const { uploader } = this;
    if (mayBegin && this.#isSnapshotDue()) void this.#takeSnapshot();
    if (mayBegin && uploader.isGrounded && clock.uptimeMs() >= this.#pruneAtMs) void this.#prune();
    if (!uploader.isDue(flushTo)) return false;
    if (clock.uptimeMs() - this.#lookedAtMs >= intervalsPerLook * values['archive-interval'] * 1000) {
      const ids = await this.#catalog.termIds(this.#line);
      this.#lookedAtMs = clock.uptimeMs();
      if (!ids.includes(uploader.term)) logger.warning('The objects of this server are gone from the archive');
      if (ids.at(-1) !== uploader.term) uploader.end();
    }
    return await uploader.uploadSegment();
  }

  #isSnapshotDue(): boolean {
    const { clock, config: { values } } = this.#host;
    const { snapshot, uploader: { changedTo } } = this;
    if (this.#isSnapshotting || clock.uptimeMs() < this.#snapshotAtMs) return false;
    if (snapshot === undefined) return true;
    const isOld = clock.now() - snapshot.atMs >= parseDuration(values['archive-snapshot-interval'])!;
    return changedTo - snapshot.offset > (isOld ? 0 : Math.max(streamBytesMin, streamShareMax * snapshot.bytes));
  }

  async #takeSnapshot(): Promise<void> {
    const { clock, logger } = this.#host;
    this.#isSnapshotting = true;
    try {
      const snapshot = await this.uploader.uploadSnapshot();
      if (snapshot === undefined) return;
      logger.notice(`The archive has a snapshot of ${timeText(snapshot.atMs)}`);
      [this.snapshot, this.snapshotFailure, this.#snapshotPauseMs] = [snapshot, '', 0];
    } catch (error) {
      // FLUSHALL gives a snapshot up, and the next one is small.
      this.#snapshotPauseMs = Math.min(snapshotPauseMsMax, 2 * this.#snapshotPauseMs || (error instanceof SnapshotError ? 100 : 1000));
      this.#snapshotAtMs = clock.uptimeMs() + this.#snapshotPauseMs;
      if (!this.uploader.isOver && this.#snapshotPauseMs >= 1000) this.snapshotFailure = (error as Error).message;
    } finally {
      this.#isSnapshotting = false;
    }
  }

  async #prune(): Promise<void> {
    const { clock, cluster, config: { values }, logger } = this.#host;
    const retentionMs = parseDuration(values['archive-retention'])!;
    this.#pruneAtMs = Infinity;
    try {
      const line = await this.#catalog.line(this.#line);
      const oldest = oldestNeeded(line, clock.now() - retentionMs);
      if (oldest === undefined || line.terms.at(-1)?.id !== this.uploader.term) return;
      const count = oldest.name === this.#prunedTo ? 0 : await deleteBefore(this.#catalog.vault, this.#line, oldest);
      if (count > 0) logger.notice(`Deleted ${count} objects of the archive from before ${timeText(oldest.atMs)}`);
      this.#prunedTo = oldest.name;
      // In a cluster, one primary sees to the lines that nobody has.
      if (cluster !== undefined && cluster.state.owners.at(0) !== cluster.state.myId) return;
      const liveNames = [this.#line, ...Array.from(cluster?.state.nodes.values() ?? [], ({ shardId }) => shardId)];
      for (const name of await deleteEndedLines(this.#catalog, liveNames, clock.now() - retentionMs)) logger.notice(`Deleted the objects of ${name} in the archive, whose slots others have`);
    } catch (error) {
      logger.warning(`Can't delete old objects of the archive: ${(error as Error).message}`);
    } finally {
      this.#pruneAtMs = clock.uptimeMs() + Math.min(pruneEveryMsMax, retentionMs / 4);
    }
  }
}
