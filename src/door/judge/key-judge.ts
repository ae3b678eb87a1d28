/**
 * Says where a command's keys live, and whether they are served here and now. The guards stand in the order in which they are asked:
 * locks, the slot, scripts that hold shards up, and the pause of clients last, as in Redis, so that nobody waits who would be refused.
 */
import { hasHashTag, keySlot } from '../../base/crc16.ts';
import { type Control, Setting } from '../../channel/control.ts';
import type { ScriptStore } from '../../channel/script-store.ts';
import { CLUSTER_DOWN, HOLDS, SlotHold, SlotOwner } from '../../cluster/slot-table.ts';
import { Extent } from '../../commands/call/extent-kinds.ts';
import { CommandFlag, followsLinks, mayWrite, type ShardCommand } from '../../commands/table/command.ts';
import { execId, extentOf, flagsOf, Place, placeOf, rows } from '../../commands/table/table.ts';
import * as clusterErrors from '../../protocol/cluster-errors.ts';
import { execRejected } from '../../protocol/errors.ts';
import { readOnlyReplica, writeRefusals } from '../../protocol/replication-errors.ts';
import type { Request } from '../../protocol/request.ts';
import { busyWith } from '../../protocol/script-errors.ts';
import type { ClientPause } from '../client-pause.ts';
import { factsOf } from '../asked-facts.ts';
import type { Session } from '../clients/session.ts';
import { Wait } from '../clients/wait.ts';
import type { DoorServices } from '../door-services.ts';
import type { KeyLocks } from '../key-locks.ts';
import type { Refusals } from '../refusals.ts';
import { flagsOfCall, haveManyKeys } from '../requests.ts';
import { decideSlot, isHeldBack, SlotAnswer, SlotInput, slotErrorText, slotInputOf } from '../slot-decision.ts';
import type { ExecRequest } from '../transactions/exec-request.ts';
import { Home, type Transaction } from '../transactions/transaction.ts';
import { Outcome, type Verdict } from './outcome.ts';

export interface KeyJudgeParts {
  readonly shardCount: number;
  readonly locks: KeyLocks;
  readonly pause: ClientPause;
  readonly scripts: ScriptStore;
  /** The values of Setting. */
  readonly settings: Control['settings'];
  readonly refusals: Refusals;
  readonly services: DoorServices;
}

export class KeyJudge {
  /** The situation of each slot in a cluster (slot-table.ts); undefined without cluster mode. */
  situations: Uint8Array | undefined;
  readonly #verdict: Verdict;
  readonly #shardCount: number;
  readonly #locks: KeyLocks;
  readonly #pause: ClientPause;
  readonly #scripts: ScriptStore;
  readonly #settings: Control['settings'];
  readonly #refusals: Refusals;
  readonly #services: DoorServices;

  constructor(verdict: Verdict, { shardCount, locks, pause, scripts, settings, refusals, services }: KeyJudgeParts) {
    this.#verdict = verdict;
    this.#shardCount = shardCount;
    this.#locks = locks;
    this.#pause = pause;
    this.#scripts = scripts;
    this.#settings = settings;
    this.#refusals = refusals;
    this.#services = services;
  }

  get hasGuards(): boolean {
    return this.#locks.held !== 0 || this.#pause.mayHold;
  }

  /** Judges a command whose only key is argument `key`, as most are. */
  ofOneKey(session: Session, request: Request, key: number, isPlain: boolean): Outcome {
    const slot = keySlot(request.bytes, request.offset(key), request.length(key));
    request.slot = slot;
    const isLocked = !isPlain && this.#locks.held !== 0 && this.#isLocked(session, request, key, slot);
    if (isLocked) return this.#verdict.wait(Wait.locks);
    const shard = this.#shardCount === 1 ? 0 : slot % this.#shardCount;
    if (this.situations !== undefined && this.situations[slot] !== 0) {
      const outcome = this.#ofSlot(session, request, SlotInput.oneKey);
      if (outcome === Outcome.shardsDecide) this.#verdict.homes.takeOne(shard);
      if (outcome !== Outcome.none) return this.#ofMoment(session, request, outcome);
    }
    this.#verdict.shard = shard;
    return isPlain ? Outcome.shard : this.#ofMoment(session, request, Outcome.shard);
  }

  /**
   * Judges a PUBLISH, which locks the shard of its channel's name. Subscribers get messages by rank and replicas by
   * place, and these orders agree only within a shard.
   */
  ofChannel(session: Session, request: Request): Outcome {
    request.slot = keySlot(request.bytes, request.offset(1), request.length(1));
    this.#verdict.shard = request.slot % this.#shardCount;
    return this.#ofMoment(session, request, Outcome.shard);
  }

  /** Returns why the sharded channels of a slot are not served here; undefined if they are. Replicas serve those of their primary. */
  refusalOfChannels(session: Session, slot: number, isCrossed: boolean): string | undefined {
    const situation = this.situations?.[slot] ?? 0;
    if (ownerIn(situation) === SlotOwner.nobody) return clusterErrors.clusterSlotUnserved;
    if (isCrossed) return clusterErrors.crossSlot;
    if ((situation & CLUSTER_DOWN) !== 0 && !this.#services.node.config.values['cluster-allow-pubsubshard-when-down']) return clusterErrors.clusterDown;
    return this.servesChannels(slot) ? undefined : slotErrorText(SlotAnswer.moved, slot, this.#services.endpointOf(session, slot, SlotAnswer.moved));
  }

  servesChannels(slot: number): boolean {
    const owner = ownerIn(this.situations?.[slot] ?? 0);
    return owner === SlotOwner.me || owner === SlotOwner.myPrimary;
  }

  /** Judges a command with any keys, or an EXEC with what it carries. */
  ofKeys(session: Session, request: Request, exec?: ExecRequest): Outcome {
    const outcome = this.#ofRoute(session, request) || this.#ofNamedKeys(session, request, exec);
    if (outcome <= Outcome.shardsDecide && this.#needsFirstWorker(request, exec)) this.#verdict.homes.putFirst(0);
    return this.#ofMoment(session, request, outcome);
  }

  /** Judges the EXEC of a whole transaction. Mostly all is known that matters since its commands were queued. */
  ofTransaction(session: Session, transaction: Transaction, exec: ExecRequest): Outcome {
    const { shards, lacksShards, hasKeys, slot, isCrossed } = transaction;
    const { situations } = this;
    const { homes } = this.#verdict;
    if (!hasKeys && this.#refusesAsReplica(session, exec.flags)) {
      return this.#verdict.refuseForNow(execId, execRejected(readOnlyReplica));
    }
    const isKnown = !lacksShards && exec.shards.length === 0 && this.#locks.held === 0 &&
      !this.followsLinks(exec.flags) && (situations === undefined || !hasKeys || (!isCrossed && situations[slot] === 0));
    if (!isKnown) return this.ofKeys(session, exec.request, exec);
    exec.request.slot = slot;
    homes.takeOne(hasKeys ? shards[0]! : 0);
    for (let i = 1; i < shards.length; i++) homes.add(shards[i]!);
    if (session.watchedShards.size > 0) for (const shard of session.watchedShards) homes.add(shard);
    return this.#ofMoment(session, exec.request, Outcome.shards);
  }

  /** Judges the keys of a command that is to be queued, as if it were to be executed now. */
  ofQueued(session: Session, request: Request): Outcome {
    const verdict = this.#verdict;
    const outcome = this.locate(session, request);
    const { keys, shards } = verdict.homes;
    verdict.home = keys.length === 0 ? Home.any : shards.length === 1 ? shards[0]! : Home.severalOrUnknown;
    return keys.length === 0 ? this.#ofWriteWithoutKeys(session, request) : outcome;
  }

  /** Finds the slot of the first key, and the shards of all. */
  locate(session: Session, request: Request): Outcome {
    const { situations } = this;
    const { homes } = this.#verdict;
    homes.find(request, this.#shardCount);
    const { keys, slot, isCrossed } = homes;
    request.slot = slot;
    if (keys.length === 0) {
      homes.add(0);
      return Outcome.none;
    }
    // Commands behind this one are routed before it is executed.
    const linksSlots = isCrossed && situations === undefined && factsOf[request.id]!.linkedKeys === 'creates';
    if (linksSlots) this.#settings[Setting.linksCrossSlots] = 1;
    if (this.#locks.held !== 0 && this.#areLocked(session, request)) return this.#verdict.wait(Wait.locks);
    // Arguments in which Redis finds no keys are not redirected: their handler refuses them.
    if (situations === undefined || keys.isUnsound || (!isCrossed && situations[slot] === 0)) return Outcome.none;
    return this.#ofSlot(session, request, isCrossed ? SlotInput.crossSlot : haveManyKeys(keys, request) ? SlotInput.manyKeys : SlotInput.oneKey);
  }

  /** Whether commands with these flags need all shards, since values may name keys of any. In a cluster those are in the same slot. */
  followsLinks(flags: number): boolean {
    return (flags & followsLinks) !== 0 && this.#settings[Setting.linksCrossSlots] === 1 && this.situations === undefined && this.#shardCount > 1;
  }

  /** Whether any write may have to wait, for locks or for the end of a pause. */
  get holdsWrites(): boolean {
    return this.#locks.held > 0 || this.#pause.holdsWrites;
  }

  /** Judges by the pause of clients. */
  ofPause(session: Session, request: Request): Outcome {
    const isHeld = this.#pause.mayHold && this.#pause.holds(session, this.#flagsOf(request)) && !session.wait.isAlone;
    return isHeld ? this.#verdict.wait(Wait.pause) : Outcome.none;
  }

  /** Returns the bits of SlotInput that tell of the client, of its command with these flags, and of the slot. */
  slotInput(session: Session, flags: number, slot: number): number {
    return slotInputOf(session.modes, flags, this.#services.node.config.values['cluster-allow-reads-when-down'], this.situations![slot]! & ~HOLDS);
  }

  /** Judges commands whose keys do not tell the shard. */
  #ofRoute(session: Session, request: Request): Outcome {
    const { route } = factsOf[request.id]!;
    const slot = route === undefined ? -1 : route(request, this.#shardCount);
    if (route !== undefined) request.slot = slot;
    if (slot >= 0) {
      this.#verdict.homes.takeOne(slot % this.#shardCount);
      return this.#ofWriteWithoutKeys(session, request) || Outcome.shards;
    }
    if (route === undefined && placeOf[request.id] !== Place.everyShard) return Outcome.none;
    request.slot = 0;
    return this.#ofWriteWithoutKeys(session, request) || this.#ofAllShards(session, request);
  }

  /** A cluster's replica redirects writes by their keys. It refuses writes without keys, such as FLUSHALL. */
  #ofWriteWithoutKeys(session: Session, { id }: Request): Outcome {
    const isRefused = placeOf[id] !== Place.door && this.#refusesAsReplica(session, flagsOf[id]!);
    return isRefused ? this.#verdict.refuseForNow(id, readOnlyReplica) : Outcome.none;
  }

  #refusesAsReplica({ who }: Session, flags: number): boolean {
    return this.situations !== undefined && (flags & CommandFlag.write) !== 0 && !who.isInternal &&
      writeRefusals[this.#settings[Setting.clientWriteRefusal]!] === readOnlyReplica;
  }

  #ofNamedKeys(session: Session, request: Request, exec: ExecRequest | undefined): Outcome {
    const outcome = this.locate(session, request);
    if (outcome !== Outcome.none && outcome !== Outcome.shardsDecide) return outcome;
    if (exec !== undefined && !this.#joinShards(session, exec)) return this.#verdict.wait(Wait.locks);
    if (this.followsLinks(exec?.flags ?? flagsOf[request.id]!)) return this.#ofLinkedKeys(session, request);
    if (outcome === Outcome.none && (this.#readsOtherKeys(session, request) || this.#mayFollowLoad(session, request))) return this.#ofOtherKeys(session, request);
    return outcome || Outcome.shards;
  }

  /**
   * Whether the command may call a library that keeps state, whose variables are in the first shard's worker. A transaction that calls any
   * function has all shards.
   */
  #needsFirstWorker(request: Request, exec: ExecRequest | undefined): boolean {
    if (exec !== undefined) return exec.shards.length === this.#shardCount;
    return extentOf[request.id] === Extent.function && this.#scripts.functions.keepsStateAt(request.bytes, request.offset(1), request.length(1));
  }

  /** Adds all other shards to those of the keys. The first key's shard still executes, since it looks that key up ahead. */
  #ofLinkedKeys(session: Session, request: Request): Outcome {
    if (this.#locks.holdAny(session, flagsOf[request.id]! | CommandFlag.write)) return this.#verdict.wait(Wait.locks);
    for (let shard = 0; shard < this.#shardCount; shard++) this.#verdict.homes.add(shard);
    return Outcome.shards;
  }

  /** Judges a command that may use any keys, or all of the slot to which it keeps. */
  #ofOtherKeys(session: Session, request: Request): Outcome {
    if (this.#locks.holdAny(session, flagsOf[request.id]!)) return this.#verdict.wait(Wait.locks);
    if (!this.#staysInSlot(request)) this.#verdict.homes.takeAll(this.#shardCount);
    return Outcome.shards;
  }

  /**
   * Whether the command calls a script that uses no keys but those of its hash tags. Either its text shows that, or it is held to it
   * (scripting/key-judge.ts).
   */
  #staysInSlot(request: Request): boolean {
    const { keys, isCrossed } = this.#verdict.homes;
    if (keys.length === 0 || !this.#hasTag(request, 0)) return false;
    const { crossesSlots, extendsKeys } = rows[request.id] as ShardCommand;
    if (this.#settings[Setting.scriptsStayInSlot] === 1) return crossesSlots === true && !isCrossed;
    if (extendsKeys?.(request, this.#scripts) !== true) return false;
    for (let i = 1; i < keys.length; i++) if (!this.#hasTag(request, i)) return false;
    return true;
  }

  /** Whether key `i` of the command has a hash tag. */
  #hasTag(request: Request, i: number): boolean {
    const key = this.#verdict.homes.keys.at(i);
    return hasHashTag(request.bytes, request.offset(key), request.length(key));
  }

  #ofAllShards(session: Session, request: Request): Outcome {
    if (this.#locks.holdAny(session, flagsOf[request.id]!)) return this.#verdict.wait(Wait.locks);
    this.#verdict.homes.takeAll(this.#shardCount);
    return Outcome.shards;
  }

  /** Adds the shards that an EXEC needs besides those of its keys. Returns false if it has to wait for locks. */
  #joinShards(session: Session, { shards, flags }: ExecRequest): boolean {
    const { homes } = this.#verdict;
    for (const shard of shards) homes.add(shard);
    for (const shard of session.watchedShards) homes.add(shard);
    return shards.length === 0 || !this.#locks.holdAny(session, flags);
  }

  /** Whether the command reads keys that it does not name, which may be on any shard. In a cluster they mostly have to be in its own slot. */
  #readsOtherKeys({ who: { isInternal } }: Session, request: Request): boolean {
    const { readsOtherKeys, crossesSlots } = factsOf[request.id]!;
    return readsOtherKeys !== undefined && (this.situations === undefined || crossesSlots === true || isInternal) &&
      (this.#shardCount > 1 || this.#locks.held !== 0) && readsOtherKeys(request, this.#scripts);
  }

  /** Whether the command calls a function behind a slow command over all shards, which may replace its library by one that uses any keys. */
  #mayFollowLoad({ replies: { batch } }: Session, { id }: Request): boolean {
    return extentOf[id] === Extent.function && batch?.isMultiShard === true && batch.shards.length === this.#shardCount;
  }

  /**
   * Judges by a slot that is anything but stable and ours. `keys` are bits of SlotInput. The node's own commands reach all slots. The
   * keys of a transaction that has begun were judged together; who hands its slots over waits for its end.
   */
  #ofSlot(session: Session, request: Request, keys: number): Outcome {
    if (session.who.isInternal || session.wait.isAlone) return Outcome.none;
    const { id, slot } = request;
    const hold = this.situations![slot]!;
    const flags = this.#flagsOf(request);
    if ((hold & HOLDS) !== 0 && isHeldBack(hold, flags)) {
      return (hold & SlotHold.refuse) === 0 ? this.#verdict.wait(Wait.slot) : this.#verdict.refuse(id, clusterErrors.handingOver);
    }
    const input = SlotInput.clusterEnabled | keys | this.slotInput(session, flags, slot);
    const answer = decideSlot(input);
    this.#verdict.slotInput = input;
    if ((flags & CommandFlag.asking) !== 0) this.#settings[Setting.openSlotsAreUnused] = 0;
    if (answer === SlotAnswer.serve) return Outcome.none;
    // While data is loaded, shards cannot tell yet which keys are here.
    if (answer === SlotAnswer.askShard) return this.#refusals.isLoading ? Outcome.none : Outcome.shardsDecide;
    return this.#verdict.refuseForNow(id, slotErrorText(answer, slot, this.#services.endpointOf(session, slot, answer)));
  }

  /** Judges what is about to be sent by what holds it up at this moment. */
  #ofMoment(session: Session, request: Request, outcome: Outcome): Outcome {
    if (outcome > Outcome.shardsDecide) return outcome;
    if (this.#scripts.hasHeldUp && !session.who.isInternal && this.#isHeldUp(outcome)) {
      return this.#verdict.reject(request.id, busyWith(this.#scripts.kindHoldingUp !== 0));
    }
    return this.ofPause(session, request) || outcome;
  }

  /** Whether a script takes so long on a shard of the command that clients are told instead of waiting. */
  #isHeldUp(outcome: Outcome): boolean {
    const { shard, homes } = this.#verdict;
    return outcome === Outcome.shard ? this.#scripts.isHeldUp(shard) : homes.shards.some((each) => this.#scripts.isHeldUp(each));
  }

  #areLocked(session: Session, request: Request): boolean {
    const { keys } = this.#verdict.homes;
    for (let i = 0; i < keys.length; i++) {
      const key = keys.at(i);
      if (this.#isLocked(session, request, key, keySlot(request.bytes, request.offset(key), request.length(key)))) return true;
    }
    return false;
  }

  /** Whether argument `key`, a key of `slot`, is locked for the command. */
  #isLocked(session: Session, request: Request, key: number, slot: number): boolean {
    const flags = this.#flagsOf(request);
    const isWrite = (flags & mayWrite) !== 0;
    if (session.who.isInternal) return false;
    // The value may name a locked key of its slot, and the command write to that.
    if (isWrite && (flags & followsLinks) !== 0 && this.#locks.holdsKeyOf(slot)) return true;
    return this.#locks.holds(slot, isWrite, request.bytes, request.offset(key), request.length(key));
  }

  #flagsOf(request: Request): number {
    return flagsOfCall(request, this.#scripts);
  }
}

function ownerIn(situation: number): number {
  return situation & 3;
}
