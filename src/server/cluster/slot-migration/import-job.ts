/**
 * Carries out what the task of a migration's destination asks for: has the source's stream executed, hidden from clients, and
 * answers the source. If an operator asked for the task here (CLUSTER MIGRATION IMPORT), it first asks the source to begin, and
 * does so again after each failure until it is cancelled.
 */
import { Setting } from '../../../channel/control.ts';
import { ImportTask } from '../../../cluster/migration/import-task.ts';
import type { ImportOutput, ImportState } from '../../../cluster/migration/import-task.ts';
import { type Answer, otherKeyCount, type SourceMessage } from '../../../cluster/migration/message.ts';
import { printRanges } from '../../../cluster/migration/ranges.ts';
import type { Range } from '../../../cluster/migration/ranges.ts';
import { areOwned, finishSync, watchImport } from '../../../cluster/migration/watch.ts';
import { isReplica } from '../../../cluster/node-info.ts';
import type { JobView } from '../../../commands/call/moves.ts';
import type { Session } from '../../../door/clients/session.ts';
import type { KeySummary } from '../../../keyspace/key-digests.ts';
import { ImportIntake } from './import-intake.ts';
import type { JobHost } from './job.ts';
import { fetchLibraries, libraryCommand, libraryLane } from './libraries.ts';
import { internalError, takeStep } from './task-steps.ts';

interface Waiting {
  readonly to: SourceMessage['kind'];
  readonly session: Session;
  readonly resolve: (answer: Answer) => void;
}

export interface ImportParts {
  readonly id: string;
  readonly peerId: string;
  readonly ranges: readonly Range[];
}

export class ImportJob {
  readonly id: string;
  readonly peerId: string;
  readonly ranges: readonly Range[];
  readonly createdMs: number;
  task: ImportTask | undefined;
  /** Whether an operator asked for the migration on this node. */
  readonly isRequested: boolean;
  isCancelled = false;
  /** When the source is asked to begin; Infinity while that is under way or not needed. */
  requestAtMs = Infinity;
  retries = -1;
  readonly #host: JobHost;
  #intake: ImportIntake | undefined;
  readonly #waiting: Waiting[] = [];
  /** The session of the source. An attempt that has failed may have left commands on an earlier one, under the same id. */
  #session: Session | undefined;
  #startedMs = 0;
  #updatedMs: number;
  #endedMs = 0;
  #failure = '';
  #shown: ImportState | undefined;
  #flushes = 0;
  /** What the source has told with its grant. */
  #expectedKeys: KeySummary | undefined;
  /** Whether the source is not to be asked again: the slots are no longer its own, this node has become a replica, or a defect was met. */
  #isVoid = false;
  #isDropping = false;

  constructor(host: JobHost, { id, peerId, ranges }: ImportParts, isRequested: boolean) {
    this.#host = host;
    this.id = id;
    this.peerId = peerId;
    this.ranges = ranges;
    this.isRequested = isRequested;
    this.createdMs = host.now();
    this.#updatedMs = this.createdMs;
    if (isRequested) this.requestAtMs = this.createdMs;
  }

  static restore(host: JobHost, parts: ImportParts, role: 'receiving' | 'taken'): ImportJob {
    const job = new ImportJob(host, parts, false);
    job.#startedMs = job.createdMs;
    job.task = ImportTask.restored({ ...parts, silenceMs: job.#silenceMs }, role, host.now(), host.cluster.myself.configEpoch);
    job.#run(() => {});
    return job;
  }

  /** Whether the migration has ended for good. */
  get isOver(): boolean {
    if (this.task !== undefined && !this.task.isOver) return false;
    return this.task?.state === 'done' || this.isCancelled || !this.isRequested || this.#isVoid;
  }

  /** Whether an operator has asked for these slots here, and the source has still to begin. */
  isWaitingFor(sourceId: string, ranges: readonly Range[]): boolean {
    const isIdle = this.task === undefined || this.task.isOver;
    return this.isRequested && isIdle && !this.isOver && this.peerId === sourceId && printRanges(this.ranges, ' ') === printRanges(ranges, ' ');
  }

  /** Whether keys of the slots are hidden from clients on this node. */
  get hides(): boolean {
    const { task } = this;
    if (task === undefined || task.isOver) return false;
    return !['opening', 'taken', 'done'].includes(task.state) && !(task.state === 'ending' && task.failure === '');
  }

  /** Takes a message of the source. Resolves with the answer to it. */
  receive(session: Session, message: SourceMessage): Promise<Answer> {
    if (message.kind === 'sync' && message.sendsLibraries !== true && session === this.#session) {
      return this.#copyLibraries(session).then(() => this.receive(session, { kind: 'sync', sendsLibraries: true }));
    }
    const executing = message.kind === 'sync' || message.kind === 'take' ? this.#intake?.finish() : undefined;
    if (executing !== undefined) return executing.then(() => this.receive(session, message));
    if (linkOpeners.includes(message.kind)) this.#session = session;
    else if (session !== this.#session) return Promise.resolve(outdated);
    if (message.kind === 'take') this.#expectedKeys = message.keys;
    const answer = new Promise<Answer>((resolve) => { this.#waiting.push({ to: message.kind, session, resolve }); });
    this.#run((nowMs, task) => {
      if (message.kind === 'establish') task.open(nowMs);
      else task.received(nowMs, message);
    });
    if (message.kind === 'abort') this.#answer('abort', { kind: 'ok' });
    return answer;
  }

  /** Begins to receive the slots. */
  establish(session: Session): Promise<Answer> {
    this.task = new ImportTask({ id: this.id, peerId: this.peerId, ranges: this.ranges, silenceMs: this.#silenceMs });
    this.#startedMs = this.#host.now();
    this.#endedMs = 0;
    this.#failure = '';
    this.#isVoid = false;
    this.#shown = undefined;
    this.#flushes = this.#flushCount;
    this.requestAtMs = Infinity;
    session.who.bringsSlots = true;
    try {
      return this.receive(session, { kind: 'establish' });
    } catch (error) {
      // A task that was never opened has no deadline.
      this.fail(error);
      return Promise.resolve({ kind: 'aborted', reason: internalError });
    }
  }

  /**
   * Copies a piece of the source's stream, and has it executed. If that fails after the answer, the task fails. The
   * answer is a promise while too much waits.
   */
  apply(session: Session, shard: number, bytes: Uint8Array): Answer | Promise<Answer> {
    if (session !== this.#session) return outdated;
    const { task } = this;
    if (task?.isReceiving !== true) return this.#aborted();
    task.heard(this.#host.now());
    // The slots are still empty, so their sums follow the keys as they come.
    if (this.#intake === undefined) this.#host.sumKeys(task).catch(this.fail);
    this.#intake ??= new ImportIntake(this.#host, {
      onFailure: (reason) => (this.task === task ? this.giveUp(reason) : undefined),
      onFull: (isFull) => session.connection.hold(isFull),
    });
    const answer = (): Answer => (task.isReceiving ? { kind: 'ok' } : this.#aborted());
    return this.#intake.take(shard, bytes)?.then(answer) ?? answer();
  }

  /** Resolves when the pieces so far are executed, or the task has failed. */
  async executed(): Promise<Answer> {
    await this.#intake?.finish();
    return this.task?.isReceiving === true ? { kind: 'ok' } : this.#aborted();
  }

  /** Notes that the source is there. */
  heard(): void {
    this.task?.heard(this.#host.now());
  }

  /** Ends the task, unless the slots are this node's already. */
  giveUp(reason: string): void {
    this.#run((_, task) => task.broken(reason));
  }

  onDisconnect(session: Session): void {
    for (const waiting of this.#waiting.filter((each) => each.session === session)) this.#settleWaiting(waiting, this.#aborted());
    if (session === this.#session) this.#run((_, task) => task.unlinked('the connection was lost'));
  }

  /** Notes that the source has refused to begin, or cannot be reached. It is asked again later. */
  notBegun(reason: string): void {
    this.#failure = reason;
    this.#updatedMs = this.#host.now();
    if (this.task === undefined || this.task.isOver) this.requestAtMs = this.#updatedMs + retryMs;
  }

  /** Notes that the source begins when it can. It is asked again after a while, since it may fail before it comes to this node. */
  accepted(isNew: boolean): void {
    if (!isNew) this.retries--;
    if (this.task === undefined || this.task.isOver) this.requestAtMs = this.#host.now() + askAgainMs;
  }

  /** Has a migration that was asked for here not begin again. */
  end(reason: string): void {
    this.#isVoid = true;
    this.#failure = reason;
    this.#endedMs = this.#updatedMs = this.#host.now();
    this.requestAtMs = Infinity;
  }

  cancel(): boolean {
    if (this.isOver || (this.task !== undefined && ['taking', 'taken', 'ending', 'dropping'].includes(this.task.state) && !this.isRequested)) {
      return false;
    }
    if (this.task === undefined || this.task.isOver) {
      this.isCancelled = true;
      this.#endedMs = this.#updatedMs = this.#host.now();
      return true;
    }
    let isCancelled = this.task.state === 'dropping' && !this.isCancelled;
    this.#run((_, task) => {
      isCancelled = task.cancel() || isCancelled;
    });
    this.isCancelled ||= isCancelled;
    return isCancelled;
  }

  tick(): void {
    const { cluster } = this.#host;
    this.#endIfVoid();
    this.#run((nowMs, task) => {
      watchImport(task, cluster.state);
      if (task.isReceiving && this.#flushCount !== this.#flushes) task.broken('a database was flushed');
      // The source may be waiting for this node.
      if (this.#intake?.isExecuting === true) task.heard(nowMs);
      task.tick(nowMs);
    });
    // A defect may have kept the keys from being deleted, or the task from hearing of it.
    if (!this.#isDropping && (this.task?.state === 'clearing' || this.task?.state === 'dropping')) this.#drop().catch(this.fail);
    const isIdle = this.task?.isOver === true && this.task.state !== 'done';
    if (this.isRequested && !this.isCancelled && isIdle && this.requestAtMs === Infinity) this.requestAtMs = this.#host.now() + retryMs;
  }

  view(): JobView {
    const { task } = this;
    const { cluster } = this.#host;
    return {
      id: this.id, operation: 'import', ranges: this.ranges, sourceId: this.peerId, targetId: cluster.state.myId, state: this.#stateName(),
      isOver: this.isOver,
      failure: this.#failure || (task?.failure ?? ''), retries: Math.max(0, this.retries), createdMs: this.createdMs, startedMs: this.#startedMs,
      updatedMs: this.#updatedMs, heardMs: task?.heardMs ?? 0, endedMs: this.#endedMs, pausedMs: 0, lagBytes: 0,
    };
  }

  /** Ends a migration that was asked for here and can no longer begin. */
  #endIfVoid(): void {
    const { myself, state } = this.#host.cluster;
    if (this.isOver || this.#isVoid || !(this.task?.isOver ?? true)) return;
    const isTheirs = areOwned(state, this.ranges, this.peerId);
    if (isTheirs && !isReplica(myself)) return;
    this.end(isTheirs ? 'the destination has become a replica' : 'the slots are no longer served by the source');
  }

  #stateName(): JobView['state'] {
    if (this.isCancelled) return { redis: 'canceled', valkey: 'cancelled' };
    if (this.#isVoid && (this.task === undefined || this.task.isOver)) return stateNames.failed;
    if (this.task === undefined) return { redis: 'connecting', valkey: 'waiting-for-ack' };
    return stateNames[this.task.state];
  }

  get #silenceMs(): number {
    return Math.max(silenceMsMin, this.#host.cluster.settings.nodeTimeoutMs);
  }

  get #flushCount(): number {
    return this.#host.server.pool.control.settings[Setting.flushes]!;
  }

  #run(step: (nowMs: number, task: ImportTask) => void): void {
    const { task } = this;
    if (task === undefined) return;
    takeStep(this.#host, task, () => step(this.#host.now(), task), (output) => this.#perform(task, output), () => this.#stumble(task));
    if (task.state === this.#shown) return;
    this.#shown = task.state;
    this.#updatedMs = this.#host.now();
    if (task.isOver || task.state === 'taken') this.#endedMs ||= this.#updatedMs;
    if (!task.isReceiving) this.#closeClients();
    this.#host.settle();
  }

  /** Takes a defect for one of the task's steps. */
  readonly fail = (error: unknown): void => this.#run(() => { throw error; });

  /** Ends the link of the source, which asks again if it has to know what has become of the slots. */
  #stumble(task: ImportTask): void {
    task.stumbled(internalError);
    if (task.failure !== '') this.end(internalError);
    if (this.#session !== undefined) this.#host.server.door.closeNow(this.#session);
  }

  #perform(task: ImportTask, output: ImportOutput): void {
    const { server, cluster } = this.#host;
    switch (output.do) {
      case 'answer':
        this.#answer(output.to, output.answer);
        break;
      case 'keep': {
        const failure = cluster.changeMoves(output.change);
        task.kept(this.#host.now(), failure);
        if (failure === undefined && output.change.kind === 'take') {
          server.logger.notice(`Import ${this.id} has succeeded: the slots are this node's`);
        }
        break;
      }
      case 'hide':
      case 'show':
        this.#host.settle();
        break;
      case 'sync':
        this.#sync().catch(this.fail);
        break;
      case 'drop':
        this.#drop().catch(this.fail);
        break;
      case 'log':
        server.logger.notice(output.text);
        break;
    }
  }

  async #copyLibraries(session: Session): Promise<void> {
    const source = this.#host.cluster.state.nodes.get(this.peerId);
    if (source === undefined) return;
    for (const code of await fetchLibraries(this.#host, source)) await this.apply(session, libraryLane, libraryCommand(code));
  }

  async #sync(): Promise<void> {
    const synced = this.task;
    try {
      await Promise.all([this.#host.sync(), synced?.state === 'syncing' ? this.#expectKeys(synced) : undefined]);
      await this.#host.replicate(synced?.state === 'syncing');
    } catch (error) {
      if (this.task === synced) this.#run((_, task) => task.broken((error as Error).message));
    }
    const { cluster } = this.#host;
    // The source may have begun anew meanwhile.
    if (this.task !== synced) return;
    this.#run((nowMs, task) => {
      if (this.#flushCount !== this.#flushes) task.broken('a database was flushed');
      finishSync(task, cluster, nowMs);
    });
  }

  /** Rejects unless this node has the keys of the source, whatever may have changed them behind the import's back. */
  async #expectKeys(task: ImportTask): Promise<void> {
    const expected = this.#expectedKeys;
    const own = expected && await this.#host.sumKeys(task);
    if (expected === undefined || (own?.count === expected.count && own.digest === expected.digest)) return;
    const isAsMany = own === undefined || own.count === expected.count;
    throw new Error(isAsMany ? otherKeys : otherKeyCount(own.count, expected.count));
  }

  async #drop(): Promise<void> {
    this.#isDropping = true;
    try {
      this.#closeClients();
      if (await this.#host.drop(this.ranges)) this.#run((nowMs, task) => task.dropped(nowMs));
    } finally {
      this.#isDropping = false;
    }
  }

  #closeClients(): void {
    this.#intake?.close();
    this.#intake = undefined;
  }

  #answer(to: SourceMessage['kind'], answer: Answer): void {
    for (const waiting of this.#waiting.filter((each) => each.to === to)) this.#settleWaiting(waiting, answer);
  }

  #settleWaiting(waiting: Waiting, answer: Answer): void {
    this.#waiting.splice(this.#waiting.indexOf(waiting), 1);
    void this.#host.cluster.saved().then(() => waiting.resolve(answer));
  }

  #aborted(): Answer {
    return { kind: 'aborted', reason: this.task?.failure || 'the task is not under way' };
  }
}

/** What a source says first on a new link. */
const linkOpeners: readonly SourceMessage['kind'][] = ['establish', 'outcome', 'done'];
const outdated: Answer = { kind: 'aborted', reason: 'the task is not under way on this connection' };
const otherKeys = 'the destination has other keys in the slots than the source';
const retryMs = 1000;
const askAgainMs = 3000;
/** A source gives a sign of life each second. */
const silenceMsMin = 3000;

const stateNames: Readonly<Record<ImportState, JobView['state']>> = {
  opening: { redis: 'syncslots-reply', valkey: 'waiting-for-ack' },
  clearing: { redis: 'syncslots-reply', valkey: 'waiting-for-ack' },
  receiving: { redis: 'streaming-buffer', valkey: 'receiving-snapshot' },
  syncing: { redis: 'wait-stream-eof', valkey: 'failover-requested' },
  taking: { redis: 'takeover', valkey: 'failover-granted' },
  taken: { redis: 'completed', valkey: 'success' },
  dropping: { redis: 'failed', valkey: 'cleaning-up' },
  ending: { redis: 'takeover', valkey: 'cleaning-up' },
  done: { redis: 'completed', valkey: 'success' },
  failed: { redis: 'failed', valkey: 'failed' },
  cancelled: { redis: 'canceled', valkey: 'cancelled' },
};
