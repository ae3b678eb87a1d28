/**
 * The English stemmer of Snowball (Porter2), for words of the letters a to z. The library's takes twenty times as long, which was most of the time
 * for building an index. A test compares the two.
 */
import { WordSet } from './word-set.ts';

/** Suffixes by their last letter, the longest first, each with what takes its place. */
type Suffixes = ReadonlyMap<string, readonly (readonly [string, string])[]>;

const pairsOf = (text: string): [string, string][] => text.split(' ').map((pair) => [pair.split(':')[0]!, pair.split(':')[1] ?? '']);
const suffixesOf = (text: string): Suffixes => Map.groupBy(pairsOf(text).toSorted(([a], [b]) => b.length - a.length), ([suffix]) => suffix.at(-1)!);

const exceptions = new Map(pairsOf('skis:ski skies:sky dying:die lying:lie tying:tie idly:idl gently:gentl ugly:ugli early:earli only:onli singly:singl '
  + 'sky:sky news:news howe:howe atlas:atlas cosmos:cosmos bias:bias andes:andes'));
const irregular = new WordSet(exceptions.keys());
const invariants = new WordSet('inning outing canning herring earring proceed exceed succeed'.split(' '));
const verbEndings = suffixesOf('eedly:ee eed:ee ingly edly ing ed');
const compoundEndings = suffixesOf('tional:tion enci:ence anci:ance abli:able entli:ent izer:ize ization:ize ational:ate ation:ate ator:ate alism:al aliti:al alli:al '
  + 'fulness:ful ousli:ous ousness:ous iveness:ive iviti:ive biliti:ble bli:ble ogi:og fulli:ful lessli:less li');
const adjectiveEndings = suffixesOf('tional:tion ational:ate alize:al icate:ic iciti:ic ical:ic ful ness ative');
const lastEndings = suffixesOf('al ance ence er ic able ible ant ement ment ent ism ate iti ous ive ize ion');
/** A bit for each of a, e, i, o, u and y. A y that is a consonant is written Y. */
const vowelBits = 0x1_104_111;

export function stemEnglish(given: string): string {
  if (given.length < 3) return given;
  if (irregular.has(given)) return exceptions.get(given)!;
  const hasY = given.includes('y');
  let word = hasY ? given.replaceAll(/(^|[aeiouy])y/g, '$1Y') : given;
  const first = /^(?:gener|commun|arsen)/.exec(word)?.[0].length ?? regionBehind(word, 0);
  const second = regionBehind(word, first);
  word = withoutPlural(word);
  if (invariants.has(word)) return word;
  word = withoutVerbEnding(word, first);
  if (hasY && word.length > 2 && /[^aeiouy][yY]$/.test(word)) word = `${word.slice(0, -1)}i`;
  word = replaced(word, compoundEndings, first, second);
  word = replaced(word, adjectiveEndings, first, second);
  word = replaced(word, lastEndings, second, second);
  const last = word.length - 1;
  if (word[last] === 'e' ? last >= second || (last >= first && !endsShort(word, last)) : last >= second && word.endsWith('ll')) word = word.slice(0, last);
  return hasY ? word.toLowerCase() : word;
}

function withoutPlural(word: string): string {
  if (word.endsWith('ied') || word.endsWith('ies')) return word.slice(0, word.length > 4 ? -2 : -1);
  if (!word.endsWith('s') || word.endsWith('us') || word.endsWith('ss')) return word;
  if (word.endsWith('sses')) return word.slice(0, -2);
  return hasVowel(word, word.length - 2) ? word.slice(0, -1) : word;
}

function withoutVerbEnding(word: string, region: number): string {
  const found = endingOf(word, verbEndings);
  if (found === undefined) return word;
  const stem = word.slice(0, -found[0].length);
  if (found[1] !== '') return stem.length >= region ? stem + found[1] : word;
  if (!hasVowel(stem, stem.length)) return word;
  if (/([bdfgmnprt])\1$/.test(stem)) return stem.slice(0, -1);
  return /(?:at|bl|iz)$/.test(stem) || (stem.length === region && endsShort(stem, stem.length)) ? `${stem}e` : stem;
}

/** Replaces the longest suffix if it begins in a region. Four suffixes have a condition of their own. */
function replaced(word: string, suffixes: Suffixes, region: number, second: number): string {
  const found = endingOf(word, suffixes);
  if (found === undefined) return word;
  const [suffix, replacement] = found;
  const at = word.length - suffix.length;
  const before = suffix === 'ogi' ? 'l' : suffix === 'li' ? 'cdeghkmnrt' : suffix === 'ion' ? 'st' : undefined;
  return at < (suffix === 'ative' ? second : region) || before?.includes(word[at - 1]!) === false ? word : word.slice(0, at) + replacement;
}

function endingOf(word: string, suffixes: Suffixes): readonly [string, string] | undefined {
  return suffixes.get(word[word.length - 1]!)?.find(([suffix]) => word.endsWith(suffix));
}

/** Returns the place behind the first consonant that follows a vowel. */
function regionBehind(word: string, from: number): number {
  for (let at = from + 1; at < word.length; at++) if (isVowel(word, at - 1) && !isVowel(word, at)) return at + 1;
  return word.length;
}

/** Whether a short syllable ends before a place. */
function endsShort(word: string, end: number): boolean {
  return end >= 2 && !isVowel(word, end - 1) && isVowel(word, end - 2) && (end === 2 || (!isVowel(word, end - 3) && !'wxY'.includes(word[end - 1]!)));
}

function hasVowel(word: string, end: number): boolean {
  for (let at = 0; at < end; at++) if (isVowel(word, at)) return true;
  return false;
}

function isVowel(word: string, at: number): boolean {
  const letter = word.charCodeAt(at) - 0x61;
  return letter >= 0 && ((vowelBits >> letter) & 1) === 1;
}
