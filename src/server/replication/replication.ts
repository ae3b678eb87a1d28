/**
 * The node's place in replication. If it leads, its shards write the stream for its replicas while there are any. If it follows a
 * primary, it executes the primary's stream and passes it on; clients may not write then, and nothing expires by itself. role.ts
 * takes it from one role to the other.
 */
import { Incidents } from '../../base/incidents.ts';
import type { ReplicaLink } from '../../cluster/migration/replicas.ts';
import type { Client } from '../../commands/call/client.ts';
import type { ConfigValues } from '../../config/options.ts';
import type { FailoverRequest, Replication as Commands, ReplicaFacts } from '../../commands/call/replication.ts';
import type { Session } from '../../door/clients/session.ts';
import { goodReplicaCount, type ReplicationFigures } from '../../observe/replication-figures.ts';
import * as errors from '../../protocol/replication-errors.ts';
import { Acknowledgement } from '../../replication/acknowledgement.ts';
import { History } from '../../replication/history.ts';
import { placeIn } from '../../replication/place.ts';
import type { Host } from '../host.ts';
import { Feed } from './feed.ts';
import { Failover } from './failover.ts';
import { Follower, type FollowerParts, type FollowingHost } from './follower.ts';
import { DiskHandOver, handSlotsOver } from './hand-slots-over.ts';
import { OpenSlots } from './open-slots.ts';
import type { PrimaryAddress } from './primary-connection.ts';
import { Replica } from './replica.ts';
import { type IntakeHost, ReplicaIntake } from './replica-intake.ts';
import { isMeantForAnother } from '../cluster/expect-node.ts';
import { Replacement } from './replacement.ts';
import { logDirectory, takeHistory } from './kept-history.ts';
import { Role } from './role.ts';
import { beginAtPlace, type PlaceOptions } from './saved-place.ts';
import { ShardStream } from './shard-stream.ts';
import { findSlowReplicas } from './slow-replicas.ts';
import { StreamEnd } from './stream-end.ts';
import type { ArchivePart, StreamReader, StreamSource } from './stream-source.ts';
import { type SyncHost, SyncReplication } from './sync-replication.ts';
import { tellDoor } from './tell-door.ts';
import { WholeSlots } from './whole-slots.ts';
import { syncArgument } from './synced-offset.ts';

/** What is needed of the node: for following a primary, and for having replicas. */
type Surroundings = FollowingHost & IntakeHost & SyncHost & Pick<Host, 'messages' | 'replication' | 'settleWrites' | 'stopWaits' | 'doors'>;

export class Replication implements Commands, StreamSource {
  readonly history = new History();
  readonly #host: Surroundings;
  readonly #feed: Feed;
  readonly #role: Role;
  /** Clients that have said something about themselves and are no replicas yet. */
  readonly #strangers = new WeakMap<Client, Replica>();
  readonly #waiting = new Set<() => void>();
  readonly #failover: Failover;
  readonly #intake: ReplicaIntake;
  readonly #diskHandOver: DiskHandOver;
  readonly #wholeSlots: WholeSlots;
  readonly #promotions: Incidents;
  readonly #acknowledgement = new Acknowledgement();
  /** Whether the node has been linked to a primary since it last led. */
  #hasFollowed = false;
  #heardMs = 0;
  readonly sync: SyncReplication;
  readonly replacement: Replacement;
  readonly end: StreamEnd;
  readonly slotMarks: OpenSlots;
  archive: ArchivePart | undefined;

  constructor(host: Surroundings) {
    this.#host = host;
    this.#promotions = new Incidents(host.clock);
    this.#feed = new Feed(host, this.history);
    this.#role = new Role({
      feed: this.#feed,
      openStream: () => this.#newStream(),
      needsStream: () => this.sync.isOn,
      isIdKnown: () => this.#intake.counts.full + this.#intake.counts.continued > 0,
      onLeave: () => this.#leaveRole(),
      onReached: () => this.#tellDoor(),
      noteDefect: (what, error) => host.noteDefect(what, error),
    });
    this.replacement = new Replacement(host);
    this.end = new StreamEnd(host, this.#feed);
    this.#diskHandOver = new DiskHandOver(host, this.#feed);
    this.#wholeSlots = new WholeSlots({ host, feed: this.#feed, isLeading: () => this.#hasOwnStream(), settle: () => this.settle() });
    this.slotMarks = new OpenSlots({
      host, feed: this.#feed, history: this.history, replication: this, isLeading: () => this.#hasOwnStream(),
    });
    this.sync = new SyncReplication(host, { feed: this.#feed, findEnd: (found) => this.findEnd(found), tellDoor: () => this.#tellDoor() });
    this.#feed.onRemoved = (replica) => this.sync.primary?.giveUp(replica);
    this.#intake = new ReplicaIntake(host, {
      feed: this.#feed, source: this,
      onOnline: (replica) => {
        this.sync.primary?.greet(replica);
        this.#wholeSlots.repeat();
        this.slotMarks.repeat();
        this.#tellDoor();
      },
    });
    this.#failover = new Failover({
      host, feed: this.#feed,
      settle: async () => {
        await host.door.alone.ended();
        await this.settle();
      },
      handOver: (to, knownOffset) => void this.#change(to, undefined, {
        knownOffset,
        onAnswer: (refusal) => (refusal === undefined ? this.#failover.succeeded() : this.#failover.abort(refusal)),
      }),
      takeBack: () => void this.#change(undefined, undefined),
    });
    host.config.onChange(['replica-read-only', 'replica-serve-stale-data', 'min-replicas-to-write', 'min-replicas-max-lag'], () => this.#tellDoor());
    host.config.onChange(['sync-eligible'], () => (this.sync.isOn ? this.disconnectPrimary() : undefined));
    host.config.onChange(['appendonly'], () => this.#waiting.forEach((callback) => callback()));
  }

  /** Reads the history that was kept at the last stop. Called before the data is loaded, which then stands still until `begin`. */
  recall(): void {
    const { config: { values }, door } = this.#host;
    door.pause.isFollowing = true;
    this.sync.copy.recall();
    const kept = values.appendonly ? takeHistory(logDirectory(values)) : undefined;
    if (kept !== undefined) Object.assign(this.history, kept, { isExact: true });
  }

  /**
   * Takes the place that the configuration names. Called once the data is loaded, before clients are served. Under synchronous replication
   * `syncName` is the node's name among those who elect, and they decide its place.
   */
  async begin(syncName = ''): Promise<void> {
    const { config: { values: { replicaof, 'cluster-enabled': isInCluster } }, persistence: { dump, hasDroppedData } } = this.#host;
    // The place that the last process has kept is that of all its data.
    if (hasDroppedData) Object.assign(this.history, new History());
    const place = placeIn(dump?.facts ?? {});
    if (place !== undefined) this.history.replace(place.id, place.offset, place.db);
    await this.sync.begin(syncName);
    if (syncName !== '') return;
    if (replicaof !== undefined && !isInCluster) void this.#change(replicaof, undefined);
    else if (this.history.isExact) await this.#role.openStream();
    // In a cluster the data stands still until the node knows its role there.
    if (!isInCluster) this.#tellDoor();
  }

  /** Has a replica take the slots of this node, which is about to stop. */
  async handSlotsOver(): Promise<void> {
    await handSlotsOver(this.#host, this.#feed);
  }

  /** Stops following a primary, and gives up a failover that has not changed anything yet, as the node stops. */
  async stop(): Promise<void> {
    if (this.#failover.state === 'waiting-for-sync') this.#failover.abort('the server stops');
    await Promise.all([this.follower?.stop(), this.#role.runningFollower?.stop()]);
  }

  /** Whether a full sync is under way. One that has replaced the old data cannot be stopped before its end. */
  get isSyncing(): boolean {
    return this.#role.runningFollower?.state === 'sync';
  }

  /**
   * Ends the stream, and waits until replicas have all of it. Called when no client's command is taken up any more and nothing
   * expires.
   */
  async finish(): Promise<void> {
    await this.#role.closeStream();
    this.end.note();
    await this.end.awaitReplicas();
  }

  /** Called in each turn of the door. */
  pump(): void {
    const { groupCommit } = this.sync;
    groupCommit.endIfDue();
    this.#wholeSlots.pump();
    this.slotMarks.pump();
    // To close a round takes the stream in.
    const isTaken = groupCommit.isGathering ? this.#role.stream?.isFilling !== true : this.sync.isRoundDue;
    if (!isTaken) this.#role.stream?.pump();
    this.sync.pump();
    this.#feed.pump();
    if (this.sync.primary !== undefined) groupCommit.beginIfBusy();
  }

  everySecond(nowMs: number): void {
    this.follower?.everySecond(nowMs);
    this.#failover.look();
    this.#intake.everySecond();
    this.sync.everySecond();
    findSlowReplicas(this.#feed, this.sync.primary, this.#host.clock.uptimeMs());
    const isReceiving = this.follower?.isConnected === true && nowMs - this.follower.heardMs < 1000;
    this.#diskHandOver.watchPrimary(this.sync.replica, isReceiving || this.follower?.isBusy === true);
    this.#diskHandOver.everySecond(this.sync.primary).catch(this.#host.onFault);
    const isLeading = this.#hasOwnStream();
    if (this.#feed.everySecond(nowMs, isLeading) && !this.sync.isOn) void (this.#feed.isForReadersAlone ? this.beginAnew() : this.#forget());
    this.#tellDoor();
  }

  onDisconnect(client: Client): void {
    this.#feed.remove(client);
    if (client.who.isReplica) this.#tellDoor();
  }

  // These methods are called by commands.

  figures(): ReplicationFigures {
    this.#role.stream?.pump();
    const { backlog } = this.#feed;
    const sizeBytes = this.#feed.backlogBytes;
    return {
      holdsUnsavedData: this.replacement.aside.holdsSyncUp,
      history: this.history, following: this.follower, replicas: this.#feed.figures(), failover: this.#failover.state, stopsAtMs: this.end.untilMs, syncs: this.#intake.counts, archive: this.archive,
      promotions: this.#promotions,
      backlog: backlog === undefined ? undefined : {
        sizeBytes, firstByte: backlog.start + 1, keptBytes: backlog.end - backlog.start, usedBytes: backlog.usedBytes,
      },
    };
  }

  follow(host: string, port: number): Promise<void> {
    return this.#change({ host, port }, { replicaof: { host, port } });
  }

  async lead(): Promise<void> {
    const source = this.follower?.primary.source;
    if (source !== undefined) await source.catchUp();
    await this.#change(undefined, { replicaof: undefined });
  }

  /** Neither leads nor connects to a primary, but follows its `source` if it has one. ROLE and INFO name `primary`. */
  standBy(primary: PrimaryAddress): Promise<void> {
    return this.#change({ ...primary, isIdle: primary.source === undefined }, undefined);
  }

  get follower(): Follower | undefined {
    return this.#role.follower;
  }

  get isLeading(): boolean {
    return !this.isReplica && this.#role.isReached && (!this.sync.isOn || this.sync.primary !== undefined);
  }

  get isReplica(): boolean {
    return this.follower !== undefined;
  }

  disconnectPrimary(): void {
    this.follower?.disconnect();
  }

  isReplicaOf(client: Client): boolean {
    return this.#feed.replicaOf(client) !== undefined;
  }

  introduce(client: Client, facts: ReplicaFacts): void {
    Object.assign(this.#replicaFor(client), facts);
  }

  serve(client: Client, id: string | undefined, next: number, mayListUsers: boolean): string | undefined {
    if (this.isReplicaOf(client)) return undefined;
    if (this.follower !== undefined && !this.follower.isConnected) return errors.notInSync;
    if (this.#failover.state !== 'no-failover') return errors.failingOver;
    const replica = this.#replicaFor(client);
    if (replica.syncName !== '' && this.sync.primary === undefined) return errors.notInTerm;
    if (isMeantForAnother(this.#host.cluster?.state, replica.nodeId)) return errors.notThatPrimary;
    const refusal = this.#intake.foreign.refusalOf(replica, id);
    if (refusal !== undefined) return refusal;
    replica.mayListUsers = mayListUsers;
    // An earlier link of the same replica may not have been found dead yet.
    for (const { syncName, session } of this.#feed.replicas) if (syncName !== '' && syncName === replica.syncName) this.#dropReplica(session);
    if (!this.#intake.take(replica, id, next)) this.sync.primary?.giveUp(replica);
    return undefined;
  }

  #dropReplica(session: Session): void {
    this.#feed.remove(session);
    this.#host.door.closeNow(session);
  }

  async takePlace(id: string): Promise<string | undefined> {
    if (this.follower === undefined || this.sync.isOn) return errors.failoverToPrimary;
    if (id !== this.history.id) return errors.failoverOfOtherData;
    this.#host.logger.notice(`MASTER MODE enabled (failover request for replid ${id})`);
    await this.lead();
    return undefined;
  }

  failOver(request: FailoverRequest): string | undefined {
    return this.#failover.begin(request);
  }

  abortFailover(): boolean {
    if (this.#failover.state === 'no-failover') return false;
    this.#failover.abort('Failover manually aborted');
    return true;
  }

  acknowledge(client: Client, offset: number, synced: number | undefined, isBusy = false): void {
    const replica = this.#feed.replicaOf(client);
    if (replica === undefined) return;
    if (isBusy || offset > replica.acknowledged) this.sync.primary?.noteProgress(replica);
    replica.acknowledged = Math.max(replica.acknowledged, offset);
    replica.synced = Math.max(replica.synced, synced ?? 0);
    replica.acknowledgedMs = this.#host.clock.now();
    replica.answerTime.noteAcknowledged(this.#host.clock.uptimeMs(), replica.acknowledged);
    // This first message after the data set asks for the stream that follows.
    if (replica.state === 'loading') this.#intake.goOnline(replica);
    this.sync.primary?.acknowledge(replica);
    for (const callback of this.#waiting) callback();
    this.#failover.look();
  }

  /** Takes a synchronous replica's acknowledgements, without a turn of the door. Returns where other commands begin. */
  takeAcknowledgements(client: Session, bytes: Uint8Array, start: number, end: number): number {
    const read = this.#acknowledgement;
    let at = start;
    while (at < end && this.sync.primary !== undefined) {
      const next = read.read(bytes, at, end);
      if (next < 0) break;
      at = next;
      this.acknowledge(client, read.offset, Math.max(0, read.synced));
    }
    return at;
  }

  takeLease(client: Client, sentAtMs: number, copyId: string): void {
    const replica = this.#feed.replicaOf(client);
    if (replica !== undefined) this.sync.primary?.takeLease(replica, sentAtMs, copyId);
  }

  awaitCommit(client: Client, offset: number): void {
    const replica = this.#feed.replicaOf(client);
    if (replica?.isOnline !== true || replica.syncName === '') return;
    replica.awaitedCommit = offset;
    this.sync.primary?.tellCommit();
  }

  settle(): Promise<void> | undefined {
    return this.#role.settle();
  }

  findEnd(found: (offset: number) => void): void {
    if (this.#role.stream === undefined) found(this.history.offset);
    else this.#role.stream.findEnd(() => found(this.history.offset));
  }

  acknowledged(offset: number): number {
    return this.#count(({ acknowledged }) => acknowledged >= offset);
  }

  synced(offset: number): number {
    return this.#count(({ synced }) => synced >= offset);
  }

  replicaLinks(): ReplicaLink[] {
    return [...this.#feed.replicas].filter(({ usesPsync, wantsDataOnly }) => usesPsync && !wantsDataOnly)
      .map(({ nodeId, ip, port, isOnline, acknowledged }) =>
        ({ nodeId, ip, port, offset: isOnline ? acknowledged : -1 }));
  }

  askForAcks(wantsSync = false): void {
    if (this.#role.stream !== undefined) this.#feed.askForAcknowledgements(wantsSync ? syncArgument : '*');
  }

  onAcknowledged(callback: () => void): () => void {
    this.#waiting.add(callback);
    return () => void this.#waiting.delete(callback);
  }

  /** What the cluster node calls, which decides who follows whom. */
  get port() {
    return {
      follow: ({ ip, ...primary }: Omit<PrimaryAddress, 'host'> & { readonly ip: string }) =>
        void this.#change({ host: ip, ...primary }, undefined),
      lead: () => void this.#change(undefined, undefined),
      progress: () => ({
        offset: this.isReplica && !this.history.isExact ? 0 : this.history.offset,
        isConnected: this.follower?.isConnected === true,
        wasConnected: (this.follower?.upSinceMs ?? 0) > 0,
        heardMs: this.#lastHeardMs(),
        lacksData: this.replacement.lacksData && !this.history.isExact,
      }),
      settle: async () => { await this.settle(); },
    };
  }

  // These methods change the node's place.

  /** Makes the node follow a primary, or lead. `settings` is what the configuration shows from then on. */
  #change(primary: PrimaryAddress | undefined, settings: Pick<ConfigValues, 'replicaof'> | undefined, asksToLead?: FollowerParts['asksToLead']): Promise<void> {
    const former = this.follower;
    const follower = primary === undefined ? undefined : new Follower({
      host: this.#host, history: this.history, feed: this.#feed, primary, asksToLead, hasLed: former === undefined && primary.source === undefined, onChange: () => this.#tellDoor(),
      sync: this.sync.isOn && primary.source === undefined ? this.sync.replica : undefined,
      replacement: this.replacement,
    });
    if (former === undefined || primary?.source !== undefined) this.replacement.aside.state = 'untried';
    this.#hasFollowed ||= former !== undefined && former.upSinceMs > 0 && former.primary.source === undefined;
    if (follower === undefined && this.#hasFollowed) {
      this.#promotions.note();
      this.#hasFollowed = false;
    }
    if (former !== follower) this.#host.pool.control.importGuards.suspendAll();
    const changed = this.#role.change(follower, asksToLead);
    Object.assign(this.#host.config.values, settings);
    return changed;
  }

  #leaveRole(): void {
    this.sync.leaveRole();
    this.#tellDoor();
    if (!this.isReplica) return;
    const stopWaits = (): void => this.#host.stopWaits(errors.becomesReplica);
    // In a cluster, doors first learn whose the slots are, so that they can redirect.
    if (this.#host.cluster === undefined) stopWaits();
    else queueMicrotask(stopWaits);
  }

  #newStream(): Promise<ShardStream> {
    const { history } = this;
    return ShardStream.open(this.#host, {
      append: (source, offset, length) => this.#feed.append(source, offset, length),
      get position() { return history.offset; },
    });
  }

  /** Frees the backlog after nobody has asked for the stream for a long time. */
  async #forget(): Promise<void> {
    this.#host.logger.notice('Replication backlog freed: there were no connected replicas for repl-backlog-ttl seconds.');
    await this.beginAnew();
  }

  /**
   * Ends the stream, after which replicas have to fetch all data again. On a replica this does nothing, since its primary's
   * stream goes on.
   */
  async beginAnew(): Promise<void> {
    if (!this.isReplica) await this.#role.discardStream();
  }

  // These methods are StreamSource, which backups use too.

  async atMoment<T>(hold: (position: number) => void, action: (db: number) => T): Promise<T> {
    return await this.#role.atMoment(hold, action);
  }

  async atRest(): Promise<void> {
    await this.follower?.atRest(() => undefined);
  }

  async beginSnapshot<T>(begin: (options: PlaceOptions) => T): Promise<T> {
    const withReach = (options: PlaceOptions): T => begin({ ...options, aux: { ...options.aux, ...this.sync.reach.facts } });
    return this.history.isExact && this.#role.countsChanges ? await beginAtPlace(this.#host, this, withReach) : withReach({});
  }

  addReader(reader: StreamReader): void {
    this.#feed.addReader(reader);
  }

  removeReader(reader: StreamReader): void {
    this.#feed.removeReader(reader);
  }

  /** Returns when a primary was last heard over a link that was up. Attempts to connect do not make the data newer. */
  #lastHeardMs(): number {
    const { follower } = this;
    if (follower?.isConnected === true) this.#heardMs = follower.heardMs;
    else this.#heardMs = Math.max(this.#heardMs, follower?.upSinceMs ?? 0);
    return this.#heardMs;
  }

  #hasOwnStream(): boolean {
    return this.#role.stream !== undefined && !this.isReplica;
  }

  #replicaFor(client: Client): Replica {
    const known = this.#feed.replicaOf(client) ?? this.#strangers.get(client);
    if (known !== undefined) return known;
    const replica = new Replica(client as Session, this.#host.clock.now());
    this.#strangers.set(client, replica);
    return replica;
  }

  #count(isMeant: (replica: Replica) => boolean): number {
    let count = 0;
    for (const replica of this.#feed.replicas) if (replica.isOnline && isMeant(replica)) count++;
    return count;
  }

  /** Tells the door what clients may do. */
  #tellDoor(): void {
    const { clock, config } = this.#host;
    const follower = this.follower;
    tellDoor(this.#host, {
      isReplica: follower !== undefined,
      isFollowing: follower !== undefined || !this.#role.isReached,
      isCutOff: follower?.isConnected === false,
      goodCount: goodReplicaCount(config.values, this.#feed.figures(), clock.now()),
      sync: this.sync,
    });
  }
}
