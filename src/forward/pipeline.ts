/**
 * The commands of one client that are under way, and puts their replies in order. Nothing is allocated for a command, unless it needs an exchange.
 *
 * A pipeline has either commands for one link, which the other node executes in order, or nothing but reads. So a write neither overtakes nor
 * is overtaken. The next pipeline begins when this one is answered. Redirects are followed at its end, one command at a time.
 *
 * A command is sent again only if a node has answered that it did not execute it. If a link ends while a write is on it, the client is closed
 * without a reply, as if it had been connected to that node itself: an error would say that the write did not happen.
 */
import { assert, assertsAll } from '../base/assert.ts';
import {
  forwardedBytesMax, forwardedDeferredBytes, forwardedLocalBytesMax, forwardedReportBytes, relayedBytesMax,
} from '../base/capacities.ts';
import type { Leftover } from '../channel/leftover-slots.ts';
import { mayWrite } from '../commands/table/command.ts';
import { flagsOf } from '../commands/table/table.ts';
import type { Forwarded } from '../door/clients/forwarded.ts';
import type { Session } from '../door/clients/session.ts';
import { Wait } from '../door/clients/wait.ts';
import { BufferSink } from '../protocol/buffer-sink.ts';
import { slotMoving } from '../protocol/forward-errors.ts';
import { ReplyWriter } from '../protocol/reply-writer.ts';
import { Request } from '../protocol/request.ts';
import { hasShortReply, isReadOf, Lane, laneOf, writeRequest } from './command.ts';
import { Exchange } from './exchange.ts';
import { selectId } from './group/places.ts';
import type { Link, Loss, Waiter } from './link.ts';
import type { ForwarderParts } from './parts.ts';
import { contentOf, elementsOf, errorReply, MINUS } from './replies.ts';
import type { Peer, Redirect, Router } from './router.ts';
import { withScriptText } from './scripts.ts';

export interface PipelineParts extends ForwarderParts {
  readonly router: Router;
  /** The bytes of commands that still wait on shared links while their clients are gone. */
  readonly orphans: { bytes: number };
  /** The pipelines that are kept for the next clients. */
  readonly pool: Pipeline[];
}

const [pooledCountMax, pooledEntriesMax] = [256, 1024];
/** About what a command takes beside its bytes. */
const entryBytes = 128;

/** A command of the pipeline. The objects are used again. */
class Entry {
  id = 0;
  slot = 0;
  isSilent = false;
  isAnswered = false;
  redirect: Redirect | undefined;
  /** Where the command is kept, or its reply once that has come. */
  start = 0;
  length = 0;
  /** Where the door's own replies are kept that follow this command's. */
  localStart = 0;
  localLength = 0;
}

export class Pipeline implements Forwarded, Waiter {
  readonly parts: PipelineParts;
  /** Undefined once the client is gone. */
  session: Session | undefined;
  /** The link of all commands; undefined if they are on several. */
  link: Link | undefined;
  /** Whether that is the client's own. Nothing is redirected there, and the client is closed if it ends with any command on it. */
  isRelayed = false;
  blocked: Exchange | undefined;
  /** The command that the client executes next, in place of the last one. */
  sequel: Request | undefined;
  /** The slots that an exchange writes to. Only a pipeline's first command can be such an exchange. */
  exchangeSlots: readonly number[] | undefined;
  requestBytes = 0;
  earlyBytes = 0;
  /** Keeps commands that may be redirected, and replies that wait for earlier ones. */
  readonly #sink = new BufferSink();
  readonly #kept = new ReplyWriter(this.#sink);
  readonly #entries: Entry[] = [];
  #count = 0;
  /** The commands that count against the client's window. On its own link, those with short replies do not. */
  #windowCount = 0;
  #settledCount = 0;
  #deliveredCount = 0;
  #unreportedBytes = 0;
  #orphanBytes = 0;
  /** The slots whose writes wait for this pipeline, since its client sends no more. */
  #leftover: Leftover | undefined;
  #hasWrites = false;
  #hasExchanges = false;
  /** Whether every reply so far is for the client. */
  #isSmooth = true;
  #observer: ((reply: Buffer) => void) | undefined;

  constructor(parts: PipelineParts) {
    this.parts = parts;
  }

  get sentCount(): number {
    return this.#count;
  }

  get deliveredCount(): number {
    return this.#deliveredCount;
  }

  get defersOutput(): boolean {
    const { session } = this;
    return !this.isRelayed && !this.#hasExchanges && this.#isSmooth && session?.subscriptions === undefined && (session?.connection.output.pendingBytes ?? Infinity) < forwardedDeferredBytes;
  }

  begin(session: Session, link: Link | undefined): this {
    assert(this.#count === 0 && session.replies.forwarded === undefined, 'a client has one pipeline at a time, and a pipeline one client');
    this.session = session;
    this.link = link;
    this.isRelayed = session.relay !== undefined;
    session.replies.forwarded = this;
    return this;
  }

  /** Whether a further command may be sent on a link before the others are answered. Without a link, whether it may on any. */
  takes(id: number, link?: Link): boolean {
    const roomBytes = this.isRelayed ? relayedBytesMax - this.#count * entryBytes : forwardedBytesMax;
    const hasRoom = this.#isSmooth && this.#windowCount < this.session!.replies.window && this.requestBytes < roomBytes;
    return hasRoom && ((link !== undefined && link === this.link) || (!this.#hasWrites && isReadOf[id] === 1));
  }

  /** Returns the link of this pipeline's writes if a further command for a node can follow them there. */
  linkTo(peer: Peer, profile: Link['profile']): Link | undefined {
    const { link } = this;
    return this.#hasWrites && link?.peer.address === peer.address && link.profile === profile && link.isOpen ? link : undefined;
  }

  add(request: Request, link: Link): void {
    const { output } = link;
    const entry = this.#newEntry(request.id, request.slot);
    if (!this.isRelayed || !hasShortReply(request)) this.#windowCount++;
    const start = output.pos;
    writeRequest(output, request);
    this.requestBytes += output.pos - start;
    link.expect(this, this.#count++);
    if (this.isRelayed) return;
    this.#keep(entry, output.bytes, start, output.pos - start);
    if (link !== this.link) this.link = undefined;
    if (isReadOf[request.id] === 0) this.#hasWrites = true;
  }

  /** On a client's own link nothing else is kept meanwhile, so the replies behind one command lie in a row. */
  addLocal(bytes: Uint8Array, length: number): boolean {
    const entry = this.#entries[this.#count - 1]!;
    const { pos } = this.#kept;
    if (entry.localLength === 0) entry.localStart = pos;
    if (!this.isRelayed || entry.localStart + entry.localLength !== pos || pos + length > forwardedLocalBytesMax) return false;
    this.#kept.raw(bytes, 0, length);
    entry.localLength += length;
    this.earlyBytes += length;
    return true;
  }

  /** Adds a command whose reply an exchange gives to `answer`. Returns its number. */
  reserve(id: number): number {
    this.#newEntry(id, -1);
    this.#windowCount++;
    this.#hasExchanges = this.#hasWrites = true;
    return this.#count++;
  }

  /** Has the client wait behind the last command, since that blocks or changes what the next may be. `observer` sees its reply first. */
  hold(reason: Wait, observer: (reply: Buffer) => void = () => {}): void {
    this.#observer = observer;
    this.parts.door.waiting.begin(this.session!, reason);
  }

  /** Takes a command's reply. Without one the command may or may not have been executed. */
  answer(number: number, bytes: Buffer | undefined, start = 0, end = bytes?.length ?? 0): void {
    const { session } = this;
    try {
      if (bytes === undefined) this.#isSmooth = false;
      else if (session !== undefined) this.#take(session, number, bytes, start, end);
      if (++this.#settledCount === this.#count) this.#goOn();
    } catch (error) {
      if (session === undefined) throw error;
      this.parts.door.endAfterDefect(session, error);
    }
  }

  onPiece(number: number, bytes: Buffer): boolean {
    if (!this.isRelayed || (this.#observer !== undefined && number === this.#count - 1)) return false;
    if (this.#entries[number]!.isSilent) return true;
    this.session?.replies.append(bytes, 0, bytes.length);
    this.session?.replies.setMidway(true);
    return true;
  }

  onReply(number: number, bytes: Buffer, start: number, end: number): void {
    const entry = this.#entries[number]!;
    if (bytes[start] === MINUS) {
      entry.redirect = this.parts.router.redirectOf?.(bytes.toString('latin1', start + 1, end - 2), entry.slot);
      // The session has changed its database already (group/relay.ts).
      if (entry.id === selectId && this.session !== undefined) this.session.closing = true;
    }
    this.answer(number, entry.redirect === undefined ? bytes : undefined, start, end);
  }

  onLoss(number: number, { wasSent, error }: Loss): void {
    this.answer(number, this.isRelayed || (wasSent && isReadOf[this.#entries[number]!.id] === 0) ? undefined : errorReply(error));
  }

  holdSlots(): void {
    if (this.isRelayed) return;
    const slots = new Set(this.exchangeSlots);
    for (const { id, slot, isAnswered } of this.#entries.slice(0, this.#count)) {
      const isWrite = (flagsOf[id]! & mayWrite) !== 0 || (laneOf[id] === Lane.script && isReadOf[id] === 0);
      if (isWrite && slot >= 0 && !isAnswered) slots.add(slot);
    }
    if (slots.size > 0) this.#setLeftover({ slots, isRunning: true, isRemote: true });
  }

  #setLeftover(leftover: Leftover | undefined): void {
    const { control } = this.parts.door.links;
    if (leftover !== undefined) control.leftoverWrites.add(leftover);
    if (this.#leftover !== undefined) control.leftoverWrites.remove(this.#leftover);
    this.#leftover = leftover;
    control.wakeDoors();
    this.parts.door.planTurn();
  }

  onClose(): void {
    this.holdSlots();
    this.session = undefined;
    this.#orphanBytes = this.isRelayed ? 0 : this.requestBytes + this.#count * entryBytes;
    this.parts.orphans.bytes += this.#orphanBytes;
    this.blocked?.abandon();
  }

  #newEntry(id: number, slot: number): Entry {
    const entry = this.#entries[this.#count] ??= new Entry();
    entry.id = id;
    entry.slot = slot;
    entry.isSilent = this.session!.modes.isSilent;
    entry.isAnswered = false;
    entry.redirect = undefined;
    entry.localLength = 0;
    return entry;
  }

  #keep(entry: Entry, bytes: Uint8Array, start: number, length: number): void {
    entry.start = this.#kept.pos;
    entry.length = length;
    this.#kept.raw(bytes, start, length);
  }

  #take(session: Session, number: number, bytes: Buffer, start: number, end: number): void {
    const entry = this.#entries[number]!;
    const length = entry.isSilent ? 0 : end - start;
    if (assertsAll) assert(number < this.#count && !entry.isAnswered, 'a forwarded command has one reply');
    entry.isAnswered = true;
    if (number === this.#count - 1) this.#observer?.(bytes.subarray(start, end));
    if (number === this.#deliveredCount) {
      session.replies.append(bytes, start, length);
      this.#deliverLocal(session, entry);
      session.replies.setMidway(false);
      while (++this.#deliveredCount < this.#count && this.#entries[this.#deliveredCount]!.isAnswered) {
        const early = this.#entries[this.#deliveredCount]!;
        session.replies.append(this.#kept.bytes, early.start, early.length);
        this.#deliverLocal(session, early);
      }
    } else {
      this.#keep(entry, bytes, start, length);
      this.earlyBytes += length;
    }
    this.#unreportedBytes += length;
    if (this.#unreportedBytes < forwardedReportBytes) return;
    this.#unreportedBytes = 0;
    this.parts.door.resume(session);
  }

  #deliverLocal({ replies }: Session, { localStart, localLength }: Entry): void {
    if (localLength > 0) replies.append(this.#kept.bytes, localStart, localLength);
  }

  /** Follows the next redirect, or ends the pipeline. */
  #goOn(): void {
    const { session, parts: { door, orphans, pool } } = this;
    const isAnswered = this.#deliveredCount === this.#count;
    if (session !== undefined && !isAnswered && this.#entries[this.#deliveredCount]!.redirect !== undefined) return this.#redirect(session, this.#deliveredCount);
    if (session !== undefined) {
      if (!isAnswered) Object.assign(session, { closing: true, failure: undefined });
      if (this.#observer !== undefined) door.waiting.end(session);
      if (isAnswered && this.sequel !== undefined) door.waiting.begin(session, Wait.turn, this.sequel);
      session.replies.endForwarded(isAnswered, this.#windowCount);
      door.resume(session);
    }
    orphans.bytes -= this.#orphanBytes;
    if (this.#leftover !== undefined) this.#setLeftover(undefined);
    this.exchangeSlots = undefined;
    this.session = this.link = this.blocked = this.sequel = this.#observer = undefined;
    this.#count = this.#settledCount = this.#deliveredCount = this.#unreportedBytes = this.#orphanBytes = this.requestBytes = this.earlyBytes = 0;
    this.#windowCount = 0;
    if (this.#entries.length > pooledEntriesMax) this.#entries.length = pooledEntriesMax;
    this.#hasWrites = this.#hasExchanges = false;
    this.#isSmooth = true;
    this.#sink.clear();
    return void (pool.length < pooledCountMax && pool.push(this));
  }

  #redirect(session: Session, number: number): void {
    const entry = this.#entries[number]!;
    const { id, slot, redirect, start, length } = entry;
    entry.redirect = undefined;
    this.#settledCount--;
    // A command is not sent again behind a later one of its slot, unless all are reads. After ASK the first node lacks all of the command's
    // keys, so what it has executed since was about others.
    const isOvertaken = this.#hasWrites && !redirect!.isAsking && this.#entries.slice(number + 1, this.#count).some((later) => later.slot === slot && later.redirect === undefined);
    if (isOvertaken) return this.answer(number, errorReply(slotMoving));
    const request = Request.of(id, elementsOf(Buffer.from(this.#kept.bytes.subarray(start, start + length))).map(contentOf));
    request.slot = slot;
    return new Exchange(this, number).pass(withScriptText(this.parts.door, session, request), redirect);
  }
}
