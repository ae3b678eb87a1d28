/**
 * A migration as its destination sees it, as a state machine like that in export-task.ts.
 *
 *   opening ─ clearing ─ receiving ─ syncing ─ taking ─ taken ─ ending ─ done
 *                 └──────────┴──────────┴────────┴──▶ dropping ─ ending ─ failed, cancelled
 *
 * The node may still hold keys of the slots, such as copies from an import during which it replaced the destination. It deletes
 * them (`clearing`) before the source sends the first key, or keys that were deleted since would come back with the slots.
 *
 * Up to `taking` the task can be given up. Once it is saved that the slots are this node's, they are. A task that is given up
 * never takes them, so that its answer `aborted` can be relied on.
 */
import type { Answer, SourceMessage } from './message.ts';
import type { MoveChange } from './moves.ts';
import type { Range } from './ranges.ts';

export type ImportState =
  | 'opening' | 'clearing' | 'receiving' | 'syncing' | 'taking' | 'taken' | 'dropping' | 'ending' | 'done' | 'failed' | 'cancelled';

export type ImportOutput =
  | { readonly do: 'answer'; readonly to: SourceMessage['kind']; readonly answer: Answer }
  | { readonly do: 'keep'; readonly change: MoveChange }
  /** Hides the keys of the slots from clients and from expiry, or shows them again. */
  | { readonly do: 'hide' | 'show' }
  /** Brings everything that was applied to the disk. The caller says `synced` after that. */
  | { readonly do: 'sync' }
  /** Deletes keys of those slots that are not this node's. The caller says `dropped` after that. */
  | { readonly do: 'drop' }
  | { readonly do: 'log'; readonly text: string };

export interface ImportParts {
  readonly id: string;
  /** The id of the source. */
  readonly peerId: string;
  readonly ranges: readonly Range[];
  /** The source counts as gone if no message comes for this time. */
  readonly silenceMs: number;
}

export class ImportTask {
  readonly id: string;
  readonly peerId: string;
  readonly ranges: readonly Range[];
  state: ImportState = 'opening';
  failure = '';
  heardMs = 0;
  readonly #silenceMs: number;
  #outputs: ImportOutput[] = [];
  #sourceEpoch = 0n;
  #takenEpoch = 0n;
  #isSyncing = false;
  #isDoneAsked = false;
  #end: 'done' | 'failed' | 'cancelled' = 'done';

  constructor({ id, peerId, ranges, silenceMs }: ImportParts) {
    this.id = id;
    this.peerId = peerId;
    this.ranges = ranges;
    this.#silenceMs = silenceMs;
  }

  /** Makes a task that was under way according to nodes.conf, which says how far it had come. `epoch` is this node's. */
  static restored(parts: ImportParts, role: 'receiving' | 'taken', nowMs: number, epoch: bigint): ImportTask {
    const task = new ImportTask(parts);
    task.heardMs = nowMs;
    if (role === 'taken') {
      task.state = 'taken';
      task.#takenEpoch = epoch;
    } else task.#giveUp('failed', 'the node was restarted');
    return task;
  }

  takeOutputs(): ImportOutput[] {
    const outputs = this.#outputs;
    this.#outputs = [];
    return outputs;
  }

  get isOver(): boolean {
    return this.state === 'done' || this.state === 'failed' || this.state === 'cancelled';
  }

  /** Whether keys are being received. */
  get isReceiving(): boolean {
    return this.state === 'receiving';
  }

  open(nowMs: number): void {
    this.heardMs = nowMs;
    this.#keep({ kind: 'receive', id: this.id, peerId: this.peerId, ranges: this.ranges });
  }

  received(nowMs: number, message: SourceMessage): void {
    this.heardMs = nowMs;
    switch (message.kind) {
      case 'alive':
        return this.#answer('alive', this.isReceiving || this.state === 'clearing' ? { kind: 'ok' } : this.#aborted());
      case 'sync':
        if (!this.isReceiving) return this.#answer('sync', this.#aborted());
        this.#isSyncing = true;
        return this.#push({ do: 'sync' });
      case 'take':
        return this.#take(message.epoch);
      case 'outcome':
        return this.#tellOutcome();
      case 'abort':
        this.#abandon('failed', message.reason);
        return undefined;
      case 'done':
        return this.#doneAsked();
      default:
        return this.#answer(message.kind, this.#aborted());
    }
  }

  /** The greatest epoch that the source knew at its grant; 0 before that, and if it does not tell. */
  get grantedEpoch(): bigint {
    return this.#sourceEpoch;
  }

  /** Notes that everything that was applied is on the disk. `epoch` is the greatest known here. */
  synced(nowMs: number, epoch: bigint): void {
    this.heardMs = nowMs;
    if (this.#isSyncing) {
      this.#isSyncing = false;
      this.#answer('sync', this.isReceiving ? { kind: 'ok' } : this.#aborted());
    } else if (this.state === 'syncing') {
      this.#takenEpoch = (epoch > this.#sourceEpoch ? epoch : this.#sourceEpoch) + 1n;
      this.state = 'taking';
      this.#keep({ kind: 'take', id: this.id, epoch: this.#takenEpoch });
    }
  }

  /** Notes that keys have come. */
  heard(nowMs: number): void {
    this.heardMs = nowMs;
  }

  /** Notes whether the last `keep` succeeded. */
  kept(nowMs: number, failure: string | undefined): void {
    this.heardMs = nowMs;
    if (this.state === 'opening') this.#opened(failure);
    else if (this.state === 'taking') this.#took(failure);
    else if (this.state === 'ending') this.#ended(failure);
  }

  /** Notes that the link of the source has ended. If a grant has come, it is carried out nevertheless. */
  unlinked(reason: string): void {
    if (this.isReceiving || this.state === 'clearing') this.#giveUp('failed', reason);
  }

  /** Notes that what was received cannot be applied, or that the slots are no longer the source's. */
  broken(reason: string): void {
    this.#abandon('failed', reason);
  }

  /** Notes that a defect of ours has prevented a step. What was to be saved may be, or not. */
  stumbled(reason: string): void {
    if (this.state === 'opening') this.#giveUp('failed', reason);
    else if (this.state === 'ending') this.#ended(reason);
    else this.#abandon('failed', reason);
  }

  /** Notes that this node has become a replica, which cannot take slots. */
  displaced(reason: string): void {
    if (this.state === 'taking') this.#giveUp('failed', reason);
    else this.#abandon('failed', reason);
  }

  /** Notes that another node owns the slots which this one has taken, so that the source may never ask about them again. */
  lost(): void {
    if (this.state !== 'taken') return;
    this.state = 'ending';
    this.#keep({ kind: 'forget', id: this.id });
  }

  /** Cancels the task. Returns false if that is not possible any more. */
  cancel(): boolean {
    return this.#abandon('cancelled', 'cancelled by a client');
  }

  /** Notes that the keys are deleted. */
  dropped(nowMs: number): void {
    if (this.state === 'clearing') {
      this.heardMs = nowMs;
      this.state = 'receiving';
      this.#answer('establish', { kind: 'ok' });
    } else if (this.state === 'dropping') {
      this.state = 'ending';
      this.#keep({ kind: 'forget', id: this.id });
    }
  }

  /** Notes that the source is no longer a member, and will not ask any more. */
  forgotten(): void {
    if (this.state === 'taken') this.#doneAsked();
    else this.#abandon('failed', 'the other node is no member of the cluster any more');
  }

  tick(nowMs: number): void {
    if (this.isReceiving && nowMs - this.heardMs > this.#silenceMs) this.#giveUp('failed', 'the other node is silent');
    if (this.state === 'taking') this.#keep({ kind: 'take', id: this.id, epoch: this.#takenEpoch });
  }

  #take(epoch: bigint): void {
    if (!this.isReceiving) return this.#answer('take', this.#aborted());
    this.#sourceEpoch = epoch;
    this.state = 'syncing';
    return this.#push({ do: 'sync' });
  }

  #tellOutcome(): void {
    this.#abandon('failed', 'the source lost its link while it handed the slots over');
    const hasTaken = this.state === 'taken' || (this.#end === 'done' && (this.state === 'ending' || this.state === 'done'));
    if (hasTaken) this.#answer('outcome', { kind: 'taken', epoch: this.#takenEpoch });
    else if (this.state !== 'taking') this.#answer('outcome', this.#aborted());
  }

  #doneAsked(): void {
    if (this.state !== 'taken') return this.#answer('done', this.#aborted());
    this.#isDoneAsked = true;
    this.state = 'ending';
    return this.#keep({ kind: 'forget', id: this.id });
  }

  #opened(failure: string | undefined): void {
    if (failure !== undefined) {
      this.state = 'failed';
      this.failure = failure;
      return this.#answer('establish', this.#aborted());
    }
    this.state = 'clearing';
    this.#push({ do: 'hide' });
    return this.#push({ do: 'drop' });
  }

  #took(failure: string | undefined): void {
    // It is not known now what is on the disk. Neither answer would be true, so saving is tried again.
    if (failure !== undefined) return undefined;
    this.state = 'taken';
    this.#push({ do: 'show' });
    return this.#answer('take', { kind: 'taken', epoch: this.#takenEpoch });
  }

  #ended(failure: string | undefined): void {
    if (failure !== undefined) {
      this.state = this.#end === 'done' ? 'taken' : 'dropping';
      return;
    }
    this.state = this.#end;
    if (this.#end !== 'done') this.#push({ do: 'show' });
    if (this.#isDoneAsked) this.#answer('done', { kind: 'ok' });
  }

  #abandon(end: 'failed' | 'cancelled', reason: string): boolean {
    if (this.state !== 'clearing' && this.state !== 'receiving' && this.state !== 'syncing') return false;
    this.#giveUp(end, reason);
    return true;
  }

  #giveUp(end: 'failed' | 'cancelled', reason: string): void {
    this.#end = end;
    this.failure = reason;
    const isDropping = this.state === 'clearing';
    // The source waits for an answer in these states, in the second with its writes paused.
    if (isDropping) this.#answer('establish', this.#aborted());
    // Bug switch import-never-answers-its-source: skip.
    if (this.state === 'syncing') this.#answer('take', this.#aborted());
    this.state = 'dropping';
    this.#push({ do: 'log', text: `Import ${this.id} ${end}: ${reason}` });
    this.#push({ do: 'hide' });
    // No key has come while the slots are being cleared, so that deletion serves for the end too.
    if (!isDropping) this.#push({ do: 'drop' });
  }

  #aborted(): Answer {
    return { kind: 'aborted', reason: this.failure === '' ? 'the task is not under way' : this.failure };
  }

  #answer(to: SourceMessage['kind'], answer: Answer): void {
    this.#push({ do: 'answer', to, answer });
  }

  #keep(change: MoveChange): void {
    this.#push({ do: 'keep', change });
  }

  #push(output: ImportOutput): void {
    this.#outputs.push(output);
  }
}
