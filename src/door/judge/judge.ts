/**
 * Says what becomes of a client's request now, in one word (outcome.ts). It asks what the door knows of the client, of the node and
 * of the keys, and changes none of it: who has to wait, and what is sent where, is for others to carry out.
 *
 * The guards of `judge` stand in the order in which they are asked. Each returns what becomes of the command, or `none`, and then the
 * next is asked. A new guard is a line among them, and a term of `hasGuards` or of `Session.isOrdinary`.
 */
import type { ScriptStore } from '../../channel/script-store.ts';
import { SlotHold } from '../../cluster/slot-table.ts';
import { CommandFlag, type ContainerCommand, type DoorCommand } from '../../commands/table/command.ts';
import {
  arityOf, execId, flagsOf, fullNames, hasExtraWord, lookup, lookupForClient, lookupSubcommand, Place, placeOf, rows,
  singleKeyOf,
} from '../../commands/table/table.ts';
import * as errors from '../../protocol/errors.ts';
import { onlySubscriptions } from '../../protocol/message-errors.ts';
import type { Request } from '../../protocol/request.ts';
import { factsOf } from '../asked-facts.ts';
import type { Session } from '../clients/session.ts';
import { Wait } from '../clients/wait.ts';
import type { DoorServices } from '../door-services.ts';
import type { Forwarding } from '../forwarding.ts';
import type { Refusals } from '../refusals.ts';
import { flagsOfCall, isForeign, noSubcommand, passesGate, unknownCommandText } from '../requests.ts';
import { decideSlot, SlotAnswer, SlotInput, slotErrorText } from '../slot-decision.ts';
import type { ExecRequest } from '../transactions/exec-request.ts';
import { Home, type Transaction } from '../transactions/transaction.ts';
import { KeyJudge, type KeyJudgeParts } from './key-judge.ts';
import { goesToShard, spansNodes, StepKind, stepKindOf } from './main-commands.ts';
import { Outcome, Verdict } from './outcome.ts';
import { WriteOrder, type WriteOrderParts } from './write-order.ts';

/** Holds 1 for each command that a client of RESP2 may send while it is subscribed to something. */
const mayFollowSubscription = Uint8Array.from(rows, (row) => ('inSubscription' in row ? 1 : 0));

/** Holds 1 for each command, except those that the door executes and that neither publish nor change data or the node. */
const isAboutData = Uint8Array.from(rows, (_, id) =>
  placeOf[id] === Place.shard || placeOf[id] === Place.everyShard || goesToShard[id] === 1 || (flagsOf[id]! & (CommandFlag.write | CommandFlag.admin)) !== 0 ? 1 : 0);

/** Holds 1 for each command that needs current data in Redis, though it is about the process or the connection. */
const isAboutProcess = Uint8Array.from(fullNames, (name) =>
  Number(/^(asking|lolwut|ft\.config|hotkeys|module|memory(?!\|(usage|prefixes)))\b/.test(name)));

/** Holds 1 for each command with which a member of a group opens a link, and the number of them that it may need. */
const opensLink = Uint8Array.from(fullNames, (name) => Number(['auth', 'group|tell', 'client|relay', 'replconf'].includes(name)));
const openingCountMax = 4;
const loginId = fullNames.indexOf('auth');

export interface JudgeParts extends KeyJudgeParts, WriteOrderParts {
  /** Has the client whose transaction has the node to itself, or may begin to. */
  readonly alone: { readonly session: Session | undefined; readonly granted: Session | undefined };
  readonly rollCall: Record<'holds' | 'letsPass', (session: Session, request: Request) => boolean>;
}

export interface KeyPresence {
  readonly count: number;
  readonly presentCount: number;
}

export class Judge {
  /** What belongs to the newest outcome. */
  readonly verdict = new Verdict();
  readonly keys: KeyJudge;
  /** Undefined unless commands for other nodes are passed on. */
  forwarding: Forwarding | undefined;
  /** In a door's own thread: whether a transaction of any door has the node to itself. */
  isExclusive = false;
  /** In a door's own thread: whether the main thread's tick is overdue. After a stop of the process, another node may own the slots. */
  isOverdue = false;
  readonly #services: DoorServices;
  readonly #scripts: ScriptStore;
  readonly #refusals: Refusals;
  readonly #alone: JudgeParts['alone'];
  readonly #rollCall: JudgeParts['rollCall'];
  readonly #writeOrder: WriteOrder;

  constructor(parts: JudgeParts) {
    this.keys = new KeyJudge(this.verdict, parts);
    this.#services = parts.services;
    this.#scripts = parts.scripts;
    this.#refusals = parts.refusals;
    this.#alone = parts.alone;
    this.#rollCall = parts.rollCall;
    this.#writeOrder = new WriteOrder(this.verdict, parts);
  }

  /** Whether the door's state may hold up, refuse or forward commands. */
  get hasGuards(): boolean {
    const hasLoneTransaction = this.#alone.session !== undefined || this.isExclusive;
    const forwards = this.forwarding !== undefined && this.forwarding.router.isIdle !== true;
    return this.isOverdue || hasLoneTransaction || forwards || this.#refusals.areSome || this.keys.hasGuards;
  }

  judge(session: Session, request: Request): Outcome {
    return this.#ofName(session, request) || this.#ofGuards(session, request) || this.#ofPlace(session, request);
  }

  /**
   * Judges a command for a run (pipelines.ts), or if it `isQueued` for a transaction, and logs no refusal. Returns
   * `shard` or `shards`, `door` for MULTI and `transaction` for its EXEC. With `none`, `judge` has to be asked when the
   * command's turn has come. `isPlain`: the client is ordinary, and the door has no guards (checks.ts).
   */
  forRun(session: Session, request: Request, isPlain: boolean, isQueued: boolean): Outcome {
    if (this.#ofName(session, request) !== Outcome.none) return Outcome.none;
    const { id } = request;
    const kind = stepKindOf[id]!;
    if (kind !== StepKind.usual && (isQueued ? id !== execId : kind === StepKind.none)) return Outcome.none;
    if (this.#ofArity(session, request) !== Outcome.none) return Outcome.none;
    if (session.who.isRestricted && !this.#services.node.access.allows(session, request)) return Outcome.none;
    if (kind === StepKind.none) return Outcome.transaction;
    if (kind === StepKind.multi) return isPlain ? Outcome.door : Outcome.none;
    const isMessage = kind === StepKind.message;
    // What a subscriber publishes to itself comes before the reply to its next command.
    if (isMessage && (!session.isOrdinary || !this.#rollCall.letsPass(session, request))) return Outcome.none;
    if (!isPlain && (this.isOverdue || this.#ofDoor(session, request) !== Outcome.none)) return Outcome.none;
    let outcome = isMessage ? this.#ofPlace(session, request) : this.#ofKeys(session, request, isPlain);
    if (!isQueued && !isMessage) outcome = this.#writeOrder.judge(session, request, outcome);
    return outcome <= Outcome.shards ? outcome : Outcome.none;
  }

  #ofGuards(session: Session, request: Request): Outcome {
    return (this.isOverdue && !session.wait.isAlone ? this.verdict.wait(Wait.door) : Outcome.none) ||
      this.#ofArity(session, request) ||
      this.#ofProbation(session, request) ||
      this.#ofRights(session, request) ||
      this.#ofSubscriptions(session, request) ||
      this.#ofOpenTransaction(session, request) ||
      this.#ofDoor(session, request);
  }

  #ofDoor(session: Session, request: Request): Outcome {
    return (this.#alone.session === undefined && !this.isExclusive ? Outcome.none : this.#ofLoneTransaction(session, request)) ||
      (this.forwarding === undefined ? Outcome.none : this.#ofForwarding(session, request, this.forwarding)) ||
      (this.#refusals.areSome ? this.#ofRefusals(session, request) : Outcome.none);
  }

  /** Judges a transaction as a whole, as `exec` carries it. */
  ofTransaction(session: Session, transaction: Transaction, exec: ExecRequest): Outcome {
    const refusal = this.#refusals.now(session.who, exec.flags) || this.#refusalByNewRules(session, transaction);
    if (refusal !== '') return this.verdict.refuseForNow(execId, errors.execRejected(refusal));
    return this.#writeOrder.judge(session, exec.request, this.keys.ofTransaction(session, transaction, exec));
  }

  /** Judges a command that is to be queued if its keys are here. */
  ofPresence(session: Session, request: Request, slotInput: number, { count, presentCount }: KeyPresence): Outcome {
    const presence = presentCount === count ? SlotInput.allPresent : presentCount > 0 ? SlotInput.somePresent : SlotInput.nonePresent;
    const answer = decideSlot(slotInput | presence);
    const { id, slot } = request;
    if (answer !== SlotAnswer.serve) return this.verdict.refuse(id, slotErrorText(answer, slot, this.#services.endpointOf(session, slot, answer)));
    this.verdict.home = Home.severalOrUnknown;
    return this.#ofQueueing(session, request);
  }

  /** Returns the redirect or error for a client that waits for keys, if its command's slot is served here no more; '' if it is. */
  redirectOf(session: Session, command: number, slot: number): string {
    const situation = this.keys.situations![slot]!;
    // The owner of a held slot is not saved or committed yet. The door asks again when the hold ends.
    if (situation === 0 || (situation & SlotHold.all) !== 0) return '';
    const answer = decideSlot(SlotInput.clusterEnabled | SlotInput.oneKey | this.keys.slotInput(session, flagsOf[command]!, slot));
    const isServed = answer === SlotAnswer.serve || answer === SlotAnswer.askShard;
    return isServed ? '' : slotErrorText(answer, slot, this.#services.endpointOf(session, slot, answer));
  }

  /** Looks the command's row up, by the name that clients have for it. */
  #ofName(session: Session, request: Request): Outcome {
    const { bytes, argc } = request;
    let id = session.who.isInternal ? lookup(bytes, request.offset(0), request.length(0)) : lookupForClient(bytes, request.offset(0), request.length(0));
    session.lastCommand = id;
    if (id < 0) return isForeign(request) ? Outcome.foreign : this.verdict.refuse(-1, unknownCommandText(request));
    if (placeOf[id] === Place.container && argc > 1) {
      const container = rows[id] as ContainerCommand;
      if (!passesGate(session, container, this.#services.node)) return this.verdict.refuse(id, errors.debugDisabled);
      id = lookupSubcommand(id, bytes, request.offset(1), request.length(1));
      session.lastCommand = id;
      if (id < 0) return this.verdict.refuse(-1, noSubcommand(container, request.text(0), request.text(1)));
    }
    request.id = id;
    return Outcome.none;
  }

  #ofArity(session: Session, request: Request): Outcome {
    const { id, argc } = request;
    const arity = arityOf[id]!;
    if (arity > 0 ? argc === arity : argc >= -arity) return Outcome.none;
    if (hasExtraWord(id, request)) return Outcome.none;
    return id === execId && session.transaction !== undefined ? Outcome.conditions : this.verdict.reject(id, errors.wrongArity(fullNames[id]!));
  }

  /** Ends a probation with the first command that shows whether the client is a member of the group. */
  #ofProbation(session: Session, { id }: Request): Outcome {
    const { probation, authenticated } = session.who;
    if (probation === undefined || (id === loginId && session.commandCount < openingCountMax)) return Outcome.none;
    session.who.probation = undefined;
    if (probation === '' || (opensLink[id] === 1 && id !== loginId && authenticated)) return Outcome.none;
    session.closing = true;
    return this.verdict.refuse(-1, probation);
  }

  #ofRights(session: Session, request: Request): Outcome {
    const { id } = request;
    const isStranger = !session.who.authenticated && (flagsOf[id]! & CommandFlag.no_auth) === 0 && this.#services.authenticationRequired();
    if (isStranger) return this.verdict.reject(id, errors.noAuth);
    const refusal = session.who.isRestricted ? this.#services.node.access.refusalOf(session, request) : '';
    return refusal === '' ? Outcome.none : this.verdict.reject(id, refusal);
  }

  /** Refuses most commands of clients whose protocol cannot tell replies from messages. */
  #ofSubscriptions({ subscriptions, modes: { resp } }: Session, { id }: Request): Outcome {
    const isRefused = subscriptions !== undefined && resp === 2 && mayFollowSubscription[id] === 0;
    return isRefused ? this.verdict.reject(id, onlySubscriptions(fullNames[id]!)) : Outcome.none;
  }

  /** Judges what a client sends between MULTI and EXEC as if it were to be executed now, and then has it queued. */
  #ofOpenTransaction(session: Session, request: Request): Outcome {
    const { id } = request;
    if (session.transaction === undefined || factsOf[id]!.inTransaction === 'runs') return Outcome.none;
    if (this.forwarding?.router.queues?.(session, request) === true) {
      this.verdict.home = Home.severalOrUnknown;
      return Outcome.queue;
    }
    const refusal = factsOf[id]!.refusal?.(session, this.#services.node, request);
    if (refusal !== undefined) return this.verdict.refuse(id, refusal);
    if ((flagsOf[id]! & CommandFlag.no_multi) !== 0) return this.verdict.refuse(id, errors.notInTransaction);
    const outcome = this.keys.ofQueued(session, request);
    if (outcome === Outcome.shardsDecide) return Outcome.queueIfHere;
    return outcome || this.#ofQueueing(session, request);
  }

  #ofQueueing(session: Session, request: Request): Outcome {
    if (this.forwarding?.router.takesAllData === true) return Outcome.queue;
    const flags = flagsOfCall(request, this.#scripts);
    const isTooMuch = (flags & CommandFlag.denyoom) !== 0 && this.#services.isOutOfMemory();
    const refusal = isTooMuch ? errors.oom : this.#refusals.now(session.who, flags);
    if (refusal !== '') return this.verdict.refuseForNow(request.id, refusal);
    return this.keys.ofPause(session, request) || Outcome.queue;
  }

  /**
   * Has commands wait that might see or change what another client's transaction is about, while that has the door to itself. Replicas
   * go on telling how far they are.
   */
  #ofLoneTransaction(session: Session, { id }: Request): Outcome {
    if (session.wait.isAlone || session.who.isInternal || isAboutData[id] === 0 || ((session.who.isReplica || session.who.isMember) && placeOf[id] === Place.door)) return Outcome.none;
    return session === this.#alone.granted ? Outcome.none : this.verdict.wait(Wait.door);
  }

  /**
   * Has another node execute the command. One that stays here waits until the client's forwarded commands are answered,
   * unless it is only about the session and those are on the client's own link, from which none is redirected.
   */
  #ofForwarding(session: Session, request: Request, forwarding: Forwarding): Outcome {
    if (this.#awaitsDoors(session, request)) return this.verdict.wait(Wait.doors);
    if (!forwarding.takes(session, request)) {
      if (session.replies.forwarded === undefined) return Outcome.none;
      const staysInPipeline = session.relay !== undefined && 'needsOnlySession' in rows[request.id]!;
      return staysInPipeline ? Outcome.none : this.verdict.wait(Wait.replies);
    }
    if (request.id !== execId) return this.#ofForwarded(session, request);
    const transaction = session.transaction!;
    const refusal = this.#refusalByNewRules(session, transaction);
    if (refusal !== '') return this.verdict.reject(execId, refusal);
    return this.#ofForwarded(session, transaction.whole().request);
  }

  /** In a group the primary keeps the order of disconnected clients' writes (forward/group/relay.ts). */
  #ofForwarded(session: Session, request: Request): Outcome {
    const isBehind = !this.forwarding!.router.takesAllData && this.#writeOrder.isBehindLeftovers(session, request);
    return this.keys.ofPause(session, request) || (isBehind ? this.verdict.wait(Wait.locks) : Outcome.forward);
  }

  /**
   * Refuses what cannot be served while data is loaded, may be old, or cannot be saved. In a cluster the keys are judged first, as by
   * Redis, so the client may be redirected instead.
   */
  #ofRefusals(session: Session, request: Request): Outcome {
    const ignoresData = this.forwarding?.router.takesAllData === true && isAboutProcess[request.id] === 1;
    const flags = flagsOfCall(request, this.#scripts) | (ignoresData ? CommandFlag.stale : 0);
    const text = this.#refusals.now(session.who, flags);
    // A member that passes commands on serves whatever the state of its own data, says so to PING, and looks for scripts to kill.
    if (text === '' || (this.forwarding?.router.takesAllData === true && ('needsOnlySession' in rows[request.id]! || 'isImmediate' in rows[request.id]!))) return Outcome.none;
    const outcome = this.keys.situations === undefined ? Outcome.none : this.keys.locate(session, request);
    return outcome === Outcome.none || outcome === Outcome.shardsDecide ? this.verdict.refuseForNow(request.id, text) : outcome;
  }

  #ofPlace(session: Session, request: Request): Outcome {
    const { id } = request;
    if (placeOf[id] === Place.door || placeOf[id] === Place.container) {
      if (this.#awaitsDoors(session, request)) return this.verdict.wait(Wait.doors);
      if (goesToShard[id] === 1 && !this.#refusals.isLoading) return this.#ofMessage(session, request);
      return this.keys.ofPause(session, request) || Outcome.door;
    }
    if (id === execId) return this.#ofExec(session);
    return this.#writeOrder.judge(session, request, this.#ofKeys(session, request, false));
  }

  #ofKeys(session: Session, request: Request, isPlain: boolean): Outcome {
    const key = singleKeyOf[request.id]!;
    const hasOneKey = key !== 0 && !this.keys.followsLinks(flagsOf[request.id]!);
    if (hasOneKey) return this.keys.ofOneKey(session, request, key, isPlain);
    if (spansNodes[request.id] === 0 || !this.#asksNodes(session, request)) return this.keys.ofKeys(session, request);
    return this.keys.ofPause(session, request) || Outcome.door;
  }

  /** The main thread always takes the question of another node, which is an `admin` command, to compare their slots. */
  #asksNodes({ who }: Session, { id }: Request): boolean {
    if (who.isInternal) return false;
    return (flagsOf[id]! & CommandFlag.admin) !== 0 || this.keys.situations?.some((situation) => situation !== 0) === true;
  }

  #awaitsDoors(session: Session, request: Request): boolean {
    return goesToShard[request.id] === 1 && this.#rollCall.holds(session, request);
  }

  #ofMessage(session: Session, request: Request): Outcome {
    const refusal = session.who.isInternal ? undefined : (rows[request.id] as DoorCommand).refusal?.(session, this.#services.node, request);
    return refusal === undefined ? this.keys.ofChannel(session, request) : this.verdict.refuseForNow(request.id, refusal);
  }

  #ofExec({ transaction }: Session): Outcome {
    if (transaction === undefined) return this.verdict.refuse(execId, errors.execWithoutMulti, true);
    return transaction.isBroken ? this.verdict.refuse(execId, errors.execAborted, true) : Outcome.transaction;
  }

  /** Returns why a queued command may not be executed by the rules that the client's user has been given since; '' if all may. */
  #refusalByNewRules(session: Session, transaction: Transaction): string {
    if (!session.who.isRestricted || transaction.rulesVersion === session.who.account.version) return '';
    for (const command of transaction.commands) {
      const refusal = this.#services.node.access.refusalOf(session, command);
      if (refusal !== '') return refusal;
    }
    return '';
  }
}
