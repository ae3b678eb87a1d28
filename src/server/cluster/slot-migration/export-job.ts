/**
 * Carries out what the task of a migration's source asks for: talks to the destination, taps the slots that move and sends what
 * the shards give, holds back writers, and deletes the keys that have moved.
 */
import { migrationPieceBytes, migrationWindowBytes, tapBytes } from '../../../base/capacities.ts';
import { SLOT_COUNT } from '../../../base/crc16.ts';
import { guarded } from '../../../base/guarded.ts';
import { noteGarbage } from '../../../base/large-garbage.ts';
import type { EffectLog } from '../../../effects/effect-log.ts';
import {
  createTapLogs, doorAsReader, emptyTap, hasRoomToWalk, isTapEmpty, isWalkOver, isWritingKeys, takeFromTap, TapLoss,
} from '../../../effects/tap.ts';
import { ExportTask } from '../../../cluster/migration/export-task.ts';
import type { ExportOutput, ExportParts, ExportState } from '../../../cluster/migration/export-task.ts';
import { Flight } from '../../../cluster/migration/flight.ts';
import type { Answer, SourceMessage } from '../../../cluster/migration/message.ts';
import type { MoveChange } from '../../../cluster/migration/moves.ts';
import { slotsOfRanges } from '../../../cluster/migration/ranges.ts';
import { watchExport } from '../../../cluster/migration/watch.ts';
import type { NodeInfo } from '../../../cluster/node-info.ts';
import { maxEpoch } from '../../../cluster/state.ts';
import { destinationOf } from '../../../cluster/sync/holding.ts';
import type { JobView } from '../../../commands/call/moves.ts';
import type { JobHost } from './job.ts';
import { MigrationLink } from './migration-link.ts';
import { internalError, takeStep } from './task-steps.ts';
import type { TaskLink } from './task-link.ts';
import { ValkeyLink } from './valkey-link.ts';
import { awaitValkeyReplicas } from './valkey-replicas.ts';

/**
 * A piece costs the destination about as much whatever its size. So while this many are unanswered, changes gather in
 * their taps up to this size. Otherwise small pieces would fill the window, and the lag would never get below it.
 */
const [smallPiecesMax, gatheredBytes] = [32, 16 * 1024];

let jobCount = 0;

export class ExportJob {
  readonly task: ExportTask;
  readonly slots: readonly number[];
  readonly createdMs: number;
  readonly #host: JobHost;
  #link: TaskLink | undefined;
  /** Whether the destination is a Valkey, which is found out by what it answers first. */
  #isToValkey = false;
  #startedMs = 0;
  #updatedMs: number;
  #endedMs = 0;
  #shown: ExportState;
  /** The number of bytes that were sent and are not applied yet. */
  #unappliedBytes = 0;
  #flight = new Flight();
  /** How many of these make large keys that a shard had to write at once. They do not count against the limit for changes. */
  #keyBytes = 0;
  /** The tap's log of each shard; empty while there is no tap. */
  #taps: readonly EffectLog[] = [];
  /** What has been taken from them and is not sent yet. It counts as unapplied. */
  readonly #taken: { readonly shard: number; readonly piece: Buffer }[] = [];
  /** Unlike the task's id, it differs from that of an earlier attempt, which a thread may still know. */
  readonly #tapId = `export-${++jobCount}`;
  #stream: 'none' | 'open' | 'closing' = 'none';
  /** Whether the shards have executed everything that came before the pause. */
  #isBarrierPassed = false;
  #pausedAtMs = 0;
  isTrimmed = false;
  #isRunning = false;
  #hasStumbled = false;

  constructor(host: JobHost, task: ExportTask, nowMs: number) {
    this.#host = host;
    this.task = task;
    this.slots = [...slotsOfRanges(task.ranges)];
    this.createdMs = nowMs;
    this.#updatedMs = nowMs;
    this.#shown = task.state;
  }

  static begin(host: JobHost, parts: ExportParts): ExportJob {
    return new ExportJob(host, new ExportTask(parts), host.now());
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
    return this.#stream !== 'none';
  }

  /** Whether clients still have to wait for the slots that are being handed over. */
  get isPatient(): boolean {
    return this.#pausedAtMs !== 0 &&
      this.#host.now() - this.#pausedAtMs <= this.#host.server.config.values['cluster-slot-migration-write-pause-timeout'];
  }

  get isPaused(): boolean {
    return this.#pausedAtMs !== 0;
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
      if (this.#stream === 'open' && this.#isTapLost) this.task.broken(nowMs, this.#reasonOfLoss());
      if (this.isTrimmed) this.task.trimmed(nowMs);
      this.task.tick(nowMs);
    });
    this.pump();
  }

  /**
   * Sends what the tap has. Once the destination has everything, keys that still expire here concern nobody; the tap is then only
   * emptied, so that no shard waits for room.
   */
  readonly pump = guarded((error) => this.#fail(error), (): void => {
    if (this.#isDiscarding) return this.#discard();
    if (this.#stream !== 'open' || this.#link === undefined) return;
    const { control } = this.#host.server.pool;
    const leastBytes = this.#flight.pieceCount < smallPiecesMax || this.isPaused ? 0 : gatheredBytes;
    for (const [shard, tap] of this.#taps.entries()) {
      while (this.#mayTake(tap, leastBytes)) if (!this.#take(shard, tap)) return;
      if (!isWalkOver(tap) && hasRoomToWalk(tap)) control.wakeShard(shard);
    }
    for (let next = this.#taken.shift(); next !== undefined; next = this.#taken.shift()) {
      this.#flight.noteSent(this.#host.now(), next.piece.length);
      this.#link?.sendData(next.shard, next.piece);
    }
    if (!this.#isRunning) this.#look();
  });

  /** Is called in the middle of a command or a sleep of the main thread, so it only takes what `pump` will send. */
  readonly #makeRoom = (): void => {
    if (this.#isDiscarding) return this.#discard();
    for (const [shard, tap] of this.#taps.entries()) while (isCrowded(tap) && this.#take(shard, tap));
  };

  view(): JobView {
    const { task } = this;
    return {
      id: task.id, operation: 'export', ranges: task.ranges, sourceId: this.#host.cluster.state.myId, targetId: task.peerId,
      state: stateNames[task.state], isOver: task.isOver, failure: task.failure, retries: 0, createdMs: this.createdMs, startedMs: this.#startedMs,
      updatedMs: this.#updatedMs, heardMs: task.heardMs, endedMs: this.#endedMs, pausedMs: task.pausedMs, lagBytes: this.#lagBytes,
    };
  }

  /** Whether the tap lacks changes. That is never for lack of room, since shards wait for it. */
  get #isTapLost(): boolean {
    return this.#taps.some((tap) => tap.isLost);
  }

  get #lagBytes(): number {
    if (this.#stream !== 'open') return this.#unappliedBytes;
    return this.#taps.reduce((sum, tap) => sum + ((tap.written - tap.consumed) | 0), this.#unappliedBytes);
  }

  #mayTake(tap: EffectLog, leastBytes: number): boolean {
    // The window counts against the output limit.
    const { hardBytes } = this.#host.server.config.values['client-output-buffer-limit'].replica;
    // Bug switch migration-window-suits-no-distance: 131072.
    const windowBytes = Math.min(migrationWindowBytes, (hardBytes || Infinity) / 8);
    const isDue = this.#unappliedBytes < windowBytes && ((tap.written - tap.consumed) | 0) >= leastBytes;
    return !isTapEmpty(tap) && (isDue || isCrowded(tap));
  }

  /** Returns false if the tap is lost. */
  #take(shard: number, tap: EffectLog): boolean {
    const piece = takeFromTap(tap, migrationPieceBytes);
    if (piece === undefined) return false;
    this.#unappliedBytes += piece.length;
    if (isWritingKeys(tap)) this.#keyBytes += piece.length;
    this.#taken.push({ shard, piece });
    return true;
  }

  get #isDiscarding(): boolean {
    return this.#stream === 'closing' || (this.#stream === 'open' && this.task.isPastReturn);
  }

  #discard(): void {
    this.#taps.forEach(emptyTap);
    this.#taken.length = 0;
  }

  #reasonOfLoss(): string {
    const causes = this.#taps.map((tap) => tap.lossCause);
    if (causes.includes(TapLoss.databasesChanged)) return 'a database was flushed';
    if (causes.includes(TapLoss.unreadableValue)) return 'a value cannot be read from disk';
    return 'a large key changed while it was being sent';
  }

  /** Tells the task how far the stream is. */
  #look(): void {
    const { cluster } = this.#host;
    const lagBytes = this.#lagBytes;
    const { hardBytes } = this.#host.server.config.values['client-output-buffer-limit'].replica;
    this.#keyBytes = Math.min(this.#keyBytes, this.#unappliedBytes);
    this.#run((nowMs) => {
      if (hardBytes > 0 && lagBytes - this.#keyBytes > hardBytes) this.task.broken(nowMs, 'the other node does not keep up with the changes');
      if (this.#taps.every(isWalkOver)) this.task.copied(nowMs);
      this.task.progress(nowMs, lagBytes - this.#flight.travellingBytes(nowMs));
      if (this.#isBarrierPassed && lagBytes === 0 && !this.#isTapLost) this.task.drained(nowMs, maxEpoch(cluster.state));
    });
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
    if (this.#stream === 'open') this.#closeStream().catch(this.#fail);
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
    if (isDecisive && this.#host.cluster.isSaving) await this.#host.cluster.saved();
    if (term !== undefined && isDecisive && !await term.commit()) return;
    if (link === this.#link) link?.send(message, state.myId, this.task.ranges);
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
    const peer = cluster.state.nodes.get(destinationOf(cluster.state, this.task.id, this.task.peerId));
    const fail = (reason: string): void => this.#run((nowMs) => this.task.unlinked(nowMs, reason));
    if (peer === undefined) {
      queueMicrotask(guarded(this.#fail, () => fail('the other node is not known')));
      return;
    }
    this.#unappliedBytes = 0;
    this.#flight = new Flight();
    try {
      const link: TaskLink = new (this.#isToValkey ? ValkeyLink : MigrationLink)(this.#host, peer, this.task.id, {
        onAnswer: (to, answer) => {
          if (to === 'sync' && this.#isToValkey) this.#awaitValkeyReplicas(peer).catch(this.#fail);
          else if (to !== 'request') this.#run((nowMs) => this.task.answered(nowMs, to, answer));
        },
        onApplied: (byteCount) => {
          this.#unappliedBytes -= byteCount;
          if (byteCount > 0) this.#flight.noteAnswered(this.#host.now());
          this.task.heard(this.#host.now());
          this.pump();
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

  async #awaitValkeyReplicas(destination: NodeInfo): Promise<void> {
    const reason = await awaitValkeyReplicas(this.#host, destination);
    const answer: Answer = reason === undefined ? { kind: 'ok' } : { kind: 'aborted', reason };
    this.#run((nowMs) => this.task.answered(nowMs, 'sync', answer));
  }

  async #openStream(): Promise<void> {
    // The taps are read at once, since a worker that waits for room in one may have yet to open another.
    this.#stream = 'open';
    this.#host.settle();
    const { server } = this.#host;
    const { control, effectLogs, keyspaces } = server.pool;
    const slots = new Uint8Array(SLOT_COUNT);
    for (const slot of this.slots) slots[slot] = 1;
    const options = { id: this.#tapId, slots, databases: new Uint8Array(keyspaces[0]!.databaseCount).fill(1), mayFallBehind: false };
    this.#taps = createTapLogs(effectLogs.length, tapBytes, effectLogs[0]!.control, doorAsReader(control, false));
    const tap = { ...options, logs: this.#taps.map(({ handle }) => handle) };
    server.pool.feedReaders.add(this.#makeRoom);
    server.persistence.snapshots.announce(tap);
    await server.order(() => ({ order: 'open-tap', id: tap.id }));
    this.pump();
  }

  async #closeStream(): Promise<void> {
    this.#stream = 'closing';
    if (await this.#host.insist(() => this.#host.server.order(() => ({ order: 'close-tap', id: this.#tapId }))) === undefined) return;
    this.#host.server.persistence.snapshots.withdraw(this.#tapId);
    this.#host.server.pool.feedReaders.delete(this.#makeRoom);
    this.#taken.length = 0;
    noteGarbage(this.#taps.length * tapBytes);
    this.#taps = [];
    this.#stream = 'none';
    this.#host.settle();
  }

  async #pause(): Promise<void> {
    this.#pausedAtMs = this.#host.now();
    this.#host.settle();
    await this.#host.server.door.alone.ended();
    await this.#host.server.order(() => ({ order: 'hello' }));
    this.#isBarrierPassed = this.task.isHandingOver;
    this.pump();
  }

  #resume(): void {
    this.#isBarrierPassed = false;
    this.#pausedAtMs = 0;
    this.#host.settle();
  }

  async #trim(): Promise<void> {
    this.#host.settle();
    if (!(await this.#host.drop(this.slots))) return;
    this.isTrimmed = true;
    this.#host.settle();
    this.#run((nowMs) => this.task.trimmed(nowMs));
  }
}

/** Whether a tap has to be read even though the destination is behind. */
function isCrowded(tap: EffectLog): boolean {
  return !isTapEmpty(tap) && tap.freeBytes < (tap.capacityBytes / 8) * 5;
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
