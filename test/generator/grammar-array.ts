/**
 * Random commands about arrays. Indexes lie close together, at the edges of nodes, and where numbers of 32, 53 and 64 bits end. Many elements
 * are numbers, which Redis stores in other forms than text.
 *
 * Redis's library for regular expressions has bugs that Tessera does not share, and that the grammar avoids: it may take a zero byte for the
 * end of an element, insists on an assertion that is optional (`\b?`), and may heed the case of an escaped letter despite NOCASE.
 */
import type { Pick } from './pick.ts';
import { row } from './production.ts';
import type { Production } from './production.ts';

export const ARRAYS = ['r0', 'r1', 'r2', '{t}r0', '{t}r1'];
/** An array that only gets indexes up to 24, so that a ring in it has no gaps. */
const RING = 'r0';
const EDGES = [64n, 4096n, 2n ** 24n, 2n ** 32n, 2n ** 53n, 2n ** 63n, 2n ** 64n];
const ODD_INDEXES = ['007', '+3', ' 4', '\t5', '6 ', '-0', '-1', '-02', ' -2', '-9223372036854775809', '1\0x', '\0', '', '+', '-', '1.0', '0x1', '0'.repeat(30), '9'.repeat(20)];
const WORDS = ['a', 'b', 'ab', 'Ab', 'abab', 'b a', 'a-b', 'seven77', 'eight888', '', 'a\nb', '\xe9', '\xc9', '_', '{', ']'];
export const NUMBERS = [
  '1.0', '-3.0', '0.0', '-0.0', '1.00', '2.5', '0.1', '100000.0', '0.000001', '0.0000001', '4611686018427387904.0', '9007199254740992.0', '1e+20',
  '2305843009213693951', '2305843009213693952', '-2305843009213693953', '9223372036854775807.5', '99999999999999990000000.0',
];
const ATOMS = ['a', 'b', 'A', '1', '.', '(a|b)', '(?:ab)', '[ab]', '[^a]', '[a-c]', '[[:digit:]]', '[[:upper:]]', '[]a]', '\\d', '\\w', '\\W', '\\s', '\\.', '\\x2d', ' ', '\xe9'];
const OPERATORS = ['*', '+', '?', '|', '(', ')', '[', ']', '[b-a]', '[[.a.]]', '{2}', '{1,}', '{,2}', '{2,1}', '{256}', '(?i)', '(?#c)', '\\Q.\\E', '\\1'];

export const array: readonly Production[] = [
  row(14, (p) => onArray(p, 'ARSET', (at) => [at(), ...elements(p, p.chance(0.03) ? 100 : 4)])),
  row(6, (p) => onArray(p, 'ARMSET', (at) => elements(p, 4).flatMap((text) => [at(), text]))),
  row(5, (p) => onArray(p, 'ARGET', (at) => [at()])),
  row(3, (p) => onArray(p, 'ARMGET', (at) => [at(), at(), at()])),
  row(4, (p) => ['ARGETRANGE', anyArray(p), ...shortRange(p)]),
  row(5, (p) => onArray(p, 'ARSCAN', (at) => [at(), at(), ...(p.chance(0.7) ? [p.of(['LIMIT', 'limit', 'LIMIT', 'COUNT']), count(p)] : [])])),
  row(4, (p) => onArray(p, 'ARDEL', (at) => [at(), at()])),
  row(3, (p) => onArray(p, 'ARDELRANGE', (at) => (p.chance(0.8) ? [at(), at()] : [at(), at(), at(), at()]))),
  row(6, (p) => [p.of(['ARLEN', 'ARCOUNT', 'ARNEXT']), anyArray(p)]),
  row(2, (p) => ['ARINFO', anyArray(p), ...(p.chance(0.3) ? ['FULL'] : [])]),
  row(6, (p) => ['ARINSERT', anyArray(p), ...elements(p, 4)]),
  row(4, (p) => onArray(p, 'ARSEEK', (at) => [at()])),
  row(7, (p) => ['ARRING', anyArray(p), p.chance(0.7) ? count(p) : index(p), ...elements(p, 6)]),
  row(5, (p) => ['ARLASTITEMS', anyArray(p), count(p), ...(p.chance(0.4) ? [p.of(['REV', 'rev', 'REV', 'FOO'])] : [])]),
  row(12, (p) => onArray(p, 'AROP', (at) => [at(), at(), ...operation(p)])),
  row(12, (p) => onArray(p, 'ARGREP', (at) => [...[0, 1].map(() => (p.chance(0.7) ? p.of(['-', '+']) : at())), ...search(p)])),
  row(2, (p) => [p.of(['RENAME', 'COPY', 'DEL', 'UNLINK']), p.of(ARRAYS), p.of(ARRAYS)]),
  row(1, (p) => [...p.of([['TYPE'], ['EXISTS'], ['OBJECT', 'ENCODING'], ['STRLEN']]), anyArray(p)]),
  row(0.2, () => ['SET', 'text', 'v']),
];

/** Replaces the zero bytes in a command that stores elements. */
export function withoutZeroInElements(words: readonly string[]): readonly string[] {
  return /^ar(m?set|insert|ring)$/i.test(words[0]!) ? words.map((word) => word.replaceAll('\0', '\x02')) : words;
}

function anyArray(pick: Pick): string {
  return pick.chance(0.98) ? pick.of(ARRAYS) : 'text';
}

function onArray(pick: Pick, name: string, rest: (at: () => string) => string[]): string[] {
  const key = anyArray(pick);
  return [name, key, ...rest(() => (key === RING ? String(pick.below(24)) : index(pick)))];
}

function index(pick: Pick): string {
  if (pick.chance(0.03)) return pick.of(ODD_INDEXES);
  return pick.chance(0.6) ? String(pick.below(40)) : String(pick.of(EDGES) + BigInt(pick.below(8) - 6));
}

/** Returns a range that is short, or so long that it is rejected. */
function shortRange(pick: Pick): string[] {
  const start = pick.chance(0.6) ? 20n : pick.of(EDGES);
  const ends = [start + BigInt(pick.below(24) - 20), start + BigInt(pick.below(24) - 20)];
  if (pick.chance(0.05)) ends[pick.below(2)] = start + pick.of([1_000_030n, 2n ** 40n]);
  return ends.map(String);
}

function count(pick: Pick): string {
  return pick.chance(0.9) ? String(pick.below(12)) : pick.of(['-1', 'x', '', '01', '9223372036854775808', '100']);
}

function elements(pick: Pick, countMax: number): string[] {
  return Array.from({ length: 1 + pick.below(countMax) }, () => element(pick));
}

function element(pick: Pick): string {
  const kind = pick.below(10);
  if (kind < 4) return pick.of(WORDS);
  if (kind < 5) return pick.of(NUMBERS);
  if (kind < 6) return pick.integer();
  if (kind < 8) return pick.float();
  return kind < 9 ? longFraction(pick) : pick.bytes(40);
}

/** Returns a double with all its digits, as programs print it: with the fewest, or with 17. */
function longFraction(pick: Pick): string {
  const value = (pick.below(2 ** 26) * 2 ** 27 + pick.below(2 ** 27)) / 2 ** (33 + pick.below(30));
  return pick.chance(0.5) ? String(value) : value.toPrecision(17);
}

function operation(pick: Pick): string[] {
  const name = pick.of(['SUM', 'SUM', 'sum', 'MIN', 'MAX', 'AND', 'OR', 'XOR', 'USED', 'MATCH', 'AVG']);
  return name === 'MATCH' ? [name, element(pick)] : [name];
}

function search(pick: Pick): string[] {
  const words = predicate(pick);
  while (pick.chance(0.5)) words.push(...pick.of([predicate(pick), ['AND'], ['OR'], ['NOCASE'], ['nocase'], ['WITHVALUES'], ['LIMIT', count(pick)]]));
  return words;
}

function predicate(pick: Pick): string[] {
  if (pick.chance(0.4)) return [pick.of(['EXACT', 'MATCH', 'match']), pick.of(pick.chance(0.8) ? WORDS : NUMBERS)];
  if (pick.chance(0.3)) return ['GLOB', pick.chance(0.5) ? pick.pattern() : pick.of(['a*', '[A-B]?', '*.0', '?*b', '[^a]'])];
  return ['RE', expression(pick)];
}

function expression(pick: Pick): string {
  if (pick.chance(0.5)) return Array.from({ length: pick.below(5) }, () => pick.of(pick.chance(0.6) ? ATOMS : OPERATORS)).join('');
  const middle = pick.of(ATOMS) + pick.of(['', '+', '{2}']) + pick.of(['', '.*', 'b?']);
  return pick.of(['', '^', '\\b', '\\B', '\\<']) + middle + pick.of(['', '', '$', '\\b', '\\>', '\\', '{1']);
}
