/** Finds the terms that the words and patterns of a query stand for in one shard. */
import { isUtf8 } from 'node:buffer';
import { Glob } from '../../../structures/glob.ts';
import type { Query, Statistics, TermMatch } from '../query-tree.ts';
import type { Field, IndexDefinition } from '../schema.ts';
import { SearchError } from '../search-error.ts';
import { expansionsMax, firstTerms, isTermQuery, nodesOf, type TermQuery } from '../statistics.ts';
import { lowerCase } from '../text/words.ts';
import type { ShardIndex } from './shard-index.ts';
import type { Steps } from './steps.ts';
import { tagGroup, textGroup } from './terms.ts';

const termsPerStep = 16;
const [star, backslash] = [0x2a, 0x5c];

export function* surveyIndex(index: ShardIndex, query: Query): Steps<Statistics> {
  const terms: Statistics['terms'][number][] = [];
  for (const node of nodesOf(query).filter(isTermQuery)) terms.push(yield* expand(index, node));
  return { documentCount: index.documentCount, totalLength: index.totalLength, terms };
}

/**
 * Adds to statistics the terms of an index that have come about since they were gathered, for the patterns among `nodes`. Without them a
 * negated pattern would let through the documents that have such a term.
 */
export function* withOwnTerms(index: ShardIndex, query: Query, statistics: Statistics, nodes: ReadonlySet<Query>): Steps<Statistics> {
  const terms = [...statistics.terms];
  for (const [i, node] of nodesOf(query).filter(isTermQuery).entries()) {
    if (node.match.how === 'exact' || !nodes.has(node)) continue;
    const known = new Map(terms[i]);
    const last = known.size < expansionsMax ? undefined : terms[i]!.at(-1)![0];
    terms[i] = [...known, ...(yield* expand(index, node)).filter(([text]) => !known.has(text) && (last === undefined || text < last))];
  }
  return { ...statistics, terms };
}

/** Returns the number of a field. The index may have been made anew since the query was parsed. */
export function fieldNumber({ fields }: IndexDefinition, name: string, type?: Field['type']): number {
  const number = fields.findIndex((field) => field.name === name && (type === undefined || field.type === type));
  if (number < 0) throw new SearchError(`Unknown field \`${name}\``);
  return number;
}

export function groupOf({ definition }: ShardIndex, node: TermQuery): number {
  return node.kind === 'text' ? textGroup : tagGroup(fieldNumber(definition, node.field, 'TAG'));
}

function* expand(index: ShardIndex, node: TermQuery): Steps<(readonly [string, number])[]> {
  const { terms, definition } = index;
  const group = groupOf(index, node);
  const keepsCase = node.kind === 'text' || definition.fields[fieldNumber(definition, node.field)]!.flags.includes('CASESENSITIVE');
  const text = keepsCase ? node.match.text : lowerCase(node.match.text);
  if (node.match.how === 'exact') {
    const term = terms.find(group, text);
    return [[text, term === 0 ? 0 : terms.documentCount(term)]];
  }
  const { prefix, matches } = testOf({ ...node.match, text });
  let found: (readonly [string, number])[] = [];
  let seen = 0;
  for (const term of terms.withPrefix(group, prefix)) {
    if (term === 0 && found.length >= expansionsMax) break;
    if (term === 0) continue;
    const own = terms.textOf(term);
    if (matches(own)) found.push([own, terms.documentCount(term)]);
    if (found.length === 2 * expansionsMax) found = firstTerms(found);
    if (++seen % termsPerStep === 0) yield;
  }
  return firstTerms(found);
}

/** All terms that match begin with `prefix`. */
function testOf(match: TermMatch): { readonly prefix: string; readonly matches: (term: string) => boolean } {
  const { text } = match;
  if (match.how === 'fuzzy') {
    const wanted = charactersOf(text);
    return { prefix: '', matches: (term) => isWithin(wanted, charactersOf(term), match.distance) };
  }
  if (match.how === 'wildcard') {
    return { prefix: /^[^*?\\]*/.exec(text)![0], matches: wildcardTest(charactersOf(text)) };
  }
  if (match.how === 'prefix') return { prefix: text, matches: (term) => term.startsWith(text) };
  return { prefix: '', matches: match.how === 'suffix' ? (term) => term.endsWith(text) : (term) => term.includes(text) };
}

/** Edits and `?` count characters, not bytes. */
function charactersOf(text: string): ArrayLike<string> {
  if (!/[\x80-\xff]/.test(text)) return text;
  const bytes = Buffer.from(text, 'latin1');
  return isUtf8(bytes) ? [...bytes.toString()] : text;
}

/** Whether the Levenshtein distance is at most `edits`, which is 3 at most. */
function isWithin(a: ArrayLike<string>, b: ArrayLike<string>, edits: number, fromA = 0, fromB = 0): boolean {
  if (Math.abs(a.length - fromA - b.length + fromB) > edits) return false;
  let [i, j] = [fromA, fromB];
  for (; i < a.length && j < b.length && a[i] === b[j]; j++) i++;
  if (i === a.length || j === b.length) return true;
  return edits > 0 && (isWithin(a, b, edits - 1, i + 1, j + 1) || isWithin(a, b, edits - 1, i + 1, j) || isWithin(a, b, edits - 1, i, j + 1));
}

/** Makes a glob of a pattern. Each of its characters becomes a byte of its own, in terms too, and all other characters become 0. */
function wildcardTest(pattern: ArrayLike<string>): (term: string) => boolean {
  const codes = new Map<string, number>();
  const bytes: number[] = [];
  for (let at = 0; at < pattern.length; at++) {
    if (pattern[at] === '*' || pattern[at] === '?') {
      bytes.push(pattern[at]!.charCodeAt(0));
      continue;
    }
    const character = pattern[pattern[at] === '\\' && at + 1 < pattern.length ? ++at : at]!;
    if (!codes.has(character)) codes.set(character, codes.size + 1);
    bytes.push(backslash, codes.get(character)!);
  }
  const glob = new Glob().of(Uint8Array.from(bytes));
  const matchesEmpty = bytes.every((byte) => byte === star);
  let coded = new Uint8Array(64);
  return (term) => {
    const characters = charactersOf(term);
    if (characters.length > coded.length) coded = new Uint8Array(characters.length);
    for (let i = 0; i < characters.length; i++) coded[i] = codes.get(characters[i]!) ?? 0;
    return term === '' ? matchesEmpty : glob.matches(coded, 0, characters.length);
  };
}
