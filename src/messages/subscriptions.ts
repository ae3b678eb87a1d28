/** What one client is subscribed to. Names and patterns are Latin-1 texts, one character a byte. */
import { ChurnSet, type ReadonlyChurnSet } from '../base/churn-map.ts';
import { Topic } from '../channel/audience.ts';

export const SubscriptionKind = { channel: Topic.channel, pattern: Topic.pattern, shardChannel: Topic.shardChannel } as const;
export type SubscriptionKind = (typeof SubscriptionKind)[keyof typeof SubscriptionKind];

/** Returns about the memory that a client's channel, pattern, tracked prefix or watched key takes, with its places in tables. */
export function bytesOfName(name: string): number {
  return name.length + 160;
}

export class Subscriptions {
  usedBytes = 0;
  readonly #names = [new ChurnSet<string>(), new ChurnSet<string>(), new ChurnSet<string>()] as const;

  get channels(): ReadonlyChurnSet<string> {
    return this.#names[SubscriptionKind.channel];
  }

  get patterns(): ReadonlyChurnSet<string> {
    return this.#names[SubscriptionKind.pattern];
  }

  get shardChannels(): ReadonlyChurnSet<string> {
    return this.#names[SubscriptionKind.shardChannel];
  }

  get isEmpty(): boolean {
    return this.#names.every(({ size }) => size === 0);
  }

  of(kind: SubscriptionKind): ReadonlyChurnSet<string> {
    return this.#names[kind];
  }

  /** What subscribing and unsubscribing are answered with: channels and patterns count together. */
  count(kind: SubscriptionKind): number {
    return kind === SubscriptionKind.shardChannel ? this.shardChannels.size : this.channels.size + this.patterns.size;
  }

  /** False if there was one already. */
  add(kind: SubscriptionKind, name: string): boolean {
    const names = this.#names[kind];
    if (names.has(name)) return false;
    names.add(name);
    this.usedBytes += bytesOfName(name);
    return true;
  }

  /** False if there was none. */
  remove(kind: SubscriptionKind, name: string): boolean {
    if (!this.#names[kind].delete(name)) return false;
    this.usedBytes -= bytesOfName(name);
    return true;
  }
}
