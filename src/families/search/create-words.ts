/** Spells a definition out as arguments, with every default, so that each server reads the same from them. */
import type { Field, IndexDefinition, VectorField } from './schema.ts';

/** Returns the arguments of FT.CREATE behind the command's name. Aliases are not among them. */
export function createWords(definition: IndexDefinition): string[] {
  const { name, keyType, prefixes, stopWords } = definition;
  const named = {
    FILTER: definition.filter, LANGUAGE: definition.language, LANGUAGE_FIELD: definition.languageField, SCORE: definition.score,
    SCORE_FIELD: definition.scoreField, PAYLOAD_FIELD: definition.payloadField, TEMPORARY: definition.temporarySeconds,
  };
  return [
    name, 'ON', keyType, 'PREFIX', ...counted(prefixes), ...pairsOf(named), ...(stopWords === undefined ? [] : ['STOPWORDS', ...counted(stopWords)]),
    ...definition.options, 'SCHEMA', ...definition.fields.flatMap(fieldWords),
  ];
}

export function fieldWords(field: Field): string[] {
  const head = [field.path, ...(field.name === field.path ? [] : ['AS', field.name]), field.type];
  return [...head, ...optionsOf(field), ...field.flags.filter((flag) => !isCommon(flag)), ...field.flags.filter(isCommon)];
}

/** Redis takes the flags that all types have only behind the others. */
function isCommon(flag: string): boolean {
  return ['SORTABLE', 'UNF', 'NOINDEX'].includes(flag);
}

function optionsOf(field: Field): string[] {
  if (field.type === 'TEXT') return pairsOf({ WEIGHT: field.weight, PHONETIC: field.phonetic });
  if (field.type === 'TAG') return ['SEPARATOR', field.separator || '\0'];
  if (field.type === 'GEOSHAPE') return [field.isFlat ? 'FLAT' : 'SPHERICAL'];
  if (field.type !== 'VECTOR') return [];
  const graph = field.algorithm === 'HNSW' ? { M: field.m, EF_CONSTRUCTION: field.efConstruction, EF_RUNTIME: field.efRuntime, EPSILON: field.epsilon }
    : field.algorithm === 'FLAT' ? {} : vamanaOptions(field);
  return [field.algorithm, ...counted(pairsOf({ TYPE: field.elementType, DIM: field.dimension, DISTANCE_METRIC: field.metric, ...graph }))];
}

function vamanaOptions({ m, efConstruction, efRuntime, compression }: VectorField): Record<string, string | number | undefined> {
  return {
    GRAPH_MAX_DEGREE: m * 2, CONSTRUCTION_WINDOW_SIZE: efConstruction, SEARCH_WINDOW_SIZE: efRuntime,
    COMPRESSION: compression?.name, TRAINING_THRESHOLD: compression?.trainingThreshold, REDUCE: compression?.reducedDimension || undefined,
  };
}

function counted(words: readonly string[]): string[] {
  return [String(words.length), ...words];
}

function pairsOf(values: Readonly<Record<string, string | number | undefined>>): string[] {
  return Object.entries(values).flatMap(([name, value]) => (value === undefined ? [] : [name, String(value)]));
}
