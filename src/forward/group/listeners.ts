/**
 * What becomes of subscribers and caching clients when the primary changes. Their commands wait meanwhile.
 *
 * In a planned handover each takes all that the former primary has for it, and then listens at the next, which holds writes back until all do and
 * then tells caches to forget everything. So nobody misses a message. A client that comes too late for that is closed, as all are at any other
 * change, so that it knows. One whose subscriptions take in the channels of Sentinel is first told of the new primary.
 */
import type { Client } from '../../commands/call/client.ts';
import { DoorCall } from '../../commands/call/door-call.ts';
import { track } from '../../commands/connection/client-tracking.ts';
import type { Session } from '../../door/clients/session.ts';
import { Message } from '../../messages/message.ts';
import { MessageEncoder } from '../../messages/message-encoder.ts';
import { SubscriptionKind, Subscriptions } from '../../messages/subscriptions.ts';
import { BufferSink } from '../../protocol/buffer-sink.ts';
import { ReplyWriter } from '../../protocol/reply-writer.ts';
import { Request } from '../../protocol/request.ts';
import { Glob } from '../../structures/glob.ts';
import { hearsOnlySentinel, trackingId, trackingWords } from './places.ts';
import type { Primary } from './primary.ts';
import { Relay } from './relay.ts';

export class Listeners {
  readonly #primary: Primary;
  readonly #moves = new Set<Promise<void>>();
  /** The clients that are closed once they have been told of the new primary. */
  readonly #stranded = new Map<Session, Subscriptions>();
  /** Resolves when the next primary is known, or the handover has failed. */
  #next = Promise.withResolvers<void>();

  constructor(primary: Primary) {
    this.#primary = primary;
  }

  relayOf(session: Session): Relay {
    return (session.relay ?? this.#newRelay(session)) as Relay;
  }

  /** Called when the door's clients go by a new route. */
  follow(stopsLeading: boolean): void {
    for (const session of this.#primary.parts.door.sessions) {
      const relay = session.relay as Relay | undefined;
      const losesPrimary = relay?.isListening === true ? relay.isOutdated : stopsLeading && hasStateHere(session);
      if (losesPrimary && !session.closing) this.#takeAlong(session);
      relay?.retireIfOutdated();
    }
    if (this.#primary.route.handover === 'holding') return;
    this.#next.resolve();
    this.#next = Promise.withResolvers();
    this.#announce();
  }

  async awaitMoved(): Promise<void> {
    await Promise.all(this.#moves);
  }

  #newRelay(session: Session): Relay {
    const relay: Relay = session.relay = new Relay(this.#primary, session, () => this.#strand(session, relay));
    return relay;
  }

  /** Sees to a listening client whose primary has given its role up. */
  #takeAlong(session: Session): void {
    const { route, parts: { door, after, retiringMs, waitMsMax } } = this.#primary;
    const isPlanned = route.handover !== 'none';
    // The member of such a client takes what is left for it here, and then closes the link.
    if (session.who.relayed !== undefined) return isPlanned ? void after(retiringMs, () => this.#close(session)) : this.#close(session);
    const relay = this.relayOf(session);
    if (!isPlanned || relay.isPinned || session.modes.fieldsets !== undefined) return relay.isListening ? undefined : this.#strand(session, relay);
    if (relay.isMoving) return undefined;
    const cancel = after(waitMsMax, () => this.#close(session));
    relay.isMoving = true;
    const move = this.#move(session, relay).then((hasMoved) => {
      if (hasMoved) return relay.endMove();
      this.#strand(session, relay);
      return this.#announce();
    }).catch((error: unknown) => door.endAfterDefect(session, error)).finally(() => {
      cancel();
      this.#moves.delete(move);
    });
    return void this.#moves.add(move);
  }

  /** Ends a client that may have missed something. */
  #strand(session: Session, relay: Relay): void {
    const { after, waitMsMax } = this.#primary.parts;
    const subscriptions = this.#leaveThisNode(session, relay);
    relay.leave();
    relay.isMoving = session.modes.staysInDoor = true;
    if (subscriptions === undefined || namesOf(subscriptions, '+switch-master').length === 0) return this.#close(session);
    this.#stranded.set(session, subscriptions);
    return void after(waitMsMax, () => this.#stranded.delete(session) && this.#close(session));
  }

  async #move(session: Session, relay: Relay): Promise<boolean> {
    const next = this.#primary.route.handover === 'holding' ? this.#next.promise : undefined;
    this.#primary.parts.door.catchUp();
    this.#leaveThisNode(session, relay);
    const hasAll = relay.link === undefined || await relay.tell();
    relay.link?.close();
    if (!hasAll) return false;
    await next;
    const { handover, standing } = this.#primary.route;
    if (handover !== 'moving' || session.closing) return false;
    return standing.kind === 'leading' ? await this.#listenHere(session, relay) : await relay.listenAgain();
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
    relay.leave();
    for (const kind of Object.values(SubscriptionKind)) for (const name of subscriptions?.of(kind) ?? []) node.messages.subscribe(session as Client, kind, name);
    if (mode === undefined) return true;
    const call = new DoorCall(session, node, new ReplyWriter(new BufferSink()), Request.of(trackingId, trackingWords(mode)));
    await track(call);
    session.modes.isCachingSwitched = isCachingSwitched;
    return !call.failed && door.awaitsListeners;
  }

  #announce(): void {
    const { standing: { kind }, announcements } = this.#primary.route;
    if (kind !== 'leading' && kind !== 'following') return;
    const encoder = new MessageEncoder();
    for (const [session, subscriptions] of this.#stranded) {
      for (const [channel, text] of announcements) {
        for (const pattern of namesOf(subscriptions, channel)) {
          encoder.message(pattern === undefined ? 'message' : 'pmessage', pattern, new Message().to(Buffer.from(channel)).of(Buffer.from(text)));
          session.replies.push(encoder.bytesFor(session.modes), encoder.length);
        }
      }
      this.#close(session);
    }
    this.#stranded.clear();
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
function namesOf({ channels, patterns }: Subscriptions, channel: string): (Uint8Array | undefined)[] {
  const matching = [...patterns].map((pattern) => Buffer.from(pattern, 'latin1')).filter((pattern) => new Glob().of(pattern).matches(Buffer.from(channel)));
  return channels.has(channel) ? [undefined, ...matching] : matching;
}
