/**
 * Splits text into words, and gives the terms that are indexed beside a word: its stem and its phonetic codes. Text has one character for
 * each byte of its UTF-8. The libraries are loaded with their first use.
 */
import { isUtf8 } from 'node:buffer';
import { createRequire } from 'node:module';
import { codeLoads } from '../../../base/code-loads.ts';
import { stemEnglish } from './english.ts';

export const defaultStopWords: readonly string[] =
  'a is the an and are as at be but by for if in into it no not of on or such that their then there these they this to was will with'.split(' ');

export const languages: readonly string[] = (
  'arabic armenian basque catalan chinese danish dutch english finnish french german greek hungarian indonesian irish italian norwegian portuguese romanian '
  + 'russian spanish swedish tamil turkish'
).split(' ');

interface Stemmer {
  stem(word: string): string;
}

/** Longer words have neither a stem nor phonetic codes, which bounds the time for one and the size of the cache. */
const analyzedBytesMax = 64;
const cachedStemsMax = 50_000;
const phoneticBytesMin = 3;
const clauseBytesMax = 1024;

/** A word ends at ASCII punctuation other than `_`, at a blank and at a control character, unless a backslash escapes it. */
const wordPattern = /(?:[\w\x80-\xff]|\\[^])[\w\x80-\xff]*/g;
const plainWordPattern = /[\w\x80-\xff]+/g;
const separatorPattern = /(?<!\\)[^\w\x80-\xff\\]/g;
const digitLast = /^\w*\d$/;
const plainLetters = /^[a-z]+$/;
const beyondAscii = /[\x80-\xff]/;

const stemmers = new Map<string, { readonly stemmer: Stemmer; readonly stems: Map<string, string> }>();
let segmenter: Intl.Segmenter | undefined;
let metaphone: typeof import('double-metaphone') | undefined;

/** Returns the language that a document names, if it is known. */
export function languageOf(named: string | null | undefined, usual: string): string {
  const language = named?.toLowerCase() ?? '';
  return languages.includes(language) ? language : usual;
}

/** Returns the words of a document in order: unescaped, in lower case, and without the stop words. */
export function wordsOf(text: string, stopWords: Pick<ReadonlySet<string>, 'has'>, language = ''): string[] {
  const lowered = lowerCase(text);
  const words = lowered.includes('\\') ? escapedWordsOf(lowered) : lowered.match(plainWordPattern) ?? [];
  return (language === 'chinese' ? words.flatMap(segmentsOf).filter(({ isWord }) => isWord).map((segment) => segment.text) : words).filter((word) => !stopWords.has(word));
}

/** Splits what has no separator into the words of Chinese and the marks between them. */
export function segmentsOf(text: string): { text: string; isWord: boolean }[] {
  const bytes = Buffer.from(text, 'latin1');
  if (!beyondAscii.test(text) || !isUtf8(bytes)) return [{ text, isWord: true }];
  if (segmenter === undefined) codeLoads.count++;
  segmenter ??= new Intl.Segmenter('zh', { granularity: 'word' });
  return Array.from(segmenter.segment(bytes.toString()), ({ segment, isWordLike }) => ({ text: Buffer.from(segment).toString('latin1'), isWord: isWordLike === true }));
}

/** Returns the place behind the next mark that ends a clause of Chinese, or else that of a character that is not far, if that is before `to`. */
export function clauseEnd(text: string, from: number, to: number): number {
  const near = text.slice(from, Math.min(to, from + clauseBytesMax));
  const mark = near.search(/\xe3\x80[\x80-\x82]|\xef\xbc[\x81\x8c\x9a\x9b\x9f]/);
  if (mark >= 0) return from + mark + 3;
  let end = from + near.length;
  while (end < to && end < from + near.length + 3 && (text.charCodeAt(end) & 0xc0) === 0x80) end++;
  return end;
}

/** Returns the place of a character from `from` on that is in no word, or the length of the text. */
export function separatorAt(text: string, from: number): number {
  separatorPattern.lastIndex = from;
  return separatorPattern.exec(text)?.index ?? text.length;
}

export function lowerCase(text: string): string {
  return changeCase(text, (characters) => characters.toLowerCase());
}

export function upperCase(text: string): string {
  return changeCase(text, (characters) => characters.toUpperCase());
}

/** Returns `+stem`, or undefined if the word is short or its own stem. */
export function stemTerm(word: string, language: string, bytesMin: number): string | undefined {
  if (word.length < bytesMin) return undefined;
  const stem = stemOf(word, language);
  return stem === word ? undefined : `+${stem}`;
}

/** Returns the word itself in a language that has no stemmer. */
export function stemOf(word: string, language: string): string {
  if (word.length > analyzedBytesMax || language === 'chinese') return word;
  if (language === 'english' && plainLetters.test(word)) return stemEnglish(word);
  if (language === 'english' && digitLast.test(word)) return word;
  const entry = stemmers.get(language) ?? loadStemmer(language);
  if (entry === undefined) return word;
  let stem = entry.stems.get(word);
  if (stem === undefined) {
    // A word is a slice of its document, which the cache would keep alive. The bytes are a copy.
    const bytes = Buffer.from(word, 'latin1');
    stem = isUtf8(bytes) ? Buffer.from(entry.stemmer.stem(bytes.toString())).toString('latin1') : bytes.toString('latin1');
    if (entry.stems.size === cachedStemsMax) entry.stems.clear();
    entry.stems.set(bytes.toString('latin1'), stem);
  }
  return stem;
}

/** Returns `<CODE` with the word's primary Double Metaphone code, if it has one. */
export function phoneticTerms(word: string): string[] {
  if (word.length < phoneticBytesMin || word.length > analyzedBytesMax) return [];
  if (metaphone === undefined) codeLoads.count++;
  metaphone ??= createRequire(import.meta.url)('double-metaphone') as typeof import('double-metaphone');
  const [code] = metaphone.doubleMetaphone(Buffer.from(word, 'latin1').toString());
  return code === '' ? [] : [`<${code}`];
}

function escapedWordsOf(text: string): string[] {
  const words: string[] = [];
  let end = -1;
  for (const { 0: part, index } of text.matchAll(wordPattern)) {
    const plain = part.startsWith('\\') ? part.slice(1) : part;
    if (index === end) words[words.length - 1] += plain;
    else words.push(plain);
    end = index + part.length;
  }
  return words;
}

/** Of text that is not UTF-8, only the ASCII letters change. */
function changeCase(text: string, change: (characters: string) => string): string {
  if (!beyondAscii.test(text)) return change(text);
  const bytes = Buffer.from(text, 'latin1');
  if (!isUtf8(bytes)) return text.replaceAll(/[a-z]+/gi, change);
  // JavaScript lower-cases a sigma by its place in the word, so a prefix would differ from the start of its word.
  return Buffer.from(change(bytes.toString()).replaceAll('ς', 'σ')).toString('latin1');
}

function loadStemmer(language: string): ReturnType<typeof stemmers.get> {
  if (!languages.includes(language)) return undefined;
  codeLoads.count++;
  stemmers.set(language, { stemmer: stemmerOf(language), stems: new Map() });
  return stemmers.get(language);
}

function stemmerOf(language: string): Stemmer {
  type Single = { stemmer: Stemmer['stem'] };
  if (language === 'greek') return { stem: (createRequire(import.meta.url)('@orama/stemmers/greek') as Single).stemmer };
  if (language === 'indonesian') return { stem: (createRequire(import.meta.url)('@orama/stemmers/indonesian') as Single).stemmer };
  return (createRequire(import.meta.url)('snowball-stemmers') as { newStemmer(language: string): Stemmer }).newStemmer(language);
}
