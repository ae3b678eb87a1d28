/**
 * Tells whether all that has been observed fits one serial order. Each observation says that some operation comes before another, and there is
 * such an order unless these make a cycle.
 */
import { type Operation, parseAll } from './operations.ts';

/** A change of a key: an operation has set it or pushed to it, or has popped from it. */
export interface Change {
  readonly key: string;
  /** The operation's name, where the observer is told the value. */
  readonly name: string | undefined;
  readonly isPop: boolean;
}

/** Returns the changes in a log, or in the stream for replicas. */
export function changesIn(text: string): Change[] {
  return (parseAll(text).items as string[][]).flatMap(([command, ...args]): Change[] => {
    if (command === 'LPOP') return [{ key: args[0]!, name: undefined, isPop: true }];
    if (command !== 'SET' && command !== 'RPUSH' && command !== 'MSET') return [];
    return Array.from({ length: command === 'MSET' ? args.length / 2 : 1 }, (_, i) => ({ key: args[i * 2]!, name: args[i * 2 + 1]!, isPop: false }));
  });
}

export class History {
  /** By name, what comes behind an operation or a moment, and why. */
  readonly #behind = new Map<string, Map<string, string>>();
  readonly #operations: readonly Operation[];
  /** By key, the names of those who have written it, in order. */
  readonly #writers: Map<string, string[]>;

  /** `changes` tell the order of each key's writes. */
  constructor(operations: readonly Operation[], changes: readonly Change[]) {
    this.#operations = operations;
    const byKey = Map.groupBy(changes.filter(({ isPop }) => !isPop), ({ key }) => key);
    this.#writers = new Map(Array.from(byKey, ([key, each]) => [key, each.map(({ name }) => name!)]));
    for (const [client, own] of Map.groupBy(operations, (operation) => operation.client)) this.#chain(own.map(({ name }) => name), `client ${client}`);
    for (const [key, writers] of this.#writers) this.#chain(writers, `writes to ${key}`);
    for (const operation of operations) this.#addReplies(operation);
    this.#addTime();
  }

  /** Adds the order in which somebody has been told of changes. The nth pop from a list takes the nth element. */
  observe(changes: readonly Change[], observer: string): this {
    const counts = new Map<string, number>();
    this.#chain(changes.map(({ key, name, isPop }) => {
      const count = counts.get(`${isPop} ${key}`) ?? 0;
      counts.set(`${isPop} ${key}`, count + 1);
      const writer = this.#writers.get(key)![count]!;
      return isPop ? this.#operations.find(({ pops, values }) => pops && values[0] === key && values[1] === writer)!.name : name ?? writer;
    }), observer);
    return this;
  }

  /** Returns the steps of a cycle in words; none if there is a serial order. */
  findCycle(): string[] {
    const done = new Set<string>();
    const trail: string[] = [];
    const visit = (name: string): string[] | undefined => {
      if (done.has(name)) return undefined;
      if (trail.includes(name)) return [...trail.slice(trail.indexOf(name)), name];
      trail.push(name);
      for (const next of this.#behind.get(name)?.keys() ?? []) {
        const cycle = visit(next);
        if (cycle !== undefined) return cycle;
      }
      done.add(trail.pop()!);
      return undefined;
    };
    const cycle = this.#operations.values().map(({ name }) => visit(name)).find((found) => found !== undefined) ?? [];
    return cycle.slice(1).map((next, i) => `${cycle[i]} before ${next}: ${this.#behind.get(cycle[i]!)!.get(next)}`);
  }

  #addReplies({ name, reads, pops, values }: Operation): void {
    if (pops) this.#add(values[1]!, name, 'popped');
    for (const [i, key] of reads.entries()) {
      const writers = this.#writers.get(key) ?? [];
      const seen = values[i] === null ? -1 : writers.indexOf(values[i]!);
      if (values[i] !== null && (seen < 0 || values[i] === name)) throw new Error(`${name} cannot have read ${values[i]} from ${key}`);
      this.#chain([writers[seen], name, writers[seen + 1]].filter((each) => each !== undefined), `${name} has read ${key}`);
    }
  }

  /** What was answered comes before all that was sent later. */
  #addTime(): void {
    for (let at = 0; at < this.#operations.length * 2; at++) this.#add(`time ${at}`, `time ${at + 1}`, 'time');
    for (const { name, sentAt, answeredAt } of this.#operations) this.#chain([`time ${sentAt}`, name, `time ${answeredAt}`], 'time');
  }

  #chain(names: readonly string[], why: string): void {
    for (let i = 1; i < names.length; i++) this.#add(names[i - 1]!, names[i]!, why);
  }

  #add(first: string, second: string, why: string): void {
    if (first !== second) this.#behind.set(first, (this.#behind.get(first) ?? new Map<string, string>()).set(second, why));
  }
}
