/**
 * Has a timer take a busy stream, so that writers need not wake the main thread. A turn of that thread costs as much as
 * some hundred commands, and one of each replica too. A lone write still leaves at once.
 *
 * Under synchronous replication clients wait for the stream, which is then never put off.
 */
import type { Host } from '../host.ts';

/** The period while writes follow each other closely. */
const densePeriodMs = 1;
/** The period while the stream grows by so many bytes in it. */
const [fastPeriodMs, fastBytes] = [4, 32 * 1024];

export interface PolledStream {
  /** Takes in what shards have written, and calls `noteTaken`. */
  pump(): void;
  /** Whether somebody waits for a part that is still to come. */
  readonly isAwaited: boolean;
}

export class StreamPoll {
  readonly #host: Pick<Host, 'pool' | 'logControl' | 'door' | 'clock'>;
  readonly #stream: PolledStream;
  /** The period of the timer, or 0 if none is set; and the bytes that have come since it was set. */
  #periodMs = 0;
  #periodBytes = 0;
  #takenAtMs = -Infinity;
  /** When the stream had last grown by `fastBytes`, and the bytes that have come since. */
  #sampledAtMs = -Infinity;
  #sampleBytes = 0;
  #isFast = false;

  constructor(host: Pick<Host, 'pool' | 'logControl' | 'door' | 'clock'>, stream: PolledStream) {
    this.#host = host;
    this.#stream = stream;
  }

  noteTaken(bytes: number): void {
    const { clock, pool } = this.#host;
    if (bytes === 0 || pool.control.rounds.isOn) return;
    const nowMs = clock.uptimeMs();
    this.#periodBytes += bytes;
    this.#sampleBytes += bytes;
    if (this.#sampleBytes >= fastBytes) {
      this.#isFast = nowMs - this.#sampledAtMs <= fastPeriodMs;
      this.#sampledAtMs = nowMs;
      this.#sampleBytes = 0;
    }
    if (this.#periodMs === 0) this.#beginPeriod(nowMs - this.#takenAtMs < densePeriodMs / 2);
    this.#takenAtMs = nowMs;
  }

  /** Has writers wake this thread for the rest of the period. */
  hurry(): void {
    if (this.#periodMs === 0) return;
    this.#host.logControl.setStreamPolled(false);
    this.#host.door.planTurn();
  }

  #beginPeriod(isDense: boolean): void {
    const { pool, logControl } = this.#host;
    // If this thread serves the clients too, it is awake for each of their writes anyway.
    this.#periodMs = this.#isFast ? fastPeriodMs : isDense && pool.control.doorCount > 1 ? densePeriodMs : 0;
    this.#periodBytes = 0;
    logControl.setStreamPolled(this.#periodMs > 0 && !this.#stream.isAwaited);
    if (this.#periodMs > 0) setTimeout(this.#endPeriod, this.#periodMs);
  }

  /** The turn sends what was taken. After the last period it also takes what has come without a wake-up. */
  readonly #endPeriod = (): void => {
    this.#stream.pump();
    if (this.#periodMs === fastPeriodMs) this.#isFast = this.#periodBytes >= fastBytes;
    this.#beginPeriod(this.#periodBytes > 0);
    this.#host.door.planTurn();
  };
}
