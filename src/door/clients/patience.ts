/**
 * Clients whose command, which the door executes, waits at most for a time until something is so: WAIT, WAITAOF. Others see
 * them as blocked, and CLIENT UNBLOCK ends their waiting.
 */
import { callAt, type Clock } from '../../base/clock.ts';
import type { Goal, Outcome } from '../../commands/call/patience.ts';
import type { Session } from './session.ts';

export class Patience {
  readonly #clock: Clock;
  readonly #ends = new Map<Session, (outcome: Outcome) => void>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get count(): number {
    return this.#ends.size;
  }

  /** Resolves when the goal is met or `timeoutMs` are over. With 0 the time never ends. */
  async wait(session: Session, timeoutMs: number, { isMet, whenChanged }: Goal): Promise<Outcome> {
    if (isMet()) return 'met';
    if (session.wait.isAlone) return 'late';
    const { promise, resolve, reject } = Promise.withResolvers<Outcome>();
    const look = (): void => {
      try {
        if (isMet()) resolve('met');
      } catch (error) {
        // Whoever has caused the change has nothing to do with this client.
        reject(error as Error);
      }
    };
    const stop = whenChanged(look);
    const stopTimer = timeoutMs === 0 ? undefined : callAt(this.#clock, this.#clock.now() + timeoutMs, () => { resolve('late'); });
    this.#ends.set(session, resolve);
    session.wait.isPatient = true;
    try {
      return await promise;
    } finally {
      session.wait.isPatient = false;
      this.#ends.delete(session);
      stopTimer?.();
      stop();
    }
  }

  /** Ends all waiting as if the time were over. Returns how many clients have yet to be answered. */
  endAll(): number {
    for (const end of this.#ends.values()) end('late');
    return this.#ends.size;
  }

  /** Ends the waiting of a client. Returns false if it does not wait for anything of this kind. */
  end(session: Session, outcome: Outcome): boolean {
    this.#ends.get(session)?.(outcome);
    return this.#ends.has(session);
  }
}
