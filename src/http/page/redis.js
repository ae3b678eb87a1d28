/** Executes commands in the name of the page's user (live/page-commands.ts). Strings have one character for each byte. */
import { request, unanswered } from './contact.js';

/** A reply such as OK, as opposed to stored bytes. */
export class Status {
  /** @param {string} text */
  constructor(text) {
    this.text = text;
  }

  toString() {
    return this.text;
  }
}

/**
 * @typedef {string | bigint | null | Status | Error | Reply[]} Reply
 * @typedef {string | (string | number | bigint)[]} Command its words, or a line as it is typed
 * @typedef {{ db: number, node: string, signal?: AbortSignal }} Target `node` is '' for the page's own
 */

const redirectsMax = 3;

/**
 * Resolves with the replies, errors among them. Rejects if none of the commands was executed, or that is not known.
 * @param {Target} target
 * @param {Command[]} commands
 * @returns {Promise<Reply[]>}
 */
export function send(target, commands) {
  return post(target, commands, false);
}

/**
 * Resolves with whether the user may execute all of these commands. None is executed, and none counts as denied.
 * @param {number} db
 * @param {Command[]} commands
 */
export async function mayExecute(db, ...commands) {
  return (await post({ db, node: '' }, commands, true)).every((reply) => reply === 1n);
}

/**
 * Resolves with why the user may not execute a command, or with undefined.
 * @param {string[]} words
 */
export async function lackOfRight(...words) {
  // Without an answer, the command itself will tell what is wrong.
  const isAllowed = await mayExecute(0, words).catch(() => true);
  return isAllowed ? undefined : `Your user may not run ${words.join(' ')}.`;
}

/**
 * @param {Target} target
 * @param {Command[]} commands
 * @param {boolean} isDryRun
 */
async function post({ db, node, signal }, commands, isDryRun) {
  const lines = commands.map((command) => (typeof command === 'string' ? command : command.map(String)));
  const headers = { 'Content-Type': 'application/json' };
  const body = JSON.stringify({ db, node, commands: lines, isDryRun });
  const response = await request('/page/commands', { method: 'POST', headers, body, signal });
  return parseReplies(new Uint8Array(await response.arrayBuffer().catch(() => { throw unanswered(signal); })));
}

/**
 * Like `send`, for commands that only read one key, a single command, or a transaction. All are sent again where MOVED or ASK points.
 * @param {Target} target
 * @param {Command[]} commands
 * @returns {Promise<{ replies: Reply[], node: string }>}
 */
export async function follow(target, commands) {
  let [node, isAsking] = [target.node, false];
  for (let count = 0; ; count++) {
    // Before a transaction, ASKING holds for all of it.
    const asks = commands.map((_, i) => isAsking && (i === 0 || commands[0] !== 'MULTI'));
    const all = await send({ ...target, node }, commands.flatMap((command, i) => (asks[i] ? [['ASKING'], command] : [command])));
    const isWanted = asks.flatMap((isAsked) => (isAsked ? [false, true] : [true]));
    const replies = all.filter((_, i) => isWanted[i]);
    const redirect = replies.map((reply) => (reply instanceof Error ? /^(MOVED|ASK) \d+ (\S+)$/.exec(reply.message) : null)).find((match) => match !== null);
    if (redirect === undefined || count === redirectsMax) return { replies, node };
    [node, isAsking] = [redirect[2] ?? '', redirect[1] === 'ASK'];
  }
}

/**
 * Resolves with the reply to one command, and rejects with an error reply.
 * @param {Target} target
 * @param {(string | number | bigint)[]} words
 * @returns {Promise<any>}
 */
export async function call(target, ...words) {
  const { replies: [reply] } = await follow(target, [words]);
  if (reply instanceof Error) throw reply;
  return reply;
}

/** @param {Uint8Array} bytes RESP2 */
function parseReplies(bytes) {
  let text = '';
  for (let from = 0; from < bytes.length; from += 8192) text += String.fromCharCode(...bytes.subarray(from, from + 8192));
  let at = 0;
  /** @returns {Reply} */
  const read = () => {
    const [type, line] = [text[at], text.slice(at + 1, text.indexOf('\r\n', at))];
    const length = Number(line);
    at += line.length + 3;
    if (type === '+') return new Status(line);
    if (type === '-') return new Error(line);
    if (type === ':') return BigInt(line);
    if (length < 0) return null;
    if (type === '*') return Array.from({ length }, read);
    at += length + 2;
    return text.slice(at - length - 2, at - 2);
  };
  const replies = [];
  while (at < text.length) replies.push(read());
  return replies;
}
