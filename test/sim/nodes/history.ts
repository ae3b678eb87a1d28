/**
 * Checks what clients have seen. Every write carries a token of its own, and most keys only grow, so the last read of a key tells the order of
 * all its writes. Each reply then says that some operation came before another, and so do real time and the order within a connection. The
 * history is strictly serializable unless these make a cycle, as in Elle (Kingsbury and Alvaro 2020).
 *
 * A register that may be evicted may be found empty. It still never has an older value, and none comes back.
 *
 * Where the configuration allows a loss, the replies of that time are ignored, except for writes that WAIT or WAITAOF have confirmed.
 */
import { fail, type Invariant } from '../violation.ts';
import { Precedence } from './precedence.ts';

/** One access to a key. */
export interface Step {
  /**
   * `append` and `read` are for strings and lists that only grow, `add` and `count` for counters, `swap`, `set` and `get` for registers.
   * `push` adds to a queue, and `pop` moves its first element to the end of the list `<key>:done`.
   * `give` adds a job to a list, and `take` pops one from the first of several lists that has any (jobs.ts).
   * `publish` sends a message to the channel that is its key, and `notify` writes a key of its own to cause keyspace events.
   */
  readonly kind: 'append' | 'read' | 'add' | 'count' | 'swap' | 'set' | 'get' | 'push' | 'pop' | 'give' | 'take' | 'publish' | 'notify';
  readonly key: string;
  /** What it writes. */
  readonly token?: string;
  /** Whether its key, a register, may be evicted. */
  readonly mayVanish?: boolean;
  /** What it has seen: the tokens of a key, their number after an append, a count, or one token. */
  seen?: readonly string[] | number | string | null;
}

export interface Operation {
  readonly name: string;
  readonly steps: readonly Step[];
  /** The name of its connection. */
  connection: string;
  sentMs: number;
  /** Infinity without a reply. */
  answeredMs: number;
  outcome: 'done' | 'refused' | 'unknown';
  /** The keys that it has watched, if EXEC has said that one of them has changed. */
  abortedBy?: readonly string[] | undefined;
  /** The kind of loss that it is confirmed to survive. */
  survives?: Loss['kind'];
  /** Whether it can only have failed because the connection ended before it was executed. */
  mustPrecede?: boolean;
  /** Whether it reads from a replica. It need not see the latest writes, nor those that its connection has seen, but none that it sees may be lost. */
  mayBeStale?: boolean;
  /** Whether it may take effect before an earlier operation of its pipeline, or after a later one, as a forwarded one may while slots change hands. */
  mayOvertake?: boolean;
  /** The node that executes it, or the group, which counts as one. Undefined where that is not known. */
  server?: string | undefined;
}

/** The order of operations, to which other checks add what they know. */
export interface Order {
  /** Whether it is answered, and no loss is allowed that concerns it. */
  isTrusted(operation: Operation): boolean;
  add(first: Operation | undefined, second: Operation | undefined, why: string): void;
}

/** What others than the clients have seen. */
export interface Views {
  /** The orders in which replicas have got tokens. */
  readonly streams?: readonly (readonly string[])[];
  /** Adds what holds for every observer. */
  readonly constrain?: (order: Order) => void;
  /** Adds what subscribers and their kind know. Where no client has ordered two writes, they may see another order than replicas do. */
  readonly observe?: (order: Order) => void;
}

/** A time whose writes may be lost. `unsaved` is about writes that a bad disk did not take: they were not answered, but may have been read. */
export interface Loss {
  readonly kind: 'power' | 'failover' | 'crash' | 'unsaved';
  readonly fromMs: number;
  toMs: number;
}

/** An operation's access to a key, and how many writes the key has had after it. */
interface Access {
  readonly operation: Operation;
  readonly version: number;
  readonly writes: boolean;
}

type Use = readonly [operation: Operation, step: Step];

/** `ends` are the tokens that each growing key has in the end. Returns the number of operations whose replies were checked. */
export function checkHistory(
  operations: readonly Operation[], losses: readonly Loss[], ends: ReadonlyMap<string, readonly string[]>, { streams = [], constrain, observe }: Views = {},
): number {
  const trusted = new Set(operations.filter((operation) => operation.outcome === 'done' && !losses.some((loss) => concerns(loss, operation))));
  const history = new History(trusted);
  const uses = operations.flatMap((operation) => operation.steps.map((step): Use => [operation, step]));
  for (const [key, ofKey] of Map.groupBy(uses, ([, step]) => step.key)) {
    const { kind } = ofKey[0]![1];
    if (kind === 'append' || kind === 'read') history.addGrowing(key, ofKey, ends.get(key)!);
    else if (kind === 'push' || kind === 'pop') history.addQueue(key, ofKey, ends.get(`${key}:done`)!, ends.get(key)!);
    else if (kind === 'add' || kind === 'count') history.addCounter(key, ofKey);
    else if (kind === 'swap' || kind === 'set' || kind === 'get') history.addRegister(key, ofKey);
  }
  const effective = operations.filter(({ outcome }) => outcome !== 'refused');
  history.addTime(effective);
  constrain?.(history);
  checkWhole(effective, history.kept, losses);
  history.graph.tentatively(() => {
    if (streams.length > 0) history.addStreams(uses, streams);
    history.findCycle('serial order');
  });
  observe?.(history);
  history.findCycle('messages');
  return trusted.size;
}

export function describe({ name, steps, sentMs, answeredMs, outcome, connection }: Operation): string {
  const texts = steps.map(({ kind, key, token, seen }) => `${kind} ${key}${token === undefined ? '' : ` ${token}`}${seen === undefined ? '' : ` -> ${seenText(seen)}`}`);
  return `${name} [${texts.join('; ')}] on ${connection}, ${sentMs.toFixed(2)} to ${answeredMs.toFixed(2)}, ${outcome}`;
}

function seenText(seen: Step['seen']): string {
  return Array.isArray(seen) ? `${seen.length} up to ${seen.at(-1) ?? 'none'}` : String(seen);
}

/** Whether it changes no key. */
export function onlyReads({ steps }: Operation): boolean {
  return steps.every(({ kind }) => kind === 'read' || kind === 'count' || kind === 'get' || kind === 'publish');
}

/** Whether it touches no key of the history. */
export function hasOnlyMessages({ steps }: Operation): boolean {
  return steps.every(({ kind }) => kind === 'publish');
}

function isEvicted({ mayVanish, seen }: Step): boolean {
  return mayVanish === true && seen === null;
}

function concerns({ kind, fromMs, toMs }: Loss, operation: Operation): boolean {
  return operation.answeredMs >= fromMs && operation.sentMs <= toMs && kind !== operation.survives && (kind !== 'unsaved' || onlyReads(operation));
}

/** No crash leaves a part of a transaction, or a later write of a connection without an earlier one. */
function checkWhole(operations: readonly Operation[], kept: ReadonlySet<Step>, losses: readonly Loss[]): void {
  const missing = new Map<string, Operation>();
  for (const operation of operations) {
    const writes = operation.steps.filter(({ kind }) => kind === 'append' || kind === 'push');
    const keptCount = writes.filter((step) => kept.has(step)).length;
    if (keptCount > 0 && keptCount < writes.length) fail('atomic', `only a part is there of ${describe(operation)}`);
    const earlier = missing.get(operation.connection);
    if (keptCount > 0 && earlier !== undefined) fail('atomic', `${describe(operation)} is there without ${describe(earlier)}`);
    const mayBeLost = losses.some((loss) => concerns(loss, operation));
    if (keptCount < writes.length && operation.mustPrecede === true && !mayBeLost) missing.set(operation.connection, operation);
  }
}

/** An operation, or the moment at which one was answered. */
type Vertex = Operation | number;

class History implements Order {
  /** The appends and pushes that are there in the end. */
  readonly kept = new Set<Step>();
  readonly graph = new Precedence<Vertex>();
  readonly #trusted: ReadonlySet<Operation>;

  constructor(trusted: ReadonlySet<Operation>) {
    this.#trusted = trusted;
  }

  isTrusted(operation: Operation): boolean {
    return this.#trusted.has(operation);
  }

  add(first: Operation | undefined, second: Operation | undefined, why: string): void {
    this.#add(first, second, why);
  }

  addGrowing(key: string, uses: readonly Use[], end: readonly string[]): void {
    const accesses = this.#writesIn(key, uses, end);
    for (const [operation, { kind, token, seen }] of this.#trustedOf(uses)) {
      if (kind === 'append' && end[(seen as number) - 1] !== token) fail('acknowledged', `${key} has ${token} at ${end.indexOf(token!) + 1}: ${describe(operation)}`);
      if (kind !== 'read') continue;
      const tokens = seen as readonly string[];
      const wrong = tokens.findIndex((each, i) => each !== end[i]);
      if (wrong >= 0) fail('acknowledged', `${key} has ${end[wrong]} at ${wrong + 1}, where ${tokens[wrong]} was read: ${describe(operation)}`);
      accesses.push({ operation, version: tokens.length, writes: false });
    }
    this.#order(key, accesses);
  }

  addQueue(key: string, uses: readonly Use[], done: readonly string[], left: readonly string[]): void {
    const pushes = this.#writesIn(key, uses, [...done, ...left]);
    const pops = this.#trustedOf(uses).filter(([, { kind, seen }]) => kind === 'pop' && seen !== null).map(([operation, { seen }]) => {
      const at = done.indexOf(seen as string);
      if (at < 0) fail('acknowledged', `${key}:done lacks what was popped by ${describe(operation)}`);
      this.#add(pushes[at]!.operation, operation, `pops from ${key}`);
      return { operation, version: at + 1, writes: true };
    });
    this.#order(key, pushes);
    this.#order(`${key}:done`, pops);
  }

  addCounter(key: string, uses: readonly Use[]): void {
    const adds = uses.filter(([{ outcome }, { kind }]) => kind === 'add' && outcome !== 'refused');
    const accesses = this.#trustedOf(uses).map(([operation, { kind, seen }]) => ({ operation, version: seen as number, writes: kind === 'add' }));
    const tooHigh = accesses.find(({ version }) => version > adds.length);
    if (tooHigh !== undefined) fail('serial order', `${key} was raised only ${adds.length} times: ${describe(tooHigh.operation)}`);
    this.#order(key, accesses);
  }

  addRegister(key: string, uses: readonly Use[]): void {
    const writers = new Map(uses.map(([operation, { token }]) => [token, operation]));
    const trusted = this.#trustedOf(uses);
    // To find that a key was evicted ends its value as a write does. A replica may just not have it yet.
    const writes = trusted
      .filter(([{ mayBeStale }, step]) => step.token !== undefined || (isEvicted(step) && !mayBeStale))
      .toSorted(([one], [other]) => one.answeredMs - other.answeredMs);
    const replacers = new Map<unknown, Operation>();
    for (const [operation, step] of writes) {
      const { kind, seen } = step;
      if (kind !== 'swap' || isEvicted(step)) continue;
      if (replacers.has(seen)) fail('acknowledged', `both replace ${seen}:\n  ${describe(replacers.get(seen)!)}\n  ${describe(operation)}`);
      replacers.set(seen, operation);
    }
    for (const [operation, step] of trusted) {
      const { kind, seen } = step;
      if (kind === 'set' || isEvicted(step)) continue;
      const writer = seen === null ? undefined : writers.get(seen as string);
      if (seen !== null && (writer?.outcome ?? 'refused') === 'refused') fail('serial order', `nobody has written what was read by ${describe(operation)}`);
      this.#add(writer, operation, `reads ${key}`);
      this.#add(operation, replacers.get(seen), `replaces ${seen} in ${key}`);
      if (writer !== undefined && !this.#trusted.has(writer)) continue;
      this.#add(operation, writes.find(([{ sentMs }]) => sentMs > (writer?.answeredMs ?? -1))?.[0], `writes ${key} after ${seen}`);
    }
  }

  addTime(operations: readonly Operation[]): void {
    const bySending = operations.toSorted((one, other) => one.sentMs - other.sentMs);
    for (const own of Map.groupBy(bySending.filter(({ mayBeStale, mayOvertake }) => mayBeStale !== true && mayOvertake !== true), ({ connection }) => connection).values()) {
      for (let i = 1; i < own.length; i++) this.#add(own[i - 1], own[i], 'follows on its connection');
    }
    const byAnswer = [...this.#trusted].toSorted((one, other) => one.answeredMs - other.answeredMs);
    for (const [moment, operation] of byAnswer.entries()) {
      this.#add(operation, moment, '');
      this.#add(moment, moment + 1, '');
    }
    let passed = 0;
    for (const operation of bySending) {
      while (passed < byAnswer.length && byAnswer[passed]!.answeredMs < operation.sentMs) passed++;
      if (passed > 0 && operation.mayBeStale !== true) this.#add(passed - 1, operation, 'is sent after that answer');
    }
  }

  addStreams(uses: readonly Use[], streams: readonly (readonly string[])[]): void {
    const writers = new Map(this.#trustedOf(uses).map(([operation, { token }]) => [token, operation]));
    for (const tokens of streams) {
      const order = tokens.flatMap((token) => writers.get(token) ?? []);
      for (let i = 1; i < order.length; i++) this.#add(order[i - 1], order[i], 'follows in the stream for replicas');
    }
  }

  findCycle(invariant: Invariant): void {
    const lines = this.graph.findCycle().flatMap(([vertex, why]) => (typeof vertex === 'number' ? [] : [`  ${describe(vertex)}: ${why}`]));
    if (lines.length > 0) fail(invariant, `each of these comes after the one above it, and the first after the last:\n${lines.join('\n')}`);
  }

  #trustedOf(uses: readonly Use[]): Use[] {
    return uses.filter(([operation]) => this.#trusted.has(operation));
  }

  /** Returns the writes of the tokens that a key has in the end, in order. */
  #writesIn(key: string, uses: readonly Use[], end: readonly string[]): Access[] {
    const unseen = new Map(uses.filter(([, { token }]) => token !== undefined).map((use) => [use[1].token, use]));
    const writes = end.map((token, i) => {
      const [operation, step] = unseen.get(token) ?? fail('serial order', `${key} has ${token} more often than it was written`);
      if (operation.outcome === 'refused') fail('replies', `${key} has the write of ${describe(operation)}`);
      unseen.delete(token);
      this.kept.add(step);
      return { operation, version: i + 1, writes: true };
    });
    for (const [operation] of this.#trustedOf([...unseen.values()])) fail('acknowledged', `${key} lacks the write of ${describe(operation)}`);
    return writes;
  }

  #order(key: string, accesses: readonly Access[]): void {
    let last: Access | undefined;
    let readers: Access[] = [];
    for (const access of accesses.toSorted((one, other) => one.version - other.version || Number(other.writes) - Number(one.writes))) {
      const { operation, version, writes } = access;
      if (writes && last?.version === version) fail('acknowledged', `both are write ${version} of ${key}:\n  ${describe(last.operation)}\n  ${describe(operation)}`);
      this.#add(last?.operation, operation, `sees that write to ${key}`);
      if (readers[0]?.version !== version) for (const reader of readers) this.#add(reader.operation, operation, `has a later version of ${key}`);
      if (writes) [last, readers] = [access, []];
      else if (readers[0]?.version === version) readers.push(access);
      else readers = [access];
    }
  }

  #add(first: Vertex | undefined, second: Vertex | undefined, why: string): void {
    if (first === undefined || second === undefined || first === second) return;
    this.graph.add(first, second, why);
  }
}
