/** Evaluates a request on one index, which does not change meanwhile. The outcome names keys, and holds no address. */
import { type Control, Setting } from '../../../channel/control.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { Glob } from '../../../structures/glob.ts';
import type { SearchRequest, Statistics } from '../query-tree.ts';
import { nodesOf } from '../statistics.ts';
import { lowerCase } from '../text/words.ts';
import { DocumentWord, Fact } from './document.ts';
import { fieldNumber, surveyIndex } from './expansion.ts';
import { Highlighter } from './highlighter.ts';
import { among, end, type Matcher } from './matchers.ts';
import { Plan } from './plan.ts';
import { type Match, Ranking } from './ranking.ts';
import { type Found, pageHits, Results } from './results.ts';
import type { ShardIndex } from './shard-index.ts';
import { Place, type Source } from './source.ts';
import type { Steps } from './steps.ts';
import { tagGroup } from './terms.ts';

export interface EvaluationParts {
  readonly index: ShardIndex;
  readonly keyspace: Keyspace;
  readonly source: Source;
  readonly control: Control;
  readonly nowMs: number;
}

/** About so many nodes of a query are evaluated between two yields. */
const nodesPerStep = 256;

export function* evaluate(parts: EvaluationParts, request: SearchRequest, statistics: Statistics | undefined): Steps<Results> {
  const { index } = parts;
  const { documents } = index;
  const { query, nearest, order, limit = Infinity } = request;
  const surveyed = statistics ?? (yield* surveyIndex(index, query));
  const plan = new Plan(index, request, surveyed);
  const root = yield* plan.matcherOf(query);
  const isVisible = visibilityOf(parts, request.reader);
  const stride = Math.ceil(nodesPerStep / nodesOf(query).length);
  let matches: Matcher = root;
  if (nearest !== undefined) {
    const distances = yield* plan.vectorSearch(nearest.field, nearest.vector).nearest(nearest, { matcher: root, isVisible, stride });
    plan.distances.set(nearest.as, (document) => distances.get(document));
    matches = among(distances);
  }
  const rankOf = rankingOf(parts, plan, order);
  const results = new Results(index.definition, request, request.highlight && new Highlighter(index.definition, request.highlight, query, surveyed));
  const foundOf = ({ document, age, score, rank }: Match): Found => ({
    key: documents.key(document), slot: documents.word(document, DocumentWord.slot), age, score,
    ...(typeof order === 'object' && rank !== undefined && { sortKey: rank }),
    ...(plan.distances.size > 0 && { distances: distancesOf(plan, document) }),
  });
  // Who wants all matches by age gets them a page at a time, each in order, and no worker holds them all on its heap.
  const isPaged = order === 'age' && limit === Infinity;
  const ranking = new Ranking(limit, order === 'score' || (typeof order === 'object' && order.isDescending));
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
      if (isPaged && results.total % pageHits === 0) results.addBehind(takeLast(ranking).map(foundOf));
    }
    if (--left > 0) continue;
    left = stride;
    yield;
  }
  for (let page = takeLast(ranking); page.length > 0; page = takeLast(ranking)) {
    if (isPaged) results.addBehind(page.map(foundOf));
    else results.addBefore(page.map(foundOf));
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

/** Numbers are in the document. Text is read from the key, whether or not its field is SORTABLE. */
function rankingOf({ index, keyspace, source, nowMs }: EvaluationParts, plan: Plan, order: SearchRequest['order']): (document: number) => Match['rank'] {
  if (typeof order === 'string') return () => 0;
  const distance = plan.distances.get(order.by);
  if (distance !== undefined) return distance;
  const { documents, definition } = index;
  const number = fieldNumber(definition, order.by);
  const { type, path, flags } = definition.fields[number]!;
  if (type === 'NUMERIC') {
    const column = index.columns.findIndex(({ field }) => field === number);
    return (document) => {
      const at = documents.valuesAt(document, column);
      return at === documents.valuesAt(document, column + 1) ? undefined : documents.arena.f64[at];
    };
  }
  const place = new Place(path);
  const isLowered = flags.includes('SORTABLE') && !flags.includes('UNF');
  return (document) => {
    const slot = documents.word(document, DocumentWord.slot);
    const entry = keyspace.find(0, slot, documents.arena.u8, documents.keyOffset(document), documents.keyLength(document));
    const text = source.open(definition.keyType, slot, entry, nowMs) ? source.text(place) : null;
    return text === null ? undefined : isLowered ? lowerCase(text) : text;
  };
}

function distancesOf({ distances }: Plan, document: number): Record<string, number> {
  return Object.fromEntries([...distances].flatMap(([name, distanceOf]) => {
    const distance = distanceOf(document);
    return distance === undefined ? [] : [[name, distance]];
  }));
}

/** Takes a page from the end of a ranking, and returns it in order. */
function takeLast(ranking: Ranking): Match[] {
  const page: Match[] = [];
  for (let match; page.length < pageHits && (match = ranking.pop()) !== undefined;) page.push(match);
  return page.toReversed();
}
