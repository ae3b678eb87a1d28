/** FT.INFO, and the commands that list what indexes and dictionaries have. */
import { formatDouble } from '../../base/format-double.ts';
import type { ReplyWriter } from '../../protocol/reply-writer.ts';
import { allDefinitions, dictionaryWords, resolveIndex } from './cluster/definitions.ts';
import { indexFigures, tagValues } from './cluster/figures.ts';
import { giveWay, useOf } from './node.ts';
import { cursorsPerIndexMax } from './query/limits.ts';
import type { Failures, IndexFigures } from './questions.ts';
import type { Field, IndexDefinition, VectorField } from './schema.ts';
import type { SearchCall, SearchHandler } from './search-call.ts';
import { dialectFigures, usageOf } from './usage.ts';

/** A string is a status, and a number an integer. A list of pairs is a map in RESP3. */
type Value = string | number | ((reply: ReplyWriter) => void);
type Pairs = Readonly<Record<string, Value | undefined>>;

const megabyte = 2 ** 20;
const valuesPerTurn = 4096;

export const infoHandlers: Readonly<Record<string, SearchHandler>> = {
  async 'ft.info'(call) {
    replyInfo(call, ...await indexFigures(call));
  },
  async 'ft._list'(call) {
    const definitions = await allDefinitions(call);
    call.reply.set(definitions.length);
    for (const { name } of definitions) call.reply.simple(name);
  },
  'ft.tagvals': async (call) => writeSet(call.reply, await tagValues(call)),
  'ft.dictdump': async (call) => writeSet(call.reply, await dictionaryWords(call, call.words[1]!)),
  'ft.aliaslist': async (call) => writeSet(call.reply, (await resolveIndex(call, call.words[1]!)).aliases),
  async 'ft.syndump'(call) {
    const { synonyms = [] } = await resolveIndex(call, call.words[1]!);
    call.reply.map(synonyms.length);
    for (const [word, groups] of synonyms) for (const value of [bulk(word), list(groups.map(bulk))]) write(call.reply, value);
  },
};

async function writeSet(reply: ReplyWriter, values: readonly string[]): Promise<void> {
  reply.set(values.length);
  for (const [i, value] of values.entries()) {
    reply.bulkLatin1(value);
    if (i % valuesPerTurn === valuesPerTurn - 1) await giveWay();
  }
}

function replyInfo(call: SearchCall, definition: IndexDefinition, figures: IndexFigures): void {
  const { fields, stopWords } = definition;
  const { documentCount, recordCount, usedBytes, vectorBytes, failures } = figures;
  const usage = usageOf(call.server.indexes.control);
  const cursors = [...usage.cursors.values()];
  // The reason and the key of a failure may tell what the user is not allowed to read.
  const errors = (some: readonly Failures[]): Pairs => errorPairs(some, call.reader === undefined);
  write(call.reply, map({
    index_name: definition.name,
    index_options: list(definition.options.filter((option) => option !== 'SKIPINITIALSCAN')),
    index_definition: map({
      key_type: definition.keyType, prefixes: list(definition.prefixes), filter: definition.filter,
      default_language: definition.language === 'english' ? undefined : definition.language, language_field: definition.languageField,
      default_score: double(definition.score), score_field: definition.scoreField, payload_field: definition.payloadField, indexes_all: 'false',
    }),
    attributes: list(fields.map(attribute)),
    num_docs: documentCount,
    max_doc_id: figures.addedCount,
    num_terms: figures.termCount,
    num_records: recordCount,
    inverted_sz_mb: double((usedBytes - vectorBytes) / megabyte),
    vector_index_sz_mb: double(vectorBytes / megabyte),
    total_inverted_index_blocks: 0,
    ...zeros('offset_vectors_sz_mb', 'doc_table_size_mb', 'sortable_values_size_mb', 'key_table_size_mb', 'tag_overhead_sz_mb', 'text_overhead_sz_mb'),
    total_index_memory_sz_mb: double(usedBytes / megabyte),
    ...zeros('geoshapes_sz_mb'),
    records_per_doc_avg: double(recordCount / documentCount),
    bytes_per_record_avg: double(recordCount === 0 ? NaN : (usedBytes - vectorBytes) / recordCount),
    ...zeros('offsets_per_term_avg', 'offset_bits_per_record_avg'),
    hash_indexing_failures: countOf(failures),
    total_indexing_time: double(figures.indexingMs || 0),
    indexing: figures.scannedShares < figures.shardCount ? 1 : 0,
    percent_indexed: double(figures.scannedShares / figures.shardCount),
    unlinked_vectors: figures.unlinkedCount,
    unsaved_vectors: figures.unsavedCount,
    restored_vectors: figures.restoredCount,
    number_of_uses: useOf(call.server, definition).count,
    // A document is removed with its key, so there is no garbage to collect.
    cleaning: 0,
    gc_stats: map(zeros('bytes_collected', 'total_ms_run', 'total_cycles', 'average_cycle_time_ms', 'last_run_time_ms', 'gc_numeric_trees_missed', 'gc_blocks_denied')),
    cursor_stats: map({
      global_idle: cursors.length, global_total: cursors.length, index_capacity: cursorsPerIndexMax, index_total: cursors.filter((name) => name === definition.name).length,
    }),
    dialect_stats: map(Object.fromEntries(dialectFigures(usage.dialects.get(definition.id) ?? 0))),
    stopwords_list: stopWords && list(stopWords.map(bulk)),
    'Index Errors': map({ ...errors(failures), 'background indexing status': 'OK' }),
    'field statistics': list(fields.map(({ path, name }) =>
      map({ identifier: path, attribute: name, 'Index Errors': map(errors(failures.filter(({ field }) => field === name))) }))),
  }));
}

/** Clients read the reply by position, so the figures of structures that do not exist here keep their places. */
function zeros(...names: readonly string[]): Pairs {
  return Object.fromEntries(names.map((name) => [name, double(0)]));
}

function errorPairs(failures: readonly Failures[], isShown: boolean): Pairs {
  const last = isShown ? failures.at(-1) : undefined;
  return { 'indexing failures': countOf(failures), 'last indexing error': last?.reason ?? 'N/A', 'last indexing error key': bulk(last?.key ?? 'N/A') };
}

function countOf(failures: readonly Failures[]): number {
  return failures.reduce((sum, { count }) => sum + count, 0);
}

/** In RESP2 the flags follow the pairs. */
function attribute(field: Field): Value {
  const pairs = { identifier: field.path, attribute: field.name, type: field.type, ...settingsOf(field) };
  return (reply) => write(reply, reply.resp === 3 ? map({ ...pairs, flags: list(field.flags) }) : list([...entriesOf(pairs).flat(), ...field.flags]));
}

function settingsOf(field: Field): Pairs {
  if (field.type === 'TEXT') return { WEIGHT: double(field.weight) };
  if (field.type === 'TAG') return { SEPARATOR: field.separator };
  if (field.type === 'GEOSHAPE') return { coord_system: field.isFlat ? 'FLAT' : 'SPHERICAL' };
  if (field.type !== 'VECTOR') return {};
  const graph = field.algorithm === 'HNSW' ? { M: field.m, ef_construction: field.efConstruction } : field.algorithm === 'FLAT' ? {} : vamanaSettings(field);
  return { algorithm: field.algorithm, data_type: field.elementType, dim: field.dimension, distance_metric: field.metric, ...graph };
}

function vamanaSettings({ m, efConstruction, compression }: VectorField): Pairs {
  return {
    graph_max_degree: m * 2, construction_window_size: efConstruction, compression: compression?.name ?? 'NO_COMPRESSION',
    reduced_dim: compression?.reducedDimension || undefined, training_threshold: compression?.trainingThreshold,
  };
}

function write(reply: ReplyWriter, value: Value): void {
  if (typeof value === 'string') reply.simple(value);
  else if (typeof value === 'number') reply.integer(value);
  else value(reply);
}

function entriesOf(pairs: Pairs): [string, Value][] {
  return Object.entries(pairs).filter((pair): pair is [string, Value] => pair[1] !== undefined);
}

function map(pairs: Pairs): Value {
  return (reply) => {
    const entries = entriesOf(pairs);
    reply.map(entries.length);
    for (const value of entries.flat()) write(reply, value);
  };
}

function list(values: readonly Value[]): Value {
  return (reply) => {
    reply.array(values.length);
    for (const value of values) write(reply, value);
  };
}

function double(value: number): Value {
  return (reply) => reply.doubleText(Number.isNaN(value) ? 'nan' : formatDouble(value));
}

function bulk(text: string): Value {
  return (reply) => reply.bulkLatin1(text);
}
