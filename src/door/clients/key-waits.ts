/**
 * Clients that wait for keys (BLPOP and its kind), as the door knows them. Shards have them stand in line and serve them
 * (shard/waiters.ts); the door ends a wait when its time is over, when somebody asks for it, when the keys are another node's,
 * or when the client has gone. Whoever does it first claims the client (channel/control.ts), so nobody is answered twice.
 *
 *   sent to its shards -> answered, or told to wait -> answered by a shard, or ended here; then the shards forget the wait
 */
import { waitKeptBytes } from '../../base/capacities.ts';
import { callAt } from '../../base/clock.ts';
import { keySlot } from '../../base/crc16.ts';
import type { BlockedReply } from '../../channel/blocked-reply.ts';
import { claimOf, releasedClaim, Setting } from '../../channel/control.ts';
import type { ShardCommand } from '../../commands/table/command.ts';
import { flagsOf, rows } from '../../commands/table/table.ts';
import { latin1 } from '../../protocol/ascii.ts';
import { BufferSink } from '../../protocol/buffer-sink.ts';
import { ReplyWriter } from '../../protocol/reply-writer.ts';
import { Request } from '../../protocol/request.ts';
import type { Checks } from '../checks.ts';
import type { CommonParts } from '../common-parts.ts';
import type { Judge } from '../judge/judge.ts';
import type { Router } from '../route.ts';
import { decideSlot, SlotAnswer, SlotInput } from '../slot-decision.ts';
import type { KeyWait } from './key-wait.ts';
import type { Session } from './session.ts';
import type { Patience } from './patience.ts';
import { Wait } from './wait.ts';

const waitsToMove = Uint8Array.from(rows, (row) => Number('waitsToMove' in row));

/** What shards are to be told about a client's wait. */
interface Errand {
  readonly session: Session;
  readonly shards: readonly number[];
  /** Whether the shards are to be held together, so that they can serve the client. */
  readonly isCall: boolean;
}

export interface KeyWaitParts extends CommonParts {
  readonly checks: Checks;
  readonly judge: Judge;
  readonly router: Router;
  readonly patience: Patience;
}

export class KeyWaits {
  readonly #parts: KeyWaitParts;
  readonly #reply = new ReplyWriter(new BufferSink());
  #errands: Errand[] = [];
  /** The number of waits that have a timeout. */
  #timedCount = 0;

  constructor(parts: KeyWaitParts) {
    this.#parts = parts;
  }

  get timedCount(): number {
    return this.#timedCount;
  }

  /** Notes that the command is on its way to `shards`, in run `run`. */
  begin(session: Session, request: Request, shards: readonly number[], run: number, isSilent: boolean): void {
    this.#note(session, request, shards, run, isSilent);
    this.#parts.control.expectWait(session.index, this.#parts.links.door, run);
    this.#parts.waiting.begin(session, Wait.answer);
  }

  /** Begins the client's wait if this command, the last that was executed directly, has blocked it. */
  afterDirect(session: Session, request: Request, shards: readonly number[], isSilent: boolean): void {
    const { router, send, checks } = this.#parts;
    const { blocked } = router.direct!;
    if (blocked === undefined) return;
    checks.dropClient(session);
    this.#note(session, request, shards, send.lastRun, isSilent);
    this.onBlocked(session, blocked);
  }

  #note(session: Session, request: Request, shards: readonly number[], run: number, isSilent: boolean): void {
    const { wait } = session;
    const copy = wait.lastBlocking?.equals(request) === true ? wait.lastBlocking : request.copy();
    if (copy.next <= waitKeptBytes) wait.lastBlocking = copy;
    const own = waitsToMove[copy.id] === 1 ? this.#noteMove(session, copy) : shards.slice();
    wait.keys = {
      run,
      request: copy,
      shards: own,
      isSilent,
      untilMs: 0,
      decision: undefined,
      isLeft: false,
      isOver: false,
    };
  }

  /** Tells all doors of a move. Returns the shards of its two keys, without those that it has had for other clients. */
  #noteMove({ index }: Session, request: Request): number[] {
    const { waitingMoves, shardCount } = this.#parts.control;
    const source = keySlot(request.bytes, request.offset(1), request.length(1));
    const target = keySlot(request.bytes, request.offset(2), request.length(2));
    waitingMoves.add(index, source, target);
    return (source - target) % shardCount === 0 ? [source % shardCount] : [source % shardCount, target % shardCount];
  }

  /** Takes what a shard says when it blocks a client. */
  onBlocked(session: Session, { timeoutMs, cursor }: BlockedReply): void {
    const wait = session.wait.keys!;
    if (cursor !== undefined) wait.request = withCursor(wait.request, cursor);
    this.onWait(session, timeoutMs);
  }

  /** Notes that a shard has blocked a client, which may have gone, for so many milliseconds; 0 is for ever. */
  onWait(session: Session, timeoutMs: number): void {
    const wait = session.wait.keys!;
    session.replies.isBlocked = true;
    if (!wait.isOver) session.replies.owed++;
    if (wait.isLeft) return;
    this.#parts.waiting.begin(session, Wait.keys);
    wait.decision?.resolve();
    if (timeoutMs === 0) return;
    wait.untilMs = this.#parts.clock.now() + timeoutMs;
    this.#timedCount++;
    this.#setTimer(session, wait.untilMs);
  }

  /** Has to be called when a client leaves the door. */
  stopTimer({ wait }: Session): void {
    wait.timer?.stop();
    wait.timer = undefined;
    if (wait.keys !== undefined) this.#dropTimeout(wait.keys);
  }

  /** Lets the client go on if it has been answered. */
  goOn(session: Session): void {
    const keyWait = session.wait.keys!;
    if (keyWait.isLeft || !session.replies.isSettled) return;
    const { control, services } = this.#parts;
    const hasWaited = session.wait.reason === Wait.keys;
    if (hasWaited) services.onWaitEnd(session, keyWait.request, control.servingNs[session.index]!);
    // A move waits only in the shard that has served it.
    const isReleased = !hasWaited || waitsToMove[keyWait.request.id] === 1 ||
      Atomics.load(control.claims, session.index) === releasedClaim;
    this.#end(session, keyWait, keyWait.shards.length > 1 && !isReleased);
  }

  /**
   * Resolves once it is known whether the client has to wait for keys, while its command is on its way to the shards. Returns
   * undefined if that is known, or the client has no such command.
   */
  decision({ wait: { keys, reason } }: Session): Promise<void> | undefined {
    if (keys === undefined || reason !== Wait.answer) return undefined;
    keys.decision ??= Promise.withResolvers();
    return keys.decision.promise;
  }

  /** Whether the client has a blocking command on its way for which no shard has taken anything. */
  isUnserved({ index, wait: { keys } }: Session): boolean {
    return keys !== undefined && Atomics.load(this.#parts.control.claims, index) === claimOf(keys.run);
  }

  /** Ends the wait as if its time were over, or with an error. Returns false if the client does not wait, or is being served. */
  stop(session: Session, error?: string): boolean {
    const keyWait = session.wait.keys;
    if (keyWait === undefined || session.wait.reason !== Wait.keys) return false;
    const { afterTimeout } = rows[keyWait.request.id] as ShardCommand;
    if (afterTimeout !== undefined && error === undefined && !keyWait.isSilent) return this.#takeUpAnew(session, reworded(keyWait.request, afterTimeout));
    if (!this.#claim(session, keyWait)) return false;
    // The reply tells that the keys were still empty, so it must not overtake a message.
    if (session.listens) this.#parts.inOrder(() => this.#parts.attempt(session, () => this.#answer(session, keyWait, error)));
    else this.#answer(session, keyWait, error);
    return true;
  }

  /** Answers a client that the door has claimed, and that may have gone since. */
  #answer(session: Session, keyWait: KeyWait, error: string | undefined): void {
    this.#parts.sessions.answered(session);
    if (keyWait.isLeft) return;
    const reply = this.#reply;
    reply.resp = session.modes.resp;
    this.#count(session, keyWait.request, error);
    if (error !== undefined) {
      this.#parts.stats.countError(error);
      reply.error(error);
    } else {
      reply.nilArray();
    }
    session.replies.unblock(reply.bytes, 0, keyWait.isSilent ? 0 : reply.pos);
    (reply.sink as BufferSink).clear();
    this.#end(session, keyWait, true);
    this.#parts.agenda.resume(session);
  }

  /** As in Redis, a command whose user has lost its rights meanwhile counts as rejected. */
  #count(session: Session, request: Request, error: string | undefined): void {
    const { stats, services } = this.#parts;
    if (error?.startsWith('NOPERM') === true) return stats.countRejected(request.id);
    if (error !== undefined) stats.countFailed(request.id);
    return services.onWaitEnd(session, request, 0);
  }

  /**
   * Ends all waits with an error, and closes those clients behind it. Those of a group's member go on waiting at the
   * next primary. A command whose slot has left is judged anew, which redirects it once the new owner is saved.
   */
  stopAll(error: string): void {
    for (const session of this.#parts.waiting.for(Wait.keys)) this.#parts.attempt(session, () => {
      const next = this.#ifSlotHasLeft(session) ?? this.#parts.judge.forwarding?.router.interrupt?.(session, error) ?? error;
      if (typeof next !== 'string') this.#takeUpAnew(session, next);
      else if (this.stop(session, next)) session.closing ||= session.who.relayed === undefined;
    });
  }

  /** Returns the command with which a client waits if another node serves it now. */
  #ifSlotHasLeft(session: Session): Request | undefined {
    const { keys } = this.#parts.judge;
    const { request, isSilent } = session.wait.keys!;
    if (keys.situations === undefined || isSilent !== session.modes.isSilent) return undefined;
    const input = SlotInput.oneKey | keys.slotInput(session, flagsOf[request.id]!, request.slot);
    const answer = decideSlot(input);
    return answer === SlotAnswer.serve || answer === SlotAnswer.askShard ? undefined : request;
  }

  /** Tells the clients whose keys are another node's by now, or are not served any more. */
  redirect(): void {
    for (const session of this.#parts.waiting.for(Wait.keys)) {
      this.#parts.attempt(session, () => {
        const { judge } = this.#parts;
        const { request, isSilent } = session.wait.keys!;
        const redirect = judge.redirectOf(session, request.id, request.slot);
        if (redirect === '') return;
        if (isSilent === session.modes.isSilent && judge.forwarding?.takes(session, request) === true) this.#takeUpAnew(session);
        else this.stop(session, redirect);
      });
    }
  }

  /** Ends the wait of a client that is going: from here on no shard takes anything for it. */
  leave(session: Session): void {
    const keyWait = session.wait.keys;
    if (session.wait.isPatient) this.#parts.patience.end(session, 'late');
    this.stopTimer(session);
    if (keyWait === undefined || keyWait.isLeft) return;
    keyWait.isLeft = true;
    keyWait.decision?.resolve();
    // The shards forget the client's waits together with its watches.
    session.watchShards(keyWait.shards);
    keyWait.isOver = this.#claim(session, keyWait);
    this.#parts.control.waitingMoves.remove(session.index);
    if (keyWait.isOver && session.wait.reason === Wait.keys) session.replies.owed--;
  }

  /** Notes that the client could be served by whoever holds the shards of all its keys. */
  onCall(session: Session): void {
    if (session.wait.keys === undefined) return;
    const { shards, isLeft } = session.wait.keys;
    if (!isLeft) this.#addErrand({ session, shards, isCall: true });
  }

  /**
   * Has those served whose keys a transaction has made ready while it had the node to itself, before any other command.
   */
  serveAfterTransaction(session: Session): void {
    const { control, router } = this.#parts;
    if (control.settings[Setting.hasUnservedWaiters] === 1) router.settleWaits(session, this.#allShards(), true);
  }

  #allShards(): number[] {
    return Array.from({ length: this.#parts.control.shardCount }, (_, shard) => shard);
  }

  /** Makes all shards look for clients that can be served. */
  lookEverywhere(): void {
    const [session] = this.#parts.waiting.for(Wait.keys);
    if (session !== undefined) this.#addErrand({ session, shards: this.#allShards(), isCall: false });
  }

  get hasErrands(): boolean {
    return this.#errands.length > 0;
  }

  /** Does what had to wait until all shards take commands. */
  runErrands(): void {
    const errands = this.#errands;
    this.#errands = [];
    for (const errand of errands) {
      const { session, shards, isCall } = errand;
      if (session.connection.isClosed) continue;
      // Whoever is served now writes, so it waits while keys are locked or writes are paused.
      if (isCall && this.#parts.judge.keys.holdsWrites) this.#errands.push(errand);
      else this.#parts.attempt(session, () => this.#parts.router.settleWaits(session, shards, isCall && shards.length > 1));
    }
  }

  /** Ends a wait without a reply, and has the door judge its command again. */
  #takeUpAnew(session: Session, request = session.wait.keys!.request): boolean {
    const keyWait = session.wait.keys!;
    if (!this.#claim(session, keyWait)) return false;
    session.replies.isBlocked = false;
    session.replies.owed--;
    this.#end(session, keyWait, true);
    this.#parts.waiting.begin(session, Wait.turn, request);
    return true;
  }

  /** Ends a wait. `isKnown` says that shards still have the client stand in line. */
  #end(session: Session, keyWait: KeyWait, isKnown: boolean): void {
    const { decision, shards } = keyWait;
    this.#dropTimeout(keyWait);
    decision?.resolve();
    this.#parts.waiting.end(session);
    session.wait.keys = undefined;
    this.#parts.control.waitingMoves.remove(session.index);
    if (isKnown) this.#addErrand({ session, shards, isCall: false });
  }

  /** Makes sure that the client's timer fires by `atMs`. */
  #setTimer(session: Session, atMs: number): void {
    const { wait } = session;
    if (wait.timer !== undefined && wait.timer.atMs <= atMs) return;
    wait.timer?.stop();
    wait.timer = { atMs, stop: callAt(this.#parts.clock, atMs, () => this.#parts.attempt(session, this.#onTimer)) };
  }

  readonly #onTimer = (session: Session): void => {
    const untilMs = session.wait.keys?.untilMs ?? 0;
    session.wait.timer = undefined;
    if (untilMs > this.#parts.clock.now()) this.#setTimer(session, untilMs);
    else if (untilMs !== 0) this.stop(session);
  };

  #dropTimeout(keyWait: KeyWait): void {
    if (keyWait.untilMs !== 0) this.#timedCount--;
    keyWait.untilMs = 0;
  }

  #claim({ index }: Session, { run }: KeyWait): boolean {
    return this.#parts.control.claim(index, claimOf(run));
  }

  #addErrand(errand: Errand): void {
    this.#errands.push(errand);
    this.#parts.agenda.resume(errand.session);
  }
}

function withCursor(request: Request, cursor: number): Request {
  return reworded(request, (words) => words.with(2, String(cursor)));
}

function reworded(request: Request, change: (words: readonly string[]) => string[]): Request {
  const words = change(Array.from({ length: request.argc }, (_, i) => latin1(request.bytes, request.offset(i), request.length(i))));
  return Object.assign(Request.of(request.id, words.map((word) => Buffer.from(word, 'latin1'))), { slot: request.slot });
}
