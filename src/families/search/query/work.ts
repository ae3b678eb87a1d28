/** The share of the search thread that one query may take: it gives way to other queries, ends at its timeout, and holds bounded memory. */
import type { Clock } from '../../../base/clock.ts';
import { giveWay } from '../node.ts';
import type { Profile, TimeLimit } from '../query-tree.ts';
import { SearchError, timeoutReached } from '../search-error.ts';
import { heldBytesMax, nodeHeldBytesMax, smallHeldBytes } from './limits.ts';
import { perNode } from './parked.ts';

const stepMs = 1;
const sortedAtOnce = 512;
const noLimit: TimeLimit = { timeoutMs: 0, countsWaits: false, isLenient: false };

/** Each node has a clock of its own. */
const memoryOf = perNode<object, { heldBytes: number }>(() => ({ heldBytes: 0 }));

export class Work {
  /** Ends the query at its next pause. */
  signal: AbortSignal | undefined;
  /** A cursor loses no rows to its timeout: a read only ends early. */
  hasCursor = false;
  /** Whether the time of a lenient query, or of a cursor's read, is over. It then takes no more hits. */
  isOver = false;
  /** What the sources of hits have told. */
  readonly warnings = new Set<string>();
  /** Whether the reply has a place for them. */
  canWarn = true;
  readonly profiles: Profile[] = [];
  readonly time: TimeLimit;
  /** Is the query's own once it has ended. */
  #memory: { heldBytes: number };
  readonly #clock: Pick<Clock, 'uptimeMs'>;
  #stepEndMs = 0;
  #timeoutMs = 0;
  #beganMs = 0;
  #stepCount = 0;
  #heldBytes = 0;

  constructor(clock: Pick<Clock, 'uptimeMs'>, time: TimeLimit = noLimit, signal?: AbortSignal) {
    this.time = time;
    this.signal = signal;
    this.#clock = clock;
    this.#memory = memoryOf(clock);
    this.restart(time.timeoutMs);
  }

  /** Sets a new timeout, 0 for none. It runs from the first step on, and counts only steps unless it `countsWaits`. */
  restart(timeoutMs: number): void {
    this.#timeoutMs = timeoutMs;
    this.isOver = false;
    this.#stepEndMs = this.#stepCount = 0;
  }

  /** Whether the caller has to await `pause` before it goes on. */
  get isDue(): boolean {
    const nowMs = this.#clock.uptimeMs();
    if (this.#stepEndMs !== 0) return nowMs >= this.#stepEndMs;
    this.#stepEndMs = nowMs + stepMs;
    this.#beganMs = nowMs;
    return false;
  }

  /** A seed for sampling, which differs from query to query. */
  get seed(): number {
    return Math.floor(this.#clock.uptimeMs() * 1000) >>> 0;
  }

  async pause(): Promise<void> {
    await giveWay();
    this.signal?.throwIfAborted();
    const nowMs = this.#clock.uptimeMs();
    if (this.#timeoutMs > 0 && (this.time.countsWaits ? nowMs - this.#beganMs : ++this.#stepCount * stepMs) > this.#timeoutMs) {
      if (!this.time.isLenient && !this.hasCursor) throw new SearchError(timeoutReached);
      this.isOver = true;
    }
    this.#stepEndMs = nowMs + stepMs;
  }

  /** Counts memory against the limits. A query that holds any has to call `end`. */
  hold(bytes: number): void {
    this.release(-bytes);
    if (this.#heldBytes > heldBytesMax) throw new SearchError(`Query needs more than ${heldBytesMax / 2 ** 20} MB of memory: ask for fewer results or fields, or use a cursor`);
    if (this.#heldBytes > smallHeldBytes && this.#memory.heldBytes > nodeHeldBytesMax) {
      throw new SearchError(`TRYAGAIN Queries and cursors hold more than ${nodeHeldBytesMax / 2 ** 20} MB of memory`);
    }
  }

  release(bytes: number): void {
    this.#heldBytes -= bytes;
    this.#memory.heldBytes -= bytes;
  }

  end(): void {
    this.release(this.#heldBytes);
    this.#memory = { heldBytes: 0 };
  }

  /** Sorts stably, and gives way in between. */
  async sort<Item>(items: readonly Item[], compare: (a: Item, b: Item) => number): Promise<Item[]> {
    if (this.isDue) await this.pause();
    if (items.length <= sortedAtOnce) return items.toSorted(compare);
    const middle = items.length >> 1;
    const [left, right] = [await this.sort(items.slice(0, middle), compare), await this.sort(items.slice(middle), compare)];
    const sorted: Item[] = [];
    for (let l = 0, r = 0; sorted.length < items.length;) {
      sorted.push(r === right.length || (l < left.length && compare(left[l]!, right[r]!) <= 0) ? left[l++]! : right[r++]!);
      if (sorted.length % sortedAtOnce === 0 && this.isDue) await this.pause();
    }
    return sorted;
  }
}

/** Estimates what a value takes on the heap. */
export function bytesOf(value: unknown): number {
  if (typeof value === 'string') return 24 + value.length;
  return Array.isArray(value) ? value.reduce((sum: number, each) => sum + bytesOf(each), 48) : 16;
}
