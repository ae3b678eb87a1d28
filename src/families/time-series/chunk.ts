/**
 * A chunk holds samples in the order of time, compressed as in Gorilla (Pelkonen et al., 2015) with the bits that Redis has in RDB files.
 *
 *   granule 0-4   first time, last time, last step, first value, last value (float64)
 *           5     number of samples, number of bits
 *           6     leading and trailing zeros of the window
 *           7-9   the step, the value, the number of bits and the window before the last sample, so that it can be taken back
 *           10-   the samples from the second on, from the lowest bit of each word
 *
 *   time    up to six 1 bits, ended by a 0 unless six, choose 0, 5, 8, 11, 15, 32 or 64 bits of the signed change of the step
 *   value   0: unchanged. 1 0: the xor with the last value, in the window. 1 1: 5 bits of leading zeros, 6 of length - 1, the xor
 */
import { uint32Range } from '../../base/uint32-range.ts';
import type { Arena } from '../../memory/arena.ts';

/** Float64 indexes from the chunk's address. */
export const Field = { firstTime: 0, lastTime: 1, lastStep: 2, firstValue: 3, lastValue: 4, stepBefore: 7, valueBefore: 8 } as const;
/** Int32 indexes from twice the chunk's address. */
export const Word = { lastValue: 8, count: 10, bits: 11, leading: 12, trailing: 13, bitsBefore: 18, windowBefore: 19, data: 20 } as const;
export const headerBytes = Word.data * 4;
/** The most bytes that a sample adds, rounded up to words. */
export const sampleBytesMax = 24;

const stepWidths = [0, 5, 8, 11, 15, 32, 64];
const windowBits = 11;
const double = new Float64Array(1);
const halves = new Int32Array(double.buffer);

/** Carries a time and a value between functions without boxing them. */
export class Sample {
  time = 0;
  value = 0;

  set(time: number, value: number): this {
    this.time = time;
    this.value = value;
    return this;
  }
}

export interface Samples {
  readonly times: Float64Array;
  readonly values: Float64Array;
}

export function formatChunk({ i32 }: Arena, chunk: number): void {
  i32.fill(0, chunk * 2, chunk * 2 + Word.data);
  i32[chunk * 2 + Word.leading] = i32[chunk * 2 + Word.trailing] = 32;
}

/** Appends a later sample, unless the chunk would then have more than `bitsMax` bits. The block has room for `sampleBytesMax` more. */
export function appendSample({ i32, f64 }: Arena, chunk: number, sample: Sample, bitsMax: number): boolean {
  const at = chunk * 2;
  if (i32[at + Word.count] === 0) {
    f64[chunk + Field.firstTime] = sample.time;
    f64[chunk + Field.firstValue] = sample.value;
  } else if (!encode(i32, f64, chunk, sample, bitsMax)) {
    return false;
  }
  f64[chunk + Field.lastTime] = sample.time;
  f64[chunk + Field.lastValue] = sample.value;
  i32[at + Word.count]! += 1;
  return true;
}

/** Takes the last sample back. Another has to be appended before anything else is done with the chunk. */
export function retractSample({ i32, f64 }: Arena, chunk: number): void {
  const at = chunk * 2;
  if (--i32[at + Word.count]! === 0) return;
  f64[chunk + Field.lastTime]! -= f64[chunk + Field.lastStep]!;
  f64[chunk + Field.lastStep] = f64[chunk + Field.stepBefore]!;
  f64[chunk + Field.lastValue] = f64[chunk + Field.valueBefore]!;
  i32[at + Word.bits] = i32[at + Word.bitsBefore]!;
  i32[at + Word.leading] = i32[at + Word.windowBefore]! >> 8;
  i32[at + Word.trailing] = i32[at + Word.windowBefore]! & 0xff;
}

export function decodeChunk({ i32, f64 }: Arena, chunk: number): Samples {
  const first = new Sample().set(f64[chunk + Field.firstTime]!, f64[chunk + Field.firstValue]!);
  return decode(new BitReader(i32, chunk * 2 + Word.data), i32[chunk * 2 + Word.count]!, first);
}

/** Decodes `count` samples, at least one. Any bits decode to something: for those of others, the caller checks the times and `bits.position`. */
export function decode(bits: BitReader, count: number, first: Sample): Samples {
  const buffer = new ArrayBuffer(count * 16);
  const [times, values, words] = [new Float64Array(buffer, 0, count), new Float64Array(buffer, count * 8), new Int32Array(buffer, count * 8)];
  times[0] = first.time;
  values[0] = first.value;
  for (let i = 1, step = 0, leading = 32, trailing = 32; i < count; i++) {
    let ones = 0;
    while (ones < 6 && bits.read(1) === 1) ones++;
    const width = stepWidths[ones]!;
    if (width === 64) step += (bits.read(32) >>> 0) + bits.read(32) * uint32Range;
    else if (width > 0) step += (bits.read(width) << (32 - width)) >> (32 - width);
    times[i] = times[i - 1]! + step;
    let [low, high] = [0, 0];
    if (bits.read(1) === 1) {
      if (bits.read(1) === 1) {
        leading = bits.read(5);
        trailing = Math.max(0, 63 - leading - bits.read(6));
      }
      if (trailing < 32) low = bits.read(32 - trailing) << trailing;
      const highTrailing = Math.max(0, trailing - 32);
      high = bits.read(32 - leading - highTrailing) << highTrailing;
    }
    words[i * 2] = words[i * 2 - 2]! ^ low;
    words[i * 2 + 1] = words[i * 2 - 1]! ^ high;
  }
  return { times, values };
}

export class BitReader {
  position = 0;
  readonly #words: Int32Array;
  readonly #base: number;

  constructor(words: Int32Array, base: number) {
    this.#words = words;
    this.#base = base;
  }

  /** Reads up to 32 bits. Those behind the words are 0. */
  read(count: number): number {
    const [word, shift] = [this.#base + (this.position >>> 5), this.position & 31];
    this.position += count;
    const bits = (this.#words[word]! >>> shift) | (shift + count > 32 ? this.#words[word + 1]! << (32 - shift) : 0);
    return count === 32 ? bits : bits & ~(-1 << count);
  }
}

/** Writes behind the chunk's bits, and counts them only if they fit. */
function encode(i32: Int32Array, f64: Float64Array, chunk: number, sample: Sample, bitsMax: number): boolean {
  const at = chunk * 2;
  const data = at + Word.data;
  const step = sample.time - f64[chunk + Field.lastTime]!;
  const change = step - f64[chunk + Field.lastStep]!;
  const start = i32[at + Word.bits]!;
  const magnitude = change < 0 ? -change - 1 : change;
  const ones = change === 0 ? 0 : magnitude < 16 ? 1 : magnitude < 128 ? 2 : magnitude < 1024 ? 3 : magnitude < 16_384 ? 4 : magnitude < 2 ** 31 ? 5 : 6;
  let end = put(i32, data, start, (1 << ones) - 1, Math.min(ones + 1, 6));
  end = put(i32, data, end, change | 0, Math.min(32, stepWidths[ones]!));
  if (ones === 6) end = put(i32, data, end, Math.floor(change / uint32Range), 32);

  double[0] = sample.value;
  const low = halves[0]! ^ i32[at + Word.lastValue]!;
  const high = halves[1]! ^ i32[at + Word.lastValue + 1]!;
  let leading = i32[at + Word.leading]!;
  let trailing = i32[at + Word.trailing]!;
  if ((low | high) === 0) {
    end = put(i32, data, end, 0, 1);
  } else {
    const ownLeading = Math.min(31, Math.clz32(high));
    const ownTrailing = low === 0 ? 63 - Math.clz32(high & -high) : 31 - Math.clz32(low & -low);
    const keepsWindow = ownLeading >= leading && ownTrailing >= trailing && ownLeading + ownTrailing - leading - trailing < windowBits;
    end = put(i32, data, end, keepsWindow ? 1 : 3, 2);
    if (!keepsWindow) {
      leading = ownLeading;
      trailing = ownTrailing;
      end = put(i32, data, end, leading | ((63 - leading - trailing) << 5), windowBits);
    }
    if (trailing < 32) end = put(i32, data, end, low >>> trailing, 32 - trailing);
    const highTrailing = Math.max(0, trailing - 32);
    end = put(i32, data, end, high >>> highTrailing, 32 - leading - highTrailing);
  }
  if (end > bitsMax) {
    put(i32, data, start, 0, 0);
    return false;
  }
  f64[chunk + Field.stepBefore] = f64[chunk + Field.lastStep]!;
  f64[chunk + Field.valueBefore] = f64[chunk + Field.lastValue]!;
  i32[at + Word.bitsBefore] = start;
  i32[at + Word.windowBefore] = (i32[at + Word.leading]! << 8) | i32[at + Word.trailing]!;
  f64[chunk + Field.lastStep] = step;
  i32[at + Word.bits] = end;
  i32[at + Word.leading] = leading;
  i32[at + Word.trailing] = trailing;
  return true;
}

/** Writes the lowest `count` bits, up to 32, and zeros in the rest of the word. Returns the position behind them. */
function put(i32: Int32Array, data: number, position: number, value: number, count: number): number {
  const word = data + (position >>> 5);
  const shift = position & 31;
  const bits = count === 32 ? value : value & ~(-1 << count);
  i32[word] = (i32[word]! & ~(-1 << shift)) | (bits << shift);
  if (shift + count > 32) i32[word + 1] = bits >>> (32 - shift);
  return position + count;
}
