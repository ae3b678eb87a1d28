/** Writes amounts for people. */

const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const precise = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });
const compact = new Intl.NumberFormat('en', { notation: 'compact' });

/** @param {number} amount */
export function count(amount) {
  return whole.format(amount);
}

/**
 * Returns an amount in few characters: `20K`.
 * @param {number} amount
 */
export function brief(amount) {
  return compact.format(amount);
}

/**
 * Returns a rate. One that is small is not rounded to nothing.
 * @param {number} amount
 */
export function rate(amount) {
  return amount > 0 && amount < 0.95 ? Math.max(0.1, amount).toFixed(1) : count(amount);
}

/**
 * Returns an amount with its noun: `1 key`, `2 keys`.
 * @param {number} amount
 * @param {string} noun
 */
export function counted(amount, noun) {
  return `${count(amount)} ${noun}${amount === 1 ? '' : 's'}`;
}

/** @param {number} share */
export function percent(share) {
  return share > 0 && share < 0.005 ? '<1%' : `${Math.round(100 * share)}%`;
}

/** @param {number} bytes */
export function size(bytes) {
  const units = ['B', 'KB', 'MB', 'GB', 'TB'];
  let [amount, unit] = [bytes, 0];
  while (amount >= 1000 && unit < units.length - 1) {
    amount /= 1024;
    unit++;
  }
  return `${precise.format(amount)}\u00a0${units[unit]}`;
}

/** @param {number} us */
export function shortTime(us) {
  if (us < 1000) return `${precise.format(Math.max(us, 0.1))} µs`;
  return us < 1_000_000 ? `${precise.format(us / 1000)} ms` : `${precise.format(us / 1_000_000)} s`;
}

/**
 * Returns how long something has lasted: `3 days`.
 * @param {number} seconds
 */
export function longTime(seconds) {
  const [name, length] = seconds < 90 ? ['second', 1] : seconds < 5400 ? ['minute', 60] : seconds < 129_600 ? ['hour', 3600] : ['day', 86_400];
  return counted(Math.max(0, Math.round(seconds / length)), name);
}

/** Returns the words for the time at which something is read. */
export function asOfNow() {
  return `as of ${new Date().toLocaleString()}`;
}

/**
 * Returns the local time of day for a chart's axis, with seconds if the chart spans only some minutes.
 * @param {number} ms since 1970
 * @param {number} spanMs
 */
export function clockTime(ms, spanMs) {
  return new Date(ms).toTimeString().slice(0, spanMs > 600_000 ? 5 : 8);
}

/**
 * Tells the node's two totals of memory, in the same words for every view.
 * @param {number} usedBytes
 * @param {number} processBytes
 */
export function memorySentence(usedBytes, processBytes) {
  return `The data takes ${size(usedBytes)} in all, and the process ${size(processBytes)} with its code and buffers.`;
}
