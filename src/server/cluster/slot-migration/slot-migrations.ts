/**
 * All atomic slot migrations of this node. Begins what operators and other nodes ask for, one at a time as a source, keeps a
 * record of those that are over, and sets marks and holds of slots as the state of each migration requires.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { heldMs } from '../../../base/clock.ts';
import { guarded } from '../../../base/guarded.ts';
import { randomHexId } from '../../../base/random-hex.ts';
import { putOffTopTier } from '../../../base/top-tier.ts';
import { Setting, SlotMark } from '../../../channel/control.ts';
import type { ClusterNode } from '../../../cluster/cluster-node.ts';
import { checkEstablish, checkImport, checkRequest, readExports, readPairs } from '../../../cluster/migration/checks.ts';
import type { ExportLimits } from '../../../cluster/migration/export-task.ts';
import type { Answer, SourceMessage } from '../../../cluster/migration/message.ts';
import { overlap, type Range } from '../../../cluster/migration/ranges.ts';
import { findLaggingReplica, type LaggingReplica } from '../../../cluster/migration/replicas.ts';
import { isNodeId, isPrimary } from '../../../cluster/node-info.ts';
import { myself } from '../../../cluster/state.ts';
import type { JobView } from '../../../commands/call/moves.ts';
import { addSummaries, type KeySummary } from '../../../keyspace/key-digests.ts';
import * as clusterErrors from '../../../protocol/cluster-errors.ts';
import type { Session } from '../../../door/clients/session.ts';
import { dropSlots } from '../drop-slots.ts';
import type { Host } from '../../host.ts';
import { carryOut } from '../../persistence/carry-out.ts';
import { awaitReplicas } from '../../replication/await-replicas.ts';
import { ExportJob } from './export-job.ts';
import { ImportJob } from './import-job.ts';
import type { JobHost } from './job.ts';
import { MigrationLink } from './migration-link.ts';
import { internalError } from './task-steps.ts';
import { ValkeySource } from './valkey-source.ts';

/** How a source answers that has still to begin with what it was asked for, or works at it. */
const underWay = 'the task is under way';
const tickMs = 50;
const silenceMsMin = 2000;
/** The time after which something is tried again that a defect has prevented. */
const tryAgainMs = 1000;

export class SlotMigrations implements JobHost {
  readonly server: Host;
  readonly cluster: ClusterNode;
  readonly #exports: ExportJob[] = [];
  readonly #imports: ImportJob[] = [];
  readonly #requests = new Map<ImportJob, MigrationLink>();
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;
  #syncing: Promise<void> = Promise.resolve();
  #shownHandover = '';
  /** Where the last defect was. */
  #defect = '';

  constructor(server: Host, cluster: ClusterNode) {
    this.server = server;
    this.cluster = cluster;
  }

  /** Continues the migrations that were under way according to nodes.conf. */
  open(): void {
    this.#restore();
    let wasPrimary = isPrimary(this.cluster.myself);
    this.cluster.onChange(guarded((error) => this.noteDefect(error), ({ state }) => {
      const isLeading = isPrimary(myself(state));
      // What still comes for an import is no longer executed, since a replica has its primary's data and nothing else.
      if (wasPrimary && !isLeading) for (const job of this.#imports) job.tick();
      wasPrimary = isLeading;
      if (this.cluster.term !== undefined && state.moves.size > 0) queueMicrotask(this.#restore);
    }));
  }

  /** Takes up the moves that have no task. Under synchronous replication a primary inherits those of its predecessor, and waits for its term. */
  readonly #restore = guarded((error) => this.noteDefect(error), (): void => {
    const { state, term } = this.cluster;
    if (this.#isStopped || (term?.isOpen === false && isPrimary(myself(state)))) return;
    const tasks = [...this.#exports, ...this.#imports].map(({ task }) => task).filter((task) => task?.isOver === false);
    for (const move of [...state.moves.values()].filter(({ id }) => !tasks.some((task) => task!.id === id))) {
      const parts = { ...move, limits: this.#limits };
      if (move.role === 'granted' || move.role === 'trimming') this.#exports.unshift(ExportJob.restore(this, parts, move.role));
      else this.#imports.unshift(ImportJob.restore(this, parts, move.role));
    }
    this.settle();
    this.#keepTicking();
  });

  stop(): void {
    this.#isStopped = true;
    clearInterval(this.#timer);
  }

  /** Called in each turn of the door, after the replies. */
  readonly pump = guarded((error) => this.noteDefect(error), (): void => {
    for (const job of this.#exports) if (job.hasTap) job.pump(false);
  });

  // These methods are called by commands of operators.

  /** Reads words as pairs of start and end. Returns the text of an error if they are none. */
  readRanges(words: readonly string[]): Range[] | string {
    return readPairs(words);
  }

  /** Begins a migration to this node. Returns its id, or the text of an error. */
  requestImport(ranges: readonly Range[]): { readonly id: string } | { readonly error: string } {
    const checked = checkImport(this.cluster.state, ranges, this.#imports.filter((job) => !job.isOver));
    if ('error' in checked) return checked;
    if (this.cluster.isRedis(checked.sourceId)) return { error: clusterErrors.migrationWithRedis };
    const job = new ImportJob(this, { id: randomHexId(), peerId: checked.sourceId, ranges: checked.ranges }, true);
    this.#imports.push(job);
    this.#keepTicking();
    return { id: job.id };
  }

  /**
   * Begins migrations from this node as the words of CLUSTER MIGRATESLOTS say, either all or none. Returns the text of an error
   * if there is one.
   */
  beginExports(words: readonly string[]): string | undefined {
    const wanted = readExports(this.cluster.state, words, this.#exports.filter(({ task }) => !task.isOver).map(({ task }) => task));
    if (typeof wanted === 'string') return wanted;
    if (wanted.some(({ nodeId }) => this.cluster.isRedis(nodeId))) return clusterErrors.migrationWithRedis;
    for (const { ranges, nodeId, login } of wanted) {
      this.#exports.push(ExportJob.begin(this, { id: randomHexId(), peerId: nodeId, ranges, limits: this.#limits }, login));
    }
    this.#keepTicking();
    this.#startNext();
    return undefined;
  }

  /** Cancels the migrations from this node. Returns false if there are none. */
  cancelExports(): boolean {
    const active = this.#exports.filter(({ task }) => !task.isOver && task.state !== 'trimming');
    for (const job of active) job.cancel();
    return active.length > 0;
  }

  /** Cancels one task, or all of them if `id` is undefined. Returns how many were cancelled. */
  cancel(id: string | undefined): number {
    const exported = this.#exports.filter(({ task }) => id === undefined || task.id === id);
    const imported = this.#imports.filter((job) => id === undefined || job.id === id);
    return [...exported, ...imported].filter((job) => job.cancel()).length;
  }

  /** Returns all migrations, the newest first. */
  views(): JobView[] {
    return [...this.#exports, ...this.#imports].map((job) => job.view()).toSorted((a, b) => b.createdMs - a.createdMs);
  }

  /** Whether keys of the slot are hidden from clients. */
  hides(slot: number): boolean {
    return this.server.pool.control.isHidden(slot);
  }

  /** Returns the lines about migrations in CLUSTER INFO. */
  infoText(): string {
    const active = [
      ...this.#exports.map((job) => !job.task.isPastReturn && !job.task.isOver), ...this.#imports.map((job) => !job.isOver),
    ].filter(Boolean);
    const trims = this.#exports.filter(({ task }) => task.state === 'trimming' || task.state === 'ending').length +
      this.#imports.filter(({ task }) => task?.state === 'dropping').length;
    return `cluster_slot_migration_active_tasks:${active.length}\r\ncluster_slot_migration_active_trim_running:${trims}\r\n`;
  }

  /** A migration that is shown as completed may still clean up, which concerns only its own slots. */
  activityAt(slot: number): 'export' | 'import' | undefined {
    return [...this.#exports, ...this.#imports].map((job) => job.view())
      .find(({ isOver, state, ranges }) => !isOver && (state.redis !== 'completed' || overlap(ranges, [{ start: slot, end: slot }])))?.operation;
  }

  // These methods are called by commands of other nodes.

  async establish(session: Session, id: string, sourceId: string, ranges: readonly Range[]): Promise<Answer> {
    // Slots may come back before their old keys are deleted here, and no key is copied while a replica is absent.
    // The wait ends well before the source takes this node for silent.
    const findAbsence = (): string | undefined => this.#laggingReplica(-Infinity)?.reason;
    const endMs = this.now() + this.#limits.silenceMs / 2;
    while ((this.#isCleaningUp(ranges) || findAbsence() !== undefined) && this.now() < endMs) {
      await delay(tickMs, undefined, { ref: false });
    }
    if (session.closing || this.#isStopped) return { kind: 'aborted', reason: 'the connection was lost' };
    const busy = this.#imports.filter((job) => job.id !== id && !job.isOver);
    const known = this.#imports.find((job) => job.id === id);
    const isBusy = known?.task !== undefined && !known.task.isOver;
    const failure = isBusy || known?.isCancelled === true
      ? 'the task is not to be begun now'
      : checkEstablish(this.cluster.state, sourceId, ranges, busy) ?? findAbsence();
    if (failure !== undefined) {
      if (known?.isRequested === true && !known.isOver && !isBusy) known.notBegun(failure);
      return { kind: 'aborted', reason: failure };
    }
    const job = known ?? new ImportJob(this, { id, peerId: sourceId, ranges }, false);
    if (known === undefined) this.#imports.push(job);
    this.#keepTicking();
    return await job.establish(session);
  }

  async establishFromValkey(session: Session, name: string, sourceId: string, ranges: readonly Range[]): Promise<Answer> {
    // The source has a name of its own for a migration that was requested here.
    const id = this.#imports.find((job) => job.isWaitingFor(sourceId, ranges))?.id ?? name;
    if (!isNodeId(id)) return { kind: 'aborted', reason: 'the name of the task is malformed' };
    const answer = await this.establish(session, id, sourceId, ranges);
    if (answer.kind === 'ok') new ValkeySource(session, this.#imports.find((job) => job.id === id)!).start();
    return answer;
  }

  /** Under synchronous replication the source learns who has the slots only from a primary whose successor would say the same. */
  async receive(session: Session, id: string, message: SourceMessage): Promise<Answer> {
    const { term } = this.cluster;
    const isDecisive = term !== undefined && ['take', 'outcome', 'done'].includes(message.kind);
    const wasOpen = term?.isOpen;
    if (isDecisive) this.#restore();
    const job = this.#imports.find((each) => each.id === id && each.task !== undefined);
    const answer: Answer = await job?.receive(session, message) ?? { kind: 'aborted', reason: 'no such task' };
    if (isDecisive && !(wasOpen === true && await term.commit())) this.server.door.closeNow(session);
    return answer;
  }

  apply(session: Session, id: string, shard: number, bytes: Uint8Array): Answer | Promise<Answer> {
    const job = this.#imports.find((each) => each.id === id);
    return job === undefined ? { kind: 'aborted', reason: 'no such task' } : job.apply(session, shard, bytes);
  }

  /** Begins a migration that the destination asks for. Returns the text of what speaks against it, if anything does. */
  requested(id: string, targetId: string, ranges: readonly Range[]): string | undefined {
    const active = this.#exports.filter((job) => !job.task.isOver || job.hasTap).map(({ task }) => task);
    const failure = active.some((task) => task.id === id) ? underWay : checkRequest(this.cluster.state, targetId, ranges, active);
    if (failure !== undefined) return failure;
    const former = this.#exports.findIndex(({ task }) => task.id === id);
    if (former >= 0) this.#exports.splice(former, 1);
    this.#exports.push(ExportJob.begin(this, { id, peerId: targetId, ranges, limits: this.#limits }));
    this.#keepTicking();
    this.#startNext();
    return undefined;
  }

  onDisconnect(session: Session): void {
    for (const job of this.#imports) job.onDisconnect(session);
  }

  // These methods are JobHost.

  now(): number {
    // Migrations go on while a test has frozen the clock.
    return Math.floor(this.server.clock.now() + heldMs());
  }

  /** Logs a defect. One that comes back with every tick is logged once. */
  noteDefect(error: unknown): void {
    const defect = String((error as Error).stack);
    if (defect === this.#defect) return;
    this.#defect = defect;
    this.server.noteDefect('a step of a slot migration', error);
  }

  async insist<Result>(action: () => Promise<Result>): Promise<Result | undefined> {
    for (;;) {
      try {
        return await action();
      } catch (error) {
        if (this.#isStopped) return undefined;
        this.noteDefect(error);
      }
      await delay(tryAgainMs, undefined, { ref: false });
    }
  }

  /** What a defect prevents is done at the next tick. */
  readonly settle = guarded((error) => {
    this.#shownHandover = '';
    this.noteDefect(error);
  }, (): void => {
    this.#mark();
    this.#hold();
    this.#startNext();
  });

  async sumKeys(task: Parameters<JobHost['sumKeys']>[0]): Promise<KeySummary | undefined> {
    while (!task.isOver && !this.#isStopped) {
      const summaries = await carryOut(this.server, () => ({ order: 'sum-keys', slots: task.ranges }));
      if (!summaries.includes(undefined)) return addSummaries(summaries as KeySummary[]);
    }
    return undefined;
  }

  async sync(): Promise<void> {
    const { persistence } = this.server;
    const mine = this.#syncing.then(() => persistence.sync());
    this.#syncing = mine.catch(() => {});
    await mine;
  }

  /** It ends before the source takes this node for silent, so that the source hears the reason. */
  get replicaWaitMs(): number {
    return this.#limits.silenceMs * 0.75;
  }

  async replicate(areWritesPaused: boolean): Promise<void> {
    const { replication } = this.server;
    const endMs = this.now() + Math.min(this.replicaWaitMs, areWritesPaused ? this.#limits.pauseMs / 2 : Infinity);
    await replication.settle();
    if (await this.cluster.term?.commit() === false) throw new Error('the destination is no longer the primary');
    const end = await new Promise<number>((resolve) => replication.findEnd(resolve));
    await awaitReplicas(replication, () => {
      const lagging = this.#laggingReplica(end);
      if (lagging === undefined || this.#isStopped) return true;
      return (areWritesPaused && !lagging.isConnected) || this.now() >= endMs;
    });
    const lagging = this.#laggingReplica(end);
    if (lagging !== undefined) throw new Error(lagging.reason);
  }

  async keepPace(lackedBytes: number): Promise<void> {
    const { replication } = this.server;
    if (replication.replicaLinks().length === 0) return;
    const offset = await new Promise<number>((resolve) => replication.findEnd(resolve)) - lackedBytes;
    const endMs = this.now() + this.replicaWaitMs;
    // Replicas that are absent or in a full sync are left to `replicate`.
    const isAnyBehind = (): boolean =>
      replication.replicaLinks().some((link) => link.offset >= 0 && link.offset < offset);
    const findSlow = (): LaggingReplica | undefined => (isAnyBehind() ? this.#laggingReplica(offset) : undefined);
    await awaitReplicas(replication, () => findSlow()?.isConnected !== true || this.#isStopped || this.now() >= endMs);
    const slow = findSlow();
    if (slow?.isConnected === true) throw new Error(slow.reason);
  }

  /** Under synchronous replication only in-sync replicas are elected, and a commit has waited for those. */
  #laggingReplica(offset: number): LaggingReplica | undefined {
    const { cluster, server } = this;
    if (cluster.term !== undefined) return undefined;
    const links = server.replication.replicaLinks();
    const replicas = cluster.electableReplicas(cluster.state.myId, links.map(({ nodeId }) => nodeId));
    return findLaggingReplica(replicas, links, offset);
  }

  async drop(ranges: readonly Range[]): Promise<boolean> {
    return (await this.insist(() => this.#drop(ranges))) === true;
  }

  async #drop(ranges: readonly Range[]): Promise<boolean> {
    const { cluster, server } = this;
    await cluster.saved();
    // Once this deletion is over, keys of the slots may come. An earlier one must not still be looking for some.
    await server.lostSlots.removed;
    if (this.#isStopped) return false;
    await dropSlots(server, ranges);
    // nodes.conf forgets the move after this, and a power loss must not bring the keys back then.
    while (!this.#isStopped && !await this.sync().then(() => true, () => false)) await delay(tryAgainMs, undefined, { ref: false });
    return !this.#isStopped;
  }

  /** Whether a migration of any of these slots from this node is past its hand-over, and not over yet. */
  #isCleaningUp(ranges: readonly Range[]): boolean {
    return this.#exports.some(({ task }) => task.isPastReturn && !task.isOver && overlap(task.ranges, ranges));
  }

  get #limits(): ExportLimits {
    const { values } = this.server.config;
    return {
      pauseMs: values['cluster-slot-migration-write-pause-timeout'],
      lagBytes: values['cluster-slot-migration-handoff-max-lag-bytes'],
      silenceMs: Math.max(silenceMsMin, this.cluster.settings.nodeTimeoutMs),
    };
  }

  /** Starts the timer if there are migrations. A node whose migrations are all over is not woken for them. */
  #keepTicking(): void {
    if (this.#isStopped || this.#timer !== undefined || this.#exports.length + this.#imports.length === 0) return;
    this.#timer = setInterval(guarded((error) => this.noteDefect(error), () => this.#tick()), tickMs);
    putOffTopTier(true);
  }

  #tick(): void {
    for (const job of this.#exports) job.tick();
    for (const job of this.#imports) {
      job.tick();
      if (!job.isOver && this.now() >= job.requestAtMs) this.#request(job);
    }
    this.#forgetOld();
    this.settle();
    const isBusy = this.#exports.some((job) => !job.task.isOver || job.hasTap || job.isPaused);
    if (isBusy || this.#imports.some((job) => !job.isOver) || this.#shownHandover === '') return;
    clearInterval(this.#timer);
    this.#timer = undefined;
    putOffTopTier(false);
    void this.insist(() => this.server.order(() => ({ order: 'forget-sums' })));
  }

  #startNext(): void {
    const isBusy = this.#exports.some((job) => job.hasTap || (job.isStarted && !job.task.isPastReturn && !job.task.isOver));
    if (!isBusy) this.#exports.find((job) => !job.isStarted && !job.task.isOver)?.start();
  }

  /** Asks the source to begin a migration that was requested on this node. */
  #request(job: ImportJob): void {
    const source = this.cluster.state.nodes.get(job.peerId);
    job.requestAtMs = Infinity;
    job.retries++;
    const end = (reason: string): void => {
      this.#requests.get(job)?.close();
      this.#requests.delete(job);
      job.notBegun(reason);
    };
    try {
      if (source === undefined) throw new Error('the source is not known');
      const link: MigrationLink = new MigrationLink(this, source, job.id, {
        onAnswer: (_, answer) => {
          if (answer.kind === 'aborted' && answer.reason !== underWay) return end(answer.reason);
          this.#requests.delete(job);
          job.accepted(answer.kind === 'ok');
          return link.close();
        },
        onApplied: () => {},
        onEnd: end,
        onDefect: (error) => {
          this.noteDefect(error);
          end(internalError);
          if (job.task === undefined || job.task.isOver) job.end(internalError);
        },
        onReady: () => link.request(this.cluster.state.myId, job.ranges),
      });
      this.#requests.set(job, link);
    } catch (error) {
      end((error as Error).message);
    }
  }

  /** Forgets the oldest tasks that are over, and keeps as many as Redis and Valkey do. */
  #forgetOld(): void {
    const keepCount = this.server.config.values['cluster-slot-migration-log-max-len'];
    for (const jobs of [this.#exports, this.#imports] as { readonly length: number }[]) {
      const list = jobs as (ExportJob | ImportJob)[];
      const over = list.filter((job) => ('task' in job && job instanceof ExportJob ? job.task.isOver : (job as ImportJob).isOver));
      for (const job of over.slice(0, Math.max(0, over.length - keepCount))) list.splice(list.indexOf(job), 1);
    }
  }

  #mark(): void {
    const { control } = this.server.pool;
    const marks = new Uint8Array(control.slotMarks.length);
    const set = (ranges: readonly Range[], mark: number): void => {
      for (const { start, end } of ranges) marks.fill(mark, start, end + 1);
    };
    const trimming = this.#exports.filter((job) => job.task.state === 'trimming' && !job.isTrimmed);
    const importing = this.#imports.filter((job) => job.hides);
    for (const job of this.#exports) if (job.hasTap) set(job.task.ranges, SlotMark.leaving);
    for (const { ranges } of importing) set(ranges, SlotMark.hidden);
    for (const { task } of trimming) set(task.ranges, SlotMark.hidden | SlotMark.trimmed);
    if (Buffer.compare(marks, control.slotMarks) === 0) return;
    control.slotMarks.set(marks);
    this.server.setting(Setting.hasHiddenSlots, Number(importing.length + trimming.length > 0));
  }

  #hold(): void {
    const paused = this.#exports.filter((job) => job.holdsWrites);
    const isPatient = paused.some((job) => job.isPatient);
    const handover = `${isPatient} ${paused.map(({ task }) => task.id).join(' ')}`;
    if (handover === this.#shownHandover) return;
    this.#shownHandover = handover;
    this.cluster.setHandover({ paused: paused.flatMap(({ task }) => task.ranges), isPatient });
  }
}
