/** Groups of words that find each other. A word of a group is indexed and searched with the term `~group` beside it. */
import type { Synonyms } from '../schema.ts';

const groupsByWord = new WeakMap<Synonyms, ReadonlyMap<string, readonly string[]>>();

export function synonymTerms(synonyms: Synonyms | undefined, word: string): string[] {
  if (synonyms === undefined) return [];
  if (!groupsByWord.has(synonyms)) groupsByWord.set(synonyms, new Map(synonyms));
  return groupsByWord.get(synonyms)!.get(word)?.map((group) => `~${group}`) ?? [];
}

/** Returns the synonyms with words added to a group, which are the same array if the group has them all. */
export function withGroup(synonyms: Synonyms, group: string, words: readonly string[]): Synonyms {
  const all = new Map(synonyms);
  const added = new Set(words.filter((word) => all.get(word)?.includes(group) !== true));
  for (const word of added) all.set(word, [...all.get(word) ?? [], group]);
  return added.size === 0 ? synonyms : [...all];
}

/** Returns the words of each group. */
export function groupsOf(synonyms: Synonyms = []): [group: string, words: string[]][] {
  const pairs = synonyms.flatMap(([word, groups]) => groups.map((group) => ({ word, group })));
  return [...Map.groupBy(pairs, ({ group }) => group)].map(([group, members]) => [group, members.map(({ word }) => word)]);
}
