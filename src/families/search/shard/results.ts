/**
 * The matches of a search in their order, until the main thread has fetched them. Values are read when their page is fetched, and a key
 * that is gone by then is left out. All pages but one are serialized, so that a large result stays off the worker's heap.
 */
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import type { Hit, HitPage, SearchRequest } from '../query-tree.ts';
import { fieldNamed, type IndexDefinition } from '../schema.ts';
import { languageOf } from '../text/words.ts';
import type { Highlighter } from './highlighter.ts';
import { Place, type Source } from './source.ts';
import type { Steps } from './steps.ts';

export interface Found extends Pick<Hit, 'key' | 'age' | 'score' | 'sortKey' | 'distances'> {
  readonly slot: number;
}

/** The main thread takes a page in one piece, which these keep below a millisecond. */
export const pageHits = 256;
const pageBytes = 256 * 1024;
const hitsPerStep = 8;

export class Results {
  total = 0;
  readonly #definition: IndexDefinition;
  readonly #request: SearchRequest;
  readonly #paths: readonly string[];
  readonly #places: readonly Place[];
  readonly #payload: Place | undefined;
  readonly #highlighter: Highlighter | undefined;
  readonly #pages: (readonly Found[] | Uint8Array)[] = [];

  constructor(definition: IndexDefinition, request: SearchRequest, highlighter: Highlighter | undefined) {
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

  *nextPage(keyspace: Keyspace, source: Source, nowMs: number): Steps<HitPage> {
    const packed = this.#pages.shift() ?? [];
    const page = packed instanceof Uint8Array ? process.getBuiltinModule('node:v8').deserialize(packed) as Found[] : packed;
    const hits: Hit[] = [];
    let [taken, bytes] = [0, 0];
    while (taken < page.length && bytes < pageBytes) {
      const loaded = this.#load(page[taken++]!, keyspace, source, nowMs);
      const hit = loaded && this.#highlighter ? yield* this.#highlighted(loaded, this.#highlighter, source) : loaded;
      if (hit !== undefined) hits.push(hit);
      for (const text of [...hit?.values ?? [], ...hit?.content ?? []]) bytes += text?.length ?? 0;
      if (taken % hitsPerStep === 0) yield;
    }
    if (taken < page.length) this.#pages.unshift(page.slice(taken));
    return { total: this.total, hits, isLast: this.#pages.length === 0 };
  }

  #packed(page: readonly Found[]): readonly Found[] | Uint8Array {
    return this.#pages.length === 0 ? page : process.getBuiltinModule('node:v8').serialize(page);
  }

  #load({ slot, ...found }: Found, keyspace: Keyspace, source: Source, nowMs: number): Hit | undefined {
    const { loadsContent = false, loadsAllMatches = false } = this.#request;
    if (this.#places.length === 0 && !loadsContent && this.#payload === undefined) return { ...found, values: [] };
    const key = Buffer.from(found.key, 'latin1');
    if (!source.open(this.#definition.keyType, slot, keyspace.find(0, slot, key, 0, key.length), nowMs)) return undefined;
    const payload = this.#payload && source.text(this.#payload);
    return {
      ...found, values: this.#places.map((place) => (loadsAllMatches ? source.allMatches(place) : source.text(place))),
      ...(loadsContent && { content: this.#withoutSpecialFields(source.content()).map((text, i) => (loadsAllMatches && i === 1 ? `[${text}]` : text)) }),
      ...(typeof payload === 'string' && { payload }),
    };
  }

  /** The source has the hit's key open. */
  *#highlighted(hit: Hit, highlighter: Highlighter, source: Source): Steps<Hit> {
    const { languageField, language: usual } = this.#definition;
    const language = languageOf(languageField && source.text(new Place(languageField)), usual);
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
