/** Makes the page's elements. Texts only ever become text, so nothing that users have stored can be markup. */

/**
 * Returns an element. `traits` are attributes; a function is a listener for the event of its name. Children that are no elements are texts.
 * @param {string} tag
 * @param {Record<string, string | number | boolean | ((event: Event) => void)>} traits
 * @param {(Node | string | number)[]} children
 * @returns {HTMLElement}
 */
export function make(tag, traits = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(traits)) {
    if (typeof value === 'function') element.addEventListener(name, value);
    else if (value !== false) element.setAttribute(name, value === true ? '' : String(value));
  }
  element.append(...children.map((child) => (child instanceof Node ? child : String(child))));
  return element;
}

/**
 * Returns the element with this id.
 * @param {string} id
 * @returns {HTMLElement}
 */
export function byId(id) {
  return /** @type {HTMLElement} */ (document.getElementById(id));
}

/**
 * Makes a place look like these nodes, and changes only what differs. So selections, the focus and scroll positions outlast the figures of a
 * second. Listeners are not carried over: what is shown this way has links, and no buttons.
 * @param {Node} place
 * @param {Node[]} nodes
 */
export function show(place, nodes) {
  for (const [i, node] of nodes.entries()) {
    const old = place.childNodes[i];
    if (old === undefined) place.appendChild(node);
    else if (old.nodeName !== node.nodeName) old.replaceWith(node);
    else if (old instanceof HTMLElement && node instanceof HTMLElement) update(old, node);
    else if (old.nodeValue !== node.nodeValue) old.nodeValue = node.nodeValue;
  }
  while (place.childNodes.length > nodes.length) place.lastChild?.remove();
}

/**
 * @param {HTMLElement} old
 * @param {HTMLElement} fresh
 */
function update(old, fresh) {
  for (const name of old.getAttributeNames()) if (!fresh.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of fresh.attributes) {
    if (old.getAttribute(name) === value) continue;
    // The page's security policy forbids setting the attribute.
    if (name === 'style') old.style.cssText = value;
    else old.setAttribute(name, value);
  }
  show(old, [...fresh.childNodes]);
}

/**
 * Returns a table. A column whose title ends with `>` stands on the right, and one with `…` is cut off where there is no room.
 * @param {string[]} titles
 * @param {(Node | string | number)[][]} rows
 */
export function table(titles, rows) {
  const head = titles.map((title) => make('th', { scope: 'col', class: classOf(title) }, title.replace(/[>…]$/, '')));
  const body = rows.map((cells) => row(titles, cells));
  return make('div', { class: 'scroll' }, make('table', {}, make('thead', {}, make('tr', {}, ...head)), make('tbody', {}, ...body)));
}

/**
 * @param {string[]} titles
 * @param {(Node | string | number)[]} cells
 */
export function row(titles, cells) {
  return make('tr', {}, ...cells.map((cell, i) => make('td', { class: classOf(titles[i]) }, cell)));
}

/** @param {string | undefined} title */
function classOf(title) {
  if (title?.endsWith('>')) return 'amount';
  return title?.endsWith('…') ? 'cut' : '';
}

/** @param {(Node | string | number)[]} children */
export function note(...children) {
  return make('p', { class: 'note' }, ...children);
}

/** @param {unknown} error */
export function failure(error) {
  return make('p', { class: 'note failed', role: 'alert' }, reasonOf(error));
}

/**
 * Returns an error's text. A lack of rights becomes a sentence.
 * @param {unknown} error
 */
export function reasonOf(error) {
  const { message } = /** @type {Error} */ (error);
  if (!message.startsWith('NOPERM ')) return message;
  const command = /'([^']+)' command$/.exec(message)?.[1];
  if (command !== undefined) return `Your user may not run ${command.toUpperCase().replace('|', ' ')}.`;
  return `Your user may not use this ${message.includes('database') ? 'database' : 'key in this way'}.`;
}

/**
 * @param {string} text
 * @param {(event: Event) => unknown} click
 */
export function button(text, click, traits = {}) {
  return make('button', { type: 'button', click, ...traits }, text);
}
