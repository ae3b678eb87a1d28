/**
 * Notices that writes to the logs' files are slow, as on a network file system. The log thread then writes all files at
 * once and in the background, so that no executing thread waits for the disk (file-keeper.ts).
 */
import type { Clock } from '../base/clock.ts';
import type { LogControl } from './log-control.ts';

/** A write into the page cache takes microseconds, and copies more than so many bytes in a millisecond. */
const [slowMs, bytesPerMs] = [0.5, 256 * 1024];
/** Fewer slow writes in a row may be those of a thread that was preempted. */
const slowCountMin = 4;
/** Behind a quick write so many are not timed. */
const untimedCount = 7;

export class WriteTimer {
  readonly #control: LogControl;
  readonly #clock: Pick<Clock, 'uptimeMs'>;
  #beganMs = 0;
  #slowCount = 0;
  #untimedLeft = 0;

  constructor(control: LogControl, clock: Pick<Clock, 'uptimeMs'>) {
    this.#control = control;
    this.#clock = clock;
  }

  begin(): void {
    if (this.#untimedLeft === 0) this.#beganMs = this.#clock.uptimeMs();
  }

  /** Returns whether the writes of this thread are slow. */
  end(byteCount: number): boolean {
    if (byteCount === 0) return false;
    if (this.#untimedLeft > 0) {
      this.#untimedLeft--;
      return false;
    }
    const isSlow = this.#clock.uptimeMs() - this.#beganMs > slowMs + byteCount / bytesPerMs;
    this.#slowCount = isSlow ? this.#slowCount + 1 : 0;
    if (!isSlow) this.#untimedLeft = untimedCount;
    if (this.#slowCount < slowCountMin) return false;
    this.#slowCount = 0;
    this.#control.setWritesSlow(true);
    return true;
  }
}

/** Whether a write in the background shows that the disk is quick again. */
export function isQuickWrite(ms: number): boolean {
  return ms < slowMs;
}
