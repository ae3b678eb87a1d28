/** Tells how far the loading of data is: INFO asks, and it is logged every few seconds. */
import { statSync } from 'node:fs';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { formatBytesHuman } from '../../base/memory-size.ts';
import { errnoOf } from '../../persistence/errno-of.ts';

const logPeriodMs = 5000;

interface Load {
  readonly startMs: number;
  readonly totalBytes: number;
  readonly loadedBytes: number;
}

export class LoadWatch {
  /** The load that is under way. */
  current: Load | undefined;
  readonly #logger: Logger;
  readonly #clock: Clock;
  readonly #prepare: (bytes: number) => Promise<void>;

  /** `prepare` starts the workers for a load. */
  constructor(logger: Logger, clock: Clock, prepare: (bytes: number) => Promise<void>) {
    this.#prepare = prepare;
    this.#logger = logger;
    this.#clock = clock;
  }

  /** Watches `load`, which reads the files at `paths`; `readBytes` tells how much of them it has read. A file may still grow. */
  async during<T>(paths: readonly string[], readBytes: () => number, load: () => Promise<T>): Promise<T> {
    let knownBytes = 0;
    const current = {
      startMs: this.#clock.now(),
      get totalBytes() {
        errnoOf(() => { knownBytes = paths.reduce((sum, path) => sum + statSync(path).size, 0); });
        return knownBytes;
      },
      get loadedBytes() { return Math.min(readBytes(), knownBytes); },
    };
    this.current = current;
    const timer = setInterval(() => {
      const { totalBytes, loadedBytes } = current;
      if (totalBytes > 0) this.#logger.notice(`Loading: ${Math.floor((loadedBytes / totalBytes) * 100)}% of ${formatBytesHuman(totalBytes)}`);
    }, logPeriodMs);
    try {
      await this.#prepare(current.totalBytes);
      return await load();
    } finally {
      clearInterval(timer);
      this.current = undefined;
    }
  }
}
