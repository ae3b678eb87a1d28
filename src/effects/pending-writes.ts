/** The logs in which a door has published effects under their shards' locks. It writes them to the AOF afterwards. */
import type { Clock } from '../base/clock.ts';
import type { Control } from '../channel/control.ts';
import type { EffectLog } from './effect-log.ts';

export class PendingWrites {
  readonly #control: Control;
  readonly #clock: Pick<Clock, 'uptimeMs'>;
  readonly #logs: EffectLog[] = [];

  constructor(control: Control, clock: Pick<Clock, 'uptimeMs'>) {
    this.#control = control;
    this.#clock = clock;
  }

  get isEmpty(): boolean {
    return this.#logs.length === 0;
  }

  add(log: EffectLog): void {
    if (!this.#logs.includes(log)) this.#logs.push(log);
  }

  /** Writes the logs, and wakes the doors whose replies may wait for them. Returns the microseconds that it took. */
  flush(): number {
    const fromMs = this.#clock.uptimeMs();
    while (this.#logs.length > 0) this.#logs.pop()!.save();
    this.#control.wakeGatedDoors();
    return ((this.#clock.uptimeMs() - fromMs) * 1000) | 0;
  }
}
