/**
 * The link that one client of a member has to the primary, so that transactions, blocking commands, subscriptions and tracking are the primary's
 * own work. The member executes SELECT, HELLO and AUTH itself, and tells the primary their result (CLIENT RELAY) before the next command.
 * Only a SELECT that changes the database in the middle of a pipeline is forwarded, so that the pipeline need not end.
 *
 * No command is sent before the primary has accepted the link. When the link ends, the client is closed if a command is unanswered or the primary
 * has kept something for it (client-table.ts). Otherwise its next command opens another link.
 */
import { assert } from '../../base/assert.ts';
import { relayPendingBytesMax } from '../../base/capacities.ts';
import { execId, fullNames } from '../../commands/table/table.ts';
import type { RemoteWatch, SessionRelay } from '../../door/clients/forwarded.ts';
import { noteConfirmed, type SubscriptionChange, subscriptionChangeOf } from './remote-subscriptions.ts';
import type { Session } from '../../door/clients/session.ts';
import { Wait } from '../../door/clients/wait.ts';
import type { Transaction } from '../../door/transactions/transaction.ts';
import { SubscriptionKind } from '../../messages/subscriptions.ts';
import { encodeRequest, encodeWords } from '../../protocol/encode-request.ts';
import { wrongPass } from '../../protocol/errors.ts';
import { linkRefused, noSuchUser, notPrimary, primaryUnreachable } from '../../protocol/forward-errors.ts';
import type { Request } from '../../protocol/request.ts';
import { isWrite, writeRequest } from '../command.ts';
import type { Link, LinkOwner, Loss } from '../link.ts';
import type { Pipeline } from '../pipeline.ts';
import { contentOf, elementsOf, errorOf, isError, valueOf } from '../replies.ts';
import { multi, type Watch } from '../transactions.ts';
import { type ClientEvent, type ClientState, type Kept, type MoveAction, phaseOf, transitionOf } from './client-table.ts';
import { cachingId, prepareId, selectId, trackingId, trackingModeOf, trackingWords, watchId } from './places.ts';
import type { Primary } from './primary.ts';

/** The links of clients that have gone are kept for the next ones, which saves short-lived clients a connection each. */
const spareCountMax = 32;
const publishId = fullNames.indexOf('publish');
const shardPublishId = fullNames.indexOf('spublish');
const [ping, quit] = [encodeRequest('PING'), encodeRequest('QUIT')];
const [cachingYes, cachingNo] = [encodeRequest('CLIENT', 'CACHING', 'yes'), encodeRequest('CLIENT', 'CACHING', 'no')];
const subscribing = [['SUBSCRIBE', SubscriptionKind.channel], ['PSUBSCRIBE', SubscriptionKind.pattern], ['SSUBSCRIBE', SubscriptionKind.shardChannel]] as const;
const confirmation = /^[*>]3\r\n\$\d+\r\n[ps]?(?:un)?subscribe\r\n/;

export class Relay implements SessionRelay, LinkOwner {
  link: Link | undefined;
  /** The error for the command that waits for the link, which could not be made ready. */
  failure: string | undefined;
  /** Whether the primary has subscriptions of the client, and whether it tracks keys for it. The session has both too. */
  isSubscribed = false;
  isTracking = false;
  /** Whether the primary sends the client invalidations for others. */
  isTarget = false;
  /** Whether the primary keeps something for the client that the next one cannot be given: fieldsets, or tracking that a transaction has changed. */
  isPinned = false;

  readonly #primary: Primary;
  readonly #session: Session;
  readonly #move: (action: MoveAction) => void;
  /** Only `signal` changes it. */
  #state: ClientState = 'unlinked';
  /** The end of the state's phase, if that has a time limit. */
  #phaseEnd: PromiseWithResolvers<void> & { readonly cancelTimeout: () => void } | undefined;
  /** What the primary knows of the client; undefined before it has been told. */
  #told: { db: number; readonly resp: number; readonly noTouch: boolean; readonly name: string; readonly user: string } | undefined;
  /** The number of CLIENT RELAY commands sent. Only the answer to the last is an event. */
  #greetingCount = 0;
  /** The watch for which the link has watched keys. */
  #watch: RemoteWatch | undefined;
  /** The SUBSCRIBE or its kind that is under way, and the number of confirmations that are missing. */
  #change: SubscriptionChange | undefined;
  #missingCount = 0;
  /** Whether the last command on the link was CLIENT CACHING. */
  #isCachingSwitched = false;
  /** The link on which QUIT has been sent. */
  #quitLink: Link | undefined;
  #cancelTimeout: (() => void) | undefined;

  constructor(primary: Primary, session: Session, move: (action: MoveAction) => void) {
    this.#primary = primary;
    this.#session = session;
    this.#move = move;
  }

  get state(): ClientState {
    return this.#state;
  }

  get isMoving(): boolean {
    return phaseOf[this.#state] !== 'serving';
  }

  /** Resolves when the client has been taken along to the next primary, or given up. */
  get moved(): Promise<void> | undefined {
    return phaseOf[this.#state] === 'moving' ? this.#phaseEnd!.promise : undefined;
  }

  get isBound(): boolean {
    return this.isTracking || this.isTarget || this.isPinned;
  }

  get isListening(): boolean {
    return this.isSubscribed || this.isBound;
  }

  /** Whether the link leads to a former primary. */
  get isOutdated(): boolean {
    return this.link !== undefined && this.link.peer.address !== this.#primary.peer?.address;
  }

  get takesArraysForMessages(): boolean {
    return this.#told?.resp === 2 && (this.isSubscribed || this.#change !== undefined);
  }

  /** Whether the primary knows the client as it is now. */
  get isReady(): boolean {
    const { modes, who, remoteWatch } = this.#session;
    const told = this.#told;
    return told !== undefined && this.#state !== 'greeting' && told.db === modes.db && told.resp === modes.resp && told.noTouch === modes.noTouch &&
      told.name === who.name && told.user === who.user && (this.#watch === undefined || this.#watch === remoteWatch);
  }

  setListening(isSubscribed: boolean, isTracking: boolean): void {
    const counts = this.#primary.listenerCounts;
    counts.subscribers += Number(isSubscribed) - Number(this.isSubscribed);
    counts.trackers += Number(isTracking) - Number(this.isTracking);
    assert(counts.subscribers >= 0 && counts.trackers >= 0, 'a listener leaves the counts once');
    Object.assign(this, { isSubscribed, isTracking });
  }

  /** Takes the client to its next state, and does what the table says. */
  signal(event: ClientEvent, kept = this.#kept()): void {
    const transition = transitionOf(this.#state, event, kept);
    assert(transition !== undefined, `a client that is ${this.#state} has no event ${event}`);
    const { next, action } = transition;
    this.#enter(next);
    switch (action) {
      case 'none': return undefined;
      case 'greet': return this.greet();
      case 'serve': return this.#serve();
      case 'wake': return this.#wake();
      case 'retry': return this.#retry();
      case 'retire': return this.retire();
      case 'release': return this.release();
      default: return this.#move(action);
    }
  }

  /** Opens a link if there is none, and tells the primary of the client. All that the primary had for the client comes before its answer. */
  greet(then?: (isAccepted: boolean) => void, resumes = false): void {
    const link = this.link ?? this.#open();
    const { route } = this.#primary;
    const { id, connection, modes: { db, resp, noTouch }, who: { name, user }, remoteWatch } = this.#session;
    const keepsWatch = this.#watch !== undefined && this.#watch === remoteWatch;
    const words = ['CLIENT', 'RELAY', route.memberId, id, user, name, db, resp, Number(noTouch), Number(keepsWatch)];
    if (!this.isOutdated) words.push(connection.peerAddress, Number(resumes));
    if (!this.isOutdated && route.loadingRevision !== undefined) words.push(route.loadingRevision);
    const count = ++this.#greetingCount;
    return link.ask(encodeWords(words.map((word) => Buffer.from(String(word), 'latin1'))), (result) => {
      if (link !== this.link || !Array.isArray(result)) return then?.(false);
      const error = errorOf(result[0]);
      then?.(error === undefined);
      if (error !== undefined) return link.close(error === notPrimary ? undefined : error);
      if (this.#told === undefined) this.#cancelTimeout?.();
      link.clientId = String(valueOf(result[0]!));
      this.#told = { db, resp, noTouch, name, user };
      if (!keepsWatch) this.#watch = undefined;
      return count === this.#greetingCount ? this.signal('accepted') : undefined;
    });
  }

  /** Has the next primary keep what the former one did. Resolves with whether that was in time. */
  async listenAgain(): Promise<boolean> {
    const { subscriptions, modes: { tracking } } = this.#session;
    const call = async (words: Parameters<typeof encodeWords>[0]): Promise<boolean> => {
      const reply = await this.link?.replyTo(encodeWords(words));
      return reply !== undefined && !isError(reply);
    };
    const greet = (resumes: boolean): Promise<boolean> => new Promise((resolve) => { this.greet(resolve, resumes); });
    if (!await greet(false) || (tracking !== undefined && !await call(trackingWords(tracking)))) return false;
    for (const [word, kind] of subscribing) {
      const names = Array.from(this.isSubscribed ? subscriptions!.of(kind) : [], (name) => Buffer.from(name, 'latin1'));
      this.#change = names.length === 0 ? undefined : { kind, isEnd: false };
      this.#missingCount = names.length;
      if (names.length > 0 && !await call([word, ...names])) return false;
    }
    if (this.link === undefined || !await greet(true)) return false;
    this.#isCachingSwitched = false;
    return true;
  }

  /** Whether the member gets a command back in the replication stream. */
  replicates(id: number): boolean {
    return this.#primary.parts.hasData && (isWrite(id) || id === publishId || id === shardPublishId);
  }

  /** Sends what has to come before a command, and sees to it that the member learns what the command does to the connection. */
  carry(request: Request, pipeline: Pipeline): void {
    const { id } = request;
    const session = this.#session;
    const link = this.link!;
    assert(this.#state === 'linked', 'a command is sent only on a link that the primary has accepted');
    // CLIENT CACHING holds for one command. If the member has answered that one itself, the primary gets another in its place.
    if (this.#isCachingSwitched && !session.modes.isCachingSwitched) link.ask(ping);
    if (!this.#isCachingSwitched && session.modes.isCachingSwitched) link.ask(cachingOf(session), this.#onCaching);
    this.#isCachingSwitched = false;
    if (id === execId) this.#beginTransaction(link, session.transaction!, pipeline);
    else if (id === prepareId) this.isPinned = true;
    else if (id === selectId) session.modes.db = this.#told!.db = Number(request.text(1));
    // The primary hears of the end of a watch before the client's next command.
    else if (id === watchId) this.#watch = session.remoteWatch ??= { link, slot: 0, isAsking: false, release() {} } satisfies Watch as Watch;
    else if (id === trackingId || id === cachingId) pipeline.hold(Wait.command, this.#noteTracking.bind(this, request.copy()));
    else if (subscriptionChangeOf[id] !== undefined) {
      this.#change = subscriptionChangeOf[id];
      this.#missingCount = request.argc - 1 || session.subscriptions?.of(this.#change.kind).size || 1;
      pipeline.hold(Wait.command, () => { this.#change = undefined; });
    }
  }

  /** Ends the link if it leads to a former primary, once that has answered or has had its time. One that is not reachable has had it. */
  retire(): void {
    const { link } = this;
    const { route, parts: { after, retiringMs } } = this.#primary;
    if (link === undefined || !this.isOutdated) return undefined;
    if ((this.#session.replies.forwarded === undefined && !this.isMoving) || !route.reachable.has(link.peer.address)) return link.close();
    this.#cancelTimeout?.();
    this.#cancelTimeout = after(retiringMs, () => { if (this.isOutdated) link.close(); });
    return undefined;
  }

  /** A client that is slow to read holds the primary back. One that sends on meanwhile does not: it may read only when all is sent. */
  followFlow(): void {
    const { connection: { output, input }, wait, replies } = this.#session;
    // Only an output that keeps chunks back tells when the client has read. One large write may end without a word.
    const isBehind = output.pendingBytes >= relayPendingBytesMax && output.queuedChunks > 0;
    this.link?.setReading(!isBehind || replies.forwarded === undefined || wait.held !== undefined || input.length > 0);
    if (this.#session.ended && wait.held === undefined && input.length === 0) this.#tellOfEnd();
  }

  /**
   * Tells the primary that the client sends no more, so that later writes wait for its commands (leftovers.ts). The end
   * of the link would make the primary drop them. A blocking command ends the link all the same (blocking-calls.ts).
   */
  #tellOfEnd(): void {
    const { link } = this;
    const { forwarded } = this.#session.replies;
    if (link === undefined || link === this.#quitLink || link.isIdle || this.isListening) return;
    if (forwarded === undefined || forwarded.blocked !== undefined) return;
    this.#quitLink = link;
    link.ask(quit);
  }

  refresh(): void {
    if (this.isListening && !this.isReady) this.signal('needed');
  }

  leave(): void {
    this.signal('left');
  }

  /** The link is kept for another client if nothing is subscribed or tracked on it. Commands that are on their way are still executed. */
  release(): void {
    const { link } = this;
    const { links, after, waitMsMax } = this.#primary.parts;
    this.#tellOfEnd();
    const isClean = !this.isListening && !this.isOutdated && link !== this.#quitLink;
    if (this.isSubscribed) this.#session.subscriptions = undefined;
    if (this.isTracking) this.#session.modes.tracking = undefined;
    this.setListening(false, false);
    this.isTarget = this.isPinned = false;
    if (link === undefined) return;
    this.#detach(link);
    link.setReading(true);
    if (link.isIdle) links.release(link, isClean ? spareCountMax : 0);
    else link.owner = { onRead: () => { if (link.isIdle) link.close(); }, onLinkEnd: after(waitMsMax, () => link.close()) };
  }

  onMessage(message: Buffer): void {
    const session = this.#session;
    const change = this.#change !== undefined && confirmation.test(message.toString('latin1', 0, 32)) ? this.#change : undefined;
    // The client has not asked for the subscriptions of a move.
    if (change === undefined || session.replies.forwarded !== undefined) session.replies.push(message);
    if (change === undefined) return;
    noteConfirmed(session, change, contentOf(elementsOf(message)[1]!).toString('latin1'));
    this.setListening(session.subscriptions !== undefined, this.isTracking);
    if (--this.#missingCount > 0) return;
    this.#change = undefined;
    this.link!.answer();
  }

  onRead(): void {
    if (this.link!.isIdle && this.isOutdated && !this.isMoving) this.link!.close();
    this.#primary.parts.door.resume(this.#session);
  }

  onLinkEnd(refusal: string | undefined): void {
    const session = this.#session;
    const { address } = this.link!.peer;
    // A member that does not know the group's key has lost its disk, and another will be elected.
    const isDeposed = refusal === wrongPass && this.#primary.route.login !== undefined;
    if (refusal !== undefined && this.#state === 'greeting' && !isDeposed) {
      this.failure = refusal === noSuchUser(session.who.user) ? refusal : linkRefused(address, refusal);
    }
    this.#detach(this.link!);
    this.signal('linkEnded');
  }

  #kept(): Kept {
    if (!this.isListening) return 'nothing';
    return this.isPinned || this.#session.modes.fieldsets !== undefined ? 'remotePinned' : 'remote';
  }

  #enter(state: ClientState): void {
    const [before, phase] = [phaseOf[this.#state], phaseOf[state]];
    this.#state = state;
    if (phase === before) return;
    const { after, waitMsMax } = this.#primary.parts;
    this.#phaseEnd?.cancelTimeout();
    this.#phaseEnd?.resolve();
    const isLimited = phase === 'moving' || phase === 'stranded';
    this.#phaseEnd = isLimited ? { ...Promise.withResolvers<void>(), cancelTimeout: after(waitMsMax, () => this.signal('timeout')) } : undefined;
  }

  #serve(): void {
    this.#primary.noteReached();
    this.#wake();
  }

  /** The command that waits for the link is tried again a little later, unless the primary has refused it or has been missing for too long. */
  #retry(): void {
    const { peer } = this.#primary;
    if (this.failure === undefined && peer !== undefined && !this.#session.closing) {
      if (this.#primary.mayWait()) return;
      this.failure = primaryUnreachable(peer.address);
    }
    this.#wake();
  }

  #open(): Link {
    const { peer, parts: { links, after, waitMsMax } } = this.#primary;
    assert(peer !== undefined, 'a link is opened only while another member is the primary');
    const link = this.link = links.acquireBare(peer);
    link.owner = this;
    this.#cancelTimeout = after(waitMsMax, () => {
      this.failure = primaryUnreachable(peer.address);
      link.close();
    });
    return link;
  }

  #detach(link: Link): void {
    this.#cancelTimeout?.();
    link.owner = this.link = this.#told = this.#watch = this.#change = undefined;
  }

  /** Sends all of a transaction but its EXEC. */
  #beginTransaction(link: Link, { commands, byteLength }: Transaction, pipeline: Pipeline): void {
    pipeline.requestBytes += byteLength;
    link.ask(multi);
    for (const command of commands) {
      if (command.id === prepareId || command.id === trackingId) this.isPinned = true;
      writeRequest(link.output, command);
      link.expect();
    }
    this.#watch = undefined;
    const selected = commands.map((command) => (command.id === selectId ? Number(command.text(1)) : undefined));
    if (selected.every((db) => db === undefined)) return;
    pipeline.hold(Wait.command, (reply) => {
      const results = isError(reply) ? [] : elementsOf(reply);
      for (const [i, result] of results.entries()) if (selected[i] !== undefined && !isError(result)) this.#session.modes.db = this.#told!.db = selected[i];
    });
  }

  /** If the primary refuses what the member has accepted, the client would cache keys that nobody tracks. */
  readonly #onCaching = (result: Buffer[] | Loss): void => {
    if (Array.isArray(result) && isError(result[0])) this.link?.close();
  };

  #noteTracking(request: Request, reply: Buffer): void {
    const { modes } = this.#session;
    if (isError(reply)) return;
    if (request.id === cachingId) modes.isCachingSwitched = modes.hasPassingMode = this.#isCachingSwitched = true;
    else modes.tracking = trackingModeOf(request, modes.tracking);
    this.setListening(this.isSubscribed, modes.tracking !== undefined);
  }

  /** Has the command tried again that waits for the link. A failure is for that command alone. */
  #wake(): void {
    const { door } = this.#primary.parts;
    const session = this.#session;
    if (session.wait.reason === Wait.primary) door.waiting.begin(session, Wait.turn, session.wait.held);
    if (session.wait.reason !== Wait.turn) this.failure = undefined;
    door.resume(session);
  }
}

function cachingOf({ modes }: Session): Uint8Array {
  return modes.tracking?.option === 'optin' ? cachingYes : cachingNo;
}
