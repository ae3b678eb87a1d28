/**
 * What a script is called with: KEYS and ARGV. A text is made when the script asks for it, and is taken from the call before if it
 * has come again, as the names of a queue's keys do.
 */
import type { Call } from '../commands/call/call.ts';
import { LuaTable } from '../lua/table.ts';
import { isTextOf, outsideTextMin, textOfBytes } from '../lua/text-bytes.ts';
import type { LuaFunction, LuaValue } from '../lua/value.ts';

/** The argument that is the first key of EVAL and its kind. */
export const firstKeyArgument = 3;
/** The longest text, and the number of texts, that are kept for the next call. */
const keptMax = 64;

export class GivenTexts {
  #call: Call | undefined;
  #keyCount = 0;
  /** The texts by argument, and the number of the call in which each was read last. */
  #texts: string[] = [];
  #readIn: number[] = [];
  #calls = 0;
  /** The arguments of this call whose texts are too long to keep. */
  readonly #long: number[] = [];

  /** Has to be called before a script reads anything, and `end` when it is over. */
  begin(call: Call, keyCount: number): void {
    this.#call = call;
    this.#keyCount = keyCount;
    this.#calls++;
    while (this.#texts.length < call.argc) {
      this.#texts.push('');
      this.#readIn.push(0);
    }
  }

  end(): void {
    while (this.#long.length > 0) this.#texts[this.#long.pop()!] = '';
    if (this.#texts.length <= keptMax) return;
    this.#texts = [];
    this.#readIn = [];
  }

  /** Returns KEYS[i]. */
  readonly key: LuaFunction = (i) => ((i as number) > this.#keyCount ? undefined : this.#text(firstKeyArgument - 1 + (i as number)));

  /** Returns ARGV[i]. */
  readonly argument: LuaFunction = (i) => {
    const argument = firstKeyArgument - 1 + this.#keyCount + (i as number);
    return argument >= this.#call!.argc ? undefined : this.#text(argument);
  };

  keys(): LuaTable {
    return this.#table(firstKeyArgument, firstKeyArgument + this.#keyCount);
  }

  arguments(): LuaTable {
    return this.#table(firstKeyArgument + this.#keyCount, this.#call!.argc);
  }

  #table(from: number, to: number): LuaTable {
    // Most lists have a single value, for which an empty list would grow by far too much.
    const values: LuaValue[] = from < to ? [this.#text(from)] : [];
    for (let i = from + 1; i < to; i++) values.push(this.#text(i));
    return LuaTable.ofArray(values);
  }

  #text(i: number): string {
    const known = this.#texts[i]!;
    if (this.#readIn[i] === this.#calls) return known;
    this.#readIn[i] = this.#calls;
    const call = this.#call!;
    const { bytes } = call;
    const offset = call.offset(i);
    const length = call.length(i);
    if (length > keptMax) this.#long.push(i);
    else if (known.length === length && isTextOf(known, bytes, offset)) return known;
    if (length >= outsideTextMin) call.control.memory.process.noteOldGarbage(length);
    return (this.#texts[i] = textOfBytes(bytes, offset, length));
  }
}
