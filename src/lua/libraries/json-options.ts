/**
 * The options of `cjson`. They outlast the script that sets them, whichever thread runs the next one. Each thread has a copy, which it
 * brings up to date before a script and publishes after it. So a script that sets an option and puts it back disturbs none that runs
 * beside it.
 *
 *   uint32 words: [0] changes, ever   [1 + i] option i of `optionNames`: 0 for its default, else its number plus 1
 */
import { look } from '../countdown.ts';
import { LuaTable } from '../table.ts';
import { protect } from './library.ts';

export interface JsonValues {
  /** Sparse arrays become objects; otherwise they are an error. */
  convertsSparse: boolean;
  /** An array is sparse if its greatest index is above `sparseSafe`, and more than `sparseRatio` times the number of its elements; 0: never. */
  sparseRatio: number;
  sparseSafe: number;
  encodeDepthMax: number;
  decodeDepthMax: number;
  precision: number;
  keepsBuffer: boolean;
  /** What becomes of numbers that JSON does not have. */
  encodesInvalid: boolean | 'null';
  decodesInvalid: boolean;
  /** Arrays that are decoded get `arrayMetatable`, with which a table is an array again even if it is empty. */
  marksArrays: boolean;
}

export interface JsonOptions extends JsonValues {
  readonly arrayMetatable: LuaTable;
}

type Value = JsonValues[keyof JsonValues];

const defaults: Readonly<JsonValues> = {
  convertsSparse: false, sparseRatio: 2, sparseSafe: 10, encodeDepthMax: 1000, decodeDepthMax: 1000, precision: 14,
  keepsBuffer: true, encodesInvalid: false, decodesInvalid: true, marksArrays: false,
};
const optionNames = Object.keys(defaults) as readonly (keyof JsonValues)[];
/** The values of a switch by their numbers. */
const switchValues: readonly Value[] = [false, true, 'null'];

export class SharedJsonOptions {
  readonly options: JsonOptions = { ...defaults, arrayMetatable: new LuaTable() };
  readonly #words: Uint32Array;
  #seenChanges = 0;
  /** The options as the running script found them, once it has set any. */
  #found: JsonValues | undefined;

  constructor(words: Uint32Array = new Uint32Array(1 + optionNames.length)) {
    this.#words = words;
    protect(this.options.arrayMetatable);
  }

  set<Name extends keyof JsonValues>(name: Name, value: JsonValues[Name]): void {
    if (this.#found === undefined) look();
    this.#found ??= { ...this.options };
    (this.options as JsonValues)[name] = value;
  }

  beginScript(): void {
    if (this.#words[0] === this.#seenChanges) return;
    this.#seenChanges = Atomics.load(this.#words, 0);
    for (const [i, name] of optionNames.entries()) {
      const word = Atomics.load(this.#words, 1 + i);
      const value = word === 0 ? defaults[name] : typeof defaults[name] === 'number' ? word - 1 : switchValues[word - 1];
      Object.assign(this.options, { [name]: value });
    }
  }

  /** The options as plain data. */
  get values(): JsonValues {
    const { arrayMetatable: _, ...values } = this.options;
    return values;
  }

  /** Gives the running script the options with which it has begun in another thread. */
  resumeScript(values: JsonValues): void {
    Object.assign(this.options, values);
    this.#seenChanges = -1;
  }

  endScript(): void {
    const found = this.#found;
    if (found === undefined) return;
    this.#found = undefined;
    const changed = optionNames.filter((name) => this.options[name] !== found[name]);
    for (const name of changed) {
      const value = this.options[name];
      Atomics.store(this.#words, 1 + optionNames.indexOf(name), 1 + (typeof value === 'number' ? value : switchValues.indexOf(value)));
    }
    if (changed.length > 0) Atomics.add(this.#words, 0, 1);
  }

  /** Gives all options their defaults, in all threads. */
  reset(): void {
    this.#words.fill(0, 1);
    Atomics.add(this.#words, 0, 1);
  }
}
