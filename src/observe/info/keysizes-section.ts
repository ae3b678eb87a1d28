/** Writes the section `keysizes` of INFO as Redis does, from the last count (shard/survey/size-histograms.ts). */
import type { Field, InfoContext } from './section.ts';

const lengthNames = ['strings_sizes', 'lists_items', 'sets_items', 'zsets_items', 'hashes_items'];
const memoryNames = ['lists_sizes', 'sets_sizes', 'zsets_sizes', 'hashes_sizes'];

export function keySizeFields({ source }: InfoContext): readonly Field[] {
  const databases = [...source.keySurveys?.histograms ?? []].toSorted(([a], [b]) => a - b);
  const fieldsOf = (names: readonly string[], first: number): Field[] =>
    databases.flatMap(([db, histograms]) => names.map((name, i): Field => [`db${db}_distrib_${name}`, binsText(histograms[first + i]!)]));
  return [...fieldsOf(lengthNames, 0), ...fieldsOf(memoryNames, lengthNames.length)].filter(([, text]) => text !== '');
}

function binsText(counts: readonly number[]): string {
  return counts.flatMap((count, bin) => (count === 0 ? [] : [`${bin === 0 ? 0 : powerText(bin - 1)}=${count}`])).join(',');
}

function powerText(exponent: number): string {
  return `${2 ** (exponent % 10)}${['', 'K', 'M', 'G'][Math.floor(exponent / 10)]!}`;
}
