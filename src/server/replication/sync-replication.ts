/**
 * Synchronous replication, as those use it who elect primaries: a group, or a cluster. Clients are given data only by a primary in its term
 * (sync-primary.ts) or by a replica that is linked to one (sync-replica.ts), and only what is committed (round-keeper.ts).
 *
 *   turnOn        once the data is loaded
 *   beginTerm     after Replication's `lead`. Any change of role ends the term, and closes the clients whose replies are still owed
 *   copy.id       what has to be listed as in sync for this node to be elected
 *   evidence      what counts instead once no listed copy is left
 *   replica.promisedUntilMs    before which it must not stand. After a start it has to wait a timeout, since it has forgotten its promise
 */
import { assert } from '../../base/assert.ts';
import { processLimitBytes } from '../../base/host-limits.ts';
import type { ClientFilter } from '../../commands/call/doors.ts';
import * as errors from '../../protocol/replication-errors.ts';
import type { Evidence } from '../../replication/reach.ts';
import { restartBacklogBytes } from '../../replication/sync-memory.ts';
import { tellDoors } from '../doors/door-node.ts';
import type { Host } from '../host.ts';
import { Copy } from './copy.ts';
import { holdsReplies } from './failing-disk.ts';
import type { Feed } from './feed.ts';
import { GroupCommit } from './group-commit.ts';
import { type ReachHost, ReachKeeper } from './reach-keeper.ts';
import { type FindEnd, RoundKeeper } from './round-keeper.ts';
import { SyncPrimary, type Term } from './sync-primary.ts';
import { SyncReplica } from './sync-replica.ts';
import { WriteBrake } from './write-brake.ts';

/** What is needed of the node. */
export type SyncHost = ReachHost & Pick<Host, 'observer' | 'stuckShards'> &
  Pick<Host, 'clock' | 'config' | 'disk' | 'door' | 'doors' | 'logControl' | 'logger' | 'noteDefect' | 'onFault' | 'order' | 'persistence' | 'pool'>;

export interface SyncParts {
  readonly feed: Feed;
  /** Finds the end of this node's own stream. */
  readonly findEnd: FindEnd;
  /** Called when `refusal` or `lacksReplicas` may have changed. */
  readonly tellDoor: () => void;
}

const ordinaryClients: ClientFilter = {
  ids: undefined, skipsMe: undefined, tests: ['primary', 'replica'].map((value) => ({ name: 'type', value, excludes: true })),
};

export function closeOrdinaryClients(host: Pick<Host, 'doors' | 'noteDefect'>): void {
  tellDoors(host, 'killClients', ordinaryClients, -1);
}

export class SyncReplication {
  isOn = false;
  readonly copy: Copy;
  readonly reach: ReachKeeper;
  readonly replica: SyncReplica;
  readonly groupCommit: GroupCommit;
  /** Undefined outside a term. */
  primary: SyncPrimary | undefined;
  readonly #host: SyncHost;
  readonly #parts: SyncParts;
  readonly #rounds: RoundKeeper;
  readonly #brake: WriteBrake;
  readonly #findReplicaEnd: FindEnd = (found) => found(this.replica.isLinked ? this.replica.executedOffset : 0);
  #trouble = errors.noPrimary;
  #lackedReplicas = false;
  /** Whether the node has left the role of primary, and its files have yet to take the last writes of its clients. */
  #hasFormerClients = false;
  /** The number of changes of role. */
  #changeCount = 0;

  constructor(host: SyncHost, parts: SyncParts) {
    this.#host = host;
    this.#parts = parts;
    this.#rounds = new RoundKeeper(host);
    this.groupCommit = new GroupCommit(host, this.#rounds);
    this.#brake = new WriteBrake(host, parts.feed);
    parts.feed.isAwaited = (replica) => this.primary?.awaits(replica) === true;
    this.copy = new Copy(host.config, host.logControl);
    this.reach = new ReachKeeper(host, parts.feed.history, () => this.primary && this.#onProgress());
    this.replica = new SyncReplica(host, this.copy, this.reach, {
      onProgress: () => this.pump(),
      onLink: () => (this.replica.isLinked ? parts.tellDoor() : this.#withdraw()),
    });
    host.config.onChange(['min-sync-replicas'], () => this.#count());
  }

  /** Called once the data is loaded. `name` is the node's among those who elect; '' where replication is asynchronous. */
  async begin(name: string): Promise<void> {
    await (name === '' ? this.reach.forget() : this.reach.recall());
    await this.copy.begin(name !== '', this.reach.wasCut, this.#host.persistence.dump?.facts);
    if (name !== '') this.turnOn(name);
  }

  /** Makes replication synchronous. */
  turnOn(name: string): void {
    this.copy.setName(name);
    this.isOn = true;
    this.#sizeBacklog();
    this.#host.pool.control.rounds.turnOn();
    this.#parts.tellDoor();
  }

  get evidence(): Evidence {
    const { reach, floor, isIntact, isDamaged } = this.reach;
    return { reach, floor, isIntact, isDamaged, syncedCopyId: this.copy.syncedId, savedCopyId: this.copy.savedId };
  }

  everySecond(): void {
    this.#closeFormerClients();
    if (!this.isOn) return;
    this.reach.everySecond(this.primary?.replicatedOffset ?? -1);
    this.#sizeBacklog();
  }

  #sizeBacklog(): void {
    const { config: { values }, pool } = this.#host;
    const limitBytes = processLimitBytes(values['maxmemory-process']);
    this.#parts.feed.usualBacklogBytes = restartBacklogBytes(pool.usedBytes, values.maxmemory, limitBytes);
  }

  /** The error for commands about data; '' while they are served. */
  get refusal(): string {
    return !this.isOn || this.primary !== undefined || this.replica.isLinked ? '' : this.#trouble;
  }

  /** Sets the text of `refusal`. */
  set trouble(text: string) {
    this.#trouble = text;
    this.#parts.tellDoor();
  }

  /** Whether writes are refused because of min-sync-replicas. */
  get lacksReplicas(): boolean {
    return this.primary !== undefined && this.primary.inSyncCount < this.#host.config.values['min-sync-replicas'];
  }

  /** Begins to serve as the primary. Resolves with false if the role has changed meanwhile. */
  async beginTerm(term: Term): Promise<boolean> {
    const count = this.#changeCount;
    await this.#rounds.settled;
    if (count !== this.#changeCount) return false;
    assert(this.primary === undefined && !this.replica.isFollowing, 'a term begins only when the former role has ended');
    this.copy.isFromLog = false;
    this.copy.keep();
    this.reach.lead(term.election);
    this.primary = new SyncPrimary(this.#host, this.#parts.feed, term, { onProgress: () => this.#onProgress(), onCount: () => this.#count(), lineage: () => this.reach.lineage });
    this.#lackedReplicas = this.lacksReplicas;
    this.#parts.tellDoor();
    return true;
  }

  /** Gives no client data any more, and renews no lease. */
  leaveRole(): void {
    this.#changeCount++;
    this.replica.isFollowing = false;
    this.replica.endLink();
    if (this.primary === undefined) return;
    // Committed writes that only wait for their checkpoint are answered.
    this.#rounds.release(this.primary.commitOffset, this.primary.leaseUntilMs);
    this.reach.leave();
    this.primary.end();
    this.primary = undefined;
    this.#brake.look();
    this.#withdraw();
    this.#hasFormerClients = true;
    this.#closeFormerClients();
  }

  /** Whether this node's next `pump` closes a round as the primary, unless writes gather. */
  get isRoundDue(): boolean {
    return this.primary !== undefined && this.#host.pool.control.rounds.isWanted;
  }

  /** Closes the open round, and releases what is committed. */
  pump(): void {
    if (!this.isOn) return;
    this.copy.forgetAfterFailure(this.#wakeReaders);
    const { primary, replica } = this;
    const rounds = this.#rounds;
    this.#host.pool.control.rounds.setLease(primary?.leaseUntilMs ?? (replica.isLinked ? Infinity : 0));
    if (!this.groupCommit.isGathering) rounds.close(primary === undefined ? this.#findReplicaEnd : this.#parts.findEnd);
    if (primary !== undefined) this.#parts.feed.pump();
    if (primary !== undefined) this.reach.advance();
    this.#brake.look();
    // More is also committed without an answer: when this node's own sync ends, or a replica is given up.
    primary?.tellCommit();
    if (rounds.awaitedOffset === undefined) return;
    primary?.noteAwaited();
    if (primary !== undefined) {
      return rounds.release(Math.min(primary.commitOffset, this.reach.recordedOffset()), primary.leaseUntilMs);
    }
    // What is executed without a primary or a link has seen no data.
    rounds.release(replica.isLinked ? replica.commitOffset : Infinity);
    if (rounds.awaitedOffset !== undefined) replica.awaitCommit(rounds.awaitedOffset);
  }

  /** Resolves with whether the reply to a command of the main thread may leave, once `outcome` has and all that it has seen is committed. */
  async commit(outcome: Promise<void> | undefined): Promise<boolean> {
    const { voidCount } = this.#rounds;
    await outcome;
    await this.#rounds.passed();
    return voidCount === this.#rounds.voidCount;
  }

  readonly #wakeReaders = (): void => {
    this.#host.door.planTurn();
    this.#host.pool.control.wakeGatedDoors();
  };

  /** The turn ends the gathering if nothing is owed any more, as when a replica is given up or a checkpoint written. */
  #onProgress(): void {
    this.pump();
    if (this.groupCommit.isGathering) this.#host.door.planTurn();
  }

  /** Writes that were taken up while enough replicas were in sync are not acknowledged with fewer. */
  #count(): void {
    const hasBegunToLack = this.lacksReplicas && !this.#lackedReplicas;
    this.#lackedReplicas = this.lacksReplicas;
    if (hasBegunToLack) this.#withdraw();
    else this.#parts.tellDoor();
  }

  /** Clients of a former primary would wait for as long as it hangs, so they are closed, as if it had failed. */
  #closeFormerClients(): void {
    const { pool } = this.#host;
    if (!this.#hasFormerClients) return;
    const isHeld = holdsReplies(this.#host);
    if (isHeld) closeOrdinaryClients(this.#host);
    this.#hasFormerClients = !isHeld && this.primary === undefined && pool.effectLogs.some(({ written, consumed }) => written !== consumed);
  }

  #withdraw(): void {
    this.#parts.tellDoor();
    this.#rounds.voidAll();
  }
}
