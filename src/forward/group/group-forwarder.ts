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
import type { Standing } from '../../door/threads/forwarding-view.ts';
import { localCommandInTransaction, mixedSubscriptions, notPrimary, redirect } from '../../protocol/forward-errors.ts';
import type { Request } from '../../protocol/request.ts';
import { written } from '../replies.ts';
import { KnownScripts } from './known-scripts.ts';
import { isForPrimary, isRedirected, isReplicaRead, isSentinelChannel, namesSentinelChannels, redirectIdOf, trackingId, travelsInTransaction } from './places.ts';
import type { PrimaryLinks } from './primary-links.ts';
import { closeBehindReplies, Relay, type RelayParts } from './relay.ts';

export interface GroupForwarderParts extends RelayParts {
  readonly door: RelayParts['door'] & Pick<Door, 'sessions' | 'local' | 'discardTransaction' | 'refusals'>;
  /** Has all doors call `bindTarget`, and resolves with whether all have returned true. Undefined if this is the only door. */
  readonly bindElsewhere: ((id: number) => Promise<boolean>) | undefined;
  /** Whether the member keeps a copy of the data, as all but a witness do. */
  readonly hasData: boolean;
}

const leavesWatches = Uint8Array.from(rows, (row) => Number((row as ShardCommand).leavesWatches === true));

export class GroupForwarder implements Forwarding {
  /** Whether the member is not the primary. */
  takesAllData = false;
  /** The number of commands that have been passed on. */
  sentCount = 0;
  readonly scripts = new KnownScripts();
  readonly #parts: GroupForwarderParts;
  #standing: Standing = { kind: 'waiting', error: notPrimary };
  /** For clients that redirect invalidations to one of another door: its id, and whether the primary knows it; undefined while that is asked. */
  readonly #targets = new WeakMap<Session, { readonly id: number; isBound: boolean | undefined }>();

  constructor(parts: GroupForwarderParts) {
    this.#parts = parts;
  }

  get links(): PrimaryLinks {
    return this.#parts.links;
  }

  awaitClosed(): Promise<unknown> {
    return this.links.parts.blockingCalls.awaitClosed();
  }

  /** `reachable` has the addresses of the members that answer. */
  follow(standing: Standing, reachable: ReadonlySet<string>): void {
    const { door, links } = this.#parts;
    const stepsDown = standing.kind === 'following' || (this.#standing.kind === 'leading' && standing.kind !== 'leading');
    this.#standing = standing;
    this.takesAllData = standing.kind !== 'leading';
    links.follow(standing.kind === 'following' ? standing.primary : undefined);
    for (const session of door.sessions) {
      if (stepsDown && hasStateHere(session)) closeBehindReplies(door, session);
      (session.relay as Relay | undefined)?.retireIfOutdated(reachable);
    }
  }

  takes(session: Session, request: Request): boolean {
    if (request.id === execId) return this.#takesTransaction(session);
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
    const commands = request.id === execId ? session.transaction!.commands : undefined;
    const isAlone = subscriptionChangeOf[request.id] !== undefined;
    if (!replies.isSettled && (replies.forwarded === undefined || isAlone || !relay.hasRoom || !relay.isReady)) return Wait.replies;
    if (commands !== undefined && hasLostWatch(session, relay)) return this.#failTransaction(session);
    const refusal = this.#refusalOf(session, request, commands);
    if (refusal !== undefined) return this.#refuse(session, request, refusal);
    if (this.#standing.kind !== 'following') return Wait.primary;
    if (!relay.isReady && relay.failure === undefined) relay.prepare();
    const { failure } = relay;
    relay.failure = undefined;
    if (failure !== undefined) return this.#refuse(session, request, failure);
    if (!relay.isReady || !(commands?.every((command) => this.#hasTarget(session, command)) ?? this.#hasTarget(session, request))) return Wait.primary;
    this.#send(session, relay, request, commands);
    return Wait.nothing;
  }

  #send(session: Session, relay: Relay, request: Request, commands: readonly Request[] | undefined): void {
    const { scripts } = this;
    const { door } = this.#parts;
    session.commandCount++;
    this.sentCount++;
    if (commands !== undefined) {
      for (const command of commands) scripts.note(command);
      relay.sendTransaction(commands, request);
      door.discardTransaction(session);
    } else {
      scripts.note(request);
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
  #refusalOf(session: Session, { id }: Request, commands: readonly Request[] | undefined): string | undefined {
    const standing = this.#standing;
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

  /** Whether the primary knows the client to which a command redirects invalidations, if it is such a command. If not, it is told. */
  #hasTarget(session: Session, request: Request): boolean {
    if (request.id !== trackingId) return true;
    const { door, links, bindElsewhere } = this.#parts;
    const id = redirectIdOf(request);
    if (bindElsewhere === undefined || Number.isNaN(id)) return this.bindTarget(id);
    const known = this.#targets.get(session);
    if (known?.id === id && known.isBound !== undefined) return this.#targets.delete(session) && (known.isBound || !links.mayWait());
    if (known?.id === id) return false;
    const asked = { id, isBound: undefined as boolean | undefined };
    this.#targets.set(session, asked);
    void bindElsewhere(id).catch(() => true).then((isBound) => {
      asked.isBound = isBound;
      return door.waiting.over(Wait.primary);
    });
    return false;
  }

  /** Whether the primary knows this door's client with an id, if there is one. If not, it is told. */
  bindTarget(id: number): boolean {
    const target = this.#parts.door.sessions.byName({ id, member: undefined });
    if (target === undefined || this.#standing.kind !== 'following') return true;
    const relay = this.#relayOf(target);
    if (relay.isReady) return (relay.isBound = true);
    if (target.replies.forwarded === undefined) relay.prepare();
    // In the end the primary answers that there is no such client.
    return !this.#parts.links.mayWait();
  }
}

/** Whether keys were watched on a former primary, which may be this member. */
function hasLostWatch({ watchedShards, remoteWatch }: Session, relay: Relay): boolean {
  return watchedShards.size > 0 || (remoteWatch !== undefined && !relay.keepsWatch);
}

/** Whether a client of the primary relies on something that the next primary will not have. */
function hasStateHere({ subscriptions, modes, who, relay }: Session): boolean {
  if (who.isInternal) return false;
  if (modes.tracking !== undefined || modes.fieldsets !== undefined) return true;
  if (subscriptions === undefined || (relay as Relay | undefined)?.isSubscribed === true) return false;
  return ![...subscriptions.channels, ...subscriptions.patterns, ...subscriptions.shardChannels].every(isSentinelChannel);
}
