/**
 * Who writes the logs' files. Mostly the threads that execute do, each at the end of a batch, so that no reply has to
 * wait for another thread. The log thread takes all files over where there is more to do than to write: under `always`,
 * while a log goes on in another file, while the disk fails or is slow, and during a sync, for which the system may
 * have a write wait. It lends them again once they hold all that is published.
 * All files change hands at once.
 *
 * Writers are counted on several cache lines, by the descriptors of their files, so that shards do not write to the same one.
 */
import { Sleep, sleep } from '../base/sleep.ts';
import { readAfterAtomic } from '../channel/memory-order.ts';

const keeperWord = 0;
const syncingWord = 1;
const lineWords = 16;
const counterCount = 32;
const wordCount = (1 + counterCount) * lineWords;

const logThread = 0;
const executingThreads = 1;
/** They are about to be the executing threads' again, which wait for that. */
const changing = 2;

/** The log thread waits so long before it looks again whether others still write. */
const lookAgainMs = 1;

export class FileKeeper {
  static readonly wordCount = wordCount;
  readonly #words: Int32Array;

  constructor(words: Int32Array) {
    this.#words = words;
  }

  /** Whether the executing threads write. */
  get isLent(): boolean {
    return readAfterAtomic(this.#words, keeperWord) === executingThreads;
  }

  /** Whether some file is being synced. */
  get isSyncing(): boolean {
    return Atomics.load(this.#words, syncingWord) === 1;
  }

  // A thread that executes.

  /** True if the thread may write to the logs it holds, until it calls `leave` with the same `file`. */
  enter(file: number): boolean {
    for (;;) {
      const keeper = readAfterAtomic(this.#words, keeperWord);
      if (keeper === logThread) return false;
      if (keeper === changing) {
        sleep(Sleep.files, this.#words, keeperWord, changing);
        continue;
      }
      Atomics.add(this.#words, writersWord(file), 1);
      if (this.isLent) return true;
      this.leave(file);
    }
  }

  leave(file: number): void {
    Atomics.sub(this.#words, writersWord(file), 1);
  }

  /** Leaves all files to the log thread; called between `enter` and `leave`. */
  handBack(): void {
    Atomics.store(this.#words, keeperWord, logThread);
  }

  // The log thread.

  /** Nobody else writes once this returns. */
  take(): void {
    this.#become(logThread);
  }

  /** Has the executing threads wait until `lend` or `take`, so that nothing new is published meanwhile. */
  hold(): void {
    this.#become(changing);
  }

  lend(): void {
    this.#become(executingThreads);
  }

  setSyncing(isSyncing: boolean): void {
    Atomics.store(this.#words, syncingWord, isSyncing ? 1 : 0);
  }

  #become(keeper: number): void {
    Atomics.store(this.#words, keeperWord, keeper);
    Atomics.notify(this.#words, keeperWord);
    if (keeper === executingThreads) return;
    for (let word = lineWords; word < wordCount; word += lineWords) {
      for (let count = Atomics.load(this.#words, word); count > 0; count = Atomics.load(this.#words, word)) {
        sleep(Sleep.files, this.#words, word, count, lookAgainMs);
      }
    }
  }
}

function writersWord(file: number): number {
  return (1 + (file & (counterCount - 1))) * lineWords;
}
