/** Indexes over hashes and JSON documents, and queries on them: the commands of Redis's search module. */
import type { Family } from '../family.ts';
import { definitionEffects, indexRows } from './index-rows.ts';
import { queryRows } from './query-rows.ts';

export const search: Family = {
  name: 'search',
  module: { name: 'search', version: 80_002, files: ['redisearch', 'libsearch'] },
  types: [],
  commands: [{ aclCategory: 'search', group: 'search', rows: { ...indexRows, ...queryRows } }],
  indexes: { name: 'ft_index0', versions: { written: 24, oldest: 20, newest: 27 }, effects: Object.values(definitionEffects) },
};
