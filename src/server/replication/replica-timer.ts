/** Times how long each in-sync replica takes to confirm what replies wait for. One offset of each is timed at a time, so no stall is missed. */
import type { Durations } from '../../channel/durations.ts';
import type { Host } from '../host.ts';
import type { Replica } from './replica.ts';

type Surroundings = Pick<Host, 'clock' | 'config' | 'observer'>;

interface Timing {
  readonly durations: Durations;
  /** The offset that the replica has yet to confirm, or -1; and the uptime from which on it has been awaited. */
  offset: number;
  sinceMs: number;
}

export class ReplicaTimer {
  readonly #host: Surroundings;
  readonly #timings = new WeakMap<Replica, Timing>();

  constructor(host: Surroundings) {
    this.#host = host;
  }

  /** Notes that replies wait until the replica has the stream up to `offset`. */
  noteAwaited(replica: Replica, offset: number): void {
    const { clock, config: { values }, observer } = this.#host;
    if (replica.acknowledged >= offset || !values['latency-tracking']) return;
    let timing = this.#timings.get(replica);
    if (timing === undefined) {
      const durations = observer.requests.ofReplica(values['cluster-enabled'] ? replica.name : replica.syncName);
      this.#timings.set(replica, timing = { durations, offset: -1, sinceMs: 0 });
    }
    if (timing.offset >= 0) return;
    timing.offset = offset;
    timing.sinceMs = clock.uptimeMs();
  }

  noteAcknowledged(replica: Replica): void {
    const timing = this.#timings.get(replica);
    if (timing === undefined || timing.offset < 0 || replica.acknowledged < timing.offset) return;
    const ms = this.#host.clock.uptimeMs() - timing.sinceMs;
    timing.durations.add(ms * 1000, 1, ms >= (this.#host.config.values['latency-target'] || Infinity));
    timing.offset = -1;
  }
}
