/**
 * One client of a member whose commands the primary executes. It has a link of its own, so that transactions, blocking commands, subscriptions
 * and tracking are the primary's own work. The member executes SELECT, HELLO and AUTH itself, and tells the primary their result (CLIENT RELAY)
 * before the next command.
 *
 * No command is sent before the primary has accepted the link, and none is sent twice. When the link ends, the client is closed if a command is
 * unanswered or the primary has kept something for it (listeners.ts). Otherwise its next command opens another link.
 */
import type { Forwarded, RemoteWatch, SessionRelay } from '../../door/clients/forwarded.ts';
import { noteConfirmed, type SubscriptionChange, subscriptionChangeOf } from '../../door/clients/remote-subscriptions.ts';
import type { Session } from '../../door/clients/session.ts';
import { Wait } from '../../door/clients/wait.ts';
import type { Door } from '../../door/door.ts';
import { SubscriptionKind } from '../../messages/subscriptions.ts';
import { encodeRequest, encodeWords } from '../../protocol/encode-request.ts';
import { linkRefused, noSuchUser, notPrimary, primaryUnreachable } from '../../protocol/forward-errors.ts';
import { becomesReplica } from '../../protocol/replication-errors.ts';
import type { Request } from '../../protocol/request.ts';
import type { BlockingCall } from '../blocking-calls.ts';
import { mayBlock } from '../command.ts';
import type { Fate, Link, LinkOwner } from '../link.ts';
import { contentOf, elementsOf, errorOf, isError, valueOf } from '../replies.ts';
import { resumed, timeoutMsOf } from './blocked-commands.ts';
import { cachingId, prepareId, selectId, trackingId, trackingModeOf, trackingWords } from './places.ts';
import type { PrimaryLinks } from './primary-links.ts';

export interface RelayParts {
  readonly door: Pick<Door, 'resume' | 'waiting' | 'closeNow' | 'catchUp' | 'endAfterDefect' | 'services' | 'awaitsListeners'>;
  readonly links: PrimaryLinks;
  /** What tells this member's clients from those of others. */
  readonly memberId: string;
  readonly counts: { subscribers: number; trackers: number };
  /** Whether the primary is of a release that is told the clients' addresses. */
  readonly isPrimaryRecent: () => boolean;
  /** Called when a listening client has lost its link. */
  readonly onLost: (session: Session, relay: Relay) => void;
}

/** The keys that a client watches on one link. They are lost with it. */
class Watch implements RemoteWatch {
  readonly link: Link;

  constructor(link: Link) {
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
const ping = encodeRequest('PING');
const subscribing = [['SUBSCRIBE', SubscriptionKind.channel], ['PSUBSCRIBE', SubscriptionKind.pattern], ['SSUBSCRIBE', SubscriptionKind.shardChannel]] as const;
const confirmation = /^[*>]3\r\n\$\d+\r\n[ps]?(?:un)?subscribe\r\n/;

export class Relay implements SessionRelay, Forwarded, LinkOwner {
  readonly earlyBytes = 0;
  readonly defersOutput = false;
  blockedBy: Request | undefined;
  /** The error for the command that waits for the link, which could not be made ready. */
  failure: string | undefined;
  /** Whether the primary sends the client invalidations for others. */
  isTarget = false;
  /** Whether the primary keeps something for the client that the next one cannot be given: fieldsets, or tracking that a transaction has changed. */
  isPinned = false;
  isMoving = false;

  readonly #parts: RelayParts;
  readonly #session: Session;
  #link: Link | undefined;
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
  #isTracking = false;
  /** Whether the last command on the link was CLIENT CACHING. */
  #isCachingSwitched = false;
  /** Is told whether the step of a move that is under way has succeeded. */
  #onStep: ((hasSucceeded: boolean) => void) | undefined;
  /** The blocking command that goes on at the next primary. */
  #resumed: Request | undefined;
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

  set isSubscribed(isSubscribed: boolean) {
    this.#parts.counts.subscribers += Number(isSubscribed) - Number(this.#isSubscribed);
    this.#isSubscribed = isSubscribed;
  }

  /** Whether the primary tracks keys for the client. Its session has the mode too. */
  get isTracking(): boolean {
    return this.#isTracking;
  }

  set isTracking(isTracking: boolean) {
    this.#parts.counts.trackers += Number(isTracking) - Number(this.#isTracking);
    this.#isTracking = isTracking;
  }

  /** Whether the primary keeps something for the client beside subscriptions. */
  get isBound(): boolean {
    return this.#isTracking || this.isTarget || this.isPinned;
  }

  get isListening(): boolean {
    return this.#isSubscribed || this.isBound;
  }

  get isOutdated(): boolean {
    return this.#link !== undefined && this.#isOutdated(this.#link);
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
  prepare(resumes = false): void {
    if (this.#isTelling && !this.isMoving) return;
    const link = this.#link ?? this.#open();
    if (link === undefined) return this.#endStep(false);
    const { id, connection, modes: { db, resp, noTouch }, who: { name, user }, remoteWatch } = this.#session;
    const keepsWatch = this.#watch !== undefined && this.#watch === remoteWatch;
    const words = ['CLIENT', 'RELAY', this.#parts.memberId, id, user, name, db, resp, Number(noTouch), Number(keepsWatch)];
    if (!this.#isOutdated(link) && this.#parts.isPrimaryRecent()) words.push(connection.peerAddress, Number(resumes));
    this.#isTelling = true;
    link.ask(encodeRequest(...words.map((word) => Buffer.from(String(word), 'latin1'))), (reply) => {
      const error = errorOf(reply);
      if (error === notPrimary) return link.close();
      if (error !== undefined) return link.close(error);
      if (this.#told === undefined) this.#cancelTimeout?.();
      link.clientId = String(valueOf(reply));
      this.#told = { db, resp, noTouch, name, user };
      if (!keepsWatch) this.#watch = undefined;
      this.#isTelling = false;
      if (this.isMoving) return this.#endStep(true);
      this.#parts.links.noteReached();
      return this.#wake();
    });
  }

  /** Resolves with whether the client has got all that the former primary had for it. */
  async drain(): Promise<boolean> {
    const hasAll = this.#link === undefined || await this.#step(() => this.prepare());
    this.#link?.close();
    return hasAll;
  }

  /** Has the next primary keep what the former one did. Resolves with whether that was in time. */
  async listenAgain(): Promise<boolean> {
    const { subscriptions, modes: { tracking, isCachingSwitched } } = this.#session;
    const call = (words: Parameters<typeof encodeWords>[0]): Promise<boolean> => this.#step(() => {
      if (this.#link === undefined) this.#endStep(false);
      else this.#link.ask(encodeWords(words), (reply) => this.#endStep(!isError(reply)));
    });
    if (!await this.#step(() => this.prepare())) return false;
    if (tracking !== undefined && !await call(trackingWords(tracking))) return false;
    for (const [word, kind] of subscribing) {
      const names = Array.from(this.#isSubscribed ? subscriptions!.of(kind) : [], (name) => Buffer.from(name, 'latin1'));
      this.#change = names.length === 0 ? undefined : { kind, isEnd: false };
      this.#missingCount = names.length;
      if (names.length > 0 && !await call([word, ...names])) return false;
    }
    if (this.#link === undefined || !await this.#step(() => this.prepare(true))) return false;
    this.#isCachingSwitched = isCachingSwitched;
    return !isCachingSwitched || await call(['CLIENT', 'CACHING', tracking?.option === 'optin' ? 'yes' : 'no']);
  }

  endMove(): void {
    this.isMoving = false;
    if (this.#link === undefined && this.isListening) this.#parts.onLost(this.#session, this);
    else this.#wake();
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
    this.#endCaching(link);
    if (request.id === prepareId) this.isPinned = true;
    if (leavesWatches) this.#watch = session.remoteWatch ??= new Watch(link);
    const isWatched = blocks || request.id === trackingId || request.id === cachingId;
    this.#begin(link, request, isWatched ? this.#watchReply(request.copy()) : session.modes.isSilent ? 'drop' : 'pass');
    const change = this.#change = subscriptionChangeOf[request.id];
    if (change !== undefined) {
      this.#missingCount = request.argc - 1 || session.subscriptions?.of(change.kind).size || 1;
      this.#hold(Wait.command);
    } else if (blocks) {
      this.blockedBy = request.copy();
      this.#hold(Wait.remote);
      if (session.ended) this.onEnd();
    } else if (isWatched) {
      this.#hold(Wait.command);
    }
  }

  sendTransaction(commands: readonly Request[], exec: Request): void {
    const link = this.#link!;
    const { isSilent } = this.#session.modes;
    this.#endCaching(link);
    link.ask(multi, 'drop');
    for (const command of commands) {
      if (command.id === prepareId || command.id === trackingId) this.isPinned = true;
      link.ask(command, 'drop');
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
    if ((this.#session.replies.forwarded === undefined && !this.isMoving) || !reachable.has(link.address)) return link.close();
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
    if (this.isListening && !this.isReady && !this.isMoving) this.prepare();
  }

  leave(): void {
    const link = this.#link;
    const { isListening } = this;
    if (this.#isSubscribed) this.#session.subscriptions = undefined;
    if (this.#isTracking) this.#session.modes.tracking = undefined;
    this.isSubscribed = this.isTracking = this.isTarget = this.isPinned = false;
    if (link === undefined) return undefined;
    this.#detach(link);
    const call = this.#blockingCall;
    if (call === undefined) return this.#parts.links.release(link, !isListening);
    // The link is read until the primary has ended the blocking command.
    link.disown(call.end, call.end);
    return call.abandon();
  }

  // Forwarded.

  async unblock(error: string | undefined): Promise<boolean> {
    const link = this.#link;
    if (this.blockedBy === undefined || link === undefined || this.#isOutdated(link)) return false;
    const words = ['CLIENT', 'UNBLOCK', link.clientId, error === undefined ? 'TIMEOUT' : 'ERROR'].map((word) => Buffer.from(word));
    return (await this.#parts.door.services.node.doors.ask('askMembers', words, link.address)).flat().includes(':1\r\n');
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
    const isConfirmation = this.#change !== undefined && confirmation.test(message.toString('latin1', 0, 32));
    // The client has not asked for the subscriptions of a move.
    if (!isConfirmation || this.#commandCount > 0) this.#session.replies.push(message);
    if (isConfirmation) this.#confirm(this.#change!, message);
  }

  onRead(): void {
    const link = this.#link!;
    if (link.isIdle && this.#session.replies.forwarded !== undefined) {
      this.#settle(true);
      if (this.#isOutdated(link) && !this.isMoving) link.close();
    }
    this.#parts.door.resume(this.#session);
  }

  onLinkEnd(refusal: string | undefined): void {
    const { door, links } = this.#parts;
    const session = this.#session;
    const link = this.#link!;
    const isUnanswered = session.replies.forwarded !== undefined;
    const wasTelling = this.#isTelling;
    if (refusal !== undefined && wasTelling) this.failure = refusal === noSuchUser(session.who.user) ? refusal : linkRefused(link.address, refusal);
    this.#detach(link);
    if (isUnanswered) this.#settle(false);
    if (isUnanswered) return closeBehindReplies(door, session);
    if (this.isMoving) return undefined;
    if (this.isListening) return this.#parts.onLost(session, this);
    if (this.failure === undefined && wasTelling && !this.#isOutdated(link)) {
      if (links.mayWait()) return undefined;
      this.failure = primaryUnreachable(link.address);
    }
    return this.#wake();
  }

  #open(): Link | undefined {
    const { primary, parts: { pool, after, waitMsMax } } = this.#parts.links;
    if (primary === undefined) return undefined;
    const link = this.#link = pool.acquireBare(primary);
    link.owner = this;
    this.#cancelTimeout = after(waitMsMax, () => {
      this.failure = primaryUnreachable(link.address);
      link.close();
    });
    return link;
  }

  #detach(link: Link): void {
    this.#cancelTimeout?.();
    link.owner = this.#link = this.#told = this.#watch = this.#change = undefined;
    this.#isTelling = false;
    this.#endStep(false);
  }

  #step(begin: () => void): Promise<boolean> {
    return new Promise((resolve) => {
      this.#onStep = resolve;
      begin();
    });
  }

  #endStep(hasSucceeded: boolean): void {
    this.#onStep?.(hasSucceeded);
    this.#onStep = undefined;
  }

  #isOutdated(link: Link): boolean {
    return link.address !== this.#parts.links.primary?.address;
  }

  /** Returns what becomes of the reply to a command that may block, or that changes how keys are tracked. */
  #watchReply(request: Request): Fate {
    const session = this.#session;
    const { modes } = session;
    const { isSilent } = modes;
    const { uptimeMs } = this.#parts.links.parts;
    const sentMs = uptimeMs();
    return (reply) => {
      const error = errorOf(reply);
      if (error?.startsWith(becomesReplica) === true && !session.ended && isSilent === modes.isSilent) {
        this.#resumed = resumed(request, (timeoutMsOf(request) || Infinity) - (uptimeMs() - sentMs), error.slice(becomesReplica.length).split(' ').slice(1));
      } else if (error === undefined && request.id === trackingId) {
        modes.tracking = trackingModeOf(request, modes.tracking);
        this.isTracking = modes.tracking !== undefined;
      } else if (error === undefined && request.id === cachingId) {
        modes.isCachingSwitched = modes.hasPassingMode = this.#isCachingSwitched = true;
      }
      if (!isSilent && this.#resumed === undefined) this.onReplyBytes(reply, 0, reply.length, true);
    };
  }

  /** CLIENT CACHING holds for one command. If the member has answered that one itself, the primary gets another in its place. */
  #endCaching(link: Link): void {
    if (this.#isCachingSwitched && !this.#session.modes.isCachingSwitched) link.ask(ping, 'drop');
    this.#isCachingSwitched = false;
  }

  #begin(link: Link, request: Request, fate: Fate): void {
    link.ask(request, fate);
    this.#commandCount++;
    this.#session.replies.forwarded = this;
  }

  #hold(reason: Wait): void {
    this.#holdsClient = true;
    this.#parts.door.waiting.begin(this.#session, reason);
  }

  #confirm(change: SubscriptionChange, message: Buffer): void {
    noteConfirmed(this.#session, change, contentOf(elementsOf(message)[1]!).toString('latin1'));
    this.isSubscribed = this.#session.subscriptions !== undefined;
    if (--this.#missingCount > 0) return;
    this.#change = undefined;
    this.#link!.skipReply();
    if (this.#commandCount === 0) this.#endStep(true);
  }

  #settle(isAnswered: boolean): void {
    const session = this.#session;
    if (this.#holdsClient) this.#parts.door.waiting.end(session);
    if (!isAnswered) session.failure = undefined;
    session.replies.endForwarded(isAnswered, this.#commandCount);
    this.#blockingCall?.end();
    if (isAnswered && this.#resumed !== undefined) this.#parts.door.waiting.begin(session, Wait.turn, this.#resumed);
    this.blockedBy = this.#blockingCall = this.#change = this.#resumed = undefined;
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

/** Closes a client once it has the replies that have come. */
export function closeBehindReplies(door: RelayParts['door'], session: Session): void {
  session.closing = true;
  door.resume(session);
}
