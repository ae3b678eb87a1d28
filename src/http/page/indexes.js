/** The view of search indexes: what each has indexed, and its fields. */
import { exact } from './bytes.js';
import { failure, make, note, table } from './elements.js';
import { pollView } from './polled-view.js';
import { call, lackOfRight, send } from './redis.js';
import { count, percent } from './units.js';
import { cell, pairsOf } from './value-parts.js';

const indexesShown = 50;
const periodMs = 5000;
const target = { db: 0, node: '' };

export function showIndexes() {
  return pollView('indexes', ['FT._LIST'], periodMs, drawAll);
}

/** Resolves with the memory of the indexes that the user may ask about, the largest first. */
export async function indexSizes() {
  if (await lackOfRight('FT._LIST') !== undefined) return [];
  /** @type {string[]} */
  const names = (await call(target, 'FT._LIST')).map(String);
  const replies = names.length === 0 ? [] : await send(target, names.map((name) => ['FT.INFO', name]));
  return replies.filter((reply) => Array.isArray(reply)).map(named).map((info) => ({
    name: String(info.index_name), bytes: Number(String(info.total_index_memory_sz_mb)) * 2 ** 20, documentCount: Number(info.num_docs),
  })).toSorted((a, b) => b.bytes - a.bytes);
}

async function drawAll() {
  /** @type {string[]} */
  const names = (await call(target, 'FT._LIST')).map(String).toSorted();
  if (names.length === 0) return [make('section', {}, make('h2', {}, 'Search indexes'), note('There is none. FT.CREATE makes one.'))];
  const sections = [];
  for (const name of names.slice(0, indexesShown)) {
    sections.push(make('section', {}, make('h2', {}, exact(name)), ...await call(target, 'FT.INFO', name).then(drawIndex, (error) => [failure(error)])));
  }
  return names.length > indexesShown ? [...sections, note(`The first ${indexesShown} of ${count(names.length)}.`)] : sections;
}

/** @param {any[]} reply that of FT.INFO */
function drawIndex(reply) {
  const info = named(reply);
  const definition = named(info.index_definition);
  const number = (/** @type {string} */ name) => Number(String(info[name]));
  const facts = [String(definition.key_type), cell(definition.prefixes), count(number('num_docs')), percent(number('percent_indexed')), count(number('hash_indexing_failures'))];
  // A field is its identifier, name and type, each behind a label, and then its options.
  const fields = info.attributes.map((/** @type {any[]} */ [, path, , name, , type, ...options]) => [exact(String(name)), exact(String(path)), String(type), exact(options.join(' '))]);
  return [table(['On', 'Prefixes', 'Documents>', 'Scanned>', 'Failures>'], [facts]), table(['Field', 'From', 'Type', 'Options'], fields)];
}

/**
 * @param {any[]} reply
 * @returns {Record<string, any>}
 */
function named(reply) {
  return Object.fromEntries(pairsOf(reply).map(([name, value]) => [String(name), value]));
}
