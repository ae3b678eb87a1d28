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
import type { GroupRoute } from '../../door/threads/forwarding-view.ts';
import { Message } from '../../messages/message.ts';
import { MessageEncoder } from '../../messages/message-encoder.ts';
import { SubscriptionKind, Subscriptions } from '../../messages/subscriptions.ts';
import { BufferSink } from '../../protocol/buffer-sink.ts';
import { ReplyWriter } from '../../protocol/reply-writer.ts';
import { Request } from '../../protocol/request.ts';
import { Glob } from '../../structures/glob.ts';
import { hearsOnlySentinel, trackingId, trackingWords } from './places.ts';
import { closeBehindReplies, type Relay, type RelayParts } from './relay.ts';

type Parts = Pick<RelayParts, 'door' | 'links'>;

export class Listeners {
  route: GroupRoute | undefined;
  readonly #parts: Parts;
  readonly #moves = new Set<Promise<void>>();
  /** The clients that are closed once they have been told of the new primary. */
  readonly #stranded = new Map<Session, Subscriptions>();
  /** Resolves when the next primary is known, or the handover has failed. */
  #next = Promise.withResolvers<void>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Called when the door's clients go by a new route. */
  look(): void {
    if (this.route!.handover === 'holding') return;
    this.#next.resolve();
    this.#next = Promise.withResolvers();
    this.#announce();
  }

  async awaitMoved(): Promise<void> {
    await Promise.all(this.#moves);
  }

  /** Takes a client along whose primary has handed its role over. */
  move(session: Session, relay: Relay): void {
    if (relay.isMoving) return;
    const { door, links: { parts: { after, waitMsMax } } } = this.#parts;
    const cancel = after(waitMsMax, () => closeBehindReplies(door, session));
    relay.isMoving = true;
    const move = this.#move(session, relay).then((hasMoved) => {
      if (hasMoved) return relay.endMove();
      this.strand(session, relay);
      return this.#announce();
    }).catch((error: unknown) => door.endAfterDefect(session, error)).finally(() => {
      cancel();
      this.#moves.delete(move);
    });
    this.#moves.add(move);
  }

  /** Ends a client that may have missed something. */
  strand(session: Session, relay: Relay): void {
    const { door, links: { parts: { after, waitMsMax } } } = this.#parts;
    const subscriptions = this.#leaveThisNode(session, relay);
    relay.leave();
    relay.isMoving = session.modes.staysInDoor = true;
    if (subscriptions === undefined || namesOf(subscriptions, '+switch-master').length === 0) return closeBehindReplies(door, session);
    this.#stranded.set(session, subscriptions);
    return void after(waitMsMax, () => this.#stranded.delete(session) && closeBehindReplies(door, session));
  }

  async #move(session: Session, relay: Relay): Promise<boolean> {
    const next = this.route!.handover === 'holding' ? this.#next.promise : undefined;
    this.#parts.door.catchUp();
    this.#leaveThisNode(session, relay);
    if (!await relay.drain()) return false;
    await next;
    const { handover, standing } = this.route!;
    if (handover !== 'moving' || session.closing) return false;
    return standing.kind === 'leading' ? await this.#listenHere(session, relay) : await relay.listenAgain();
  }

  /** Makes the relay's what a client has had with this node as the primary. Returns the subscriptions that the relay has. */
  #leaveThisNode(session: Session, relay: Relay): Subscriptions | undefined {
    const { messages, tracking } = this.#parts.door.services.node;
    const { subscriptions, modes } = session;
    if (subscriptions !== undefined && !relay.isSubscribed && !hearsOnlySentinel(subscriptions)) {
      const kept = new Subscriptions();
      for (const kind of Object.values(SubscriptionKind)) for (const name of subscriptions.of(kind)) kept.add(kind, name);
      messages.leave(session);
      session.subscriptions = kept;
      relay.isSubscribed = true;
    }
    const mode = modes.tracking;
    if (mode !== undefined && !relay.isTracking) {
      const { isCachingSwitched } = modes;
      tracking.leave(session);
      Object.assign(modes, { tracking: { ...mode, redirect: undefined }, isCachingSwitched });
      relay.isTracking = true;
    }
    return relay.isSubscribed ? session.subscriptions : undefined;
  }

  async #listenHere(session: Session, relay: Relay): Promise<boolean> {
    const { door } = this.#parts;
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
    const { standing: { kind }, announcements } = this.route!;
    if (kind !== 'leading' && kind !== 'following') return;
    const encoder = new MessageEncoder();
    for (const [session, subscriptions] of this.#stranded) {
      for (const [channel, text] of announcements) {
        for (const pattern of namesOf(subscriptions, channel)) {
          encoder.message(pattern === undefined ? 'message' : 'pmessage', pattern, new Message().to(Buffer.from(channel)).of(Buffer.from(text)));
          session.replies.push(encoder.bytesFor(session.modes), encoder.length);
        }
      }
      closeBehindReplies(this.#parts.door, session);
    }
    this.#stranded.clear();
  }
}

/** Returns the patterns by which a client hears a channel, and undefined for the channel's own name. */
function namesOf({ channels, patterns }: Subscriptions, channel: string): (Uint8Array | undefined)[] {
  const matching = [...patterns].map((pattern) => Buffer.from(pattern, 'latin1')).filter((pattern) => new Glob().of(pattern).matches(Buffer.from(channel)));
  return channels.has(channel) ? [undefined, ...matching] : matching;
}
