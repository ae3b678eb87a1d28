/** Reads and draws the value of a key, for each type. */
import { bytesOf } from './bytes.js';
import { seriesChart } from './charts.js';
import { button, failure, make, note, reasonOf, table } from './elements.js';
import { call, follow, mayExecute } from './redis.js';
import { longTime, size } from './units.js';
import { cell, factTable, pagedBytes, pagedTable, pairsOf } from './value-parts.js';

/**
 * @typedef {object} Value
 * @property {(command: string, ...words: (string | number | bigint)[]) => Promise<any>} ask executes a command with the key as its first argument
 * @property {(command: string, names: string[]) => Promise<any[]>} askEach executes it for each of the names
 * @property {(command: string, ...words: (string | number)[]) => Promise<boolean>} mayAsk tells if the user may do so
 * @property {number} bytes the key's memory without compression; NaN if that is not known
 */

const pageLength = 100;
/** Vectors may have thousands of numbers each. */
const vectorsAtOnce = 20;
/** A larger value that can only be read whole is not read until the user says so. */
const wholeBytesMax = 1024 * 1024;
/** A time series with more samples is drawn by the means of this many spans. */
const chartPointsMax = 400;
const quantiles = ['0', '0.01', '0.25', '0.5', '0.75', '0.9', '0.99', '0.999', '1'];

/** @type {Record<string, (value: Value) => Promise<Node[]>>} */
const readers = {
  string: async ({ ask }) => pagedBytes(Number(await ask('STRLEN')), (start, end) => ask('GETRANGE', start, end - 1)),

  list: async ({ ask }) => byIndex(['Index>', 'Element'], await ask('LLEN'), async (first, last) => (
    /** @type {string[]} */ (await ask('LRANGE', first, last)).map((element, i) => [first + i, cell(element)]))),

  zset: async ({ ask }) => byIndex(['Member', 'Score>'], await ask('ZCARD'), async (first, last) => (
    pairsOf(await ask('ZRANGE', first, last, 'WITHSCORES')).map((pair) => pair.map(cell)))),

  hash: async ({ ask, mayAsk }) => {
    const showsTtls = await mayAsk('HPTTL', 'FIELDS', 1, '');
    const scan = (/** @type {string} */ cursor) => ask('HSCAN', cursor, 'COUNT', pageLength);
    return byScan(['Field', 'Value'], await ask('HLEN'), scan, async (found) => {
      const pairs = pairsOf(found);
      const fields = pairs.map(([field]) => field);
      // An older Redis in the cluster does not know the command.
      const ttls = showsTtls && fields.length > 0
        ? await ask('HPTTL', 'FIELDS', fields.length, ...fields).catch(() => []) : [];
      return pairs.map(([field, value], i) => [fieldCell(field, Number(ttls[i])), cell(value)]);
    });
  },

  set: async ({ ask }) => byScan(['Member'], await ask('SCARD'), (cursor) => ask('SSCAN', cursor, 'COUNT', pageLength),
    (found) => found.map((member) => [cell(member)])),

  pathhash: async ({ ask, askEach }) => byScan(['Path', 'Fields'], await ask('PHPATHCOUNT'), (cursor) => ask('PHPATHSCAN', cursor, 'COUNT', pageLength),
    async (paths) => (await askEach('PHGETALL', paths)).map((fields, i) => [cell(paths[i]), fieldList(fields)])),

  stream: async ({ ask }) => pagedTable(['Newest entries', 'Fields'], await ask('XLEN'), async (end = '+') => {
    /** @type {any[]} */
    const entries = await ask('XREVRANGE', end, '-', 'COUNT', pageLength);
    return { rows: entries.map(([id, fields]) => [cell(id), fieldList(fields)]), next: entries.length < pageLength ? undefined : `(${entries.at(-1)[0]}` };
  }),

  array: async ({ ask }) => {
    const last = await ask('ARLEN') - 1n;
    return pagedTable(['Index>', 'Element'], await ask('ARCOUNT'), async (first = 0n) => {
      const elements = pairsOf((await ask('ARSCAN', first, last, 'LIMIT', pageLength)).flat());
      const reached = BigInt(elements.at(-1)?.[0] ?? last);
      return { rows: elements.map((pair) => pair.map(cell)), next: reached < last ? reached + 1n : undefined };
    });
  },

  vectorset: async ({ ask, askEach }) => [
    ...await pagedTable(['Element', 'Attributes', 'Vector'], await ask('VCARD'), async (start = '-') => {
      /** @type {string[]} */
      const names = await ask('VRANGE', start, '+', vectorsAtOnce);
      const [attributes, vectors] = [await askEach('VGETATTR', names), await askEach('VEMB', names)];
      return { rows: names.map((name, i) => [name, attributes[i], vectors[i]].map(cell)), next: names.length < vectorsAtOnce ? undefined : `(${names.at(-1)}` };
    }),
    factTable(await ask('VINFO')),
  ],

  'ReJSON-RL': (value) => whole(value, 'JSON.GET'),

  'TSDB-TYPE': async ({ ask }) => {
    const info = await ask('TS.INFO');
    const total = pairsOf(info).find(([name]) => String(name) === 'totalSamples')?.[1] ?? 0;
    const samples = await pagedTable(['Newest samples', 'Timestamp>', 'Value>'], total, async (end = '+') => {
      /** @type {[bigint, string][]} */
      const found = await ask('TS.REVRANGE', '-', end, 'COUNT', pageLength);
      const oldest = found.at(-1)?.[0] ?? 0n;
      return {
        rows: found.map(([atMs, amount]) => [new Date(Number(atMs)).toJSON() ?? '–', cell(atMs), cell(amount)]),
        next: found.length < pageLength || oldest === 0n ? undefined : oldest - 1n,
      };
    });
    const [first = 0n, last = 0n] = ['firstTimestamp', 'lastTimestamp'].map((wanted) => pairsOf(info).find(([name]) => String(name) === wanted)?.[1]);
    const means = total > chartPointsMax ? ['AGGREGATION', 'avg', (BigInt(last) - BigInt(first)) / BigInt(chartPointsMax) + 1n] : [];
    const points = /** @type {[bigint, string][]} */ (await ask('TS.RANGE', '-', '+', ...means).catch(() => []))
      .map(([atMs, amount]) => ({ atMs: Number(atMs), value: Number(String(amount)) })).filter(({ value }) => Number.isFinite(value));
    return [...(points.length > 1 ? [seriesChart(points)] : []), factTable(info), ...samples];
  },

  'MBbloom--': async (value) => [factTable(await value.ask('BF.INFO')), lookUp(value, 'BF.EXISTS', membership)],
  MBbloomCF: async (value) => [factTable(await value.ask('CF.INFO')), lookUp(value, 'CF.EXISTS', membership)],
  'CMSk-TYPE': async (value) => [factTable(await value.ask('CMS.INFO')), lookUp(value, 'CMS.QUERY', (times) => `Counted at most ${times} times.`)],

  'TopK-TYPE': async ({ ask }) => [
    table(['Item', 'Count>'], pairsOf(await ask('TOPK.LIST', 'WITHCOUNT')).map((pair) => pair.map(cell))), factTable(await ask('TOPK.INFO')),
  ],

  'TDIS-TYPE': async ({ ask }) => {
    const amounts = await ask('TDIGEST.QUANTILE', ...quantiles);
    return [table(['Quantile', 'Value>'], quantiles.map((quantile, i) => [quantile, cell(amounts[i])])), factTable(await ask('TDIGEST.INFO'))];
  },
};

/**
 * @param {string} type
 * @param {{ target: import('./redis.js').Target, name: string, bytes: number }} key
 */
export async function drawValue(type, { target, name, bytes }) {
  /** @type {Value} */
  const value = {
    bytes,
    ask: (command, ...words) => call(target, command, name, ...words),
    mayAsk: (command, ...words) => mayExecute(target.db, [command, name, ...words]),
    askEach: async (command, names) => {
      const replies = names.length === 0 ? [] : (await follow(target, names.map((one) => [command, name, one]))).replies;
      const error = replies.find((reply) => reply instanceof Error);
      if (error !== undefined) throw error;
      return replies;
    },
  };
  if (Object.hasOwn(readers, type)) return readers[type](value);
  return [note('No command reads this type. This is what DUMP gives.'), ...await whole(value, 'DUMP')];
}

/**
 * @param {string[]} titles
 * @param {bigint} total
 * @param {(first: number, last: number) => Promise<(Node | number)[][]>} read
 */
function byIndex(titles, total, read) {
  return pagedTable(titles, total, async (first = 0) => (
    { rows: await read(first, first + pageLength - 1), next: first + pageLength < total ? first + pageLength : undefined }));
}

/**
 * @param {string[]} titles
 * @param {bigint} total
 * @param {(cursor: string) => Promise<[string, string[]]>} scan
 * @param {(found: string[]) => Node[][] | Promise<Node[][]>} draw
 */
function byScan(titles, total, scan, draw) {
  return pagedTable(titles, total, async (cursor = '0') => {
    const [next, found] = await scan(cursor);
    return { rows: await draw(found), next: next === '0' ? undefined : next };
  });
}

/**
 * @param {Value} value
 * @param {string} command one that gives the whole value
 */
async function whole({ ask, bytes }, command) {
  const read = async () => {
    const text = String(await ask(command) ?? '');
    return pagedBytes(text.length, (start, end) => text.slice(start, end));
  };
  if (bytes <= wholeBytesMax) return read();
  const question = note(`${command} reads the whole value${bytes > 0 ? ` of ${size(bytes)}` : ''}, and its shard waits meanwhile. `);
  question.append(button('Read it', async () => question.replaceWith(...await read().catch((error) => [failure(error)]))));
  return [question];
}

/**
 * @param {string} field
 * @param {number} ttlMs negative or NaN if it has none
 */
function fieldCell(field, ttlMs) {
  if (!(ttlMs >= 0)) return cell(field);
  return make('span', {}, cell(field), make('span', { class: 'quiet' }, ` expires in ${longTime(ttlMs / 1000)}`));
}

/** @param {string[]} fields names and values */
function fieldList(fields) {
  return make('dl', { class: 'fields' }, ...pairsOf(fields).flatMap(([name, value]) => [make('dt', {}, cell(name)), make('dd', {}, cell(value))]));
}

/**
 * Returns a form that asks a sketch about an item, since a sketch cannot list them.
 * @param {Value} value
 * @param {string} command
 * @param {(reply: unknown) => string} describe
 */
function lookUp({ ask }, command, describe) {
  const item = /** @type {HTMLInputElement} */ (make('input', { type: 'search', autocomplete: 'off', spellcheck: 'false' }));
  const answer = make('output');
  const submit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    answer.textContent = await ask(command, bytesOf(item.value)).then(describe, reasonOf);
  };
  return make('form', { class: 'search', submit }, make('label', {}, 'Item', item), make('button', {}, 'Look up'), answer);
}

/** @param {unknown} reply */
function membership(reply) {
  return reply === 1n ? 'Probably in the filter.' : 'Not in the filter.';
}
