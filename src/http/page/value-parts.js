/** What values are drawn with: a table that is read page by page, bytes in several forms, and the reply of an INFO command. */
import { exact, hexDump, indentedJson, textOf } from './bytes.js';
import { button, failure, make, note, row, table } from './elements.js';
import { count, counted, size } from './units.js';

/** @typedef {{ rows: (Node | string | number)[][], next: string | number | bigint | undefined }} Page `next` is undefined at the end */

const cellBytesShown = 500;
const bytesAtOnce = 64 * 1024;

/**
 * Returns a table of the first page, with a button for the next.
 * @param {string[]} titles
 * @param {number | bigint} total
 * @param {(cursor: any) => Promise<Page>} read is given undefined first
 */
export async function pagedTable(titles, total, read) {
  const grid = table(titles, []);
  const body = /** @type {HTMLElement} */ (grid.querySelector('tbody'));
  /** @type {Page['next']} */
  let cursor;
  const end = await pager(async () => {
    const { rows, next } = await read(cursor);
    cursor = next;
    body.append(...rows.map((cells) => row(titles, cells)));
    const shownCount = body.childElementCount;
    return next === undefined ? { text: `${count(shownCount)} in all.`, hasMore: false } : { text: `${count(shownCount)} of ${count(Number(total))}.`, hasMore: true };
  });
  return [grid, end];
}

/**
 * Returns bytes that are read part by part, with a choice between text, indented JSON and hex.
 * @param {number} length
 * @param {(start: number, end: number) => Promise<string> | string} read
 */
export async function pagedBytes(length, read) {
  const [forms, value] = [make('div', { class: 'forms', role: 'group', 'aria-label': 'Show as' }), make('pre', { class: 'text', tabindex: 0 })];
  let [bytes, chosen] = ['', ''];
  const draw = () => {
    const json = indentedJson(bytes);
    const form = chosen || (json === undefined ? looksBinary(bytes) ? 'Hex' : 'Text' : 'Indented');
    forms.replaceChildren(...[...(json === undefined ? [] : ['Indented']), 'Text', 'Hex'].map((name, i) => button(name, () => {
      chosen = name;
      draw();
      /** @type {HTMLElement} */ (forms.children[i]).focus();
    }, { 'aria-pressed': String(name === form) })));
    value.classList.toggle('hex', form === 'Hex');
    value.replaceChildren(form === 'Hex' ? hexDump(bytes) : exact(form === 'Text' ? bytes : json ?? bytes, true));
  };
  const end = await pager(async () => {
    const part = await read(bytes.length, bytes.length + Math.max(bytesAtOnce, bytes.length));
    bytes += part;
    draw();
    const hasMore = part !== '' && bytes.length < length;
    return { text: hasMore ? `The first ${size(bytes.length)} of ${size(length)}.` : `${counted(bytes.length, 'byte')}.`, hasMore };
  });
  return [forms, value, end];
}

/** @param {string} bytes */
function looksBinary(bytes) {
  // A part may end within a character.
  return bytes.includes('\0') || textOf(bytes.replace(/[\xc2-\xf4][\x80-\xbf]{0,2}$/, '')) === undefined;
}

/**
 * Loads the first part, and returns the line that tells how much is shown and loads the next.
 * @param {() => Promise<{ text: string, hasMore: boolean }>} load
 */
async function pager(load) {
  const [line, text] = [note(), make('span')];
  let isLoading = false;
  const step = async () => {
    if (isLoading) return;
    isLoading = true;
    const state = await load().finally(() => { isLoading = false; });
    text.textContent = `${state.text} `;
    more.hidden = !state.hasMore;
  };
  const more = button('More', () => step().catch((error) => line.after(failure(error))));
  line.append(text, more);
  await step();
  return line;
}

/**
 * Returns stored bytes for a table. Long ones are cut until they are asked for.
 * @param {unknown} reply
 * @returns {HTMLElement}
 */
export function cell(reply) {
  const bytes = Array.isArray(reply) ? reply.map((part) => (Array.isArray(part) ? part.join(' ') : part)).join(', ') : String(reply ?? '');
  if (reply === null || (Array.isArray(reply) && reply.length === 0)) return make('span', { class: 'quiet' }, '–');
  if (bytes.length <= cellBytesShown) return exact(bytes);
  const cut = make('span', {}, exact(bytes.slice(0, cellBytesShown)), ' ');
  cut.append(button(`all ${size(bytes.length)} …`, () => cut.replaceChildren(exact(bytes)), { class: 'link' }));
  return cut;
}

/**
 * Returns the names and values of a flat reply as pairs.
 * @param {any[]} reply
 * @returns {[any, any][]}
 */
export function pairsOf(reply) {
  return Array.from({ length: reply.length / 2 }, (_, i) => [reply[2 * i], reply[2 * i + 1]]);
}

/** @param {any[]} reply */
export function factTable(reply) {
  return table(['Property', 'Value'], pairsOf(reply).map(([name, value]) => [String(name), cell(value)]));
}
