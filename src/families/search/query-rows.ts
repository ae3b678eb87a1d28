/** The rows of the commands that query indexes. */
import type { FamilyRow } from '../family.ts';

const describes = { place: 'door', flags: ['readonly'], since: '1.0.0' } as const;
const reads = { ...describes, acl: ['read'] } as const;
const shared = '[VERBATIM] [TIMEOUT timeout] [SCORER scorer] [PARAMS count name value [name value ...]] [DIALECT dialect]';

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
  'ft.explain': { ...describes, arity: -3, summary: 'Returns how a query is understood.', syntax: 'FT.EXPLAIN index query [DIALECT dialect]' },
  'ft.explaincli': { ...describes, arity: -3, summary: 'Returns how a query is understood, line by line.', syntax: 'FT.EXPLAINCLI index query [DIALECT dialect]' },
  '_ft.peer': {
    ...describes, flags: ['admin'], showsData: true, arity: 3,
    summary: 'Answers another node of the cluster about indexes. For nodes only.', syntax: '_FT.PEER kind question',
  },
  'ft.get': { ...reads, arity: 3, summary: 'Returns the fields of a document.', syntax: 'FT.GET index key' },
  'ft.mget': { ...reads, arity: -3, complexity: 'O(N) with N keys', summary: 'Returns the fields of documents.', syntax: 'FT.MGET index key [key ...]' },
  'ft.hybrid': {
    ...reads, arity: -7, since: '8.4.0', complexity: 'O(N) with N matches', summary: 'Searches by words and by a vector, and makes one ranking of both.',
    syntax: 'FT.HYBRID index SEARCH query [SCORER scorer] VSIM field vector [option [option ...]] [COMBINE <RRF | LINEAR> count [setting [setting ...]]] '
      + '[step [step ...]] [TIMEOUT timeout] [PARAMS count name value [name value ...]]',
  },
  'ft.profile': {
    ...reads, arity: -5, since: '2.2.0', complexity: 'O(N) with N matches', summary: 'Runs a query, and tells where its time went.',
    syntax: 'FT.PROFILE index <SEARCH | AGGREGATE | HYBRID> [LIMITED] QUERY query [option [option ...]]',
  },
  'ft.spellcheck': {
    ...describes, arity: -3, since: '1.4.0', complexity: 'O(N) with N terms', summary: 'Suggests corrections for the words of a query that no document has.',
    syntax: 'FT.SPELLCHECK index query [DISTANCE distance] [TERMS <INCLUDE | EXCLUDE> dictionary] [DIALECT dialect]',
  },
};
