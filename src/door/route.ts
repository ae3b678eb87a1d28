/**
 * Decides the route of each command for shards: it is executed directly, it is queued, or its client waits and it is
 * routed again. A command is direct unless there is a Reason, and `plans` says what follows from each.
 *
 * A client waits where a queued command would hold up others. One over several shards keeps its other shards locked
 * behind a slow command, and the next such commands would find those locks taken and be queued too. So its client first
 * waits at the slow shard alone. Those waits and the attempts at locks share one budget, `retriesMax`.
 */
import { Reason, retriesMax } from '../channel/reasons.ts';
import { contextFlags, RequestFlag, Trait } from '../channel/records.ts';
import { Counter, queuedCounterOf, type ShardStats, waitedCounterOf } from '../channel/shard-stats.ts';
import { isShortScript } from '../commands/call/extent.ts';
import { execId, extentOf } from '../commands/table/table.ts';
import type { Request } from '../protocol/request.ts';
import { isScript } from '../shard/work-bound.ts';
import type { Session } from './clients/session.ts';
import { Wait } from './clients/wait.ts';
import type { CommonParts } from './common-parts.ts';
import { DirectCommands } from './direct-commands.ts';
import type { Monitors } from './monitors.ts';
import { isLarge, release, type Send, settlement, traitsOf } from './send.ts';
import { Load, type ShardLinks } from './shards/shard-links.ts';

/** The command is queued at once. */
const queue = 0;
/** It is queued, but not behind slow work of one of its shards while another is free. It waits at that shard first. */
const avoid = 1;
/** It waits until its shards have done what is queued for them, and is tried directly again. */
const retry = 2;
type Plan = typeof queue | typeof avoid | typeof retry;

/** The columns of `plans`. A command over several shards counts as slow if its form says so (`traitsOf`). */
const Kind = { oneShard: 0, shortScript: 1, severalShards: 2, slowOverSeveral: 3 } as const;
type Kind = (typeof Kind)[keyof typeof Kind];

type Planned = Exclude<Reason, (typeof Reason)['none' | 'longScript']>;

const plans: Record<Planned, readonly Plan[]> = {
  [Reason.client]: [queue, avoid, avoid, avoid],
  [Reason.command]: [queue, avoid, avoid, avoid],
  [Reason.pipeline]: [queue, avoid, avoid, avoid],
  [Reason.earlierCommands]: [queue, retry, retry, avoid],
  [Reason.longWork]: [queue, retry, avoid, avoid],
  [Reason.slowShard]: [queue, retry, retry, avoid],
  [Reason.contention]: [queue, retry, retry, avoid],
  [Reason.room]: [queue, retry, retry, avoid],
};

const mayWaitBit = RequestFlag.mayWait << 20;

export class Router {
  /** Why the last command was not executed directly. */
  reason: Reason = Reason.none;
  /** Why a run has just stopped at the command in hand, which is then not tried again. */
  runsReason: Reason = Reason.none;
  /** Absent where workers execute everything. */
  readonly direct: DirectCommands | undefined;
  readonly #send: Send;
  readonly #links: ShardLinks;
  readonly #stats: ShardStats;
  readonly #monitors: Monitors;
  readonly #oneShard = [0];

  constructor({ send, links, stats }: Pick<CommonParts, 'send' | 'links' | 'stats'>, monitors: Monitors) {
    this.#send = send;
    this.#links = links;
    this.#stats = stats;
    this.#monitors = monitors;
    this.direct = links.direct && new DirectCommands(links, links.direct);
  }

  /** Routes a command of one shard that needs nothing else. Returns what its client has to wait for, or nothing. */
  toShard(session: Session, request: Request, shard: number): Wait {
    this.#oneShard[0] = shard;
    return this.route(session, request, request, this.#oneShard, 0);
  }

  /**
   * The same for any command. `sent` is the client's request, or a longer one for its shards. `flags` are bits of
   * RequestFlag that hold for it alone.
   */
  route(session: Session, request: Request, sent: Request, shards: readonly number[], flags: number): Wait {
    if (sent !== request) this.reason = Reason.command;
    else if (this.tryDirect(session, request, shards, flags)) return Wait.nothing;
    const plan = plans[this.reason as keyof typeof plans][this.#kindOf(request, shards)]!;
    let wait: Wait = plan === queue ? Wait.nothing : this.#waitFirst(session, request, shards, plan);
    wait ||= this.#queue(session, request, sent, shards, flags);
    if (!session.who.isInternal) this.#count(this.reason, wait);
    return wait;
  }

  /** Returns whether the command has been executed, or has begun. Else `reason` says why not. */
  tryDirect(session: Session, request: Request, shards: readonly number[], flags: number): boolean {
    const context = this.#send.context | (flags << 20);
    this.reason =
      this.#reasonOf(session, request, context) || this.runsReason || this.#execute(session, request, shards, context);
    if (this.reason !== Reason.none && this.reason !== Reason.longScript) return false;
    this.#countSteps(session, 1, this.reason);
    return true;
  }

  /**
   * Returns whether a piece of a primary's stream has been executed as one request. A blocked client would be served
   * only behind all of it, and could miss an element that the piece adds and removes again.
   */
  tryReplay(session: Session, request: Request, shards: readonly number[]): boolean {
    const { context } = session;
    if (this.direct === undefined || this.#links.direct!.hasWaiters(shards)) return false;
    this.#send.begin(session, context);
    const reason = this.#reasonOf(session, undefined, context) || this.#execute(session, request, shards, context);
    return reason === Reason.none;
  }

  /** Whether the client in hand gives no reason to queue a command. */
  mayBeDirect(session: Session): boolean {
    return this.#reasonOf(session, undefined, this.#send.context) === Reason.none;
  }

  /** Executes some steps of such a client's run. With a reason, the next one has to be routed by itself. */
  executeRun(session: Session): Reason {
    const { run } = this.#links.direct!;
    const first = run.next;
    const reason = this.#executeSteps(session, this.#send.context);
    this.#countSteps(session, run.next - first, reason);
    return reason;
  }

  #executeSteps(session: Session, context: number): Reason {
    // The door must not wait for a lock that its own multi-shard batch holds.
    if (this.#links.batches.hasUnattended) this.#links.runQueues();
    return this.direct!.execute(session, this.#send.senderOf(session, context));
  }

  #countSteps(session: Session, count: number, reason: Reason): void {
    const isSuspended = reason === Reason.longScript;
    session.commandCount += count;
    if (!session.who.isInternal) this.#stats.add(Counter.directCommands, isSuspended ? count - 1 : count);
    if (isSuspended) this.#count(reason, Wait.nothing);
  }

  /** Ends waits of the client that are over, and serves who is next: each shard for itself, or all held together. */
  settleWaits(session: Session, shards: readonly number[], isTogether: boolean): void {
    if (isTogether) return this.#send.unasked(session, settlement, shards);
    for (const shard of shards) this.#unasked(session, settlement, shard);
    return undefined;
  }

  /** Ends the watches of the client in hand. */
  unwatch(session: Session): void {
    for (const shard of session.watchedShards) this.#unasked(session, release, shard);
    session.forgetWatches();
  }

  #unasked(session: Session, request: Request, shard: number): void {
    if (!this.#executesUnasked(session, request, shard)) this.#send.unasked(session, request, [shard]);
  }

  #executesUnasked(session: Session, request: Request, shard: number): boolean {
    if (session.wait.reason !== Wait.nothing || session.replies.isBlocked) return false;
    // The client would wait for a commit, and be closed if that fails.
    if (this.#links.control.rounds.isOn || session.listens) return false;
    const context = session.context | (RequestFlag.silent << 20);
    this.#send.begin(session, context);
    this.#oneShard[0] = shard;
    const reason =
      this.#reasonOf(session, undefined, context) || this.#execute(session, request, this.#oneShard, context);
    return reason === Reason.none;
  }

  /** Returns the reason that lies in the client or the command. */
  #reasonOf(session: Session, request: Request | undefined, context: number): Reason {
    const { replies } = session;
    // A plain context has no flags, and its client is in no special mode.
    const isOrdinary = context === session.plainContext;
    if (!isOrdinary && needsQueue(session, contextFlags(context))) return Reason.client;
    if (this.direct === undefined || (contextFlags(context) & RequestFlag.long) !== 0) return Reason.command;
    if (request?.id === execId && session.transaction?.needsDoor !== false) return Reason.command;
    if (!replies.takesDirect) return Reason.earlierCommands;
    // A client may have begun to listen since its mark was set.
    const fitsMark = replies.mark === undefined || replies.mark.isRanked === (!isOrdinary && session.listens);
    return fitsMark ? Reason.none : Reason.earlierCommands;
  }

  /** Executes a command as a run of one, unless the door's open batches or its shards give a reason. */
  #execute(session: Session, request: Request, shards: readonly number[], context: number): Reason {
    const links = this.#links;
    const { batches } = links;
    if (batches.hasOpenRuns(shards)) {
      links.clearTheWay(shards);
      if (batches.hasOpenRuns(shards)) return Reason.earlierCommands;
    }
    const { run } = links.direct!;
    if (run.count > 0) run.clear();
    const step = run.free;
    step.request = request;
    step.needsHold = true;
    step.mayWait = (context & mayWaitBit) !== 0;
    run.add(step, -1, shards);
    const reason = this.#executeSteps(session, context & ~mayWaitBit);
    run.clear();
    return reason;
  }

  #kindOf(request: Request, shards: readonly number[]): Kind {
    const { id } = request;
    const isShort = isScript(id) && isShortScript(this.#links.control.scripts, extentOf[id]!, request);
    if (isShort && !isLarge(request)) return Kind.shortScript;
    if (shards.length === 1) return Kind.oneShard;
    return isLarge(request) || (traitsOf(request) & Trait.slow) !== 0 ? Kind.slowOverSeveral : Kind.severalShards;
  }

  /** Has the client wait as its plan says. Returns `Wait.nothing` if there is nothing to wait for, or no budget. */
  #waitFirst(session: Session, request: Request, shards: readonly number[], plan: Plan): Wait {
    const { replies, who, wait } = session;
    if (who.isInternal || wait.isAlone) return Wait.nothing;
    this.#send.closeRun();
    const { batch, mark } = replies;
    if (mark !== undefined) return Wait.replies;
    if (plan === retry && batch !== undefined && (batch.traits & Trait.slow) === 0) return Wait.replies;
    if (replies.retryCount >= retriesMax) return Wait.nothing;
    const taken = plan === retry && batch === undefined ? this.#takenShard(request, shards) : undefined;
    const shard = taken ?? this.#slowShard(shards);
    if (shard === undefined) return Wait.nothing;
    return batch === undefined ? this.#send.awaitShard(shard) : Wait.replies;
  }

  /** Returns a shard that keeps a short command from being direct. A script waits for the next turn in any case. */
  #takenShard({ id }: Request, shards: readonly number[]): number | undefined {
    const { batches, control } = this.#links;
    return (
      shards.find((shard) => control.locks.isSlow(shard) || !control.sequence.isEmpty(shard)) ??
      shards.find((shard) => batches.hasOpenRuns([shard])) ??
      (isScript(id) ? shards[0] : undefined)
    );
  }

  /** Returns the shard with the slowest work, if another has none. */
  #slowShard(shards: readonly number[]): number | undefined {
    const { loads } = this.#links;
    this.#links.lookForBusy();
    if (!shards.some((shard) => loads[shard] === Load.none)) return undefined;
    return (
      shards.find((shard) => loads[shard] === Load.busy) ?? shards.find((shard) => loads[shard] === Load.mayBeSlow)
    );
  }

  #queue(session: Session, request: Request, sent: Request, shards: readonly number[], flags: number): Wait {
    if (!session.modes.isMonitored || session.modes.isShown) return this.#sendOn(request, sent, shards, flags);
    // A command that is put off is executed again, and would be shown again.
    const shown = this.#monitors.withLines(session, request, sent);
    const wait = this.#sendOn(request, shown, shards, flags & ~RequestFlag.long);
    session.modes.isShown = wait === Wait.nothing;
    return wait;
  }

  #sendOn(request: Request, sent: Request, shards: readonly number[], flags: number): Wait {
    const isApart = flags !== 0 || sent !== request || shards.length > 1 || request.id === execId;
    return isApart ? this.#send.apart(sent, shards, flags) : this.#send.toShard(sent, shards[0]!);
  }

  #count(cause: Reason, wait: Wait): void {
    const reason = wait === Wait.room ? Reason.room : cause;
    this.#stats.f64[wait === Wait.nothing ? queuedCounterOf(reason) : waitedCounterOf(reason)]! += 1;
    if (wait === Wait.nothing) this.#stats.add(Counter.queuedCommands, 1);
  }
}

/** Of the node's own commands only replayed ones may be direct: the others rely on their place behind all so far. */
function needsQueue(session: Session, flags: number): boolean {
  if ((flags & (RequestFlag.internal | RequestFlag.replay)) === RequestFlag.internal) return true;
  if (session.listens && (flags & (RequestFlag.mayWait | RequestFlag.internal)) !== 0) return true;
  return session.modes.isMonitored || session.wait.isAlone || session.standIn !== undefined;
}
