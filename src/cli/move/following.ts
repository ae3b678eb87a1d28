/** Copies round after round of changes, and says what has been verified: that clients can switch, and at the end what the target has. */
import { setTimeout as sleep } from 'node:timers/promises';
import { formatCount } from '../amounts.ts';
import type { CopyRun, RunParts } from './copy-run.ts';
import { durationText } from './progress.ts';
import { Upstream } from './upstream.ts';

interface Parts extends Pick<RunParts, 'request' | 'source' | 'progress'> {
  /** Called when the user is told that clients can switch. */
  readonly onInSync: () => void;
}

/** The least time between two rounds of changes. */
export const roundMs = 100;
/** The target has caught up once a round takes less than this, and the source rests once no round has found a change for as long. */
const settledMs = 1000;
const restMsMax = 30_000;
const statusMs = 5000;

export class Following {
  readonly #run: CopyRun;
  readonly #parts: Parts;
  readonly #upstream: Upstream;
  /** The target has all that the source had at this time. */
  #copiedMs = performance.now();
  #changedMs = performance.now();
  #changeCount = 0;
  /** How long the source has to rest before keys are compared. It is longer after a long comparison, so that not every pause starts one. */
  #restMs = settledMs;
  #told: 'nothing' | 'near' | 'quiet' | 'cut off' = 'nothing';

  constructor(run: CopyRun, parts: Parts) {
    this.#run = run;
    this.#parts = parts;
    this.#upstream = new Upstream(parts.source);
  }

  /** Follows until `isToEnd`, or until the source has rested for --until-quiet. Resolves with the last words. Throws CommandError or StartOver. */
  async follow(isToEnd: () => boolean): Promise<string> {
    const { request, source, progress } = this.#parts;
    const isOver = (): boolean => isToEnd() || this.#quietMs >= request.quietMs;
    const timer = setInterval(() => this.#showLag(), statusMs);
    if (this.#upstream.isReplica) progress.note(`${source.name} is a replica, so a switch waits for a ping of its primary, which may take 10 s`);
    try {
      for (let isLast = false; !isLast;) {
        while (!isOver()) await this.#tell(await this.#round());
        const isInterrupted = isToEnd();
        await this.#copyRest();
        isLast = isInterrupted || this.#quietMs >= request.quietMs;
      }
    } finally {
      clearInterval(timer);
    }
    return this.#quietMs >= settledMs ? `The target has all of ${source.name}, which has not changed for ${durationText(this.#quietMs)}.`
      : `The target has all that ${source.name} had just now. It was still changing: what is written there from now on is not copied.`;
  }

  get #quietMs(): number {
    return this.#copiedMs - this.#changedMs;
  }

  /** Resolves with whether the source has changed. */
  async #round(): Promise<boolean> {
    await sleep(Math.max(0, this.#copiedMs + roundMs - performance.now()));
    const startMs = performance.now();
    await this.#upstream.look();
    const count = await this.#run.catchUp();
    this.#copiedMs = startMs;
    this.#changeCount += count;
    if (count > 0) this.#changedMs = performance.now();
    return count > 0;
  }

  async #copyRest(): Promise<void> {
    await this.#upstream.expectCurrent(this.#parts.request.patienceMs);
    // A server with several threads may tell of a write after it has answered that.
    await this.#round();
    await this.#round();
    await this.#verify();
  }

  /** Resolves with whether the source has rested meanwhile. */
  async #verify(): Promise<boolean> {
    const startMs = performance.now();
    const hasRested = await this.#run.verify();
    this.#restMs = Math.min(restMsMax, Math.max(settledMs, 2 * (performance.now() - startMs)));
    if (!hasRested) this.#changedMs = performance.now();
    return hasRested;
  }

  async #tell(hasChanged: boolean): Promise<void> {
    const { name } = this.#parts.source;
    const { trouble } = this.#upstream;
    if (trouble !== undefined) {
      this.#say('cut off', `${trouble}. Clients must not switch.`);
    } else if (hasChanged) {
      const isNear = performance.now() - this.#copiedMs < settledMs;
      if (!isNear && this.#told === 'quiet') this.#told = 'nothing';
      if (isNear) this.#say('near', `Caught up, and ${name} is still changing. To switch, stop the clients that write to it.`);
    } else if (this.#told !== 'quiet' && this.#quietMs >= this.#restMs && this.#upstream.isCurrentAt(this.#changedMs) && await this.#verify()) {
      this.#parts.onInSync();
      this.#say('quiet', `In sync, and ${name} is not changing: clients can switch. End this with Ctrl-C first.`);
    }
  }

  #say(state: 'near' | 'quiet' | 'cut off', line: string): void {
    if (state !== this.#told) this.#parts.progress.say(line);
    this.#told = state;
  }

  #showLag(): void {
    const [lagMs, rate] = [performance.now() - this.#copiedMs, formatCount(this.#changeCount * 1000 / statusMs)];
    this.#changeCount = 0;
    if (this.#told === 'quiet' && lagMs <= statusMs) return;
    this.#parts.progress.say(`  Lag ${durationText(lagMs)}, ${rate} changes a second, ${this.#run.backlog} waiting`);
  }
}
