/** Reads what several commands share. As in Redis, an option counts wherever its word first stands, and unknown words are ignored. */
import { parseDouble } from '../../base/parse-double.ts';
import type { Call } from '../../commands/call/call.ts';
import { typeOf } from '../../keyspace/entry.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import { wrongArity } from '../../protocol/errors.ts';
import { directiveValue } from '../family-code.ts';
import * as errors from './errors.ts';
import { reject } from './errors.ts';
import { type Aggregator, aggregators, chunkBytesMax, chunkBytesMin, duplicatePolicies } from './family.ts';
import type { Series, Settings } from './series.ts';
import { seriesType, storeOf } from './store.ts';

const aggregatorsMax = 16;
const [minus, dot, zero] = [0x2d, 0x2e, 0x30];
const words = new Map<string, Uint8Array>();
const directives = {
  retention: directiveValue('ts-retention-policy'), chunkBytes: directiveValue('ts-chunk-size-bytes'), encoding: directiveValue('ts-encoding'),
  policy: directiveValue('ts-duplicate-policy'), ignoredTime: directiveValue('ts-ignore-max-time-diff'), ignoredValue: directiveValue('ts-ignore-max-val-diff'),
};

/** Whether there is an argument `i`, and it is this word in any letter case. */
export function isWord(call: Call, i: number, lowerCaseWord: string): boolean {
  if (i >= call.argc || call.length(i) !== lowerCaseWord.length) return false;
  if (!words.has(lowerCaseWord)) words.set(lowerCaseWord, wordBytes(lowerCaseWord));
  return call.is(i, words.get(lowerCaseWord)!);
}

/** Returns the index of a word among the arguments from `first` on, or 0. */
export function findWord(call: Call, first: number, lowerCaseWord: string): number {
  for (let i = first; i < call.argc; i++) if (isWord(call, i, lowerCaseWord)) return i;
  return 0;
}

export function textsOf(call: Call, first: number, end: number): string[] {
  return Array.from({ length: end - first }, (_, i) => call.latin1(first + i));
}

export function rejectArity(call: Call): never {
  return reject(wrongArity(call.latin1(0).toLowerCase()));
}

/** Returns the series of an entry that was looked up for key argument `i`. */
export function seriesAt(call: Call, i: number, entry: number): Series {
  const keyspace = call.keyspaceOf(i);
  if (entry === 0) reject(errors.noKey);
  if (typeOf(keyspace.arena, entry) !== seriesType) reject(errors.wrongType);
  return storeOf(keyspace).of(entry);
}

/** Returns argument `i` as an integer, NaN if it is none or missing. Those beyond 2^53 become the nearest that is exact. */
export function integerAt(call: Call, i: number): number {
  return i < call.argc ? Math.max(-Number.MAX_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, call.int(i))) : NaN;
}

export function doubleAt(call: Call, i: number): number {
  return i < call.argc ? parseDouble(call.bytes, call.offset(i), call.length(i)) : NaN;
}

/** Whether argument `i` has the form of a number in JSON, as far as `parseDouble` does not see to that. */
export function isPlainNumber(call: Call, i: number): boolean {
  const { bytes } = call;
  const end = call.offset(i) + call.length(i);
  const first = call.offset(i) + (bytes[call.offset(i)] === minus ? 1 : 0);
  let at = first;
  while (at < end && isDigit(bytes[at]!)) at++;
  if (at === first || (at > first + 1 && bytes[first] === zero)) return false;
  return at === end || (bytes[at]! | 0x20) === 0x65 || (bytes[at] === dot && at + 1 < end && isDigit(bytes[at + 1]!));
}

/** Reads the bounds of a range at arguments `i` and `i + 1`. */
export function readBounds(call: Call, i: number): [from: number, to: number] {
  const from = isWord(call, i, '-') ? 0 : integerAt(call, i);
  const to = isWord(call, i + 1, '+') ? Number.MAX_SAFE_INTEGER : integerAt(call, i + 1);
  return [from >= 0 ? from : reject(errors.wrongFrom), to >= 0 ? to : reject(errors.wrongTo)];
}

/** Reads what follows the word AGGREGATION at argument `at`: one of so many lists of aggregators, and the duration. */
export function readAggregation(call: Call, at: number, list = 0, listCount = 1): { aggregators: Aggregator[]; duration: number } {
  const duration = integerAt(call, at + 1 + listCount);
  if (Number.isNaN(duration)) reject(errors.unparsable('AGGREGATION'));
  const names = call.latin1(at + 1 + list).split(',', aggregatorsMax + 1);
  if (names.length > aggregatorsMax) reject(errors.tooManyAggregators);
  const found = names.map((name) => aggregatorNamed(name) ?? reject(errors.unknownAggregator));
  return duration > 0 ? { aggregators: found, duration } : reject(errors.bucketNotPositive);
}

export function aggregatorNamed(name: string): Aggregator | undefined {
  return aggregators.find((own) => own === name.toLowerCase());
}

/** Reads the policy behind the word at argument `at`. */
export function readPolicy(call: Call, at: number): number {
  if (at + 1 === call.argc) reject(errors.unparsable('DUPLICATE_POLICY'));
  for (let i = 0; i < duplicatePolicies.length; i++) if (isWord(call, at + 1, duplicatePolicies[i]!)) return i + 1;
  return reject(errors.unknownPolicy);
}

export function defaultPolicy(call: Call): number {
  return directives.policy(call) + 1;
}

export function defaultSettings(call: Call): Settings {
  return {
    retention: directives.retention(call), chunkBytes: Math.ceil(directives.chunkBytes(call) / 8) * 8, isPlain: directives.encoding(call) === 1,
    policy: defaultPolicy(call), ignoredTime: directives.ignoredTime(call), ignoredValue: directives.ignoredValue(call),
  };
}

/** Reads the settings that the arguments from `first` on name. */
export function readSettings(call: Call, first: number): Partial<Settings> {
  const settings: Partial<Settings> = {};
  const on = (word: string, take: (at: number) => Partial<Settings>): void => {
    const at = findWord(call, first, word);
    if (at !== 0) Object.assign(settings, take(at));
  };
  on('retention', (at) => {
    const retention = integerAt(call, at + 1);
    return retention >= 0 ? { retention } : reject(retention < 0 ? errors.negativeRetention : errors.unparsable('RETENTION'));
  });
  on('chunk_size', (at) => {
    const chunkBytes = integerAt(call, at + 1);
    if (Number.isNaN(chunkBytes)) reject(errors.unparsable('CHUNK_SIZE'));
    return chunkBytes >= chunkBytesMin && chunkBytes <= chunkBytesMax && chunkBytes % 8 === 0 ? { chunkBytes } : reject(errors.chunkSizeRange);
  });
  on('uncompressed', () => ({ isPlain: true }));
  on('encoding', (at) => {
    if (at + 1 === call.argc) rejectArity(call);
    const isPlain = isWord(call, at + 1, 'uncompressed');
    return isPlain || isWord(call, at + 1, 'compressed') ? { isPlain } : reject(errors.unknownEncoding);
  });
  on('duplicate_policy', (at) => ({ policy: readPolicy(call, at) }));
  on('ignore', (at) => {
    const [ignoredTime, ignoredValue] = [integerAt(call, at + 1), doubleAt(call, at + 2)];
    if (Number.isNaN(ignoredTime + ignoredValue)) reject(errors.unparsable('IGNORE'));
    return ignoredTime >= 0 && ignoredValue >= 0 ? { ignoredTime, ignoredValue } : reject(errors.negativeIgnore);
  });
  return settings;
}

/** Reads all pairs behind LABELS; undefined without that word. */
export function readLabels(call: Call, first: number): string[] | undefined {
  const at = findWord(call, first, 'labels');
  if (at === 0) return undefined;
  const labels = textsOf(call, at + 1, call.argc - ((call.argc - at - 1) % 2));
  // A filter could not name such a value.
  if (labels.some((text, i) => text === '' || (i % 2 === 1 && /[(),]/.test(text)))) reject(errors.unparsable('LABELS'));
  return labels;
}

function isDigit(byte: number): boolean {
  return byte >= zero && byte <= zero + 9;
}
