/**
 * Takes subscribers and caching clients along when the primary changes, in the steps of client-table.ts. Their commands wait meanwhile.
 *
 * In a planned handover each takes all that the former primary has for it, and then listens at the next, which holds writes back until all do and
 * then tells caches to forget everything. So nobody misses a message. A client that comes too late for that is closed, as all are at any other
 * change, so that it knows. One whose subscriptions take in the channels of Sentinel is first told of the new primary.
 */
import { guarded } from '../../base/guarded.ts';
import type { Client } from '../../commands/call/client.ts';
import { DoorCall } from '../../commands/call/door-call.ts';
import { track } from '../../commands/connection/client-tracking.ts';
import { invalidationFor } from '../../door/clients/last-invalidation.ts';
import type { Session } from '../../door/clients/session.ts';
import { Wait } from '../../door/clients/wait.ts';
import { matchesPattern } from '../../messages/matches-pattern.ts';
import { Message } from '../../messages/message.ts';
import { MessageEncoder } from '../../messages/message-encoder.ts';
import { SubscriptionKind, Subscriptions } from '../../messages/subscriptions.ts';
import { BufferSink } from '../../protocol/buffer-sink.ts';
import { ReplyWriter } from '../../protocol/reply-writer.ts';
import { Request } from '../../protocol/request.ts';
import type { MoveAction } from './client-table.ts';
import { hearsOnlySentinel, trackingId, trackingWords } from './places.ts';
import type { Primary } from './primary.ts';
import { Relay } from './relay.ts';

export class Listeners {
  readonly #primary: Primary;
  /** The subscriptions by which stranded clients are told of the new primary. */
  readonly #stranded = new WeakMap<Session, Subscriptions>();
  /** For clients whose SUBSCRIBE waits for a primary: the number of their commands before it. */
  readonly #waitingAt = new WeakMap<Session, number>();

  constructor(primary: Primary) {
    this.#primary = primary;
  }

  relayOf(session: Session): Relay {
    return (session.relay ?? this.#newRelay(session)) as Relay;
  }

  /** Called when the door's clients go by a new route. */
  follow(stopsLeading: boolean): void {
    for (const session of this.#primary.parts.door.sessions) {
      this.#signalRoleEnd(session, stopsLeading);
      if (session.relay?.isMoving === true) this.#signalRoute(session.relay as Relay);
    }
  }

  /**
   * Closes a client unless a primary takes its SUBSCRIBE in time. It gets no error: libraries subscribe again after a
   * lost connection, but after an error they stay connected and hear nothing.
   */
  awaitPrimary(session: Session): void {
    const { after, waitMsMax } = this.#primary.parts;
    const { commandCount } = session;
    if (this.#waitingAt.get(session) === commandCount) return;
    this.#waitingAt.set(session, commandCount);
    after(waitMsMax, () => {
      const isWaiting = session.wait.reason === Wait.primary && session.commandCount === commandCount;
      if (isWaiting && !session.connection.isClosed) this.#close(session);
      this.#waitingAt.delete(session);
    });
  }

  async awaitMoved(): Promise<void> {
    await Promise.all([...this.#primary.parts.door.sessions].flatMap(({ relay }) => (relay as Relay | undefined)?.moved ?? []));
  }

  #newRelay(session: Session): Relay {
    const { door } = this.#primary.parts;
    const move = guarded((error) => door.endAfterDefect(session, error), (action: MoveAction) => this.#move(session, action));
    session.plainContext = -1;
    return (session.relay = new Relay(this.#primary, session, move));
  }

  /** Tells a client's relay if its primary has given the role up. */
  #signalRoleEnd(session: Session, stopsLeading: boolean): void {
    const { route, parts: { after, retiringMs } } = this.#primary;
    const relay = session.relay as Relay | undefined;
    const event = route.handover === 'none' ? 'failover' : 'handover';
    const isRemote = relay?.isListening === true;
    const losesState = !session.closing && (isRemote ? relay.isOutdated : stopsLeading && hasStateHere(session));
    if (relay !== undefined) relay.failure = undefined;
    if (losesState && session.who.relayed === undefined) {
      if (isRemote) relay.signal(event);
      else this.relayOf(session).signal(event, session.modes.fieldsets === undefined ? 'local' : 'localPinned');
      return;
    }
    // Another member's client is taken along by that member, which reads what is left for it here and then closes the link.
    if (losesState && event === 'handover') after(retiringMs, () => this.#close(session));
    else if (losesState) this.#close(session);
    if (relay?.isOutdated === true) relay.signal(event, 'nothing');
  }

  #signalRoute(relay: Relay): void {
    const { handover, standing: { kind } } = this.#primary.route;
    if (handover === 'moving') relay.signal('successorWaits');
    if (handover === 'none') relay.signal(kind === 'leading' || kind === 'following' ? 'primaryServes' : 'noPrimary');
  }

  #move(session: Session, action: MoveAction): void {
    const { door } = this.#primary.parts;
    const relay = this.relayOf(session);
    const onDefect = (error: unknown): void => door.endAfterDefect(session, error);
    switch (action) {
      case 'drain':
        if (relay.isListening) relay.greet();
        else door.changeListening(() => this.#drainThisNode(session, relay)).catch(onDefect);
        return relay.retire();
      case 'park':
        this.#leaveThisNode(session, relay);
        relay.link?.close();
        return this.#signalRoute(relay);
      case 'rejoin':
        return void this.#rejoin(session, relay).catch(onDefect);
      case 'strand':
        return this.#strand(session, relay);
      case 'giveUp':
        this.#strand(session, relay);
        return this.#signalRoute(relay);
      case 'announce':
        this.#announce(session);
        return this.#close(session);
      case 'close':
        return this.#close(session);
    }
  }

  /** Ends a client that may have missed something. One that would hear of the new primary stays for that. */
  #strand(session: Session, relay: Relay): void {
    const { door } = this.#primary.parts;
    session.lastInvalidation = invalidationFor(session);
    const subscriptions = this.#leaveThisNode(session, relay);
    relay.release();
    session.modes.staysInDoor = true;
    const stays = subscriptions !== undefined && namesOf(subscriptions, '+switch-master').length > 0;
    if (!stays) return this.#close(session);
    if (session.lastInvalidation !== undefined) door.push(session, session.lastInvalidation);
    return void this.#stranded.set(session, subscriptions);
  }

  async #rejoin(session: Session, relay: Relay): Promise<void> {
    // Tracking may have to ask the other doors, so the call that brings the route ends first.
    await Promise.resolve();
    const { handover, standing } = this.#primary.route;
    if (handover !== 'moving' || session.closing || relay.state !== 'rejoining') relay.signal('refused');
    else if (standing.kind === 'leading') relay.signal(await this.#listenHere(session, relay) ? 'rejoinedHere' : 'refused');
    else relay.signal(await relay.listenAgain() ? 'rejoined' : 'refused');
  }

  /** Called when a client of this node has got all messages from its time as the primary. */
  #drainThisNode(session: Session, relay: Relay): void {
    if (relay.state !== 'draining' && relay.state !== 'late') return;
    this.#leaveThisNode(session, relay);
    if (relay.link === undefined) relay.signal('accepted');
    else relay.greet();
  }

  /** Makes the relay's what a client has had with this node as the primary. Returns the subscriptions that the relay has. */
  #leaveThisNode(session: Session, relay: Relay): Subscriptions | undefined {
    const { messages, tracking } = this.#primary.parts.door.services.node;
    const { subscriptions, modes } = session;
    if (subscriptions !== undefined && !relay.isSubscribed && !hearsOnlySentinel(subscriptions)) {
      const kept = new Subscriptions();
      for (const kind of Object.values(SubscriptionKind)) for (const name of subscriptions.of(kind)) kept.add(kind, name);
      messages.leave(session);
      session.subscriptions = kept;
      relay.setListening(true, relay.isTracking);
    }
    const mode = modes.tracking;
    if (mode !== undefined && !relay.isTracking) {
      const { isCachingSwitched } = modes;
      tracking.leave(session);
      Object.assign(modes, { tracking: { ...mode, redirect: undefined }, isCachingSwitched });
      relay.setListening(relay.isSubscribed, true);
    }
    return relay.isSubscribed ? session.subscriptions : undefined;
  }

  async #listenHere(session: Session, relay: Relay): Promise<boolean> {
    const { door } = this.#primary.parts;
    const { node } = door.services;
    const subscriptions = relay.isSubscribed ? session.subscriptions : undefined;
    const { tracking: mode, isCachingSwitched } = session.modes;
    // The messages that this node has had as a replica come first, since the client has got them from the former primary.
    const isInTime = await door.changeListening(() => {
      if (relay.state !== 'rejoining' || !door.awaitsListeners) return false;
      if (mode !== undefined) session.lastInvalidation = invalidationFor(session);
      relay.release();
      for (const kind of Object.values(SubscriptionKind)) {
        for (const name of subscriptions?.of(kind) ?? []) node.messages.subscribe(session as Client, kind, name);
      }
      return true;
    });
    if (!isInTime || mode === undefined) return isInTime;
    const call = new DoorCall(session, node, new ReplyWriter(new BufferSink()), Request.of(trackingId, trackingWords(mode)));
    await track(call);
    session.modes.isCachingSwitched = isCachingSwitched;
    if (!call.failed) session.lastInvalidation = undefined;
    return !call.failed && door.awaitsListeners;
  }

  #announce(session: Session): void {
    const subscriptions = this.#stranded.get(session);
    if (subscriptions === undefined) return;
    const encoder = new MessageEncoder();
    for (const [channel, text] of this.#primary.route.announcements) {
      for (const pattern of namesOf(subscriptions, channel)) {
        encoder.message(pattern === undefined ? 'message' : 'pmessage', pattern, new Message().to(Buffer.from(channel)).of(Buffer.from(text)));
        session.replies.push(encoder.bytesFor(session.modes), encoder.length);
      }
    }
  }

  /** Closes a client once it has the replies that have come. */
  #close(session: Session): void {
    session.closing = true;
    this.#primary.parts.door.resume(session);
  }
}

/** Whether a client of the primary relies on something that the next primary will not have. */
function hasStateHere({ subscriptions, modes, who }: Session): boolean {
  return !who.isInternal && (modes.tracking !== undefined || modes.fieldsets !== undefined || (subscriptions !== undefined && !hearsOnlySentinel(subscriptions)));
}

/** Returns the patterns by which a client hears a channel, and undefined for the channel's own name. */
function namesOf({ channels, patterns }: Subscriptions, channel: string): (string | undefined)[] {
  const bytes = Buffer.from(channel);
  const matching = [...patterns].filter((pattern) => matchesPattern(pattern, bytes, 0, bytes.length));
  return channels.has(channel) ? [undefined, ...matching] : matching;
}
