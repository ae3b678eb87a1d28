/** The commands of a part's runs (channel/records.ts), as the loop takes them (run-loop.ts). */
import { contextDb, contextFlags, firstCommandOf, requestWord, runWord } from '../channel/records.ts';
import type { Call } from '../commands/call/call.ts';
import { addKeysAhead } from './look-ahead.ts';
import { unusualFlags } from './run-context.ts';
import type { Commands } from './run-loop.ts';
import { Part } from './shard-queue.ts';

export class PartCommands implements Commands {
  part = new Part();
  /** The index of the run in hand, and the number of runs from there on. */
  run = 0;
  runsLeft = 0;
  /** The index of its next command and of the one behind that, and the number of its commands from the next on. */
  #at = 0;
  #behind = 0;
  #left = 0;

  get isOver(): boolean {
    return this.#left === 0;
  }

  /** Returns a word of the run in hand. */
  word(word: number): number {
    return this.part.i32[this.run + word]!;
  }

  begin(part: Part): void {
    this.part = part;
    this.run = part.firstRun;
    this.runsLeft = part.word(requestWord.runs);
  }

  beginRun(): this {
    this.#at = firstCommandOf(this.part.i32, this.run);
    this.#left = this.word(runWord.commands);
    return this;
  }

  endRun(): void {
    this.run += this.word(runWord.words);
    this.runsLeft--;
  }

  /** Goes on into the next runs, so that a run of one command costs hardly more than a command in a long run. */
  lookAhead(call: Call): void {
    const { ahead } = call;
    const { i32, u8, bytesOffset } = this.part;
    for (let run = this.run, runsLeft = this.runsLeft, at = this.#at, left = this.#left; ;) {
      ahead.db = contextDb(i32[run + runWord.context]!);
      for (; left > 0 && !ahead.isFull; left--) {
        at = call.load(i32, at, u8, bytesOffset + i32[run + runWord.base]!);
        // A command for a moving slot has a further argument, which is no key.
        if (call.presencePolicy === 0) addKeysAhead(ahead, call);
        else ahead.addNone();
      }
      run += i32[run + runWord.words]!;
      if (ahead.isFull || --runsLeft === 0 || (contextFlags(i32[run + runWord.context]!) & unusualFlags) !== 0) return;
      at = firstCommandOf(i32, run);
      left = i32[run + runWord.commands]!;
    }
  }

  load(call: Call): void {
    const { i32, u8, bytesOffset } = this.part;
    this.#behind = call.load(i32, this.#at, u8, bytesOffset + this.word(runWord.base));
  }

  pass(): void {
    this.#at = this.#behind;
    this.#left--;
  }
}
