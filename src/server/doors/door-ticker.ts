/**
 * The timer of a door's thread. It rests while the node is idle (server/pulse.ts), and is the one to tell the main
 * thread when that is over, since the door's clients do not wake that thread.
 */
import type { Control } from '../../channel/control.ts';
import { Figure } from '../../channel/door-figures.ts';

const tickMs = 100;
const secondMs = 1000;

export interface TickerParts {
  readonly control: Control;
  readonly door: number;
  readonly wire: { yieldsEachTurn: boolean } | undefined;
  readonly hasClients: () => boolean;
  readonly tick: (isSecond: boolean) => void;
}

export class DoorTicker {
  readonly #parts: TickerParts;
  readonly #figures: Float64Array;
  #timer: NodeJS.Timeout | undefined;
  #watch: NodeJS.Immediate | undefined;
  #periodMs = 0;
  #sinceSecondMs = 0;
  #traffic = 0;

  constructor(parts: TickerParts) {
    this.#parts = parts;
    this.#figures = parts.control.figures.ofDoors[parts.door]!;
    this.#setPeriod(tickMs);
  }

  /** Ends a rest. */
  wake(): void {
    this.#setPeriod(tickMs);
  }

  stop(): void {
    clearInterval(this.#timer);
    clearImmediate(this.#watch);
    this.#periodMs = tickMs;
  }

  readonly #tick = (): void => {
    const { control, hasClients, tick } = this.#parts;
    const isSecond = (this.#sinceSecondMs += this.#periodMs) >= secondMs;
    if (isSecond) this.#sinceSecondMs = 0;
    tick(isSecond);
    const { restMs } = control.locks.owners;
    if (this.#tellTraffic() || restMs === 0) this.wake();
    else this.#setPeriod(hasClients() ? secondMs : restMs);
  };

  /** Runs whenever something has woken the event loop during a rest. */
  readonly #look = (): void => {
    if (this.#tellTraffic()) this.wake();
    else this.#watch = setImmediate(this.#look).unref();
  };

  /** Returns whether the door has had traffic since the last call, at which a dozing main thread then looks. */
  #tellTraffic(): boolean {
    const { control } = this.#parts;
    const traffic = this.#figures[Figure.receivedBytes]! + this.#figures[Figure.writtenBytes]!;
    if (traffic === this.#traffic) return false;
    this.#traffic = traffic;
    if (control.locks.owners.restMs > 0) control.wakeDoor();
    return true;
  }

  #setPeriod(periodMs: number): void {
    if (periodMs === this.#periodMs) return;
    this.stop();
    this.#periodMs = periodMs;
    this.#timer = setInterval(this.#tick, periodMs);
    if (this.#parts.wire !== undefined) this.#parts.wire.yieldsEachTurn = periodMs > tickMs;
    if (periodMs > tickMs) this.#watch = setImmediate(this.#look).unref();
  }
}
