/**
 * Reacts to signals as redis-server does: SIGTERM and SIGINT ask for an ordered stop, and a second SIGINT does not wait for it.
 * SIGHUP and SIGALRM change nothing.
 */
import type { Logger } from '../base/logger.ts';
import { exitNow } from './exit-now.ts';
import { insistedLine, stopRequestedLine, stopWhileLoadingLine } from './log-lines.ts';

export type StopSignal = 'SIGTERM' | 'SIGINT';

export interface SignalSource {
  on(signal: NodeJS.Signals, listener: () => void): unknown;
}

export interface Stoppable {
  /** Resolves with false if the server goes on, because what was written cannot be saved. */
  readonly stop: (signal: StopSignal) => Promise<boolean>;
  readonly isLoading: () => boolean;
}

/**
 * A signal that comes this soon after the first one is ignored as its echo. Under `npm start`, Ctrl-C sends two signals: one
 * comes from the terminal, the other is passed on by npm. A supervisor that stops all processes of a group causes the same.
 */
const echoMsMax = 500;

/** Listens for signals. `exit` ends the process with a code. */
export function stopOnSignals(
  { stop, isLoading }: Stoppable, logger: Logger, source: SignalSource = process, exit: (code: number) => void = exitNow,
): void {
  let stoppingSinceMs: number | undefined;
  const receive = async (signal: StopSignal): Promise<void> => {
    const nowMs = performance.now();
    if (stoppingSinceMs !== undefined) {
      if (signal === 'SIGTERM' || nowMs - stoppingSinceMs < echoMsMax) return;
      logger.warning(insistedLine);
      return exit(1);
    }
    stoppingSinceMs = nowMs;
    logger.warning(isLoading() ? stopWhileLoadingLine : stopRequestedLine(signal));
    if (!await stop(signal)) stoppingSinceMs = undefined;
  };
  source.on('SIGTERM', () => void receive('SIGTERM'));
  source.on('SIGINT', () => void receive('SIGINT'));
  for (const ignored of ['SIGHUP', 'SIGALRM'] as const) source.on(ignored, () => {});
}
