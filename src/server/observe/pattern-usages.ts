/** Keeps the figures of `metrics-key-patterns`. Scrapes have them measured, as often as a small share of the time allows. */
import { setTimeout as delay } from 'node:timers/promises';
import { byteText } from '../../base/text-file.ts';
import type { PatternUsage } from '../../observe/prefixes/report.ts';
import type { Host } from '../host.ts';

type Surroundings = Pick<Host, 'clock' | 'config' | 'door' | 'keySurveys' | 'logger'>;

/** The rest after a walk is so many times as long as the walk. It has a limit, since a walk may have waited for a slow command. */
const [restFactor, restMsMax] = [50, 600_000];
/** A scrape waits so long for new figures, and then takes the last ones. */
const patienceMs = 200;

export class PatternUsages {
  readonly #host: Surroundings;
  #latest: readonly PatternUsage[] = [];
  #dueMs = 0;

  constructor(host: Surroundings) {
    this.#host = host;
  }

  async look(): Promise<readonly PatternUsage[]> {
    const { clock, config, door } = this.#host;
    const patterns = config.values['metrics-key-patterns'].map(byteText);
    if (patterns.length > 0 && !door.loading && clock.uptimeMs() >= this.#dueMs) {
      await Promise.race([this.#measure(patterns), delay(patienceMs, undefined, { ref: false })]);
    }
    return this.#latest.filter(({ pattern }) => patterns.includes(pattern));
  }

  async #measure(patterns: readonly string[]): Promise<void> {
    const { clock, keySurveys, logger } = this.#host;
    const fromMs = clock.uptimeMs();
    this.#dueMs = Infinity;
    try {
      this.#latest = await keySurveys.measure(patterns);
    } catch (error) {
      this.#latest = [];
      logger.verbose('The keys of metrics-key-patterns could not be measured', { error });
    }
    this.#dueMs = clock.uptimeMs() + Math.min(restMsMax, restFactor * (clock.uptimeMs() - fromMs));
  }
}
