/** The view of keys: a search, the keys that it finds, and one of them. All of it follows the page's address. */
import { patternOf, patternText } from './bytes.js';
import { byId, make, note, show } from './elements.js';
import { markKey, refreshKey, searchKeys } from './key-list.js';
import { offerSweep } from './key-sweep.js';
import { showKey } from './key-view.js';
import { latestFrame } from './live.js';
import { addressOf, currentRoute, goTo } from './route.js';
import { typeNames } from './types.js';
import { counted } from './units.js';

/** So many databases are listed even if they are empty. */
const databasesListed = 16;
/** The search that is shown, as a part of an address. */
let shownSearch = '';

export function prepareKeys() {
  const form = byId('search');
  field('type').append(...[...typeNames].map(([value, name]) => make('option', { value }, name)));
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    submit();
  });
  for (const name of ['db', 'type']) field(name).addEventListener('change', submit);
}

/** @param {boolean} readsAnew */
export async function showKeys(readsAnew) {
  const frame = await latestFrame();
  const { view, options: { db = '0', match = '*', type = '', key } } = currentRoute();
  if (view !== 'keys') return;
  const search = addressOf('', { db, match, type });
  const query = { db: Number(db), match, type };
  if (search !== shownSearch) {
    field('match').value = patternText(match);
    field('type').value = type;
    offerSweep(query, frame, async () => searchKeys(query, await latestFrame()));
  }
  if (search !== shownSearch || readsAnew) {
    showDatabases(field('db'), frame, Number(db));
    searchKeys(query, frame);
  } else if (key !== undefined) refreshKey(key);
  shownSearch = search;
  markKey(key);
  if (key === undefined) byId('value').replaceChildren(make('div', {}, note('Choose a key to see its value.')));
  else void showKey({ db: Number(db), name: key }, frame);
}

/**
 * Fills a choice of databases, which is hidden where there is only one.
 * @param {HTMLSelectElement | HTMLInputElement} select
 * @param {any} frame
 * @param {number} chosen
 */
export function showDatabases(select, { databaseCount, figures }, chosen) {
  /** @type {Map<number, number>} */
  const keyCounts = new Map((figures?.databases ?? []).map((/** @type {any} */ { db, keys }) => [db, keys]));
  const numbers = new Set([...Array.from({ length: Math.min(databaseCount, databasesListed) }, (_, db) => db), ...keyCounts.keys(), chosen]);
  show(select, [...numbers].map((db) => make('option', { value: db }, keyCounts.has(db) ? `${db} (${counted(keyCounts.get(db) ?? 0, 'key')})` : db)));
  select.value = String(chosen);
  /** @type {HTMLElement} */ (select.parentElement).hidden = numbers.size === 1;
}

function submit() {
  const [db, match, type] = [field('db').value, patternOf(field('match').value), field('type').value];
  const address = addressOf('keys', { db: Number(db) === 0 ? undefined : db, match: match === '*' ? undefined : match || undefined, type: type || undefined });
  // The same search is run again.
  shownSearch = '';
  goTo(address);
}

/** @param {string} name */
function field(name) {
  return /** @type {HTMLInputElement} */ (byId('search').querySelector(`[name=${name}]`));
}
