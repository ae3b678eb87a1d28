/**
 * Scripts, as all threads see them: the texts, and what shards that run one are doing. Whoever is asked for a digest
 * finds its script here and compiles it for itself.
 *
 *   int32 words: [0] lock   [1] generation   [2] bytes of records   [3] scripts that were only evaluated
 *                [4] shards held up by a long script   [5] scripts   [6] scripts that had to make room, ever
 *                [7] changes of traits   [1088] uses of evaluated scripts, ever
 *                [16 + 2s] shard s: a ScriptState and a ScriptKind   [17 + 2s] 1 while it is held up, and its ScriptKind
 *                [1024, 1025] the state of math.random   [1040 ..] the options of cjson for scripts   [1056 ..] for functions
 *   then records: 40 digits of the SHA-1 | traits | length | use slot | text, up to a multiple of four bytes
 *
 * Records are only added. When they fill the room, or there are too many that nobody asked to keep, the least recently
 * used of these go, and a new generation begins. Records move then, and a call takes no lock. So each such script has a
 * slot outside the records, with the number of its last use.
 */
import { assert } from '../base/assert.ts';
import { scriptRecordsBytes } from '../base/capacities.ts';
import { crypto } from '../base/lazy-modules.ts';
import { ArgumentCache } from './argument-cache.ts';
import { FunctionStore, latin1Of } from './function-store.ts';
import type { Layout } from './layout.ts';
import { locked } from './shared-lock.ts';

export const ScriptState = {
  none: 0,
  running: 1,
  /** The script has written, and goes on to its end. */
  writing: 2,
  /** The script has been killed, and ends as soon as it looks. */
  killed: 3,
} as const;

/** What clients have called: each kind has a command of its own that kills it. */
export const ScriptKind = {
  script: 0,
  function: 4,
} as const;

/** What has become of the attempt to kill. */
export interface KillReport {
  readonly killed: number;
  /** The number of scripts that have written, which are not killed. */
  readonly writing: number;
  /** The number of scripts of the other kind. */
  readonly others: number;
}

export const ScriptTrait = {
  /** SCRIPT LOAD has put the script here, so it stays. */
  loaded: 1,
  /** The script uses no keys but those that it is called with. */
  usesOnlyGivenKeys: 2,
  /** The script's last calls were short, so doors run it (scripting/placement.ts). */
  isShort: 4,
  /** The script says what it needs, and the traits below are what it has said. */
  declaresFlags: 8,
  noWrites: 16,
  allowsOom: 32,
  allowsStale: 64,
  /** Each key that the script uses begins with one of those that it is called with. */
  keysBeginWithGiven: 1024,
} as const;

export interface StoredScript {
  readonly text: string;
  readonly traits: number;
}

const lockWord = 0;
const generationWord = 1;
const usedWord = 2;
const evaluatedWord = 3;
const heldUpWord = 4;
const countWord = 5;
const evictedWord = 6;
const changesWord = 7;
const firstShardWord = 16;
const randomWord = 1024;
const firstJsonWord = 1040;
const jsonWords = 16;
const usesWord = 1088;
const kindBit = ScriptKind.function;
const headWords = 4096;
const digestBytes = 40;
const traitsAt = 40;
const lengthAt = 44;
const useSlotAt = 48;
const textAt = 52;
/** The number of evaluated scripts that stay when others go. Up to twice as many are there. */
const evaluatedKept = 500;
/** The use slot of scripts that are never evicted. */
const noSlot = -1;

/** What a door needs to know of a script for each call. */
interface CallFacts {
  readonly traits: number;
  readonly useSlot: number;
}

export class ScriptStore {
  readonly functions: FunctionStore;
  readonly #words: Int32Array;
  readonly #records: Buffer;
  /** For each use slot, the number of its script's last use, and whether it has a script. */
  readonly #lastUses: Int32Array;
  readonly #isSlotTaken: Uint8Array;
  /** Maps the digests of the records that have been read to their offsets. */
  readonly #index = new Map<string, number>();
  #readBytes = 0;
  #generation = 0;
  /** The traits of scripts, by their digests and by their texts. */
  readonly #traitsByDigest = new ArgumentCache<CallFacts>();
  readonly #traitsByText = new ArgumentCache<CallFacts>();

  constructor(layout: Layout) {
    this.#words = layout.words(headWords);
    this.#lastUses = layout.words(2 * evaluatedKept);
    this.#isSlotTaken = layout.bytes(2 * evaluatedKept);
    this.#records = layout.text(scriptRecordsBytes);
    this.functions = new FunctionStore(layout);
  }

  /** The memory for the state of `math.random`. */
  get randomState(): BigInt64Array {
    return new BigInt64Array(this.#words.buffer, this.#words.byteOffset + randomWord * 4, 1);
  }

  /** Returns the memory for the options of `cjson`, of which each ScriptKind has its own. */
  jsonOptionsOf(kind: number): Uint32Array {
    const first = firstJsonWord + (kind === ScriptKind.script ? 0 : jsonWords);
    return new Uint32Array(this.#words.buffer, this.#words.byteOffset + first * 4, jsonWords);
  }

  /** A number that changes when scripts are removed. To ask takes no more than a look at memory: the rings between threads keep the order. */
  get generation(): number {
    return this.#words[generationWord]!;
  }

  get count(): number {
    return Atomics.load(this.#words, countWord);
  }

  /** Bytes of all texts, with what finds them. */
  get usedBytes(): number {
    return Atomics.load(this.#words, usedWord);
  }

  /** How many scripts had to make room for others since the start. */
  get evictedCount(): number {
    return Atomics.load(this.#words, evictedWord);
  }

  find(digest: string): StoredScript | undefined {
    return this.#locked(() => {
      const at = this.#index.get(digest);
      if (at === undefined) return undefined;
      const length = this.#records.readInt32LE(at + lengthAt);
      return { text: this.#records.toString('latin1', at + textAt, at + textAt + length), traits: this.#records.readInt32LE(at + traitsAt) };
    });
  }

  /** Returns the texts of all scripts. */
  texts(): string[] {
    return this.#locked(() => [...this.#index.keys()]).flatMap((digest) => this.find(digest)?.text ?? []);
  }

  /** Returns the traits of the script whose digest lies in these bytes, or 0 if there is none. */
  traitsAt(bytes: Uint8Array, offset: number, length: number): number {
    return this.#factsAt(bytes, offset, length, false)?.traits ?? 0;
  }

  /** Returns the traits of the script whose text lies in these bytes, or 0 if nobody has evaluated it yet. */
  traitsOfText(bytes: Uint8Array, offset: number, length: number): number {
    return this.#factsAt(bytes, offset, length, true)?.traits ?? 0;
  }

  /** Notes a use of the script whose text, or else digest, lies in these bytes. Returns whether it is here. */
  noteUseOf(bytes: Uint8Array, offset: number, length: number, isText: boolean): boolean {
    const facts = this.#factsAt(bytes, offset, length, isText);
    if (facts !== undefined) this.noteUse(facts.useSlot);
    return facts !== undefined;
  }

  /** Returns what `noteUse` needs for a script. It holds for this generation; later it only favours another script. */
  useSlotOf(digest: string): number {
    return this.#factsOf(digest)?.useSlot ?? noSlot;
  }

  /** Makes a script the most recently used. A row of calls of one script writes no shared memory. */
  noteUse(slot: number): void {
    if (slot !== noSlot && this.#lastUses[slot] !== this.#words[usesWord]) this.#markUse(slot);
  }

  /** Returns those of the digests whose scripts are not here. */
  missingOf(digests: readonly string[]): string[] {
    return this.#locked(() => digests.filter((digest) => !this.#index.has(digest)));
  }

  traitsOf(digest: string): number {
    return this.#factsOf(digest)?.traits ?? 0;
  }

  /** Keeps a script, or adds traits to it. Returns false if there is no room. */
  add(digest: string, { text, traits }: StoredScript): boolean {
    return this.#locked(() => {
      const known = this.#index.get(digest);
      if (known !== undefined) return this.#changeTraits(known, traits, 0);
      const bytes = textAt + ((text.length + 3) & ~3);
      const isFull = (): boolean => this.#words[usedWord]! + bytes > this.#records.length;
      if (this.#words[evaluatedWord]! >= 2 * evaluatedKept) this.#evict(evaluatedKept);
      while (isFull() && this.#words[evaluatedWord]! > 0) this.#evict(this.#words[evaluatedWord]! >> 1);
      if (isFull()) return false;
      this.#append(digest, text, traits, bytes);
      return true;
    });
  }

  /** Sets whether doors run a script, which may be gone. */
  setShort(digest: string, isShort: boolean): void {
    this.#locked(() => {
      const known = this.#index.get(digest);
      if (known !== undefined) this.#changeTraits(known, isShort ? ScriptTrait.isShort : 0, ScriptTrait.isShort);
    });
  }

  clear(): void {
    this.#locked(() => {
      this.#words[usedWord] = this.#words[evaluatedWord] = this.#words[countWord] = 0;
      this.#isSlotTaken.fill(0);
      this.#beginGeneration();
    });
  }

  // Scripts that run.

  /** The shard calls this when a script begins, or is resumed. */
  begin(shard: number, kind: number, hasWritten = false): void {
    const state = hasWritten ? ScriptState.writing : ScriptState.running;
    Atomics.store(this.#words, firstShardWord + 2 * shard, state | kind);
  }

  /** The shard calls this when a script has ended. */
  end(shard: number): void {
    Atomics.store(this.#words, firstShardWord + 2 * shard, ScriptState.none);
  }

  /** Notes that the script is about to write. Returns false if it has been killed. */
  beginWriting(shard: number): boolean {
    const at = firstShardWord + 2 * shard;
    const kind = this.#words[at]! & kindBit;
    return Atomics.compareExchange(this.#words, at, ScriptState.running | kind, ScriptState.writing | kind) !== (ScriptState.killed | kind);
  }

  isKilled(shard: number): boolean {
    return (Atomics.load(this.#words, firstShardWord + 2 * shard) & ~kindBit) === ScriptState.killed;
  }

  /** Kills all scripts of a kind that can be. */
  kill(shardCount: number, kind: number): KillReport {
    let [killed, writing, others] = [0, 0, 0];
    for (let shard = 0; shard < shardCount; shard++) {
      const at = firstShardWord + 2 * shard;
      const found = Atomics.compareExchange(this.#words, at, ScriptState.running | kind, ScriptState.killed | kind);
      if (found === (ScriptState.running | kind)) killed++;
      else if ((found & ~kindBit) === ScriptState.writing) writing++;
      else if ((found & ~kindBit) === ScriptState.running) others++;
    }
    return { killed, writing, others };
  }

  /** Notes that a shard is held up by a script that takes long. */
  holdUp(shard: number, kind: number): void {
    if (Atomics.exchange(this.#words, firstShardWord + 2 * shard + 1, 1 | kind) === 0) Atomics.add(this.#words, heldUpWord, 1);
  }

  /** Notes that a shard is held up no more. */
  letGo(shard: number): void {
    if (Atomics.exchange(this.#words, firstShardWord + 2 * shard + 1, 0) !== 0) Atomics.sub(this.#words, heldUpWord, 1);
  }

  /** Whether any shard is held up. To ask takes no more than a look at memory. */
  get hasHeldUp(): boolean {
    return this.#words[heldUpWord] !== 0;
  }

  isHeldUp(shard: number): boolean {
    return this.#words[firstShardWord + 2 * shard + 1] !== 0;
  }

  /** The kind of what holds any shard up. */
  get kindHoldingUp(): number {
    for (let at = firstShardWord + 1; at < randomWord; at += 2) if (this.#words[at] !== 0) return this.#words[at]! & kindBit;
    return ScriptKind.script;
  }

  /** Works with the records while no other thread does, all of them in the index. */
  #locked<Result>(work: () => Result): Result {
    return locked(this.#words, lockWord, () => {
      this.#readNew();
      return work();
    });
  }

  #factsAt(bytes: Uint8Array, offset: number, length: number, isText: boolean): CallFacts | undefined {
    const cache = isText ? this.#traitsByText : this.#traitsByDigest;
    cache.follow(this.generation, this.#words[changesWord]!);
    const known = cache.find(bytes, offset, length);
    if (known !== undefined) return known;
    const argument = latin1Of(bytes, offset, length);
    const facts = this.#factsOf(isText ? digestOf(argument) : argument.toLowerCase());
    if (facts !== undefined) cache.set(bytes, offset, length, facts);
    return facts;
  }

  #factsOf(digest: string): CallFacts | undefined {
    return this.#locked(() => {
      const at = this.#index.get(digest);
      if (at === undefined) return undefined;
      return { traits: this.#records.readInt32LE(at + traitsAt), useSlot: this.#slotAt(at) };
    });
  }

  #changeTraits(record: number, added: number, removed: number): true {
    const before = this.#records.readInt32LE(record + traitsAt);
    const traits = (before & ~removed) | added;
    if ((traits & ~before & ScriptTrait.loaded) !== 0) this.#releaseSlot(record);
    this.#records.writeInt32LE(traits, record + traitsAt);
    if (traits !== before) Atomics.add(this.#words, changesWord, 1);
    return true;
  }

  #readNew(): void {
    if (this.#generation !== this.#words[generationWord]) {
      this.#generation = this.#words[generationWord]!;
      this.#readBytes = 0;
      this.#index.clear();
    }
    while (this.#readBytes < this.#words[usedWord]!) {
      const at = this.#readBytes;
      this.#index.set(this.#records.toString('latin1', at, at + digestBytes), at);
      this.#readBytes += this.#sizeAt(at);
    }
  }

  #sizeAt(at: number): number {
    return textAt + ((this.#records.readInt32LE(at + lengthAt) + 3) & ~3);
  }

  #append(digest: string, text: string, traits: number, bytes: number): void {
    assert(digest.length === digestBytes, 'a digest has 40 digits');
    const at = this.#words[usedWord]!;
    this.#records.write(digest, at, 'latin1');
    this.#records.writeInt32LE(traits, at + traitsAt);
    this.#records.writeInt32LE(text.length, at + lengthAt);
    this.#records.write(text, at + textAt, 'latin1');
    this.#words[usedWord]! += bytes;
    this.#words[countWord]! += 1;
    this.#records.writeInt32LE((traits & ScriptTrait.loaded) === 0 ? this.#takeSlot() : noSlot, at + useSlotAt);
    this.#readNew();
  }

  #slotAt(record: number): number {
    return this.#records.readInt32LE(record + useSlotAt);
  }

  #takeSlot(): number {
    const slot = this.#isSlotTaken.indexOf(0);
    assert(slot >= 0, 'each evaluated script has a use slot');
    this.#isSlotTaken[slot] = 1;
    this.#words[evaluatedWord]! += 1;
    this.#markUse(slot);
    return slot;
  }

  #releaseSlot(record: number): void {
    this.#isSlotTaken[this.#slotAt(record)] = 0;
    this.#records.writeInt32LE(noSlot, record + useSlotAt);
    this.#words[evaluatedWord]! -= 1;
  }

  #markUse(slot: number): void {
    this.#lastUses[slot] = Atomics.add(this.#words, usesWord, 1) + 1;
  }

  /** Removes evaluated scripts but the `kept` that were used last. */
  #evict(kept: number): void {
    // Calls go on meanwhile, so the count is read behind the slots. It wraps around.
    const lastUses = this.#lastUses.slice();
    const useCount = Atomics.load(this.#words, usesWord);
    const ageOf = (record: number): number => (useCount - lastUses[this.#slotAt(record)]!) >>> 0;
    const evaluated = [...this.#index.values()].filter((record) => this.#slotAt(record) !== noSlot);
    const victims = new Set(evaluated.toSorted((a, b) => ageOf(a) - ageOf(b)).slice(kept));
    for (const record of victims) this.#releaseSlot(record);
    const removed = victims.size;
    let to = 0;
    for (let at = 0, size = 0; at < this.#words[usedWord]!; at += size) {
      size = this.#sizeAt(at);
      if (victims.has(at)) continue;
      this.#records.copyWithin(to, at, at + size);
      to += size;
    }
    this.#words[usedWord] = to;
    this.#words[countWord]! -= removed;
    this.#words[evictedWord]! += removed;
    this.#beginGeneration();
    this.#readNew();
  }

  #beginGeneration(): void {
    Atomics.add(this.#words, generationWord, 1);
  }
}

export function digestOf(text: string): string {
  return crypto().hash('sha1', Buffer.from(text, 'latin1'), 'hex');
}
