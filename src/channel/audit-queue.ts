/**
 * The lines of the audit log on their way from any thread to the main thread, in one order. Nobody ever waits for room: once a line does
 * not fit, all are dropped and counted until the queue has been emptied. Its pages are not touched while the log is off.
 */
import type { Layout } from './layout.ts';
import { locked } from './shared-lock.ts';
import { SharedValue } from './shared-value.ts';

const Word = { lock: 0, length: 1, isFull: 2, lostCount: 3, epoch: 4, changes: 5, readChanges: 6 } as const;
/** About 40,000 lines. */
const queueBytes = 8 * 2 ** 20;
const rulesBytes = 64 * 1024;

export class AuditQueue {
  /** The words of `audit-commands`. */
  readonly rules: SharedValue<readonly string[]>;
  readonly #words: Int32Array;
  readonly #text: Buffer;

  constructor(layout: Layout) {
    this.rules = new SharedValue<readonly string[]>(layout, rulesBytes, []);
    this.#words = layout.words(Object.keys(Word).length);
    this.#text = layout.text(queueBytes);
  }

  /** Changes when the reader has forgotten who the clients are, so that doors have to tell it again. */
  get epoch(): number {
    return Atomics.load(this.#words, Word.epoch);
  }

  /** The lines that have been dropped since the last `take`. */
  get lostCount(): number {
    return Atomics.load(this.#words, Word.lostCount) >>> 0;
  }

  /** Whether a shard's report of a change is on its way to the main thread. Those are sent also while the log is off. */
  get hasUnreadChanges(): boolean {
    return Atomics.load(this.#words, Word.readChanges) !== this.nextChange;
  }

  /** The number that the next such report gets. It wraps around at 32 bits. */
  get nextChange(): number {
    return Atomics.load(this.#words, Word.changes);
  }

  takeChangeNumber(): number {
    return Atomics.add(this.#words, Word.changes, 1);
  }

  noteChangeRead(): void {
    Atomics.add(this.#words, Word.readChanges, 1);
  }

  nextEpoch(): void {
    Atomics.add(this.#words, Word.epoch, 1);
  }

  /** `lineCount` is the number of lines that the log lacks if the text is dropped. */
  add(text: string, lineCount = 1): void {
    const words = this.#words;
    locked(words, Word.lock, () => {
      // A character takes up to three bytes.
      if (words[Word.length]! + 3 * text.length > queueBytes) words[Word.isFull] = 1;
      if (words[Word.isFull] === 1) words[Word.lostCount]! += lineCount;
      else words[Word.length]! += this.#text.write(text, words[Word.length]!);
    });
  }

  /** Empties the queue. The text has one character for each byte. What was dropped came behind it. */
  take(): { readonly text: string; readonly wasFull: boolean; readonly lostCount: number } {
    const words = this.#words;
    return locked(words, Word.lock, () => {
      const taken = { text: this.#text.toString('latin1', 0, words[Word.length]), wasFull: words[Word.isFull] === 1, lostCount: this.lostCount };
      words[Word.length] = words[Word.isFull] = words[Word.lostCount] = 0;
      return taken;
    });
  }
}
