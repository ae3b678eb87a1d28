/**
 * One client that writes to keys of its own, in pipelines, and knows what was acknowledged: SET, INCR and DEL of
 * single keys, MSET, transactions and DEL of groups over many slots under one token, and INCR of a counter that all share.
 */
import type { Random } from '../../src/base/random.ts';
import { RespClient } from '../support/resp-client.ts';
import { CLOSED, encodeCommand } from '../support/resp-client.ts';
import { decodeReply, ReplyError } from '../support/resp-reply.ts';
import type { Reply } from '../support/resp-reply.ts';
import { Expectation } from './expectation.ts';
import type { SharedCounter } from './shared-counter.ts';
import { WriteOrder } from './write-order.ts';

/** A command on its way, the reply that acknowledges it, and what that acknowledges. */
interface Flight {
  /** Commands that go before it, in whose answers there is nothing to acknowledge: MULTI and what is queued. */
  readonly preceding?: readonly (readonly string[])[];
  readonly words: readonly string[];
  readonly reply: Reply | undefined;
  readonly acknowledge: () => void;
}

const KEY_COUNT = 12;
const COUNTER_COUNT = 3;
const GROUP_COUNT = 4;
const GROUP_SIZE = 6;
const PIPELINE_MAX = 16;
const waiting = ['WAIT', '1', '2000'];
/** What a server answers to writes once it is a replica, or its disk is full. */
const refusals = /^(READONLY|MISCONF|MOVED|CLUSTERDOWN|UNBLOCKED|EXECABORT)/;

export class Writer {
  readonly order = new WriteOrder();
  readonly #random: Random;
  readonly #shared: SharedCounter;
  readonly #keys: readonly Expectation[];
  readonly #counters: readonly Expectation[];
  readonly #groups: readonly Expectation[];
  /** The command whose reply comes next; undefined while none is waited for. */
  awaited: { readonly words: readonly string[]; readonly fromMs: number } | undefined;
  #token = 0;
  #acknowledgedCount = 0;

  /** With `isInCluster` the keys of a group are in one slot. */
  constructor(index: number, random: Random, shared: SharedCounter, isInCluster = false) {
    this.#random = random;
    this.#shared = shared;
    const named = (kind: string, count: number): string[] => Array.from({ length: count }, (_, i) => `w${index}:${kind}${i}`);
    this.#keys = named('key', KEY_COUNT).map((key) => new Expectation([key]));
    this.#counters = named('counter', COUNTER_COUNT).map((key) => new Expectation([key]));
    this.#groups = named('group', GROUP_COUNT).map((group) => new Expectation(Array.from({ length: GROUP_SIZE }, (_, i) => (isInCluster ? `{${group}}:${i}` : `${group}:${i}`))));
  }

  get acknowledgedCount(): number {
    return this.#acknowledgedCount;
  }

  /** Everything this writer has written to. */
  get expectations(): readonly Expectation[] {
    return [...this.#keys, ...this.#counters, ...this.#groups];
  }

  /**
   * Writes until the server closes the connection, or takes no more writes; throws when another reply is not the
   * acknowledgement. With `waits` each pipeline ends with WAIT, and with `untilReplicated` only what that confirms is acknowledged.
   */
  async write(client: RespClient, options: { readonly waits?: boolean; readonly untilReplicated?: boolean } = {}): Promise<void> {
    await this.#write(client, options).finally(() => { this.awaited = undefined; });
  }

  async #write(client: RespClient, { waits = false, untilReplicated = false }: { readonly waits?: boolean; readonly untilReplicated?: boolean }): Promise<void> {
    const answered: Flight[] = [];
    for (;;) {
      const flights = Array.from({ length: 1 + this.#random.below(PIPELINE_MAX) }, () => this.#next());
      const commands = flights.flatMap(({ preceding = [], words }) => [...preceding, words]);
      client.write(Buffer.concat([...commands, ...(waits ? [waiting] : [])].map((words) => encodeCommand(words))));
      for (const flight of flights) {
        this.awaited = { words: flight.words, fromMs: performance.now() };
        for (let left = flight.preceding?.length ?? 0; left > 0; left--) if (await client.readReply() === CLOSED) return;
        const bytes = await client.readReply();
        if (bytes === CLOSED) return;
        const reply = decodeReply(bytes);
        if (reply instanceof ReplyError && refusals.test(reply.text)) return;
        if (flight.reply !== undefined && reply !== flight.reply) {
          throw new Error(`${flight.words.join(' ')} was answered with ${JSON.stringify(reply)}, not ${flight.reply}`);
        }
        answered.push(flight);
        if (!untilReplicated) this.#acknowledge(answered);
      }
      if (!waits) continue;
      const bytes = await client.readReply();
      if (bytes === CLOSED) return;
      if (Number(decodeReply(bytes)) >= 1) this.#acknowledge(answered);
    }
  }

  #acknowledge(answered: Flight[]): void {
    for (const flight of answered.splice(0)) {
      flight.acknowledge();
      this.#acknowledgedCount++;
    }
  }

  #next(): Flight {
    const kind = this.#random.below(10);
    if (kind < 3) return this.#set();
    if (kind < 4) return this.#delete(this.#pick(this.#keys));
    if (kind < 6) return this.#increment();
    if (kind < 7) return this.#incrementShared();
    if (kind < 8) return this.#setGroup();
    if (kind < 9) return this.#setGroupOneByOne();
    return this.#delete(this.#pick(this.#groups));
  }

  #set(): Flight {
    const key = this.#pick(this.#keys);
    const token = this.#nextToken();
    return this.#flight(key, ['SET', ...key.keys, token], token, 'OK');
  }

  #delete(target: Expectation): Flight {
    return this.#flight(target, ['DEL', ...target.keys], null, target.latest === null ? 0 : target.keys.length);
  }

  #increment(): Flight {
    const counter = this.#pick(this.#counters);
    const value = Number(counter.latest ?? 0) + 1;
    return this.#flight(counter, ['INCR', ...counter.keys], String(value), value);
  }

  #incrementShared(): Flight {
    this.#shared.sent();
    return { words: ['INCR', this.#shared.key], reply: undefined, acknowledge: () => this.#shared.acknowledged() };
  }

  #setGroup(): Flight {
    const group = this.#pick(this.#groups);
    const token = this.#nextToken();
    return this.#flight(group, ['MSET', ...group.keys.flatMap((key) => [key, token])], token, 'OK');
  }

  /** Sets a group's keys in a transaction, now and then with commands in between that concern no key. */
  #setGroupOneByOne(): Flight {
    const group = this.#pick(this.#groups);
    const token = this.#nextToken();
    const between = [[], [['PING']], [['SELECT', '0']]][this.#random.below(3)]!;
    this.order.sent(group, token);
    const preceding = [['MULTI'], ...group.keys.flatMap((key) => [['SET', key, token], ...between])];
    return { preceding, words: ['EXEC'], reply: undefined, acknowledge: () => this.order.acknowledged() };
  }

  #flight(target: Expectation, words: readonly string[], state: string | null, reply: Reply): Flight {
    this.order.sent(target, state);
    return { words, reply, acknowledge: () => this.order.acknowledged() };
  }

  #pick(from: readonly Expectation[]): Expectation {
    return from[this.#random.below(from.length)]!;
  }

  #nextToken(): string {
    return `t${++this.#token}${'x'.repeat(this.#random.below(60))}`;
  }
}
