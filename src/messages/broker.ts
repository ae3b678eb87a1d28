/**
 * Which clients of one door are subscribed to which channel, and the way of a message to them. All threads learn from the audience
 * (channel/audience.ts) which doors a message has to go to.
 */
import { ChurnMap, ChurnSet } from '../base/churn-map.ts';
import { type Audience, Interest } from '../channel/audience.ts';
import { Glob } from '../structures/glob.ts';
import { countReceivers } from './count-receivers.ts';
import type { InOrder } from './in-order.ts';
import type { Message } from './message.ts';
import { MessageEncoder } from './message-encoder.ts';
import { SubscriptionKind, Subscriptions } from './subscriptions.ts';

export interface Subscriber {
  readonly modes: { readonly resp: 2 | 3; readonly isShared?: boolean };
  /** Undefined while there are none. */
  subscriptions: Subscriptions | undefined;
}

/** Hands the first `length` bytes to a client, which have to be copied at once. */
export type Deliver<Client> = (client: Client, bytes: Uint8Array, length: number) => void;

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

interface Pattern<Client> {
  readonly name: string;
  readonly bytes: Uint8Array;
  readonly glob: Glob;
  readonly subscribers: ChurnSet<Client>;
}

/** Messages of other nodes keep coming while the door's list waits for a disk or for replicas. They may take so much, each with its overhead. */
const waitingBytesMax = 64 * 1024 * 1024;
const overheadBytes = 512;

export class Broker<Client extends Subscriber = Subscriber> {
  readonly #deliver: Deliver<Client>;
  readonly #parts: BrokerParts<Client>;
  readonly #channels = new ChurnMap<string, ChurnSet<Client>>();
  readonly #shardChannels = new ChurnMap<string, ChurnSet<Client>>();
  readonly #patterns = new ChurnMap<string, Pattern<Client>>();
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
    if (subscribers !== undefined) {
      this.#encoder.message(isSharded ? 'smessage' : 'message', undefined, message);
      this.#tell(subscribers, hears, undefined);
    }
    if (isSharded || this.#patterns.size === 0) return;
    this.#patterns.forEach(({ name, bytes, glob, subscribers: some }) => {
      if (!glob.matches(channelBytes, channelAt, channelLength)) return;
      this.#encoder.message('pmessage', bytes, message);
      this.#tell(some, hears, name);
    });
  }

  /** False if the client was subscribed already. */
  subscribe(client: Client, kind: SubscriptionKind, name: string): boolean {
    if (client.subscriptions === undefined) {
      client.subscriptions = new Subscriptions();
      this.clientCount++;
    }
    if (!client.subscriptions.add(kind, name)) return false;
    const subscribers = this.#subscribersOf(kind, name);
    subscribers.add(client);
    this.#noteCount(kind, name, subscribers.size, 1);
    return true;
  }

  /** False if the client was not subscribed. */
  unsubscribe(client: Client, kind: SubscriptionKind, name: string): boolean {
    const { subscriptions } = client;
    if (subscriptions?.remove(kind, name) !== true) return false;
    const subscribers = this.#subscribersOf(kind, name);
    subscribers.delete(client);
    if (subscribers.size === 0) this.#tableOf(kind).delete(name);
    this.#noteCount(kind, name, subscribers.size, -1);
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
      for (const client of this.#shardChannels.get(name)!) {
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
    return this.#tableOf(kind).keys()
      .filter((name) => this.#subscribersOf(kind, name).keys().some(({ modes }) => modes.isShared !== true));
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

  #tell(subscribers: ChurnSet<Client>, hears: Hears<Client> | undefined, pattern: string | undefined): void {
    const { length } = this.#encoder;
    subscribers.forEach((_, client) => {
      if (hears?.(client, pattern) !== false) this.#deliver(client, this.#encoder.bytesFor(client.modes), length);
    });
    this.#encoder.clear();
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

  #tableOf(kind: SubscriptionKind): Pick<ChurnMap<string, object>, 'has' | 'delete' | 'keys'> {
    if (kind === SubscriptionKind.pattern) return this.#patterns;
    return kind === SubscriptionKind.channel ? this.#channels : this.#shardChannels;
  }

  #subscribersOf(kind: SubscriptionKind, name: string): ChurnSet<Client> {
    if (kind === SubscriptionKind.pattern) return found(this.#patterns, name, () => newPattern<Client>(name)).subscribers;
    const channels = kind === SubscriptionKind.channel ? this.#channels : this.#shardChannels;
    return found(channels, name, () => new ChurnSet<Client>());
  }
}

/** The channels of keyspace events begin with two underscores. */
export function mayNameEvents(kind: SubscriptionKind, name: string): boolean {
  return kind === SubscriptionKind.pattern ? /^(?:__|_?[*?[\\])/.test(name) : kind === SubscriptionKind.channel && name.startsWith('__');
}

function found<Value extends object>(table: ChurnMap<string, Value>, name: string, make: () => Value): Value {
  let value = table.get(name);
  if (value === undefined) table.set(name, (value = make()));
  return value;
}

function newPattern<Client>(name: string): Pattern<Client> {
  const bytes = Buffer.from(name, 'latin1');
  return { name, bytes, glob: new Glob().of(bytes), subscribers: new ChurnSet() };
}
