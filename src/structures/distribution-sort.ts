/**
 * A stable sort of elements that each have a number as their key. It deals them into as many buckets as there are
 * elements, evenly between the least and the greatest key, and then sorts each bucket in the same way. Usual keys take
 * linear time. Equal keys, and those that a few rounds have not separated, are sorted by comparisons.
 */

/** Compares two elements: negative, zero or positive as element `i` comes before, with or after `j`. */
export type Compare = (i: number, j: number) => number;

const insertedMax = 12;
const roundsMax = 6;
/** Memory for more elements than these is not kept. */
const keptCountMax = 2 ** 16;

export class DistributionSort {
  /** The caller fills in the key of each element. NaN is no key. */
  keys: Float64Array = new Float64Array(0);
  /** The numbers of the elements, which `sort` puts in order. */
  order: Int32Array = new Int32Array(0);
  #dealt: Int32Array = new Int32Array(0);
  #starts: Int32Array = new Int32Array(0);
  #compareTies: Compare | undefined;

  /** Makes room for `count` elements, and puts them in the order of their numbers. */
  begin(count: number): void {
    if (count > this.keys.length) this.#resize(Math.max(count, Math.min(2 * count, keptCountMax)));
    const { order } = this;
    for (let i = 0; i < count; i++) order[i] = i;
  }

  /** `compareTies` orders elements with equal keys. */
  sort(count: number, compareTies?: Compare): void {
    this.#compareTies = compareTies;
    this.#sortRange(0, count, roundsMax);
  }

  end(): void {
    if (this.keys.length > keptCountMax) this.#resize(0);
  }

  #resize(count: number): void {
    this.keys = new Float64Array(count);
    this.order = new Int32Array(count);
    this.#dealt = new Int32Array(count);
    this.#starts = new Int32Array(count + 1);
  }

  #sortRange(from: number, to: number, roundsLeft: number): void {
    if (to - from <= insertedMax) return this.#insertEach(from, to);
    const { keys, order } = this;
    let least = Infinity;
    let greatest = -Infinity;
    for (let at = from; at < to; at++) {
      const key = keys[order[at]!]!;
      if (key < least) least = key;
      if (key > greatest) greatest = key;
    }
    const scale = (to - from - 1) / (greatest - least);
    if (least === greatest && this.#compareTies === undefined) return undefined;
    if (roundsLeft === 0 || !(scale > 0 && scale < Infinity)) return this.#compareAll(from, to);
    this.#deal(from, to, least, scale);
    let start = from;
    let bucket = 0;
    for (let at = from + 1; at <= to; at++) {
      const next = at === to ? -1 : ((keys[order[at]!]! - least) * scale) | 0;
      if (next === bucket) continue;
      if (at - start > 1) this.#sortRange(start, at, roundsLeft - 1);
      start = at;
      bucket = next;
    }
    return undefined;
  }

  #deal(from: number, to: number, least: number, scale: number): void {
    const { keys, order } = this;
    const dealt = this.#dealt;
    const starts = this.#starts;
    for (let bucket = 0; bucket <= to - from; bucket++) starts[bucket] = 0;
    for (let at = from; at < to; at++) {
      const element = (dealt[at] = order[at]!);
      starts[(((keys[element]! - least) * scale) | 0) + 1]!++;
    }
    for (let bucket = 1; bucket < to - from; bucket++) starts[bucket]! += starts[bucket - 1]!;
    for (let at = from; at < to; at++) {
      const element = dealt[at]!;
      order[from + starts[((keys[element]! - least) * scale) | 0]!++] = element;
    }
  }

  #insertEach(from: number, to: number): void {
    const { order } = this;
    for (let next = from + 1; next < to; next++) {
      const element = order[next]!;
      let at = next;
      for (; at > from && this.#compare(order[at - 1]!, element) > 0; at--) order[at] = order[at - 1]!;
      order[at] = element;
    }
  }

  #compareAll(from: number, to: number): void {
    this.order.subarray(from, to).sort((i, j) => this.#compare(i, j));
  }

  #compare(i: number, j: number): number {
    const { keys } = this;
    return keys[i]! < keys[j]! ? -1 : keys[i]! > keys[j]! ? 1 : (this.#compareTies?.(i, j) ?? 0);
  }
}
