/** Takes from a key's value what an index keeps of it. One bad value keeps the whole document out, as in Redis. */
import { parseDouble } from '../../../base/parse-double.ts';
import { latin1 } from '../../../protocol/ascii.ts';
import { latitudeMax, longitudeMax } from '../../../structures/geo/geohash.ts';
import { JsonError } from '../../json/errors.ts';
import { compileFilter } from '../expression/compile.ts';
import { numberOf } from '../definitions/parse.ts';
import { elementBytes, type Field, type IndexDefinition, type Synonyms, type TagField, type TextField, type VectorField } from '../schema.ts';
import { SearchError } from '../search-error.ts';
import { parseShape } from '../shapes.ts';
import { synonymTerms } from '../text/synonyms.ts';
import { WordSet } from '../text/word-set.ts';
import { clauseEnd, defaultStopWords, languageOf, lowerCase, phoneticTerms, separatorAt, stemTerm, wordsOf } from '../text/words.ts';
import { fieldBits, positionMax } from './document.ts';
import { type Item, Place, type Source } from './source.ts';
import type { Steps } from './steps.ts';
import { missingGroup, tagGroup, textGroup } from './terms.ts';
import { decodeVector, isFinite } from './vector-elements.ts';

/** The text and tags of one document. Its terms are on the worker's heap while it is indexed, which this bounds. */
export const textBytesMax: number = 8 * 2 ** 20;
/** The distance between the last word of one string of an array and the first of the next, and a stem's share of its field's weight. */
const valueGap = 100;
const stemShare = 0.2;
const weightMax = 2 ** 16;
const linkBytes = 2048;
/** About so much text is split between two yields. */
const pieceBytes = 128;
const defaultStopWordSet = new WordSet(defaultStopWords);

/** The reason why a document is not indexed. */
export class BadValue extends Error {
  /** The name of the field. */
  field = '';
}

export class Extract {
  /** The texts that `split` turns into terms. */
  readonly unsplit: { readonly field: TextField | TagField; readonly number: number; readonly texts: readonly string[] }[] = [];
  /** Each occurrence of a term has an element in each of these. The position is -1 where it has none. */
  groups: number[] = [];
  texts: string[] = [];
  positions: number[] = [];
  weights: number[] = [];
  /** By the numbers of fields. Coordinates are longitude and latitude by turns. */
  numbers: (readonly number[] | undefined)[] = [];
  vectors: (readonly Float32Array[] | undefined)[] = [];
  length = 0;
  score = 0;
  expiresMs = 0;
  textBytes = 0;
  /** More than the nodes of the vectors take. */
  vectorBytes = 0;
  position = 0;
  language = '';
  stemmedBytesMin = 0;
  synonyms: Synonyms | undefined;

  add(group: number, text: string, position: number, weight: number): void {
    this.groups.push(group);
    this.texts.push(text);
    this.positions.push(position);
    this.weights.push(weight);
  }
}

export class Extractor {
  readonly #definition: IndexDefinition;
  readonly #source: Source;
  readonly #places: readonly Place[];
  readonly #stopWords: WordSet;
  readonly #filter: ReturnType<typeof compileFilter> | undefined;
  readonly #languagePlace: Place | undefined;
  readonly #scorePlace: Place | undefined;

  constructor(definition: IndexDefinition, source: Source) {
    const { fields, stopWords, filter, languageField, scoreField } = definition;
    this.#definition = definition;
    this.#source = source;
    this.#places = fields.map(({ path }) => new Place(path));
    this.#stopWords = stopWords === undefined ? defaultStopWordSet : new WordSet(stopWords);
    this.#filter = filter === undefined ? undefined : compileFilter(filter);
    this.#languagePlace = languageField === undefined ? undefined : new Place(languageField);
    this.#scorePlace = scoreField === undefined ? undefined : new Place(scoreField);
  }

  /** Whether the key that the source has open passes the index's FILTER. One for which that cannot be evaluated does not. */
  accepts(key: () => string): boolean {
    try {
      return this.#filter?.((name) => (name === '__key' ? key() : this.#valueOf(name))) ?? true;
    } catch (error) {
      if (error instanceof SearchError) return false;
      throw error;
    }
  }

  /** Copies what is needed of the key that the source has open. Throws BadValue. */
  extract(stemmedBytesMin: number): Extract {
    const { fields, language, score } = this.#definition;
    const extract = new Extract();
    const ownScore = this.#scorePlace === undefined ? NaN : numberOf(this.#source.text(this.#scorePlace) ?? '');
    extract.language = this.#languagePlace === undefined ? language : languageOf(this.#source.text(this.#languagePlace), language);
    extract.score = Number.isFinite(ownScore) ? ownScore : score;
    extract.stemmedBytesMin = stemmedBytesMin;
    extract.synonyms = this.#definition.synonyms;
    extract.expiresMs = this.#source.expiresMs;
    for (let number = 0; number < fields.length; number++) {
      const field = fields[number]!;
      try {
        const isThere = this.#source.isJson ? this.#fromJson(extract, field, number) : this.#fromHash(extract, field, number);
        for (const { byteLength } of extract.vectors[number] ?? []) extract.vectorBytes += 2 * byteLength + linkBytes;
        if (!isThere && field.flags.includes('INDEXMISSING')) extract.add(missingGroup(number), '', -1, 0);
      } catch (error) {
        if (!(error instanceof BadValue || error instanceof JsonError || error instanceof SearchError)) throw error;
        throw Object.assign(new BadValue(error.message), { field: field.name });
      }
    }
    return extract;
  }

  /** Adds the terms of the texts, a piece at a time. The key may change meanwhile. */
  *split(extract: Extract): Steps {
    let bytes = 0;
    for (const { field, number, texts } of extract.unsplit) {
      for (let i = 0; i < texts.length; i++) {
        const text = texts[i]!;
        if (field.type === 'TEXT' && i > 0) extract.position += valueGap - 1;
        for (let from = 0, to = 0, separator = 0, isCut = false; from <= text.length; from = isCut ? to : to + 1) {
          if (bytes >= pieceBytes) {
            bytes = 0;
            yield;
          }
          if (!isCut || from + pieceBytes > separator) separator = text.length - from <= pieceBytes ? text.length : pieceEnd(field, text, from + pieceBytes);
          to = separator;
          // Chinese has few separators.
          const end = field.type === 'TEXT' && extract.language === 'chinese' && to - from > pieceBytes ? clauseEnd(text, from + pieceBytes, to) : to;
          isCut = end < to;
          to = end;
          bytes += to - from + 1;
          if (field.type === 'TAG') addTags(extract, field, number, text.slice(from, to));
          else addWords(extract, field, number, text === '' && field.flags.includes('INDEXEMPTY') ? [''] : wordsOf(text.slice(from, to), this.#stopWords, extract.language));
        }
      }
    }
  }

  #valueOf(name: string): string | number | undefined {
    const number = this.#definition.fields.findIndex((field) => field.name === name);
    const text = this.#source.text(this.#places[number] ?? new Place(name)) ?? undefined;
    const value = text !== undefined && this.#definition.fields[number]?.type === 'NUMERIC' ? numberOf(text) : NaN;
    return Number.isNaN(value) ? text : value;
  }

  #fromHash(extract: Extract, field: Field, number: number): boolean {
    const value = this.#source.field(this.#places[number]!);
    if (value === undefined) return false;
    const { bytes, offset, length } = value;
    if (field.type === 'VECTOR') {
      const expected = field.dimension * elementBytes[field.elementType];
      if (length !== expected) throw new BadValue(`Could not add vector with blob size ${length} (expected size ${expected})`);
      extract.vectors[number] = [checked(decodeVector(field, bytes, offset))];
    } else if (field.type === 'NUMERIC') {
      const parsed = parseDouble(bytes, offset, length);
      if (Number.isNaN(parsed)) throw new BadValue(`Invalid numeric value: '${latin1(bytes, offset, Math.min(length, 128))}'`);
      extract.numbers[number] = [parsed];
    } else {
      countText(extract, length);
      addTexts(extract, field, number, [latin1(bytes, offset, length)]);
    }
    return true;
  }

  #fromJson(extract: Extract, field: Field, number: number): boolean {
    const matches = this.#source.items(this.#places[number]!);
    if (matches.length === 0) return false;
    const present = matches.filter((match) => match !== null);
    if (field.type === 'VECTOR') {
      extract.vectors[number] = present.map((match) => vectorOf(field, match));
      return true;
    }
    const items = (matches.length === 1 ? present.flat() : present).filter((item) => item !== null);
    if (field.type === 'NUMERIC') {
      if (!items.every((item) => typeof item === 'number')) throw new BadValue('Invalid JSON type: NUMERIC fields can only contain numeric or nulls');
      extract.numbers[number] = items;
      return true;
    }
    const texts = field.type === 'TAG' ? items.map((item) => (typeof item === 'boolean' ? String(item) : item)) : items;
    if (!texts.every((text) => typeof text === 'string')) throw new BadValue(`Invalid JSON type: ${field.type} fields can only contain strings or nulls`);
    for (const text of texts) countText(extract, text.length + 1);
    addTexts(extract, field, number, texts);
    return true;
  }
}

function addTexts(extract: Extract, field: Field, number: number, texts: readonly string[]): void {
  if (field.type === 'GEOSHAPE' && texts.length > 1) throw new BadValue('GEOSHAPE fields can only contain one shape');
  if (field.type === 'GEOSHAPE' && texts.length === 1 && !field.flags.includes('NOINDEX')) extract.numbers[number] = parseShape(texts[0]!, field.isFlat);
  if (field.type === 'GEO') extract.numbers[number] = texts.flatMap(coordinatesOf);
  if ((field.type === 'TEXT' || field.type === 'TAG') && !field.flags.includes('NOINDEX')) extract.unsplit.push({ field, number, texts });
}

/** Returns the place of a separator from `from` on, or the length of the text. */
function pieceEnd(field: TextField | TagField, text: string, from: number): number {
  if (field.type === 'TEXT') return separatorAt(text, from);
  const at = field.separator === '' ? -1 : text.indexOf(field.separator, from);
  return at < 0 ? text.length : at;
}

function countText(extract: Extract, bytes: number): void {
  extract.textBytes += bytes;
  if (extract.textBytes > textBytesMax) throw new BadValue(`The text of a document is limited to ${textBytesMax} bytes`);
}

function addWords(extract: Extract, field: TextField, number: number, words: readonly string[]): void {
  const weight = wholeWeight(field.weight);
  const stemWeight = wholeWeight(field.weight * stemShare);
  const isStemmed = !field.flags.includes('NOSTEM');
  for (const word of words) {
    const position = (Math.min(++extract.position, positionMax) << fieldBits) | number;
    extract.add(textGroup, word, position, weight);
    const stem = isStemmed ? stemTerm(word, extract.language, extract.stemmedBytesMin) : undefined;
    if (stem !== undefined) extract.add(textGroup, stem, position, stemWeight);
    if (extract.synonyms !== undefined) for (const group of synonymTerms(extract.synonyms, word)) extract.add(textGroup, group, position, stemWeight);
    if (field.phonetic !== undefined) for (const code of phoneticTerms(word)) extract.add(textGroup, code, position, stemWeight);
  }
  extract.length += words.length * weight;
}

function wholeWeight(weight: number): number {
  return Math.min(weightMax, Math.max(1, Math.floor(weight)));
}

function addTags(extract: Extract, { separator, flags }: TagField, number: number, text: string): void {
  const cased = flags.includes('CASESENSITIVE') ? (tag: string): string => tag : lowerCase;
  if (separator === '') return extract.add(tagGroup(number), cased(text), -1, 0);
  for (const part of text.includes(separator) ? text.split(separator) : [text]) {
    const tag = trimmed(part);
    if (tag !== '' || flags.includes('INDEXEMPTY')) extract.add(tagGroup(number), cased(tag), -1, 0);
  }
}

/** `trim` would take the byte 0xa0, which is a part of many characters, for white space. */
function trimmed(text: string): string {
  const isBlank = (at: number): boolean => ' \t\n\v\f\r'.includes(text[at]!);
  let [from, to] = [0, text.length];
  while (from < to && isBlank(from)) from++;
  while (from < to && isBlank(to - 1)) to--;
  return text.slice(from, to);
}

function coordinatesOf(text: string): number[] {
  const at = text.search(/[, ]/);
  const [longitude, latitude] = [text.slice(0, at), text.slice(at + 1)].map((part) => numberOf(trimmed(part))) as [number, number];
  if (at < 0 || Number.isNaN(longitude + latitude)) throw new BadValue('Invalid geo string');
  if (Math.abs(longitude) > longitudeMax || Math.abs(latitude) > latitudeMax) throw new BadValue(`Invalid geo coordinates: ${longitude}, ${latitude}`);
  return [longitude, latitude];
}

function vectorOf({ dimension }: VectorField, item: Item): Float32Array {
  if (!Array.isArray(item) || !item.every((element) => typeof element === 'number')) throw new BadValue('Invalid JSON type: VECTOR fields can only contain arrays of numbers');
  if (item.length !== dimension) throw new BadValue(`Invalid vector length. Expected ${dimension}, got ${item.length}`);
  return checked(new Float32Array(item));
}

function checked(vector: Float32Array): Float32Array {
  if (!isFinite(vector)) throw new BadValue('A vector has an element that is not a finite 32-bit float');
  return vector;
}
