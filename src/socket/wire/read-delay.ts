/**
 * Tells how long the bytes that the wire is handing out have waited for this thread: since the turn's read, and before that in the kernel.
 *
 * A turn gets only some of the readable sockets: 128 from epoll, and a few dozen from the io_uring of newer kernels. So most requests of a
 * saturated door wait in the kernel's queue of events. That wait is measured with a marker, an event of our own that goes through the same queue.
 */

/** Fewer reads, or a shorter wait, are no backlog. */
const [readCountMin, backlogMsMin] = [16, 0.25];
/** The least time between two markers while there is no backlog. */
const pauseMs = 1;

export class ReadDelay {
  /** When the kernel last returned with events. */
  readAtMs = 0;
  /** The reads since the marker was sent, or else those of this turn. */
  readCount = 0;
  readonly #sendMarker: () => void;
  #isMarkerQueued = false;
  /** The markers that have yet to come through for `awaitMarker`. */
  #awaitedCount = 0;
  #sentAtMs = -Infinity;
  /** The waits of the last two markers. Only the shorter counts, since a single stall says nothing about the requests that come after it. */
  #lastMs = 0;
  #formerMs = 0;

  constructor(sendMarker: () => void) {
    this.#sendMarker = sendMarker;
  }

  /** What comes out ahead of a marker was there before it. Under a lasting backlog it has waited as long as the last markers. */
  get arrivalMs(): number {
    return Math.min(this.#isMarkerQueued ? this.#sentAtMs : Infinity, this.readAtMs - Math.min(this.#lastMs, this.#formerMs));
  }

  get isMarkerAwaited(): boolean {
    return this.#awaitedCount > 0;
  }

  /** Has a marker sent behind all that is in the kernel's queue now. One that is there already does not count. */
  awaitMarker(): void {
    this.#awaitedCount = this.#isMarkerQueued ? 2 : 1;
  }

  /** Markers follow each other until one finds no backlog, so the thread never sleeps with an old figure. */
  endTurn(clock: { now(): number }): void {
    if (this.#isMarkerQueued) return;
    const mayHaveBacklog = this.#lastMs > 0 || (this.readCount >= readCountMin && this.readAtMs - this.#sentAtMs >= pauseMs);
    this.#isMarkerQueued = mayHaveBacklog || this.isMarkerAwaited;
    this.readCount = 0;
    if (!this.#isMarkerQueued) return;
    this.#sentAtMs = clock.now();
    this.#sendMarker();
  }

  takeMarker(): void {
    if (!this.#isMarkerQueued) return;
    const waitedMs = this.readAtMs - this.#sentAtMs;
    this.#isMarkerQueued = false;
    if (this.isMarkerAwaited) this.#awaitedCount--;
    this.#formerMs = this.#lastMs;
    this.#lastMs = this.readCount >= readCountMin && waitedMs >= backlogMsMin ? waitedMs : 0;
  }
}
