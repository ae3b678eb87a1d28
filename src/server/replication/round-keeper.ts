/** Closes and releases the rounds in which replies leave (channel/rounds.ts). Each closed round waits for an offset in the stream. */
import { assert } from '../../base/assert.ts';
import type { Rounds } from '../../channel/rounds.ts';
import type { Host } from '../host.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'clock' | 'pool' | 'door' | 'order'>;

/** Calls back, at once or later, with an offset behind all that has been executed. */
export type FindEnd = (found: (offset: number) => void) => void;

interface ClosedRound {
  readonly round: number;
  readonly changeCounts: readonly number[];
  /** An uptime at which all of its commands had been executed. */
  readonly atMs: number;
  offset: number;
}

export class RoundKeeper {
  /** The number of times that replies were voided. */
  voidCount = 0;
  /** The bytes of the stream between the last two rounds whose offsets are known. */
  newestBytes = 0;
  #newestOffset = 0;
  readonly #host: Surroundings;
  readonly #rounds: Rounds;
  readonly #closed: ClosedRound[] = [];
  /** Commands of the main thread that wait for a round. */
  readonly #waiting: { readonly round: number; readonly resolve: () => void }[] = [];
  #voiding: Promise<void> = Promise.resolve();

  constructor(host: Surroundings) {
    this.#host = host;
    this.#rounds = host.pool.control.rounds;
  }

  /** The offset that the oldest closed round waits for; undefined if there is none. */
  get awaitedOffset(): number | undefined {
    return this.#closed[0]?.offset;
  }

  /** The number of closed rounds whose end is in the stream. The others wait for a door, and not for an answer. */
  get count(): number {
    return this.#closed.findLastIndex(hasEnd) + 1;
  }

  get newestAtMs(): number {
    return this.#closed.at(-1)?.atMs ?? -Infinity;
  }

  /** Resolves when the voiding so far is complete. */
  get settled(): Promise<void> {
    return this.#voiding;
  }

  /** Closes the open round if a door waits for it. */
  close(findEnd: FindEnd): void {
    const round = this.#rounds.close();
    if (round === 0) return;
    const changeCounts = this.#rounds.hasLease ? this.#rounds.changeCounts() : [];
    const closed = { round, changeCounts, atMs: this.#host.clock.uptimeMs(), offset: Infinity };
    this.#closed.push(closed);
    findEnd((offset) => {
      this.newestBytes = offset - this.#newestOffset;
      this.#newestOffset = closed.offset = offset;
    });
  }

  /**
   * Releases the rounds that need the stream up to `commitOffset` at most, and were closed before `leaseUntilMs`.
   * Nobody else had been elected when their commands were executed, so the lease may have ended since.
   */
  release(commitOffset: number, leaseUntilMs = Infinity): void {
    const closed = this.#closed;
    let last;
    while (closed.length > 0 && closed[0]!.offset <= commitOffset && closed[0]!.offset !== Infinity) {
      if (closed[0]!.atMs >= leaseUntilMs) break;
      last = closed.shift();
    }
    if (last === undefined) return;
    this.#rounds.commit(last.changeCounts);
    this.#publish(last.round);
  }

  /** Resolves when all that has been executed so far is committed or void. */
  passed(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#waiting.push({ round: this.#rounds.stamp(), resolve });
    this.#host.door.planTurn();
    return promise;
  }

  /**
   * Has every client closed that waits for the reply to a command taken up so far, since nobody knows whether it will last. Doors have to refuse
   * further commands of that kind by now. Shards may still be at those taken up, so all replies are void until an order behind them is answered.
   */
  voidAll(): void {
    this.#rounds.setLease(0);
    this.#rounds.voidBefore(Infinity);
    const last = this.#closed.splice(0).at(-1);
    if (last !== undefined) this.#publish(last.round);
    this.#voiding = this.#endVoiding(++this.voidCount);
  }

  async #endVoiding(count: number): Promise<void> {
    await this.#host.order(() => ({ order: 'hello' }));
    if (count !== this.voidCount) return;
    const { links } = this.#host.door;
    links.enqueue();
    this.#rounds.voidBefore(links.control.sequence.skipPlace(links.door));
  }

  #publish(round: number): void {
    const { door, pool: { control } } = this.#host;
    assert(!this.#rounds.isReleased(round), 'rounds are released once and in order');
    this.#rounds.release(round);
    const { batches, marks, replies } = door.links;
    if (batches.queued.length + marks.all.length + replies.messages.length > 0) door.planTurn();
    control.wakeGatedDoors();
    while (this.#waiting.length > 0 && this.#rounds.isReleased(this.#waiting[0]!.round)) this.#waiting.shift()!.resolve();
  }
}

function hasEnd({ offset }: ClosedRound): boolean {
  return offset !== Infinity;
}
