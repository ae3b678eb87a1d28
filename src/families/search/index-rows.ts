/** The rows of the commands that define indexes and describe them. */
import { oneKey } from '../../commands/table/key-specs.ts';
import type { FamilyRow } from '../family.ts';

/** Changes of definitions as they are logged and replicated, under the names that Redis gives them. It has no versions. */
export const definitionEffects = {
  create: '_FT._CREATEIFNX', alter: '_FT._ALTERIFNX', drop: '_FT._DROPINDEXIFX', addAlias: '_FT._ALIASADDIFNX', deleteAlias: '_FT._ALIASDELIFX',
  setVersion: '_FT._SETVERSION', addSynonyms: '_FT.SYNUPDATE', addWords: '_FT.DICTADD', deleteWords: '_FT.DICTDEL',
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
  'ft.dropindex': { ...changes, acl: ['dangerous'], arity: -2, since: '2.0.0', summary: 'Drops an index, and with DD its documents.', syntax: 'FT.DROPINDEX index [DD]' },
  'ft.drop': { ...changes, acl: ['dangerous'], arity: -2, summary: 'Drops an index, and its documents unless KEEPDOCS is given.', syntax: 'FT.DROP index [KEEPDOCS]' },
  'ft.del': { since: '1.0.0', flags: ['write'], keys: oneKey('RM delete', 2), leavesValues: true, arity: -3, summary: 'Deletes the key of a document.', syntax: 'FT.DEL index key [DD]' },
  'ft.aliasadd': { ...changes, arity: 3, summary: 'Gives an index an alias.', syntax: 'FT.ALIASADD alias index' },
  'ft.aliasupdate': { ...changes, arity: 3, summary: 'Gives an index an alias, which another may have had.', syntax: 'FT.ALIASUPDATE alias index' },
  'ft.aliasdel': { ...changes, arity: 2, summary: 'Removes an alias.', syntax: 'FT.ALIASDEL alias' },
  'ft.info': { ...reads, arity: 2, summary: 'Returns the definition and the statistics of an index.', syntax: 'FT.INFO index' },
  'ft._list': { ...reads, acl: ['admin'], arity: 1, since: '2.0.0', summary: 'Returns the names of all indexes.', syntax: 'FT._LIST' },
  'ft.tagvals': { ...reads, acl: ['read', 'dangerous'], arity: 3, complexity: 'O(N) with N values', summary: 'Returns the values of a TAG field.', syntax: 'FT.TAGVALS index field' },
  'ft.aliaslist': { ...reads, arity: 2, since: '8.10.0', summary: 'Returns the aliases of an index.', syntax: 'FT.ALIASLIST index' },
  'ft.synupdate': {
    ...changes, flags: ['write', 'denyoom'], arity: -4, since: '1.2.0', summary: 'Adds words to a group of synonyms.',
    syntax: 'FT.SYNUPDATE index group [SKIPINITIALSCAN] word [word ...]',
  },
  'ft.syndump': { ...reads, arity: 2, since: '1.2.0', summary: 'Returns the synonyms of an index with their groups.', syntax: 'FT.SYNDUMP index' },
  'ft.dictadd': { ...changes, flags: ['write', 'denyoom'], arity: -3, since: '1.4.0', summary: 'Adds words to a dictionary.', syntax: 'FT.DICTADD dictionary word [word ...]' },
  'ft.dictdel': { ...changes, arity: -3, since: '1.4.0', summary: 'Removes words from a dictionary.', syntax: 'FT.DICTDEL dictionary word [word ...]' },
  'ft.dictdump': { ...reads, arity: 2, since: '1.4.0', complexity: 'O(N) with N words', summary: 'Returns the words of a dictionary.', syntax: 'FT.DICTDUMP dictionary' },
  'ft.config': {
    ...reads, flags: [], arity: -2, summary: 'A container for the commands about the settings of search.', syntax: 'FT.CONFIG',
    subcommands: {
      get: { ...reads, acl: ['admin'], arity: 3, summary: 'Returns settings of search by their older names.', syntax: 'FT.CONFIG GET option' },
      help: { ...reads, acl: ['admin'], arity: 3, summary: 'Describes settings of search by their older names.', syntax: 'FT.CONFIG HELP option' },
      set: { ...reads, flags: ['admin'], arity: 4, summary: 'Changes a setting of search by its older name.', syntax: 'FT.CONFIG SET option value' },
    },
  },
  ...replicated(definitionEffects.create, -4, 'Creates an index unless it exists.', 'index argument [argument ...]', ['denyoom']),
  ...replicated('_FT._RESTOREIFNX', 4, 'Creates an index from its serialized definition unless it exists.', 'SCHEMA version payload', ['denyoom']),
  ...replicated(definitionEffects.alter, -5, 'Adds the fields that an index lacks.', 'index argument [argument ...]', ['denyoom']),
  ...replicated(definitionEffects.drop, -2, 'Drops an index if it exists, and keeps its documents.', 'index [option]'),
  ...replicated('_FT._DROPIFX', -2, 'Drops an index if it exists, and keeps its documents.', 'index [option]'),
  ...replicated(definitionEffects.addAlias, 3, 'Adds an alias unless it exists.', 'alias index'),
  ...replicated(definitionEffects.deleteAlias, 2, 'Removes an alias if it exists.', 'alias'),
  '_ft.aliasupdate': replicated('_FT.ALIASUPDATE', 3, 'Moves an alias.', 'alias index')['_ft.aliasupdate']!,
  '_ft.synupdate': replicated(definitionEffects.addSynonyms, -4, 'Adds words to a group of synonyms.', 'index group word [word ...]')['_ft.synupdate']!,
  '_ft.dictadd': replicated(definitionEffects.addWords, -3, 'Adds words to a dictionary.', 'dictionary word [word ...]')['_ft.dictadd']!,
  '_ft.dictdel': replicated(definitionEffects.deleteWords, -3, 'Removes words from a dictionary.', 'dictionary word [word ...]')['_ft.dictdel']!,
  '_ft._setversion': replicated(definitionEffects.setVersion, 2, 'Sets the version of the definitions in a cluster.', 'version')['_ft._setversion']!,
};
