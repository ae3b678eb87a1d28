/** Finds the terms that the words and patterns of a query stand for in one shard. */
import { isUtf8 } from 'node:buffer';
import { Glob } from '../../../structures/glob.ts';
import type { Query, SearchRequest, Statistics, TermMatch } from '../query-tree.ts';
import { expandedTermsMax } from '../query/limits.ts';
import type { Field, IndexDefinition } from '../schema.ts';
import { expansionsCut, SearchError } from '../search-error.ts';
import { firstTerms, isTermQuery, nodesOf, type TermQuery } from '../statistics.ts';
import { Edits } from '../text/edits.ts';
import { lowerCase } from '../text/words.ts';
import type { ShardIndex } from './shard-index.ts';
import type { Steps } from './steps.ts';
import { pairBits, tagGroup, textGroup } from './terms.ts';

const termsPerStep = 16;
const [star, backslash] = [0x2a, 0x5c];

export function* surveyIndex(index: ShardIndex, { query, expansionsMax }: SearchRequest): Steps<Statistics> {
  const terms: Statistics['terms'][number][] = [];
  let [count, isCut] = [0, false];
  for (const node of nodesOf(query).filter(isTermQuery)) {
    const found = yield* expand(index, node, Math.min(expansionsMax, expandedTermsMax) + 1);
    if ((count += found.length) > expandedTermsMax) throw new SearchError(`The patterns of a query stand for more than ${expandedTermsMax} terms`);
    isCut ||= found.length > expansionsMax;
    terms.push(found.slice(0, expansionsMax));
  }
  return { documentCount: index.documentCount, totalLength: index.totalLength, terms, warnings: isCut ? [expansionsCut] : [] };
}

/**
 * Adds to statistics the terms of an index that have come about since they were gathered, for the patterns among `nodes`. Without them a
 * negated pattern would let through the documents that have such a term.
 */
export function* withOwnTerms(index: ShardIndex, { query, expansionsMax }: SearchRequest, statistics: Statistics, nodes: ReadonlySet<Query>): Steps<Statistics> {
  const terms = [...statistics.terms];
  for (const [i, node] of nodesOf(query).filter(isTermQuery).entries()) {
    if (node.match.how === 'exact' || !nodes.has(node)) continue;
    const known = new Map(terms[i]);
    const last = known.size < expansionsMax ? undefined : terms[i]!.at(-1)![0];
    terms[i] = [...known, ...(yield* expand(index, node, Math.min(expansionsMax, expandedTermsMax))).filter(([text]) => !known.has(text) && (last === undefined || text < last))];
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

/** Returns the first `count` terms that match. */
function* expand(index: ShardIndex, node: TermQuery, count: number): Steps<(readonly [string, number])[]> {
  const { terms, definition } = index;
  const group = groupOf(index, node);
  const keepsCase = node.kind === 'text' || definition.fields[fieldNumber(definition, node.field)]!.flags.includes('CASESENSITIVE');
  const text = keepsCase ? node.match.text : lowerCase(node.match.text);
  if (node.match.how === 'exact') {
    const term = terms.find(group, text);
    return [[text, term === 0 ? 0 : terms.documentCount(term)]];
  }
  const { prefix = '', pairs, matches, edits } = testOf({ ...node.match, text });
  let found: (readonly [string, number])[] = [];
  for (let walk = terms.walk(group, prefix, pairs), seen = 1; !walk.isOver; seen++) {
    const term = walk.next();
    if (term !== 0) {
      if (found.length >= count && walk.isGreater) break;
      const own = terms.textOf(term);
      if (matches(own)) {
        if (terms.documentCount(term) > 0 && found.push([own, terms.documentCount(term)]) === 2 * count) found = firstTerms(found, count);
      } else if (edits !== undefined) {
        if (edits.nextCandidate === undefined) break;
        walk.skipTo(edits.nextCandidate);
      }
    }
    if (seen % termsPerStep === 0) yield;
  }
  return firstTerms(found, count);
}

/** All terms that match begin with `prefix`, and have the `pairBits` of `pairs`. */
function testOf(match: TermMatch): { readonly prefix?: string; readonly pairs?: number; readonly edits?: Edits; readonly matches: (term: string) => boolean } {
  const { text } = match;
  if (match.how === 'fuzzy') {
    const edits = new Edits(text, match.distance);
    return { edits, matches: (term) => edits.of(term) >= 0 };
  }
  if (match.how === 'wildcard') {
    const parts = text.split(/[*?\\]/);
    return { prefix: parts[0]!, pairs: parts.reduce((all, part) => all | pairBits(part), 0), matches: wildcardTest(charactersOf(text)) };
  }
  if (match.how === 'prefix') return { prefix: text, matches: (term) => term.startsWith(text) };
  return match.how === 'suffix' ? { pairs: pairBits(`${text}\0`), matches: (term) => term.endsWith(text) } : { pairs: pairBits(text), matches: (term) => term.includes(text) };
}

/** `?` counts characters, not bytes. */
function charactersOf(text: string): ArrayLike<string> {
  if (!/[\x80-\xff]/.test(text)) return text;
  const bytes = Buffer.from(text, 'latin1');
  return isUtf8(bytes) ? [...bytes.toString()] : text;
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
