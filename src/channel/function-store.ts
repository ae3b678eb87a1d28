/**
 * The libraries of functions, as all threads see them. Whoever finds that they have changed reads them anew, and compiles
 * those that it calls. They are changed with the locks of all shards, so two changes never meet.
 *
 *   int32 words: [0] changes of the bits, ever   [4 .. 15] a bit for each of the first functions that doors run
 */
import { assert } from '../base/assert.ts';
import { librariesBytes } from '../base/capacities.ts';
import { ArgumentCache } from './argument-cache.ts';
import type { Layout } from './layout.ts';
import { SharedValue } from './shared-value.ts';

export interface StoredFunction {
  readonly name: string;
  readonly description?: string;
  /** The function's flags by the names that FUNCTION LIST shows, such as `no-writes`. */
  readonly flags: readonly string[];
}

export interface StoredLibrary {
  readonly name: string;
  /** The library's text with the line that names it, one character a byte. */
  readonly source: string;
  readonly functions: readonly StoredFunction[];
  /** Whether its functions use no keys but those that they are called with. */
  readonly usesOnlyGivenKeys: boolean;
  /** Whether its functions may leave something in its variables for later calls. */
  readonly keepsState: boolean;
  /** The generation of the store when the library was loaded, which tells it from an earlier one of its name. */
  readonly generation: number;
}

/** A function that has run long enough for somebody to ask. */
export interface RunningFunction {
  readonly name: string;
  /** The command that has called it, shortened. */
  readonly command: readonly string[];
  /** The start of the call, in milliseconds since 1970. */
  readonly fromMs: number;
}

const changesWord = 0;
const firstShortWord = 4;
const wordCount = 16;
const shardsMax = 128;
const runningBytes = 8192;

export class FunctionStore {
  readonly #words: Int32Array;
  /** Returns the function that a shard runs. */
  readonly #runningOn: (shard: number) => SharedValue<RunningFunction | null>;
  /** Those of all shards, once somebody has asked. */
  #allRunning: readonly SharedValue<RunningFunction | null>[] | undefined;
  readonly #shared: SharedValue<readonly StoredLibrary[]>;
  /** The libraries from which the next fields follow. */
  #libraries: readonly StoredLibrary[] = [];
  /** Maps the names of functions, in lower case, to their libraries. */
  #owners = new Map<string, StoredLibrary>();
  /** The names, as calls have them, for which `keepsStateAt` has been asked. */
  readonly #keepsState = new ArgumentCache<boolean>();
  #hasState = false;
  /** Whether functions are short, by their names as calls have them. */
  readonly #areShort = new ArgumentCache<boolean>();

  constructor(layout: Layout) {
    this.#words = layout.words(wordCount);
    this.#runningOn = layout.each(shardsMax, (ofShard) => new SharedValue<RunningFunction | null>(ofShard, runningBytes, null));
    this.#shared = new SharedValue(layout, librariesBytes, this.#libraries);
  }

  /** A number that changes with the libraries. */
  get generation(): number {
    return this.#shared.generation;
  }

  /** All libraries, in the order in which they came. */
  get libraries(): readonly StoredLibrary[] {
    return this.#shared.value;
  }

  /** Returns the texts of all libraries, which make them again in this order. */
  sources(): readonly Buffer[] {
    return this.libraries.map(({ source }) => Buffer.from(source, 'latin1'));
  }

  get functionCount(): number {
    return this.libraries.reduce((sum, { functions }) => sum + functions.length, 0);
  }

  /** Bytes of all texts, with what there is to know of them. */
  get usedBytes(): number {
    return this.libraries.length === 0 ? 0 : this.#shared.usedBytes;
  }

  /** Returns the library that has a function of this name, in any case. */
  ownerOf(functionName: string): StoredLibrary | undefined {
    this.#refresh();
    return this.#owners.get(functionName.toLowerCase());
  }

  /** Returns the function of this name, in any case. */
  find(functionName: string): StoredFunction | undefined {
    const name = functionName.toLowerCase();
    return this.ownerOf(name)?.functions.find((each) => each.name.toLowerCase() === name);
  }

  /** Sets whether doors run a function. Its library is in use, so nobody changes it. */
  setShort(functionName: string, isShort: boolean): void {
    const place = this.#placeOf(functionName);
    if (place < 0 || this.#hasBit(place) === isShort) return;
    if (isShort) Atomics.or(this.#words, firstShortWord + (place >> 5), 1 << (place & 31));
    else Atomics.and(this.#words, firstShortWord + (place >> 5), ~(1 << (place & 31)));
    Atomics.add(this.#words, changesWord, 1);
  }

  /** Whether doors run the function whose name lies in these bytes. */
  isShortAt(bytes: Uint8Array, offset: number, length: number): boolean {
    this.#areShort.follow(this.generation, Atomics.load(this.#words, changesWord));
    const known = this.#areShort.find(bytes, offset, length);
    if (known !== undefined) return known;
    const place = this.#placeOf(latin1Of(bytes, offset, length));
    const isShort = place >= 0 && this.#hasBit(place);
    this.#areShort.set(bytes, offset, length, isShort);
    return isShort;
  }

  #hasBit(place: number): boolean {
    return (this.#words[firstShortWord + (place >> 5)]! & (1 << (place & 31))) !== 0;
  }

  /** Whether the function whose name lies in these bytes belongs to a library that keeps state. */
  keepsStateAt(bytes: Uint8Array, offset: number, length: number): boolean {
    this.#refresh();
    if (!this.#hasState) return false;
    const known = this.#keepsState.find(bytes, offset, length);
    if (known !== undefined) return known;
    const keepsState = this.ownerOf(latin1Of(bytes, offset, length))?.keepsState === true;
    this.#keepsState.set(bytes, offset, length, keepsState);
    return keepsState;
  }

  /** Returns the place of a function among those that have a bit; -1 if it is none of them. */
  #placeOf(functionName: string): number {
    const name = functionName.toLowerCase();
    const place = this.libraries.flatMap(({ functions }) => functions).findIndex((each) => each.name.toLowerCase() === name);
    return place < (wordCount - firstShortWord) * 32 ? place : -1;
  }

  /** Sets all libraries. Returns false if there is no room for them. */
  replace(libraries: readonly StoredLibrary[]): boolean {
    this.#words.fill(0, firstShortWord);
    return this.#shared.set(libraries);
  }

  /** The shard tells here which function it runs, and undefined once that has ended. */
  setRunning(shard: number, running: RunningFunction | undefined): void {
    assert(this.#runningOn(shard).set(running ?? null), 'what is told of a running function has room');
  }

  /** The function that some shard runs, if it takes long. */
  get running(): RunningFunction | undefined {
    this.#allRunning ??= Array.from({ length: shardsMax }, (_, shard) => this.#runningOn(shard));
    return this.#allRunning.map(({ value }) => value).find((running) => running !== null);
  }

  #refresh(): void {
    if (this.#libraries === this.libraries) return;
    this.#libraries = this.libraries;
    this.#hasState = this.#libraries.some(({ keepsState }) => keepsState);
    this.#keepsState.clear();
    this.#owners = new Map(this.#libraries.flatMap((library) => library.functions.map(({ name }) => [name.toLowerCase(), library] as const)));
  }
}

export function latin1Of(bytes: Uint8Array, offset: number, length: number): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset + offset, length).toString('latin1');
}
