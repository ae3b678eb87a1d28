/** What the door knows of one client: who it is, its modes, what it waits for, and how far its connection and its transaction are. */
import { assert, assertsAll } from '../../base/assert.ts';
import type { Float } from '../../base/float.ts';
import type { User } from '../../acl/user.ts';
import type { Control } from '../../channel/control.ts';
import { packContext, RequestFlag, restrictedContext } from '../../channel/records.ts';
import type { Client } from '../../commands/call/client.ts';
import { fullNames } from '../../commands/table/table.ts';
import { bytesOfName, type Subscriptions } from '../../messages/subscriptions.ts';
import type { RequestLimits } from '../../protocol/request-limits.ts';
import { RequestParser } from '../../protocol/request-parser.ts';
import type { Request } from '../../protocol/request.ts';
import type { Connection, ConnectionOwner } from '../../socket/connection.ts';
import { Transaction } from '../transactions/transaction.ts';
import type { RemoteWatch, SessionRelay } from './forwarded.ts';
import { Identity } from './identity.ts';
import { Modes } from './modes.ts';
import { Replies } from './replies.ts';
import { Wait } from './wait.ts';
import { WaitState } from './wait-state.ts';

const noKeys: ReadonlySet<string> = new Set();
const noShards: ReadonlySet<number> = new Set();

/** What stands in the main thread for a client of another door (server/doors/stand-in.ts). */
export interface StandInLink {
  /** The address in the client's `who.relayed`. */
  readonly relayedAddress?: string | undefined;
  /** Called whenever the main thread has looked at the session, whose command may have ended. */
  look(): void;
}

/** What a door does about the connections of all its clients. */
export interface ConnectionEvents {
  readonly bytes: (session: Session, bytes: Uint8Array, start: number, end: number) => boolean;
  readonly writable: (session: Session) => void;
  readonly end: (session: Session) => void;
  readonly close: (session: Session) => void;
}

export interface SessionParts {
  readonly events: ConnectionEvents;
  readonly id: number;
  /** The position in the door's table of sessions, by which records name it. */
  readonly index: number;
  readonly connection: Connection;
  readonly limits: RequestLimits;
  /** The user that the client is before it says otherwise. */
  readonly account: User;
  readonly authenticated: boolean;
  readonly nowMs: number;
  readonly control: Pick<Control, 'brokenWatches' | 'userOfClient'>;
  readonly noteWatching: (session: Session, isWatching: boolean) => void;
}

export class Session implements Client, ConnectionOwner {
  readonly id: number = 0;
  readonly index: number = 0;
  /** The number of the client's door; 0 is the main thread's. */
  door = 0;
  readonly connection: Connection;
  readonly replies: Replies;
  readonly parser: RequestParser;

  readonly who: Identity;
  readonly modes = new Modes();
  readonly wait = new WaitState();

  /**
   * Whether the client's commands are taken as they come: it is neither a stranger, nor on probation, nor
   * subscribed to anything.
   */
  isOrdinary: boolean;
  /** The `context` of a client that `isPlain` has found plain; -1 after anything that may have changed either. */
  plainContext = -1;
  /** What the client has queued, from MULTI to EXEC or DISCARD. */
  transaction: Transaction | undefined;

  lastInteractionMs = 0;
  /** The id of the last command that was looked up; -1 for none, or an unknown one. */
  lastCommand = -1;
  /** The number of commands executed. Those that the door refuses do not count. */
  commandCount = 0;

  /** A protocol error to be answered before closing, once everything before it is. */
  failure: string | undefined;
  /** Defined if the session only stands in for a client whose socket another door has. */
  standIn: StandInLink | undefined;
  /** Whether this session is the one that serves the client, where there are two. */
  isListed = true;
  /** Whether the door has the session on its list of those to look at. */
  isTouched = false;
  /** Takes what the client sends, if that is not for the door any more. */
  reader: ((bytes: Uint8Array) => void) | undefined;
  /** Whether the connection closes when the replies are out. No further command is executed. */
  closing = false;
  /** Kept for a client that has lost its tracking, and whether it has been sent (last-invalidation.ts). */
  lastInvalidation: Uint8Array | undefined;
  isInvalidated = false;
  /** Whether the client counts as closed, and its socket stays only for that invalidation. */
  isDismissed = false;
  /** Whether the client sends no more. The connection closes once what it has sent is answered. */
  ended = false;
  /** Whether the connection is lost, and the door still executes what it has read. */
  isOrphan = false;
  watchedBytes = 0;
  /** What the client watches on another node. */
  remoteWatch: RemoteWatch | undefined;
  /** Undefined until the client has a command for the primary of a group. */
  relay: SessionRelay | undefined;
  /** What the client watches; undefined while that is nothing, as most clients never watch keys. */
  #watchedShards: Set<number> | undefined;
  #watchedKeys: Set<string> | undefined;
  readonly #control: SessionParts['control'];
  readonly #noteWatching: SessionParts['noteWatching'];
  readonly #events: ConnectionEvents;
  #takenBytes: Float = 0;
  #subscriptions: Subscriptions | undefined;

  constructor({ id, index, connection, limits, account, authenticated, nowMs, control, noteWatching, events }: SessionParts) {
    this.id = id;
    this.index = index;
    this.connection = connection;
    this.replies = new Replies(connection.output);
    this.parser = new RequestParser(limits);
    this.who = new Identity(account, authenticated, nowMs);
    this.isOrdinary = authenticated;
    this.parser.authenticated = authenticated;
    this.#control = control;
    this.heedRules();
    this.lastInteractionMs = nowMs;
    this.#noteWatching = noteWatching;
    this.#events = events;
  }

  onBytes(bytes: Uint8Array, start: number, end: number): boolean {
    return this.#events.bytes(this, bytes, start, end);
  }

  onWritable(): void {
    this.#events.writable(this);
  }

  onEnd(): void {
    this.#events.end(this);
  }

  onClose(): void {
    this.#events.close(this);
  }

  onProbation(refusal: string): void {
    this.who.probation = refusal;
    this.judgeOrdinary();
  }

  /** How shards execute and answer the client's commands: its database, protocol and flags, as records have them. */
  get context(): number {
    const { who, modes } = this;
    return packContext(modes.db, modes.resp,
      (modes.isSilent ? RequestFlag.silent : 0) | (modes.noTouch ? RequestFlag.noTouch : 0) | (modes.tracksReads ? RequestFlag.tracked : 0) |
      (who.isReplaying ? RequestFlag.replay : 0) | (who.isInternal ? RequestFlag.internal : 0) | (who.isPrimary ? RequestFlag.stream : 0) |
      (this.wait.isPrefetched ? RequestFlag.prefetched : 0)) | (who.isRestricted ? restrictedContext : 0) |
      modes.importBit;
  }

  /** Whether the client gets push messages, which have to fit in with its replies. */
  get listens(): boolean {
    const { modes } = this;
    return this.#subscriptions !== undefined || modes.tracking !== undefined || modes.isRedirectTarget || modes.isMonitor;
  }

  /** Whether the client waits for nothing, so that `timeout` counts. */
  get isIdle(): boolean {
    const { who, modes, wait } = this;
    const isListener = this.#subscriptions !== undefined || modes.isMonitor || who.isReplica || modes.isRelayed || modes.isShared;
    return !isListener && this.replies.isSettled && wait.reason === Wait.nothing && !who.isInternal && this.reader === undefined;
  }

  /**
   * Notes once a second whether the client has taken anything, which counts as an interaction: it may read a long reply slowly, or
   * be told of changes without asking.
   */
  noteTaken(nowMs: number): void {
    const { output } = this.connection;
    const { takenBytes } = output;
    output.agePeak();
    if (takenBytes !== this.#takenBytes) this.lastInteractionMs = nowMs;
    this.#takenBytes = takenBytes;
  }

  /** The command that blocks the client, here or on another node, or may do so. */
  get blockedBy(): Request | undefined {
    return this.wait.keys?.request ?? this.replies.forwarded?.blocked?.blockedBy;
  }

  /** The full name of the last command, such as `client|list`; undefined before the first command and after an unknown one. */
  get lastCommandName(): string | undefined {
    return fullNames[this.lastCommand];
  }

  /** Ends the command in hand. CLIENT CACHING ends with it unless it is to be kept, or means a whole transaction. */
  endCommand(keepsCaching = false): void {
    this.modes.endCommand(keepsCaching || this.transaction !== undefined);
  }

  /** Makes the session as it was when it began, but for what the client has told about its library and what it can do. */
  reset(account: User, isAuthenticated: boolean): void {
    this.modes.reset();
    this.who.name = '';
    this.#become(account, isAuthenticated);
  }

  /** Makes the client this user, which it has proved to be. */
  authenticate(account: User): void {
    this.#become(account, true);
  }

  /** Takes over the rules of the client's user, which may have changed. */
  heedRules(): void {
    const { who } = this;
    who.isRestricted = who.account.isRestricted;
    this.#control.userOfClient[this.index] = who.isRestricted ? who.account.number : 0;
    this.judgeOrdinary();
  }

  beginTransaction(): void {
    this.transaction = Transaction.begin(this.who.account.version);
  }

  get subscriptions(): Subscriptions | undefined {
    return this.#subscriptions;
  }

  set subscriptions(subscriptions: Subscriptions | undefined) {
    this.#subscriptions = subscriptions;
    this.judgeOrdinary();
  }

  /** The shards that hold keys which the client watches. */
  get watchedShards(): ReadonlySet<number> {
    return this.#watchedShards ?? noShards;
  }

  watchShards(shards: Iterable<number>): void {
    this.#watchedShards ??= new Set();
    for (const shard of shards) this.#watchedShards.add(shard);
  }

  /** Whether a key that the client watches has been changed, so that EXEC will fail. */
  get isWatchBroken(): boolean {
    return this.watchedShards.size > 0 && this.#control.brokenWatches[this.index] === 1;
  }

  /** The keys that the client watches, with their databases. There are none any more once one of them has been changed, as in Redis. */
  get watchedKeys(): ReadonlySet<string> {
    return this.#watchedKeys === undefined || this.isWatchBroken ? noKeys : this.#watchedKeys;
  }

  /** Takes a WATCH, whose keys live on these shards. */
  noteWatch(request: Request, shards: readonly number[]): void {
    this.watchShards(shards);
    for (let i = 1; i < request.argc; i++) this.watch(`${this.modes.db} ${request.text(i)}`);
  }

  /** Notes that the client watches a key from now on, which is named with its database. */
  watch(key: string): void {
    this.#watchedKeys ??= new Set();
    if (!this.#watchedKeys.has(key)) this.watchedBytes += bytesOfName(key);
    this.#watchedKeys.add(key);
    this.#noteWatching(this, true);
  }

  forgetWatches(): void {
    if (this.#watchedKeys !== undefined) this.#noteWatching(this, false);
    this.#watchedKeys = undefined;
    this.watchedBytes = 0;
    this.#watchedShards = undefined;
    this.remoteWatch?.release();
    this.remoteWatch = undefined;
  }

  /** Ends the transaction, if there is one, and with it ASKING and CLIENT CACHING, which have meant all of it. */
  endTransaction(): void {
    this.transaction = undefined;
    this.modes.isCachingSwitched = false;
    this.modes.asking = false;
  }

  #become(account: User, isAuthenticated: boolean): void {
    this.who.account = account;
    this.who.authenticated = isAuthenticated;
    this.parser.authenticated = isAuthenticated;
    this.heedRules();
  }

  /** Whether commands that may take long are put off. Some rely on their order, and a cache on being told of a change behind the reply. */
  get mayPutOff(): boolean {
    const { who, modes } = this;
    return !who.isInternal && !who.isReplaying && !who.isPrimary && !modes.tracksReads;
  }

  /** Whether the client is ordinary, does not listen, and has no mode that the door has to check for each command. */
  isPlain(): boolean {
    // Other clients make this one a target.
    if (this.plainContext < 0 || this.modes.isRedirectTarget) this.plainContext = this.#computePlainContext();
    if (assertsAll) assert(this.plainContext === this.#computePlainContext(), 'a plain client has not changed');
    return this.plainContext >= 0;
  }

  #computePlainContext(): number {
    const { modes, wait, who } = this;
    const hasMode = modes.isMonitored || modes.isShown || modes.asking || modes.hasPassingMode || this.listens;
    const isOwn = !who.isInternal && this.standIn === undefined && this.relay === undefined;
    const waits = wait.reason !== Wait.nothing || wait.isAlone;
    return this.isOrdinary && isOwn && !hasMode && !waits ? this.context : -1;
  }

  judgeOrdinary(): void {
    this.plainContext = -1;
    this.isOrdinary = this.who.authenticated && this.#subscriptions === undefined && this.who.probation === undefined;
  }
}
