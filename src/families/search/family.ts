/** Indexes over hashes and JSON documents, and queries on them: the commands of Redis's search module. */
import type { Family } from '../family.ts';
import { directives } from './directive-rows.ts';
import { definitionEffects, indexRows } from './index-rows.ts';
import { queryRows } from './query-rows.ts';
import { suggestionRows } from './suggestion-rows.ts';

export const search: Family = {
  name: 'search',
  module: { name: 'search', version: 81_000, files: ['redisearch', 'libsearch'] },
  types: [{ name: 'trietype0', versions: { written: 1, oldest: 0, newest: 2 } }],
  commands: [{ aclCategory: 'search', group: 'search', rows: { ...indexRows, ...queryRows, ...suggestionRows } }],
  directives,
  indexes: {
    name: 'ft_index0', versions: { written: 24, oldest: 20, newest: 29 }, effects: Object.values(definitionEffects),
    dictionaries: { name: 'scdtype00', versions: { written: 1, oldest: 1, newest: 1 } },
  },
};
