/** Tells when a primary should give its role to a replica, because its disk fails or hangs, or it is stuck. */
import type { Host } from '../host.ts';

type Surroundings = Pick<Host, 'clock' | 'disk' | 'door' | 'logControl' | 'stuckShards'>;

/** A shorter failure is sat out. */
const failingMsMin = 1000;
/** The pause after an attempt. */
const retryMs = 10_000;

/** Whether the files cannot be written or shards are stuck, so that clients of a primary get MISCONF or wait. */
export function cannotWrite({ disk, door, logControl, stuckShards }: Omit<Surroundings, 'clock'>): boolean {
  return stuckShards.areAny || disk.isStalled || logControl.refusal !== 0 || door.refusals.ofWrites.startsWith('MISCONF');
}

/** Whether commands in flight get no answer, so that nothing may wait for the shards. */
export function holdsReplies({ disk, stuckShards }: Pick<Surroundings, 'disk' | 'stuckShards'>): boolean {
  return disk.holdsReplies || stuckShards.areAny;
}

/** Says for the log what is wrong with a node that `cannotWrite`. */
export function troubleOf({ stuckShards }: Pick<Surroundings, 'stuckShards'>): string {
  return stuckShards.areAny ? 'is stuck' : 'cannot write to its disk';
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
