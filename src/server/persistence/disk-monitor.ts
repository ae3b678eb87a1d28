/**
 * Notices a disk that hangs. A thread that waits in a system call reports nothing, so the main thread watches for how long the logs have not moved
 * although something is to be written or synced. Time is counted in samples, so a process that was stopped does not blame its disk.
 *
 * Writes are not refused meanwhile: they wait, as in Redis, and a disk that is only slow still takes them.
 */
import type { Logger } from '../../base/logger.ts';
import type { ConfigValues } from '../../config/options.ts';
import type { EffectLog } from '../../effects/effect-log.ts';
import type { LogControl } from '../../effects/log-control.ts';
import { samplePeriodMs } from '../threads/thread-rule.ts';

export interface MonitorParts {
  readonly values: Pick<ConfigValues, 'disk-timeout'>;
  readonly logs: readonly Pick<EffectLog, 'written' | 'consumed' | 'durable'>[];
  readonly logControl: LogControl;
  readonly logger: Pick<Logger, 'notice' | 'warning'>;
}

/** A disk counts as slow from a wait of this share of the timeout on, and for so many timeouts after it. */
export const [slowShare, slowTimeouts] = [0.25, 6];
/** A wait of writes is remembered up to this length, and fades within so many times its length. */
const [rememberedMsMax, fadingFactor] = [30_000, 4];

export class DiskMonitor {
  /** Whether a write or a sync has been waiting for `disk-timeout`. */
  isStalled = false;
  /** For how long replies have been waiting for the append-only files, and the longest such wait of late. */
  writeWaitMs = 0;
  recentWriteWaitMs = 0;
  readonly #parts: MonitorParts;
  readonly #writes: readonly Wait[];
  readonly #syncs: readonly Wait[];
  readonly #tracked = new Set<Wait>();
  readonly #onHolding = new Set<() => void>();
  #slowMsLeft = 0;
  #isWaiting = false;

  constructor(parts: MonitorParts) {
    this.#parts = parts;
    this.#writes = parts.logs.map(() => new Wait());
    this.#syncs = parts.logs.map(() => new Wait());
  }

  /** Whether the disk is stalled and clients wait for it. They do not while only a sync in the background hangs. */
  get holdsReplies(): boolean {
    return this.isStalled && this.writeWaitMs > 0;
  }

  /** Whether the disk has been too slow of late for this node to replace one whose disk is stalled. */
  get isSlow(): boolean {
    return this.#slowMsLeft > 0;
  }

  /** Whether nothing waited for the disk at the last sample, and no earlier wait is remembered. */
  get isIdle(): boolean {
    return !this.#isWaiting && this.recentWriteWaitMs === 0 && !this.isSlow;
  }

  /** Has the timeout count for other work on the same disk too. */
  track(work: Promise<void>): Promise<void> {
    const wait = new Wait();
    this.#tracked.add(wait);
    return work.finally(() => this.#tracked.delete(wait));
  }

  /** Waits for work that needs the shards, but not while the disk holds their replies. */
  async unlessHeld(work: Promise<void>): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#onHolding.add(resolve);
    await Promise.race([work, promise]).finally(() => this.#onHolding.delete(resolve));
  }

  /** Has to be called each `samplePeriodMs`, unless it `isIdle`. */
  sample(): void {
    const { values, logs, logControl: { error, policy, keeper } } = this.#parts;
    const timeoutMs = values['disk-timeout'] || Infinity;
    this.writeWaitMs = Math.max(...logs.map((log, shard) => {
      const saved = policy === 'always' ? log.durable : log.consumed;
      return this.#writes[shard]!.sample(error === 0 && saved !== log.written, saved);
    }));
    this.recentWriteWaitMs = Math.min(rememberedMsMax, Math.max(this.writeWaitMs, this.recentWriteWaitMs - samplePeriodMs / fadingFactor));
    const syncMs = Math.max(...logs.map(({ durable, written }, shard) => this.#syncs[shard]!.sample(keeper.isSyncing && durable !== written, durable)));
    const waitMs = Math.max(this.writeWaitMs, syncMs, ...Array.from(this.#tracked, (wait) => wait.sample(true, 0)));
    this.#slowMsLeft = waitMs >= slowShare * timeoutMs ? slowTimeouts * timeoutMs : Math.max(0, this.#slowMsLeft - samplePeriodMs);
    this.#isWaiting = [...this.#writes, ...this.#syncs, ...this.#tracked].some((wait) => wait.isUnderWay);
    this.#setStalled(waitMs >= timeoutMs);
    if (this.holdsReplies) for (const resolve of this.#onHolding) resolve();
  }

  #setStalled(isStalled: boolean): void {
    const { values, logger } = this.#parts;
    if (isStalled === this.isStalled) return;
    this.isStalled = isStalled;
    if (isStalled) logger.warning(`The disk has not finished a write or a sync within ${values['disk-timeout']} ms (disk-timeout)`);
    else logger.notice('The disk answers again');
  }
}

class Wait {
  #position: number | undefined;
  #ms = 0;

  get isUnderWay(): boolean {
    return this.#position !== undefined;
  }

  /** Returns for how long something has been waiting at the same position. */
  sample(isWaiting: boolean, position: number): number {
    this.#ms = isWaiting && position === this.#position ? this.#ms + samplePeriodMs : 0;
    this.#position = isWaiting ? position : undefined;
    return this.#ms;
  }
}
