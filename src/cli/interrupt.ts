/** Lets work that has to clean up end in order after Ctrl-C and similar signals. */
import { CommandError } from './usage.ts';

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** Returns a signal that is aborted when the process gets one, with a CommandError that tells the `consequence`. Further ones change nothing. */
export function interruption(consequence: string): AbortSignal {
  const control = new AbortController();
  for (const name of signals) process.on(name, () => control.abort(new CommandError(`interrupted: ${consequence}`)));
  return control.signal;
}

/** Runs `work`. If that fails after `signal` was aborted, it fails with the signal's reason. */
export async function interruptible<T>(
  work: (signal: AbortSignal) => Promise<T>, signal = interruption('what was started is stopped again'),
): Promise<T> {
  try {
    return await work(signal);
  } catch (error) {
    throw signal.aborted ? signal.reason : error;
  }
}
