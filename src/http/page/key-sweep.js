/** Counts, deletes or expires all keys of a search, as `tessera keys` does. Nothing changes before the count has been confirmed. */
import { exact } from './bytes.js';
import { button, byId, failure, make, note } from './elements.js';
import { latestFrame, primariesOf } from './live.js';
import { call, mayExecute, send } from './redis.js';
import { asOfNow, counted } from './units.js';

/** @typedef {import('./key-list.js').Query} Query */

const scanCount = 1000;
const usualKeysPerSecond = 10_000;
const danger = { class: 'danger' };
/** The sweep that is shown. Another search stops it. */
let current = new AbortController();

/**
 * @param {Query} query
 * @param {any} frame
 * @param {() => void} onChange
 */
export function offerSweep(query, { cluster, isMember }, onChange) {
  current.abort();
  const where = isMember && cluster === undefined ? 'on this node alone' : `in database ${query.db}`;
  new Sweep(query, where, onChange).offer();
}

class Sweep {
  #query;
  #where;
  #onChange;

  /**
   * @param {Query} query
   * @param {string} where
   * @param {() => void} onChange
   */
  constructor(query, where, onChange) {
    this.#query = query;
    this.#where = where;
    this.#onChange = onChange;
  }

  /** @param {HTMLElement[]} outcome */
  async offer(...outcome) {
    const start = button('Count all …', () => this.#count());
    showParts(start, ...outcome);
    // The pattern stands for its keys, which are not known yet.
    const rights = await this.#rightsTo([this.#query.match]).catch(() => [false]);
    if (rights.includes(true)) start.textContent = 'Count, delete or expire all …';
  }

  /**
   * Resolves with whether the user may delete these keys, and whether to expire them.
   * @param {string[]} names
   */
  #rightsTo(names) {
    return Promise.all([['UNLINK'], ['EXPIRE', '1']].map(([command, ...options]) => (
      mayExecute(this.#query.db, ...names.map((name) => [command, name, ...options])))));
  }

  async #count() {
    let total = 0;
    let rights = [false, false];
    const ending = await this.#run(() => `Counting: ${counted(total, 'key')} so far`, async (_, names) => {
      if (total === 0 && names.length > 0) rights = await this.#rightsTo(names.slice(0, scanCount));
      total += names.length;
    });
    if (ending === undefined) return;
    if (ending.length > 0) this.offer(...ending);
    else if (total === 0) this.offer(note(`No key matches, ${asOfNow()}.`));
    else if (rights.includes(true)) this.#ask(total, rights);
    else this.offer(make('p', {}, ...this.#describe(total)));
  }

  /** @param {number} total */
  #describe(total) {
    const { match, type } = this.#query;
    const ofType = type === '' ? '' : ` of type ${type}`;
    return [`${counted(total, 'key')} like `, exact(match), `${ofType} ${this.#where}, ${asOfNow()}.`];
  }

  /**
   * @param {number} total
   * @param {boolean[]} rights
   */
  #ask(total, [mayDelete, mayExpire]) {
    const [seconds, rate] = [numberField('seconds', 3600), numberField('rate', usualKeysPerSecond)];
    const keys = counted(total, 'key');
    const remove = () => rate.reportValidity() && this.#change(['UNLINK'], 'deleted', rate.valueAsNumber);
    const expire = () => rate.reportValidity() && seconds.reportValidity() &&
      this.#change(['EXPIRE', String(seconds.valueAsNumber), 'LT'], 'set to expire', rate.valueAsNumber);
    const expiry = [make('label', {}, 'Seconds to live, at most ', seconds), button(`Expire ${keys}`, expire, danger)];
    showParts(
      button('Cancel', () => this.offer()),
      make('p', {}, ...this.#describe(total), ' A change cannot be undone.'),
      make('label', {}, 'Keys a second ', rate),
      ...(mayDelete ? [button(`Delete ${keys}`, remove, danger)] : []),
      ...(mayExpire ? expiry : []),
    );
  }

  /**
   * @param {[string, ...string[]]} words the command, and what follows the key
   * @param {string} done
   * @param {number} keysPerSecond
   */
  async #change([command, ...options], done, keysPerSecond) {
    const batchKeys = Math.ceil(keysPerSecond / 10);
    let changed = 0;
    const state = () => `${counted(changed, 'key')} ${done}`;
    const ending = await this.#run(state, async (node, names, signal) => {
      for (let at = 0; at < names.length && !signal.aborted; at += batchKeys) {
        const batch = names.slice(at, at + batchKeys);
        const rest = new Promise((resolve) => { setTimeout(resolve, 1000 * batch.length / keysPerSecond); });
        const replies = await send({ db: this.#query.db, node }, batch.map((name) => [command, name, ...options]));
        changed += replies.filter((reply) => reply === 1n).length;
        const refusal = replies.find((reply) => reply instanceof Error);
        if (refusal !== undefined) throw refusal;
        await rest;
      }
    });
    if (ending === undefined) return;
    this.offer(note(`${state()}.`), ...ending);
    this.#onChange();
  }

  /**
   * Hands `take` each page of keys, and shows `state` meanwhile. Resolves with the reason if it has ended early, with an empty list at the
   * end of the keys, and with undefined if another search has taken its place.
   * @param {() => string} state
   * @param {(node: string, names: string[], signal: AbortSignal) => Promise<void>} take
   */
  async #run(state, take) {
    const { db, match, type } = this.#query;
    const { signal } = current = new AbortController();
    const progress = note(state());
    const timer = setInterval(() => progress.replaceChildren(`${state()} …`), 200);
    showParts(button('Stop', () => current.abort(new Error('Stopped before the end.'))), progress);
    try {
      for (const { node } of primariesOf(await latestFrame())) {
        let cursor = '0';
        do {
          const [next, names] = await call({ db, node }, 'SCAN', cursor, 'MATCH', match, 'COUNT', scanCount, ...(type === '' ? [] : ['TYPE', type]));
          await take(node, names, signal);
          signal.throwIfAborted();
          cursor = next;
        } while (cursor !== '0');
      }
      return [];
    } catch (error) {
      return progress.isConnected ? [failure(error)] : undefined;
    } finally {
      clearInterval(timer);
    }
  }
}

/**
 * The first part is a button that does no harm. It takes the place and the focus of the one before, so a double click deletes nothing.
 * @param {HTMLElement[]} parts
 */
function showParts(...parts) {
  const place = byId('sweep');
  const hadFocus = place.contains(document.activeElement);
  place.replaceChildren(...parts);
  if (hadFocus) parts[0]?.focus();
}

/**
 * @param {string} name
 * @param {number} value
 */
function numberField(name, value) {
  return /** @type {HTMLInputElement} */ (make('input', { name, value, type: 'number', min: 1, required: true }));
}
