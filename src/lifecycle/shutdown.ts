/**
 * Runs an ordered stop, which is a list of named steps. A step lasts for as long as its work moves. If it fails or
 * stalls, that is logged and the stop goes on, with two exceptions:
 *
 *   a step that must succeed fails    nothing after it runs, so a server that cannot save its data keeps serving it
 *   a step that saves stalls          the process ends, since the later steps would wait for the same shard or disk
 *
 * A stuck node cannot serve, so it also ends if a step that saves fails. Time is counted in looks, so a process that
 * was paused does not blame its steps.
 */
import { isDefect } from '../base/assert.ts';
import type { Logger } from '../base/logger.ts';
import { endsUnsavedLine } from './log-lines.ts';

export interface ShutdownStep {
  /** What the step does, in the words of a log line, such as `close the listeners`. */
  readonly name: string;
  /** The time for which the step may show no progress. */
  readonly timeoutMs: number;
  /** Further time for work that cannot show its progress, such as one long sync. */
  readonly extraMs?: () => number;
  /** Asked at each look: whether the work has moved since the last. */
  readonly isProgressing?: () => boolean;
  readonly mustSucceed?: boolean;
  /** Whether the step puts data on disk. */
  readonly saves?: boolean;
  /** Does the step. It returns false if the server is to go on after all, because somebody has called the stop off. */
  readonly run: () => void | boolean | Promise<void | boolean>;
}

export type ShutdownOutcome =
  | { readonly isComplete: true; readonly failedSteps: readonly string[] }
  /** `stoppedAt` is the step that the server could not do; undefined if the stop was called off. */
  | { readonly isComplete: false; readonly failedSteps: readonly string[]; readonly stoppedAt: string | undefined };

const lookMsMax = 1000;
/** Once a stop has waited so long for a stuck node, each step may show no progress only for a moment. */
const [stuckMsMax, stuckStepMs] = [20_000, 3000];

class StallError extends Error {}

export async function runShutdown(
  steps: readonly ShutdownStep[], logger: Logger, isStuck = (): boolean => false,
): Promise<ShutdownOutcome> {
  const failedSteps: string[] = [];
  const watch = new StepWatch(isStuck);
  for (const step of steps) {
    try {
      if (await watch.run(step) === false) return { isComplete: false, failedSteps, stoppedAt: undefined };
      logger.verbose(`Shutdown: ${step.name}`);
    } catch (error) {
      failedSteps.push(step.name);
      const line = `Shutdown: failed to ${step.name}`;
      if (error instanceof Error && !isDefect(error)) logger.warning(`${line}: ${error.message}`);
      else logger.warning(line, { error });
      if (step.saves === true && (error instanceof StallError || isStuck())) {
        logger.warning(endsUnsavedLine(step.name));
        break;
      }
      if (step.mustSucceed === true) return { isComplete: false, failedSteps, stoppedAt: step.name };
    }
  }
  return { isComplete: true, failedSteps };
}

class StepWatch {
  readonly #isStuck: () => boolean;
  /** For how long the node has been stuck during this stop. */
  #stuckMs = 0;

  constructor(isStuck: () => boolean) {
    this.#isStuck = isStuck;
  }

  /** Rejects with StallError if the step's work stands still for too long. */
  async run(step: ShutdownStep): Promise<void | boolean> {
    const { promise: stalled, reject } = Promise.withResolvers<never>();
    const lookMs = Math.min(lookMsMax, step.timeoutMs);
    let stillMs = 0;
    const timer = setInterval(() => {
      stillMs = step.isProgressing?.() === true ? 0 : stillMs + lookMs;
      this.#stuckMs = this.#isStuck() ? this.#stuckMs + lookMs : 0;
      const limitMs = step.timeoutMs + (step.extraMs?.() ?? 0);
      if (stillMs < (this.#stuckMs < stuckMsMax ? limitMs : Math.min(limitMs, stuckStepMs))) return;
      reject(new StallError(`no progress for ${stillMs} ms${this.#stuckMs > 0 ? ', since the node is stuck' : ''}`));
    }, lookMs);
    try {
      return await Promise.race([Promise.try(step.run), stalled]);
    } finally {
      clearInterval(timer);
    }
  }
}
