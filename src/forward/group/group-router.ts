/**
 * Routes commands in a group: all data is at the primary, which each client of another member reaches over a link of its own. Nothing is
 * redirected; a command waits here until there is a primary. The main thread waits until all doors have taken a change of role.
 *
 * Commands cannot circle between members that disagree. A link is accepted only by a member that is the primary at that moment, so a command
 * takes a further hop only if the primary has changed once more.
 */
import { CommandFlag } from '../../commands/table/command.ts';
import { execId, rows } from '../../commands/table/table.ts';
import { subscriptionChangeOf } from './remote-subscriptions.ts';
import type { Session } from '../../door/clients/session.ts';
import { Wait } from '../../door/clients/wait.ts';
import type { GroupRoute } from '../view.ts';
import { memberWithoutPrimary, mixedSubscriptions, redirect } from '../../protocol/forward-errors.ts';
import { becomesReplica } from '../../protocol/replication-errors.ts';
import type { Request } from '../../protocol/request.ts';
import { openEndedKeys, resumed } from '../blocked-commands.ts';
import { mayBlock } from '../command.ts';
import { type Peer, Route, type Router } from '../router.ts';
import { hasLostWatch } from '../transactions.ts';
import { Listeners } from './listeners.ts';
import { endsLettuceHandshake, isApplication, Outage, testsConnection } from './outage.ts';
import {
  cachingId, countsSubscribers, isForPrimary, isRedirected, isReplicaRead, namesSentinelChannels, selectId, sentinelId,
  travelsInTransaction,
} from './places.ts';
import { type GroupParts, Primary } from './primary.ts';
import type { Relay } from './relay.ts';

/** SENTINEL waits so long for an election, which is less than libraries wait for a Sentinel. */
const lookUpMsMax = 1500;

export class GroupRouter implements Router {
  /** Whether the member is not the primary. */
  takesAllData = false;
  readonly listenerCounts: Primary['listenerCounts'];
  readonly listeners: Listeners;
  readonly #parts: GroupParts;
  readonly #primary: Primary;
  readonly #outage: Outage;

  constructor(parts: GroupParts) {
    this.#parts = parts;
    this.#primary = new Primary(parts);
    this.#outage = new Outage(this.#primary);
    this.listeners = new Listeners(this.#primary);
    this.listenerCounts = this.#primary.listenerCounts;
  }

  get isIdle(): boolean {
    return !this.takesAllData;
  }

  follow(route: GroupRoute): void {
    const stopsLeading = !this.takesAllData && route.standing.kind !== 'leading';
    this.takesAllData = route.standing.kind !== 'leading';
    this.#primary.follow(route);
    this.listeners.follow(stopsLeading);
    this.#outage.follow();
  }

  route(session: Session, request: Request): Route {
    // Some subscribers may have yet to arrive here.
    const waits = session.relay?.isMoving === true || (countsSubscribers[request.id] === 1 && this.#parts.door.awaitsListeners);
    if (session.wait.isAlone) return Route.here;
    if (waits || (request.id === sentinelId && this.#awaitsElection())) return Route.later;
    return !session.who.isInternal && (request.id === execId ? this.#takesTransaction(session) : this.takesAllData && this.#takes(session, request)) ? Route.owner : Route.here;
  }

  carries({ id }: Request): boolean {
    return travelsInTransaction[id] === 1;
  }

  obstacleOf(session: Session, request: Request): Wait | string {
    if (endsLettuceHandshake(request)) {
      this.#outage.sendAway(session);
      return Wait.primary;
    }
    const obstacle = testsConnection[request.id] === 1 ? memberWithoutPrimary : this.#obstacleOf(session, request);
    if (typeof obstacle !== 'string') return obstacle;
    const isOutage = obstacle.startsWith('MASTERDOWN');
    if (isOutage && subscriptionChangeOf[request.id]?.isEnd === false && !session.connection.isHttp) {
      this.listeners.awaitPrimary(session);
      return Wait.primary;
    }
    if (isOutage || obstacle.startsWith('LOADING')) this.#outage.sendAway(session);
    return obstacle;
  }

  #awaitsElection(): boolean {
    return this.#primary.route.standing.kind === 'waiting' && this.#primary.mayWait(lookUpMsMax);
  }

  #obstacleOf(session: Session, request: Request): Wait | string {
    const { id } = request;
    const { standing, handover } = this.#primary.route;
    const relay = this.listeners.relayOf(session);
    const { isReady } = relay;
    if (!session.replies.isSettled && (!isReady || relay.isOutdated || handover === 'holding' || subscriptionChangeOf[id] !== undefined)) return Wait.replies;
    if (id === execId && hasLostWatch(session)) return Wait.nothing;
    const refusal = this.#refusalOf(session, request, relay);
    if (refusal !== undefined) return refusal;
    if (standing.kind !== 'following' || handover === 'holding') return Wait.primary;
    if (!isReady && relay.failure === undefined) relay.signal('needed');
    const { failure } = relay;
    relay.failure = undefined;
    return failure ?? (isReady ? Wait.nothing : Wait.primary);
  }

  ownerOf(): Peer | undefined {
    return this.#primary.peer;
  }

  async ask({ address }: Peer, words: readonly string[]): Promise<Buffer | undefined> {
    const [reply] = (await this.#parts.door.services.node.doors.ask('askMembers', words.map((word) => Buffer.from(word)), address)).flat();
    return reply === undefined ? undefined : Buffer.from(reply, 'latin1');
  }

  /** Returns the streams, each with its database, at whose ends this door's clients wait. */
  openEndedStreams(): string[] {
    return [...this.#parts.door.waiting.for(Wait.keys)].flatMap(streamsOf);
  }

  interrupt(session: Session, error: string): Request | string {
    const { request, untilMs, isSilent } = session.wait.keys!;
    const ends = streamsOf(session).flatMap((stream) => this.#primary.route.streamEnds.get(stream) ?? []);
    if (session.who.relayed !== undefined) return [error, ...ends].join(' ');
    return (isSilent === session.modes.isSilent ? resumed(request, (untilMs || Infinity) - this.#parts.door.clock.now(), ends) : undefined) ?? error;
  }

  /** Makes this door's client with an id known to the primary. Resolves with whether there is one, and that has been done in time. */
  async bindClient(id: number): Promise<boolean> {
    const { door, after, uptimeMs, waitMsMax } = this.#parts;
    const target = door.sessions.byName({ id, member: undefined, isOwn: true });
    if (target !== undefined) target.modes.staysInDoor = true;
    const endMs = uptimeMs() + waitMsMax;
    while (target?.connection.isClosed === false && this.takesAllData && uptimeMs() < endMs) {
      const relay = this.listeners.relayOf(target);
      if (relay.isReady && !relay.isOutdated) return (relay.isTarget = true);
      if (this.#primary.peer !== undefined && target.replies.forwarded === undefined) relay.signal('needed');
      await new Promise<void>((resolve) => { after(1, resolve); });
    }
    return false;
  }

  #takes(session: Session, request: Request): boolean {
    const { id } = request;
    const relay = session.relay as Relay | undefined;
    const change = subscriptionChangeOf[id];
    if (id === selectId) return this.#changesDatabaseMidway(session, request);
    // The member knows how the client's keys are tracked, and sends CLIENT CACHING with the next command.
    if (id === cachingId && relay?.isTracking === true && !relay.isPinned) return false;
    if (isForPrimary[id] === 0) {
      const isTest = testsConnection[id] === 1 || endsLettuceHandshake(request);
      return isTest && this.#outage.isOn && isApplication(session);
    }
    // Another member's subscriber stays with a former primary until that member takes it along, with all that has been confirmed here.
    if (change !== undefined && session.who.relayed !== undefined && session.subscriptions !== undefined) return relay?.isSubscribed === true;
    if (change !== undefined) {
      if (relay?.isSubscribed === true) return true;
      if (change.isEnd) return session.subscriptions === undefined;
      return !namesSentinelChannels(request) || (this.#outage.isOn && session.subscriptions === undefined);
    }
    // The primary has to see the reads of a client that watches or tracks keys.
    if (!session.modes.readonlyMode || isReplicaRead[id] === 0 || session.remoteWatch !== undefined || relay?.isBound === true) return true;
    if (this.#primary.route.users === 'recalled') return true;
    return !this.#parts.hasData || this.#parts.door.refusals.now(session.who, CommandFlag.readonly) !== '';
  }

  #changesDatabaseMidway({ replies, relay, modes }: Session, request: Request): boolean {
    const own = relay as Relay | undefined;
    if (replies.forwarded === undefined || own?.isReady !== true || own.isOutdated) return false;
    const db = request.length(1) < 10 ? request.text(1) : '';
    const { databases } = this.#parts.door.services.node.config.values;
    return /^(?:0|[1-9]\d*)$/.test(db) && Number(db) < databases && Number(db) !== modes.db;
  }

  #takesTransaction({ transaction, remoteWatch, watchedShards }: Session): boolean {
    if (remoteWatch !== undefined || !this.takesAllData) return remoteWatch !== undefined;
    // A transaction stays here if it has a command about this member, and none for the primary.
    const { commands } = transaction!;
    return watchedShards.size > 0 || commands.some(({ id }) => isForPrimary[id] === 1) || commands.every(({ id }) => 'needsOnlySession' in rows[id]!);
  }

  /** Returns the error with which the member itself answers a command for the primary, if there is one. */
  #refusalOf(session: Session, request: Request, relay: Relay): string | undefined {
    const { id } = request;
    const { standing, isPrimary } = this.#primary.route;
    // The member that has sent it sends it to the next primary itself, since its link here is about to end.
    if (session.who.relayed !== undefined && !isPrimary && mayBlock(request)) return `${becomesReplica}${openEndedKeys(request).map(() => ' $').join('')}`;
    if (subscriptionChangeOf[id] !== undefined && session.subscriptions !== undefined && !relay.isSubscribed) return mixedSubscriptions;
    if (standing.kind === 'following') return session.modes.redirects && isRedirected[id] === 1 ? redirect(standing.primary.address) : undefined;
    return standing.kind === 'leading' || (standing.kind === 'waiting' && this.#primary.mayWait()) ? undefined : standing.error;
  }
}

function streamsOf({ wait, modes }: Session): string[] {
  return openEndedKeys(wait.keys!.request).map((key) => `${modes.db} ${key}`);
}
