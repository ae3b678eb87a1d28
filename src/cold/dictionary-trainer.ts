/**
 * Makes dictionaries of the small values that one thread compresses, which share more with each other than within
 * themselves. For each type it samples values, finds what they share (shared-pieces.ts), and adopts that if other
 * values take less with it than with the current dictionary. Then it rests until values shrink less than they did.
 *
 * It works a little for each value that it is shown, and so never holds a lock for long.
 */
import { type Dictionary, pack, zstd } from '../base/zstd.ts';
import { type Dictionaries, dictionaryBytesMax } from './dictionaries.ts';
import { formatDictionary } from './dictionary-format.ts';
import { findSharedPieces, type Samples } from './shared-pieces.ts';

/** A value that has just been compressed, or has not shrunk. */
export interface Shown {
  type: number;
  keyHash: number;
  plain: Uint8Array;
  packedBytes: number;
  /** Whether a client waits for it. Training then takes no longer than compression does. */
  isPaced: boolean;
}

type Learning<Result = void> = Generator<void, Result, Shown>;

/** The first dictionary comes soon, and the second from a sample that makes a good one. */
const [firstSampleBytes, sampleBytes] = [48 * 1024, 384 * 1024];
const bytesOfValueMax = 2048;
const contentBytesMax = dictionaryBytesMax - 1024;
/** The last values of a sample judge its dictionary: an eighth of them, and at most so many. */
const judgesMax = 48;
const gainMin = 0.05;
/** It takes as long to compress so many bytes as to do a step of training. */
const bytesPerStep = 16 * 1024;
/** A rest ends when a stretch of values takes a tenth more than the first did, and after so many stretches. */
const [stretchBytes, worseShare, stretchesMax] = [2 ** 20, 1.1, 256];

export class DictionaryTrainer {
  readonly dictionaries: Dictionaries;
  #byType: (Learning | undefined)[] = [];
  #generation = 0;

  constructor(dictionaries: Dictionaries) {
    this.dictionaries = dictionaries;
  }

  /** It may pack values itself. */
  show(shown: Shown): void {
    if (this.#generation !== this.dictionaries.generation) this.#byType = [];
    this.#generation = this.dictionaries.generation;
    (this.#byType[shown.type] ??= this.#learn(shown.type)).next(shown);
  }

  *#learn(type: number): Learning {
    const current = this.dictionaries.acquire(type);
    this.dictionaries.release(current);
    if (current === 0) yield* this.#train(type, firstSampleBytes);
    for (;;) {
      yield* this.#train(type, sampleBytes);
      yield* rest();
    }
  }

  *#train(type: number, goalBytes: number): Learning {
    const { bytes, starts } = yield* sample(goalBytes);
    const judgesFrom = starts.length - 1 - Math.min(judgesMax, starts.length >> 3);
    const search = findSharedPieces({ bytes, starts: starts.slice(0, judgesFrom + 1) }, contentBytesMax);
    let found = search.next();
    for (; found.done !== true; found = search.next()) yield* pause();
    const formatted = formatDictionary(found.value);
    if (formatted === undefined) return;
    yield* pause();
    const judges = starts.slice(judgesFrom + 1).map((end, i) => bytes.subarray(starts[judgesFrom + i], end));
    const [candidate, current] = [zstd().digest(formatted), this.dictionaries.acquire(type)];
    const gain = 1 - packedBytesOf(judges, candidate) / packedBytesOf(judges, this.dictionaries.at(current));
    zstd().release(candidate);
    this.dictionaries.release(current);
    if (gain > gainMin) this.dictionaries.add(type, formatted);
  }
}

/** Takes each key once, so that what one key has had many times does not count as shared. */
function* sample(goalBytes: number): Learning<Samples> {
  const bytes = new Uint8Array(goalBytes + bytesOfValueMax);
  const starts = [0];
  const keyHashes = new Set<number>();
  while (starts.at(-1)! < goalBytes) {
    const { keyHash, plain } = yield;
    if (keyHashes.has(keyHash)) continue;
    keyHashes.add(keyHash);
    bytes.set(plain.subarray(0, bytesOfValueMax), starts.at(-1));
    starts.push(starts.at(-1)! + Math.min(plain.length, bytesOfValueMax));
  }
  return { bytes, starts };
}

function* pause(): Learning {
  for (let bytes = 0; bytes < bytesPerStep;) {
    const { plain, isPaced } = yield;
    bytes += isPaced ? plain.length : bytesPerStep;
  }
}

function* rest(): Learning {
  let firstShare = 0;
  for (let stretches = 0; stretches < stretchesMax; stretches++) {
    let [plainBytes, packedBytes] = [0, 0];
    while (plainBytes < stretchBytes) {
      const shown = yield;
      plainBytes += shown.plain.length;
      packedBytes += shown.packedBytes;
    }
    firstShare ||= packedBytes / plainBytes;
    if (packedBytes / plainBytes > firstShare * worseShare) return;
  }
}

function packedBytesOf(values: readonly Uint8Array[], dictionary: Dictionary | undefined): number {
  return values.reduce((sum, value) => sum + pack(value, value.length, dictionary)!.length, 0);
}
