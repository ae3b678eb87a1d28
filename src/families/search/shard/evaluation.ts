/** Evaluates a request on one index, which does not change meanwhile. The outcome names keys, and holds no address. */
import { type Control, Setting } from '../../../channel/control.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { Glob } from '../../../structures/glob.ts';
import type { SearchRequest, Statistics } from '../query-tree.ts';
import { nodesOf } from '../statistics.ts';
import { DocumentWord, Fact } from './document.ts';
import { fieldNumber, surveyIndex, withOwnTerms } from './expansion.ts';
import { type Found, foundOf, rankingByNumber, rankingByText, sortTextOf } from './found.ts';
import { Highlighter } from './highlighter.ts';
import { among, end, type Matcher } from './matchers.ts';
import { Plan } from './plan.ts';
import { type Match, Ranking, sortedMatchesMax } from './ranking.ts';
import { Recheck } from './recheck.ts';
import { pageHits, Results } from './results.ts';
import type { ShardIndex } from './shard-index.ts';
import type { Source } from './source.ts';
import type { Steps } from './steps.ts';
import { tagGroup } from './terms.ts';
import type { Upkeep } from './upkeep.ts';

export interface EvaluationParts {
  readonly index: ShardIndex;
  readonly keyspace: Keyspace;
  readonly source: Source;
  readonly upkeep: Upkeep;
  readonly control: Control;
  readonly nowMs: number;
}

/** About so many nodes of a query are evaluated between two yields. */
const nodesPerStep = 256;
/** So many matches beyond the limit are kept, to stand in for those that change before their values are read. */
const spareMatches = 16;

export function* evaluate(parts: EvaluationParts, request: SearchRequest, statistics: Statistics | undefined): Steps<Results> {
  const { index } = parts;
  const { documents } = index;
  const { query, nearest, order, limit = Infinity } = request;
  const negated = new Set(nodesOf(query).filter(({ kind }) => kind === 'not').flatMap(nodesOf));
  const surveyed = yield* (statistics === undefined ? surveyIndex(index, query) : withOwnTerms(index, query, statistics, negated));
  const plan = new Plan(index, request, surveyed);
  const root = yield* plan.matcherOf(query);
  const isVisible = visibilityOf(parts, request.reader);
  const stride = Math.ceil(nodesPerStep / nodesOf(query).length);
  let matches: Matcher = root;
  let farthest = Infinity;
  if (nearest !== undefined) {
    const distances = yield* plan.vectorSearch(nearest.field, nearest.vector).nearest(nearest, { matcher: root, isVisible, stride });
    plan.distances.set(nearest.as, (document) => distances.get(document));
    matches = among(distances);
    if (distances.size === nearest.count) farthest = distances.values().reduce((a, b) => Math.max(a, b), -Infinity);
  }
  const sortText = sortTextOf(index.definition, plan, order);
  const rankOf = sortText === undefined ? rankingByNumber(index, plan, order) : rankingByText(parts, sortText);
  const readsKeys = request.load.length > 0 || request.loadsContent === true || request.loadsPayload === true || sortText !== undefined;
  const recheck = readsKeys ? new Recheck(parts.upkeep, { index, request, statistics: surveyed, sortText, farthest }) : undefined;
  const results = new Results(index.definition, request, request.highlight && new Highlighter(index.definition, request.highlight, query, surveyed), recheck);
  const toFound = (each: Match): Found => foundOf(index, plan, order, each);
  // Who wants all matches by age gets them a page at a time, each in order, and no worker holds them all on its heap.
  const isPaged = order === 'age' && limit === Infinity;
  const kept = readsKeys && limit + spareMatches < sortedMatchesMax ? limit + spareMatches : limit;
  const ranking = new Ranking(kept, order === 'score' || (typeof order === 'object' && order.isDescending));
  const match: Match = { document: 0, age: 0, score: 0, rank: 0 };
  for (let document = matches.next(), left = stride; document !== end; document = matches.next()) {
    if (document > 0 && isVisible(document)) {
      results.total++;
      if (limit > 0) {
        match.document = document;
        match.age = documents.fact(document, Fact.age);
        match.score = plan.scoring.ofDocument(documents, root, document);
        match.rank = order === 'score' ? match.score : rankOf(document);
        ranking.offer(match);
      }
      if (isPaged && results.total % pageHits === 0) results.addBehind(takeLast(ranking).map(toFound));
    }
    if (--left > 0) continue;
    left = stride;
    yield;
  }
  for (let page = takeLast(ranking); page.length > 0; page = takeLast(ranking)) {
    if (isPaged) results.addBehind(page.map(toFound));
    else results.addBefore(page.map(toFound));
    yield;
  }
  return results;
}

/** Returns the values of a TAG field that a document has which the reader may see. */
export function* tagsOf(parts: EvaluationParts, field: string, reader: string | undefined): Steps<string[]> {
  const { terms, definition } = parts.index;
  const isVisible = visibilityOf(parts, reader);
  const tags: string[] = [];
  for (const term of terms.withPrefix(tagGroup(fieldNumber(definition, field, 'TAG')), '')) {
    if (term === 0) continue;
    const cursor = terms.documentsOf(term);
    let document = cursor.take();
    for (; document !== 0 && !isVisible(document); document = cursor.take()) yield;
    if (document !== 0) tags.push(terms.textOf(term));
    yield;
  }
  return tags;
}

/** A key is not found while its slot is hidden by a migration, nor by a user who may not read it. */
function visibilityOf({ index: { documents }, control }: EvaluationParts, reader: string | undefined): (document: number) => boolean {
  const globs = reader === undefined ? undefined : (JSON.parse(reader) as string[]).map((pattern) => new Glob().of(Buffer.from(pattern, 'latin1')));
  const hidden = control.settings[Setting.hiddenSlots] === 0 ? undefined : Array.from(control.slotMarks, (_, slot) => control.isHidden(slot));
  return (document) => hidden?.[documents.word(document, DocumentWord.slot)] !== true
    && (globs === undefined || globs.some((glob) => glob.matches(documents.arena.u8, documents.keyOffset(document), documents.keyLength(document))));
}

/** Takes a page from the end of a ranking, and returns it in order. */
function takeLast(ranking: Ranking): Match[] {
  const page: Match[] = [];
  for (let match; page.length < pageHits && (match = ranking.pop()) !== undefined;) page.push(match);
  return page.toReversed();
}
