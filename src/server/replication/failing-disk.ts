/** Tells when a primary should give its role to a replica, because its disk fails or hangs. */
import type { Host } from '../host.ts';

type Surroundings = Pick<Host, 'clock' | 'disk' | 'door' | 'logControl'>;

/** A shorter failure is sat out. */
const failingMsMin = 1000;
/** The pause after an attempt. */
const retryMs = 10_000;

/** Whether the append-only files or the snapshot cannot be written, so that clients of a primary get MISCONF or wait. */
export function cannotWrite({ disk, door, logControl }: Omit<Surroundings, 'clock'>): boolean {
  return disk.isStalled || logControl.refusal !== 0 || door.refusals.ofWrites.startsWith('MISCONF');
}

export class FailingDisk {
  readonly #host: Surroundings;
  /** The uptime at which the role is to be handed over; undefined while the disk works. */
  #dueMs: number | undefined;
  #isHandingOver = false;

  constructor(host: Surroundings) {
    this.#host = host;
  }

  /** Called regularly. Calls `handOver` if `hasFailed` has held for long enough. That resolves with whether it has made an attempt. */
  async look(hasFailed: boolean, handOver: () => Promise<boolean>): Promise<void> {
    const { clock } = this.#host;
    if (this.#isHandingOver) return;
    this.#dueMs = hasFailed ? this.#dueMs ?? clock.uptimeMs() + failingMsMin : undefined;
    if (this.#dueMs === undefined || clock.uptimeMs() < this.#dueMs) return;
    this.#isHandingOver = true;
    try {
      this.#dueMs = clock.uptimeMs() + (await handOver() ? retryMs : failingMsMin);
    } finally {
      this.#isHandingOver = false;
    }
  }
}
