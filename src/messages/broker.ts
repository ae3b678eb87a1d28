/**
 * Which clients of one door are subscribed to which channel, and the way of a message to them. All threads learn from the audience
 * (channel/audience.ts) which doors a message has to go to.
 */
import { ChurnMap } from '../base/churn-map.ts';
import { countOf, type Few, forEachMember, membersOf, withMember, withoutMember } from '../base/few.ts';
import { messageNumber } from '../base/message-number.ts';
import { type Audience, Interest } from '../channel/audience.ts';
import { countReceivers } from './count-receivers.ts';
import type { InOrder } from './in-order.ts';
import { matchesPattern } from './matches-pattern.ts';
import type { Message } from './message.ts';
import { MessageEncoder } from './message-encoder.ts';
import { SubscriptionKind, Subscriptions } from './subscriptions.ts';

export interface Subscriber {
  readonly modes: { readonly resp: 2 | 3; readonly isShared?: boolean };
  /** Undefined while there are none. */
  subscriptions: Subscriptions | undefined;
}

/** Hands the first `length` bytes to a client, which have to be copied at once. See base/message-number.ts. */
export type Deliver<Client> = (client: Client, bytes: Uint8Array, length: number, number?: number) => void;

/** Takes each message that a client of this node publishes. */
export type PublishListener = (message: Message) => void;

/** Whether a client is to get a message, by this pattern or by the channel's own name. */
export type Hears<Client> = (client: Client, pattern: string | undefined) => boolean;

export interface BrokerParts<Client> {
  /** The number of the door. */
  readonly door: number;
  readonly audience: Audience;
  readonly inOrder: InOrder;
  readonly deliver: Deliver<Client>;
  /** Closes a subscriber that misses a message, so that it knows. */
  readonly onMissed: (client: Client) => void;
  /** Takes a message that has not come through a shard to this set of other doors. */
  readonly passOn: (message: Message, doors: number) => void;
}

/** Messages of other nodes keep coming while the door's list waits for a disk or for replicas. They may take so much, each with its overhead. */
const waitingBytesMax = 64 * 1024 * 1024;
const overheadBytes = 512;
/** From this length on one copy of a content serves all patterns and both protocols. */
const largeContentBytes = 1024 * 1024;
const lineEnd = Buffer.from('\r\n');

export class Broker<Client extends Subscriber = Subscriber> {
  readonly #deliver: Deliver<Client>;
  readonly #parts: BrokerParts<Client>;
  readonly #channels = new ChurnMap<string, Few<Client>>();
  readonly #shardChannels = new ChurnMap<string, Few<Client>>();
  readonly #patterns = new ChurnMap<string, Few<Client>>();
  readonly #encoder = new MessageEncoder();
  readonly #listeners: PublishListener[] = [];
  readonly #joining = new Set<Client>();
  /** Clients with subscriptions. */
  clientCount = 0;
  /** Defined if only some clients get this node's own keyspace events. */
  hearsOwnEvents: Hears<Subscriber> | undefined;

  /** The number of subscriptions by which clients may hear of keys. */
  #eventNameCount = 0;
  #waitingBytes = 0;

  constructor(parts: BrokerParts<Client>) {
    this.#parts = parts;
    this.#deliver = parts.deliver;
  }

  /** Whether a client can subscribe to these names. */
  hasRoomFor(kind: SubscriptionKind, names: readonly string[]): boolean {
    return this.#parts.audience.hasRoom(kind, names.filter((name) => !this.#tableOf(kind).has(name)));
  }

  /** Adds a listener to all that this node's clients publish. */
  onPublish(listener: PublishListener): void {
    this.#listeners.push(listener);
    this.#noteInterests();
  }

  /**
   * While a client is about to subscribe, this door gets all messages and events. Shards execute the parts of a pipeline at different times,
   * so the client could otherwise miss some from its middle.
   */
  setJoining(client: Client, isJoining: boolean): void {
    if (this.#joining.has(client) === isJoining) return;
    if (isJoining) this.#joining.add(client);
    else this.#joining.delete(client);
    this.#noteInterests();
  }

  /** Publishes what a client of this node has sent, without a shard. Returns how many clients of this node get it. */
  publish(message: Message): number {
    const receivers = this.deliver(message);
    this.tellListeners(message);
    return receivers;
  }

  tellListeners(message: Message): void {
    for (const listener of this.#listeners) listener(message);
  }

  /** Hands a message to the clients of all doors, without a shard. Returns how many get it. */
  deliver(message: Message): number {
    const { audience, passOn } = this.#parts;
    const { isSharded, channelBytes, channelAt, channelLength } = message;
    const receivers = countReceivers(audience, isSharded, channelBytes, channelAt, channelLength);
    if (receivers === 0) return 0;
    passOn(message, audience.doors);
    this.deliverInOrder(message);
    return receivers;
  }

  /** Makes a message that no shard has sent an entry of this door's list. */
  deliverInOrder(message: Message, hears?: Hears<Client>): void {
    if (this.clientCount === 0) return;
    if (this.#waitingBytes > waitingBytesMax) return this.drop(message, hears);
    const bytes = message.channelLength + message.length + overheadBytes;
    let kept = message;
    this.#waitingBytes += bytes;
    const hasLeft = this.#parts.inOrder(() => {
      this.#waitingBytes -= bytes;
      this.deliverHere(kept, hears);
    });
    if (!hasLeft) kept = message.copy();
  }

  /** Lets nobody hear a message, and closes those who would have. */
  drop(message: Message, hears?: Hears<Client>): void {
    this.deliverHere(message, (client, pattern) => {
      if (hears?.(client, pattern) !== false) this.#parts.onMissed(client);
      return false;
    });
  }

  /** Hands the message of the entry in hand to the clients of this door, or to some of them. */
  deliverHere(message: Message, hears?: Hears<Client>): void {
    if (this.clientCount === 0) return;
    const { isSharded, channelBytes, channelAt, channelLength } = message;
    const channels = isSharded ? this.#shardChannels : this.#channels;
    const subscribers = channels.size === 0 ? undefined : channels.get(message.channelName);
    const contentNumber = message.length < largeContentBytes ? 0 : messageNumber(Infinity, message.length);
    if (subscribers !== undefined) this.#tell(subscribers, message, contentNumber, hears);
    if (isSharded || this.#patterns.size === 0) return;
    this.#patterns.forEach((some, pattern) => {
      if (!matchesPattern(pattern, channelBytes, channelAt, channelLength)) return;
      this.#tell(some, message, contentNumber, hears, pattern);
    });
  }

  /** False if the client was subscribed already. */
  subscribe(client: Client, kind: SubscriptionKind, name: string): boolean {
    if (client.subscriptions === undefined) {
      client.subscriptions = new Subscriptions();
      this.clientCount++;
    }
    if (!client.subscriptions.add(kind, name)) return false;
    const table = this.#tableOf(kind);
    const subscribers = withMember(table.get(name), client);
    table.set(name, subscribers);
    this.#noteCount(kind, name, countOf(subscribers), 1);
    return true;
  }

  /** False if the client was not subscribed. */
  unsubscribe(client: Client, kind: SubscriptionKind, name: string): boolean {
    const { subscriptions } = client;
    if (subscriptions?.remove(kind, name) !== true) return false;
    const table = this.#tableOf(kind);
    const subscribers = withoutMember(table.get(name)!, client);
    if (subscribers === undefined) table.delete(name);
    else table.set(name, subscribers);
    this.#noteCount(kind, name, countOf(subscribers), -1);
    if (!subscriptions.isEmpty) return true;
    client.subscriptions = undefined;
    this.clientCount--;
    return true;
  }

  /** Ends all subscriptions of a client. */
  leave(client: Client): void {
    this.setJoining(client, false);
    for (const kind of Object.values(SubscriptionKind)) {
      for (const name of client.subscriptions?.of(kind) ?? []) this.unsubscribe(client, kind, name);
    }
  }

  /** Ends the subscriptions to sharded channels for which `isGone`, and tells the clients. */
  endShardChannels(isGone: (channel: string) => boolean): void {
    if (this.#shardChannels.size > 0) this.#parts.inOrder(() => this.#endShardChannels(isGone));
  }

  #endShardChannels(isGone: (channel: string) => boolean): void {
    for (const name of this.#shardChannels.keys()) {
      if (!isGone(name)) continue;
      for (const client of membersOf(this.#shardChannels.get(name)!)) {
        const left = client.subscriptions!.shardChannels.size - 1;
        this.unsubscribe(client, SubscriptionKind.shardChannel, name);
        this.#encoder.end('sunsubscribe', name, left);
        this.#deliver(client, this.#encoder.bytesFor(client.modes), this.#encoder.length);
      }
    }
  }

  // What PUBSUB and INFO tell.

  /** Channels or patterns with subscribers in this door, other than the links on which nodes fetch events for their own clients. */
  names(kind: SubscriptionKind): Iterable<string> {
    const table = this.#tableOf(kind);
    return table.keys().filter((name) => membersOf(table.get(name)!).some(({ modes }) => modes.isShared !== true));
  }

  /** The number of those in all doors. */
  nameCount(kind: SubscriptionKind): number {
    return this.#parts.audience.nameCount(kind);
  }

  /** Returns how many clients of all doors get what is published to a channel. */
  receiverCount(channel: Uint8Array): number {
    return countReceivers(this.#parts.audience, false, channel, 0, channel.length);
  }

  subscriberCount(kind: typeof SubscriptionKind.channel | typeof SubscriptionKind.shardChannel, name: Uint8Array): number {
    return this.#parts.audience.count(kind, name, 0, name.length);
  }

  /** `contentNumber` is that of a large content, which is sent apart from its head. It is 0 for any other. */
  #tell(clients: Few<Client>, message: Message, contentNumber: number, hears?: Hears<Client>, pattern?: string): void {
    const encoder = this.#encoder;
    const kind = pattern !== undefined ? 'pmessage' : message.isSharded ? 'smessage' : 'message';
    const content = contentNumber === 0 ? undefined : message.bytes.subarray(message.at, message.at + message.length);
    encoder.message(kind, pattern, message, content === undefined);
    const { length } = encoder;
    const number = content === undefined ? messageNumber(countOf(clients), length) : 0;
    forEachMember(clients, (client) => {
      if (hears?.(client, pattern) === false) return;
      const { modes } = client;
      this.#deliver(client, encoder.bytesFor(modes), length, number > 0 && modes.resp === 3 ? number + 1 : number);
      if (content === undefined) return;
      this.#deliver(client, content, content.length, contentNumber);
      this.#deliver(client, lineEnd, lineEnd.length);
    });
    encoder.clear();
  }

  /** Tells all threads that a name has `count` subscribers here, after this change. */
  #noteCount(kind: SubscriptionKind, name: string, count: number, change: 1 | -1): void {
    const { audience, door } = this.#parts;
    if (mayNameEvents(kind, name)) this.#eventNameCount += change;
    this.#noteInterests();
    audience.set(kind, name, door, count);
  }

  #noteInterests(): void {
    const { audience, door } = this.#parts;
    audience.setInterest(Interest.keyEvents, door, this.#eventNameCount > 0 || this.#joining.size > 0);
    audience.setInterest(Interest.messages, door, this.#listeners.length > 0 || this.#joining.size > 0);
  }

  #tableOf(kind: SubscriptionKind): ChurnMap<string, Few<Client>> {
    if (kind === SubscriptionKind.pattern) return this.#patterns;
    return kind === SubscriptionKind.channel ? this.#channels : this.#shardChannels;
  }
}

/** The channels of keyspace events begin with two underscores. */
export function mayNameEvents(kind: SubscriptionKind, name: string): boolean {
  return kind === SubscriptionKind.pattern ? /^(?:__|_?[*?[\\])/.test(name) : kind === SubscriptionKind.channel && name.startsWith('__');
}
