/** Follows the CPU time of every thread in the processes below this one, also of those that come and go. */
import { readFileSync } from 'node:fs';
import { type ThreadTime, threadTimes } from '../../src/benchmark/processor-time.ts';

const periodMs = 200;

export class ThreadWatch {
  readonly #before = new Map(threadsBelow(process.pid).map(({ id, seconds }) => [id, seconds]));
  readonly #used = new Map<string, ThreadTime>();
  readonly #timer = setInterval(() => this.#sample(), periodMs).unref();

  /** Returns what each thread has used. One that has ended lacks its last moment. */
  stop(): ThreadTime[] {
    clearInterval(this.#timer);
    this.#sample();
    return [...this.#used.values()];
  }

  #sample(): void {
    for (const { id, name, seconds } of threadsBelow(process.pid)) {
      this.#used.set(id, { id, name, seconds: seconds - (this.#before.get(id) ?? 0) });
    }
  }
}

function threadsBelow(pid: number): ThreadTime[] {
  for (let tries = 3; tries > 0; tries--) {
    try {
      const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'latin1').match(/\d+/g) ?? [];
      return children.map(Number).flatMap((child) => threadTimes(child).concat(threadsBelow(child)));
    } catch {
      // A thread has ended while the list was read.
    }
  }
  return [];
}
