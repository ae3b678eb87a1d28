/**
 * The estimates of a t-digest, by the interpolation of Dunning and Ertl (2019). Half of a centroid's weight lies on each side of its
 * mean, evenly spread up to the next one. A centroid of weight 1 is an observation and is not spread, nor are the least and the
 * greatest observation. The order of operations is that which gives Redis's results to the last digit.
 */
export class Distribution {
  /** Means and weights by turns, sorted and combined. */
  readonly centroids: Float64Array;
  /** The number of observations. */
  readonly total: number;
  readonly min: number;
  readonly max: number;

  constructor(centroids: Float64Array, total: number, min: number, max: number) {
    this.centroids = centroids;
    this.total = total;
    this.min = min;
    this.max = max;
  }

  /** Returns the value below which a fraction of the observations lie. */
  quantile(fraction: number): number {
    const { centroids, total, min, max } = this;
    if (total === 0) return Number.NaN;
    if (centroids.length === 2) return centroids[0]!;
    const rank = fraction * total;
    const last = centroids.length - 2;
    const [firstHalf, lastHalf] = [centroids[1]! / 2, centroids[last + 1]! / 2];
    if (rank < 1) return min;
    if (rank >= total - 1) return max;
    if (rank < firstHalf) return within(min + ((rank - 1) / (firstHalf - 1)) * (centroids[0]! - min), min, centroids[0]!);
    if (total - rank <= lastHalf) return within(max - ((total - rank - 1) / (lastHalf - 1)) * (max - centroids[last]!), centroids[last]!, max);
    for (let at = 0, from = firstHalf; at < last; at += 2) {
      const to = from + (centroids[at + 1]! + centroids[at + 3]!) / 2;
      if (rank < to) return this.#valueBetween(at, rank - from, to - rank);
      from = to;
    }
    return max;
  }

  /** Returns the fraction of the observations that are below a value, and half of those that equal it. */
  cdf(value: number): number {
    const { centroids, total, min, max } = this;
    if (total === 0) return Number.NaN;
    if (value < min || value > max) return value < min ? 0 : 1;
    if (centroids.length === 2) return 0.5;
    const last = centroids.length - 2;
    if (value < centroids[0]!) return tailWeight(value - min, centroids[0]! - min, centroids[1]!) / total;
    if (value > centroids[last]!) return 1 - tailWeight(max - value, max - centroids[last]!, centroids[last + 1]!) / total;
    let [at, below] = [0, 0];
    for (; centroids[at]! < value; at += 2) below += centroids[at + 1]!;
    if (centroids[at]! > value) return this.#weightBelow(value, at - 2, below) / total;
    if (at === last) return 1 - 0.5 / total;
    let equal = 0;
    for (; at <= last && centroids[at] === value; at += 2) equal += centroids[at + 1]!;
    return (below + equal / 2) / total;
  }

  /** Returns the rank of a value among the observations, from 0: -1 before the first, their number behind the last, and -2 without any. */
  rank(value: number, isReversed: boolean): number {
    const { total, min, max } = this;
    if (total === 0) return -2;
    if (value < min || value > max) return (value < min) === isReversed ? total : -1;
    const below = this.cdf(value) * total;
    return isReversed ? total - Math.round(below) : Math.max(0, Math.ceil(below - 0.5));
  }

  /** Returns the observation with a rank, or an infinity if there are not so many. */
  valueAt(rank: number, isReversed: boolean): number {
    const { total, min, max } = this;
    if (total === 0) return Number.NaN;
    if (rank === 0) return isReversed ? max : min;
    if (rank >= total) return isReversed ? -Infinity : Infinity;
    return this.quantile((isReversed ? total - rank - 1 : rank) / total);
  }

  /** Returns the mean of the observations between two quantiles. */
  trimmedMean(lowFraction: number, highFraction: number): number {
    const { centroids, total } = this;
    if (centroids.length === 2) return centroids[0]!;
    const [low, high] = [Math.floor(total * lowFraction), Math.ceil(total * highFraction)];
    let [sum, count] = [0, 0];
    for (let at = 0, before = 0; at < centroids.length && before < high; at += 2) {
      const weight = centroids[at + 1]!;
      const aboveLow = Math.max(0, weight - Math.max(0, low - before));
      const taken = Math.min(aboveLow, high - before);
      sum += centroids[at]! * taken;
      count += taken;
      before += weight;
    }
    return sum / count;
  }

  /** Returns the value at a rank that is `fromLeft` above the middle of centroid `at`, and `fromRight` below that of the next. */
  #valueBetween(at: number, fromLeft: number, fromRight: number): number {
    const { centroids } = this;
    const [left, right] = [centroids[at]!, centroids[at + 2]!];
    const rightShare = fromLeft - unspread(centroids[at + 1]!);
    const leftShare = fromRight - unspread(centroids[at + 3]!);
    if (rightShare < 0) return left;
    if (leftShare <= 0) return right;
    return within((left * leftShare + right * rightShare) / (leftShare + rightShare), left, right);
  }

  /** Returns the weight below a value that lies between centroid `at` and the next. `weightThrough` includes all of centroid `at`. */
  #weightBelow(value: number, at: number, weightThrough: number): number {
    const { centroids } = this;
    const [left, leftWeight, right, rightWeight] = [centroids[at]!, centroids[at + 1]!, centroids[at + 2]!, centroids[at + 3]!];
    const spread = (leftWeight + rightWeight) / 2 - unspread(leftWeight) - unspread(rightWeight);
    const base = weightThrough - leftWeight / 2 + unspread(leftWeight);
    return base + within((spread * (value - left)) / (right - left), 0, spread);
  }
}

/** Bounds an interpolation, which overflows to an infinity or NaN between the largest doubles. */
function within(value: number, low: number, high: number): number {
  return value >= low ? Math.min(value, high) : low;
}

/** Returns the weight on each side of a centroid that lies exactly at its mean. */
function unspread(weight: number): number {
  return weight === 1 ? 0.5 : 0;
}

/** Returns the weight within `distance` of the least or greatest observation, which is `width` away from the outermost centroid. */
function tailWeight(distance: number, width: number, weight: number): number {
  return distance === 0 ? 0.5 : 1 + within(distance / width, 0, 1) * (weight / 2 - 1);
}
