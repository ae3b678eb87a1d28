/** Plays seeds on one build of the program. An unhandled rejection is a failure, since it would have ended a real node. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { platform } from '../platform/platform.ts';
import { buildProgram } from '../platform/program.ts';
import { Realms } from '../platform/realm.ts';
import { type Outcome, play, type PlayOptions } from './play.ts';

export class Simulator {
  readonly #realms: Realms;

  private constructor(realms: Realms) {
    this.#realms = realms;
  }

  static async build(bug?: string): Promise<Simulator> {
    return new Simulator(new Realms(await buildProgram(bug), platform));
  }

  async play(seed: number, options?: PlayOptions): Promise<Outcome> {
    const { killed } = this.#realms;
    let rejection: unknown;
    const note = (reason: unknown, promise: unknown): void => { if (!killed.has(Object.getPrototypeOf(promise))) rejection ??= reason; };
    process.on('unhandledRejection', note);
    const outcome = play(seed, this.#realms, options);
    await nextTurn();
    process.off('unhandledRejection', note);
    killed.clear();
    return { ...outcome, failure: rejection ?? outcome.failure };
  }
}
