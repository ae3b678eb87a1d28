/** The view of memory by prefix: a picture whose widths are bytes, with a row for each level, and a table. A prefix opens by its link. */
import { exact } from './bytes.js';
import { button, byId, failure, make, note, table } from './elements.js';
import { indexSizes } from './indexes.js';
import { latestFrame } from './live.js';
import { call, lackOfRight } from './redis.js';
import { addressOf, currentRoute } from './route.js';
import { count, counted, memorySentence, percent, size } from './units.js';

/**
 * @typedef {{ keyCount: number, bytes: number, persistentBytes: number, idleBytes: number }} Usage as in observe/prefixes/report.ts
 * @typedef {Usage & { pattern: string, databases?: number[], children: Prefix[] }} Prefix
 */

const levelsDrawn = 3;
const colourCount = 6;
/** Anything smaller has no place in the picture. */
const leastShare = 0.005;
/** @type {{ db: string | undefined, report: Promise<any> } | undefined} The last measurement, which serves all levels. */
let measured;

/** @param {boolean} readsAnew */
export async function showPrefixes(readsAnew) {
  const view = byId('prefixes');
  if ((await latestFrame()).isWitness) {
    view.replaceChildren(make('section', {}, note('This node is a witness, and holds no data.')));
    return;
  }
  const address = location.hash;
  const { db, under = '*' } = currentRoute().options;
  if (readsAnew || measured === undefined || measured.db !== db) {
    view.replaceChildren(make('section', {}, note('Measuring …')));
    measured = { db, report: measure(db) };
  }
  const awaited = measured;
  const [report, frame] = [await awaited.report.catch((error) => error), await latestFrame()];
  if (location.hash !== address || measured !== awaited) return;
  const again = button('Measure again', () => showPrefixes(true));
  const hadFocus = view.contains(document.activeElement);
  const parts = report instanceof Error ? [failure(report)] : drawReport(report, under, db, frame);
  view.replaceChildren(make('section', {}, ...parts, make('div', { class: 'actions' }, again)), ...drawIndexes(report.indexes ?? []));
  if (hadFocus) view.focus();
}

/** @param {string | undefined} db */
async function measure(db) {
  const lack = await lackOfRight('MEMORY', 'PREFIXES');
  if (lack !== undefined) throw new Error(lack);
  const reply = await call({ db: 0, node: '' }, 'MEMORY', 'PREFIXES', ...(db === undefined ? [] : ['DB', db]));
  const [totals, indexes] = await Promise.all([readTotals(), indexSizes().catch(() => [])]);
  return { ...JSON.parse(reply), time: new Date().toLocaleTimeString(), totals, indexes };
}

/** Resolves with the memory of the node's data and of its process; undefined if the user may not know them. */
async function readTotals() {
  if ((await latestFrame()).figures === undefined) return undefined;
  const info = await call({ db: 0, node: '' }, 'INFO', 'memory');
  const field = (/** @type {string} */ name) => Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(info)?.[1]);
  return { usedBytes: field('used_memory'), processBytes: field('used_memory_rss') };
}

/**
 * Says how the sum of all keys relates to the figures of the overview.
 * @param {{ bytes: number, totals?: { usedBytes: number, processBytes: number } }} report
 * @param {boolean} isRestricted
 */
function drawTotals({ bytes, totals }, isRestricted) {
  if (isRestricted) return [note('These are the keys that your user may read, before any compression.')];
  if (totals === undefined) return [];
  const { usedBytes, processBytes } = totals;
  const rest = `Hash tables and other overhead add ${size(Math.max(0, usedBytes - bytes))} to the keys.`;
  return [note(`${rest} ${memorySentence(usedBytes, processBytes)}`)];
}

/**
 * @param {any} report
 * @param {string} under
 * @param {string | undefined} db
 * @param {any} frame
 */
function drawReport(report, under, db, { figures, isMember, isRestricted }) {
  const root = { ...report, pattern: '*', children: report.prefixes };
  const path = pathTo(root, under) ?? [root];
  const opened = path.at(-1) ?? root;
  const steps = path.slice(1).flatMap(({ pattern }) => [' › ', make('a', { href: addressOf('prefixes', { db, under: pattern }) }, exact(pattern))]);
  /** @type {string[]} */
  const used = (figures?.databases ?? []).map((/** @type {any} */ each) => String(each.db));
  const choices = [undefined, ...used].flatMap((each) => [' ', make('a', { href: addressOf('prefixes', { db: each }) }, each ?? 'all')]);
  const title = db === undefined ? 'All keys' : `Database ${db}`;
  return [
    make('h2', {}, make('a', { href: addressOf('prefixes', { db }) }, title), ...steps),
    make('p', {}, `${size(opened.bytes)} in ${counted(opened.keyCount, 'key')}${isMember ? ' on this node' : ''}, at ${report.time}.`),
    ...(isRestricted || (opened === root && db === undefined) ? drawTotals(report, isRestricted) : []),
    ...(opened.keyCount === 0 ? [] : [drawLevel(opened, db, 1), drawTable(opened, db)]),
    note(`Shares are of bytes. Idle means not used for an hour.${report.isExact ? '' : ' Prefixes are estimated from a sample.'}`),
    ...(used.some((each) => each !== '0') ? [note('Database:', ...choices)] : []),
  ];
}

/**
 * @param {Prefix} prefix
 * @param {string} pattern
 * @returns {Prefix[] | undefined}
 */
function pathTo(prefix, pattern) {
  if (prefix.pattern === pattern) return [prefix];
  const below = prefix.children.map((child) => pathTo(child, pattern)).find((path) => path !== undefined);
  return below && [prefix, ...below];
}

/**
 * The table has the same links for keyboards and screen readers.
 * @param {Prefix} parent
 * @param {string | undefined} db
 * @param {number} level
 * @param {number} [colour]
 * @returns {HTMLElement}
 */
function drawLevel({ bytes, children }, db, level, colour) {
  const blocks = children.filter((child) => child.bytes >= leastShare * bytes).map((child, i) => {
    const kind = colour ?? i % colourCount;
    const link = make('a', { class: `kind-${kind}`, href: targetOf(child, db), tabindex: -1 }, exact(child.pattern), ` ${size(child.bytes)}`);
    link.title = link.textContent ?? '';
    const block = make('div', {}, link, ...(level < levelsDrawn ? [drawLevel(child, db, level + 1, kind)] : []));
    block.style.width = `${100 * child.bytes / bytes}%`;
    return block;
  });
  return make('div', { class: 'level', 'aria-hidden': 'true' }, ...blocks);
}

/**
 * @param {Prefix} parent
 * @param {string | undefined} db
 */
function drawTable(parent, db) {
  const cellsOf = (/** @type {Usage} */ { bytes, keyCount, persistentBytes, idleBytes }) =>
    [size(bytes), share(bytes, parent.bytes), count(keyCount), share(persistentBytes, bytes), share(idleBytes, bytes)];
  const left = (/** @type {keyof Usage} */ field) => Math.max(0, parent.children.reduce((rest, child) => rest - child[field], parent[field]));
  const rest = { bytes: left('bytes'), keyCount: left('keyCount'), persistentBytes: left('persistentBytes'), idleBytes: left('idleBytes') };
  const rows = parent.children.map((child) => [
    make('a', { href: targetOf(child, db) }, exact(child.pattern)),
    ...cellsOf(child),
    make('span', {}, ...listLinks(child)),
  ]);
  if (rest.bytes >= leastShare * parent.bytes) rows.push(['other keys', ...cellsOf(rest), '']);
  return table(['Prefix', 'Memory>', 'Share>', 'Keys>', 'No expiry>', 'Idle>', '>'], rows);
}

/**
 * Returns a link to the keys of a prefix for each database that has some.
 * @param {Prefix} prefix
 */
function listLinks({ pattern, databases }) {
  if (databases === undefined) return [make('a', { href: listAddress(pattern, 0) }, 'list')];
  const links = databases.map((db, i) => make('a', { href: listAddress(pattern, db) }, i === 0 ? `list in ${db}` : db));
  return links.flatMap((link) => [', ', link]).slice(1);
}

/**
 * @param {string} match
 * @param {number} db
 */
function listAddress(match, db) {
  return addressOf('keys', { db: db === 0 ? undefined : String(db), match });
}

/**
 * A prefix leads to its next level, and the last one to its keys in the database where they take most.
 * @param {Prefix} prefix
 * @param {string | undefined} db
 */
function targetOf({ pattern, databases = [0], children }, db) {
  return children.length === 0 ? listAddress(pattern, databases[0]) : addressOf('prefixes', { db, under: pattern });
}

/** @param {{ name: string, bytes: number, documentCount: number }[]} indexes */
function drawIndexes(indexes) {
  const rows = indexes.map(({ name, bytes, documentCount }) => [exact(name), size(bytes), count(documentCount)]);
  return rows.length === 0 ? [] : [make('section', {}, make('h2', {}, 'Search indexes'), table(['Index', 'Memory>', 'Documents>'], rows))];
}

/**
 * @param {number} part
 * @param {number} whole
 */
function share(part, whole) {
  return percent(Math.min(1, part / whole));
}
