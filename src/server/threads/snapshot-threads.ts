/**
 * Gives each task of workers/snapshot.ts a thread. The oldest waits for the next one for some seconds, and the
 * others for `idleMs`. One pool of several threads would keep a task whose thread cannot start, and run it after
 * its caller has been told that it has failed.
 */
import type { Piscina } from 'piscina';
import { PersistenceError } from '../../persistence/persistence-error.ts';
import type { StartFailures } from './start-failures.ts';
import { startThread } from './start-thread.ts';

/** The steps of a rewrite or a full sync follow each other within this time. */
const restMs = 3000;

export class SnapshotThreads {
  readonly #failures: StartFailures;
  readonly #idleMs: number;
  /** Each thread, and while it is idle the timer that ends it. */
  readonly #threads = new Map<Piscina, NodeJS.Timeout | undefined>();

  constructor(failures: StartFailures, idleMs: number) {
    this.#failures = failures;
    this.#idleMs = idleMs;
  }

  async run(...words: Parameters<Piscina['run']>): Promise<unknown> {
    try {
      return await this.#runOn(this.#threads.keys().find((thread) => this.#threads.get(thread) !== undefined) ?? startThread('snapshot'), words);
    } catch (error) {
      if (this.#failures.take(error)) throw new PersistenceError(`no thread can be started (${(error as Error).message})`);
      throw error;
    }
  }

  async destroy(): Promise<void> {
    await Promise.all([...this.#threads.keys()].map((thread) => this.#end(thread)));
  }

  async #runOn(thread: Piscina, words: Parameters<Piscina['run']>): Promise<unknown> {
    clearTimeout(this.#threads.get(thread));
    this.#threads.set(thread, undefined);
    try {
      return await thread.run(...words);
    } catch (error) {
      // A pool whose thread has failed to start would keep the next task for ever.
      await this.#end(thread);
      throw error;
    } finally {
      // Nothing follows the last step of a rewrite.
      const rests = thread === this.#threads.keys().next().value && words[1]?.name !== 'endCompaction';
      const idleMs = rests ? restMs : this.#idleMs;
      if (this.#threads.has(thread)) this.#threads.set(thread, setTimeout(() => void this.#end(thread), idleMs).unref());
    }
  }

  async #end(thread: Piscina): Promise<void> {
    clearTimeout(this.#threads.get(thread));
    this.#threads.delete(thread);
    await thread.destroy().catch(() => undefined);
  }
}
