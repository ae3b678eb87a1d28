/** Keeps work within a rate, and batches of keys within a size. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Rate } from './requests.ts';

/** So much may be done ahead of the rate, or made up for after a pause. */
const slackMs = 50;
const [batchKeysMax, batchBytesMax] = [1000, 2 ** 22];

export class Pace {
  readonly #rate: Rate;
  readonly #isLimited: boolean;
  /** The time by which what has been done so far is within the rate. */
  #dueMs = 0;
  #batchKeys = 4;

  constructor(rate: Rate) {
    this.#rate = rate;
    this.#isLimited = Math.min(rate.keysPerSecond, rate.bytesPerSecond) < Infinity;
  }

  get isAhead(): boolean {
    return this.#isLimited && this.#dueMs > performance.now() + slackMs;
  }

  count(keys: number, bytes: number): void {
    if (!this.#isLimited) return;
    this.#dueMs = Math.max(this.#dueMs, performance.now() - slackMs) + 1000 * Math.max(keys / this.#rate.keysPerSecond, bytes / this.#rate.bytesPerSecond);
  }

  async rest(): Promise<void> {
    if (this.isAhead) await sleep(this.#dueMs - performance.now());
  }

  /** Cuts keys into batches. Their values stand in a server's output buffer together, so a batch is only large after `noteBatch` has seen small values. */
  *batchesOf(keys: readonly string[]): Generator<string[]> {
    for (let at = 0; at < keys.length;) {
      const batch = keys.slice(at, at + this.#batchKeys);
      at += batch.length;
      yield batch;
    }
  }

  noteBatch(keys: number, bytes: number): void {
    const { keysPerSecond, bytesPerSecond } = this.#rate;
    const fitting = Math.min(keysPerSecond / 10, Math.min(batchBytesMax, bytesPerSecond / 10) * keys / Math.max(1, bytes));
    this.#batchKeys = Math.max(1, Math.floor(Math.min(batchKeysMax, this.#batchKeys * 4, fitting)));
  }
}
