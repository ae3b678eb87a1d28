/**
 * Has the primary of a group execute the commands of another member's clients. Each door has a forwarder of its own, and the main thread
 * waits until all have taken a change of role.
 *
 * Commands cannot circle between members that disagree. A link is accepted only by a member that is the primary at that moment, so a command
 * takes a further hop only if the primary has changed once more.
 */
import { CommandFlag, type ShardCommand } from '../../commands/table/command.ts';
import { execId, rows } from '../../commands/table/table.ts';
import { subscriptionChangeOf } from '../../door/clients/remote-subscriptions.ts';
import type { Session } from '../../door/clients/session.ts';
import { Wait } from '../../door/clients/wait.ts';
import type { Door } from '../../door/door.ts';
import type { Forwarding } from '../../door/forwarding.ts';
import type { GroupRoute, Standing } from '../../door/threads/forwarding-view.ts';
import { localCommandInTransaction, mixedSubscriptions, notPrimary, redirect } from '../../protocol/forward-errors.ts';
import { becomesReplica } from '../../protocol/replication-errors.ts';
import type { Request } from '../../protocol/request.ts';
import { mayBlock, noteForwarded } from '../command.ts';
import { written } from '../replies.ts';
import { noteScript } from '../scripts.ts';
import { openEndedKeys, resumed } from './blocked-commands.ts';
import { Listeners } from './listeners.ts';
import { countsSubscribers, hearsOnlySentinel, isForPrimary, isRedirected, isReplicaRead, namesSentinelChannels, trackingId, trackingModeOf, travelsInTransaction } from './places.ts';
import { closeBehindReplies, Relay, type RelayParts } from './relay.ts';

export interface GroupForwarderParts extends Pick<RelayParts, 'links' | 'memberId'> {
  readonly door: RelayParts['door'] & Pick<Door, 'sessions' | 'local' | 'discardTransaction' | 'refusals' | 'scripts' | 'monitors' | 'clock'>;
  /** Whether the member keeps a copy of the data, as all but a witness do. */
  readonly hasData: boolean;
}

const leavesWatches = Uint8Array.from(rows, (row) => Number((row as ShardCommand).leavesWatches === true));

export class GroupForwarder implements Forwarding {
  /** Whether the member is not the primary. */
  takesAllData = false;
  /** The number of commands that have been passed on. */
  sentCount = 0;
  readonly listenerCounts = { subscribers: 0, trackers: 0 };
  readonly listeners: Listeners;
  readonly #parts: GroupForwarderParts & RelayParts;
  #route: GroupRoute | undefined;
  #standing: Standing = { kind: 'waiting', error: notPrimary };
  /** For clients that redirect invalidations: whether the primary knows the one to whom; false while that is under way. */
  readonly #targets = new WeakMap<Session, boolean>();

  constructor(parts: GroupForwarderParts) {
    this.listeners = new Listeners(parts);
    this.#parts = {
      ...parts, counts: this.listenerCounts,
      isPrimaryRecent: () => this.#route!.isPrimaryRecent,
      onLost: (session, relay) => this.listeners.strand(session, relay),
    };
  }

  /** Whether a command is under way to the primary, other than one that blocks. */
  get isForwarding(): boolean {
    return [...this.#parts.door.sessions].some(({ replies: { forwarded } }) => forwarded !== undefined && forwarded.blockedBy === undefined);
  }

  awaitClosed(): Promise<unknown> {
    return this.#parts.links.parts.blockingCalls.awaitClosed();
  }

  follow(route: GroupRoute): void {
    const { door, links } = this.#parts;
    const { standing } = route;
    const hasLed = this.#standing.kind === 'leading' || this.#route === undefined;
    this.#route = route;
    this.#standing = standing;
    this.takesAllData = standing.kind !== 'leading';
    links.follow(standing.kind === 'following' ? standing.primary : undefined);
    this.listeners.route = route;
    for (const session of door.sessions) {
      const relay = session.relay as Relay | undefined;
      const losesPrimary = relay?.isListening === true ? relay.isOutdated : hasLed && standing.kind !== 'leading' && hasStateHere(session);
      if (losesPrimary && !session.closing) this.#takeAlong(session);
      relay?.retireIfOutdated(route.reachable);
    }
    this.listeners.look();
  }

  /** Returns the streams, each with its database, at whose ends this door's clients wait. */
  openEndedStreams(): string[] {
    return [...this.#parts.door.waiting.for(Wait.keys)].flatMap(streamsOf);
  }

  interrupt(session: Session, error: string): Request | string {
    const { request, untilMs, isSilent } = session.wait.keys!;
    const ends = streamsOf(session).flatMap((stream) => this.#route!.streamEnds.get(stream) ?? []);
    if (session.who.relayed !== undefined) return [error, ...ends].join(' ');
    return (isSilent === session.modes.isSilent ? resumed(request, (untilMs || Infinity) - this.#parts.door.clock.now(), ends) : undefined) ?? error;
  }

  takes(session: Session, request: Request): boolean {
    if (session.relay?.isMoving === true && !session.wait.isAlone) return true;
    if (request.id === execId) return this.#takesTransaction(session);
    // Some subscribers have yet to arrive here.
    if (countsSubscribers[request.id] === 1 && this.#parts.door.awaitsListeners && !session.wait.isAlone) return true;
    if (!this.takesAllData || isForPrimary[request.id] === 0 || session.who.isInternal || session.wait.isAlone) return false;
    const relay = session.relay as Relay | undefined;
    if (subscriptionChangeOf[request.id] !== undefined) {
      if (relay?.isSubscribed === true) return true;
      return subscriptionChangeOf[request.id]!.isEnd ? session.subscriptions === undefined : !namesSentinelChannels(request);
    }
    // The primary has to see the reads of a client that watches or tracks keys.
    if (!session.modes.readonlyMode || isReplicaRead[request.id] === 0 || session.remoteWatch !== undefined || relay?.isBound === true) return true;
    return !this.#parts.hasData || this.#parts.door.refusals.now(session.who, CommandFlag.readonly) !== '';
  }

  queues(): boolean {
    return false;
  }

  forward(session: Session, request: Request): Wait {
    const { replies } = session;
    const relay = this.#relayOf(session);
    if (relay.isMoving) return Wait.primary;
    const commands = request.id === execId ? session.transaction!.commands : undefined;
    const isAlone = subscriptionChangeOf[request.id] !== undefined;
    if (!replies.isSettled && (replies.forwarded === undefined || isAlone || !relay.hasRoom || !relay.isReady)) return Wait.replies;
    if (commands !== undefined && hasLostWatch(session, relay)) return this.#failTransaction(session);
    const refusal = this.#refusalOf(session, request, commands);
    if (refusal !== undefined) return this.#refuse(session, request, refusal);
    if (this.#standing.kind !== 'following' || this.#route!.handover === 'holding') return replies.isSettled ? Wait.primary : Wait.replies;
    if (!relay.isReady && relay.failure === undefined) relay.prepare();
    const { failure } = relay;
    relay.failure = undefined;
    if (failure !== undefined) return this.#refuse(session, request, failure);
    if (!relay.isReady || !(commands?.every((command) => this.#hasTarget(session, command)) ?? this.#hasTarget(session, request))) return Wait.primary;
    this.#send(session, relay, request, commands);
    return Wait.nothing;
  }

  #send(session: Session, relay: Relay, request: Request, commands: readonly Request[] | undefined): void {
    const { door } = this.#parts;
    const { scripts } = door;
    noteForwarded(door, session, request);
    session.commandCount++;
    this.sentCount++;
    if (commands !== undefined) {
      for (const command of commands) noteScript(scripts, command);
      relay.sendTransaction(commands, request);
      door.discardTransaction(session);
    } else {
      noteScript(scripts, request);
      relay.send(request, leavesWatches[request.id] === 1);
    }
  }

  #takesTransaction({ transaction, remoteWatch, watchedShards, who }: Session): boolean {
    if (transaction === undefined || transaction.isBroken || who.isInternal) return false;
    if (remoteWatch !== undefined) return true;
    if (!this.takesAllData) return false;
    // A transaction stays here if it has a command about this member, and none for the primary.
    const { commands } = transaction;
    return watchedShards.size > 0 || commands.some(({ id }) => isForPrimary[id] === 1) || commands.every(({ id }) => 'needsOnlySession' in rows[id]!);
  }

  #relayOf(session: Session): Relay {
    return (session.relay ??= new Relay(this.#parts, session)) as Relay;
  }

  /** Returns the error with which the member itself answers a command for the primary, if there is one. */
  #refusalOf(session: Session, request: Request, commands: readonly Request[] | undefined): string | undefined {
    const { id } = request;
    const standing = this.#standing;
    // The member that has sent it sends it to the next primary itself, since its link here is about to end.
    if (session.who.relayed !== undefined && !this.#route!.isPrimary && mayBlock(request)) return `${becomesReplica}${openEndedKeys(request).map(() => ' $').join('')}`;
    if (commands?.some((command) => travelsInTransaction[command.id] === 0) === true) return localCommandInTransaction;
    if (subscriptionChangeOf[id] !== undefined && session.subscriptions !== undefined && !this.#relayOf(session).isSubscribed) return mixedSubscriptions;
    if (standing.kind === 'following') return session.modes.redirects && isRedirected[id] === 1 ? redirect(standing.primary.address) : undefined;
    return standing.kind === 'leading' || (standing.kind === 'waiting' && this.#parts.links.mayWait()) ? undefined : standing.error;
  }

  #refuse(session: Session, { id }: Request, error: string): Wait {
    const { door } = this.#parts;
    door.local.refuse(session, id, error);
    if (id === execId) door.discardTransaction(session);
    return Wait.nothing;
  }

  /** Answers EXEC as if a watched key had been changed, which nobody can tell any more. */
  #failTransaction(session: Session): Wait {
    const reply = written((writer) => writer.nilArray(), session.modes.resp);
    if (!session.modes.isSilent) session.replies.deliverLocal(reply, reply.length);
    this.#parts.door.discardTransaction(session);
    return Wait.nothing;
  }

  /** Sees to a listening client whose primary has given its role up. */
  #takeAlong(session: Session): void {
    const { door, links: { parts: { after, retiringMs } } } = this.#parts;
    const isPlanned = this.#route!.handover !== 'none';
    // The member of such a client takes what is left for it here, and then closes the link.
    if (session.who.relayed !== undefined) return isPlanned ? void after(retiringMs, () => closeBehindReplies(door, session)) : closeBehindReplies(door, session);
    const relay = this.#relayOf(session);
    if (isPlanned && !relay.isPinned && session.modes.fieldsets === undefined) return this.listeners.move(session, relay);
    return relay.isListening ? undefined : this.listeners.strand(session, relay);
  }

  /** Whether a primary of an earlier release knows the client to which a command redirects invalidations. If not, it is told. Later ones ask. */
  #hasTarget(session: Session, request: Request): boolean {
    const id = request.id !== trackingId || this.#parts.isPrimaryRecent() ? 0 : trackingModeOf(request, undefined)?.redirectId ?? 0;
    if (!(id > 0)) return true;
    const known = this.#targets.get(session);
    if (known !== undefined) return known && this.#targets.delete(session);
    const { door } = this.#parts;
    this.#targets.set(session, false);
    void door.services.node.doors.ask('bindClient', id).catch(() => {}).then(() => {
      this.#targets.set(session, true);
      return door.waiting.over(Wait.primary);
    });
    return false;
  }

  /** Makes this door's client with an id known to the primary. Resolves with whether there is one, and that has been done in time. */
  async bindClient(id: number): Promise<boolean> {
    const { door, links: { parts: { after, uptimeMs, waitMsMax } } } = this.#parts;
    const target = door.sessions.byName({ id, member: undefined, isOwn: true });
    if (target !== undefined) target.modes.staysInDoor = true;
    const endMs = uptimeMs() + waitMsMax;
    while (target?.connection.isClosed === false && this.#standing.kind !== 'leading' && uptimeMs() < endMs) {
      const relay = this.#relayOf(target);
      if (relay.isReady && !relay.isOutdated) return (relay.isTarget = true);
      if (this.#standing.kind === 'following' && target.replies.forwarded === undefined && !relay.isMoving) relay.prepare();
      await new Promise<void>((resolve) => { after(1, resolve); });
    }
    return false;
  }
}

function streamsOf({ wait, modes }: Session): string[] {
  return openEndedKeys(wait.keys!.request).map((key) => `${modes.db} ${key}`);
}

/** Whether keys were watched on a former primary, which may be this member. */
function hasLostWatch({ watchedShards, remoteWatch }: Session, relay: Relay): boolean {
  return watchedShards.size > 0 || (remoteWatch !== undefined && !relay.keepsWatch);
}

/** Whether a client of the primary relies on something that the next primary will not have. */
function hasStateHere({ subscriptions, modes, who }: Session): boolean {
  return !who.isInternal && (modes.tracking !== undefined || modes.fieldsets !== undefined || (subscriptions !== undefined && !hearsOnlySentinel(subscriptions)));
}
