/**
 * A migration as its source sees it, as a state machine. Time, answers and the results of work come in; messages, work and
 * changes to be saved go out.
 *
 *   connecting ─ establishing ─ copying ─ catching-up ─ syncing ─ settling ─ pausing ─ promised ─ granted ─ giving ─ trimming ─ ending ─ done
 *        └────────────┴────────────┴───────────┴───────────┴─────────┴──────────┤          │          │
 *                                                                               ▼          ▼          ▼
 *                                                              failed, cancelled ◀─── returning ◀─ doubtful
 *
 * Up to `pausing` the source may end the task on its own. The grant is saved while the last changes are under way (`promised`), and
 * is taken back (`returning`) if they do not arrive. Once the destination is told of the grant it may own the slots, so the source no
 * longer serves them until it knows: it is `granted` while it waits for the answer, and `doubtful` when the answer got lost. A
 * `keep` is always the last output of its step; the caller answers it with `kept`.
 */
import type { Answer, SourceMessage } from './message.ts';
import type { MoveChange } from './moves.ts';
import type { Range } from './ranges.ts';

export type ExportState =
  | 'connecting' | 'establishing' | 'copying' | 'catching-up' | 'syncing' | 'settling' | 'pausing' | 'promised'
  | 'granted' | 'doubtful' | 'giving' | 'returning' | 'trimming' | 'ending' | 'done' | 'failed' | 'cancelled';

export type ExportOutput =
  | { readonly do: 'connect' | 'disconnect' }
  | { readonly do: 'send'; readonly message: SourceMessage }
  | { readonly do: 'keep'; readonly change: MoveChange }
  /** Begins to send all keys of the slots and every change of them from then on, or ends that. */
  | { readonly do: 'start-stream' | 'stop-stream' }
  /**
   * Holds back writes to the slots, or lets them go on. The caller says `drained` when the destination has applied all earlier
   * writes.
   */
  | { readonly do: 'pause' | 'resume' }
  /** Deletes the keys of the slots. The caller says `trimmed` after that. */
  | { readonly do: 'trim' }
  | { readonly do: 'log'; readonly text: string };

export interface ExportLimits {
  /** How long writes may be held back before the source gives up, or asks for the outcome. */
  readonly pauseMs: number;
  /** Writes may be paused when no more than this many bytes of changes are under way. */
  readonly lagBytes: number;
  /** The link counts as lost if no answer comes for this time. */
  readonly silenceMs: number;
}

export interface ExportParts {
  readonly id: string;
  readonly peerId: string;
  readonly ranges: readonly Range[];
  readonly limits: ExportLimits;
}

/** The time between two attempts to reach the destination. */
const retryMs = 200;
const aliveMs = 1000;
/** The bytes under way below which putting off the pause would gain nothing. */
export const quietBytes = 64 * 1024;
const settlingMs = 1000;
/** The nodes and their clients get this time before and after the hand-over, for what has been waiting meanwhile. */
const restMs = 200;

/** What an event leads to. `-` is nothing; `wait` is that too, but the task ends later as the event wants it. */
type Step = '-' | 'wait' | 'end' | 'promise' | 'return' | 'doubt' | 'give' | 'trim' | 'release' | 'finish';

/** What is not the usual course of a task, by the state in which it happens. All states up to `pausing` are `early`. */
const stepsOf = {
  //            early      promised   granted    doubtful   giving     returning  trimming   ending
  unlinked:    ['end',     'return',  'doubt',   '-',       '-',       '-',       '-',       '-'],
  broken:      ['end',     'return',  '-',       '-',       '-',       '-',       '-',       '-'],
  timedOut:    ['end',     'return',  'doubt',   '-',       '-',       '-',       '-',       '-'],
  cancelled:   ['end',     'return',  'doubt',   'wait',    '-',       '-',       '-',       '-'],
  slotsLost:   ['end',     'return',  'give',    'give',    '-',       '-',       '-',       '-'],
  peerLost:    ['end',     'return',  'return',  'return',  '-',       '-',       'release', '-'],
  taken:       ['-',       '-',       'give',    'give',    '-',       '-',       '-',       '-'],
  notTaken:    ['-',       '-',       'return',  'return',  '-',       '-',       '-',       '-'],
  released:    ['-',       '-',       '-',       '-',       '-',       '-',       'release', '-'],
  kept:        ['promise', '-',       '-',       '-',       'trim',    'end',     '-',       'finish'],
  notKept:     ['end',     '-',       '-',       '-',       'doubt',   'doubt',   '-',       'trim'],
  stumbled:    ['end',     'return',  'doubt',   '-',       'doubt',   'doubt',   '-',       'trim'],
} as const satisfies Readonly<Record<string, readonly Step[]>>;

type Event = keyof typeof stepsOf;

/** The column of each state in the table; the others are over. */
const columns: Readonly<Partial<Record<ExportState, number>>> = {
  connecting: 0, establishing: 0, copying: 0, 'catching-up': 0, syncing: 0, settling: 0, pausing: 0,
  promised: 1, granted: 2, doubtful: 3, giving: 4, returning: 5, trimming: 6, ending: 7,
};

export class ExportTask {
  readonly id: string;
  readonly peerId: string;
  readonly ranges: readonly Range[];
  state: ExportState = 'connecting';
  /** The reason why the task failed. */
  failure = '';
  /** How long writes were held back, in milliseconds. */
  pausedMs = 0;
  heardMs = 0;
  readonly #limits: ExportLimits;
  #outputs: ExportOutput[] = [];
  /** When the state or the attempt to connect began. */
  #sinceMs = 0;
  #doubtfulSinceMs = 0;
  /** When writes were held back; undefined while they are not. */
  #pausedAtMs: number | undefined;
  #isStreaming = false;
  #link: 'none' | 'opening' | 'open' = 'none';
  #retryAtMs = 0;
  #aliveAtMs = 0;
  #lagBytes = 0;
  /** What the task is if it ends without success. */
  #ending: 'failed' | 'cancelled' = 'failed';
  #trim: 'due' | 'running' | 'done' = 'due';
  #trimAtMs = 0;
  /** Whether the destination has forgotten the task. */
  #isReleased = false;

  constructor({ id, peerId, ranges, limits }: ExportParts) {
    this.id = id;
    this.peerId = peerId;
    this.ranges = ranges;
    this.#limits = limits;
  }

  /** Makes a task that was under way according to nodes.conf, which says how far it had come. */
  static restored(parts: ExportParts, role: 'granted' | 'trimming', nowMs: number): ExportTask {
    const task = new ExportTask(parts);
    if (role === 'granted') task.#enter('doubtful', nowMs);
    else task.#beginTrimming(nowMs);
    return task;
  }

  takeOutputs(): ExportOutput[] {
    const outputs = this.#outputs;
    this.#outputs = [];
    return outputs;
  }

  get isOver(): boolean {
    return this.state === 'done' || this.state === 'failed' || this.state === 'cancelled';
  }

  /** Whether the destination owns the slots, or may own them. */
  get isPastReturn(): boolean {
    return this.state === 'done' || (columns[this.state] ?? 0) >= columns.granted!;
  }

  /** Whether writes wait until the destination has applied the last changes. */
  get isHandingOver(): boolean {
    return this.state === 'pausing' || this.state === 'promised';
  }

  start(nowMs: number): void {
    this.#enter('connecting', nowMs);
    this.#connect(nowMs);
  }

  // These methods tell the task about the link.

  linked(nowMs: number): void {
    this.#link = 'open';
    this.heardMs = nowMs;
    if (this.state === 'connecting') {
      this.#enter('establishing', nowMs);
      this.#send({ kind: 'establish' });
    } else if (this.state === 'doubtful') this.#send({ kind: 'outcome' });
    else if (this.state === 'trimming' && !this.#isReleased) this.#send({ kind: 'done' });
    else this.#disconnect();
  }

  unlinked(nowMs: number, reason: string): void {
    this.#link = 'none';
    this.#retryAtMs = nowMs + retryMs;
    this.#meet('unlinked', nowMs, reason);
  }

  answered(nowMs: number, to: SourceMessage['kind'], answer: Answer): void {
    this.heardMs = nowMs;
    if (to === 'done') this.#meet('released', nowMs);
    else if (to === 'take' || to === 'outcome') {
      if (answer.kind === 'taken') this.#meet('taken', nowMs, '', answer.epoch);
      else if (answer.kind === 'aborted') this.#meet('notTaken', nowMs, answer.reason);
    } else if (answer.kind === 'aborted') this.#meet('broken', nowMs, answer.reason);
    else if (to === 'establish' && this.state === 'establishing') {
      this.#enter('copying', nowMs);
      this.#isStreaming = true;
      this.#outputs.push({ do: 'start-stream' });
    } else if (to === 'sync' && this.state === 'syncing') {
      this.#enter('settling', nowMs);
      this.#pauseIfQuiet(nowMs);
    }
  }

  /** Notes that the destination has answered something else, for example to keys. */
  heard(nowMs: number): void {
    this.heardMs = nowMs;
  }

  // These methods tell the task about the work.

  /** Notes that all keys have been handed to the link. */
  copied(nowMs: number): void {
    if (this.state !== 'copying') return;
    this.#enter('catching-up', nowMs);
    this.progress(nowMs, this.#lagBytes);
  }

  /** Notes how many bytes of keys and changes the destination is behind, beyond those of one round trip. */
  progress(nowMs: number, lagBytes: number): void {
    this.#lagBytes = lagBytes;
    if (this.state === 'catching-up' && lagBytes <= Math.max(this.#limits.lagBytes, quietBytes)) {
      this.#enter('syncing', nowMs);
      this.#send({ kind: 'sync' });
    } else if (this.state === 'settling') this.#pauseIfQuiet(nowMs);
  }

  /** Notes that the destination has applied every change that came before the pause. `epoch` is the greatest known here. */
  drained(nowMs: number, epoch: bigint): void {
    if (this.state !== 'promised') return;
    this.#enter('granted', nowMs);
    this.#send({ kind: 'take', epoch });
  }

  /** Notes that keys cannot be copied, or changes cannot be sent. */
  broken(nowMs: number, reason: string): void {
    this.#meet('broken', nowMs, reason);
  }

  trimmed(nowMs: number): void {
    this.#trim = 'done';
    this.#endIfDone(nowMs);
  }

  /** Notes whether the last `keep` succeeded. */
  kept(nowMs: number, failure: string | undefined): void {
    this.#meet(failure === undefined ? 'kept' : 'notKept', nowMs, failure ?? this.failure);
  }

  /** Notes that a defect of ours has prevented a step, and that there is no link any more. What was to be saved may be, or not. */
  stumbled(nowMs: number, reason: string): void {
    this.#link = 'none';
    this.#retryAtMs = nowMs + retryMs;
    // The grant may be saved already, and has to be forgotten.
    if (this.state === 'pausing') this.#return(nowMs, reason);
    else this.#meet('stumbled', nowMs, reason);
  }

  // These methods tell the task about the cluster.

  /** Notes that another node owns the slots. After a grant that is its outcome, whoever the owner is. */
  lost(nowMs: number, reason: string): void {
    this.#meet('slotsLost', nowMs, reason);
  }

  /**
   * Notes that a replica has replaced the destination and does not claim the slots. If the destination has taken them, nobody but
   * itself knows, and it cannot be asked; so after some time this node takes them back under an epoch that prevails.
   */
  replaced(nowMs: number): void {
    if (this.state !== 'doubtful' || nowMs - this.#doubtfulSinceMs < this.#limits.silenceMs) return;
    this.#return(nowMs, 'a replica has replaced the destination without the slots', 'reclaim');
  }

  /** Notes that the destination is no longer a member. Whatever it has, it does not own any slots. */
  forgotten(nowMs: number): void {
    this.#meet('peerLost', nowMs, 'the other node is no member of the cluster any more');
  }

  /** Cancels the task. Returns whether it is cancelled, or may still come to that. */
  cancel(nowMs: number): boolean {
    if (this.#stepAfter('cancelled') === '-') return false;
    this.#ending = 'cancelled';
    this.#meet('cancelled', nowMs, 'cancelled by a client');
    return true;
  }

  tick(nowMs: number): void {
    if (this.isOver) return;
    this.#watchLink(nowMs);
    if (this.isHandingOver && nowMs - this.#pausedAtMs! > this.#limits.pauseMs) this.#meet('timedOut', nowMs, 'the write pause timed out');
    if (this.state === 'granted' && nowMs - this.#sinceMs > this.#limits.pauseMs) this.#meet('timedOut', nowMs);
    if (this.state === 'settling') this.#pauseIfQuiet(nowMs);
    if (this.state === 'trimming') this.#goOnTrimming(nowMs);
    this.#useLink(nowMs);
  }

  /** Takes the step that the table has for an event. `epoch` is that under which the destination has taken the slots. */
  #meet(event: Event, nowMs: number, reason = '', epoch = 0n): void {
    switch (this.#stepAfter(event)) {
      case '-':
      case 'wait':
        return undefined;
      case 'promise':
        return this.#enter('promised', nowMs);
      case 'return':
        return this.#return(nowMs, reason);
      case 'doubt':
        return this.#doubt(nowMs);
      case 'give':
        this.#enter('giving', nowMs);
        return this.#keep({ kind: 'give', id: this.id, epoch });
      case 'trim':
        return this.#beginTrimming(nowMs);
      case 'release':
        this.#isReleased = true;
        return this.#endIfDone(nowMs);
      case 'finish':
        this.#enter('done', nowMs);
        return this.#disconnect();
      case 'end':
        return this.#end(nowMs, reason);
    }
  }

  #stepAfter(event: Event): Step {
    const column = columns[this.state];
    return column === undefined ? '-' : stepsOf[event][column]!;
  }

  /** Ends a link over which nothing has come for too long. */
  #watchLink(nowMs: number): void {
    const { silenceMs } = this.#limits;
    const isSilent = this.#link === 'open' && nowMs - this.heardMs > silenceMs;
    const isUnreachable = this.#link === 'opening' && nowMs - this.#sinceMs > silenceMs;
    if (!isSilent && !isUnreachable) return;
    this.#disconnect();
    this.unlinked(nowMs, isSilent ? 'the other node is silent' : 'the other node cannot be reached');
  }

  /** Connects if there is something to ask, and lets the destination know that this node is alive while keys are copied. */
  #useLink(nowMs: number): void {
    const wantsLink = this.state === 'doubtful' || (this.state === 'trimming' && !this.#isReleased);
    if (wantsLink && this.#link === 'none' && nowMs >= this.#retryAtMs) this.#connect(nowMs);
    if (this.#link !== 'open' || this.isPastReturn || nowMs < this.#aliveAtMs) return;
    this.#aliveAtMs = nowMs + aliveMs;
    this.#send({ kind: 'alive' });
  }

  #pauseIfQuiet(nowMs: number): void {
    const settledMs = nowMs - this.#sinceMs;
    const isQuiet = settledMs >= restMs && this.#lagBytes <= quietBytes;
    if (!isQuiet && (this.#lagBytes > this.#limits.lagBytes || settledMs < settlingMs)) return;
    this.#enter('pausing', nowMs);
    this.#pausedAtMs = nowMs;
    this.#outputs.push({ do: 'pause' });
    this.#keep({ kind: 'grant', id: this.id, peerId: this.peerId, ranges: this.ranges });
  }

  /** Ends the task with the slots staying at this node. */
  #return(nowMs: number, reason: string, kind: 'forget' | 'reclaim' = 'forget'): void {
    this.failure = reason;
    this.#enter('returning', nowMs);
    this.#keep({ kind, id: this.id });
  }

  #beginTrimming(nowMs: number): void {
    this.#enter('trimming', nowMs);
    this.#trimAtMs = nowMs + restMs;
    this.#endStream(nowMs);
  }

  #goOnTrimming(nowMs: number): void {
    if (this.#trim === 'due' && nowMs >= this.#trimAtMs) {
      this.#trim = 'running';
      this.#outputs.push({ do: 'trim' });
      if (this.#link === 'open' && !this.#isReleased) this.#send({ kind: 'done' });
    }
    this.#endIfDone(nowMs);
  }

  #endIfDone(nowMs: number): void {
    if (this.state !== 'trimming' || this.#trim !== 'done' || !this.#isReleased) return;
    this.#enter('ending', nowMs);
    this.#keep({ kind: 'forget', id: this.id });
  }

  /** Ends the link, over which the answer to the grant will not come any more. */
  #doubt(nowMs: number): void {
    this.#enter('doubtful', nowMs);
    this.#disconnect();
    this.#retryAtMs = nowMs;
  }

  #end(nowMs: number, reason: string): void {
    this.failure = reason;
    this.#endStream(nowMs);
    if (this.#link === 'open') this.#send({ kind: 'abort', reason });
    this.#disconnect();
    this.#enter(this.#ending, nowMs);
    this.#outputs.push({ do: 'log', text: `Migration ${this.id} ${this.state}: ${reason}` });
  }

  #endStream(nowMs: number): void {
    if (this.#isStreaming) this.#outputs.push({ do: 'stop-stream' });
    this.#isStreaming = false;
    if (this.#pausedAtMs === undefined) return;
    this.pausedMs = nowMs - this.#pausedAtMs;
    this.#pausedAtMs = undefined;
    this.#outputs.push({ do: 'resume' });
  }

  #connect(nowMs: number): void {
    this.#link = 'opening';
    this.#sinceMs = nowMs;
    this.#outputs.push({ do: 'connect' });
  }

  #disconnect(): void {
    if (this.#link !== 'none') this.#outputs.push({ do: 'disconnect' });
    this.#link = 'none';
  }

  #send(message: SourceMessage): void {
    this.#outputs.push({ do: 'send', message });
  }

  #keep(change: MoveChange): void {
    this.#outputs.push({ do: 'keep', change });
  }

  #enter(state: ExportState, nowMs: number): void {
    if (state === 'doubtful' && this.state !== 'doubtful') this.#doubtfulSinceMs = nowMs;
    this.state = state;
    this.#sinceMs = nowMs;
  }
}
