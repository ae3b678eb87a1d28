/**
 * All inputs that a script has had on a door: replies, refusals, random numbers and the like.
 *
 * A JavaScript stack cannot move to another thread. So a worker resumes a suspended script by running it from its start
 * with the inputs of the journal. That executes no command, and brings the script to where the door has left it.
 */
import { countSteps } from '../lua/countdown.ts';

/** A command has the offset of its reply (script-replies.ts), or the text of its refusal. */
export type JournalEntry = number | string | boolean | undefined;

const stepsOfInput = 10;

export class ScriptJournal {
  isRecording = false;
  #entries: JournalEntry[] = [];
  #position = 0;
  #replayEnd = 0;

  begin(isRecording: boolean): void {
    this.isRecording = isRecording;
    this.#position = this.#replayEnd = 0;
  }

  /** A copy of the recorded entries. */
  get entries(): JournalEntry[] {
    return this.#entries.slice(0, this.#position);
  }

  record(entry: JournalEntry): void {
    if (this.isRecording) this.#entries[this.#position++] = entry;
  }

  replay(entries: JournalEntry[]): void {
    this.#entries = entries;
    this.#replayEnd = entries.length;
  }

  get isReplaying(): boolean {
    return this.#position < this.#replayEnd;
  }

  next(): JournalEntry {
    return this.#entries[this.#position++];
  }

  /** Returns the result of an action that a replay must not repeat. */
  once<Result extends JournalEntry>(action: () => Result): Result {
    if (this.isReplaying) return this.next() as Result;
    countSteps(stepsOfInput);
    const result = action();
    this.record(result);
    return result;
  }
}
