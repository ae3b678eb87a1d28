/**
 * The matches of a search in their order, until they have been fetched. The pages of a large result are serialized, so that it stays
 * off the worker's heap.
 *
 * Values are read when their page is fetched. A key that has changed by then is matched again (recheck.ts). It is left out if it no longer
 * matches, and moves if it is now sorted elsewhere. Only one that belongs into a page that has left already is a match and yet left out.
 */
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { comparisonFor, hitBytes } from '../query/merge.ts';
import type { Hit, HitPage, SearchRequest } from '../query-tree.ts';
import { fieldNamed, type IndexDefinition } from '../schema.ts';
import { languageOf } from '../text/words.ts';
import type { Found } from './found.ts';
import type { Highlighter } from './highlighter.ts';
import type { Recheck } from './recheck.ts';
import { Place, type Source } from './source.ts';
import type { Steps } from './steps.ts';

/** A page is serialized in one piece, which these keep to about a millisecond. Bare hits have no values. */
export const pageHits = 256;
const barePageHits = 1024;
const pageBytes = 256 * 1024;
const hitsPerStep = 8;
/** So many bare hits, as those before a far page are, wait on the heap. */
const unpackedHitsMax = 16_384;
/** Hits that have moved wait with their values. These bound them, and further ones are left out. */
const [movedHitsMax, movedBytesMax] = [1024, 16 * 2 ** 20];

export class Results {
  total = 0;
  /** Goes with the first page. */
  notes: Pick<HitPage, 'warnings' | 'profiles'> = {};
  readonly #definition: IndexDefinition;
  readonly #request: SearchRequest;
  readonly #paths: readonly string[];
  readonly #places: readonly Place[];
  readonly #payload: Place | undefined;
  readonly #highlighter: Highlighter | undefined;
  readonly #recheck: Recheck | undefined;
  readonly #compare: ReturnType<typeof comparisonFor>;
  readonly #pages: (readonly Found[] | Uint8Array)[] = [];
  /** The rest of the page that is being read, from its end to its start. */
  #unread: Found[] = [];
  /** The hits that have moved and wait for their new place, in order. */
  readonly #moved: Hit[] = [];
  #movedBytes = 0;
  #lastSent: Hit | undefined;
  /** The number of hits that the limit still lets through. */
  #wanted: number;

  /** Without `recheck` no key is read. */
  constructor(definition: IndexDefinition, request: SearchRequest, highlighter: Highlighter | undefined, recheck: Recheck | undefined) {
    this.#recheck = recheck;
    this.#compare = comparisonFor(request.order);
    this.#wanted = request.limit ?? Infinity;
    this.#highlighter = highlighter;
    this.#definition = definition;
    this.#request = request;
    this.#paths = request.load.map((name) => fieldNamed(definition, name)?.path ?? name);
    this.#places = this.#paths.map((path) => new Place(path));
    this.#payload = request.loadsPayload === true && definition.payloadField !== undefined ? new Place(definition.payloadField) : undefined;
  }

  addBefore(page: readonly Found[]): void {
    this.#pages.unshift(this.#packed(page));
  }

  addBehind(page: readonly Found[]): void {
    this.#pages.push(this.#packed(page));
  }

  *nextPage(keyspace: Keyspace, source: Source, time: { readonly nowMs: number }): Steps<HitPage> {
    const hits: Hit[] = [];
    const countMax = this.#recheck === undefined ? barePageHits : pageHits;
    let isSorted = true;
    for (let taken = 1, bytes = 0; taken <= countMax && bytes < pageBytes && hits.length < this.#wanted && !this.#isOver; taken++) {
      const found = this.#takeFound();
      const hit = found && (this.#recheck === undefined || found.hit.partial !== undefined ? found.hit : yield* this.#read(found, keyspace, source, time.nowMs));
      const count = hits.length;
      if (hit === undefined) this.total -= found === undefined ? 0 : 1;
      else if (this.#compare(hit, found!.hit) === 0) hits.push(hit);
      else this.#move(hit);
      // The moved hits whose place has come join the page. Behind the last match, they do so one by one.
      while (this.#moved.length > 0 && (found === undefined ? hits.length === count : this.#compare(this.#moved[0]!, found.hit) < 0)) {
        hits.push(this.#moved.shift()!);
        this.#movedBytes -= hitBytes(hits.at(-1)!);
        isSorted = false;
      }
      for (let i = count; i < hits.length; i++) bytes += hitBytes(hits[i]!);
      if (taken % hitsPerStep === 0) yield;
    }
    const sent = (isSorted ? hits : hits.toSorted(this.#compare)).slice(0, this.#wanted);
    this.#wanted -= sent.length;
    this.#lastSent = sent.at(-1) ?? this.#lastSent;
    const page = { total: this.total, hits: sent, isLast: this.#wanted === 0 || this.#isOver, ...this.notes };
    this.notes = {};
    return page;
  }

  get #isOver(): boolean {
    return this.#unread.length + this.#pages.length + this.#moved.length === 0;
  }

  #takeFound(): Found | undefined {
    if (this.#unread.length === 0) {
      const packed = this.#pages.shift() ?? [];
      this.#unread = (packed instanceof Uint8Array ? process.getBuiltinModule('node:v8').deserialize(packed) as Found[] : packed).toReversed();
    }
    return this.#unread.pop();
  }

  #move(hit: Hit): void {
    const moved = this.#moved;
    if (moved.length === movedHitsMax || this.#movedBytes > movedBytesMax || (this.#lastSent !== undefined && this.#compare(hit, this.#lastSent) < 0)) return;
    moved.splice(moved.findLastIndex((other) => this.#compare(other, hit) < 0) + 1, 0, hit);
    this.#movedBytes += hitBytes(hit);
  }

  #packed(page: readonly Found[]): readonly Found[] | Uint8Array {
    return this.#pages.length === 0 || (this.#recheck === undefined && this.#wanted <= unpackedHitsMax) ? page : process.getBuiltinModule('node:v8').serialize(page);
  }

  /** Returns undefined if the key no longer matches. All that is read of it is read in the first step. */
  *#read(found: Found, keyspace: Keyspace, source: Source, nowMs: number): Steps<Hit | undefined> {
    const { keyType, languageField, language: usual } = this.#definition;
    const key = { slot: found.slot, bytes: Buffer.from(found.hit.key, 'latin1'), offset: 0, length: found.hit.key.length };
    if (!source.use(keyType, key.slot, keyspace.find(0, key.slot, key.bytes, 0, key.length), nowMs)) return undefined;
    const loaded = this.#load(source);
    const language = this.#highlighter && languageOf(languageField && source.text(new Place(languageField)), usual);
    const current = this.#recheck!.isCurrent(key, found) ? found : yield* this.#recheck!.match(key, found, source);
    if (current === undefined) return undefined;
    const hit = { ...current.hit, ...loaded };
    return language === undefined ? hit : yield* this.#highlighted(hit, this.#highlighter!, language);
  }

  #load(source: Source): Pick<Hit, 'values' | 'content' | 'payload'> {
    const { loadsContent = false, loadsAllMatches = false } = this.#request;
    const payload = this.#payload && source.text(this.#payload);
    return {
      values: this.#places.map((place) => (loadsAllMatches ? source.allMatches(place) : source.text(place))),
      ...(loadsContent && { content: this.#withoutSpecialFields(source.content()).map((text, i) => (loadsAllMatches && i === 1 ? `[${text}]` : text)) }),
      ...(typeof payload === 'string' && { payload }),
    };
  }

  *#highlighted(hit: Hit, highlighter: Highlighter, language: string): Steps<Hit> {
    const [values, content] = [[...hit.values], [...hit.content ?? []]];
    for (const [i, value] of values.entries()) if (value !== null) values[i] = yield* highlighter.mark(this.#paths[i]!, value, language);
    for (let i = 0; i < content.length; i += 2) content[i + 1] = yield* highlighter.mark(content[i]!, content[i + 1]!, language);
    return { ...hit, values, ...(hit.content && { content }) };
  }

  /** As in Redis, the fields that hold a hash's language, score and payload are not among its content. */
  #withoutSpecialFields(content: string[]): string[] {
    const { keyType, languageField, scoreField, payloadField } = this.#definition;
    if (keyType === 'JSON' || (languageField ?? scoreField ?? payloadField) === undefined) return content;
    return content.filter((_, i) => ![languageField, scoreField, payloadField].includes(content[i & ~1]));
  }
}
