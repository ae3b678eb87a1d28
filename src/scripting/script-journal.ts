/**
 * All inputs that a script has had on a door: replies, refusals, random numbers and the like.
 *
 * A JavaScript stack cannot move to another thread. So a worker resumes a suspended script by running it from its start
 * with the inputs of the journal. That executes no command, and brings the script to where the door has left it.
 * Each entry has what the script asked for, so that a replay which takes another path ends in an error.
 */
import { InvariantError } from '../base/assert.ts';
import { countSteps } from '../lua/countdown.ts';

/** A command has the offset of its reply (script-replies.ts), or the text of its refusal. */
export type JournalEntry = number | string | boolean | undefined;

export interface JournalRecord {
  readonly entries: JournalEntry[];
  /** What each entry answers: the fingerprint of a command, or an Input. */
  readonly questions: number[];
}

/** The inputs that are no replies. */
export const Input = { random: -1, clock: -2, rights: -3, log: -4 } as const;

const stepsOfInput = 10;

export class ScriptJournal {
  isRecording = false;
  #entries: JournalEntry[] = [];
  #questions: number[] = [];
  /** The script that is replayed. */
  #name = '';
  #position = 0;
  #replayEnd = 0;

  begin(isRecording: boolean): void {
    this.isRecording = isRecording;
    this.#position = this.#replayEnd = 0;
  }

  /** A copy of the recorded entries. */
  get recorded(): JournalRecord {
    return { entries: this.#entries.slice(0, this.#position), questions: this.#questions.slice(0, this.#position) };
  }

  record(question: number, entry: JournalEntry): void {
    if (!this.isRecording) return;
    this.#questions[this.#position] = question;
    this.#entries[this.#position++] = entry;
  }

  replay(name: string, { entries, questions }: JournalRecord): void {
    this.#name = name;
    this.#questions = questions;
    this.#entries = entries;
    this.#replayEnd = entries.length;
  }

  get isReplaying(): boolean {
    return this.#position < this.#replayEnd;
  }

  /** Returns the next entry. Throws InvariantError, which no pcall catches, if it answers another question. */
  next(question: number): JournalEntry {
    if (question !== this.#questions[this.#position]) this.#diverge('has asked for something else');
    return this.#entries[this.#position++];
  }

  /** Has to be called when the script has ended by itself. Throws InvariantError if entries are left. */
  assertReplayed(): void {
    if (this.isReplaying) this.#diverge('has ended');
  }

  #diverge(how: string): never {
    const step = `step ${this.#position + 1} of ${this.#replayEnd}`;
    this.#replayEnd = 0;
    throw new InvariantError(`the replay of ${this.#name} follows its record, but ${how} at ${step}`);
  }

  /** Returns the result of an action that a replay must not repeat. */
  once<Result extends JournalEntry>(input: number, action: () => Result): Result {
    if (this.isReplaying) return this.next(input) as Result;
    countSteps(stepsOfInput);
    const result = action();
    this.record(input, result);
    return result;
  }
}
