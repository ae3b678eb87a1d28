/**
 * The reader of a log that goes into a file. The thread that has published effects writes them straight from the ring,
 * and needs no lock of the shard for that. If another thread is writing the file, that one writes them too.
 * The log thread takes over during a sync or a switch of files, after an error, and while writes are slow.
 */
import { writeSync } from 'node:fs';
import { Clock } from '../base/clock.ts';
import type { EffectLog, LogReader } from './effect-log.ts';
import type { LogControl } from './log-control.ts';
import { WriteTimer } from './write-timer.ts';

/** Returns how many bytes were written; throws what the file system throws. */
export type WriteToFile = (
  file: number,
  source: Uint8Array,
  offset: number,
  length: number,
  position: number,
) => number;

export class FileOutput implements LogReader {
  readonly #control: LogControl;
  readonly #write: WriteToFile;
  readonly #timer: WriteTimer;
  /** Called after a write on behalf of another thread, whose replies may be waiting for it. */
  onWrittenForOthers: () => void = () => undefined;

  constructor(control: LogControl, write: WriteToFile = writeSync, clock: Pick<Clock, 'uptimeMs'> = new Clock()) {
    this.#control = control;
    this.#write = write;
    this.#timer = new WriteTimer(control, clock);
  }

  published(log: EffectLog): void {
    if (log.countWriteRequests(1) > 1) return;
    this.#writeOrHandBack(log);
    for (let count = log.countWriteRequests(-1); count > 0; count = log.countWriteRequests(-count)) {
      // Rare: a thread writes the AOF on behalf of another.
      this.#writeOrHandBack(log);
      this.onWrittenForOthers();
    }
  }

  #writeOrHandBack(log: EffectLog): void {
    const { keeper } = this.#control;
    const { file } = log;
    if (keeper.enter(file)) {
      const { fileEnd } = log;
      this.#timer.begin();
      const goesOn = this.#isWritten(log) && !this.#timer.end(log.fileEnd - fileEnd);
      if (!goesOn) keeper.handBack();
      keeper.leave(file);
      if (goesOn) return;
    }
    this.#control.wake();
  }

  interrupt(): void {
    this.#control.interrupt();
  }

  /** False if something is left, which the log thread tries again. */
  #isWritten(log: EffectLog): boolean {
    // The position is read first, so it cannot lie behind a switch of files that begins now.
    const { written } = log;
    try {
      return log.isSwitched && writeOut(log, this.#write, written);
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
export function writeOut(log: EffectLog, write: WriteToFile, written: number = log.written): boolean {
  const { ring, capacityBytes, file } = log;
  let position = log.consumed;
  let end = log.fileEnd;
  while (position !== written) {
    const at = log.placeOf(position);
    const length = Math.min((written - position) | 0, capacityBytes - at);
    const count = write(file, ring, at, length, end);
    if (count === 0) return false;
    position = (position + count) | 0;
    end += count;
    log.hasWrittenFile = true;
    log.setConsumed(position, end);
  }
  return true;
}
