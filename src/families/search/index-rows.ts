/** The rows of the commands that define indexes and describe them. */
import type { FamilyRow } from '../family.ts';

/** Changes of definitions as they are logged and replicated, under the names that Redis gives them. It has no versions. */
export const definitionEffects = {
  create: '_FT._CREATEIFNX', alter: '_FT._ALTERIFNX', drop: '_FT._DROPINDEXIFX', addAlias: '_FT._ALIASADDIFNX', deleteAlias: '_FT._ALIASDELIFX',
  setVersion: '_FT._SETVERSION',
} as const;

const changes = { place: 'door', flags: ['write'], since: '1.0.0' } as const;
const reads = { place: 'door', flags: ['readonly'], since: '1.0.0' } as const;

/** Redis Software sends these commands without the first underscore. */
function replicated(name: string, arity: number, summary: string, syntax: string, flags: FamilyRow['flags'] = []): Record<string, FamilyRow> {
  return Object.fromEntries([name, name.slice(1)].map((each) => [each.toLowerCase(), {
    place: 'every-shard', flags: ['write', ...flags, 'noscript'], since: '2.0.0', arity, summary: `${summary} For logs and replicas.`, syntax: `${each} ${syntax}`,
  }]));
}

export const indexRows: Record<string, FamilyRow> = {
  'ft.create': {
    ...changes, flags: ['write', 'denyoom'], arity: -2, summary: 'Creates an index.',
    syntax: 'FT.CREATE index [ON <HASH | JSON>] [PREFIX count prefix [prefix ...]] [option [option ...]] SCHEMA field [field ...]',
  },
  'ft.alter': { ...changes, flags: ['write', 'denyoom'], arity: -5, summary: 'Adds fields to an index.', syntax: 'FT.ALTER index [SKIPINITIALSCAN] SCHEMA ADD field [field ...]' },
  'ft.dropindex': { ...changes, arity: -2, since: '2.0.0', summary: 'Drops an index, and with DD its documents.', syntax: 'FT.DROPINDEX index [DD]' },
  'ft.drop': { ...changes, arity: -2, summary: 'Drops an index, and its documents unless KEEPDOCS is given.', syntax: 'FT.DROP index [KEEPDOCS]' },
  'ft.aliasadd': { ...changes, arity: 3, summary: 'Gives an index an alias.', syntax: 'FT.ALIASADD alias index' },
  'ft.aliasupdate': { ...changes, arity: 3, summary: 'Gives an index an alias, which another may have had.', syntax: 'FT.ALIASUPDATE alias index' },
  'ft.aliasdel': { ...changes, arity: 2, summary: 'Removes an alias.', syntax: 'FT.ALIASDEL alias' },
  'ft.info': { ...reads, arity: 2, summary: 'Returns the definition and the statistics of an index.', syntax: 'FT.INFO index' },
  'ft._list': { ...reads, arity: 1, since: '2.0.0', summary: 'Returns the names of all indexes.', syntax: 'FT._LIST' },
  'ft.tagvals': { ...reads, arity: 3, complexity: 'O(N) with N values', summary: 'Returns the values of a TAG field.', syntax: 'FT.TAGVALS index field' },
  ...replicated(definitionEffects.create, -4, 'Creates an index unless it exists.', 'index argument [argument ...]', ['denyoom']),
  ...replicated('_FT._RESTOREIFNX', 4, 'Creates an index from its serialized definition unless it exists.', 'SCHEMA version payload', ['denyoom']),
  ...replicated(definitionEffects.alter, -5, 'Adds the fields that an index lacks.', 'index argument [argument ...]', ['denyoom']),
  ...replicated(definitionEffects.drop, -2, 'Drops an index if it exists, and keeps its documents.', 'index [option]'),
  ...replicated('_FT._DROPIFX', -2, 'Drops an index if it exists, and keeps its documents.', 'index [option]'),
  ...replicated(definitionEffects.addAlias, 3, 'Adds an alias unless it exists.', 'alias index'),
  ...replicated(definitionEffects.deleteAlias, 2, 'Removes an alias if it exists.', 'alias'),
  '_ft.aliasupdate': replicated('_FT.ALIASUPDATE', 3, 'Moves an alias.', 'alias index')['_ft.aliasupdate']!,
  '_ft._setversion': replicated(definitionEffects.setVersion, 2, 'Sets the version of the definitions in a cluster.', 'version')['_ft._setversion']!,
};
