/** Results that wait for their next read, each under a number. One that is not read in time is closed. */
import { callAt, type Clock } from '../../../base/clock.ts';

export class Parked<Item extends { close(): void }> {
  readonly #clock: Clock;
  readonly #entries = new Map<number, { readonly item: Item; readonly cancelExpiry: () => void }>();
  readonly #onChange: ((id: number, item?: Item) => void) | undefined;
  #lastId: number;

  /** `onChange` is told of each item that is put, and without the item when that is gone. */
  constructor(clock: Clock, onChange?: (id: number, item?: Item) => void) {
    this.#onChange = onChange;
    this.#clock = clock;
    // A number from before a restart must not name another result.
    this.#lastId = Math.floor(clock.now()) * 1000;
  }

  get items(): Item[] {
    return [...this.#entries.values()].map(({ item }) => item);
  }

  /** Returns the item's number, which is a new one unless it is given. */
  put(item: Item, idleMs: number, id = ++this.#lastId): number {
    this.#entries.set(id, { item, cancelExpiry: callAt(this.#clock, this.#clock.now() + idleMs, () => this.take(id)?.close()) });
    this.#onChange?.(id, item);
    return id;
  }

  peek(id: number): Item | undefined {
    return this.#entries.get(id)?.item;
  }

  /** Removes an item, so that it has one reader at a time. */
  take(id: number): Item | undefined {
    const entry = this.#entries.get(id);
    this.#entries.delete(id);
    entry?.cancelExpiry();
    this.#onChange?.(id);
    return entry?.item;
  }
}

/** Returns a function that gives each node a state of its own, which is made at the first use. */
export function perNode<Node extends object, State>(make: (node: Node) => State): (node: Node) => State {
  const states = new WeakMap<Node, State>();
  return (node) => states.get(node) ?? states.set(node, make(node)).get(node)!;
}
