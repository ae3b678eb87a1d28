/** The 32-bit numbers that a command has drawn so far, so that it returns no element twice. */
import { NameIndex } from './name-index.ts';

/** An index for more numbers is given back after its use. */
const keptCount = 2 ** 14;
const indexedCountMax = 2 ** 26 - 1;
/** An odd factor, so that different numbers have different hashes. */
const factor = 0x9e3779b1 | 0;

export class DrawnNumbers {
  #index = new NameIndex();
  #count = 0;

  /** Begins without numbers, for about `count`. */
  begin(count: number): void {
    // The last command may have been abandoned.
    this.end();
    this.#count = count;
    this.#index.begin(count, indexedCountMax);
  }

  /** Returns false if the number was drawn before. */
  add(number: number): boolean {
    const hash = Math.imul(number, factor);
    if (this.#index.last(hash) >= 0) return false;
    this.#index.add(hash);
    return true;
  }

  end(): void {
    if (this.#count > keptCount) this.#index = new NameIndex();
    this.#count = 0;
  }
}
