/** Threads that the system has refused, as under `ulimit -u` or a container's limit of processes. The node goes on with those that run. */
import type { Clock } from '../../base/clock.ts';
import { Incidents } from '../../base/incidents.ts';
import type { Logger } from '../../base/logger.ts';

/** The load starts no thread for this time after a failure. */
const pauseSeconds = 5;
/** A failure is logged if the one before is so long ago. */
const quietSeconds = 60;

const failureCode = 'ERR_WORKER_INIT_FAILED';

/** Returns the error of a new thread that the system has refused a resource. A `code` would not reach its parent. */
export function startFailure(message: string): Error {
  return new Error(message, { cause: failureCode });
}

export function isStartFailure(error: unknown): boolean {
  const { code, cause, syscall } = (error ?? {}) as NodeJS.ErrnoException;
  // The working directory may be deleted after `ensureDirectory`, and before the new thread asks for its name.
  return code === failureCode || cause === failureCode || syscall === 'uv_cwd';
}

export class StartFailures extends Incidents {
  readonly #logger: Pick<Logger, 'warning'>;

  constructor(clock: Clock, logger: Pick<Logger, 'warning'>) {
    super(clock);
    this.#logger = logger;
  }

  get isPausing(): boolean {
    return this.secondsAgo < pauseSeconds;
  }

  /** Notes an error if it says that a thread could not start, and returns whether it does. */
  take(error: unknown): boolean {
    if (!isStartFailure(error)) return false;
    const { message } = error as Error;
    if (this.secondsAgo >= quietSeconds) this.#logger.warning(`A thread cannot start (${message}), so the server goes on with those that run`);
    this.note();
    return true;
  }
}
