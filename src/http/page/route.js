/** Keeps what the page shows in its address, so that links and the Back button work: `#keys?db=1&match=user:*&key=user:7`. */
import { bytesOf, exact, hexOf } from './bytes.js';
import { make } from './elements.js';

/** @typedef {Record<string, string | undefined>} Options values have one character for each byte */

/** @returns {{ view: string, options: Options }} */
export function currentRoute() {
  const [, view = '', query = ''] = /^#?([^?]*)\??(.*)$/s.exec(location.hash) ?? [];
  const pairs = query.split('&').map((pair) => /^([^=]+)=(.*)$/s.exec(pair)).filter((match) => match !== null);
  return { view, options: Object.fromEntries(pairs.map(([, name, value = '']) => [name, decode(value)])) };
}

/**
 * @param {string} view
 * @param {Options} options
 */
export function addressOf(view, options) {
  const pairs = Object.entries(options).flatMap(([name, value]) => (
    value === undefined ? [] : [`${name}=${value.replaceAll(/[^\w.:*/@-]/g, (byte) => `%${hexOf(byte)}`)}`]));
  return `#${view}${pairs.length === 0 ? '' : '?'}${pairs.join('&')}`;
}

/**
 * Shows an address, also if it is the present one.
 * @param {string} address
 */
export function goTo(address) {
  if (address === location.hash) dispatchEvent(new HashChangeEvent('hashchange'));
  else location.hash = address;
}

/** @param {{ db: number, name: string }} key */
export function keyLink({ db, name }) {
  const link = make('a', { href: addressOf('keys', { db: db === 0 ? undefined : String(db), key: name }) }, exact(name));
  return db === 0 ? link : make('span', {}, link, make('span', { class: 'quiet' }, ` in database ${db}`));
}

/** @param {string} value */
function decode(value) {
  return bytesOf(value).replaceAll(/%([\da-f]{2})/gi, (_, code) => String.fromCharCode(Number.parseInt(code, 16)));
}
