/** Tells when a primary should give its role to a replica, because its disk or its files fail, or it is stuck. */
import type { Host } from '../host.ts';

type Surroundings = Pick<Host, 'clock' | 'disk' | 'door' | 'logControl' | 'persistence' | 'stuckShards'>;

/** A shorter failure is sat out. */
const failingMsMin = 1000;
/** The pause after an attempt. */
const retryMs = 10_000;

/** Whether the writes of a primary's clients would get MISCONF, wait, or go to files that are gone. */
export function cannotWrite(host: Omit<Surroundings, 'clock'>): boolean {
  const { disk, door, logControl, persistence, stuckShards } = host;
  if (persistence.directory.loss !== '') return true;
  return stuckShards.areAny || disk.isStalled || logControl.refusal !== 0 || door.refusals.ofWrites.startsWith('MISCONF');
}

/** Whether commands in flight get no answer, so that nothing may wait for the shards. */
export function holdsReplies({ disk, stuckShards }: Pick<Surroundings, 'disk' | 'stuckShards'>): boolean {
  return disk.holdsReplies || stuckShards.areAny;
}

/** Says for the log what is wrong with a node that `cannotWrite`. */
export function troubleOf({ persistence, stuckShards }: Pick<Surroundings, 'persistence' | 'stuckShards'>): string {
  if (stuckShards.areAny) return 'is stuck';
  return persistence.directory.loss === '' ? 'cannot write to its disk' : 'has lost its files';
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
