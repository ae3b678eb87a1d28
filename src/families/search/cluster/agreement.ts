/**
 * Decides which definitions all primaries are to have, from those that they hold. An index or a dictionary stays if one of its copies counts, and has
 * the synonyms or words of all that do:
 *
 *   the copy's node                                                          the copy
 *   has no version                                                           counts: the node brings it along
 *   has missed a change that a primary with slots has                        does not count
 *   has no slots, and no change that the others lack                         does not count, since clients send it no FLUSHALL
 *   got it back after its FLUSHALL, and another has been flushed since       does not count
 *   is any other                                                             counts
 */
import { createWords } from '../create-words.ts';
import { inPieces } from '../definitions/effects.ts';
import { includes, isEmpty, type Version } from '../definitions/version.ts';
import { type Definition, type Dictionary, dictionaryNamed, type IndexDefinition, indexesIn, isDictionary } from '../schema.ts';
import { groupsOf, withGroup } from '../text/synonyms.ts';

export interface Holding {
  readonly definitions: readonly IndexDefinition[];
  readonly dictionaries: readonly Dictionary[];
  readonly version: Version;
  readonly hasSlots: boolean;
}

export function agreedDefinitions(holdings: readonly Holding[]): Definition[] {
  const counted = holdings.flatMap((holding) => {
    const { version: { changes, restored }, hasSlots } = holding;
    const informed = isEmpty(changes) ? [] : holdings.filter((other) => other.hasSlots && includes(other.version.changes, changes));
    if (informed.some((other) => !hasSlots || !includes(changes, other.version.changes))) return [];
    return heldBy(holding).filter((each) => !restored.includes(labelOf(each)) || informed.every((other) => holds(other, labelOf(each))));
  });
  const dictionaries = [...Map.groupBy(counted.filter(isDictionary), ({ name }) => name).values()];
  return [...unionOf(indexesIn(counted)), ...dictionaries.map((copies) => ({ ...copies[0]!, words: [...new Set(copies.flatMap(({ words }) => words))].toSorted() }))];
}

export function heldBy({ definitions, dictionaries }: Holding): Definition[] {
  return [...definitions, ...dictionaries];
}

/** Returns the names of the agreed indexes that a node has lost by FLUSHALL, now or earlier. */
export function restoredNames(holding: Holding, holdings: readonly Holding[], agreed: readonly Definition[]): string[] {
  const { changes, restored } = holding.version;
  const known = holdings.filter(({ version }) => !isEmpty(version.changes) && includes(changes, version.changes));
  return agreed.map(labelOf).filter((name) => restored.includes(name) || (!holds(holding, name) && known.some((other) => holds(other, name))));
}

/** Returns the commands that make the agreed definitions of those that a node holds. None of them deletes a document. */
export function repairsOf(held: readonly Definition[], agreed: readonly Definition[]): string[][] {
  return [...repairsOfIndexes(indexesIn(held), indexesIn(agreed)), ...wordsOnlyOf(held, agreed, 'FT.DICTDEL'), ...wordsOnlyOf(agreed, held, 'FT.DICTADD')];
}

function wordsOnlyOf(some: readonly Definition[], others: readonly Definition[], command: string): string[][] {
  return some.filter(isDictionary).flatMap(({ name, words }) => inPieces([command, name], without(words, dictionaryNamed(others, name)?.words)));
}

function repairsOfIndexes(held: readonly IndexDefinition[], agreed: readonly IndexDefinition[]): string[][] {
  const byName = new Map(agreed.map((definition) => [definition.name, definition]));
  const kept = new Map(held.filter((own) => byName.has(own.name) && fingerprintOf(own) === fingerprintOf(byName.get(own.name)!)).map((own) => [own.name, own]));
  return [
    ...held.flatMap((own) => (kept.has(own.name) ? aliasesOnlyOf(own, byName.get(own.name)).map((alias) => ['FT.ALIASDEL', alias]) : [['FT.DROP', own.name, 'KEEPDOCS']])),
    ...agreed.flatMap((definition) => [
      ...(kept.has(definition.name) ? [] : [['FT.CREATE', ...copyWords(definition)]]),
      ...aliasesOnlyOf(definition, kept.get(definition.name)).map((alias) => ['FT.ALIASUPDATE', alias, definition.name]),
      ...synonymRepairs(definition, new Map(groupsOf(kept.get(definition.name)?.synonyms))),
    ]),
  ];
}

/** Returns a text that is the same for definitions that index alike. */
export function fingerprintOf(definition: IndexDefinition): string {
  return JSON.stringify(copyWords(definition));
}

function aliasesOnlyOf({ aliases }: IndexDefinition, other: IndexDefinition | undefined): string[] {
  return aliases.filter((alias) => other?.aliases.includes(alias) !== true);
}

function synonymRepairs({ name, synonyms }: IndexDefinition, held: ReadonlyMap<string, readonly string[]>): string[][] {
  return groupsOf(synonyms).flatMap(([group, words]) => inPieces(['FT.SYNUPDATE', name, group], without(words, held.get(group))));
}

function without(words: readonly string[], others: readonly string[] = []): string[] {
  const known = new Set(others);
  return words.filter((word) => !known.has(word));
}

/** Keeps the names of dictionaries apart from those of indexes. */
function labelOf(definition: Definition): string {
  return isDictionary(definition) ? `\0${definition.name}` : definition.name;
}

function holds(holding: Holding, label: string): boolean {
  return heldBy(holding).some((each) => labelOf(each) === label);
}

/** Of two definitions of one name the one with more fields counts, since FT.ALTER only adds, and else the first. So does an alias's first index. */
function unionOf(all: readonly IndexDefinition[]): IndexDefinition[] {
  const byName = new Map<string, IndexDefinition>();
  const aliased = new Map<string, string>();
  for (const definition of all) {
    if (definition.fields.length > (byName.get(definition.name)?.fields.length ?? -1)) byName.set(definition.name, definition);
    for (const alias of definition.aliases) if (!aliased.has(alias)) aliased.set(alias, definition.name);
  }
  return [...byName.values()].map((definition) => {
    const copies = all.filter(({ name, synonyms }) => name === definition.name && JSON.stringify(synonyms) !== JSON.stringify(definition.synonyms));
    const synonyms = copies.flatMap((copy) => groupsOf(copy.synonyms)).reduce((known, [group, words]) => withGroup(known, group, words), definition.synonyms ?? []);
    return { ...definition, aliases: [...aliased.keys()].filter((alias) => aliased.get(alias) === definition.name), ...(synonyms.length > 0 && { synonyms }) };
  });
}

/** A node that gets an index late has to scan its keys, which may have been written since the index was created. */
function copyWords(definition: IndexDefinition): string[] {
  return createWords({ ...definition, options: definition.options.filter((option) => option !== 'SKIPINITIALSCAN') });
}
