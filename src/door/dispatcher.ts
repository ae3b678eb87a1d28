/**
 * Takes up clients' requests: finds them in the bytes that clients have sent, has each judged (judge/judge.ts), and does what the
 * judge says. Short commands on keys, which most are, take a shorter way (pipelines.ts).
 *
 * `dispatch` executes as much as it may and says how far it came. It stops early when the client has to wait, and goes on when that is
 * over. It does not wait for the client to read: many write all their commands before they read the first reply.
 * Between parsing and sending a shard command nothing is allocated.
 */
import { assert, assertsAll } from '../base/assert.ts';
import { Reason } from '../channel/reasons.ts';
import { RequestFlag } from '../channel/records.ts';
import type { ShardCommand } from '../commands/table/command.ts';
import { execId, rows } from '../commands/table/table.ts';
import * as errors from '../protocol/errors.ts';
import type { Request } from '../protocol/request.ts';
import { ParseStatus } from '../protocol/request-parser.ts';
import { factsOf } from './asked-facts.ts';
import { Check, type Checks, leavesDoorAlone } from './checks.ts';
import type { ClientDefects } from './client-defects.ts';
import type { KeyWaits } from './clients/key-waits.ts';
import type { Session } from './clients/session.ts';
import { Wait } from './clients/wait.ts';
import type { CommonParts } from './common-parts.ts';
import { Behind, type Deliveries } from './deliveries.ts';
import type { DoorAudit } from './door-audit.ts';
import type { Judge } from './judge/judge.ts';
import { goesToShard, needsMainThread } from './judge/main-commands.ts';
import { Outcome, type Verdict } from './judge/outcome.ts';
import type { LocalCommands } from './local-commands.ts';
import type { MemoryGate } from './memory-gate.ts';
import type { Monitors } from './monitors.ts';
import { Pipelines } from './pipelines.ts';
import type { Prefetch } from './prefetch.ts';
import { copyKeys, flagsOfCall } from './requests.ts';
import type { RollCall } from './roll-call.ts';
import type { Router } from './route.ts';
import type { Send } from './send.ts';
import { presencePolicy, SlotAnswer, slotErrorText } from './slot-decision.ts';
import type { Throttle } from './throttle.ts';
import { releaseHeld, toHeld } from './shards/big-request.ts';
import { addConditions } from './transactions/exec-conditions.ts';
import type { ExecRequest } from './transactions/exec-request.ts';
import type { LoneTransaction } from './transactions/lone-transaction.ts';
import type { Step } from './transactions/transaction.ts';

/** Holds 1 for each command that subscribes to channels. */
const subscribes = Uint8Array.from(rows, (row) => Number('listening' in row && 'channels' in row));

export interface DispatcherParts extends CommonParts {
  readonly checks: Checks;
  readonly rollCall: RollCall;
  readonly judge: Judge;
  readonly local: LocalCommands;
  readonly keyWaits: KeyWaits;
  readonly throttle: Throttle;
  readonly prefetch: Prefetch;
  readonly memoryGate: MemoryGate;
  readonly alone: LoneTransaction;
  readonly monitors: Monitors;
  readonly router: Router;
  readonly deliveries: Deliveries;
  readonly defects: ClientDefects;
}

export class Dispatcher {
  readonly #parts: DispatcherParts;
  readonly #checks: Checks;
  readonly #judge: Judge;
  readonly #send: Send;
  readonly #router: Router;
  readonly #pipelines: Pipelines;
  #audit: DoorAudit | undefined;
  /** Set while there is a memory limit. */
  #memoryGate: MemoryGate | undefined;

  constructor(parts: DispatcherParts) {
    this.#parts = parts;
    this.#checks = parts.checks;
    this.#judge = parts.judge;
    this.#send = parts.send;
    this.#router = parts.router;
    this.#pipelines = new Pipelines(parts);
  }

  /** Whether the client's next command may be taken up now. */
  mayExecute(session: Session): boolean {
    return session.wait.reason === Wait.nothing && !session.closing && session.replies.admits(this.#send.unsentCount) && !session.wait.isAlone;
  }

  /** Executes commands from `bytes[start, end)`; returns where the first unexecuted byte is. */
  dispatch(session: Session, bytes: Uint8Array, start: number, end: number): number {
    const { parser } = session;
    const { request } = parser;
    let at = start;
    this.#begin(session);
    if (!session.isOrdinary) session.judgeOrdinary();
    if (!session.isOrdinary && !session.who.authenticated) parser.authenticated = !this.#parts.services.authenticationRequired();
    const hasChecks = (this.#checks.word & Check.door) !== 0;
    const throttle = hasChecks && this.#parts.throttle.concerns(session) ? this.#parts.throttle : undefined;
    const prefetch = hasChecks && this.#parts.prefetch.concerns(session) ? this.#parts.prefetch : undefined;
    const pipelines = this.#pipelines;
    while (at < end && this.mayExecute(session) && throttle?.holds(session) !== true) {
      if (prefetch?.holds(session, bytes, at, end) === true) break;
      // The last command may have had one of the node's own clients dispatched, which has no limits.
      pipelines.throttle = throttle;
      pipelines.isPrefetching = prefetch !== undefined;
      at = pipelines.execute(session, bytes, at, end);
      if (at === end || !this.mayExecute(session)) break;
      if (pipelines.hasUsedQuota) continue;
      const status = parser.parseNext(bytes, at, end);
      if (status === ParseStatus.Incomplete) break;
      if (status === ParseStatus.Failed) {
        session.failure = parser.failure;
        this.#checks.dropClient(session);
        this.#parts.waiting.begin(session, Wait.replies);
        at = end;
        break;
      }
      at = request.next;
      if (session.wait.prefetched > 0) session.wait.prefetched--;
      if (status === ParseStatus.Empty) this.#endOneCommand(session);
      if (status !== ParseStatus.Complete) continue;
      this.#router.runsReason = pipelines.reason;
      if (throttle?.refuses(session) === true) this.#refuseForRate(session);
      else this.#execute(session, request);
      this.#router.runsReason = Reason.none;
    }
    this.#send.closeRun();
    request.release();
    return at;
  }

  /** Executes the command with which the client has waited; it may have to wait for something else. */
  retry(session: Session): void {
    const held = session.wait.held!;
    this.#parts.waiting.end(session);
    this.#begin(session);
    this.#execute(session, held);
    this.#send.closeRun();
    releaseHeld(held);
  }

  /** Executes a step of a transaction that has the door to itself. */
  perform(session: Session, { exec, command, context }: Step): void {
    this.#begin(session, context);
    if (exec !== undefined) this.#sendExec(session, exec, exec.request, this.#judge.keys.ofKeys(session, exec.request, exec));
    if (command !== undefined) this.#execute(session, command);
    this.#send.closeRun();
  }

  discardTransaction(session: Session): void {
    session.endTransaction();
    this.#send.unwatch(session);
  }

  #begin(session: Session, context?: number): void {
    this.#router.runsReason = Reason.none;
    const arePlain = this.#checks.arePlain && session.plainContext >= 0;
    const isLimited = (this.#checks.word & Check.memoryLimit) !== 0 && this.#parts.control.memory.isLimited;
    this.#memoryGate = this.#pipelines.memoryGate = isLimited ? this.#parts.memoryGate : undefined;
    this.#audit = this.#pipelines.audit = arePlain ? undefined : this.#parts.services.audit;
    if (arePlain) return this.#send.begin(session, session.plainContext);
    this.#checks.dropClient(session);
    session.modes.isMonitored = this.#parts.monitors.areSome;
    return this.#send.begin(session, context);
  }

  #execute(session: Session, request: Request): void {
    const outcome = this.#judge.judge(session, request);
    if (this.#memoryGate?.holds(session, request, outcome) === true) return this.#hold(session, request, Wait.memory);
    this.#audit?.note(session, request, outcome, this.#judge.verdict);
    if (outcome !== Outcome.shard) return this.#carryOut(session, request, outcome);
    const wait = this.#router.toShard(session, request, this.#judge.verdict.shard);
    if (wait !== Wait.nothing) return this.#hold(session, request, wait);
    // What a subscriber publishes to itself comes before the reply to its next command.
    if (!session.isOrdinary && session.subscriptions !== undefined && goesToShard[request.id] === 1) this.#send.endPipeline();
    return this.#endOneCommand(session);
  }

  /** Does what the judge says, if that is more than to hand the command to a shard. */
  #carryOut(session: Session, request: Request, outcome: Outcome): void {
    if (outcome === Outcome.shards || outcome === Outcome.shardsDecide) {
      return this.#sendByKeys(session, request, outcome);
    }
    if (leavesDoorAlone(session, request, outcome)) return this.#carryOutForClient(session, request, outcome);
    this.#checks.dropAll();
    this.#checks.dropClient(session);
    this.#parts.agenda.plan();
    return this.#act(session, request, outcome);
  }

  /** Carries out what changes nothing but keys and the client, who mostly stays plain. */
  #carryOutForClient(session: Session, request: Request, outcome: Outcome): void {
    const checks = this.#checks;
    if (outcome !== Outcome.door && checks.arePlain) return this.#act(session, request, outcome);
    checks.dropClient(session);
    this.#act(session, request, outcome);
    return checks.beginClient(session);
  }

  #act(session: Session, request: Request, outcome: Outcome): void {
    switch (outcome) {
      case Outcome.door:
        return this.#executeHere(session, request);
      case Outcome.transaction:
        return this.#executeTransaction(session, request);
      case Outcome.queue:
        return this.#queue(session, request);
      case Outcome.queueIfHere:
        return void this.#queueIfHere(session, request.copy()).catch((error: unknown) => this.#parts.onDefect(session, error));
      case Outcome.refusal:
        return this.#refuse(session);
      case Outcome.wait:
        return this.#hold(session, request, this.#judge.verdict.reason);
      case Outcome.forward:
        return this.#forward(session, request);
      case Outcome.conditions: {
        const refusal = addConditions(session, request, this.#parts.services, this.#parts.control.shardCount);
        return refusal === '' ? this.#execute(session, request) : this.#carryOut(session, request, this.#judge.verdict.reject(execId, refusal));
      }
      case Outcome.foreign:
        return this.#parts.services.onForeignProtocol(session);
      default:
        return assert(false, 'the judge says what becomes of a command');
    }
  }

  #forward(session: Session, request: Request): void {
    this.#send.closeRun();
    if (subscribes[request.id] === 1) this.#parts.rollCall.noteForwarded(session);
    const wait = this.#judge.forwarding!.forward(session, session.transaction?.asSent ?? request);
    return wait === Wait.nothing ? this.#endOneCommand(session) : this.#hold(session, request, wait);
  }

  /** Sends a command to the shards of its keys, with what these have to know besides. The client's own request is kept if it has to wait. */
  #sendByKeys(session: Session, request: Request, outcome: Outcome): void {
    const { shards } = this.#judge.verdict.homes;
    const router = this.#router;
    const { sessionArgument, mayWait, mayTakeLong, leavesWatches, awaitsFreeing } = rows[request.id] as ShardCommand;
    if (awaitsFreeing !== undefined && this.#parts.services.main !== undefined) {
      // A flush that is short frees its memory at once. The main thread waits for the end of any other.
      if (router.tryDirect(session, request, shards, 0)) return this.#endOneCommand(session);
      return this.#carryOut(session, request, Outcome.door);
    }
    const { isSilent } = session.modes;
    const waits = mayWait !== undefined && mayWait(request);
    if (waits && session.wait.isAbandoned) {
      session.closing = true;
      return;
    }
    let sent = request;
    if (sessionArgument !== undefined) sent = sent.withArgument(sessionArgument(session, request));
    if (outcome === Outcome.shardsDecide) sent = this.#withRedirect(session, sent);
    const isLong = mayTakeLong === true && session.mayPutOff;
    // Such a command is short all the same if its value is small.
    if (isLong && outcome === Outcome.shards && router.tryDirect(session, request, shards, 0)) {
      return this.#endOneCommand(session);
    }
    const flags = (waits ? RequestFlag.mayWait : 0) | (isLong ? RequestFlag.long : 0);
    const wait = router.route(session, request, sent, shards, flags);
    if (wait !== Wait.nothing) return this.#hold(session, request, wait);
    const isDirect = router.reason === Reason.none;
    if (awaitsFreeing !== undefined && !isDirect && !session.who.isInternal) this.#answerWhenFreed(session, request);
    if (leavesWatches === true) session.noteWatch(request, shards);
    this.#endOneCommand(session);
    if (!waits) return;
    const { keyWaits } = this.#parts;
    if (isDirect) return keyWaits.afterDirect(session, request, shards, isSilent);
    this.#checks.dropClient(session);
    keyWaits.begin(session, request, shards, this.#send.lastRun, isSilent);
  }

  /** Keeps back the reply to a command that has just been sent, if shards will free in steps what it removes. */
  #answerWhenFreed(session: Session, request: Request): void {
    const freed = this.#parts.services.whenFreed(request, session.modes.db);
    if (freed === undefined) return;
    const { replies } = session;
    replies.heldBack++;
    const release = (): void => {
      replies.heldBack--;
      if (replies.batch !== undefined) replies.batch.isDirty = true;
      this.#parts.agenda.resume(session);
    };
    freed.finally(release).catch((error: unknown) => this.#parts.onDefect(session, error));
  }

  /** Adds the redirect's text as a last argument, with which the shard answers if it does not find the keys. */
  #withRedirect(session: Session, request: Request): Request {
    const { slot } = request;
    const endpoint = this.#parts.services.endpointOf(session, slot, SlotAnswer.ask);
    const longer = request.withArgument(Buffer.from(slotErrorText(SlotAnswer.ask, slot, endpoint), 'latin1'));
    longer.slot = slot | (presencePolicy(this.#judge.verdict.slotInput) << 16);
    return longer;
  }

  /** Executes a command of the door, or has the main thread do so, mostly behind the replies to the client's earlier commands. */
  #executeHere(session: Session, request: Request): void {
    const { isImmediate, needsOnlySession } = factsOf[request.id]!;
    this.#send.closeRun();
    const listensHere = session.listens && session.replies.forwarded === undefined;
    const needsNoOrder = isImmediate === true || (isImmediate === 'unlessListening' && !listensHere);
    // Monitors would see MULTI before earlier commands.
    const mayOvertake = needsNoOrder && !(needsOnlySession === true && session.modes.isMonitored);
    if (!session.replies.isSettled && !mayOvertake) return this.#hold(session, request, Wait.replies);
    const behind = mayOvertake ? undefined : this.#behindOf(session, request);
    if (behind === undefined) this.#executeNow(session, request);
    else this.#executeInOrder(session, request, behind);
    return this.#send.begin(session);
  }

  /** Returns what a command of the door comes behind in the ordered list; undefined if it is no entry. */
  #behindOf({ listens, wait, who }: Session, { id }: Request): Behind | undefined {
    const { listening } = factsOf[id]!;
    if (listening !== undefined) return listening === 'begins' || listens ? Behind.batches : Behind.messages;
    // The list may wait for a commit, of which a replica learns from its primary's stream. So the node's own clients go on, and only
    // what they publish becomes an entry.
    if (who.isInternal && !listens) return undefined;
    // During a load the door publishes itself. The message must not overtake a SUBSCRIBE that was read before it.
    if (goesToShard[id] === 1) return Behind.batches;
    // The reply to EXEC has had its place, and no message comes in the middle of it.
    // Bug switch reply-of-the-door-overtakes-messages: undefined.
    return listens && !wait.isAlone ? Behind.messages : undefined;
  }

  #executeNow(session: Session, request: Request): void {
    const { services: { main }, local, deliveries } = this.#parts;
    const { listens } = session;
    if (main === undefined || needsMainThread[request.id] === 0) local.execute(session, request);
    else main.execute(session, request);
    if (assertsAll) assert(session.listens === listens || deliveries.isAtEntry, 'a client begins and ends to listen at an entry of the list');
  }

  /** Makes a command an entry of the list. One that has had to wait is judged again. */
  #executeInOrder(session: Session, request: Request, behind: Behind): void {
    const { services: { node: { messages } }, control, deliveries } = this.#parts;
    const joins = subscribes[request.id] === 1;
    let isHeld = false;
    if (joins) {
      control.rollCalls.noteSubscribe();
      messages.setJoining(session, true);
    }
    isHeld = !deliveries.inOrder(() => {
      if (isHeld) this.#atEntry(session, () => (session.wait.isAlone ? this.#parts.alone.goOn() : this.retry(session)));
      else this.#executeNow(session, request);
      if (joins) messages.setJoining(session, false);
    }, behind);
    if (isHeld) this.#hold(session, request, Wait.messages);
  }

  /** Goes on with a client that has waited for its entry of the list, unless it has gone. */
  #atEntry(session: Session, goOn: () => void): void {
    const { waiting, agenda, defects } = this.#parts;
    if (session.wait.reason !== Wait.messages) return;
    try {
      waiting.begin(session, Wait.turn, session.wait.held);
      if (!session.closing) goOn();
      agenda.resume(session);
    } catch (error) {
      defects.ofRequest(session, error);
    }
  }

  #executeTransaction(session: Session, request: Request): void {
    const { services: { main }, alone } = this.#parts;
    const transaction = session.transaction!;
    const exec = transaction.whole();
    if (transaction.needsDoor && main !== undefined && alone.granted !== session) {
      this.#send.closeRun();
      this.#hold(session, request, session.replies.isSettled ? Wait.grant : Wait.replies);
      return session.replies.isSettled ? main.askToBeAlone(session) : undefined;
    }
    // No command that was taken up before may come between its steps.
    if (transaction.needsDoor) this.#send.barrier();
    if (!this.#sendExec(session, exec, request, this.#judge.ofTransaction(session, transaction, exec))) return;
    session.endTransaction();
    this.#send.begin(session);
    session.forgetWatches();
    if (transaction.needsDoor) alone.begin(session, transaction);
    else transaction.end();
  }

  /** Sends an EXEC with what it carries. Returns false if it is refused or has to wait, for which `held` is kept. */
  #sendExec(session: Session, exec: ExecRequest, held: Request, outcome: Outcome): boolean {
    if (outcome === Outcome.refusal) this.#refuse(session, exec.count);
    else if (outcome === Outcome.wait) this.#hold(session, held, this.#judge.verdict.reason);
    if (outcome > Outcome.shardsDecide) return false;
    const sent = outcome === Outcome.shardsDecide ? this.#withRedirect(session, exec.request) : exec.request;
    const wait = this.#router.route(session, exec.request, sent, this.#judge.verdict.homes.shards, 0);
    if (wait === Wait.nothing) this.#endOneCommand(session);
    else this.#hold(session, held, wait);
    return wait === Wait.nothing;
  }

  /** Adds a command to the client's transaction, or answers what has no place in one. */
  #queue(session: Session, request: Request): void {
    const { services, control: { scripts, shardCount }, local } = this.#parts;
    const { id } = request;
    const { inTransaction } = factsOf[id]!;
    const answer = typeof inTransaction === 'object' ? inTransaction.answer : undefined;
    const transaction = session.transaction!;
    if (answer === undefined && !transaction.isBroken) {
      transaction.add(request, flagsOfCall(request, scripts), this.#judge.verdict.home, session.modes.db, shardCount);
    }
    local.answerQueued(session, id, answer, true);
    if (transaction.argumentBytes > services.queryBufferLimitBytes()) services.onQueryBufferLimit(session);
  }

  /** Has a command queued or refused once shards have told which of its keys are here. */
  async #queueIfHere(session: Session, request: Request): Promise<void> {
    const { waiting, services, agenda } = this.#parts;
    const { homes, slotInput } = this.#judge.verdict;
    const keys = copyKeys(homes.keys, request);
    waiting.begin(session, Wait.command);
    const presentCount = await services.countPresent(keys);
    if (session.connection.isClosed) return;
    waiting.end(session);
    this.#carryOut(session, request, this.#judge.ofPresence(session, request, slotInput, { count: keys.length, presentCount }));
    agenda.resume(session);
  }

  /** Makes the client wait with the command. */
  #hold(session: Session, request: Request, reason: Wait): void {
    this.#send.closeRun();
    this.#checks.dropClient(session);
    this.#parts.agenda.plan();
    this.#parts.waiting.begin(session, reason, toHeld(request));
    // The next turn begins the roll call.
    if (reason === Wait.doors) this.#parts.control.wakeDoor(this.#parts.links.door);
  }

  #refuseForRate(session: Session): void {
    this.#judge.verdict.refuse(-1, errors.maxCommands);
    this.#refuse(session);
  }

  /** Answers with the judge's error in the order of the commands, of which `count` are refused together. */
  #refuse(session: Session, count = 1): void {
    const { verdict } = this.#judge;
    // Behind commands of a batch, the error leaves with their entry of the list.
    if (!session.listens || !session.replies.isSettled || session.wait.isAlone) return this.#answerError(session, verdict, count);
    const { waiting, deliveries } = this.#parts;
    const refusal = { id: verdict.id, text: verdict.text, isCalled: verdict.isCalled };
    waiting.begin(session, Wait.messages);
    return void deliveries.inOrder(() => this.#atEntry(session, () => {
      waiting.end(session);
      this.#answerError(session, refusal, count);
    }));
  }

  #answerError(session: Session, { id, text, isCalled }: Pick<Verdict, 'id' | 'text' | 'isCalled'>, count: number): void {
    const { local, monitors } = this.#parts;
    assert(text !== '', 'an error has a text');
    this.#send.closeRun();
    if (isCalled) monitors.noteExec(session);
    if (session.transaction === undefined) {
      for (let left = count; left > 0; left--) local.refuse(session, id, text, isCalled);
      return this.#endOneCommand(session);
    }
    local.answerQueued(session, id, text, isCalled);
    if (id === execId) this.discardTransaction(session);
    else session.transaction.isBroken = true;
    return undefined;
  }

  /** Ends what holds for one command only: ASKING, CLIENT REPLY SKIP and CLIENT CACHING. */
  #endOneCommand(session: Session): void {
    session.modes.asking = session.modes.isShown = false;
    if (!session.modes.hasPassingMode) return;
    this.#send.closeRun();
    session.endCommand();
    this.#send.begin(session);
  }
}
