/**
 * The reader of a log that goes into a file: what is published is written there at once, in one write straight from the
 * ring, by the thread that publishes it. What that thread may not write, or the disk does not take, is left to the log thread.
 */
import { writeSync } from 'node:fs';
import type { EffectLog, LogReader } from './effect-log.ts';
import type { LogControl } from './log-control.ts';

/** Returns how many bytes were written; throws what the file system throws. */
export type WriteToFile = (file: number, source: Uint8Array, offset: number, length: number, position: number) => number;

export class FileOutput implements LogReader {
  readonly #control: LogControl;
  readonly #write: WriteToFile;

  constructor(control: LogControl, write: WriteToFile = writeSync) {
    this.#control = control;
    this.#write = write;
  }

  published(log: EffectLog): void {
    const { keeper } = this.#control;
    const { file } = log;
    if (keeper.enter(file)) {
      const isWritten = log.isSwitched && this.#isWritten(log);
      if (!isWritten) keeper.handBack();
      keeper.leave(file);
      if (isWritten) return;
    }
    this.#control.wake();
  }

  interrupt(): void {
    this.#control.interrupt();
  }

  /** False if something is left, which the log thread tries again. */
  #isWritten(log: EffectLog): boolean {
    try {
      return writeOut(log, this.#write);
    } catch (error) {
      if (typeof (error as NodeJS.ErrnoException).errno !== 'number') throw error;
      return false;
    }
  }
}

/**
 * Has `write` take all that is published and not yet in the file, for whoever keeps the files. False if it took nothing
 * at some point; throws what it throws.
 */
export function writeOut(log: EffectLog, write: WriteToFile): boolean {
  const { ring, capacityBytes, written, file } = log;
  let position = log.consumed;
  let end = log.fileEnd;
  while (position !== written) {
    const at = log.placeOf(position);
    const length = Math.min((written - position) | 0, capacityBytes - at);
    const count = write(file, ring, at, length, end);
    if (count === 0) return false;
    position = (position + count) | 0;
    end += count;
    log.setConsumed(position, end);
  }
  return true;
}
