/** Reads the arguments of FT.SEARCH, and says what shards are asked and what the reply shows. */
import type { Highlight, SearchRequest, Summary, TimeLimit } from '../query-tree.ts';
import { fieldNamed, type IndexDefinition } from '../schema.ts';
import { SearchError } from '../search-error.ts';
import { type Settings, usualSettings } from '../settings.ts';
import { aliasedNames, Arguments } from './arguments.ts';
import { highlightedWordsMax, highlightTagBytesMax, propertiesMax } from './limits.ts';
import { type CompiledQuery, QueryOptions } from './query-options.ts';

/** What all kinds of queries have in common. */
export interface Plan {
  readonly request: SearchRequest;
  readonly time: TimeLimit;
  readonly dialect: number;
  readonly cursor?: CursorSettings | undefined;
}

export interface CursorSettings {
  count: number;
  idleMs: number;
}

export interface SearchPlan extends Plan, Readonly<Shown> {
  readonly compiled: CompiledQuery;
  /** What each hit shows before the document's content. */
  readonly columns: readonly Column[];
}

/** A distance, or the value at a position of `Hit.values`. */
export type Column = { readonly name: string } & ({ readonly distance: string } | { readonly position: number });

interface Shown {
  offset: number;
  count: number;
  hasFields: boolean;
  hasScores: boolean;
  hasSortKeys: boolean;
  hasPayloads: boolean;
}

type Order = Extract<SearchRequest['order'], object>;
type Returned = ReturnType<typeof aliasedNames>;

const defaultCount = 10;

/** `words` are the query and its options. */
export function planSearch(index: IndexDefinition, [text, ...rest]: readonly string[], settings: Settings = usualSettings): SearchPlan {
  const words = new Arguments(rest);
  const options = new QueryOptions(index, settings);
  const shown: Shown = { offset: 0, count: Math.min(defaultCount, settings.searchResultsMax), hasFields: true, hasScores: false, hasSortKeys: false, hasPayloads: false };
  let order: Order | undefined;
  let returned: Returned | undefined;
  let highlight: Highlight | undefined;
  let summary: Summary | undefined;
  while (!words.isAtEnd) {
    if (words.accept('LIMIT')) Object.assign(shown, words.window(settings.searchResultsMax));
    else if (words.accept('NOCONTENT')) shown.hasFields = false;
    else if (words.accept('WITHSCORES')) shown.hasScores = true;
    else if (words.accept('WITHSORTKEYS')) shown.hasSortKeys = true;
    else if (words.accept('WITHPAYLOADS')) shown.hasPayloads = true;
    else if (words.accept('RETURN')) returned = [...returned ?? [], ...aliasedNames(words.list('RETURN'), 'RETURN')];
    else if (words.accept('SORTBY')) order = readOrder(words, order);
    else if (words.accept('HIGHLIGHT')) highlight = readHighlight(words, index);
    else if (words.accept('SUMMARIZE')) summary = readSummary(words, index);
    else if (words.accept('EXPLAINSCORE')) options.explainsScores = true;
    else options.read(words);
    if (returned !== undefined && returned.length > propertiesMax) throw new SearchError(`RETURN has more than ${propertiesMax} fields`);
  }
  if (options.explainsScores && !shown.hasScores) throw new SearchError('EXPLAINSCORE must be accompanied with WITHSCORES');
  const compiled = options.compile(text!);
  const { query, nearest, distances } = compiled;
  if (order !== undefined && !distances.includes(order.by) && fieldNamed(index, order.by) === undefined) throw notLoaded(order.by);
  shown.hasFields &&= returned?.length !== 0;
  const loads = shown.hasFields && shown.count > 0;
  const { columns, load } = columnsOf(loads ? returned ?? leadingNames(distances, order) : [], distances, order);
  // The order of hits without SORTBY is by score, of which KNN without a filter has none.
  const isScored = shown.count > 0 && (shown.hasScores || order === undefined) && (options.explainsScores || !(nearest !== undefined && query.kind === 'all'));
  const request: SearchRequest = {
    ...options.requestOf(query, isScored), ...(nearest && { nearest }),
    order: order ?? (isScored ? 'score' : 'age'), limit: nearest?.count ?? (shown.count === 0 ? 0 : shown.offset + shown.count),
    load, loadsContent: loads && returned === undefined, loadsPayload: shown.hasPayloads,
    ...(options.loadsAllMatches && { loadsAllMatches: true }), ...(loads && { highlight, summary }),
  };
  return { ...shown, request, time: options.time, dialect: options.dialect, compiled, columns };
}

export function notLoaded(name: string): SearchError {
  return new SearchError(`Property \`${name}\` not loaded nor in schema`);
}

function readOrder(words: Arguments, earlier: Order | undefined): Order {
  if (earlier !== undefined) throw new SearchError('Multiple SORTBY steps are not allowed');
  if (words.isAtEnd) throw new SearchError('Bad SORTBY arguments');
  return { by: words.text('SORTBY').replace(/^@/, ''), isDescending: !words.accept('ASC') && words.accept('DESC') };
}

function readHighlight(words: Arguments, index: IndexDefinition): Highlight {
  const fields = readFields(words, index);
  const tags: Highlight['tags'] = words.accept('TAGS') ? [words.text('TAGS'), words.text('TAGS')] : ['<b>', '</b>'];
  if (tags.some(({ length }) => length > highlightTagBytesMax)) throw new SearchError(`A tag of HIGHLIGHT is limited to ${highlightTagBytesMax} bytes`);
  return { tags, ...fields };
}

function readSummary(words: Arguments, index: IndexDefinition): Summary {
  if (index.options.includes('NOHL')) throw new SearchError('Cannot use highlight/summarize because NOOFSETS was specified at index level');
  const summary = { ...readFields(words, index), fragmentCount: 3, contextWords: 20, separator: '... ' };
  for (;;) {
    if (words.accept('FRAGS')) summary.fragmentCount = words.count('FRAGS');
    else if (words.accept('LEN')) summary.contextWords = Math.min(words.count('LEN'), highlightedWordsMax);
    else if (words.accept('SEPARATOR')) summary.separator = words.text('SEPARATOR');
    else break;
  }
  if (summary.separator.length > highlightTagBytesMax) throw new SearchError(`The separator of SUMMARIZE is limited to ${highlightTagBytesMax} bytes`);
  return summary;
}

function readFields(words: Arguments, index: IndexDefinition): Pick<Highlight, 'fields'> {
  if (index.keyType === 'JSON') throw new SearchError('HIGHLIGHT/SUMMARIZE is not supported with JSON indexes');
  const fields = words.accept('FIELDS') ? words.list('FIELDS') : [];
  const unknown = fields.find((name) => fieldNamed(index, name) === undefined);
  if (unknown !== undefined) throw new SearchError(`Property \`${unknown}\` is not in schema`);
  return fields.length > 0 ? { fields } : {};
}

/** Without RETURN a hit shows its distances and the value by which it is sorted. */
function leadingNames(distances: readonly string[], order: Order | undefined): Returned {
  return [...new Set(order === undefined ? distances : [...distances, order.by])].map((name) => ({ name, alias: undefined }));
}

/** Distances come first, then the value by which hits are sorted. */
function columnsOf(returned: Returned, distances: readonly string[], order: Order | undefined): { columns: Column[]; load: string[] } {
  const rank = ({ name }: Returned[number]): number => (distances.includes(name) ? 0 : name === order?.by ? 1 : 2);
  const load: string[] = [];
  const columns = new Map<string, Column>();
  for (const { name: source, alias: name = source } of returned.toSorted((a, b) => rank(a) - rank(b))) {
    if (!columns.has(name)) columns.set(name, distances.includes(source) ? { name, distance: source } : { name, position: load.push(source) - 1 });
  }
  return { columns: [...columns.values()], load };
}
