/** The rows of the commands that query indexes, and of those of Redis's module that are left out. */
import type { FamilyRow } from '../family.ts';

const reads = { place: 'door', flags: ['readonly'], since: '1.0.0' } as const;
const shared = '[VERBATIM] [TIMEOUT timeout] [SCORER scorer] [PARAMS count name value [name value ...]] [DIALECT dialect]';

/** They exist so that the error says what is missing. */
export const unsupportedCommands = [
  'ft.config', 'ft.dictadd', 'ft.dictdel', 'ft.dictdump', 'ft.hybrid', 'ft.profile', 'ft.spellcheck', 'ft.sugadd', 'ft.sugdel', 'ft.sugget', 'ft.suglen', 'ft.syndump',
  'ft.synupdate',
];

export const queryRows: Record<string, FamilyRow> = {
  'ft.search': {
    ...reads, arity: -3, complexity: 'O(N) with N matches', summary: 'Returns the documents that match a query.',
    syntax: `FT.SEARCH index query [NOCONTENT] [WITHSCORES] [WITHSORTKEYS] [RETURN count field [field ...]] [SORTBY field [ASC | DESC]] [LIMIT offset count] ${shared}`,
  },
  'ft.aggregate': {
    ...reads, arity: -3, since: '1.1.0', complexity: 'O(N) with N matches', summary: 'Groups, transforms and sorts the documents that match a query.',
    syntax: `FT.AGGREGATE index query [step [step ...]] [ADDSCORES] [WITHCURSOR [COUNT count] [MAXIDLE milliseconds]] ${shared}`,
  },
  'ft.cursor': {
    ...reads, arity: -2, since: '1.1.0', summary: 'A container for the commands of cursors.', syntax: 'FT.CURSOR',
    subcommands: {
      read: { ...reads, arity: -4, since: '1.1.0', summary: 'Returns the next rows of an aggregation.', syntax: 'FT.CURSOR READ index cursor [COUNT count]' },
      del: { ...reads, arity: 4, since: '1.1.0', summary: 'Closes a cursor.', syntax: 'FT.CURSOR DEL index cursor' },
    },
  },
  'ft.explain': { ...reads, arity: -3, summary: 'Returns how a query is understood.', syntax: 'FT.EXPLAIN index query [DIALECT dialect]' },
  'ft.explaincli': { ...reads, arity: -3, summary: 'Returns how a query is understood, line by line.', syntax: 'FT.EXPLAINCLI index query [DIALECT dialect]' },
  '_ft.peer': { ...reads, flags: ['admin'], arity: 3, summary: 'Answers another node of the cluster about indexes. For nodes only.', syntax: '_FT.PEER kind question' },
  ...Object.fromEntries(unsupportedCommands.map((name) => [name, { ...reads, arity: -1, summary: 'Is not supported.', syntax: name.toUpperCase() }])),
};
