/**
 * Carries out what the task of a migration's source asks for: talks to the destination, taps the slots that move and sends what
 * the shards give, holds back writers, and deletes the keys that have moved.
 */
import { tapBytes } from '../../../base/capacities.ts';
import { SLOT_COUNT } from '../../../base/crc16.ts';
import { guarded } from '../../../base/guarded.ts';
import { createTapLogs, doorAsReader } from '../../../effects/tap.ts';
import { ExportTask, quietBytes } from '../../../cluster/migration/export-task.ts';
import type { ExportOutput, ExportParts, ExportState } from '../../../cluster/migration/export-task.ts';
import type { Answer, SourceMessage } from '../../../cluster/migration/message.ts';
import type { MoveChange } from '../../../cluster/migration/moves.ts';
import { watchExport } from '../../../cluster/migration/watch.ts';
import { maxEpoch } from '../../../cluster/state.ts';
import { destinationOf } from '../../../cluster/sync/holding.ts';
import type { JobView } from '../../../commands/call/moves.ts';
import { addSummaries, type KeySummary } from '../../../keyspace/key-digests.ts';
import { carryOut } from '../../persistence/carry-out.ts';
import { ExportStream } from './export-stream.ts';
import type { JobHost, Peer } from './job.ts';
import { MigrationLink } from './migration-link.ts';
import { internalError, takeStep } from './task-steps.ts';
import type { TaskLink } from './task-link.ts';
import { ValkeyLink } from './valkey-link.ts';
import { awaitValkeyReplicas } from './valkey-replicas.ts';

/** Writers may be ahead of their share by this part of the window. */
const allowedShare = 1 / 16;
/** Writers do not wait for a destination that has been silent for longer. It is asked for a sign each second. */
const stalledMs = 1500;

let jobCount = 0;

export class ExportJob {
  readonly task: ExportTask;
  readonly createdMs: number;
  readonly #host: JobHost;
  #link: TaskLink | undefined;
  #login: Peer['login'];
  /** Whether the destination is a Valkey, which is found out by what it answers first. */
  #isToValkey = false;
  #startedMs = 0;
  #updatedMs: number;
  #endedMs = 0;
  #shown: ExportState;
  /** Undefined while there is no tap. */
  #stream: ExportStream | undefined;
  #isClosing = false;
  /** Whether the destination has answered since the task was last told how far the stream is. */
  #hasNews = false;
  /** Unlike the task's id, it differs from that of an earlier attempt, which a thread may still know. */
  readonly #tapId = `export-${++jobCount}`;
  /** Whether the shards have executed everything that came before the pause. */
  #isBarrierPassed = false;
  #pausedAtMs = 0;
  /** Whether the keys have been summed up once, so that the pause does not have to wait for that. */
  #isSummed = false;
  /** The keys in the slots when the shards passed the barrier. */
  #sentKeys: KeySummary | undefined;
  isTrimmed = false;
  #isRunning = false;
  #hasStumbled = false;

  constructor(host: JobHost, task: ExportTask, nowMs: number) {
    this.#host = host;
    this.task = task;
    this.createdMs = nowMs;
    this.#updatedMs = nowMs;
    this.#shown = task.state;
  }

  static begin(host: JobHost, parts: ExportParts, login?: Peer['login']): ExportJob {
    const job = new ExportJob(host, new ExportTask(parts), host.now());
    job.#login = login;
    return job;
  }

  static restore(host: JobHost, parts: ExportParts, role: 'granted' | 'trimming'): ExportJob {
    const nowMs = host.now();
    const job = new ExportJob(host, ExportTask.restored(parts, role, nowMs), nowMs);
    job.#startedMs = nowMs;
    job.#run(() => {});
    return job;
  }

  get isStarted(): boolean {
    return this.#startedMs !== 0;
  }

  get hasTap(): boolean {
    return this.#stream !== undefined;
  }

  /** Whether clients still have to wait for the slots that are being handed over. */
  get isPatient(): boolean {
    return this.#pausedAtMs !== 0 &&
      this.#host.now() - this.#pausedAtMs <= this.#host.server.config.values['cluster-slot-migration-write-pause-timeout'];
  }

  get isPaused(): boolean {
    return this.#pausedAtMs !== 0;
  }

  /** Whether writes to the slots wait, for the hand-over or for the brake. */
  get holdsWrites(): boolean {
    return this.isPaused || (this.#stream?.brake.isOn === true && !this.#isDiscarding && !this.task.isOver);
  }

  start(): void {
    this.#startedMs = this.#host.now();
    this.#run((nowMs) => this.task.start(nowMs));
  }

  cancel(): boolean {
    let isCancelled = false;
    this.#run((nowMs) => {
      isCancelled = this.task.cancel(nowMs);
    });
    return isCancelled;
  }

  tick(): void {
    if (this.task.isOver || !this.isStarted) return;
    this.#run((nowMs) => {
      watchExport(this.task, this.#host.cluster.state, nowMs, this.#host.cluster.term !== undefined);
      const loss = this.#isClosing ? undefined : this.#stream?.loss;
      if (loss !== undefined) this.task.broken(nowMs, loss);
      if (this.isTrimmed) this.task.trimmed(nowMs);
      this.task.tick(nowMs);
    });
    this.pump(true);
  }

  /**
   * Sends what the tap has; with `sendsAll` also small pieces. Once the destination has everything, keys that still
   * expire here concern nobody, and the tap is only emptied.
   */
  readonly pump = guarded((error) => this.#fail(error), (sendsAll: boolean): void => {
    const stream = this.#stream;
    if (this.#isDiscarding) return stream?.discard();
    if (stream === undefined || this.#link === undefined) return;
    const areWritersHeld = this.isPaused || stream.brake.isOn;
    const hasSent = stream.send(this.#link, sendsAll || areWritersHeld);
    if (!this.#isRunning && (hasSent || sendsAll || this.#hasNews)) this.#look(stream);
  });

  readonly #makeRoom = (): void => (this.#isDiscarding ? this.#stream?.discard() : this.#stream?.makeRoom());

  view(): JobView {
    const { task } = this;
    return {
      id: task.id, operation: 'export', ranges: task.ranges, sourceId: this.#host.cluster.state.myId, targetId: task.peerId,
      state: stateNames[task.state], isOver: task.isOver, failure: task.failure, retries: 0, createdMs: this.createdMs, startedMs: this.#startedMs,
      updatedMs: this.#updatedMs, heardMs: task.heardMs, endedMs: this.#endedMs, pausedMs: task.pausedMs,
      lagBytes: this.#stream?.lagBytes ?? 0,
    };
  }

  get #isDiscarding(): boolean {
    return this.#isClosing || this.task.isPastReturn;
  }

  /** Tells the task and the brake how far the stream is. */
  #look(stream: ExportStream): void {
    const { task } = this;
    const wasBraking = stream.brake.isOn;
    this.#hasNews = false;
    this.#run((nowMs) => {
      const { lagBytes } = stream;
      if (stream.limitedBytes > stream.hardBytes) task.broken(nowMs, 'the other node does not keep up with the changes');
      task.progress(nowMs, lagBytes - stream.travellingBytes(nowMs));
      if (stream.isCopied && this.#isSummed) task.copied(nowMs);
      const isDrained = this.#isBarrierPassed && lagBytes === 0 && stream.loss === undefined;
      if (isDrained) task.drained(nowMs, maxEpoch(this.#host.cluster.state));
      stream.brake.look(this.#isBehind(stream, nowMs), stream.windowBytes * allowedShare);
    });
    if (stream.brake.isOn !== wasBraking) this.#host.settle();
  }

  /** Whether writers have to keep to their share. */
  #isBehind(stream: ExportStream, nowMs: number): boolean {
    const { state, heardMs } = this.task;
    // The destination takes nothing in while it waits for its disk and replicas.
    if (state === 'syncing') return stream.limitedBytes > stream.hardBytes / 4;
    // What waits in the taps during the walks is mostly keys.
    const waitingBytes = state === 'copying' ? stream.unappliedBytes : stream.lagBytes;
    const quiet = Math.min(quietBytes, stream.windowBytes / 2);
    const isWindowFull = stream.unappliedBytes >= stream.windowBytes;
    return (isWindowFull || waitingBytes - stream.travellingBytes(nowMs) > quiet) && nowMs - heardMs < stalledMs;
  }

  /** Makes the task take a step, and carries out what it asks for. */
  #run(step: (nowMs: number) => void): void {
    const isOuter = !this.#isRunning;
    this.#isRunning = true;
    takeStep(this.#host, this.task, () => step(this.#host.now()), (output) => this.#perform(output), () => this.#stumble());
    if (isOuter) this.#isRunning = false;
    if (this.#hasStumbled) this.#letGo();
    if (this.task.state === this.#shown) return;
    this.#shown = this.task.state;
    this.#updatedMs = this.#host.now();
    if (this.task.isOver || this.task.state === 'trimming') this.#endedMs ||= this.#updatedMs;
    this.#host.settle();
  }

  /** Takes a defect for one of the task's steps. */
  readonly #fail = (error: unknown): void => this.#run(() => { throw error; });

  #stumble(): void {
    this.#hasStumbled = true;
    this.#link?.close();
    this.#link = undefined;
    this.task.stumbled(this.#host.now(), internalError);
  }

  /** Ends the tap and the pause of a task that has no use for them, if a defect has kept it from saying so. */
  #letGo(): void {
    if (!this.task.isOver && this.task.state !== 'trimming' && this.task.state !== 'ending') return;
    if (this.#stream !== undefined && !this.#isClosing) this.#closeStream().catch(this.#fail);
    if (this.#pausedAtMs !== 0) this.#resume();
  }

  #perform(output: ExportOutput): void {
    const { server } = this.#host;
    switch (output.do) {
      case 'connect':
        this.#connect();
        break;
      case 'disconnect':
        this.#link?.close();
        this.#link = undefined;
        break;
      case 'send':
        this.#send(output.message).catch(this.#fail);
        break;
      case 'keep':
        this.task.kept(this.#host.now(), this.#keep(output.change));
        break;
      case 'start-stream':
        this.#openStream().catch(this.#fail);
        break;
      case 'stop-stream':
        this.#closeStream().catch(this.#fail);
        break;
      case 'pause':
        this.#pause().catch(this.#fail);
        break;
      case 'resume':
        this.#resume();
        break;
      case 'trim':
        this.#trim().catch(this.#fail);
        break;
      case 'log':
        server.logger.notice(output.text);
        break;
    }
  }

  /** The destination hears of a grant, and of its end, only when a restart or a synchronous successor knows it. */
  async #send(message: SourceMessage): Promise<void> {
    const { term, state } = this.#host.cluster;
    const link = this.#link;
    const isDecisive = message.kind === 'take' || message.kind === 'done';
    const sent = message.kind === 'take' ? { ...message, keys: this.#sentKeys! } : message;
    if (isDecisive && this.#host.cluster.isSaving) await this.#host.cluster.saved();
    if (term !== undefined && isDecisive && !await term.commit()) return;
    if (link === this.#link) link?.send(sent, state.myId, this.task.ranges);
  }

  #keep(change: MoveChange): string | undefined {
    const { cluster } = this.#host;
    if (change.kind === 'give' && !cluster.state.nodes.has(this.task.peerId)) return 'the other node is no member of the cluster any more';
    const failure = cluster.changeMoves(change);
    if (failure === undefined && change.kind === 'give') this.#host.server.logger.notice(`Migration ${this.task.id} has succeeded: the slots are ${this.task.peerId}'s`);
    return failure;
  }

  /** Connects to the destination. `onReady` is called once it can be asked. */
  #connect(onReady: (nowMs: number) => void = (nowMs) => this.task.linked(nowMs)): void {
    const { cluster } = this.#host;
    const node = cluster.state.nodes.get(destinationOf(cluster.state, this.task.id, this.task.peerId));
    const peer = node && { ...node, login: this.#login };
    const fail = (reason: string): void => this.#run((nowMs) => this.task.unlinked(nowMs, reason));
    if (peer === undefined) {
      queueMicrotask(guarded(this.#fail, () => fail('the other node is not known')));
      return;
    }
    try {
      const link: TaskLink = new (this.#isToValkey ? ValkeyLink : MigrationLink)(this.#host, peer, this.task.id, {
        onAnswer: (to, answer) => {
          if (to === 'sync' && this.#isToValkey) this.#awaitValkeyReplicas(peer).catch(this.#fail);
          else if (to !== 'request') this.#run((nowMs) => this.task.answered(nowMs, to, answer));
        },
        onApplied: (byteCount) => {
          if (byteCount > 0) this.#stream?.noteApplied(byteCount);
          this.task.heard(this.#host.now());
          this.#hasNews = true;
          this.pump(false);
        },
        onEnd: (reason) => {
          this.#link = undefined;
          fail(reason);
        },
        onForeign: (kind) => {
          this.#isToValkey = true;
          this.#connect(() => this.#link?.send({ kind }, cluster.state.myId, this.task.ranges));
        },
        onDefect: this.#fail,
        onReady: () => {
          if (this.#link === link) this.#run(onReady);
        },
      });
      this.#link = link;
    } catch (error) {
      queueMicrotask(guarded(this.#fail, () => fail((error as Error).message)));
    }
  }

  async #awaitValkeyReplicas(destination: Peer): Promise<void> {
    const reason = await awaitValkeyReplicas(this.#host, destination);
    const answer: Answer = reason === undefined ? { kind: 'ok' } : { kind: 'aborted', reason };
    this.#run((nowMs) => this.task.answered(nowMs, 'sync', answer));
  }

  async #openStream(): Promise<void> {
    const { server } = this.#host;
    const { control, effectLogs, keyspaces } = server.pool;
    const slots = new Uint8Array(SLOT_COUNT);
    for (const { start, end } of this.task.ranges) slots.fill(1, start, end + 1);
    const options = { id: this.#tapId, slots, databases: new Uint8Array(keyspaces[0]!.databaseCount).fill(1), mayFallBehind: false };
    const logs = createTapLogs(effectLogs.length, tapBytes, effectLogs[0]!.control, doorAsReader(control, false));
    const tap = { ...options, logs: logs.map(({ handle }) => handle) };
    // The taps are read at once, since a worker that waits for room in one may have yet to open another.
    this.#stream = new ExportStream(this.#host, logs, () => this.pump(false));
    this.#host.settle();
    server.pool.feedReaders.add(this.#makeRoom);
    server.persistence.snapshots.announce(tap);
    await server.order(() => ({ order: 'open-tap', id: tap.id }));
    this.pump(true);
    this.#isSummed = await this.#host.sumKeys(this.task) !== undefined;
    this.pump(true);
  }

  async #closeStream(): Promise<void> {
    this.#isClosing = true;
    if (await this.#host.insist(() => this.#host.server.order(() => ({ order: 'close-tap', id: this.#tapId }))) === undefined) return;
    this.#host.server.persistence.snapshots.withdraw(this.#tapId);
    this.#host.server.pool.feedReaders.delete(this.#makeRoom);
    this.#stream?.free();
    this.#stream = undefined;
    this.#host.settle();
  }

  async #pause(): Promise<void> {
    this.#pausedAtMs = this.#host.now();
    this.#host.settle();
    await this.#host.server.door.alone.ended();
    const order = { order: 'seal-tap', id: this.#tapId, slots: this.task.ranges } as const;
    this.#sentKeys = addSummaries(await carryOut(this.#host.server, () => order) as KeySummary[]);
    this.#isBarrierPassed = this.task.isHandingOver;
    this.pump(true);
  }

  #resume(): void {
    this.#isBarrierPassed = false;
    this.#pausedAtMs = 0;
    this.#host.settle();
  }

  async #trim(): Promise<void> {
    this.#host.settle();
    if (!(await this.#host.drop(this.task.ranges))) return;
    this.isTrimmed = true;
    this.#host.settle();
    this.#run((nowMs) => this.task.trimmed(nowMs));
  }
}

const stateNames: Readonly<Record<ExportState, JobView['state']>> = {
  'connecting': { redis: 'connecting', valkey: 'connecting' },
  'establishing': { redis: 'connecting', valkey: 'reading-establish-response' },
  'copying': { redis: 'send-bulk-and-stream', valkey: 'snapshotting' },
  'catching-up': { redis: 'send-stream', valkey: 'replicating' },
  'syncing': { redis: 'send-stream', valkey: 'replicating' },
  'settling': { redis: 'send-stream', valkey: 'waiting-to-pause' },
  'pausing': { redis: 'handoff-prep', valkey: 'failover-paused' },
  'promised': { redis: 'handoff-prep', valkey: 'failover-paused' },
  'granted': { redis: 'handoff', valkey: 'failover-granted' },
  'doubtful': { redis: 'handoff', valkey: 'failover-granted' },
  'giving': { redis: 'handoff', valkey: 'failover-granted' },
  'returning': { redis: 'handoff', valkey: 'failover-granted' },
  'trimming': { redis: 'completed', valkey: 'success' },
  'ending': { redis: 'completed', valkey: 'success' },
  'done': { redis: 'completed', valkey: 'success' },
  'failed': { redis: 'failed', valkey: 'failed' },
  'cancelled': { redis: 'canceled', valkey: 'cancelled' },
};
