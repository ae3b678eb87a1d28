/**
 * Decides which definitions all primaries are to have, from those that they hold. An index stays if one of its copies counts:
 *
 *   the copy's node                                                          the copy
 *   has no version                                                           counts: the node brings it along
 *   has missed a change that a primary with slots has                        does not count
 *   has no slots, and no change that the others lack                         does not count, since clients send it no FLUSHALL
 *   got it back after its FLUSHALL, and another has been flushed since       does not count
 *   is any other                                                             counts
 */
import { createWords } from '../create-words.ts';
import { includes, isEmpty, type Version } from '../definitions/version.ts';
import type { IndexDefinition } from '../schema.ts';

export interface Holding {
  readonly definitions: readonly IndexDefinition[];
  readonly version: Version;
  readonly hasSlots: boolean;
}

export function agreedDefinitions(holdings: readonly Holding[]): IndexDefinition[] {
  return unionOf(holdings.flatMap(({ definitions, version: { changes, restored }, hasSlots }) => {
    const informed = isEmpty(changes) ? [] : holdings.filter((other) => other.hasSlots && includes(other.version.changes, changes));
    if (informed.some((other) => !hasSlots || !includes(changes, other.version.changes))) return [];
    return definitions.filter(({ name }) => !restored.includes(name) || informed.every((other) => holds(other, name)));
  }));
}

/** Returns the names of the agreed indexes that a node has lost by FLUSHALL, now or earlier. */
export function restoredNames(holding: Holding, holdings: readonly Holding[], agreed: readonly IndexDefinition[]): string[] {
  const { changes, restored } = holding.version;
  const known = holdings.filter(({ version }) => !isEmpty(version.changes) && includes(changes, version.changes));
  return agreed.map(({ name }) => name).filter((name) => restored.includes(name) || (!holds(holding, name) && known.some((other) => holds(other, name))));
}

/** Returns the commands that make the agreed definitions of those that a node holds. None of them deletes a document. */
export function repairsOf(held: readonly IndexDefinition[], agreed: readonly IndexDefinition[]): string[][] {
  const byName = new Map(agreed.map((definition) => [definition.name, definition]));
  const kept = new Map(held.filter((own) => byName.has(own.name) && fingerprintOf(own) === fingerprintOf(byName.get(own.name)!)).map((own) => [own.name, own]));
  return [
    ...held.flatMap((own) => (kept.has(own.name) ? aliasesOnlyOf(own, byName.get(own.name)).map((alias) => ['FT.ALIASDEL', alias]) : [['FT.DROP', own.name, 'KEEPDOCS']])),
    ...agreed.flatMap((definition) => [
      ...(kept.has(definition.name) ? [] : [['FT.CREATE', ...copyWords(definition)]]),
      ...aliasesOnlyOf(definition, kept.get(definition.name)).map((alias) => ['FT.ALIASUPDATE', alias, definition.name]),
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

function holds({ definitions }: Holding, name: string): boolean {
  return definitions.some((each) => each.name === name);
}

/** Of two definitions of one name the one with more fields counts, since FT.ALTER only adds, and else the first. So does an alias's first index. */
function unionOf(all: readonly IndexDefinition[]): IndexDefinition[] {
  const byName = new Map<string, IndexDefinition>();
  const aliased = new Map<string, string>();
  for (const definition of all) {
    if (definition.fields.length > (byName.get(definition.name)?.fields.length ?? -1)) byName.set(definition.name, definition);
    for (const alias of definition.aliases) if (!aliased.has(alias)) aliased.set(alias, definition.name);
  }
  return [...byName.values()].map((definition) => ({ ...definition, aliases: [...aliased.keys()].filter((alias) => aliased.get(alias) === definition.name) }));
}

/** A node that gets an index late has to scan its keys, which may have been written since the index was created. */
function copyWords(definition: IndexDefinition): string[] {
  return createWords({ ...definition, options: definition.options.filter((option) => option !== 'SKIPINITIALSCAN') });
}
