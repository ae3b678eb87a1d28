/**
 * The commands of one client that are under way on shared links, and puts their replies in order. Nothing is allocated for a command.
 *
 * A pipeline has either commands for one link, which the other node executes in order, or nothing but reads. So a write neither overtakes nor
 * is overtaken. The next pipeline begins when this one is answered. Redirects are followed at its end, one command at a time.
 */
import type { Forwarded } from '../door/clients/forwarded.ts';
import type { Session } from '../door/clients/session.ts';
import { BufferSink } from '../protocol/buffer-sink.ts';
import { encodeWords } from '../protocol/encode-request.ts';
import { slotMoving } from '../protocol/forward-errors.ts';
import { ReplyWriter } from '../protocol/reply-writer.ts';
import { Request } from '../protocol/request.ts';
import { commandOf, isReadOf, wordsOf, writeRequest } from './command.ts';
import { Exchange, type ExchangeParts, Unanswerable } from './exchange.ts';
import type { Link, Loss, Waiter } from './link.ts';
import { contentOf, elementsOf, errorReply, MINUS } from './replies.ts';
import type { Peer, Redirect } from './router.ts';
import { evalOf, withScriptText } from './scripts.ts';

/** The size of its commands from which on a pipeline takes no more. */
const requestBytesMax = 1024 * 1024;
/** The door looks at a client whenever so many bytes have come for it, to write them and to apply the limit on its output. */
const reportedBytes = 64 * 1024;
const deferredBytesMax = 16 * 1024;
/** About what a command takes beside its bytes. */
const entryBytes = 128;

const State = { waiting: 0, answered: 1, redirected: 2, unknown: 3 } as const;

/** A command of the pipeline. The objects are used again. */
class Entry {
  id = 0;
  slot = 0;
  isSilent = false;
  state: number = State.waiting;
  redirect: Redirect | undefined;
  /** Where the command lies among the requests, and its reply among the early ones. */
  requestStart = 0;
  requestEnd = 0;
  replyStart = 0;
  replyEnd = 0;
}

export class Pipeline implements Forwarded, Waiter {
  readonly blockedBy = undefined;
  readonly #parts: ExchangeParts;
  readonly #onFree: (pipeline: Pipeline) => void;
  readonly #requestSink = new BufferSink();
  readonly #requests = new ReplyWriter(this.#requestSink);
  readonly #earlySink = new BufferSink();
  readonly #early = new ReplyWriter(this.#earlySink);
  readonly #entries: Entry[] = [];
  /** Undefined once the client is gone. */
  #session: Session | undefined;
  /** The link of all commands; undefined if they are on several. */
  #link: Link | undefined;
  #count = 0;
  #settledCount = 0;
  #deliveredCount = 0;
  #unreportedBytes = 0;
  #hasWrites = false;
  /** Whether every reply so far is for the client. */
  #isSmooth = true;

  /** `onFree` is called when the pipeline can begin anew. */
  constructor(parts: ExchangeParts, onFree: (pipeline: Pipeline) => void) {
    this.#parts = parts;
    this.#onFree = onFree;
  }

  get earlyBytes(): number {
    return this.#early.pos;
  }

  get defersOutput(): boolean {
    const session = this.#session;
    return session !== undefined && session.subscriptions === undefined && session.connection.output.pendingBytes < deferredBytesMax;
  }

  begin(session: Session, link: Link): this {
    this.#session = session;
    this.#link = link;
    session.replies.forwarded = this;
    return this;
  }

  /** Whether a further command may be sent on a link before the others are answered. Without a link, whether it may on any. */
  takes(id: number, link?: Link): boolean {
    const hasRoom = this.#isSmooth && this.#count < this.#session!.replies.window && this.#requests.pos < requestBytesMax;
    return hasRoom && ((link !== undefined && link === this.#link) || (!this.#hasWrites && isReadOf[id] === 1));
  }

  /** Returns the link of this pipeline's writes if a further command for a node can follow them there. */
  linkTo(peer: Peer, profile: Link['profile']): Link | undefined {
    const link = this.#link;
    return this.#hasWrites && link?.address === peer.address && link.profile === profile && link.isOpen ? link : undefined;
  }

  add(request: Request, link: Link): void {
    const requests = this.#requests;
    const entry = this.#entries[this.#count] ??= new Entry();
    entry.id = request.id;
    entry.slot = request.slot;
    entry.isSilent = this.#session!.modes.isSilent;
    entry.state = State.waiting;
    entry.requestStart = requests.pos;
    writeRequest(requests, request);
    entry.requestEnd = requests.pos;
    if (link !== this.#link) this.#link = undefined;
    if (isReadOf[request.id] === 0) this.#hasWrites = true;
    link.send(requests.bytes, entry.requestStart, entry.requestEnd, this, this.#count++);
  }

  onReply(number: number, bytes: Buffer, start: number, end: number): void {
    const session = this.#session;
    try {
      if (session !== undefined) this.#take(session, this.#entries[number]!, bytes, start, end);
      this.#settle();
    } catch (error) {
      if (session === undefined) throw error;
      this.#parts.door.endAfterDefect(session, error);
    }
  }

  onLoss(number: number, { wasSent, error }: Loss): void {
    const entry = this.#entries[number]!;
    if (wasSent && isReadOf[entry.id] === 0) {
      entry.state = State.unknown;
      this.#isSmooth = false;
      this.#settle();
    } else {
      const reply = errorReply(error);
      this.onReply(number, reply, 0, reply.length);
    }
  }

  unblock(): Promise<boolean> {
    return Promise.resolve(false);
  }

  onEnd(): void {}

  onClose(): void {
    this.#session = undefined;
    this.#parts.orphans.bytes += this.#heldBytes();
  }

  #take(session: Session, entry: Entry, bytes: Buffer, start: number, end: number): void {
    entry.redirect = bytes[start] === MINUS ? this.#parts.router.redirectOf(bytes.toString('latin1', start + 1, end - 2), entry.slot) : undefined;
    if (entry.redirect !== undefined) {
      entry.state = State.redirected;
      this.#isSmooth = false;
      return;
    }
    entry.state = State.answered;
    const length = entry.isSilent ? 0 : end - start;
    if (entry === this.#entries[this.#deliveredCount]) {
      session.replies.append(bytes, start, length);
      this.#deliveredCount++;
      this.#deliverEarly(session);
    } else {
      entry.replyStart = this.#early.pos;
      this.#early.raw(bytes, start, length);
      entry.replyEnd = this.#early.pos;
    }
    this.#unreportedBytes += length;
    if (this.#unreportedBytes < reportedBytes) return;
    this.#unreportedBytes = 0;
    this.#parts.door.resume(session);
  }

  /** Delivers the replies that have waited for those before them. */
  #deliverEarly(session: Session): void {
    for (; this.#deliveredCount < this.#count; this.#deliveredCount++) {
      const { state, replyStart, replyEnd } = this.#entries[this.#deliveredCount]!;
      if (state !== State.answered) return;
      session.replies.append(this.#early.bytes, replyStart, replyEnd - replyStart);
    }
  }

  #settle(): void {
    if (++this.#settledCount < this.#count) return;
    const session = this.#session;
    if (session === undefined) {
      this.#parts.orphans.bytes -= this.#heldBytes();
      this.#free();
    } else if (this.#isSmooth) {
      session.replies.endForwarded(true, this.#count);
      this.#parts.door.resume(session);
      this.#free();
    } else {
      const exchange = new Exchange(this.#parts, session);
      exchange.earlyBytes = this.earlyBytes;
      exchange.run(() => this.#followRedirects(exchange).finally(() => this.#free()));
    }
  }

  async #followRedirects(exchange: Exchange): Promise<void> {
    const entries = this.#entries.slice(this.#deliveredCount, this.#count);
    // A command is not sent again behind a later one of its slot, unless all are reads.
    const lastExecuted = new Map(this.#hasWrites ? entries.flatMap(({ state, slot }, i) => (state === State.redirected ? [] : [[slot, i]])) : []);
    for (const [i, { id, slot, state, redirect, isSilent, requestStart, requestEnd, replyStart, replyEnd }] of entries.entries()) {
      if (state === State.unknown) throw new Unanswerable();
      let reply: Buffer;
      if (state === State.answered) reply = Buffer.from(this.#early.bytes.subarray(replyStart, replyEnd));
      // After ASK the first node lacks all of the command's keys, so what it has executed since was about others.
      else if (!redirect!.isAsking && (lastExecuted.get(slot) ?? -1) > i) reply = errorReply(slotMoving);
      else reply = await exchange.toOwner(slot, commandOf(id, this.#bytesOf(exchange, id, requestStart, requestEnd)), redirect);
      if (!isSilent) exchange.deliver(reply);
    }
  }

  /** Returns a command as it is sent again, to a node that may not know its script. */
  #bytesOf({ session }: Exchange, id: number, start: number, end: number): Uint8Array {
    const bytes = this.#requests.bytes.subarray(start, end);
    if (evalOf[id]! < 0) return bytes;
    return encodeWords(wordsOf(withScriptText(this.#parts.door, session, Request.of(id, elementsOf(Buffer.from(bytes)).map(contentOf)))));
  }

  #heldBytes(): number {
    return this.#requests.pos + this.#count * entryBytes;
  }

  #free(): void {
    this.#session = this.#link = undefined;
    this.#count = this.#settledCount = this.#deliveredCount = this.#unreportedBytes = 0;
    this.#hasWrites = false;
    this.#isSmooth = true;
    this.#requestSink.clear();
    this.#earlySink.clear();
    this.#onFree(this);
  }
}
