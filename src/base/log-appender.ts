/**
 * Appends lines to the log file. The file is opened for each write, so log rotation may rename or remove it at any
 * time. Failures are ignored: a full disk must not stop the server, and there is nowhere else to report it.
 */
import { appendFileSync } from 'node:fs';
import { fileSystem } from './lazy-modules.ts';

/** While the disk hangs, lines beyond so many characters are dropped. */
const waitingLengthMax = 16 * 1024 * 1024;

export class LogAppender {
  readonly #path: string;
  #waiting = '';
  #isInBackground = false;
  #isWriting = false;

  constructor(path: string) {
    this.#path = path;
  }

  readonly append = (line: string): void => {
    if (this.#waiting.length < waitingLengthMax) this.#waiting += line;
    if (!this.#isInBackground) this.#writeNow();
    else if (!this.#isWriting) void this.#writeInBackground();
  };

  beginBackground(): void {
    this.#isInBackground = true;
    process.on('exit', () => this.endBackground());
  }

  /** Writes the waiting lines, and each later one, before it returns. */
  endBackground(): void {
    this.#isInBackground = false;
    this.#writeNow();
  }

  #writeNow(): void {
    try {
      if (this.#waiting !== '') appendFileSync(this.#path, this.#take());
    } catch {
      // The lines are lost.
    }
  }

  async #writeInBackground(): Promise<void> {
    this.#isWriting = true;
    while (this.#waiting !== '') {
      try {
        const file = await fileSystem().open(this.#path, 'a');
        // The lines are taken only now, since an exit completes a write that has begun, and begins none.
        await file.write(this.#take()).finally(() => file.close());
      } catch {
        this.#waiting = '';
      }
    }
    this.#isWriting = false;
  }

  #take(): string {
    const lines = this.#waiting;
    this.#waiting = '';
    return lines;
  }
}
