/** Counts, deletes or expires all keys of a search, as `tessera keys` does. Nothing changes before the count has been confirmed. */
import { exact } from './bytes.js';
import { button, byId, failure, make, note } from './elements.js';
import { call, send } from './redis.js';
import { counted } from './units.js';

/** @typedef {import('./key-list.js').Query} Query */

const scanCount = 1000;
const usualKeysPerSecond = 10_000;
/** The sweep that is shown. Another search stops it. */
let current = new AbortController();

/**
 * @param {Query} query
 * @param {any} frame
 * @param {() => void} onChange
 */
export function offerSweep(query, { cluster, isMember }, onChange) {
  /** @type {any[]} */
  const primaries = cluster?.members.filter((/** @type {any} */ member) => member.slotCount > 0) ?? [];
  const nodes = primaries.length === 0 ? [''] : primaries.map(({ id }) => id);
  current.abort();
  new Sweep(query, nodes, isMember && cluster === undefined ? 'on this node alone' : `in database ${query.db}`, onChange).offer();
}

class Sweep {
  #query;
  #nodes;
  #where;
  #onChange;

  /**
   * @param {Query} query
   * @param {string[]} nodes
   * @param {string} where
   * @param {() => void} onChange
   */
  constructor(query, nodes, where, onChange) {
    this.#query = query;
    this.#nodes = nodes;
    this.#where = where;
    this.#onChange = onChange;
  }

  /** @param {HTMLElement[]} outcome */
  offer(...outcome) {
    showParts(button('Count, delete or expire all …', () => this.#count()), ...outcome);
  }

  async #count() {
    let total = 0;
    const ending = await this.#run(() => `Counting: ${counted(total, 'key')} so far`, async (_, names) => { total += names.length; });
    if (ending === undefined) return;
    if (ending.length > 0) this.offer(...ending);
    else if (total === 0) this.offer(note('No key matches.'));
    else this.#ask(total);
  }

  /** @param {number} total */
  #ask(total) {
    const { match, type } = this.#query;
    const [seconds, rate] = [numberField('seconds', 3600), numberField('rate', usualKeysPerSecond)];
    const keys = counted(total, 'key');
    const remove = () => rate.reportValidity() && this.#change(['UNLINK'], 'deleted', rate.valueAsNumber);
    const expire = () => rate.reportValidity() && seconds.reportValidity() &&
      this.#change(['EXPIRE', String(seconds.valueAsNumber), 'LT'], 'set to expire', rate.valueAsNumber);
    showParts(
      button('Cancel', () => this.offer()),
      make('p', {}, `${keys} like `, exact(match), `${type === '' ? '' : ` of type ${type}`} ${this.#where}. A change cannot be undone.`),
      make('label', {}, 'Keys a second ', rate),
      button(`Delete ${keys}`, remove, { class: 'danger' }),
      make('label', {}, 'Seconds to live, at most ', seconds),
      button(`Expire ${keys}`, expire, { class: 'danger' }),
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
      for (const node of this.#nodes) {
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
