/**
 * Who is subscribed to which channel, and the way of a message to them. Subscribing and publishing happen in one thread, so
 * a message reaches exactly those who are subscribed at that moment, in the order of their subscriptions.
 */
import type { Audience } from '../channel/audience.ts';
import { Glob } from '../structures/glob.ts';
import type { Message } from './message.ts';
import { MessageEncoder } from './message-encoder.ts';
import { SubscriptionKind, Subscriptions } from './subscriptions.ts';

export interface Subscriber {
  readonly modes: { readonly resp: 2 | 3 };
  /** Undefined while there are none. */
  subscriptions: Subscriptions | undefined;
}

/** Hands the first `length` bytes to a client, which have to be copied at once. */
export type Deliver<Client> = (client: Client, bytes: Uint8Array, length: number) => void;

/** Takes each message that a client of this node publishes. */
export type PublishListener = (message: Message) => void;

interface Pattern<Client> {
  readonly bytes: Uint8Array;
  readonly glob: Glob;
  readonly subscribers: Set<Client>;
}

export class Broker<Client extends Subscriber = Subscriber> {
  readonly #deliver: Deliver<Client>;
  readonly #audience: () => Audience | undefined;
  readonly #channels = new Map<string, Set<Client>>();
  readonly #shardChannels = new Map<string, Set<Client>>();
  readonly #patterns = new Map<string, Pattern<Client>>();
  readonly #encoder = new MessageEncoder();
  readonly #listeners: PublishListener[] = [];
  /** Clients with subscriptions. */
  clientCount = 0;

  /** `audience`: where shards look up how many clients a message reaches. */
  constructor(deliver: Deliver<Client>, audience: () => Audience | undefined = () => undefined) {
    this.#deliver = deliver;
    this.#audience = audience;
  }

  /** Whether a client can subscribe to one more name. */
  hasRoomFor(kind: SubscriptionKind, name: string): boolean {
    const audience = this.#audience();
    if (audience === undefined || this.#tableOf(kind).has(name)) return true;
    if (kind !== SubscriptionKind.pattern) return audience.hasRoom;
    const fits = audience.setPattern(name, 1);
    if (fits) audience.setPattern(name, 0);
    return fits;
  }

  onPublish(listener: PublishListener): void {
    this.#listeners.push(listener);
  }

  /** Publishes what a client of this node has sent. Returns how many clients of this node get it. */
  publish(message: Message): number {
    const receivers = this.deliver(message);
    for (const listener of this.#listeners) listener(message);
    return receivers;
  }

  /** Hands a message to the clients of this node. Returns how many get it. */
  deliver(message: Message): number {
    if (this.clientCount === 0) return 0;
    const { isSharded, channelBytes, channelAt, channelLength } = message;
    const channels = isSharded ? this.#shardChannels : this.#channels;
    const subscribers = channels.size === 0 ? undefined : channels.get(message.channelName);
    let receivers = 0;
    if (subscribers !== undefined) {
      this.#encoder.message(isSharded ? 'smessage' : 'message', undefined, message);
      receivers += this.#tell(subscribers);
    }
    if (isSharded || this.#patterns.size === 0) return receivers;
    for (const { bytes, glob, subscribers: some } of this.#patterns.values()) {
      if (!glob.matches(channelBytes, channelAt, channelLength)) continue;
      this.#encoder.message('pmessage', bytes, message);
      receivers += this.#tell(some);
    }
    return receivers;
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
    this.#noteCount(kind, name, subscribers.size);
    return true;
  }

  /** False if the client was not subscribed. */
  unsubscribe(client: Client, kind: SubscriptionKind, name: string): boolean {
    const { subscriptions } = client;
    if (subscriptions?.remove(kind, name) !== true) return false;
    const subscribers = this.#subscribersOf(kind, name);
    subscribers.delete(client);
    if (subscribers.size === 0) this.#tableOf(kind).delete(name);
    this.#noteCount(kind, name, subscribers.size);
    if (!subscriptions.isEmpty) return true;
    client.subscriptions = undefined;
    this.clientCount--;
    return true;
  }

  /** Ends all subscriptions of a client. */
  leave(client: Client): void {
    for (const kind of Object.values(SubscriptionKind)) {
      for (const name of client.subscriptions?.of(kind) ?? []) this.unsubscribe(client, kind, name);
    }
  }

  /** Ends the subscriptions to sharded channels for which `isGone`, and tells the clients. */
  endShardChannels(isGone: (channel: string) => boolean): void {
    for (const [name, subscribers] of this.#shardChannels) {
      if (!isGone(name)) continue;
      for (const client of subscribers) {
        const left = client.subscriptions!.shardChannels.size - 1;
        this.unsubscribe(client, SubscriptionKind.shardChannel, name);
        this.#encoder.end('sunsubscribe', name, left);
        this.#deliver(client, this.#encoder.bytesFor(client.modes), this.#encoder.length);
      }
    }
  }

  // What PUBSUB and INFO tell.

  /** Channels or patterns with subscribers. */
  names(kind: SubscriptionKind): Iterable<string> {
    return this.#tableOf(kind).keys();
  }

  nameCount(kind: SubscriptionKind): number {
    return this.#tableOf(kind).size;
  }

  subscriberCount(kind: typeof SubscriptionKind.channel | typeof SubscriptionKind.shardChannel, name: string): number {
    return (kind === SubscriptionKind.channel ? this.#channels : this.#shardChannels).get(name)?.size ?? 0;
  }

  #tell(subscribers: ReadonlySet<Client>): number {
    const { length } = this.#encoder;
    for (const client of subscribers) this.#deliver(client, this.#encoder.bytesFor(client.modes), length);
    this.#encoder.clear();
    return subscribers.size;
  }

  #noteCount(kind: SubscriptionKind, name: string, count: number): void {
    if (kind === SubscriptionKind.pattern) this.#audience()?.setPattern(name, count);
    else this.#audience()?.setChannel(Buffer.from(name, 'latin1'), kind === SubscriptionKind.shardChannel, count);
  }

  #tableOf(kind: SubscriptionKind): Map<string, unknown> {
    if (kind === SubscriptionKind.pattern) return this.#patterns;
    return kind === SubscriptionKind.channel ? this.#channels : this.#shardChannels;
  }

  #subscribersOf(kind: SubscriptionKind, name: string): Set<Client> {
    if (kind === SubscriptionKind.pattern) return found(this.#patterns, name, () => newPattern<Client>(name)).subscribers;
    return found(kind === SubscriptionKind.channel ? this.#channels : this.#shardChannels, name, () => new Set<Client>());
  }
}

function found<Value>(table: Map<string, Value>, name: string, make: () => Value): Value {
  let value = table.get(name);
  if (value === undefined) table.set(name, (value = make()));
  return value;
}

function newPattern<Client>(name: string): Pattern<Client> {
  const bytes = Buffer.from(name, 'latin1');
  return { bytes, glob: new Glob().of(bytes), subscribers: new Set() };
}
