/**
 * One client of a member whose commands the primary executes. It has a link of its own, so that transactions, blocking commands, subscriptions
 * and tracking are the primary's own work. The member executes SELECT, HELLO and AUTH itself, and tells the primary their result (CLIENT RELAY)
 * before the next command.
 *
 * No command is sent before the primary has accepted the link, and none is sent twice. When the link ends, the client is closed if a command is
 * unanswered or the primary has kept something for it. Otherwise its next command opens another link.
 */
import type { Forwarded, RemoteWatch, SessionRelay } from '../../door/clients/forwarded.ts';
import { noteConfirmed, type SubscriptionChange, subscriptionChangeOf } from '../../door/clients/remote-subscriptions.ts';
import type { Session } from '../../door/clients/session.ts';
import { Wait } from '../../door/clients/wait.ts';
import type { Door } from '../../door/door.ts';
import { encodeRequest } from '../../protocol/encode-request.ts';
import { linkRefused, noSuchUser, notPrimary, primaryUnreachable } from '../../protocol/forward-errors.ts';
import type { Request } from '../../protocol/request.ts';
import type { BlockingCall } from '../blocking-calls.ts';
import { mayBlock } from '../command.ts';
import { elementsOf, errorOf, isError, valueOf } from '../replies.ts';
import { prepareId, selectId, trackingId } from './places.ts';
import type { Fate, LinkOwner, PrimaryLink } from './primary-link.ts';
import type { PrimaryLinks } from './primary-links.ts';

export interface RelayParts {
  readonly door: Pick<Door, 'resume' | 'waiting' | 'closeNow'>;
  readonly links: PrimaryLinks;
  /** What tells this member's clients from those of others. */
  readonly memberId: string;
}

/** The keys that a client watches on one link. They are lost with it. */
class Watch implements RemoteWatch {
  readonly link: PrimaryLink;

  constructor(link: PrimaryLink) {
    this.link = link;
  }

  /** The primary is told before the client's next command. */
  release(): void {}
}

/** The size of unanswered commands from which on no more are sent. */
const requestBytesMax = 1024 * 1024;
/** Replies are not read while the client has yet to take so many bytes. */
const pendingBytesMax = 1024 * 1024;
const multi = encodeRequest('MULTI');
const confirmation = /^[*>]3\r\n\$\d+\r\n[ps]?(?:un)?subscribe\r\n/;

export class Relay implements SessionRelay, Forwarded, LinkOwner {
  readonly earlyBytes = 0;
  readonly defersOutput = false;
  blockedBy: Request | undefined;
  /** The error for the command that waits for the link, which could not be made ready. */
  failure: string | undefined;
  /** Whether the primary keeps something for the client beside subscriptions: tracked keys, invalidations for others, or fieldsets. */
  isBound = false;

  readonly #parts: RelayParts;
  readonly #session: Session;
  #link: PrimaryLink | undefined;
  /** What the primary knows of the client; undefined before it has been told. */
  #told: { db: number; readonly resp: number; readonly noTouch: boolean; readonly name: string; readonly user: string } | undefined;
  #isTelling = false;
  #blockingCall: BlockingCall | undefined;
  /** The watch for which the link has watched keys. */
  #watch: RemoteWatch | undefined;
  /** The SUBSCRIBE or its kind that is under way, and the number of confirmations that are missing. */
  #change: SubscriptionChange | undefined;
  #missingCount = 0;
  #isSubscribed = false;
  /** Whether the client's next command waits for the replies. */
  #holdsClient = false;
  #commandCount = 0;
  #cancelTimeout: (() => void) | undefined;

  constructor(parts: RelayParts, session: Session) {
    this.#parts = parts;
    this.#session = session;
  }

  get isSubscribed(): boolean {
    return this.#isSubscribed;
  }

  get takesArraysForMessages(): boolean {
    return this.#told?.resp === 2 && (this.#isSubscribed || this.#change !== undefined);
  }

  /** Whether a further command may be sent before the earlier ones are answered. */
  get hasRoom(): boolean {
    const link = this.#link!;
    return link.address === this.#parts.links.primary?.address && link.sentCount < this.#session.replies.window && link.sentBytes < requestBytesMax;
  }

  /** Whether the primary knows the client as it is now. */
  get isReady(): boolean {
    const { modes, who, remoteWatch } = this.#session;
    const told = this.#told;
    return told !== undefined && !this.#isTelling && told.db === modes.db && told.resp === modes.resp && told.noTouch === modes.noTouch &&
      told.name === who.name && told.user === who.user && (this.#watch === undefined || this.#watch === remoteWatch);
  }

  /** Whether the keys that the client watches are still watched. */
  get keepsWatch(): boolean {
    const { remoteWatch } = this.#session;
    return remoteWatch instanceof Watch && remoteWatch.link === this.#link;
  }

  /** Opens a link if there is none, and tells the primary of the client. The client's command is tried again when that is over. */
  prepare(): void {
    if (this.#isTelling) return;
    const link = this.#link ?? this.#open();
    if (link === undefined) return;
    const { id, modes: { db, resp, noTouch }, who: { name, user }, remoteWatch } = this.#session;
    const keepsWatch = this.#watch !== undefined && this.#watch === remoteWatch;
    const words = ['CLIENT', 'RELAY', this.#parts.memberId, id, user, name, db, resp, Number(noTouch), Number(keepsWatch)];
    this.#isTelling = true;
    link.send(encodeRequest(...words.map((word) => Buffer.from(String(word), 'latin1'))), (reply) => {
      const error = errorOf(reply);
      if (error === notPrimary) return link.close();
      if (error !== undefined) return this.#refuse(link, error);
      if (this.#told === undefined) this.#cancelTimeout?.();
      link.clientId = Number(valueOf(reply));
      this.#told = { db, resp, noTouch, name, user };
      if (!keepsWatch) this.#watch = undefined;
      this.#isTelling = false;
      this.#parts.links.noteReached();
      return this.#wake();
    });
  }

  send(request: Request, leavesWatches: boolean): void {
    const session = this.#session;
    const link = this.#link!;
    const blocks = mayBlock(request);
    if (blocks && !session.wait.isAbandoned) this.#blockingCall = this.#parts.links.parts.blockingCalls.begin(session, link);
    if (blocks && this.#blockingCall === undefined) {
      session.closing = true;
      return;
    }
    this.#note(request);
    if (leavesWatches) this.#watch = session.remoteWatch ??= new Watch(link);
    this.#begin(link, request, session.modes.isSilent ? 'drop' : 'pass');
    const change = this.#change = subscriptionChangeOf[request.id];
    if (change !== undefined) {
      this.#missingCount = request.argc - 1 || session.subscriptions?.of(change.kind).size || 1;
      this.#hold(Wait.command);
    } else if (blocks) {
      this.blockedBy = request.copy();
      this.#hold(Wait.remote);
      if (session.ended) this.onEnd();
    }
  }

  sendTransaction(commands: readonly Request[], exec: Request): void {
    const link = this.#link!;
    const { isSilent } = this.#session.modes;
    link.send(multi, 'drop');
    for (const command of commands) {
      this.#note(command);
      link.send(command, 'drop');
    }
    this.#watch = undefined;
    const selected = commands.map((command) => (command.id === selectId ? Number(command.text(1)) : undefined));
    if (selected.every((db) => db === undefined)) return this.#begin(link, exec, isSilent ? 'drop' : 'pass');
    this.#hold(Wait.command);
    return this.#begin(link, exec, (reply) => {
      const results = isError(reply) ? [] : elementsOf(reply);
      for (const [i, result] of results.entries()) if (selected[i] !== undefined && !isError(result)) this.#session.modes.db = this.#told!.db = selected[i];
      if (!isSilent) this.onReplyBytes(reply, 0, reply.length, true);
    });
  }

  /** Ends the link if it leads to a former primary, once that has answered or has had its time. One that is not `reachable` has had it. */
  retireIfOutdated(reachable: ReadonlySet<string>): void {
    const link = this.#link;
    this.failure = undefined;
    if (link === undefined || !this.#isOutdated(link)) return;
    if (this.#session.replies.forwarded === undefined || !reachable.has(link.address)) return link.close();
    this.#cancelTimeout?.();
    const { after, retiringMs } = this.#parts.links.parts;
    this.#cancelTimeout = after(retiringMs, () => { if (this.#isOutdated(link)) link.close(); });
    return undefined;
  }

  // SessionRelay.

  /** A client that is slow to read holds the primary back. One that sends on meanwhile does not: it may read only when all is sent. */
  followFlow(): void {
    const { connection: { output, input }, wait, replies } = this.#session;
    this.#link?.setReading(output.pendingBytes < pendingBytesMax || replies.forwarded === undefined || wait.held !== undefined || input.length > 0);
  }

  refresh(): void {
    if (this.#isListening() && !this.isReady) this.prepare();
  }

  leave(): void {
    const link = this.#link;
    if (link === undefined) return;
    const isListening = this.#isListening();
    this.#detach(link);
    if (this.#blockingCall !== undefined) abandon(link, this.#blockingCall);
    else this.#parts.links.release(link, !isListening);
  }

  // Forwarded.

  async unblock(error: string | undefined): Promise<boolean> {
    const { links } = this.#parts;
    const link = this.#link;
    if (this.blockedBy === undefined || link === undefined || this.#isOutdated(link)) return false;
    const [reply] = await links.call(links.primary!, [encodeRequest('CLIENT', 'UNBLOCK', String(link.clientId), error === undefined ? 'TIMEOUT' : 'ERROR')]);
    return reply !== undefined && valueOf(reply) === 1;
  }

  onEnd(): void {
    this.#blockingCall?.cancel();
  }

  onClose(): void {}

  // LinkOwner.

  onReplyBytes(bytes: Buffer, start: number, end: number, isLast: boolean): void {
    const { replies } = this.#session;
    replies.append(bytes, start, end - start);
    replies.setMidway(!isLast);
  }

  onMessage(message: Buffer): void {
    if (this.#change !== undefined && confirmation.test(message.toString('latin1', 0, 32))) this.#confirm(this.#change, message);
    this.#session.replies.push(message);
  }

  onRead(): void {
    const link = this.#link!;
    if (link.isIdle && this.#session.replies.forwarded !== undefined) {
      this.#settle(true);
      if (this.#isOutdated(link)) link.close();
    }
    this.#parts.door.resume(this.#session);
  }

  onLinkEnd(): void {
    const { door, links } = this.#parts;
    const session = this.#session;
    const link = this.#link!;
    const isUnanswered = session.replies.forwarded !== undefined;
    const isLost = isUnanswered || this.#isListening();
    const wasTelling = this.#isTelling;
    this.#detach(link);
    if (isUnanswered) this.#settle(false);
    if (isLost) return closeBehindReplies(door, session);
    if (this.failure === undefined && wasTelling && !this.#isOutdated(link)) {
      if (links.mayWait()) return undefined;
      this.failure = primaryUnreachable(link.address);
    }
    return this.#wake();
  }

  #open(): PrimaryLink | undefined {
    const { links } = this.#parts;
    try {
      const link: PrimaryLink = this.#link = links.acquire((refusal) => this.#refuse(link, refusal));
      link.owner = this;
      this.#cancelTimeout = links.parts.after(links.parts.waitMsMax, () => {
        this.failure = primaryUnreachable(link.address);
        link.close();
      });
    } catch (error) {
      this.failure = linkRefused(links.primary!.address, (error as Error).message);
    }
    return this.#link;
  }

  #refuse(link: PrimaryLink, refusal: string): void {
    this.#parts.links.noteRefusal(link.address, refusal);
    this.failure = refusal === noSuchUser(this.#session.who.user) ? refusal : linkRefused(link.address, refusal);
    link.close();
  }

  #detach(link: PrimaryLink): void {
    this.#cancelTimeout?.();
    if (this.#isSubscribed) this.#session.subscriptions = undefined;
    link.owner = this.#link = this.#told = this.#watch = undefined;
    this.#isTelling = this.#isSubscribed = this.isBound = false;
  }

  #isOutdated(link: PrimaryLink): boolean {
    return link.address !== this.#parts.links.primary?.address;
  }

  #isListening(): boolean {
    return this.#isSubscribed || this.isBound;
  }

  #note(request: Request): void {
    if (request.id === prepareId || (request.id === trackingId && request.text(2).toLowerCase() === 'on')) this.isBound = true;
  }

  #begin(link: PrimaryLink, request: Request, fate: Fate): void {
    link.send(request, fate);
    this.#commandCount++;
    this.#session.replies.forwarded = this;
  }

  #hold(reason: Wait): void {
    this.#holdsClient = true;
    this.#parts.door.waiting.begin(this.#session, reason);
  }

  #confirm(change: SubscriptionChange, message: Buffer): void {
    const name = elementsOf(message)[1]!;
    noteConfirmed(this.#session, change, name.toString('latin1', name.indexOf('\n') + 1, name.length - 2));
    this.#isSubscribed = this.#session.subscriptions !== undefined;
    if (--this.#missingCount > 0) return;
    this.#change = undefined;
    this.#link!.skipReply();
  }

  #settle(isAnswered: boolean): void {
    const session = this.#session;
    if (this.#holdsClient) this.#parts.door.waiting.end(session);
    if (!isAnswered) session.failure = undefined;
    session.replies.endForwarded(isAnswered, this.#commandCount);
    this.#blockingCall?.end();
    this.blockedBy = this.#blockingCall = this.#change = undefined;
    this.#holdsClient = false;
    this.#commandCount = 0;
  }

  /** Has the command tried again that waits for the link. A failure is for that command alone. */
  #wake(): void {
    const { door } = this.#parts;
    const session = this.#session;
    if (session.wait.reason === Wait.primary) door.waiting.begin(session, Wait.turn, session.wait.held);
    if (session.wait.reason !== Wait.turn) this.failure = undefined;
    door.resume(session);
  }
}

/** Reads the link of a client that is gone until the primary has ended its blocking command. */
function abandon(link: PrimaryLink, call: BlockingCall): void {
  link.owner = { takesArraysForMessages: false, onReplyBytes() {}, onMessage() {}, onRead() { if (link.isIdle) call.end(); }, onLinkEnd: () => call.end() };
  link.setReading(true);
  call.abandon();
}

/** Closes a client once it has the replies that have come. */
export function closeBehindReplies(door: RelayParts['door'], session: Session): void {
  session.closing = true;
  door.resume(session);
}
