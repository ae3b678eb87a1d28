/**
 * Checks what subscribers, caching clients and monitors were sent against the history. Most of it says that one operation came before another,
 * so a lost or late message shows as a cycle (history.ts). Only what one server has executed is in one order: what it hears from another may
 * come late or not at all, though never twice.
 */
import { fail } from '../violation.ts';
import { describe, onlyReads, type Operation, type Order, type Step } from './history.ts';

/** One connection of a subscriber. */
export interface Inbox {
  readonly name: string;
  /** See `Operation.server`. */
  readonly server: string;
  /** The subscribers of a removed member stay behind in a handover, and nobody counts those of a replica. */
  readonly node?: { readonly isRemoved: boolean };
  readonly subscriptions: Subscription[];
  readonly messages: { readonly subscription: Subscription; readonly token: string }[];
}

export interface Subscription {
  readonly name: string;
  /** Whether it is for the messages of steps with this key. */
  readonly covers: (key: string) => boolean;
  readonly begin: Operation;
  /** The UNSUBSCRIBE, if the server that has confirmed it is sure to have led. */
  end?: Operation;
  /** The number of messages in the inbox when it ended. */
  endCount?: number;
}

/** A value that a client has still had in its cache when the reply to `witness` came, or its message. */
export interface CacheEntry {
  readonly read: Operation;
  readonly key: string;
  /** The number of its tokens. */
  readonly version: number;
  witness?: Operation | string;
  /** The last request of any kind, such as PING, at whose reply it has still had the value. */
  lastAsked?: Operation;
}

/** One connection of a monitor. */
export interface MonitorLog {
  readonly name: string;
  readonly server: string;
  readonly fromMs: number;
  /** The time up to which it has to have been shown all that was answered. */
  toMs: number;
  readonly tokens: string[];
  /** The tokens that scripts have written, which may be shown behind the rest of their pipelines. */
  readonly scriptTokens: string[];
}

type Use = readonly [operation: Operation, step: Step];

export class Observations {
  readonly inboxes: Inbox[] = [];
  readonly cacheEntries: CacheEntry[] = [];
  readonly monitorLogs: MonitorLog[] = [];
  /** How much of each kind `check` could judge. */
  readonly counts = { 'messages to subscribers': 0, 'cached values': 0, 'commands shown to monitors': 0 };
  /** The step that has written each token. A request that is redirected comes twice, and only its last try can have an effect. */
  #writers = new Map<string, Use>();
  /** `ends` are the tokens that each growing key has in the end. */
  check(operations: readonly Operation[], ends: ReadonlyMap<string, readonly string[]>, order: Order): void {
    this.#writers = new Map(operations.flatMap((operation) => operation.steps.flatMap((step) => (step.token === undefined ? [] : [[step.token, [operation, step]] as const]))));
    for (const inbox of this.inboxes) this.#checkInbox(inbox, order);
    this.#checkCounts();
    for (const entry of this.cacheEntries) this.#checkEntry(entry, ends, order);
    for (const log of this.monitorLogs) this.#checkMonitor(log);
  }

  #checkInbox({ name, server, subscriptions, messages }: Inbox, order: Order): void {
    const received = new Map(subscriptions.map((subscription) => [subscription, new Set<string>()]));
    /** The last operation in the order that each number of messages tells of. */
    const lasts: (Use | undefined)[] = [undefined];
    for (const { subscription, token } of messages) {
      const use = this.#writers.get(token) ?? fail('messages', `${name} gets ${token} for ${subscription.name}, which nobody has sent`);
      const [operation, step] = use;
      // A script may publish before one of its writes is refused.
      const isRefused = operation.outcome === 'refused' && (step.kind === 'notify' || onlyReads(operation));
      if (isRefused || !subscription.covers(step.key)) fail('messages', `${name} gets for ${subscription.name} what is of ${describe(operation)}`);
      if (received.get(subscription)!.has(token)) fail('messages', `${name} gets ${token} twice for ${subscription.name}: ${describe(operation)}`);
      received.get(subscription)!.add(token);
      const last = lasts.at(-1);
      const isOrdered = operation.server === server && order.isTrusted(operation);
      lasts.push(isOrdered ? use : last);
      if (!isOrdered) continue;
      this.counts['messages to subscribers']++;
      if (last?.[0] === operation && operation.steps.indexOf(last[1]) > operation.steps.indexOf(step)) fail('messages', `${name} gets ${token} behind a later one of ${describe(operation)}`);
      order.add(last?.[0], operation, `reaches ${name} later`);
      order.add(subscription.begin, operation, `reaches ${name} for that subscription to ${subscription.name}`);
      order.add(operation, subscription.end, `ends the subscription to ${subscription.name} that brought that message`);
    }
    for (const subscription of subscriptions) {
      const { begin, end, endCount = messages.length } = subscription;
      for (const [token, [operation, step]] of this.#writers) {
        if (operation.server !== server || operation.sentMs <= begin.answeredMs || !order.isTrusted(operation)) continue;
        if (!subscription.covers(step.key) || received.get(subscription)!.has(token)) continue;
        order.add(end ?? lasts[endCount]?.[0], operation, `${token} has not reached ${name} for ${subscription.name} by then`);
      }
    }
  }

  /** PUBLISH counts at least those that were subscribed before it was sent, and got its message. */
  #checkCounts(): void {
    const counts = new Map<Use, number>();
    for (const { server, node, messages } of this.inboxes) {
      if (node?.isRemoved === true) continue;
      for (const { subscription, token } of messages) {
        const use = this.#writers.get(token)!;
        if (use[0].server === server && use[0].sentMs > subscription.begin.answeredMs) counts.set(use, (counts.get(use) ?? 0) + 1);
      }
    }
    for (const [[operation, { kind, token, seen }], count] of counts) {
      if (kind === 'publish' && typeof seen === 'number' && seen < count) fail('messages', `${token} has reached ${count} subscriptions: ${describe(operation)}`);
    }
  }

  /** The client could have taken the value from its cache at the witness, which therefore has to come before the key's next write. */
  #checkEntry({ read, key, version, witness: named, lastAsked }: CacheEntry, ends: ReadonlyMap<string, readonly string[]>, order: Order): void {
    const witness = typeof named === 'string' ? this.#writers.get(named)?.[0] : named;
    const [writer] = this.#writers.get(ends.get(key)![version] ?? '') ?? [];
    if (lastAsked !== undefined && writer !== undefined && writer.answeredMs < lastAsked.sentMs) {
      fail('messages', `${describe(lastAsked)} overtakes the invalidation of ${key} by ${describe(writer)}`);
    }
    if (witness === undefined || writer === undefined || read.server === undefined || witness.server !== read.server || writer.server !== read.server) return;
    if (!order.isTrusted(read) || !order.isTrusted(witness)) return;
    this.counts['cached values']++;
    // A client knows of the writes in its own pipeline.
    if (writer.connection === witness.connection && writer.sentMs === witness.sentMs) return;
    order.add(witness, writer, `changes ${key}, which ${read.connection} has read by ${read.name} and was not told to forget by then`);
  }

  /** A monitor is shown each write once, and those of each connection in their order and without a gap. */
  #checkMonitor({ name, server, fromMs, toMs, tokens, scriptTokens }: MonitorLog): void {
    const numbers = new Map(this.#writers.keys().map((token, number) => [token, number]));
    const [shown, lasts] = [new Set<string>(), new Map<string, string>()];
    for (const [at, token] of [...tokens, ...scriptTokens].entries()) {
      const [operation] = this.#writers.get(token) ?? [];
      if (operation?.server !== server) continue;
      this.counts['commands shown to monitors']++;
      if (shown.has(token)) fail('messages', `${name} is shown ${token} twice: ${describe(operation)}`);
      shown.add(token);
      if (at >= tokens.length) continue;
      const last = lasts.get(operation.connection);
      if (last !== undefined && numbers.get(last)! > numbers.get(token)! && operation.mayOvertake !== true) fail('messages', `${name} is shown ${token} behind ${last}: ${describe(operation)}`);
      lasts.set(operation.connection, token);
    }
    for (const [token, [operation]] of this.#writers) {
      if (operation.server !== server || operation.outcome !== 'done' || operation.sentMs <= fromMs || shown.has(token)) continue;
      const [later] = this.#writers.get(lasts.get(operation.connection) ?? '') ?? [];
      if (operation.answeredMs < Math.max(toMs, later?.sentMs ?? 0)) fail('messages', `${name} is not shown ${token}: ${describe(operation)}`);
    }
  }
}
