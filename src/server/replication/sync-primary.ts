/**
 * A primary's side of synchronous replication, for one term. At each tick it sends its replicas a note, between two commands of the stream and
 * not counted in it. The answer renews the lease, and shows that the replica has executed all before the note.
 *
 *   to the replica:   REPLCONF COMMIT offset LEASE milliseconds sent-at [lineage]
 *   to the primary:   REPLCONF LEASE sent-at COPY id DISK ok|slow    it stands for no election for so many milliseconds
 *                     REPLCONF AWAIT-COMMIT offset                   it wants a note as soon as this offset is committed
 *                     REPLCONF ACK 0 BUSY yes                        it receives a large command, or waits for its disk
 *
 * A note may queue behind much data. So a replica is alive as long as it makes any progress, and a late answer still
 * counts for the replies of its time (round-keeper.ts).
 */
import { encodeRequest } from '../../protocol/encode-request.ts';
import { InSync, nameInCopyId, timeoutTicks } from '../../replication/in-sync.ts';
import { type Field, Laggards, slowShare } from '../../replication/laggards.ts';
import { type Election, type Lineage, printLineage } from '../../replication/reach.ts';
import type { Host } from '../host.ts';
import { slowTimeouts } from '../persistence/disk-monitor.ts';
import type { Feed } from './feed.ts';
import type { Replica } from './replica.ts';
import { ReplicaTimer } from './replica-timer.ts';
import { SyncedOffset } from './synced-offset.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'clock' | 'config' | 'disk' | 'logger' | 'observer' | 'pool' | 'onFault'>;

/** What the primary is given by those who have elected it. */
export interface Term {
  readonly election: Election;
  /** The copy ids of the replicas that are stored as in sync. */
  readonly inSync: readonly string[];
  readonly timeoutMs: number;
  /** Returns how many replicas stay in sync however slow they are, if that is more than one. */
  keptCount?(): number;
  /** Has a majority store that these replicas are in sync, and no others. Resolves with false if the term is over. One call is made at a time. */
  store(inSync: readonly string[]): Promise<boolean>;
}

export interface PrimaryHooks {
  /** Called when more may be committed than before. */
  readonly onProgress: () => void;
  /** Called when `inSyncCount` has changed, before anything is committed without a replica that has left. */
  readonly onCount: () => void;
  readonly lineage: () => Lineage;
}

/** The share of a lease that the primary relies on. The rest is for clocks that run at different rates. */
const leaseShare = 0.9;
/** A replica may be silent for so many of the primary's own waits for its disk, beyond the timeout. */
const diskWaitsMax = 3;

export class SyncPrimary {
  readonly #host: Surroundings;
  readonly #feed: Feed;
  readonly #term: Term;
  readonly #hooks: PrimaryHooks;
  readonly #inSync: InSync;
  readonly #laggards: Laggards;
  readonly #synced: SyncedOffset;
  readonly #replicaTimer: ReplicaTimer;
  readonly #timer: NodeJS.Timeout;
  #stored: readonly string[];
  #isStoring = false;
  #isOver = false;

  constructor(host: Surroundings, feed: Feed, term: Term, hooks: PrimaryHooks) {
    this.#host = host;
    this.#feed = feed;
    this.#term = term;
    this.#hooks = hooks;
    this.#inSync = new InSync(term.inSync);
    this.#laggards = new Laggards(term.timeoutMs);
    this.#stored = term.inSync;
    this.#synced = new SyncedOffset(host.pool.effectLogs);
    this.#replicaTimer = new ReplicaTimer(host);
    this.#timer = setInterval(() => this.#tick(), term.timeoutMs / timeoutTicks).unref();
  }

  end(): void {
    this.#isOver = true;
    clearInterval(this.#timer);
  }

  get inSyncCount(): number {
    return this.#stored.length;
  }

  get lineage(): string {
    return printLineage(this.#hooks.lineage());
  }

  /** The offset up to which all in-sync replicas have the stream. */
  get replicatedOffset(): number {
    return this.#inSync.commitOffset;
  }

  /** The uptime until which nobody else can be elected. */
  get leaseUntilMs(): number {
    return this.#inSync.leaseUntilMs;
  }

  /** Replies that depend on the stream up to this offset may leave, if they were made under the lease. */
  get commitOffset(): number {
    return this.#host.config.values['sync-replication'] === 'no' ? Infinity : this.#inSync.commitOffset;
  }

  /** Whether replies wait for a replica. */
  awaits({ copyId }: Replica): boolean {
    return this.#host.config.values['sync-replication'] !== 'no' && this.#inSync.has(copyId);
  }

  /** A replica that takes so long to answer is called slow. */
  get slowMs(): number {
    return slowShare * this.#term.timeoutMs;
  }

  /** Returns how long a replica takes to answer; 0 if that is not known. */
  delayMsOf(name: string): number {
    const replica = this.#replicas().find(({ syncName, copyId }) => syncName === name && copyId !== '');
    return replica === undefined ? 0 : this.#delayMs(replica);
  }

  /** Returns the bytes that each replica has not acknowledged, by its name. */
  lags(): Record<string, number> {
    const { offset } = this.#feed.history;
    return Object.fromEntries(this.#replicas().map(({ syncName, acknowledged }) => [syncName, Math.max(0, offset - acknowledged)]));
  }

  /** Whether a replica is connected, even if it still waits for its data. */
  isConnected(name: string): boolean {
    return [...this.#feed.replicas].some(({ syncName }) => syncName === name);
  }

  /**
   * Whether a replica has just said that its disk is not slow. One that waits for its disk says nothing. If it
   * `mayBeSilent`, its last word counts, and the word "slow" only for as long as the replica itself would keep it.
   */
  hasFastDisk(name: string, mayBeSilent = false): boolean {
    const replica = this.#replicas().find(({ syncName }) => syncName === name);
    if (replica === undefined) return false;
    const silentMs = this.#host.clock.uptimeMs() - replica.leasedAtMs;
    if (!mayBeSilent) return !replica.hasSlowDisk && silentMs < this.#term.timeoutMs;
    return !replica.hasSlowDisk || silentMs > slowTimeouts * this.#host.config.values['disk-timeout'];
  }

  /** Sends a note to a replica that has begun to get the stream. */
  greet(replica: Replica): void {
    if (replica.syncName === '') return;
    this.noteProgress(replica);
    this.#sendNote(replica);
  }

  noteProgress({ syncName }: Replica): void {
    this.#inSync.noteProgress(syncName);
  }

  /** Stops counting on a replica whose link has ended, or that needs all data again. */
  giveUp(replica: Replica): void {
    if (replica.syncName === '') return;
    replica.copyId = '';
    this.#inSync.giveUp(replica.syncName);
    this.#store();
  }

  takeLease(replica: Replica, sentAtMs: number, copyId: string): void {
    const { timeoutMs } = this.#term;
    const ageMs = this.#host.clock.uptimeMs() - sentAtMs;
    if (!replica.isOnline || nameInCopyId(copyId) !== replica.syncName || !(ageMs >= 0)) return;
    replica.copyId = copyId;
    replica.leasedAtMs = sentAtMs;
    replica.answerTime.noteAnswered(ageMs);
    this.#inSync.giveUp(replica.syncName, replica.isSyncEligible ? copyId : '');
    if (!this.#inSync.has(copyId) && this.#mayJoin(replica)) this.#inSync.join(copyId, this.#feed.history.offset);
    this.#inSync.renewLease(copyId, sentAtMs + timeoutMs * leaseShare);
    this.#store();
    this.acknowledge(replica, true);
  }

  /** Notes that replies wait for the stream so far. */
  noteAwaited(): void {
    const { replicas, history } = this.#feed;
    for (const replica of replicas) if (this.#stored.includes(replica.copyId)) this.#replicaTimer.noteAwaited(replica, history.offset);
  }

  acknowledge(replica: Replica, hasNewLease = false): void {
    const committed = this.#inSync.commitOffset;
    this.#replicaTimer.noteAcknowledged(replica);
    if (this.#inSync.acknowledge(replica.copyId, replica.acknowledged)) this.#store();
    if (hasNewLease || this.#inSync.commitOffset !== committed) this.#hooks.onProgress();
    this.tellCommit();
  }

  /** Sends a note to replicas whose clients wait for what is committed by now. */
  tellCommit(): void {
    for (const replica of this.#feed.replicas) if (replica.awaitedCommit !== Infinity && replica.awaitedCommit <= this.#toldOffset()) this.#sendNote(replica);
  }

  /** The offset up to which replicas may show data. Under `appendfsync always` this node may be elected again with what its disk has. */
  #toldOffset(): number {
    const { appendonly, appendfsync } = this.#host.config.values;
    const { offset } = this.#feed.history;
    return Math.min(this.commitOffset, appendonly && appendfsync === 'always' ? this.#synced.at(offset) : offset);
  }

  #replicas(): Replica[] {
    return [...this.#feed.replicas].filter(({ syncName, isOnline }) => syncName !== '' && isOnline);
  }

  /** A replica has caught up if it answers soon, or if it comes no closer, as behind a long link. */
  #mayJoin(replica: Replica): boolean {
    const { noteMs, isFalling } = replica.answerTime;
    const hasCaughtUp = noteMs < this.#term.timeoutMs * (isFalling ? slowShare : 1);
    if (!replica.isSyncEligible || !hasCaughtUp) return false;
    return this.#laggards.admits(replica.syncName, this.#delayMs(replica), this.#field());
  }

  /** The time since its last answer counts too, so that a replica which has died is not taken for a quick one. */
  #delayMs({ answerTime, leasedAtMs }: Replica): number {
    const nowMs = this.#host.clock.uptimeMs();
    return Math.max(answerTime.delayMs(nowMs), nowMs - leasedAtMs - this.#term.timeoutMs / timeoutTicks);
  }

  #field(): Field {
    const staying = this.#replicas().filter(({ copyId }) => this.#stored.includes(copyId) && this.#inSync.has(copyId));
    return {
      delaysMs: new Map(staying.map((replica) => [replica.syncName, this.#delayMs(replica)])),
      keptCount: Math.max(1, this.#host.config.values['min-sync-replicas'], this.#term.keptCount?.() ?? 0),
    };
  }

  #dropLaggards(): void {
    const field = this.#field();
    // Bug switch slow-replica-sets-the-pace: skip.
    for (const name of this.#laggards.tick(field)) {
      const ms = Math.round(field.delaysMs.get(name)!);
      this.#host.logger.warning(`The replica ${name} takes ${ms} ms to answer, so writes go on with the quicker ones`);
      this.#inSync.giveUp(name);
    }
  }

  /** Replicas get more time while this node's own disk is slow. To store a list without them would block it, and cost it its role. */
  #tick(): void {
    const [{ writeWaitMs, recentWriteWaitMs }, { timeoutMs }] = [this.#host.disk, this.#term];
    if (writeWaitMs < timeoutMs / 2) this.#inSync.tick((diskWaitsMax * recentWriteWaitMs * timeoutTicks) / timeoutMs);
    if (writeWaitMs < timeoutMs / 2) this.#dropLaggards();
    this.#store();
    for (const replica of this.#replicas()) {
      replica.answerTime.tick(this.#host.clock.uptimeMs(), this.#feed.history.offset, replica.acknowledged);
      this.#sendNote(replica);
    }
  }

  #sendNote(replica: Replica): void {
    if (replica.note !== undefined) return;
    replica.awaitedCommit = Infinity;
    const sentAtMs = Math.floor(this.#host.clock.uptimeMs());
    const lineage = replica.knowsLineage ? [this.lineage] : [];
    const bytes = encodeRequest('REPLCONF', 'COMMIT', String(this.#toldOffset()), 'LEASE', String(this.#term.timeoutMs), String(sentAtMs), ...lineage);
    replica.note = { position: this.#feed.history.offset, bytes };
    this.#feed.pump();
  }

  /** Has the list stored if it has changed. */
  #store(): void {
    if (this.#isStoring || this.#isOver) return;
    const { list, leaving } = this.#inSync;
    if (leaving.length === 0 && list.length === this.#stored.length) return;
    this.#isStoring = true;
    this.#storeList(list, leaving).catch(this.#host.onFault);
  }

  async #storeList(list: readonly string[], left: readonly string[]): Promise<void> {
    if (!await this.#term.store(list) || this.#isOver) return;
    const { logger } = this.#host;
    for (const copyId of this.#stored) if (!list.includes(copyId)) logger.warning(`The replica ${nameInCopyId(copyId)} is no longer in sync`);
    for (const copyId of list) if (!this.#stored.includes(copyId)) logger.notice(`The replica ${nameInCopyId(copyId)} is in sync`);
    this.#stored = list;
    this.#hooks.onCount();
    this.#inSync.forget(left);
    this.#isStoring = false;
    this.#store();
    this.#hooks.onProgress();
  }
}
