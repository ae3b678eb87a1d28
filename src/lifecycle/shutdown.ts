/**
 * Runs an ordered stop, which is a list of named steps, each with the time that it may take. If a step fails or is late, that is
 * logged and the stop goes on. If the step must succeed, however, nothing after it runs, so that a server that cannot save its
 * data keeps serving it.
 */
import { isDefect } from '../base/assert.ts';
import type { Logger } from '../base/logger.ts';

export interface ShutdownStep {
  /** What the step does, in the words of a log line, such as `close the listeners`. */
  readonly name: string;
  readonly timeoutMs: number;
  /** Asked when the time is over. If it returns true, the step gets that time again. */
  readonly isProgressing?: () => boolean;
  readonly mustSucceed?: boolean;
  /** Does the step. It returns false if the server is to go on after all, because somebody has called the stop off. */
  readonly run: () => void | boolean | Promise<void | boolean>;
}

export type ShutdownOutcome =
  | { readonly isComplete: true; readonly failedSteps: readonly string[] }
  /** `stoppedAt` is the step that the server could not do; undefined if the stop was called off. */
  | { readonly isComplete: false; readonly failedSteps: readonly string[]; readonly stoppedAt: string | undefined };

export async function runShutdown(steps: readonly ShutdownStep[], logger: Logger): Promise<ShutdownOutcome> {
  const failedSteps: string[] = [];
  for (const step of steps) {
    try {
      if (await inTime(step) === false) return { isComplete: false, failedSteps, stoppedAt: undefined };
      logger.verbose(`Shutdown: ${step.name}`);
    } catch (error) {
      failedSteps.push(step.name);
      const line = `Shutdown: failed to ${step.name}`;
      if (error instanceof Error && !isDefect(error)) logger.warning(`${line}: ${error.message}`);
      else logger.warning(line, { error });
      if (step.mustSucceed === true) return { isComplete: false, failedSteps, stoppedAt: step.name };
    }
  }
  return { isComplete: true, failedSteps };
}

async function inTime({ timeoutMs, isProgressing, run }: ShutdownStep): Promise<void | boolean> {
  const { promise: late, reject } = Promise.withResolvers<never>();
  const timer = setInterval(() => {
    if (isProgressing?.() !== true) reject(new Error(`not done within ${timeoutMs} ms`));
  }, timeoutMs);
  try {
    return await Promise.race([Promise.try(run), late]);
  } finally {
    clearInterval(timer);
  }
}
