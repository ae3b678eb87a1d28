/** The rows of the commands of suggestions. */
import { Extent } from '../../commands/call/extent-kinds.ts';
import type { FamilyRow } from '../family.ts';

const since = '1.0.0';

export const suggestionRows: Record<string, FamilyRow> = {
  'ft.sugadd': {
    since, arity: -4, flags: ['write', 'denyoom'], keys: 'RW access update', complexity: 'O(log(N)) with N suggestions',
    extent: Extent.all,
    summary: 'Adds a suggestion, or changes its score.', syntax: 'FT.SUGADD key string score [INCR] [PAYLOAD payload]',
  },
  'ft.sugget': {
    since, arity: -3, flags: ['readonly'], acl: ['read'], keys: 'RO access', quickArgc: 0, complexity: 'O(N) with N suggestions that have the prefix',
    extent: Extent.all,
    summary: 'Returns the best suggestions that begin with a prefix.', syntax: 'FT.SUGGET key prefix [FUZZY] [WITHSCORES] [WITHPAYLOADS] [TRIM] [MAX max]',
  },
  'ft.sugdel': {
    since, arity: 3, flags: ['write'], keys: 'RW access delete', complexity: 'O(log(N)) with N suggestions', summary: 'Removes a suggestion.', syntax: 'FT.SUGDEL key string',
    extent: Extent.all,
  },
  'ft.suglen': {
    since, arity: 2, flags: ['readonly'], acl: ['read'], keys: 'RO access', quickArgc: 32,
    summary: 'Counts the suggestions of a key.', syntax: 'FT.SUGLEN key',
  },
};
