/** Shows one key: its facts, its value, and buttons that change it. */
import { exact } from './bytes.js';
import { button, byId, failure, make, note } from './elements.js';
import { refreshKey } from './key-list.js';
import { nameOf } from './live.js';
import { call, follow, mayExecute } from './redis.js';
import { typeName } from './types.js';
import { asOfNow, count, longTime, size } from './units.js';
import { drawValue } from './values.js';

/**
 * @param {{ db: number, name: string }} key
 * @param {any} frame
 */
export async function showKey(key, frame) {
  const { db, name } = key;
  const title = make('h2', { tabindex: -1 }, exact(name));
  const place = make('div', {}, title);
  // Whoever comes by a link gets the focus before the key's buttons. In the search and the list it stays, and Tab leads here.
  const takesFocus = !byId('search').contains(document.activeElement) && !byId('found').contains(document.activeElement);
  const waiting = note('Loading …');
  byId('value').replaceChildren(waiting);
  const reload = () => {
    refreshKey(name);
    return showKey(key, frame);
  };
  try {
    const { replies: [type], node } = await follow({ db, node: '' }, [['TYPE', name]]);
    if (type instanceof Error) throw type;
    if (String(type) === 'none') throw new Error('There is no such key. It may have expired or been deleted.');
    const target = { db, node };
    const questions = [['PTTL', name], ['MEMORY', 'USAGE', name], ['MEMORY', 'USAGE', name, 'UNCOMPRESSED']];
    const [ms, bytes, plainBytes] = await Promise.all(
      questions.map((words) => call(target, ...words).then(Number, () => Number.NaN)));
    const here = frame.cluster?.members.find((/** @type {any} */ { flags }) => flags.includes('myself'));
    const facts = [
      typeName(String(type)), bytes && memoryText(bytes, plainBytes, frame.isRestricted),
      ms === -1 && 'no TTL', ms >= 0 && `expires in ${longTime(ms / 1000)} (${count(ms)} ms)`,
      db !== 0 && `database ${db}`, (node || here) && `on ${node || nameOf(here)}`, asOfNow(),
    ];
    const actions = make('div', { class: 'actions' }, button('Reload', reload));
    const outcome = make('div', {});
    const change = async (/** @type {string[]} */ ...words) => {
      await call(target, ...words).then(reload, (error) => outcome.replaceChildren(failure(error)));
    };
    actions.append(...await changeButtons(key, ms, change));
    place.append(note(facts.filter((fact) => fact).join(' · ')), actions, outcome);
    place.append(...await drawValue(String(type), { target, name, bytes: plainBytes || bytes }));
  } catch (error) {
    place.append(failure(error));
  }
  // Another key may have been chosen meanwhile.
  if (!waiting.isConnected) return;
  waiting.replaceWith(place);
  if (takesFocus) title.focus();
  // On a narrow screen the value stands below the list.
  title.scrollIntoView({ block: 'nearest' });
}

/**
 * @param {number} bytes
 * @param {number} plainBytes
 * @param {boolean} isRestricted such a user is told only the size without compression
 */
function memoryText(bytes, plainBytes, isRestricted) {
  if (isRestricted) return `${size(bytes)} before any compression`;
  return `${size(bytes)} in memory${plainBytes > bytes ? `, compressed from ${size(plainBytes)}` : ''}`;
}

/**
 * Resolves with the buttons for the changes that the user may make.
 * @param {{ db: number, name: string }} key
 * @param {number} ms the key's TTL
 * @param {(...words: string[]) => Promise<void>} change
 */
async function changeButtons({ db, name }, ms, change) {
  const commands = [['EXPIRE', name, '1'], ['PERSIST', name], ['UNLINK', name]];
  const [mayExpire, mayPersist, mayDelete] = await Promise.all(commands.map((words) => mayExecute(db, words)));
  const shown = exact(name).textContent;
  const remove = async () => {
    if (confirm(`Delete ${shown}? This cannot be undone.`)) await change('UNLINK', name);
  };
  const expire = async () => {
    const seconds = prompt(`In how many seconds is ${shown} to expire?`, ms > 0 ? String(Math.ceil(ms / 1000)) : '3600')?.trim();
    // A time that is not in the future deletes the key.
    if (seconds) await (Number(seconds) <= 0 ? remove() : change('EXPIRE', name, seconds));
  };
  return [
    mayExpire && button('Expire …', expire),
    mayPersist && ms >= 0 && button('Remove TTL', () => change('PERSIST', name)),
    mayDelete && button('Delete …', remove, { class: 'danger' }),
  ].filter((offered) => offered !== false);
}
