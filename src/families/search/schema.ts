/**
 * The definition of an index, as FT.CREATE gives it. It is plain data that survives JSON. Strings in this family hold one byte a
 * character (latin1), so that keys and values stay exact.
 */

export interface IndexDefinition {
  readonly name: string;
  /** Tells this index from an earlier one of its name on this node. It is in no file. */
  readonly id: number;
  readonly keyType: 'HASH' | 'JSON';
  /** `['']` stands for all keys. */
  readonly prefixes: readonly string[];
  /** An expression that a document has to satisfy. */
  readonly filter?: string;
  /** The name of the default language in lower case. */
  readonly language: string;
  readonly languageField?: string;
  readonly score: number;
  readonly scoreField?: string;
  readonly payloadField?: string;
  /** Absent if the index has the default stop words. */
  readonly stopWords?: readonly string[];
  /** The seconds without use after which the index is dropped. */
  readonly temporarySeconds?: number;
  readonly options: readonly IndexOption[];
  readonly fields: readonly Field[];
  readonly aliases: readonly string[];
  /** Each word with the ids of its groups. Absent if there are none. */
  readonly synonyms?: Synonyms;
}

export type Synonyms = readonly (readonly [word: string, groups: readonly string[]])[];

/** The words for FT.SPELLCHECK. They are stored, logged and agreed on together with the definitions of indexes. */
export interface Dictionary {
  readonly name: string;
  readonly id: number;
  readonly prefixes: readonly [];
  /** Sorted, and at least one. */
  readonly words: readonly string[];
}

export type Definition = IndexDefinition | Dictionary;

export type IndexOption = 'NOOFFSETS' | 'NOHL' | 'NOFIELDS' | 'NOFREQS' | 'MAXTEXTFIELDS' | 'SKIPINITIALSCAN';

export type FieldFlag = 'SORTABLE' | 'UNF' | 'NOSTEM' | 'NOINDEX' | 'CASESENSITIVE' | 'WITHSUFFIXTRIE' | 'INDEXEMPTY' | 'INDEXMISSING';

interface FieldBase {
  /** The field of the hash, or the JSON path. */
  readonly path: string;
  /** The name that queries use. Without AS it is the path. */
  readonly name: string;
  readonly flags: readonly FieldFlag[];
}

export interface TextField extends FieldBase {
  readonly type: 'TEXT';
  readonly weight: number;
  /** The matcher, such as `dm:en`. */
  readonly phonetic?: string;
}

export interface TagField extends FieldBase {
  readonly type: 'TAG';
  /** One character, or '' if values are not split. */
  readonly separator: string;
}

export interface PlainField extends FieldBase {
  readonly type: 'NUMERIC' | 'GEO';
}

export interface ShapeField extends FieldBase {
  readonly type: 'GEOSHAPE';
  readonly isFlat: boolean;
}

export interface VectorField extends FieldBase {
  readonly type: 'VECTOR';
  /** SVS-VAMANA is served by HNSW. Its degree is twice `m`, and its windows are `efConstruction` and `efRuntime`. */
  readonly algorithm: 'FLAT' | 'HNSW' | 'SVS-VAMANA';
  readonly elementType: ElementType;
  readonly dimension: number;
  readonly metric: 'L2' | 'IP' | 'COSINE';
  readonly m: number;
  readonly efConstruction: number;
  readonly efRuntime: number;
  readonly epsilon: number;
  /** What SVS-VAMANA was asked for. It is only stored and shown. */
  readonly compression?: { readonly name: Compression; readonly trainingThreshold: number; readonly reducedDimension: number };
}

/** The compressions of SVS-VAMANA, with their numbers in RDB files. */
export const compressions = { GlobalSQ8: 1, LVQ4: 4, LVQ8: 8, LVQ4x4: 0x404, LVQ4x8: 0x804, LeanVec4x8: 0x10804, LeanVec8x8: 0x10808 } as const;
export type Compression = keyof typeof compressions;

export type Field = TextField | TagField | PlainField | ShapeField | VectorField;

export const elementBytes = { FLOAT32: 4, FLOAT64: 8, BFLOAT16: 2, FLOAT16: 2, INT8: 1, UINT8: 1 } as const;
export type ElementType = keyof typeof elementBytes;

export function fieldNamed({ fields }: IndexDefinition, name: string): Field | undefined {
  return fields.find((field) => field.name === name);
}

/** Finds an index by its name, or else by an alias. */
export function definitionNamed(definitions: readonly IndexDefinition[], name: string): IndexDefinition | undefined {
  return definitions.find((each) => each.name === name) ?? definitions.find(({ aliases }) => aliases.includes(name));
}

export function isDictionary(definition: object): definition is Dictionary {
  return 'words' in definition;
}

export function indexesIn(stored: readonly object[]): IndexDefinition[] {
  return stored.filter((each) => !isDictionary(each)) as IndexDefinition[];
}

export function dictionaryNamed(stored: readonly object[], name: string): Dictionary | undefined {
  return stored.filter(isDictionary).find((each) => each.name === name);
}
