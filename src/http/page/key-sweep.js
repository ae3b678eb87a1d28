/**
 * Counts, deletes or expires all keys of a search. Nothing changes before the count has been confirmed, and then only
 * the keys that were counted: the page keeps their names.
 */
import { exact } from './bytes.js';
import { button, byId, failure, make, note } from './elements.js';
import { latestFrame, nextFrame, primariesOf } from './live.js';
import { call, mayExecute, send } from './redis.js';
import { asOfNow, counted } from './units.js';

/** @typedef {import('./key-list.js').Query} Query */

const scanCount = 1000;
/** The page keeps no more names than this, or bytes of them. Further keys are left for the next count. */
const [namesMax, nameBytesMax] = [1_000_000, 128 * 2 ** 20];
const usualKeysPerSecond = 10_000;
const danger = { class: 'danger' };
/** @type {Sweep | undefined} The sweep that is shown. Another search stops it. */
let shown;

/**
 * @param {Query} query
 * @param {any} frame
 * @param {() => void} onChange
 */
export function offerSweep(query, { cluster, isMember }, onChange) {
  shown?.stop();
  const where = isMember && cluster === undefined ? 'on this node alone' : `in database ${query.db}`;
  shown = new Sweep(query, where, onChange);
  shown.offer();
}

/** Stops a sweep, and withdraws the offer to change what it has counted, since the node may have other data now. */
export function withdrawSweep() {
  shown?.withdraw();
}

/** The keys that a count has found. */
class CountedKeys {
  total = 0;
  keptCount = 0;
  /** @type {Map<string, Set<string>>} The names that are kept, by node. */
  names = new Map();
  #bytes = 0;

  /**
   * @param {string} node
   * @param {string[]} names
   */
  add(node, names) {
    const kept = this.names.get(node) ?? new Set();
    this.names.set(node, kept);
    for (const name of names) {
      // SCAN may return a key twice.
      if (kept.has(name)) continue;
      this.total++;
      if (this.keptCount === namesMax || this.#bytes >= nameBytesMax) continue;
      kept.add(name);
      this.keptCount++;
      this.#bytes += name.length;
    }
  }
}

class Sweep {
  #query;
  #where;
  #onChange;
  #start = button('Count all …', () => this.#count());
  #running = new AbortController();
  /** Whether the buttons that change keys are shown. */
  #isAsking = false;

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

  stop(reason = 'Stopped before the end.') {
    this.#running.abort(new Error(reason));
  }

  withdraw() {
    this.stop('Stopped, since the node has restarted or was out of reach.');
    if (this.#isAsking) this.offer(note('The node has restarted or was out of reach. Count the keys again.'));
    else void this.#labelStart();
  }

  /** @param {HTMLElement[]} outcome */
  offer(...outcome) {
    this.#isAsking = false;
    showParts(this.#start, ...outcome);
    void this.#labelStart();
  }

  async #labelStart() {
    // The pattern stands for its keys, which are not known yet.
    const rights = await this.#rightsTo([this.#query.match]).catch(() => [false]);
    this.#start.textContent = rights.includes(true) ? 'Count, delete or expire all …' : 'Count all …';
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
    const { db, match, type } = this.#query;
    const options = ['MATCH', match, 'COUNT', scanCount, ...(type === '' ? [] : ['TYPE', type])];
    const keys = new CountedKeys();
    let rights = [false, false];
    const ending = await this.#run(() => `Counting: ${counted(keys.total, 'key')} so far`, async (signal) => {
      for (const { node } of primariesOf(await latestFrame())) {
        let cursor = '0';
        do {
          const [next, names] = await call({ db, node }, 'SCAN', cursor, ...options);
          if (keys.total === 0 && names.length > 0) rights = await this.#rightsTo(names.slice(0, scanCount));
          keys.add(node, names);
          signal.throwIfAborted();
          cursor = next;
        } while (cursor !== '0');
      }
    });
    if (ending === undefined) return;
    if (ending.length > 0) this.offer(...ending);
    else if (keys.total === 0) this.offer(note(`No key matches, ${asOfNow()}.`));
    else if (rights.includes(true)) this.#ask(keys, rights);
    else this.offer(make('p', {}, ...this.#describe(keys.total)));
  }

  /** @param {number} total */
  #describe(total) {
    const { match, type } = this.#query;
    const ofType = type === '' ? '' : ` of type ${type}`;
    return [`${counted(total, 'key')} like `, exact(match), `${ofType} ${this.#where}, ${asOfNow()}.`];
  }

  /**
   * @param {CountedKeys} keys
   * @param {boolean[]} rights
   */
  #ask(keys, [mayDelete, mayExpire]) {
    const [seconds, rate] = [numberField('seconds', 3600), numberField('rate', usualKeysPerSecond)];
    const amount = counted(keys.keptCount, 'key');
    const remove = () => rate.reportValidity() && this.#change(keys, ['UNLINK'], 'deleted', rate.valueAsNumber);
    const expire = () => rate.reportValidity() && seconds.reportValidity() &&
      this.#change(keys, ['EXPIRE', String(seconds.valueAsNumber), 'LT'], 'set to expire', rate.valueAsNumber);
    const secondsLabel = make('label', {}, 'Seconds to live, at most ', seconds);
    const expiry = [secondsLabel, button(`Expire ${amount}`, expire, danger)];
    const limit = keys.keptCount < keys.total ? ` The page changes ${amount} at a time, and "tessera keys" all.` : '';
    this.#isAsking = true;
    showParts(
      button('Cancel', () => this.offer()),
      make('p', {}, ...this.#describe(keys.total), `${limit} A change cannot be undone.`),
      make('label', {}, 'Keys a second ', rate),
      ...(mayDelete ? [button(`Delete ${amount}`, remove, danger)] : []),
      ...(mayExpire ? expiry : []),
    );
  }

  /**
   * @param {CountedKeys} keys
   * @param {[string, ...string[]]} words the command, and what follows the key
   * @param {string} done
   * @param {number} keysPerSecond
   */
  async #change(keys, [command, ...options], done, keysPerSecond) {
    const batchKeys = Math.min(scanCount, Math.ceil(keysPerSecond / 10));
    let changed = 0;
    const state = () => `${counted(changed, 'key')} ${done}`;
    const ending = await this.#run(state, async (signal) => {
      // A restart that the page has not noticed yet shows in the next frame, and stops the sweep.
      await nextFrame(signal);
      for (const [node, [...names]] of keys.names) {
        for (let at = 0; at < names.length; at += batchKeys) {
          signal.throwIfAborted();
          const commands = names.slice(at, at + batchKeys).map((name) => [command, name, ...options]);
          const rest = new Promise((resolve) => { setTimeout(resolve, 1000 * commands.length / keysPerSecond); });
          const replies = await send({ db: this.#query.db, node }, commands);
          changed += replies.filter((reply) => reply === 1n).length;
          const refusal = replies.find((reply) => reply instanceof Error);
          if (refusal !== undefined) throw refusal;
          await rest;
        }
      }
    });
    if (ending === undefined) return;
    this.offer(note(`${state()}.`), ...ending);
    this.#onChange();
  }

  /**
   * Shows `state` while `work` runs. Resolves with the reason if that has ended early, with an empty list if it is
   * complete, and with undefined if another search has taken its place.
   * @param {() => string} state
   * @param {(signal: AbortSignal) => Promise<void>} work
   */
  async #run(state, work) {
    const progress = note(state());
    const timer = setInterval(() => progress.replaceChildren(`${state()} …`), 200);
    this.#running = new AbortController();
    this.#isAsking = false;
    showParts(button('Stop', () => this.stop()), progress);
    const ending = await work(this.#running.signal).then(() => [], (error) => [failure(error)]);
    clearInterval(timer);
    return progress.isConnected ? ending : undefined;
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
