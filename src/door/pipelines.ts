/**
 * Takes the short commands of a read as runs (shard/direct-run.ts): it parses and judges some, and has them executed.
 *
 * No command of a run changes its client or the door, so a later one is judged as if its turn had come. Judging
 * answers, counts and logs nothing, and the client's parser keeps nothing of a run. So a run may stop anywhere, and the
 * dispatcher then takes the next command up as if it had never been seen.
 *
 * Between MULTI and EXEC a run is added to the client's transaction instead.
 */
import { directRunCommandsMax, maxRingCommandBytes, pipelineCommandsMin } from '../base/capacities.ts';
import { Reason } from '../channel/reasons.ts';
import { flagsOf } from '../commands/table/table.ts';
import type { DirectRun, RunCommand } from '../shard/direct-run.ts';
import type { Checks } from './checks.ts';
import type { Session } from './clients/session.ts';
import type { CommonParts } from './common-parts.ts';
import type { DoorAudit } from './door-audit.ts';
import type { Judge } from './judge/judge.ts';
import { Outcome } from './judge/outcome.ts';
import type { LocalCommands } from './local-commands.ts';
import type { MemoryGate } from './memory-gate.ts';
import type { Router } from './route.ts';
import type { Batches } from './shards/batches.ts';
import type { ShardLinks } from './shards/shard-links.ts';
import type { Throttle } from './throttle.ts';
import { Home, type Transaction } from './transactions/transaction.ts';

export interface PipelineParts extends Pick<CommonParts, 'links' | 'services'> {
  readonly checks: Checks;
  readonly judge: Judge;
  readonly local: LocalCommands;
  readonly router: Router;
}

export class Pipelines {
  /** Whether the command at which `execute` has ended is parsed already, in the request of the client's parser. */
  isParsed = false;
  /** Why that command cannot be direct, if it has been tried. */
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
  readonly #local: LocalCommands;
  readonly #router: Router;
  readonly #services: CommonParts['services'];
  readonly #links: ShardLinks;
  readonly #batches: Batches;
  /** Absent where workers execute everything. */
  readonly #run: DirectRun | undefined;

  constructor({ checks, judge, local, router, links, services }: PipelineParts) {
    this.#checks = checks;
    this.#judge = judge;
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
    this.isParsed = this.hasUsedQuota = false;
    this.reason = Reason.none;
    if (run === undefined || !session.parser.isIdle || !this.#takesRuns(session, end - start)) return at;
    // A defect may have left commands behind.
    if (run.count > 0) run.clear();
    for (let isFull = true; isFull && at < end && mayGoOn(session); this.#endRun(session, run)) {
      at = this.#gather(session, bytes, at, end);
      isFull = run.isFull;
      if (session.transaction !== undefined) {
        this.#addToTransaction(session, session.transaction, run);
        continue;
      }
      // A command of several shards, or of none, would have to wait for the queued ones before it.
      if ((isFull || at === end) && this.#isBetterQueued(session, run, end - at)) this.reason = Reason.pipeline;
      else if (this.#executeRun(session, run)) continue;
      at = run.commands[run.next]!.request.at;
      isFull = this.isParsed = false;
    }
    return at;
  }

  /** Whether all commands of the client are executed and answered alike, and may be direct. */
  #takesRuns(session: Session, byteCount: number): boolean {
    const { modes, transaction } = session;
    if (transaction !== undefined) return this.#checks.arePlain && this.#hasRoom(transaction, byteCount);
    if (!this.#router.mayBeDirect(session)) return false;
    if (this.#checks.arePlain) return true;
    return session.isOrdinary && !session.listens && !modes.hasPassingMode && !modes.asking && !modes.isShown;
  }

  /** Whether a transaction takes up any commands of a run, with so many bytes. */
  #hasRoom({ isBroken, argumentBytes }: Transaction, byteCount: number): boolean {
    const services = this.#services;
    return !isBroken && argumentBytes + byteCount <= services.queryBufferLimitBytes() && !services.isOutOfMemory();
  }

  /** Fills the run, and returns where its commands end. */
  #gather(session: Session, bytes: Uint8Array, start: number, end: number): number {
    const { parser } = session;
    const run = this.#run!;
    const { arePlain } = this.#checks;
    const countMax = arePlain ? directRunCommandsMax : this.#quotaOf(session);
    let at = start;
    while (at < end && run.count < countMax && !run.isFull) {
      const command = run.free;
      if (!parser.parseWhole(command.request, bytes, at, end)) break;
      if (!this.#add(session, run, command, arePlain)) {
        parser.adopt(command.request);
        this.isParsed = true;
        break;
      }
      at = command.request.next;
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
    run.clear();
  }

  /** Adds a parsed command to the run, if it needs nothing but its shards and overtakes no open batch. */
  #add(session: Session, run: DirectRun, command: RunCommand, isPlain: boolean): boolean {
    const { request } = command;
    const { verdict } = this.#judge;
    if (request.next - request.at > maxRingCommandBytes) return false;
    const outcome = this.#judge.forRun(session, request, isPlain);
    if (outcome === Outcome.none || this.audit?.logs(session, request) === true) return false;
    if (outcome === Outcome.shard) {
      if (this.#batches.hasOpenRunsIn(verdict.shard)) return false;
      run.add(command, verdict.shard);
    } else {
      // A cluster's replica refuses to queue a write whose arguments name no keys.
      if (session.transaction !== undefined && verdict.homes.keys.length === 0) return false;
      if (this.#batches.hasOpenRuns(verdict.homes.shards)) return false;
      run.addForShards(command, verdict.homes.shards);
    }
    return true;
  }

  /**
   * With an AOF, a run's hold locks the shards of all its writes, and keeps the other doors out. Once a turn has enough
   * such pipelines to fill a part for each shard, it queues them, and each part takes only its own shard's lock.
   */
  #isBetterQueued({ who }: Session, run: DirectRun, bytesBehind: number): boolean {
    const links = this.#links;
    if (run.count < pipelineCommandsMin || links.count === 1 || !links.hasAof || who.isInternal) return false;
    return run.writesShardByShard && links.turnDepth.queues(run.count, (bytesBehind * run.count) / run.byteCount);
  }

  #addToTransaction(session: Session, transaction: Transaction, run: DirectRun): void {
    const { commands, count } = run;
    run.next = count;
    for (let i = 0; i < count && !transaction.isBroken; i++) {
      const { request, shard } = commands[i]!;
      const home = shard < 0 ? Home.severalOrUnknown : shard;
      transaction.add(request, flagsOf[request.id]!, home, session.modes.db, this.#links.count);
    }
    if (count > 0) this.#local.answerAllQueued(session, count);
  }

  /** Returns whether all commands of the run have been executed. */
  #executeRun(session: Session, run: DirectRun): boolean {
    while (!run.isOver) {
      if (this.memoryGate?.holds(session, run.commands[run.next]!.request, Outcome.shard) === true) return false;
      this.reason = this.#router.executeRun(session);
      if (this.reason !== Reason.none) return false;
      if (!mayGoOn(session)) break;
    }
    return run.isOver;
  }
}

function mayGoOn({ replies, closing }: Session): boolean {
  return replies.admits(0) && !closing;
}
