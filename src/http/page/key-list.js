/** The list of keys that a search finds on every primary, as a tree with type, TTL and size. The arrow keys move in it. */
import { exact } from './bytes.js';
import { button, byId, failure, make, note, reasonOf, row, table } from './elements.js';
import { commonPrefix, rowsAtOnce, rowsOf } from './key-tree.js';
import { primariesOf } from './live.js';
import { call, mayExecute, send } from './redis.js';
import { addressOf, currentRoute, goTo } from './route.js';
import { typeName } from './types.js';
import { asOfNow, count, counted, longTime, size } from './units.js';

/**
 * @typedef {import('./key-tree.js').Key} Key
 * @typedef {{ db: number, match: string, type: string }} Query
 */

const titles = ['Key', 'Type>', 'TTL>', 'Memory>'];
/** A search pauses when it has found so many more keys. */
const keysAtOnce = 2000;
const scanCount = 1000;

/** @type {KeyList | undefined} */
let current;

/**
 * @param {Query} query
 * @param {any} frame
 */
export function searchKeys(query, frame) {
  current = new KeyList(query, frame);
  void current.scan();
}

/**
 * Marks the key whose value is shown.
 * @param {string | undefined} name
 */
export function markKey(name) {
  current?.mark(name);
}

/**
 * Has the list look at a key again that was changed.
 * @param {string} name
 */
export function refreshKey(name) {
  current?.refresh(name);
}

class KeyList {
  /** @type {Map<string, Key>} */
  #keys = new Map();
  /** @type {Map<string, string[]>} The type, TTL and size of the keys that have been visible. */
  #facts = new Map();
  /** @type {Map<string, number>} */
  #limits = new Map();
  /** @type {Map<string, { element: HTMLElement, item: import('./key-tree.js').Row }>} The visible rows, by their kind and name. */
  #rows = new Map();
  /** @type {{ node: string, name: string, cursor: string | undefined }[]} A source without a cursor is done. */
  #sources;
  #failureCount = 0;
  #query;
  #time = asOfNow();
  #table = table(titles, []);
  #progress = make('div');
  #warnings = make('div');
  /** The row that Tab leads to, and the key whose value is shown. */
  #focused = '';
  /** @type {string | undefined} */
  #marked;

  /**
   * @param {Query} query
   * @param {any} frame
   */
  constructor(query, { cluster, isMember }) {
    this.#query = query;
    this.#sources = primariesOf({ cluster }).map((primary) => ({ ...primary, cursor: '0' }));
    if (isMember && cluster === undefined) this.#warnings.append(note('These are the keys of this node alone: your user needs INFO and CLUSTER NODES for the others.'));
    this.#table.hidden = true;
    this.#table.addEventListener('keydown', (event) => this.#move(event));
    byId('found').replaceChildren(this.#warnings, this.#table, this.#progress);
  }

  /** Goes on until enough keys are found, all nodes are done, or another search begins. */
  async scan() {
    const wanted = this.#keys.size + keysAtOnce;
    const isFirst = this.#keys.size === 0;
    const hadFocus = this.#progress.contains(document.activeElement);
    const open = () => this.#sources.filter(({ cursor }) => cursor !== undefined);
    const maySearch = await mayExecute(this.#query.db, ['SCAN', 0]).catch(() => true);
    if (!maySearch) return this.#progress.replaceChildren(note('Your user may not run SCAN in this database.'));
    while (open().length > 0 && this.#keys.size < wanted) {
      this.#progress.replaceChildren(note(`Searching: ${counted(this.#keys.size, 'key')} so far …`));
      await Promise.all(open().map((source) => this.#step(source)));
      if (current !== this) return;
    }
    if (isFirst) this.#limits.set(commonPrefix([...this.#keys.values()]), rowsAtOnce);
    this.#draw();
    const [total, answered] = [this.#sources.length, this.#sources.length - this.#failureCount];
    // The warnings say why nothing is known.
    if (answered === 0 && this.#keys.size === 0) return this.#progress.replaceChildren();
    const found = counted(this.#keys.size, 'key') + (total === 1 ? '' : ` on ${answered < total ? `${answered} of ` : ''}${total} primaries`);
    const more = button('Search on', () => this.scan());
    const isCut = open().length > 0 || (total === 1 && answered === 0);
    const text = `${found}${isCut ? ' so far; there may be more' : ''}. `;
    const buttons = open().length > 0 ? [more] : [];
    this.#progress.replaceChildren(note(text, ...buttons), note(`The list is ${this.#time}.`));
    if (hadFocus) (more.isConnected ? more : this.#buttonOf(this.#focused))?.focus();
  }

  /** @param {string | undefined} name */
  mark(name) {
    this.#buttonOf(`key ${this.#marked}`)?.removeAttribute('aria-current');
    this.#marked = name;
    if (name !== undefined) this.#buttonOf(`key ${name}`)?.setAttribute('aria-current', 'true');
  }

  /** @param {string} name */
  refresh(name) {
    this.#facts.delete(name);
    this.#draw();
  }

  /** @param {{ node: string, name: string, cursor: string | undefined }} source */
  async #step(source) {
    const { db, match, type } = this.#query;
    const { node, name: nodeName, cursor = '0' } = source;
    try {
      const [next, names] = await call({ db, node }, 'SCAN', cursor, 'MATCH', match, 'COUNT', scanCount, ...(type === '' ? [] : ['TYPE', type]));
      source.cursor = next === '0' ? undefined : next;
      for (const name of names) this.#keys.set(name, { name, node });
    } catch (error) {
      source.cursor = undefined;
      this.#failureCount++;
      const missing = nodeName === '' ? '' : `The keys of ${nodeName} are missing. `;
      this.#warnings.append(failure(new Error(missing + reasonOf(error))));
    }
  }

  #draw() {
    const hadFocus = this.#table.contains(document.activeElement);
    const items = rowsOf([...this.#keys.values()], this.#limits);
    this.#rows = new Map(items.map((item) => {
      const id = 'key' in item ? `key ${item.key.name}` : 'prefix' in item ? `folder ${item.prefix}` : `rest ${item.parent}`;
      return [id, { item, element: this.#drawRow(id, item) }];
    }));
    this.#table.hidden = items.length === 0;
    this.#table.querySelector('tbody')?.replaceChildren(...[...this.#rows.values()].map(({ element }) => element));
    this.#focus(this.#rows.has(this.#focused) ? this.#focused : this.#rows.keys().next().value, hadFocus);
    this.mark(this.#marked);
    const unknown = items.flatMap((item) => ('key' in item && !this.#facts.has(item.key.name) ? [item.key] : []));
    for (const [node, keys] of Map.groupBy(unknown, (key) => key.node)) void this.#describe(node, keys);
  }

  /**
   * @param {string} id
   * @param {import('./key-tree.js').Row} item
   */
  #drawRow(id, item) {
    const control = make('button', { type: 'button', class: 'link', tabindex: -1, click: () => this.#choose(id, item) });
    control.style.marginLeft = `${item.depth * 1.1}rem`;
    if ('key' in item) {
      control.append(exact(item.key.name));
      return row(titles, [control, ...this.#facts.get(item.key.name) ?? ['', '', '']]);
    }
    if ('prefix' in item) {
      control.setAttribute('aria-expanded', String(item.isOpen));
      control.append(exact(item.prefix), make('span', { class: 'quiet' }, ` ${counted(item.count, 'key')}`));
    } else control.append(`${count(item.hiddenCount)} more …`);
    return make('tr', {}, make('td', { colspan: titles.length }, control));
  }

  /**
   * Asks for type, TTL and size. Each is asked by itself, since a user may lack the right to one.
   * @param {string} node
   * @param {Key[]} keys
   */
  async #describe(node, keys) {
    const [types, times, sizes] = await Promise.all([['TYPE'], ['PTTL'], ['MEMORY', 'USAGE']].map((words) =>
      send({ db: this.#query.db, node }, keys.map(({ name }) => [...words, name])).catch(() => [])));
    for (const [i, { name }] of keys.entries()) {
      const [type, ms, bytes] = [types?.[i], times?.[i], sizes?.[i]];
      const facts = String(type) === 'none' ? ['gone', '', ''] : [
        type === undefined || type instanceof Error ? '?' : typeName(String(type)),
        typeof ms !== 'bigint' ? '?' : ms < 0 ? '–' : longTime(Number(ms) / 1000),
        typeof bytes === 'bigint' ? size(Number(bytes)) : '?',
      ];
      this.#facts.set(name, facts);
      for (const [column, text] of facts.entries()) this.#rows.get(`key ${name}`)?.element.children[column + 1]?.replaceChildren(text);
    }
  }

  /**
   * @param {string} id
   * @param {import('./key-tree.js').Row} item
   */
  #choose(id, item) {
    this.#focus(id, true);
    if ('key' in item) {
      goTo(addressOf('keys', { ...currentRoute().options, key: item.key.name }));
      return;
    }
    if ('hiddenCount' in item) this.#limits.set(item.parent, (this.#limits.get(item.parent) ?? rowsAtOnce) + rowsAtOnce);
    else if (!this.#limits.delete(item.prefix)) this.#limits.set(item.prefix, rowsAtOnce);
    const at = [...this.#rows.keys()].indexOf(id);
    this.#draw();
    // The first of the new rows has taken the place of "more".
    this.#focus([...this.#rows.keys()][at], true);
  }

  /** @param {KeyboardEvent} event */
  #move(event) {
    const ids = [...this.#rows.keys()];
    const at = ids.indexOf(this.#focused);
    const item = this.#rows.get(this.#focused)?.item;
    if (item === undefined || event.altKey || event.ctrlKey || event.metaKey) return;
    const targets = new Map([
      ['ArrowDown', ids[at + 1]], ['ArrowUp', ids[at - 1]], ['Home', ids[0]], ['End', ids.at(-1)],
      ['ArrowRight', 'prefix' in item ? ids[at + 1] : undefined], ['ArrowLeft', `folder ${item.parent}`],
    ]);
    if (!targets.has(event.key)) return;
    event.preventDefault();
    if ('prefix' in item && event.key === (item.isOpen ? 'ArrowLeft' : 'ArrowRight')) this.#choose(this.#focused, item);
    else this.#focus(targets.get(event.key), true);
  }

  /**
   * Makes a row the one stop of Tab in the list.
   * @param {string | undefined} id
   * @param {boolean} takesFocus
   */
  #focus(id, takesFocus) {
    const control = this.#buttonOf(id ?? '');
    if (id === undefined || !control) return;
    this.#buttonOf(this.#focused)?.setAttribute('tabindex', '-1');
    this.#focused = id;
    control.tabIndex = 0;
    if (takesFocus) control.focus();
  }

  /** @param {string} id */
  #buttonOf(id) {
    return this.#rows.get(id)?.element.querySelector('button');
  }
}
