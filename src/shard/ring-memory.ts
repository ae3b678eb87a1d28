/**
 * The memory of a shard's rings: its lanes, its effect log and its log for replicas. A ring takes as many pages as were ever in flight at once,
 * which after a large value or a stalled disk is all of them. So whoever writes a ring gives them back now and then. Doors do that for
 * their requests (server/client-memory.ts).
 */
import { residentBytesOf, ringShrinkSeconds } from '../base/system-memory.ts';
import type { EffectLog } from '../effects/effect-log.ts';
import type { Lane } from './shard-queue.ts';
import type { StreamOutput } from './stream-output.ts';

export class RingMemory {
  readonly #lanes: readonly Lane[];
  readonly #effects: EffectLog;
  readonly #stream: Pick<StreamOutput, 'log'>;
  #secondsSinceShrink = 0;

  constructor(lanes: readonly Lane[], effects: EffectLog, stream: Pick<StreamOutput, 'log'>) {
    this.#lanes = lanes;
    this.#effects = effects;
    this.#stream = stream;
  }

  everySecond(): void {
    this.#secondsSinceShrink++;
  }

  /** The caller holds the shard's lock, and is between two parts. */
  shrinkIfDue(): void {
    if (this.#secondsSinceShrink < ringShrinkSeconds) return;
    this.#secondsSinceShrink = 0;
    for (const { replies } of this.#lanes) replies.shrink();
    for (const log of this.#logs()) log.shrink();
  }

  residentBytes(): number {
    return residentBytesOf([...this.#lanes.flatMap(({ requests, replies }) => [requests.buffer, replies.buffer]), ...this.#logs().map(({ handle }) => handle.ring)]);
  }

  #logs(): EffectLog[] {
    const { log } = this.#stream;
    return log === undefined ? [this.#effects] : [this.#effects, log];
  }
}
