/**
 * Reads calls.txt. A line is a call, or `PREPARATION ; CALL`, and `&&` joins several commands in either. A `!` before a
 * line says that the call uses up even a large value, so that each call needs its own.
 *
 *   @hash       a key with that value (values.ts)      #           the number of an element, another one each time
 *   (m# value)  these words for several elements       %           the number of those elements
 *   <hash>      what DUMP makes of that value          <bytes> …   the texts in `fillers`
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { fullNames } from '../../src/commands/table/table.ts';
import type { Word } from '../support/resp-client.ts';
import { documentOf, randomBytes, type Size } from './values.ts';

export interface Example {
  /** The call as it is written. */
  readonly text: string;
  readonly preparation: string;
  readonly usesValueUp: boolean;
  /** The rows of the call's commands. */
  readonly ids: readonly number[];
  /** The values of its keys, and those whose payloads are arguments. */
  readonly values: readonly string[];
  readonly dumped: readonly string[];
}

/** One use of an example: on which of several sets of keys, and after how many calls on the same. */
export interface Use {
  readonly size: Size;
  readonly keySet: number;
  readonly callNumber: number;
  readonly payloads: ReadonlyMap<string, Uint8Array>;
}

/** The commands that have no example, by the reason. */
export const withoutExample: Readonly<Record<string, RegExp>> = {
  'they need a cluster, a group or another server':
    /^(cluster|group|sentinel|trimslots|asking|readonly|readwrite|migrate|failover|p?sync|replconf|(replica|slave)of)/,
  'only nodes send them':
    /^(_ft\.|_ts\.|ft\._|client\|(act-as|relay|import-(guard|source))|pubsub\|(patterns|receivers))/,
  'they write files, or end or hold up clients':
    /^(bg|save|backup|shutdown|quit|monitor|client\|pause|config\|rewrite|acl\|(load|save)|module\|(un)?load)|\|kill$/,
  'they are for people who look into a server':
    /^(debug|pf(debug|selft)|lolwut|activity|hotkeys|memory\|(?!usage|stats)|latency\|(doctor|graph))|\|(help|debug)$/,
  'they need other settings, or what a dump has returned': /^(object\|freq|function\|restore|[bc]f\.loadchunk)$/,
  'they manage roles and search indexes, or are further forms of a search':
    /^(acl\|(digest|\w*roles?)$|ft\.(?!sug|search|aggregate|explain$|info|tagvals))/,
};

const script = "return redis.call('get', KEYS[1])";
const library = `#!lua name=example
redis.register_function{function_name='read', flags={'no-writes'}, callback=function(KEYS) ${script} end}`;

export const fillers: Readonly<Record<string, (size: Size) => Word>> = {
  bytes: ({ bytes }) => randomBytes(bytes),
  document: documentOf,
  script: () => script,
  sha: () => createHash('sha1').update(script).digest('hex'),
  library: () => library,
};
const names = fullNames.map((name) => name.toLowerCase());
const filled: Record<string, Word> = {};

export const examples: readonly Example[] = readFileSync(new URL('calls.txt', import.meta.url), 'utf8')
  .split('\n')
  .filter((line) => line !== '' && !line.startsWith('#'))
  .map(readLine);

/** Whether the example does other work with large values than with small ones. */
export function dependsOnSize({ text, preparation }: Example): boolean {
  return /@(?!number\b|new)|<(?!sha|script|library)|\(/.test(`${preparation} ${text}`);
}

export function keyOf(value: string, keySet: number): string {
  return `${value}:${keySet}`;
}

/** Returns the commands that an example's call or preparation stands for. */
export function commandsOf(text: string, use: Use): Word[][] {
  if (text === '') return [];
  const { elements, named } = use.size;
  const number = (words: string, i: number): string => words.replaceAll('#', String(i % elements));
  const repeat = (_: string, words: string): string =>
    Array.from({ length: named }, (__, i) => ` ${number(words, use.callNumber * named + i)}`).join('');
  return number(text.replaceAll(/ \((.*?)\)/g, repeat), use.callNumber)
    .replaceAll('%', String(named))
    .replaceAll('<elements>', String(elements))
    .replaceAll('<middle>', String(elements / 2))
    .split(' && ')
    .map((command) => command.split(' ').map((word) => wordOf(word, use)));
}

function wordOf(word: string, { size, keySet, payloads }: Use): Word {
  if (word.startsWith('@')) return keyOf(word.slice(1), keySet);
  if (!word.startsWith('<')) return word;
  const name = word.slice(1, -1);
  return payloads.get(name) ?? (filled[`${name} ${size.elements}`] ??= fillers[name]!(size));
}

function readLine(line: string): Example {
  const [text, preparation = ''] = line.replace(/^! /, '').split(' ; ').toReversed() as [string, string?];
  const found = (pattern: RegExp): string[] => [...new Set(Array.from(line.matchAll(pattern), ([, name]) => name!))];
  return {
    text,
    preparation,
    usesValueUp: line.startsWith('!'),
    ids: text.split(' && ').map(idOf),
    values: found(/ @(\w+)/g),
    dumped: found(/<(\w+)>/g).filter((name) => !(name in fillers) && name !== 'elements' && name !== 'middle'),
  };
}

export function idOf(command: string): number {
  const [name, sub] = command.toLowerCase().split(' ');
  return names.indexOf(names.includes(`${name}|${sub}`) ? `${name}|${sub}` : name!);
}
