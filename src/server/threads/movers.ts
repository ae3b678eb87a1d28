/**
 * A door's side of clients that move to another door. Their sockets are read no more, and each moves once it has all its replies, or waits for keys. It
 * keeps its id and its position, by which shards know it.
 *
 * The main thread has one door release them and the other adopt them within one call, so no task for all doors finds a client in none or in both.
 * A client that shards send something unasked moves only while the main thread holds all shards, and both doors have delivered all that has come.
 */
import { type MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import { movedClientBytesMax } from '../../base/capacities.ts';
import { copyOf } from '../../base/copy-bytes.ts';
import type { Session } from '../../door/clients/session.ts';
import { Wait } from '../../door/clients/wait.ts';
import type { Door } from '../../door/door.ts';
import { flagsOfCall } from '../../door/requests.ts';
import { Home } from '../../door/transactions/transaction.ts';
import { SubscriptionKind } from '../../messages/subscriptions.ts';
import { Request } from '../../protocol/request.ts';
import type { DirectConnection } from '../../socket/direct-connection.ts';
import { TlsConnection } from '../../socket/wire/tls/tls-connection.ts';
import type { WireConnection } from '../../socket/wire/wire-connection.ts';
import type { ThreadServices } from '../doors/thread-services.ts';

/** `waiting`: some clients are not ready yet. `listening`: some of those need the shards to be held. */
export type MoveOutcome = 'done' | 'waiting' | 'listening';

export type MovedClient = ReturnType<typeof stateOf> & { readonly socket: ReturnType<MovableConnection['release']>; readonly trackedKeys: readonly string[] };

export interface MoversParts {
  readonly door: Door;
  readonly services: ThreadServices;
  /** Opens a session on the client's socket. */
  readonly welcome: (client: MovedClient) => void;
}

type MovableConnection = DirectConnection | WireConnection;

/** Caching clients stay for now if their door tracks more keys, since all have to be looked at. */
const trackedKeysMax = 100_000;

export class Movers {
  readonly #parts: MoversParts;
  #chosen: Session[] = [];
  #held = new Set<Session>();

  constructor(parts: MoversParts) {
    this.#parts = parts;
  }

  /** Chooses a share of the clients that have sent or taken something within `activeMs`. Returns how many. */
  chooseMovers(share: number, activeMs: number): number {
    const { sessions, clock } = this.#parts.door;
    const sinceMs = clock.now() - activeMs;
    const active = [...sessions].filter(({ lastInteractionMs }) => lastInteractionMs >= sinceMs);
    const movable = active.filter((session) => this.#isMovable(session));
    const part = Math.min(1, Math.floor(active.length * share) / movable.length);
    this.#chosen = movable.filter((_, i) => Math.floor((i + 1) * part) > Math.floor(i * part));
    return this.#chosen.length;
  }

  /** Stops reading from so many of the chosen clients. Those that it has stopped before are read again. */
  holdMovers(count: number): void {
    for (const { connection } of this.#held) (connection as MovableConnection).hold(false);
    this.#held = new Set(this.#chosen.splice(0, count).filter((session) => this.#isMovable(session)));
    for (const { connection } of this.#held) (connection as MovableConnection).hold(true);
  }

  /** Whether the door has delivered all that shards have sent it unasked. */
  isDrained(): boolean {
    const { door } = this.#parts;
    door.catchUp();
    return !door.links.replies.hasMore && door.links.replies.messages.length === 0 && !door.keyWaits.hasErrands;
  }

  /** Whether the door has no client, and nothing under way. */
  isIdle(): boolean {
    const { sessions, links } = this.#parts.door;
    const isEmpty = this.isDrained() && [...sessions].length + sessions.departures.count === 0;
    return isEmpty && links.batches.queued.length + links.marks.all.length === 0;
  }

  /** Sends the clients that are ready through a port. `isStill`: no shard executes, and the other door is drained. */
  releaseMovers(port: MessagePort, isStill: boolean): { readonly positions: number[]; readonly outcome: MoveOutcome } {
    const { door, services: { news, main } } = this.#parts;
    const takesListeners = this.isDrained() && isStill;
    for (const session of this.#held) if (session.connection.isClosed) this.#held.delete(session);
    const ready = [...this.#held].filter((session) => this.#isMovable(session) && isReady(session) && !main.isCalling(session));
    const leaving = ready.filter((session) => takesListeners || !needsStillShards(session));
    const keys = news.tracking.takeKeys(leaving);
    const clients = leaving.map((session): MovedClient => {
      const client = { ...stateOf(session), trackedKeys: keys.get(session.id) ?? [], socket: (session.connection as MovableConnection).release() };
      this.#held.delete(session);
      session.relay?.leave();
      door.keyWaits.stopTimer(session);
      door.waiting.end(session);
      this.#parts.services.onMoved(session);
      door.sessions.remove(session);
      return client;
    });
    port.postMessage(clients, clients.flatMap(({ socket }) => (typeof socket === 'number' ? [] : [socket as unknown as MessagePort])));
    return { positions: leaving.map(({ index }) => index), outcome: this.#held.size === 0 ? 'done' : [...this.#held].some(needsStillShards) ? 'listening' : 'waiting' };
  }

  adoptMovers(port: MessagePort): void {
    const { door, welcome } = this.#parts;
    for (const client of receiveMessageOnPort(port)!.message as MovedClient[]) {
      welcome(client);
      const session = door.sessions.at(client.index)!;
      this.#restore(session, client);
      door.resume(session);
    }
    port.close();
  }

  #isMovable(session: Session): boolean {
    const { connection, who, modes, transaction, listens: isListener } = session;
    const isLeaving = connection.isClosed || session.closing || session.ended || session.failure !== undefined;
    const isLarge = Math.max(connection.input.length, connection.output.pendingBytes, transaction?.byteLength ?? 0) > movedClientBytesMax;
    // Other doors would show a monitor nothing while it is in no door.
    const hasTies = modes.isMonitor || modes.isRedirectTarget || modes.staysInDoor || modes.fieldsets !== undefined || session.remoteWatch !== undefined ||
      (session.relay !== undefined && (session.relay.isBound || session.relay.isMoving || isListener)) ||
      (modes.tracking !== undefined && (modes.tracking.redirectId !== 0 || this.#parts.services.news.tracking.keyCount > trackedKeysMax));
    const hasTlsOfNode = connection.kind === 'tls' && !(connection instanceof TlsConnection);
    return !hasTlsOfNode && session.isListed && !who.isInternal && !isLeaving && !isLarge && !hasTies;
  }

  #restore(session: Session, client: MovedClient): void {
    const { door, services: { guard, news: { broker, tracking } } } = this.#parts;
    const { connection, modes } = session;
    const { input, transaction, keyWait } = client;
    session.reset(guard.access.find(client.user)!, client.who.authenticated);
    Object.assign(session.who, client.who);
    Object.assign(modes, client.modes);
    Object.assign(session, client.session);
    Object.assign(connection, { receivedBytes: client.receivedBytes });
    Object.assign(connection.output, { writtenBytes: client.writtenBytes });
    session.judgeOrdinary();
    if (client.isSilent) modes.setReplies('off');
    if (input.length > 0) connection.input.append(input, 0, input.length, 0, Infinity);
    if (client.watchedShards.length > 0) session.watchShards(client.watchedShards);
    for (const key of client.watchedKeys) session.watch(key);
    for (const [kind, name] of client.subscriptions) broker.subscribe(session, kind, name);
    if (client.tracking !== undefined) tracking.adopt(session, client.tracking, client.trackedKeys);
    if (transaction !== undefined) {
      session.beginTransaction();
      for (const command of transaction.commands.map(requestOf)) session.transaction!.add(command, flagsOfCall(command, door.scripts), Home.any, modes.db, door.shardCount);
      // The version of the user's rules is another in each door, so EXEC checks them anew.
      Object.assign(session.transaction!, transaction.state, { rulesVersion: -1 });
    }
    if (keyWait === undefined) return;
    door.keyWaits.begin(session, requestOf(keyWait.request), keyWait.shards, keyWait.run, keyWait.isSilent);
    door.keyWaits.onWait(session, keyWait.untilMs && Math.max(1, keyWait.untilMs - door.clock.now()));
  }
}

function needsStillShards({ listens, wait }: Session): boolean {
  return listens || wait.keys !== undefined;
}

/** Whether the client has all its replies, but for that of a command which waits for keys. */
function isReady({ connection, replies, wait, modes }: Session): boolean {
  const isAnswered = wait.reason === Wait.keys ? replies.isBlocked && replies.owed === 1 : wait.reason === Wait.nothing && replies.isSettled && replies.owed === 0;
  return isAnswered && !replies.areUnderWay && !modes.hasPassingMode && (connection as MovableConnection).isQuiet;
}

function stateOf(session: Session) {
  const { index, id, connection, transaction, lastCommand, lastInteractionMs, commandCount, wait: { keys } } = session;
  const { account, ...who } = session.who;
  const { tracking, ...modes } = session.modes;
  const { kind, peerAddress, localAddress, isIpv6, input, receivedBytes, output: { writtenBytes } } = connection;
  return {
    index, id, who, modes, tracking, receivedBytes, writtenBytes,
    user: account.name,
    isSilent: session.modes.isSilent,
    session: { lastCommand, lastInteractionMs, commandCount },
    addresses: { kind, peerAddress, localAddress, isIpv6 },
    tls: connection instanceof TlsConnection ? connection.tls.address : undefined,
    input: copyOf(input.bytes, input.start, input.end),
    watchedShards: [...session.watchedShards],
    watchedKeys: [...session.watchedKeys],
    subscriptions: Object.values(SubscriptionKind).flatMap((each) => Array.from(session.subscriptions?.of(each) ?? [], (name) => [each, name] as const)),
    keyWait: keys && { request: keys.request, shards: keys.shards, run: keys.run, isSilent: keys.isSilent, untilMs: keys.untilMs },
    transaction: transaction && {
      commands: transaction.commands.map((command) => command.copy()),
      state: {
        isBroken: transaction.isBroken,
        lacksShards: transaction.hasKeys,
        slot: transaction.slot,
        isCrossed: transaction.isCrossed,
      },
    },
  };
}

function requestOf(copy: Request): Request {
  return Object.assign(new Request(), copy);
}
