/**
 * Lets a primary's writes gather while replicas owe answers, so that many share one round. A round costs each member as
 * much as some dozen writes: wake-ups, a write for each AOF, a checkpoint and an acknowledgement.
 *
 * Doors do not wake the main thread meanwhile. An answer does, or a timer if the replicas are far away.
 * A few writers have two rounds in flight, so that none waits for another's round trip. Many share one.
 */
import { busyRoundBytes, roundsInFlightMax } from '../../base/capacities.ts';
import type { Host } from '../host.ts';

/** This much is added to a write's wait at most. */
const gatherMsMax = 10;

type Surroundings = Pick<Host, 'clock' | 'door' | 'logControl'>;

export interface ClosedRounds {
  /** The number of rounds that wait for replicas, and the uptime at which the newest was closed. */
  readonly count: number;
  readonly newestAtMs: number;
  /** The bytes of the stream between the last two rounds. */
  readonly newestBytes: number;
}

export class GroupCommit {
  /** While this is set no round is closed, and a turn is sure to follow within `gatherMsMax`. */
  isGathering = false;
  readonly #host: Surroundings;
  readonly #rounds: ClosedRounds;
  #hasTimer = false;

  constructor(host: Surroundings, rounds: ClosedRounds) {
    this.#host = host;
    this.#rounds = rounds;
  }

  /** Comes before a turn takes the stream, which then has all that doors have written without a wake-up. */
  endIfDue(): void {
    if (this.isGathering && this.#leftMs() <= 0) this.#set(false);
  }

  /** Comes behind a primary's turn. */
  beginIfBusy(): void {
    const leftMs = this.#leftMs();
    // The turn itself may have released a round, and cannot plan the next.
    if (leftMs <= 0 && this.isGathering) setImmediate(() => this.#host.door.planTurn());
    if (leftMs <= 0) return;
    this.#set(true);
    if (!this.#hasTimer) setTimeout(this.#onTimer, Math.ceil(leftMs)).unref();
    this.#hasTimer = true;
  }

  readonly #onTimer = (): void => {
    this.#hasTimer = false;
    if (this.isGathering) this.#host.door.planTurn();
  };

  #leftMs(): number {
    const { count, newestAtMs, newestBytes } = this.#rounds;
    const countMax = newestBytes >= busyRoundBytes ? 1 : roundsInFlightMax;
    return count < countMax ? 0 : newestAtMs + gatherMsMax - this.#host.clock.uptimeMs();
  }

  #set(isGathering: boolean): void {
    this.#host.logControl.setStreamPolled((this.isGathering = isGathering));
  }
}
