/**
 * Makes dictionaries of the small values that one thread compresses, which share more with each other than within themselves. A candidate is
 * the beginnings of some dozen values. It is adopted if the values that follow take a tenth less with it than with the newest dictionary, or
 * with none. That is tried again now and then, since data changes.
 */
import { type Dictionary, zstd } from '../base/zstd.ts';
import { type Dictionaries, dictionaryBytes } from './dictionaries.ts';

const smallBytesMax = 2048;
const sampleBytesMax = 512;
const trialCount = 48;
const gainMin = 0.1;
/** So many small values pass between two candidates, which keeps their cost below a percent. */
const restCount = 20_000;
/** zstd takes content that begins with its magic number for a dictionary in its own format, so the first bytes stay 0. */
const firstSampleAt = 4;

export class DictionaryTrainer {
  readonly dictionaries: Dictionaries;
  #content: Uint8Array | undefined;
  #filledBytes = firstSampleAt;
  #trials: Uint8Array[] = [];
  #restLeft = 0;

  constructor(dictionaries: Dictionaries) {
    this.dictionaries = dictionaries;
  }

  /** Has to be called before a value is compressed, since it may make frames itself. */
  note(value: Uint8Array): void {
    if (value.length > smallBytesMax || this.dictionaries.isFull || this.#restLeft-- > 0) return;
    const content = this.#content ??= new Uint8Array(dictionaryBytes);
    if (this.#filledBytes < dictionaryBytes) {
      const sample = value.subarray(0, Math.min(sampleBytesMax, dictionaryBytes - this.#filledBytes));
      content.set(sample, this.#filledBytes);
      this.#filledBytes += sample.length;
    } else if (this.#trials.push(new Uint8Array(value)) === trialCount) {
      this.#judge(content);
      this.#filledBytes = firstSampleAt;
      this.#trials = [];
      this.#restLeft = restCount;
    }
  }

  #judge(content: Uint8Array): void {
    const { newest } = this.dictionaries;
    const digest = zstd().digest(content);
    const gain = 1 - this.#trialBytes({ content, digest }) / this.#trialBytes(this.dictionaries.at(newest));
    zstd().release(digest);
    if (gain > gainMin) this.dictionaries.add(newest, content);
  }

  #trialBytes(dictionary: Dictionary | undefined): number {
    return this.#trials.reduce((sum, value) => sum + (zstd().compress(value, value.length, dictionary) ?? value).length, 0);
  }
}
