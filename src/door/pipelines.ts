/**
 * Takes the short work of a read as runs (shard/direct-run.ts): it parses and judges some steps, and has them executed.
 *
 * No step changes the door, so a later one is judged as if its turn had come. Judging answers, counts and logs nothing,
 * and the client's parser keeps nothing of a run. So a run may stop anywhere, and the dispatcher then takes the next
 * command up as if it had never been seen. What steps change of their client, its watches, is noted afterwards.
 *
 * A transaction is a step if all of it has arrived. Otherwise the dispatcher opens it, and it is filled here.
 */
import { directRunCommandsMax, maxRingCommandBytes, pipelineCommandsMin } from '../base/capacities.ts';
import { Reason } from '../channel/reasons.ts';
import { execId, flagsOf } from '../commands/table/table.ts';
import { Request } from '../protocol/request.ts';
import type { DirectRun, Step } from '../shard/direct-run.ts';
import { factsOf } from './asked-facts.ts';
import type { Checks } from './checks.ts';
import type { KeyWaits } from './clients/key-waits.ts';
import type { Session } from './clients/session.ts';
import type { CommonParts } from './common-parts.ts';
import type { DoorAudit } from './door-audit.ts';
import type { Judge } from './judge/judge.ts';
import { StepKind, stepKindOf } from './judge/main-commands.ts';
import { Outcome } from './judge/outcome.ts';
import type { LocalCommands } from './local-commands.ts';
import type { MemoryGate } from './memory-gate.ts';
import type { Router } from './route.ts';
import type { Batches } from './shards/batches.ts';
import type { ShardLinks } from './shards/shard-links.ts';
import type { Throttle } from './throttle.ts';
import { Home, Transaction } from './transactions/transaction.ts';

export interface PipelineParts extends Pick<CommonParts, 'links' | 'services'> {
  readonly checks: Checks;
  readonly judge: Judge;
  readonly keyWaits: KeyWaits;
  readonly local: LocalCommands;
  readonly router: Router;
}

export class Pipelines {
  /** Why the command at which `execute` has ended cannot be direct, if it has been tried. */
  reason: Reason = Reason.none;
  /** Whether `execute` has spent credit or prefetched values, so that the next command may have to wait for more. */
  hasUsedQuota = false;
  /** The dispatcher sets these while they concern commands. */
  audit: DoorAudit | undefined;
  memoryGate: MemoryGate | undefined;
  throttle: Throttle | undefined;
  isPrefetching = false;
  readonly #checks: Checks;
  readonly #judge: Judge;
  readonly #keyWaits: KeyWaits;
  readonly #local: LocalCommands;
  readonly #router: Router;
  readonly #services: CommonParts['services'];
  readonly #links: ShardLinks;
  readonly #batches: Batches;
  /** Absent where workers execute everything. */
  readonly #run: DirectRun | undefined;
  /** The run's transactions. */
  readonly #transactions: Transaction[] = [];
  /** Whether the run has one, or a WATCH. */
  #changesWatches = false;
  /** The command that is being added to a transaction. */
  readonly #queued = new Request();

  constructor({ checks, judge, keyWaits, local, router, links, services }: PipelineParts) {
    this.#checks = checks;
    this.#judge = judge;
    this.#keyWaits = keyWaits;
    this.#local = local;
    this.#router = router;
    this.#services = services;
    this.#links = links;
    this.#batches = links.batches;
    this.#run = links.direct?.run;
  }

  /** Executes the short commands from `bytes[start]` on. Returns where the first unexecuted command begins. */
  execute(session: Session, bytes: Uint8Array, start: number, end: number): number {
    const run = this.#run;
    let at = start;
    this.hasUsedQuota = false;
    this.reason = Reason.none;
    if (run === undefined || !session.parser.isIdle) return at;
    if (session.transaction !== undefined) return this.#goOnWithTransaction(session, bytes, start, end);
    if (!this.#takesRuns(session)) return at;
    // A defect may have left steps behind.
    if (run.count > 0) this.#clear(run);
    for (let isFull = true; isFull && at < end && mayGoOn(session); this.#endRun(session, run)) {
      at = this.#gather(session, bytes, at, end);
      isFull = run.isFull;
      // A command of several shards, or of none, would have to wait for the queued ones before it.
      if ((isFull || at === end) && this.#isBetterQueued(session, run)) this.reason = Reason.pipeline;
      else if (this.#executeRun(session, run)) continue;
      if (!run.isOver) at = run.steps[run.next]!.parsed.at;
      isFull = false;
    }
    return at;
  }

  /** Whether all commands of the client are executed and answered alike, and may be direct. */
  #takesRuns(session: Session): boolean {
    if (!this.#router.mayBeDirect(session)) return false;
    if (this.#checks.arePlain) return true;
    const { modes, who } = session;
    const isOrdinary = session.isOrdinary || (modes.resp === 3 && who.authenticated && who.probation === undefined);
    return isOrdinary && !modes.hasPassingMode && !modes.asking && !modes.isShown;
  }

  /** Fills the run, and returns where its steps end. */
  #gather(session: Session, bytes: Uint8Array, start: number, end: number): number {
    const run = this.#run!;
    const { arePlain } = this.#checks;
    const countMax = arePlain ? directRunCommandsMax : this.#quotaOf(session);
    let at = start;
    while (at < end && run.count < countMax && !run.isFull) {
      const step = run.free;
      if (!session.parser.parseWhole(step.parsed, bytes, at, end)) break;
      const next = this.#add(session, run, step, arePlain, end);
      if (next === at) break;
      run.byteCount += next - at;
      at = next;
    }
    return at;
  }

  /** Returns how many commands a run may have: those that the client's rate allows, and whose values are at hand. */
  #quotaOf(session: Session): number {
    const prefetched = this.isPrefetching ? session.wait.prefetched : directRunCommandsMax;
    return Math.min(directRunCommandsMax, prefetched, this.throttle?.creditOf(session) ?? directRunCommandsMax);
  }

  #endRun(session: Session, run: DirectRun): void {
    if (run.next > 0 && (this.throttle !== undefined || this.isPrefetching)) {
      this.hasUsedQuota = true;
      this.throttle?.spend(session, run.next);
      if (this.isPrefetching) session.wait.prefetched -= run.next;
    }
    if (this.#changesWatches) this.#noteWatches(session, run);
    this.#clear(run);
  }

  #clear(run: DirectRun): void {
    run.clear();
    this.#changesWatches = false;
    while (this.#transactions.length > 0) this.#transactions.pop()!.end();
  }

  /** Notes what the executed steps have left of the client's watches. */
  #noteWatches(session: Session, run: DirectRun): void {
    const first = firstBehindExec(run, run.next);
    if (first > 0) session.forgetWatches();
    for (let i = first; i < run.next; i++) {
      const step = run.steps[i]!;
      if (stepKindOf[step.request.id] === StepKind.watch) session.noteWatch(step.request, run.shardsOf(step));
    }
    for (let i = 0; i < first; i++) if (run.steps[i]!.request.id === execId) session.commandCount++;
  }

  /**
   * Makes a parsed command a step, if it needs nothing but its shards and overtakes no open batch. Returns where the
   * step ends, or else where the command begins.
   */
  #add(session: Session, run: DirectRun, step: Step, isPlain: boolean, end: number): number {
    const { parsed } = step;
    const { verdict } = this.#judge;
    let { next } = parsed;
    if (next - parsed.at > maxRingCommandBytes) return parsed.at;
    const outcome = this.#judge.forRun(session, parsed, isPlain, false);
    if (outcome === Outcome.none || this.audit?.logs(session, parsed) === true) return parsed.at;
    if (outcome === Outcome.door) next = this.#gatherTransaction(session, run, step, end);
    else if (stepKindOf[parsed.id] !== StepKind.usual && !this.#describe(session, step)) return parsed.at;
    const shard = outcome === Outcome.shard ? verdict.shard : -1;
    const { shards } = verdict.homes;
    const overtakes = shard < 0 ? this.#batches.hasOpenRuns(shards) : this.#batches.hasOpenRunsIn(shard);
    if (overtakes || next === parsed.at) return parsed.at;
    run.add(step, shard, shards);
    return next;
  }

  /** Notes what an unusual command needs of its hold. Returns false if the client must not begin to wait here. */
  #describe(session: Session, step: Step): boolean {
    const { parsed } = step;
    const kind = stepKindOf[parsed.id];
    step.mayWait = kind === StepKind.blocking && factsOf[parsed.id]!.mayWait!(parsed);
    step.needsHold = step.mayWait || kind === StepKind.script || kind === StepKind.watch;
    this.#changesWatches ||= kind === StepKind.watch;
    return !step.mayWait || !(session.listens || session.wait.isAbandoned);
  }

  /** Makes the step, whose command is MULTI, the whole transaction. Returns what `#add` does. */
  #gatherTransaction(session: Session, run: DirectRun, step: Step, end: number): number {
    const { bytes, at, next } = step.parsed;
    const judge = this.#judge;
    if (!this.#links.direct!.sharesTime) return at;
    const transaction = Transaction.begin(session.who.account.version);
    this.#transactions.push(transaction);
    this.#fill(session, transaction, bytes, next, Math.min(end, next + maxRingCommandBytes));
    if (this.#queued.id !== execId || transaction.needsDoor) return at;
    const exec = transaction.whole();
    if (judge.ofTransaction(session, transaction, exec) !== Outcome.shards) return at;
    for (let i = firstBehindExec(run, run.count); this.#changesWatches && i < run.count; i++) {
      const watch = run.steps[i]!;
      if (stepKindOf[watch.request.id] === StepKind.watch) judge.verdict.homes.addAll(run.shardsOf(watch));
    }
    step.request = exec.request;
    step.queuedCount = transaction.count;
    this.#changesWatches = true;
    return this.#queued.next;
  }

  /** Adds commands to the client's open transaction, and answers them. Returns where they end. */
  #goOnWithTransaction(session: Session, bytes: Uint8Array, start: number, end: number): number {
    const transaction = session.transaction!;
    let at = start;
    for (let count = directRunCommandsMax; count === directRunCommandsMax && mayGoOn(session);) {
      const before = transaction.count;
      if (this.#checks.arePlain) at = this.#fill(session, transaction, bytes, at, end);
      count = transaction.count - before;
      if (count > 0) this.#local.answerAllQueued(session, count);
    }
    return at;
  }

  /**
   * Adds usual commands to a transaction, as many as a run has at most, and returns where they end. If an EXEC follows
   * that may be called, `#queued` is that.
   */
  #fill(session: Session, transaction: Transaction, bytes: Uint8Array, start: number, end: number): number {
    const request = this.#queued;
    const services = this.#services;
    const { verdict } = this.#judge;
    const hasRoom = transaction.argumentBytes + end - start <= services.queryBufferLimitBytes();
    let at = start;
    let outcome: Outcome = Outcome.none;
    let left = hasRoom && !transaction.isBroken && !services.isOutOfMemory() ? directRunCommandsMax : 0;
    for (; left > 0 && at < end && session.parser.parseWhole(request, bytes, at, end); left--) {
      outcome = this.#judge.forRun(session, request, true, true);
      // A cluster's replica refuses to queue a write whose arguments name no keys.
      if (outcome !== Outcome.shard && (outcome !== Outcome.shards || verdict.homes.keys.length === 0)) break;
      if (request.next - at > maxRingCommandBytes || !transaction.hasRoomFor(request)) break;
      const { shards } = verdict.homes;
      const home = outcome === Outcome.shard ? verdict.shard : shards.length === 1 ? shards[0]! : Home.severalOrUnknown;
      transaction.add(request, flagsOf[request.id]!, home, session.modes.db, this.#links.count);
      at = request.next;
    }
    if (outcome !== Outcome.transaction) request.id = -1;
    request.release();
    return at;
  }

  /**
   * With an AOF, a run's hold locks the shards of all its writes, and keeps the other doors out. So a pipeline is
   * queued if there are such doors, or if it is deep. Each part then takes only its own shard's lock.
   */
  #isBetterQueued({ who, replies }: Session, run: DirectRun): boolean {
    const links = this.#links;
    if (run.count < pipelineCommandsMin || links.count === 1 || who.isInternal) return false;
    if (replies.mark !== undefined) return false;
    if (!run.isFull && links.door < 2 && !links.control.figures.isRunning(2)) return false;
    return links.gate.isLogging() && run.writesShardByShard && (links.hasPipelines = true);
  }

  /** Returns whether all steps of the run have been executed to their ends. */
  #executeRun(session: Session, run: DirectRun): boolean {
    while (!run.isOver) {
      if (this.memoryGate?.holds(session, run.steps[run.next]!.request, Outcome.shard) === true) return false;
      const reason = this.#router.executeRun(session);
      if (this.#links.direct!.isUnfinished) {
        const last = run.steps[run.next - 1]!;
        session.lastCommand = last.request.id;
        this.#keyWaits.afterDirect(session, last.request, run.shardsOf(last), session.modes.isSilent);
        return false;
      }
      this.reason = reason;
      if (reason !== Reason.none) return false;
      if (!mayGoOn(session)) break;
    }
    return run.isOver;
  }
}

function mayGoOn({ replies, closing }: Session): boolean {
  return replies.admits(0) && !closing;
}

/** Returns the number of the step behind the last transaction before step `end`; 0 if there is none. */
function firstBehindExec({ steps }: DirectRun, end: number): number {
  let first = end;
  while (first > 0 && steps[first - 1]!.request.id !== execId) first--;
  return first;
}
