/**
 * Definitions as Redis's search module keeps them in RDB files. Version 24 is written, which every Redis 8 reads, or
 * 25 for SVS-VAMANA and for an EPSILON other than the default. Names end with a zero byte. Version 29 differs from 28
 * only for indexes on disk, which no RDB file holds.
 */
import { BadFormatError, expectFormat } from '../../../persistence/rdb/bad-format.ts';
import { ModuleReader, type ModuleWriter } from '../../../persistence/rdb/module-items.ts';
import { RdbReader } from '../../../persistence/rdb/rdb-reader.ts';
import { createWords } from '../create-words.ts';
import { search } from '../family.ts';
import { type Compression, compressions, type Dictionary, elementBytes, type ElementType, type Field, type IndexDefinition, type IndexOption, type VectorField } from '../schema.ts';
import { SearchError } from '../search-error.ts';
import { orderedFlags, parseCreate, trainingThresholdMin, usualGraph } from './parse.ts';

const IndexBit = { stopWords: 0x8, wide: 0x80, synonyms: 0x100, temporary: 0x200, phonetic: 0x400, alias: 0x4000, vectors: 0x8000, suffixes: 0x10000, nonEmpty: 0x80000 } as const;
/** The bits that an index has unless it has the option. */
const storedBits = { NOOFFSETS: 0x1, NOFIELDS: 0x2, NOFREQS: 0x10, NOHL: 0x40 } as const;
const typeBits = { TEXT: 1, NUMERIC: 2, GEO: 4, TAG: 8, VECTOR: 16, GEOSHAPE: 32 } as const;
const flagBits = { SORTABLE: 1, NOSTEM: 2, NOINDEX: 4, PHONETIC: 8, UNF: 0x20, WITHSUFFIXTRIE: 0x40, INDEXEMPTY: 0x100, INDEXMISSING: 0x200 } as const;
const TagBit = { caseSensitive: 1, usual: 6 } as const;
const Algorithm = { flat: 0, hnsw: 1, tiered: 2, svs: 3 } as const;
const elementTypes: readonly ElementType[] = ['FLOAT32', 'FLOAT64', 'BFLOAT16', 'FLOAT16', 'INT8', 'UINT8'];
const metrics = ['L2', 'IP', 'COSINE'] as const;
const languages = (
  'english arabic basque catalan chinese danish dutch finnish french german greek hindi hungarian italian indonesian irish lithuanian nepali '
  + 'norwegian portuguese romanian russian spanish swedish tamil turkish armenian serbian yiddish'
).split(' ');
/** What Redis writes for the capacity and the block size of vector indexes, and for the timeout of an index without one. */
const usualCapacity = 1024;
const noTimeoutMs = -1000n;
/** The first version that has SVS-VAMANA and EPSILON, and no capacities. */
const vamanaVersion = 25;
const Coordinates = { spherical: 1, flat: 0 } as const;

function isNewer(field: Field): boolean {
  return field.type === 'VECTOR' && (field.algorithm === 'SVS-VAMANA' || field.epsilon !== usualGraph.epsilon);
}

export function versionFor(definitions: readonly IndexDefinition[]): number {
  return definitions.some(({ fields }) => fields.some(isNewer)) ? vamanaVersion : search.indexes!.versions.written;
}

export function writeDictionaries(writer: ModuleWriter, dictionaries: readonly Dictionary[]): void {
  writer.unsigned(dictionaries.length);
  for (const { name, words } of dictionaries) {
    writeName(writer, name);
    writeList(writer, words, (_, word) => {
      writeName(writer, word);
      writer.double(1);
    });
  }
}

export function readDictionaries(reader: ModuleReader): Dictionary[] {
  const readWord = (): string => [readName(reader), reader.double()][0] as string;
  return readList(reader, (): Dictionary => ({ name: readName(reader), id: 0, prefixes: [], words: [...new Set(readList(reader, readWord))].toSorted() }))
    .filter(({ words }) => words.length > 0);
}

export function writeDefinitions(writer: ModuleWriter, definitions: readonly IndexDefinition[]): void {
  const version = versionFor(definitions);
  writer.unsigned(definitions.length);
  for (const definition of definitions) {
    const { fields, stopWords, synonyms, temporarySeconds } = definition;
    writeName(writer, definition.name);
    writer.unsigned(bitsOfIndex(definition));
    writer.unsigned(fields.length);
    for (const field of fields) writeField(writer, field, fields, version);
    writeName(writer, definition.keyType);
    writeList(writer, definition.prefixes, writeName);
    for (const name of [definition.filter, definition.languageField, definition.scoreField, definition.payloadField]) writeOptional(writer, name);
    writer.double(definition.score);
    writer.unsigned(languages.indexOf(definition.language));
    writer.unsigned(0);
    if (stopWords !== undefined) writeList(writer, stopWords, writeText);
    if (synonyms !== undefined) writer.unsigned(synonyms.length);
    for (const [word, groups] of synonyms ?? []) {
      writeName(writer, word);
      writeList(writer, groups, writeName);
    }
    writer.unsigned64(temporarySeconds === undefined ? noTimeoutMs : BigInt(temporarySeconds) * 1000n);
    writeList(writer, definition.aliases, writeName);
  }
}

export function readDefinitions(reader: ModuleReader, onLeftOut: (what: string) => void): IndexDefinition[] {
  const definitions: IndexDefinition[] = [];
  for (let left = reader.countOf(1); left > 0; left--) {
    const name = readName(reader);
    try {
      definitions.push(validated(readIndex(reader, name)));
    } catch (error) {
      if (!(error instanceof SearchError || error instanceof BadFormatError)) throw error;
      onLeftOut(error instanceof SearchError ? `the index ${name}: ${error.message}` : `${left} of its indexes, from ${name} on, which cannot be read`);
      if (error instanceof BadFormatError) break;
    }
  }
  return definitions;
}

/** Reads one definition that stands alone. A character is a byte. Throws SearchError. */
export function readSerialized(payload: string, version: number): IndexDefinition {
  const { oldest, newest } = search.indexes!.versions;
  if (!Number.isInteger(version) || version < oldest || version > newest) throw new SearchError(`ERR Only the versions ${oldest} to ${newest} of a schema can be read`);
  const reader = new ModuleReader(new RdbReader(Buffer.from(payload, 'latin1'), 0, payload.length), version);
  try {
    return validated(readIndex(reader, readName(reader)));
  } catch (error) {
    throw error instanceof BadFormatError ? new SearchError('ERR The schema cannot be read') : error;
  }
}

/** The parser holds what a valid definition is. */
function validated(definition: IndexDefinition): IndexDefinition {
  return { ...parseCreate(createWords(definition)), aliases: definition.aliases, ...(definition.synonyms && { synonyms: definition.synonyms }) };
}

function bitsOfIndex({ fields, options, stopWords, synonyms, temporarySeconds }: IndexDefinition): number {
  const has: Partial<Record<keyof typeof IndexBit, boolean>> = {
    stopWords: stopWords !== undefined,
    synonyms: synonyms !== undefined,
    wide: options.includes('MAXTEXTFIELDS'),
    temporary: temporarySeconds !== undefined,
    phonetic: fields.some((field) => 'phonetic' in field),
    alias: fields.some(({ name, path }) => name !== path),
    vectors: fields.some(({ type }) => type === 'VECTOR'),
    suffixes: fields.some(({ type, flags }) => type === 'TEXT' && flags.includes('WITHSUFFIXTRIE')),
    nonEmpty: fields.some(({ type, flags }) => (type === 'TEXT' || type === 'TAG') && !flags.includes('INDEXEMPTY')),
  };
  const isStored = (option: keyof typeof storedBits): boolean => !options.includes(option);
  return bitsWhere(IndexBit, (name) => has[name] === true) | bitsWhere(storedBits, isStored);
}

function writeField(writer: ModuleWriter, field: Field, fields: readonly Field[], version: number): void {
  const flags: readonly string[] = field.flags;
  writeName(writer, field.name);
  writeOptional(writer, field.path === field.name ? undefined : field.path);
  writer.unsigned(typeBits[field.type]);
  writer.unsigned(bitsWhere(flagBits, (flag) => (flag === 'PHONETIC' ? 'phonetic' in field : flags.includes(flag))));
  writer.unsigned64(BigInt(fields.filter((each) => each.flags.includes('SORTABLE')).indexOf(field)));
  if (field.type === 'TEXT') {
    writer.unsigned(fields.filter(({ type }) => type === 'TEXT').indexOf(field));
    writer.double(field.weight);
  } else if (field.type === 'TAG') {
    writer.unsigned(TagBit.usual | (flags.includes('CASESENSITIVE') ? TagBit.caseSensitive : 0));
    writeText(writer, field.separator || '\0');
  } else if (field.type === 'GEOSHAPE') {
    writer.unsigned(field.isFlat ? Coordinates.flat : Coordinates.spherical);
  } else if (field.type === 'VECTOR') {
    writeVector(writer, field, version);
  }
}

function writeVector(writer: ModuleWriter, field: VectorField, version: number): void {
  const { algorithm, m, efConstruction, efRuntime, compression } = field;
  const isMulti = /\*|\.\./.test(field.path) && field.path.startsWith('$');
  const capacity = version < vamanaVersion ? [usualCapacity] : [];
  const shape = [elementTypes.indexOf(field.elementType), field.dimension, metrics.indexOf(field.metric), Number(isMulti), ...capacity];
  const numbers = algorithm === 'FLAT' ? [Algorithm.flat, ...shape, ...capacity]
    : algorithm === 'HNSW' ? [Algorithm.tiered, Algorithm.hnsw, 0, ...shape, m, efConstruction, efRuntime]
      : [
        Algorithm.tiered, Algorithm.svs, compression?.trainingThreshold ?? trainingThresholdMin, ...shape,
        compression === undefined ? 0 : compressions[compression.name], m * 2, efConstruction, compression?.reducedDimension ?? 0, efRuntime,
      ];
  for (const number of [field.dimension * elementBytes[field.elementType], ...numbers]) writer.unsigned(number);
  if (algorithm !== 'FLAT' && version >= vamanaVersion) writer.double(field.epsilon);
}

function readIndex(reader: ModuleReader, name: string): IndexDefinition {
  const bits = reader.unsigned();
  const fields = readList(reader, readField);
  const keyType = readName(reader) as IndexDefinition['keyType'];
  const prefixes = readList(reader, readName);
  const named = Object.fromEntries(['filter', 'languageField', 'scoreField', 'payloadField'].map((each) => [each, readOptional(reader)]));
  const score = reader.double();
  const language = languages[reader.unsigned()] ?? 'unknown';
  if (reader.version >= 24) reader.unsigned();
  const stopWords = (bits & IndexBit.stopWords) === 0 ? {} : { stopWords: readList(reader, readText) };
  const synonyms = (bits & IndexBit.synonyms) === 0 ? {} : { synonyms: readList(reader, () => [readName(reader), readList(reader, readName)] as const) };
  const timeoutMs = Number(reader.unsigned64());
  const temporary = (bits & IndexBit.temporary) === 0 ? {} : { temporarySeconds: Math.ceil(timeoutMs / 1000) };
  const options: IndexOption[] = [...namesIn(storedBits, ~bits), ...((bits & IndexBit.wide) === 0 ? [] : ['MAXTEXTFIELDS' as const])];
  return { name, id: 0, keyType, prefixes, ...named, score, language, ...stopWords, ...synonyms, ...temporary, options, fields, aliases: readList(reader, readName) };
}

function readField(reader: ModuleReader): Field {
  const name = readName(reader);
  const path = readOptional(reader) ?? name;
  const [type] = namesIn(typeBits, reader.unsigned());
  const given = new Set<string>(namesIn(flagBits, reader.unsigned()));
  reader.unsigned64();
  expectFormat(type !== undefined, 'a field has a type');
  if (type === 'TAG' && (reader.unsigned() & TagBit.caseSensitive) !== 0) given.add('CASESENSITIVE');
  const base = { name, path, flags: orderedFlags(type, given, 'HASH') };
  if (type === 'GEOSHAPE') return { ...base, type, isFlat: reader.unsigned() === Coordinates.flat };
  if (type === 'TAG') return { ...base, type, separator: readName(reader) };
  if (type === 'VECTOR') return { ...base, type, ...readVector(reader) };
  if (type !== 'TEXT') return { ...base, type };
  reader.unsigned64();
  return { ...base, type, weight: reader.double(), ...(given.has('PHONETIC') && { phonetic: 'dm:en' }) };
}

/** What is not supported is read to its end all the same, so that the next index is found. It keeps a name that the parser refuses. */
function readVector(reader: ModuleReader): Omit<VectorField, 'name' | 'path' | 'type' | 'flags'> {
  const hasCapacity = reader.version < vamanaVersion;
  reader.unsigned();
  let [algorithm, threshold] = [reader.unsigned(), 0];
  if (algorithm === Algorithm.tiered) [algorithm, threshold] = [reader.unsigned(), reader.unsigned()];
  const [elementType = 'unknown', dimension, metric = 'unknown'] = [elementTypes[reader.unsigned()], reader.unsigned(), metrics[reader.unsigned()], reader.unsigned()];
  const shape = { ...usualGraph, elementType: elementType as ElementType, dimension, metric: metric as 'L2' };
  if (algorithm === Algorithm.svs) {
    const [code, degree, efConstruction, reduced, efRuntime] = [reader.unsigned(), reader.unsigned(), reader.unsigned(), reader.unsigned(), reader.unsigned(), reader.double()];
    const name = (Object.keys(compressions) as Compression[]).find((each) => compressions[each] === code);
    const compression = name && { name, trainingThreshold: Math.max(threshold, trainingThresholdMin), reducedDimension: name.startsWith('LeanVec') ? reduced : 0 };
    return {
      ...shape, algorithm: 'SVS-VAMANA', m: degree / 2 || shape.m, efConstruction: efConstruction || shape.efConstruction, efRuntime: efRuntime || shape.efRuntime,
      ...(compression && { compression }),
    };
  }
  expectFormat(algorithm <= Algorithm.hnsw, 'a vector field is of a kind that is known');
  if (hasCapacity) reader.unsigned64();
  if (algorithm === Algorithm.flat) {
    if (hasCapacity) reader.unsigned64();
    return { ...shape, algorithm: 'FLAT' };
  }
  const [m, efConstruction, efRuntime] = [reader.unsigned(), reader.unsigned(), reader.unsigned()];
  const epsilon = hasCapacity ? usualGraph.epsilon : reader.double();
  // SQ8 compression with its training threshold, and reranking. Without them a graph is at least as exact.
  for (const since of [28, 28, 27]) if (reader.version >= since) reader.unsigned();
  return { ...shape, algorithm: 'HNSW', m, efConstruction, efRuntime, epsilon };
}

function bitsWhere<Name extends string>(bits: Readonly<Record<Name, number>>, isSet: (name: Name) => boolean): number {
  return (Object.keys(bits) as Name[]).filter(isSet).reduce((all, name) => all | bits[name], 0);
}

function namesIn<Name extends string>(bits: Readonly<Record<Name, number>>, value: number): Name[] {
  return (Object.keys(bits) as Name[]).filter((name) => (value & bits[name]) !== 0);
}

function writeText(writer: ModuleWriter, text: string): void {
  writer.string(Buffer.from(text, 'latin1'), 0, text.length);
}

function writeName(writer: ModuleWriter, name: string): void {
  writeText(writer, `${name}\0`);
}

function writeOptional(writer: ModuleWriter, name: string | undefined): void {
  writer.unsigned(name === undefined ? 0 : 1);
  if (name !== undefined) writeName(writer, name);
}

function writeList(writer: ModuleWriter, texts: readonly string[], write: typeof writeText): void {
  writer.unsigned(texts.length);
  for (const text of texts) write(writer, text);
}

function readText(reader: ModuleReader): string {
  return Buffer.from(reader.string()).toString('latin1');
}

function readName(reader: ModuleReader): string {
  const text = readText(reader);
  return text.endsWith('\0') ? text.slice(0, -1) : text;
}

function readOptional(reader: ModuleReader): string | undefined {
  return reader.unsigned() === 0 ? undefined : readName(reader);
}

function readList<Item>(reader: ModuleReader, read: (reader: ModuleReader) => Item): Item[] {
  return Array.from({ length: reader.countOf(1) }, () => read(reader));
}
