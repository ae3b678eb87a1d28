/**
 * Doors' reports of slow and large commands, which wait here until the main thread needs them. So a low threshold
 * wakes no thread for each command. A report that does not fit goes through a port, and has the queue emptied.
 */
import { reportQueueBytes } from '../base/capacities.ts';
import type { Layout } from './layout.ts';
import { locked } from './shared-lock.ts';

const Word = { lock: 0, length: 1, addedCount: 2, nextRank: 3 } as const;
/** The most bytes that a character takes in UTF-8. */
const characterBytesMax = 3;

export class ReportQueue {
  readonly #words: Int32Array;
  readonly #text: Buffer;
  /** The lines that the reader has moved out and not returned yet, and the number of those before them. */
  readonly #lines: string[] = [];
  #takenCount = 0;

  constructor(layout: Layout) {
    this.#words = layout.words(Object.keys(Word).length);
    this.#text = layout.text(reportQueueBytes);
  }

  /** The number of lines so far. It wraps around at 32 bits. */
  get addedCount(): number {
    return Atomics.load(this.#words, Word.addedCount);
  }

  /** Returns a report's rank among those of all threads. It wraps around at 32 bits. */
  takeRank(): number {
    return Atomics.add(this.#words, Word.nextRank, 1);
  }

  /** Returns false if there is no room. */
  add(line: string): boolean {
    const words = this.#words;
    return locked(words, Word.lock, () => {
      if (words[Word.length]! + characterBytesMax * line.length >= this.#text.length) return false;
      words[Word.length]! += this.#text.write(`${line}\n`, words[Word.length]!);
      Atomics.add(words, Word.addedCount, 1);
      return true;
    });
  }

  /** Returns the lines that are left of the first `addedCount`. Only one thread may call this. */
  takeUpTo(addedCount: number): string[] {
    const count = (addedCount - this.#takenCount) | 0;
    if (count <= 0) return [];
    if (count > this.#lines.length) this.#lines.push(...this.#takeText().split('\n').slice(0, -1));
    this.#takenCount = addedCount;
    return this.#lines.splice(0, count);
  }

  #takeText(): string {
    const words = this.#words;
    return locked(words, Word.lock, () => this.#text.toString('utf8', 0, Atomics.exchange(words, Word.length, 0)));
  }
}
