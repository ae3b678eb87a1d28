/**
 * The console: executes lines as redis-cli does, with the rights of the page's user. Each line is a request of its own, so the page keeps
 * what a connection would: the database, and the commands between MULTI and EXEC.
 */
import { exact, textOf } from './bytes.js';
import { byId, failure, make, note, show } from './elements.js';
import { showDatabases } from './keys.js';
import { latestFrame, nameOf } from './live.js';
import { follow, Status } from './redis.js';

/** @typedef {import('./redis.js').Reply} Reply */

const entriesKept = 200;
const [elementsShown, bytesShown] = [1000, 64 * 1024];
/** Commands whose effect would end with their request. */
const aboutConnection = /^(auth|watch|unwatch|readonly|readwrite|asking|client (setname|tracking|caching|no-evict|no-touch))\b/;

const input = /** @type {HTMLInputElement} */ (byId('line'));
const [database, node] = ['console-db', 'console-node'].map((id) => /** @type {HTMLSelectElement} */ (byId(id)));
/** @type {string[]} The lines so far. They may hold passwords, so they are not stored. */
const lines = [];
let recalled = 0;
/** @type {string[] | undefined} */
let transaction;
/** @type {AbortController | undefined} */
let running;

export function prepareConsole() {
  byId('prompt').addEventListener('submit', (event) => {
    event.preventDefault();
    if (running === undefined && input.value.trim() !== '') void enter(input.value.trim());
  });
  input.addEventListener('keydown', (event) => {
    if (event.key === 'Escape') running?.abort();
    if (event.key !== 'ArrowUp' && event.key !== 'ArrowDown') return;
    event.preventDefault();
    recalled = Math.min(lines.length, Math.max(0, recalled + (event.key === 'ArrowUp' ? -1 : 1)));
    input.value = lines[recalled] ?? '';
  });
}

export async function showConsole() {
  input.focus();
  const frame = await latestFrame();
  showDatabases(database, frame, Number(database.value));
  /** @type {any[]} */
  const others = frame.cluster?.members.filter((/** @type {any} */ { flags }) => !flags.includes('myself')) ?? [];
  const chosen = node.value;
  show(node, [make('option', { value: '' }, 'this node'), ...others.map((member) => make('option', { value: member.id }, nameOf(member)))]);
  node.value = others.some(({ id }) => id === chosen) ? chosen : '';
  /** @type {HTMLElement} */ (node.parentElement).hidden = others.length === 0;
}

/** @param {string} line */
async function enter(line) {
  const log = byId('log');
  const waiting = note('Waiting … Escape interrupts.');
  const entry = make('div', {}, make('p', { class: 'text typed' }, line), waiting);
  recalled = lines.push(line);
  input.value = '';
  log.append(entry);
  if (log.childElementCount > entriesKept) log.firstElementChild?.remove();
  log.scrollTop = log.scrollHeight;
  running = new AbortController();
  waiting.replaceWith(...await execute(line, running.signal).catch((error) => [failure(error)]));
  running = undefined;
  log.scrollTop = log.scrollHeight;
}

/**
 * @param {string} line
 * @param {AbortSignal} signal
 */
async function execute(line, signal) {
  const words = line.toLowerCase().replaceAll(/["']/g, '').split(/\s+/);
  const [name] = words;
  if (aboutConnection.test(words.join(' '))) throw new Error('This command is about a connection, and the console has a new one for each line.');
  if (name === 'multi' && transaction !== undefined) throw new Error('ERR MULTI calls can not be nested');
  if (name === 'discard' && transaction !== undefined) {
    transaction = undefined;
    return [drawReply(new Status('OK'))];
  }
  if (transaction !== undefined && name !== 'exec') {
    transaction.push(line);
    return [drawReply(new Status('QUEUED'))];
  }
  const commands = transaction === undefined ? [line] : ['MULTI', ...transaction, line];
  transaction = undefined;
  const { replies, node: answerer } = await follow({ db: Number(database.value), node: node.value, signal }, commands);
  if (name === 'multi' && replies[0] instanceof Status) transaction = [];
  if (name === 'select' && replies[0] instanceof Status) showDatabases(database, await latestFrame(), Number(words[1]));
  // Of a transaction, the errors that have kept it from running are shown, and the reply of EXEC.
  const shown = replies.filter((reply, i) => reply instanceof Error || i === replies.length - 1);
  return [...(answerer === node.value ? [] : [note(`Redirected to ${answerer}`)]), ...shown.map(drawReply)];
}

/** @param {Reply} reply */
function drawReply(reply) {
  const output = make('pre', { class: 'text' });
  const budget = { elements: elementsShown };
  // Texts such as that of INFO are meant to be read line by line.
  if (typeof reply === 'string' && reply.endsWith('\n') && reply.length < bytesShown) output.append(exact(reply.replaceAll('\r\n', '\n').trimEnd(), true));
  else write(output, reply, '', budget);
  return output;
}

/**
 * Writes a reply as redis-cli does.
 * @param {HTMLElement} output
 * @param {Reply} reply
 * @param {string} indent
 * @param {{ elements: number }} budget how many more elements are shown
 */
function write(output, reply, indent, budget) {
  if (reply instanceof Error) output.append(make('span', { class: 'failed' }, `(error) ${textOf(reply.message) ?? reply.message}`));
  else if (typeof reply === 'string') {
    output.append('"', reply === '' ? '' : exact(reply.slice(0, bytesShown)), reply.length > bytesShown ? `" … (${reply.length} bytes in all)` : '"');
  } else if (!Array.isArray(reply)) output.append(reply === null ? '(nil)' : typeof reply === 'bigint' ? `(integer) ${reply}` : textOf(reply.text) ?? reply.text);
  else if (reply.length === 0) output.append('(empty array)');
  else {
    for (const [i, element] of reply.entries()) {
      const label = `${String(i + 1).padStart(String(reply.length).length)}) `;
      output.append(i === 0 ? '' : `\n${indent}`);
      if (budget.elements-- <= 0) return output.append(`… (${reply.length - i} more)`);
      output.append(label);
      write(output, element, indent + ' '.repeat(label.length), budget);
    }
  }
}
