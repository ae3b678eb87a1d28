/** Merges the hits of shards, or of nodes, into one source. */
import type { Hit, HitPage, HitSource, Nearest, SearchRequest } from '../query-tree.ts';
import { isTimeout, notYetIndexed, pageAfter, SearchError } from '../search-error.ts';
import { bytesOf, type Work } from './work.ts';

interface Input {
  readonly source: HitSource;
  page: HitPage;
  at: number;
}

type Ranked = Pick<Hit, 'key' | 'age' | 'score' | 'sortKey'>;

const pageHitsMax = 1000;
const pageBytesMax = 1024 * 1024;

/** Returns the hits of all sources in the request's order. With KNN they are the nearest of all sources together. */
export function mergeHits(sources: readonly HitSource[], request: SearchRequest, work: Work): HitSource {
  const { nearest } = request;
  if (nearest !== undefined) return new NearestHits(new MergedHits(sources, request.order, Infinity, work), nearest, work);
  return new MergedHits(sources, request.order, request.limit ?? Infinity, work);
}

export function hitBytes({ key, values, content, payload }: Hit): number {
  return 100 + key.length + bytesOf(values) + bytesOf(content) + bytesOf(payload);
}

class MergedHits implements HitSource {
  readonly #sources: readonly HitSource[];
  readonly #compare: (a: Hit, b: Hit) => number;
  readonly #work: Work;
  #inputs: Input[] | undefined;
  #remaining: number;

  constructor(sources: readonly HitSource[], order: SearchRequest['order'], limit: number, work: Work) {
    this.#sources = sources;
    this.#compare = comparisonFor(order);
    this.#remaining = limit;
    this.#work = work;
  }

  async next(): Promise<HitPage> {
    const inputs = this.#inputs ??= await this.#open();
    const hits: Hit[] = [];
    for (let bytes = 0; this.#remaining > 0 && hits.length < pageHitsMax && bytes < pageBytesMax; this.#remaining--) {
      let best: Input | undefined;
      for (const input of inputs) {
        while (input.at === input.page.hits.length && !input.page.isLast) [input.page, input.at] = [await this.#pageOf(input.source), 0];
        if (input.at < input.page.hits.length && (best === undefined || this.#compare(input.page.hits[input.at]!, best.page.hits[best.at]!) < 0)) best = input;
      }
      if (best === undefined) return { total: totalOf(inputs), hits, isLast: true };
      hits.push(best.page.hits[best.at++]!);
      bytes += hitBytes(hits.at(-1)!);
    }
    if (this.#work.isDue) await this.#work.pause();
    if (this.#remaining === 0) this.close();
    return { total: totalOf(inputs), hits, isLast: this.#remaining === 0 };
  }

  close(): void {
    for (const [i, source] of this.#sources.entries()) if (this.#inputs?.[i]!.page.isLast !== true) source.close();
  }

  async #pageOf(source: HitSource): Promise<HitPage> {
    const { time, warnings, canWarn, profiles } = this.#work;
    const page = await source.next().catch((error: unknown): HitPage => {
      if (!time.isLenient || !isTimeout(error)) throw error;
      return pageAfter(error);
    });
    // Redis has indexed a key when it answers the write or ends a load, so its clients do not expect to miss one.
    if (!canWarn && page.warnings?.includes(notYetIndexed) === true) throw new SearchError(notYetIndexed);
    for (const warning of page.warnings ?? []) warnings.add(warning);
    profiles.push(...page.profiles ?? []);
    return page;
  }

  async #open(): Promise<Input[]> {
    const pages = await Promise.all(this.#sources.map((source) => this.#pageOf(source)));
    return pages.map((page, i) => ({ source: this.#sources[i]!, page, at: 0 }));
  }
}

/** Keeps those hits of a source that are nearest, in the source's order. */
class NearestHits implements HitSource {
  readonly #source: HitSource;
  readonly #nearest: Nearest;
  readonly #work: Work;
  #hits: Hit[] | undefined;
  #at = 0;

  constructor(source: HitSource, nearest: Nearest, work: Work) {
    this.#source = source;
    this.#nearest = nearest;
    this.#work = work;
  }

  async next(): Promise<HitPage> {
    const all = this.#hits ??= await this.#choose();
    const from = this.#at;
    let bytes = 0;
    while (this.#at < all.length && this.#at - from < pageHitsMax && bytes < pageBytesMax) bytes += hitBytes(all[this.#at++]!);
    this.#work.release(bytes);
    return { total: all.length, hits: all.slice(from, this.#at), isLast: this.#at === all.length };
  }

  close(): void {
    this.#source.close();
  }

  async #choose(): Promise<Hit[]> {
    const { count, as } = this.#nearest;
    const hits: Hit[] = [];
    for (let isLast = false; !isLast;) {
      const page = await this.#source.next();
      for (const hit of page.hits) this.#work.hold(hitBytes(hit));
      hits.push(...page.hits);
      ({ isLast } = page);
    }
    if (hits.length <= count) return hits;
    const byDistance = await this.#work.sort([...hits.keys()], (a, b) => hits[a]!.distances![as]! - hits[b]!.distances![as]! || compareAges(hits[a]!, hits[b]!));
    const isFar = new Uint8Array(hits.length);
    for (const i of byDistance.slice(count)) {
      isFar[i] = 1;
      this.#work.release(hitBytes(hits[i]!));
    }
    return hits.filter((_, i) => isFar[i] === 0);
  }
}

/** A source lowers its total when it finds that a hit no longer matches. */
function totalOf(inputs: readonly Input[]): number {
  return inputs.reduce((sum, { page }) => sum + page.total, 0);
}

export function comparisonFor(order: SearchRequest['order']): (a: Ranked, b: Ranked) => number {
  if (order === 'age') return compareAges;
  if (order === 'score') return (a, b) => b.score - a.score || compareAges(a, b);
  const sign = order.isDescending ? -1 : 1;
  return (first, second) => {
    const [a, b] = [first.sortKey, second.sortKey];
    if (a === b) return compareAges(first, second);
    if (a === undefined || b === undefined) return a === undefined ? 1 : -1;
    return a < b ? -sign : sign;
  };
}

export function compareAges(a: Pick<Hit, 'key' | 'age'>, b: Pick<Hit, 'key' | 'age'>): number {
  return a.age - b.age || (a.key < b.key ? -1 : Number(a.key > b.key));
}
