/**
 * The last guard of a write. It keeps two orders that one Redis thread has by itself.
 *
 * A push serves a waiting BLMOVE before any later command runs. So a write that may serve one also gets the shards of
 * the targets, and of their targets in turn, and is then one command over several shards, whether direct or queued.
 * A client that begins to wait after the write was judged counts as having come after it.
 *
 * A write comes behind those that a disconnected client has left for the same slot, here or on the way to its owner.
 */
import { keySlot } from '../../base/crc16.ts';
import type { Control } from '../../channel/control.ts';
import type { LeftoverSlots } from '../../channel/leftover-slots.ts';
import type { WaitingMoves } from '../../channel/waiting-moves.ts';
import { mayWrite } from '../../commands/table/command.ts';
import { findKeys, KeyList } from '../../commands/table/keys.ts';
import { changesAllKeys, changesUnnamedKeys } from '../../commands/table/unnamed-keys.ts';
import type { Request } from '../../protocol/request.ts';
import type { Session } from '../clients/session.ts';
import { Wait } from '../clients/wait.ts';
import type { KeyLocks } from '../key-locks.ts';
import { flagsOfCall } from '../requests.ts';
import { Outcome, type Verdict } from './outcome.ts';

export interface WriteOrderParts {
  readonly control: Pick<Control, 'shardCount' | 'scripts' | 'waitingMoves' | 'leftoverWrites'>;
  readonly locks: KeyLocks;
}

export class WriteOrder {
  readonly #verdict: Verdict;
  readonly #control: WriteOrderParts['control'];
  readonly #moves: WaitingMoves;
  readonly #leftovers: LeftoverSlots;
  readonly #locks: KeyLocks;
  readonly #keys = new KeyList();
  readonly #isSource = (slot: number): boolean => this.#moves.hasSource(slot);
  readonly #isTarget = (slot: number): boolean => this.#moves.hasTarget(slot);
  readonly #hasLeftovers = (slot: number): boolean => this.#leftovers.has(slot);
  readonly #hasRunningLeftovers = (slot: number): boolean => this.#leftovers.hasRunning(slot);

  constructor(verdict: Verdict, { control, locks }: WriteOrderParts) {
    this.#verdict = verdict;
    this.#control = control;
    this.#moves = control.waitingMoves;
    this.#leftovers = control.leftoverWrites;
    this.#locks = locks;
  }

  /** Takes what the other guards have said of a command, and returns what becomes of it. */
  judge(session: Session, request: Request, outcome: Outcome): Outcome {
    const isNeeded = this.#moves.someCrossShards || this.#leftovers.areSome || this.#locks.held !== 0;
    return isNeeded && outcome <= Outcome.shardsDecide ? this.#ofCommand(session, request, outcome) : outcome;
  }

  /** Whether a command has to wait for the writes of disconnected clients. */
  isBehindLeftovers({ modes, wait: { leftoverSlots } }: Session, request: Request): boolean {
    const leftovers = this.#leftovers;
    if (!leftovers.areSome || leftoverSlots?.isRunning === true) return false;
    const { scripts } = this.#control;
    const { someAreRemote } = leftovers;
    // Leftovers that wait for a node may wait for this very link, or for a node that waits for it.
    if ((someAreRemote && modes.isShared) || (flagsOfCall(request, scripts) & mayWrite) === 0) return false;
    // A node that hangs must not hold up the scripts for other nodes, whose keys are in the slot that they name.
    if (someAreRemote ? changesAllKeys(request) : changesUnnamedKeys(request, modes.db, scripts)) {
      return leftoverSlots === undefined || leftovers.someAreRunning;
    }
    return this.#namesSlot(request, leftoverSlots === undefined ? this.#hasLeftovers : this.#hasRunningLeftovers);
  }

  #ofCommand(session: Session, request: Request, outcome: Outcome): Outcome {
    const { who, wait } = session;
    if (who.isInternal || wait.isAlone || (flagsOfCall(request, this.#control.scripts) & mayWrite) === 0)
      return outcome;
    const verdict = this.#verdict;
    if (this.isBehindLeftovers(session, request)) return verdict.wait(Wait.locks);
    const hasLockedTarget = this.#locks.held !== 0 && this.#locks.slots.some(this.#isTarget);
    if (!hasLockedTarget && !this.#hasSourceShard(outcome)) return outcome;
    if (!this.#mayChange(session, request, this.#isSource)) return outcome;
    if (hasLockedTarget) return verdict.wait(Wait.locks);
    if (outcome === Outcome.shard) verdict.homes.takeOne(verdict.shard);
    this.#addTargetShards();
    return outcome === Outcome.shard ? Outcome.shards : outcome;
  }

  /** Whether a waiting move goes from a shard of the command to another shard. */
  #hasSourceShard(outcome: Outcome): boolean {
    if (outcome === Outcome.shard) return this.#moves.leavesShard(this.#verdict.shard);
    const { shards } = this.#verdict.homes;
    for (let i = 0; i < shards.length; i++) if (this.#moves.leavesShard(shards[i]!)) return true;
    return false;
  }

  /** Whether the command may change a key of a slot that passes `test`. */
  #mayChange({ modes }: Session, request: Request, test: (slot: number) => boolean): boolean {
    return changesUnnamedKeys(request, modes.db, this.#control.scripts) || this.#namesSlot(request, test);
  }

  #namesSlot(request: Request, test: (slot: number) => boolean): boolean {
    const keys = this.#keys;
    findKeys(request, keys);
    for (let i = 0; i < keys.length; i++) {
      if (test(keySlot(request.bytes, request.offset(keys.at(i)), request.length(keys.at(i))))) return true;
    }
    return false;
  }

  #addTargetShards(): void {
    const { homes } = this.#verdict;
    const { shardCount } = this.#control;
    // The loop also comes to the shards that it adds.
    for (let i = 0; i < homes.shards.length && homes.shards.length < shardCount; i++) {
      const source = homes.shards[i]!;
      if (!this.#moves.leavesShard(source)) continue;
      for (let target = 0; target < shardCount; target++) if (this.#moves.connects(source, target)) homes.add(target);
    }
  }
}
