/**
 * Carries out the steps of a migration's task, on either side. A defect of ours in one of them does not reach others: what the step was to
 * begin is left out, what it was to end is ended, and the task is told that it has stumbled. It then fails, unless the slots may have been
 * handed over already; in that case it finds out whose they are, as after a restart.
 */
import type { JobHost } from './job.ts';

interface Task<Output> {
  takeOutputs(): readonly Output[];
}

/** The reason of a migration that has failed because of a defect. */
export const internalError = "internal error: the server's log tells more";

/** The outputs with which something begins. */
const beginnings: ReadonlySet<string> = new Set(['keep', 'connect', 'send', 'start-stream', 'pause']);

/** Has the task take a step, and performs what it asks for. `stumble` has to tell the task about a defect. */
export function takeStep<Output extends { readonly do: string }>(
  host: JobHost, task: Task<Output>, step: () => void, perform: (output: Output) => void, stumble: () => void,
): void {
  let isWhole = true;
  const attempt = (action: () => void): void => {
    try {
      action();
    } catch (error) {
      host.noteDefect(error);
      isWhole = false;
    }
  };
  attempt(step);
  for (let outputs = task.takeOutputs(); outputs.length > 0 || !isWhole; outputs = task.takeOutputs()) {
    for (const output of outputs) if (isWhole || !beginnings.has(output.do)) attempt(() => perform(output));
    if (isWhole) continue;
    isWhole = true;
    stumble();
  }
}
