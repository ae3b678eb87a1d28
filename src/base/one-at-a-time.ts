/** Something that has one user at a time. The others wait in line. */
export class OneAtATime {
  #last: Promise<unknown> = Promise.resolve();
  #userCount = 0;

  get isFree(): boolean {
    return this.#userCount === 0;
  }

  /** Calls `action` once everybody who came before has ended. */
  async use<Result>(action: () => Promise<Result>): Promise<Result> {
    const mine = this.#last.then(action);
    this.#last = mine.catch(() => undefined);
    this.#userCount++;
    try {
      return await mine;
    } finally {
      this.#userCount--;
    }
  }
}
