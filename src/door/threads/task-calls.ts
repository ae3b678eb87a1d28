/** Has the thread at the other end of a mailbox do tasks, and does those that it asks for. */
import type { TaskLetter } from './letters.ts';

export class TaskCalls {
  readonly #post: (letter: TaskLetter) => void;
  readonly #perform: (name: string, args: readonly unknown[]) => unknown;
  readonly #waiting = new Map<number, PromiseWithResolvers<unknown>>();
  #count = 0;

  constructor(post: (letter: TaskLetter) => void, perform: (name: string, args: readonly unknown[]) => unknown) {
    this.#post = post;
    this.#perform = perform;
  }

  get isIdle(): boolean {
    return this.#waiting.size === 0;
  }

  call(name: string, args: readonly unknown[]): Promise<unknown> {
    const result = Promise.withResolvers<unknown>();
    this.#waiting.set(++this.#count, result);
    this.#post({ kind: 'task', number: this.#count, name, args });
    return result.promise;
  }

  async read(letter: TaskLetter): Promise<void> {
    const { number } = letter;
    if (letter.kind === 'result') {
      const { resolve, reject } = this.#waiting.get(number)!;
      this.#waiting.delete(number);
      return letter.error === undefined ? resolve(letter.value) : reject(letter.error);
    }
    try {
      return this.#post({ kind: 'result', number, value: await this.#perform(letter.name, letter.args) });
    } catch (error) {
      return this.#post({ kind: 'result', number, error });
    }
  }
}
