/** The view of keys: a search, the keys that it finds, and one of them. All of it follows the page's address. */
import { bytesOf, textOf } from './bytes.js';
import { byId, make, note, show } from './elements.js';
import { markKey, searchKeys } from './key-list.js';
import { offerSweep } from './key-sweep.js';
import { showKey } from './key-view.js';
import { latestFrame } from './live.js';
import { addressOf, currentRoute } from './route.js';
import { typeNames } from './types.js';
import { counted } from './units.js';

/** So many databases are listed even if they are empty. */
const databasesListed = 16;
/** The search and the key that are shown, as parts of an address. */
const shown = { search: '', key: '' };

export function prepareKeys() {
  const form = byId('search');
  field('type').append(...[...typeNames].map(([value, name]) => make('option', { value }, name)));
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    submit();
  });
  for (const name of ['db', 'type']) field(name).addEventListener('change', submit);
}

export async function showKeys() {
  const frame = await latestFrame();
  const { view, options: { db = '0', match = '*', type = '', key } } = currentRoute();
  if (view !== 'keys') return;
  const wanted = { search: addressOf('', { db, match, type }), key: addressOf('', { db, key }) };
  if (wanted.search !== shown.search) {
    showDatabases(field('db'), frame, Number(db));
    field('match').value = textOf(match) ?? match;
    field('type').value = type;
    const query = { db: Number(db), match, type };
    searchKeys(query, frame);
    offerSweep(query, frame, () => searchKeys(query, frame));
  }
  markKey(key);
  if (wanted.key !== shown.key) {
    if (key === undefined) byId('value').replaceChildren(make('div', {}, note('Choose a key to see its value.')));
    else void showKey({ db: Number(db), name: key }, frame);
  }
  Object.assign(shown, wanted);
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
  const [db, match, type] = [field('db').value, bytesOf(field('match').value), field('type').value];
  const address = addressOf('keys', { db: Number(db) === 0 ? undefined : db, match: match === '*' ? undefined : match || undefined, type: type || undefined });
  // The same search is run again.
  shown.search = '';
  if (address === location.hash) void showKeys();
  else location.hash = address;
}

/** @param {string} name */
function field(name) {
  return /** @type {HTMLInputElement} */ (byId('search').querySelector(`[name=${name}]`));
}
