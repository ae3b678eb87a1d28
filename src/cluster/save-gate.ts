/**
 * Holds back all that depends on a cluster state until nodes.conf has it: packets, deletions of keys, replies, and
 * commands for the slots that it changes. The node itself goes on with the new state. If the save fails:
 *
 *   a command's change   is undone, unless the state has changed again
 *   a migration's step   stays held back until a later save succeeds, since the other node would delete keys
 *   any other change     is released without votes and registers; the node has ended by then unless it tolerates that
 */
import * as clusterErrors from '../protocol/cluster-errors.ts';
import type { Output } from './core/output.ts';
import { changedSlots } from './slot-table.ts';
import { isUrgent, type SaveMode, type StateFile, StateKeeper } from './state-keeper.ts';
import type { ClusterState } from './state.ts';

/** Why the state has changed. `undo` returns false if it is too late for that. */
export type Cause = 'bus' | 'migration' | { undo(): boolean };

export interface GateHooks {
  /** Called when a save has ended in the background. */
  onSaved(freesSlots: boolean): void;
  onFailure(failure: string): void;
}

interface UnsavedChange {
  readonly serial: number;
  readonly state: ClusterState;
  readonly cause: Cause;
  readonly waiters: ((failure: string | undefined) => void)[];
  slots: readonly number[];
  outputs: Output[];
  ageTicks: number;
}

const heldOutputs: ReadonlySet<Output['do']> = new Set(['send', 'close', 'drop-slots']);
const stalled = clusterErrors.saveFailed('The disk does not answer');

export class SaveGate {
  readonly #file: StateFile;
  readonly #keeper: StateKeeper;
  readonly #hooks: GateHooks;
  readonly #changes: UnsavedChange[] = [];
  readonly #released: Output[] = [];
  #serial = 0;
  #failure: string | undefined;
  #isAdmitting = false;

  constructor(file: StateFile, state: ClusterState, hooks: GateHooks) {
    this.#file = file;
    this.#keeper = new StateKeeper(file, state);
    this.#hooks = hooks;
  }

  /** The error for a change while the file cannot be written. */
  get refusal(): string | undefined {
    return this.#file.isStalled?.() === true ? stalled : this.#failure;
  }

  get isHolding(): boolean {
    return this.#changes.length > 0;
  }

  /** Whether no tick is needed to bring a state to the disk. */
  isDoneWith(state: ClusterState): boolean {
    return !this.isHolding && this.#failure === undefined && this.#keeper.has(state);
  }

  get heldSlots(): number[] {
    return this.#changes.flatMap(({ slots }) => slots);
  }

  hasRegistersOf(state: ClusterState): boolean {
    return this.#keeper.hasRegistersOf(state);
  }

  /** Resolves when the changes so far are released or undone, with an error's text if the last one is not saved. */
  passed(): Promise<string | undefined> {
    const last = this.#changes.at(-1);
    return new Promise((resolve) => (last === undefined ? resolve(undefined) : void last.waiters.push(resolve)));
  }

  /** Takes the result of a step of the core. */
  admit(former: ClusterState, state: ClusterState, outputs: readonly Output[], cause: Cause): void {
    const mustSave = state !== former && (cause !== 'bus' || isUrgent(former, state));
    if (mustSave) this.#hold(state, cause);
    const last = this.#changes.at(-1);
    for (const output of outputs) {
      if (last !== undefined && heldOutputs.has(output.do)) last.outputs.push(output);
      else if (kindOf(output) !== 'module' || this.hasRegistersOf(state)) this.#released.push(output);
    }
    if (!mustSave) return;
    this.#isAdmitting = true;
    this.#save(state);
    this.#isAdmitting = false;
    if (this.isHolding) last!.slots = changedSlots(former, state);
  }

  /** Holds the first state back. If it cannot be written, the start fails. */
  holdUntil(state: ClusterState, written: Promise<void>): void {
    const serial = this.#hold(state, 'bus');
    void written.then(
      () => this.#finish(serial, undefined),
      () => undefined,
    );
  }

  takeReleased(): Output[] {
    return this.#released.splice(0);
  }

  /** Called ten times a second. Packets are dropped after `heldTicksMax`, so that they cannot fill the memory. */
  tick(state: ClusterState, heldTicksMax: number): void {
    for (const change of this.#changes) {
      if (++change.ageTicks > heldTicksMax) change.outputs = change.outputs.filter((output) => output.do !== 'send');
    }
    if (this.#keeper.tick(state, this.#failure !== undefined)) this.#save(state);
    else if (this.isHolding && this.refusal === stalled) this.#finish(this.#serial, stalled);
  }

  /** Resolves when the state is synced, or with an error's text. A failure has no other effect. */
  flush(state: ClusterState, mode: SaveMode): Promise<string | undefined> {
    if (this.refusal === stalled) return Promise.resolve(stalled);
    return new Promise((resolve) => this.#keeper.save(state, mode, resolve));
  }

  #hold(state: ClusterState, cause: Cause): number {
    this.#changes.push({ serial: ++this.#serial, state, cause, waiters: [], slots: [], outputs: [], ageTicks: 0 });
    return this.#serial;
  }

  #save(state: ClusterState): void {
    const serial = this.#serial;
    this.#keeper.save(state, 'write', (failure) => this.#finish(serial, failure));
  }

  /** Takes the outcome of a save that covers the changes up to `serial`. */
  #finish(serial: number, failure: string | undefined): void {
    const covered = this.#changes.filter((change) => change.serial <= serial);
    const cause = covered[0]?.cause;
    const isUndone = failure !== undefined && this.#changes.length === 1 && typeof cause === 'object' && cause.undo();
    if (!isUndone) this.#failure = failure;
    if (!isUndone && failure !== undefined) {
      this.#hooks.onFailure(failure);
      if (covered.some((change) => change.cause === 'migration')) return;
    }
    for (const { state, outputs, waiters } of this.#changes.splice(0, covered.length)) {
      const withheld = failure === undefined ? [] : this.hasRegistersOf(state) ? ['auth-ack'] : ['auth-ack', 'module'];
      for (const output of outputs) {
        if (isUndone ? output.do !== 'send' : !withheld.includes(kindOf(output))) this.#released.push(output);
      }
      for (const resolve of waiters) resolve(failure);
    }
    if (!this.#isAdmitting) this.#hooks.onSaved(covered.some(({ slots }) => slots.length > 0));
  }
}

function kindOf(output: Output): string {
  return output.do === 'send' ? output.message.kind : '';
}
