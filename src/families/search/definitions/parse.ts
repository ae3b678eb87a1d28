/**
 * Reads the arguments of FT.CREATE and FT.ALTER. Every function throws SearchError. What has no effect and no place in RDB files gets its
 * usual value, so that a definition is the same on nodes that have loaded it and on those that have not.
 */
import { parseDouble } from '../../../base/parse-double.ts';
import { JsonError } from '../../json/errors.ts';
import { compilePath } from '../../json/path/compile.ts';
import { dimensionMax } from '../../vector-set/graph/vector-form.ts';
import { type Compression, compressions, elementBytes, type ElementType, type Field, type FieldFlag, type IndexDefinition, type IndexOption, type VectorField } from '../schema.ts';
import { SearchError } from '../search-error.ts';
import { languages, lowerCase } from '../text/words.ts';
import { compileFilter } from '../expression/compile.ts';

export const fieldCountMax = 1024;
/** Bounds the time in which a definition is read and copied between threads. */
const definitionBytesMax = 2 ** 20;

type Writable<T> = { -readonly [Name in keyof T]: T[Name] };
type AskedCompression = Partial<Writable<NonNullable<VectorField['compression']>>>;
type Draft = Writable<IndexDefinition>;

const plainOptions: readonly IndexOption[] = ['NOFREQS', 'NOFIELDS', 'NOOFFSETS', 'NOHL', 'MAXTEXTFIELDS', 'SKIPINITIALSCAN'];
/** RDB files cannot tell an index with more TEXT fields from one with MAXTEXTFIELDS. */
const narrowTextFieldsMax = 32;
const commonFlags: readonly FieldFlag[] = ['SORTABLE', 'UNF', 'NOINDEX', 'INDEXMISSING'];
/** The flags that each type takes, in the order in which FT.INFO shows them. */
const flagsOfType: Readonly<Record<Field['type'], readonly FieldFlag[]>> = {
  TEXT: ['SORTABLE', 'UNF', 'NOSTEM', 'NOINDEX', 'WITHSUFFIXTRIE', 'INDEXEMPTY', 'INDEXMISSING'],
  TAG: ['CASESENSITIVE', 'SORTABLE', 'UNF', 'NOINDEX', 'WITHSUFFIXTRIE', 'INDEXEMPTY', 'INDEXMISSING'],
  NUMERIC: commonFlags,
  GEO: commonFlags,
  GEOSHAPE: ['NOINDEX', 'INDEXMISSING'],
  VECTOR: ['INDEXMISSING'],
};

const options: Readonly<Record<string, (draft: Draft, words: Words) => void>> = {
  ON(draft, words) {
    const type = words.take('ON');
    if (!/^(HASH|JSON)$/i.test(type)) throw new SearchError(`Invalid rule type: ${type}`);
    draft.keyType = type.toUpperCase() as Draft['keyType'];
  },
  PREFIX(draft, words) {
    const prefixes = words.list('PREFIX');
    draft.prefixes = prefixes.length === 0 ? [''] : prefixes;
  },
  FILTER(draft, words) {
    draft.filter = words.take('FILTER');
    compileFilter(draft.filter);
  },
  LANGUAGE(draft, words) {
    draft.language = words.take('LANGUAGE').toLowerCase();
    if (!languages.includes(draft.language)) throw new SearchError(`Invalid language: ${draft.language} is not supported`);
  },
  SCORE(draft, words) {
    draft.score = numberOf(words.take('SCORE'));
    if (!(draft.score >= 0 && draft.score <= 1)) throw new SearchError('Invalid score');
  },
  LANGUAGE_FIELD: (draft, words) => void (draft.languageField = words.take('LANGUAGE_FIELD')),
  SCORE_FIELD: (draft, words) => void (draft.scoreField = words.take('SCORE_FIELD')),
  PAYLOAD_FIELD: (draft, words) => void (draft.payloadField = words.take('PAYLOAD_FIELD')),
  STOPWORDS: (draft, words) => void (draft.stopWords = [...new Set(words.list('STOPWORDS').map(lowerCase))]),
  TEMPORARY: (draft, words) => void (draft.temporarySeconds = words.integer('TEMPORARY', 1, 2 ** 40)),
  INDEXALL(_, words) {
    if (!/^(ENABLE|DISABLE)$/i.test(words.take('INDEXALL'))) throw new SearchError('Invalid argument for `INDEXALL`, use ENABLE/DISABLE');
  },
  ASYNC() {},
};

/** `words` begin with the name of the index. The definition has the id 0. */
export function parseCreate(given: readonly string[]): IndexDefinition {
  const words = new Words(given);
  const draft: Draft = { name: words.take('the index'), id: 0, keyType: 'HASH', prefixes: [''], language: 'english', score: 1, options: [], fields: [], aliases: [] };
  while (!words.skips('SCHEMA')) {
    if (words.isOver) throw new SearchError('No schema found');
    const word = words.take('');
    const name = word.toUpperCase();
    if (plainOptions.includes(name as IndexOption)) draft.options = [...draft.options, name as IndexOption];
    else if (Object.hasOwn(options, name)) options[name]!(draft, words);
    else throw new SearchError(`Unknown argument \`${word}\``);
  }
  if (draft.keyType === 'JSON') for (const path of [draft.languageField, draft.scoreField, draft.payloadField]) if (path !== undefined) expectPath(path, path);
  return withFields(draft, parseFields(words, draft.keyType));
}

/** `words` are those behind the name of the index. */
export function parseAlter(given: readonly string[], { keyType }: IndexDefinition): Field[] {
  const words = new Words(given);
  words.skips('SKIPINITIALSCAN');
  if (!words.skips('SCHEMA')) throw new SearchError('ALTER must be followed by SCHEMA');
  if (!words.skips('ADD')) throw new SearchError('Unknown action passed to ALTER SCHEMA');
  return parseFields(words, keyType);
}

export function withFields(definition: IndexDefinition, added: readonly Field[]): IndexDefinition {
  const fields = [...definition.fields, ...added];
  if (fields.length > fieldCountMax) throw new SearchError(`Schema is limited to ${fieldCountMax} fields`);
  const names = new Set<string>();
  for (const { name } of fields) {
    if (names.has(name)) throw new SearchError(`Duplicate field in schema - ${name}`);
    names.add(name);
  }
  const implied = { NOHL: definition.options.includes('NOOFFSETS'), MAXTEXTFIELDS: fields.filter(({ type }) => type === 'TEXT').length > narrowTextFieldsMax };
  return { ...definition, fields, options: plainOptions.filter((option) => definition.options.includes(option) || implied[option as keyof typeof implied]) };
}

/** Returns NaN for what is no number. */
export function numberOf(text: string): number {
  return parseDouble(Buffer.from(text, 'latin1'), 0, text.length);
}

/** Returns the flags that a type takes, in their usual order. As in Redis, some imply that sorting keeps the letter case. */
export function orderedFlags(type: Field['type'], given: ReadonlySet<string>, keyType: IndexDefinition['keyType']): FieldFlag[] {
  const keepsCase = given.has('UNF') || given.has('CASESENSITIVE') || keyType === 'JSON' || type === 'NUMERIC';
  return flagsOfType[type].filter((flag) => (flag === 'UNF' ? given.has('SORTABLE') && keepsCase : given.has(flag)));
}

function parseFields(words: Words, keyType: IndexDefinition['keyType']): Field[] {
  if (words.isOver) throw new SearchError('Fields arguments are missing');
  const fields: Field[] = [];
  while (!words.isOver && fields.length <= fieldCountMax) fields.push(parseField(words, keyType));
  return fields;
}

function parseField(words: Words, keyType: IndexDefinition['keyType']): Field {
  const path = words.take('');
  const name = words.skips('AS') ? words.take('AS') : path;
  if (words.isOver) throw new SearchError(`Field \`${name}\` does not have a type`);
  const type = words.take('').toUpperCase();
  if (!isType(type)) throw new SearchError(`Invalid field type for field \`${name}\``);
  if (keyType === 'JSON') expectPath(path, name);
  const base = { path, name, flags: [] };
  // node-redis writes this word before the coordinate system.
  if (type === 'GEOSHAPE') words.skips('COORD_SYSTEM');
  let field: Field = type === 'VECTOR' ? { ...base, ...parseVector(words) }
    : type === 'GEOSHAPE' ? { ...base, type, isFlat: !words.skips('SPHERICAL') && words.skips('FLAT') }
    : type === 'TEXT' ? { ...base, type, weight: 1 } : type === 'TAG' ? { ...base, type, separator: keyType === 'JSON' ? '' : ',' } : { ...base, type };
  const flags = new Set<string>();
  for (;;) {
    const flag = flagsOfType[type].find((each) => words.skips(each));
    if (flag !== undefined) flags.add(flag);
    else if (field.type === 'TEXT' && words.skips('WEIGHT')) field = { ...field, weight: parseWeight(words) };
    else if (field.type === 'TEXT' && words.skips('PHONETIC')) field = { ...field, phonetic: parseMatcher(words) };
    else if (field.type === 'TAG' && words.skips('SEPARATOR')) field = { ...field, separator: parseSeparator(words) };
    else break;
  }
  if (flags.has('NOINDEX') && flags.has('INDEXMISSING')) throw new SearchError(`'Field \`${name}\` cannot be defined with both \`NOINDEX\` and \`INDEXMISSING\``);
  return { ...field, flags: orderedFlags(type, flags, keyType) };
}

function isType(word: string): word is Field['type'] {
  return Object.hasOwn(flagsOfType, word);
}

function expectPath(path: string, name: string): void {
  try {
    compilePath(Buffer.from(path, 'latin1'), 0, path.length);
  } catch (error) {
    throw error instanceof JsonError ? new SearchError(`Invalid JSONPath '${path}' in attribute '${name}'`) : error;
  }
}

function parseWeight(words: Words): number {
  const weight = numberOf(words.take('weight'));
  if (!(weight >= 0 && weight < Infinity)) throw badArgument('weight', notConvertible);
  return weight;
}

function parseMatcher(words: Words): string {
  const matcher = words.take('PHONETIC');
  if (/^dm:(en|fr|pt|es)$/.test(matcher)) return 'dm:en';
  throw new SearchError('Matcher Format: <2 chars algorithm>:<2 chars language>. Support algorithms: double metaphone (dm). '
    + 'Supported languages: English (en), French (fr), Portuguese (pt) and Spanish (es)');
}

function parseSeparator(words: Words): string {
  const separator = words.take('SEPARATOR');
  if (separator.length !== 1) throw new SearchError(`Tag separator must be a single character. Got \`${separator}\``);
  return separator === '\0' ? '' : separator;
}

function parseVector(outer: Words): Omit<VectorField, 'path' | 'name' | 'flags'> {
  const algorithm = outer.take('vector similarity algorithm').toUpperCase();
  if (algorithm !== 'FLAT' && algorithm !== 'HNSW' && algorithm !== 'SVS-VAMANA') throw badArgument('vector similarity algorithm', 'Unknown argument');
  const words = new Words(outer.list('vector similarity number of parameters'));
  const found: Partial<Writable<VectorField>> = {};
  const compression: AskedCompression = {};
  const isVamana = algorithm === 'SVS-VAMANA';
  while (!words.isOver) {
    const word = words.take('');
    const name = word.toUpperCase();
    const what = `vector similarity ${algorithm} index \`${name}\``;
    const isGraph = algorithm === 'HNSW';
    if (name === 'TYPE') found.elementType = words.choice(what, Object.keys(elementBytes) as ElementType[]);
    else if (name === 'DIM') found.dimension = words.integer(what, 1, dimensionMax);
    else if (name === 'DISTANCE_METRIC') found.metric = words.choice(what, ['L2', 'IP', 'COSINE']);
    else if (name === 'INITIAL_CAP' || name === 'BLOCK_SIZE') words.integer(what, 0);
    else if (isGraph && name === 'M') found.m = words.integer(what, 1);
    else if (isGraph && name === 'EF_CONSTRUCTION') found.efConstruction = words.integer(what, 1);
    else if (isGraph && name === 'EF_RUNTIME') found.efRuntime = words.integer(what, 1);
    else if (algorithm !== 'FLAT' && name === 'EPSILON') found.epsilon = numberOf(words.take(what));
    else if (isVamana && name === 'GRAPH_MAX_DEGREE') found.m = words.integer(what, 1) / 2;
    else if (isVamana && name === 'CONSTRUCTION_WINDOW_SIZE') found.efConstruction = words.integer(what, 1);
    else if (isVamana && name === 'SEARCH_WINDOW_SIZE') found.efRuntime = words.integer(what, 1);
    else if (isVamana && name === 'COMPRESSION') compression.name = words.choice(what, Object.keys(compressions) as Compression[]);
    else if (isVamana && name === 'TRAINING_THRESHOLD') compression.trainingThreshold = words.integer(what, trainingThresholdMin);
    else if (isVamana && name === 'REDUCE') compression.reducedDimension = words.integer(what, 1);
    else throw new SearchError(`Bad arguments for algorithm ${algorithm}: ${word}`);
    if (found.epsilon !== undefined && !(found.epsilon > 0 && found.epsilon < Infinity)) throw badArgument(what, notConvertible);
  }
  const missing = (name: string): never => {
    throw new SearchError(`Missing mandatory parameter: cannot create ${algorithm} index without specifying ${name} argument`);
  };
  const { elementType = missing('TYPE'), dimension = missing('DIM'), metric = missing('DISTANCE_METRIC') } = found;
  if (isVamana && elementType !== 'FLOAT32' && elementType !== 'FLOAT16') throw new SearchError('Not supported data type is given. Expected: FLOAT16, FLOAT32');
  const epsilon = (algorithm === 'HNSW' ? found.epsilon : undefined) ?? usualGraph.epsilon;
  const graph = { ...usualGraph, ...found, ...compressionOf(compression), epsilon };
  return { ...graph, type: 'VECTOR', algorithm, elementType, dimension, metric };
}

function compressionOf({ name, trainingThreshold, reducedDimension = 0 }: AskedCompression): Pick<VectorField, 'compression'> {
  if (name === undefined && trainingThreshold !== undefined) throw new SearchError('TRAINING_THRESHOLD is irrelevant when compression was not requested');
  if (reducedDimension > 0 && name?.startsWith('LeanVec') !== true) throw new SearchError('REDUCE is irrelevant when compression is not of type LeanVec');
  return name === undefined ? {} : { compression: { name, trainingThreshold: trainingThreshold ?? 10 * trainingThresholdMin, reducedDimension } };
}

export const usualGraph = { m: 16, efConstruction: 200, efRuntime: 10, epsilon: 0.01 } as const;
export const trainingThresholdMin = 1024;
const notConvertible = 'Could not convert argument to expected type';

function badArgument(what: string, reason: string): SearchError {
  return new SearchError(`Bad arguments for ${what}: ${reason}`);
}

class Words {
  readonly #words: readonly string[];
  #at = 0;

  constructor(words: readonly string[]) {
    if (words.reduce((sum, word) => sum + word.length + 1, 0) > definitionBytesMax) throw new SearchError(`The definition of an index is limited to ${definitionBytesMax} bytes`);
    this.#words = words;
  }

  get isOver(): boolean {
    return this.#at === this.#words.length;
  }

  skips(upperCaseWord: string): boolean {
    const isNext = this.#words[this.#at]?.toUpperCase() === upperCaseWord;
    if (isNext) this.#at++;
    return isNext;
  }

  take(what: string): string {
    if (this.isOver) throw badArgument(what, 'Expected an argument, but none provided');
    return this.#words[this.#at++]!;
  }

  integer(what: string, min: number, max = Number.MAX_SAFE_INTEGER): number {
    const value = numberOf(this.take(what));
    if (!Number.isInteger(value)) throw badArgument(what, notConvertible);
    if (value < min || value > max) throw badArgument(what, 'Value is outside acceptable bounds');
    return value;
  }

  choice<Choice extends string>(what: string, choices: readonly Choice[]): Choice {
    const word = this.take(what).toUpperCase();
    const choice = choices.find((each) => each.toUpperCase() === word);
    if (choice === undefined) throw badArgument(what, 'Unknown argument');
    return choice;
  }

  /** Takes a count and so many words. */
  list(what: string): string[] {
    const count = this.integer(what, 0);
    if (this.#at + count > this.#words.length) throw badArgument(what, 'Expected an argument, but none provided');
    return this.#words.slice(this.#at, this.#at += count);
  }
}
