/** Measures how long a replica takes to answer: the stream, and the notes of a synchronous primary. */
export class AnswerTime {
  /** The time that the last note has taken. */
  noteMs = Infinity;
  /** Whether that was less than the note before, as while the replica catches up. */
  isFalling = true;
  /** The time that the last timed offset has taken; 0 once nothing is owed. */
  #offsetMs = 0;
  #timed: { readonly offset: number; readonly sinceMs: number } | undefined;

  noteAnswered(ageMs: number): void {
    this.isFalling = ageMs < this.noteMs;
    this.noteMs = ageMs;
  }

  /** Called at each tick, with the end of the stream and what the replica has acknowledged of it. */
  tick(nowMs: number, endOffset: number, acknowledged: number): void {
    if (acknowledged >= endOffset) this.#offsetMs = 0;
    else this.#timed ??= { offset: endOffset, sinceMs: nowMs };
  }

  noteAcknowledged(nowMs: number, offset: number): void {
    if (this.#timed === undefined || offset < this.#timed.offset) return;
    this.#offsetMs = nowMs - this.#timed.sinceMs;
    this.#timed = undefined;
  }

  /** Infinity until it has answered a note. */
  delayMs(nowMs: number): number {
    return Math.max(this.noteMs, this.streamDelayMs(nowMs));
  }

  streamDelayMs(nowMs: number): number {
    return Math.max(this.#offsetMs, nowMs - (this.#timed?.sinceMs ?? nowMs));
  }
}
