/** Evaluates a request on one index, as its reader sees it. The outcome names keys, and holds no address. */
import type { Clock } from '../../../base/clock.ts';
import { type Control, Setting } from '../../../channel/control.ts';
import { Glob } from '../../../structures/glob.ts';
import type { SearchRequest, Statistics } from '../query-tree.ts';
import { isTimeout, notYetIndexed, timeoutReached } from '../search-error.ts';
import { nodesOf } from '../statistics.ts';
import { DocumentWord, Fact } from './document.ts';
import { fieldNumber, surveyIndex, withOwnTerms } from './expansion.ts';
import { type Found, foundOf, rankingByNumber, rankingByText, sortTextOf } from './found.ts';
import { Groups } from './groups.ts';
import { Highlighter } from './highlighter.ts';
import { among, end, type Matcher, passed } from './matchers.ts';
import { Plan } from './plan.ts';
import { Profiler } from './profiler.ts';
import { type Match, Ranking, sortedMatchesMax } from './ranking.ts';
import type { Reader } from './readers.ts';
import { Recheck } from './recheck.ts';
import { pageHits, Results } from './results.ts';
import type { ShardIndex } from './shard-index.ts';
import type { Source } from './source.ts';
import type { Steps } from './steps.ts';
import { tagGroup } from './terms.ts';
import type { Upkeep } from './upkeep.ts';
import type { VectorFilter } from './vector-search.ts';

/** The scheduler throws a timeout into a search that has no time left. */
export interface Budget {
  leftMs: number;
  readonly isLenient: boolean;
  /** Whether the search has stopped waiting for its index, and whether it has stopped looking for matches. */
  isEarly: boolean;
  isShort: boolean;
}

export interface EvaluationParts {
  readonly index: ShardIndex;
  readonly reader: Reader;
  readonly budget: Budget;
  readonly clock: Clock;
  readonly source: Source;
  readonly upkeep: Upkeep;
  readonly control: Control;
  readonly nowMs: number;
  /** The slots that were hidden when the question came. The index may still have the keys that they have lost since. */
  readonly formerlyHidden?: readonly boolean[] | undefined;
}

/** About so many nodes of a query are evaluated between two yields. */
const nodesPerStep = 256;
/** So many matches beyond the limit are kept, to stand in for those that change before their values are read. */
const spareMatches = 16;

export function* evaluate(parts: EvaluationParts, request: SearchRequest, statistics: Statistics | undefined): Steps<Results> {
  const { index, reader, budget } = parts;
  const { query, nearest, order } = request;
  const profiler = request.profile && new Profiler(parts.clock, request);
  const negated = new Set(nodesOf(query).filter(({ kind }) => kind === 'not').flatMap(nodesOf));
  const surveyed = yield* (statistics === undefined ? surveyIndex(index, request) : withOwnTerms(index, request, statistics, negated));
  profiler?.endPhase();
  const plan = new Plan(index, request, surveyed, { reader, profiler });
  const root = yield* plan.build();
  profiler?.endPhase();
  const filter = { matcher: request.keys === undefined ? root : within(root, plan.documentsOf(request.keys)), isVisible: visibilityOf(parts, request.reader), stride: strideOf(request) };
  let farthest = Infinity;
  if (nearest !== undefined) {
    const distances = yield* plan.vectorSearch(nearest.field, nearest.vector).nearest(nearest, filter);
    plan.distances.set(nearest.as, (document) => distances.get(document));
    filter.matcher = among(distances);
    if (distances.size === nearest.count) farthest = distances.values().reduce((a, b) => Math.max(a, b), -Infinity);
  }
  const sortText = sortTextOf(index.definition, plan, order);
  const readsKeys = request.load.length > 0 || request.loadsContent === true || request.loadsPayload === true || sortText !== undefined;
  const recheck = readsKeys ? new Recheck(parts.upkeep, { index, request, statistics: surveyed, sortText, farthest }) : undefined;
  const highlighter = (request.highlight ?? request.summary) && new Highlighter(index, request, surveyed);
  const results = new Results(index.definition, request, highlighter, recheck);
  const collector = new Collector(parts, plan, results, { readsKeys, rankOf: sortText === undefined ? rankingByNumber(index, plan, order) : rankingByText(parts, sortText) });
  try {
    while (collector.addSome(filter)) yield;
  } catch (error) {
    if (!budget.isLenient || !isTimeout(error)) throw error;
    budget.isShort = true;
  }
  if (budget.isLenient) budget.leftMs = Infinity;
  profiler?.endPhase();
  yield* collector.finish();
  const warnings = warningsOf(surveyed, budget);
  results.notes = { ...(warnings.length > 0 && { warnings }), ...(profiler && { profiles: [profiler.report(results.total, warnings)] }) };
  return results;
}

export function warningsOf({ warnings = [] }: Statistics, { isEarly, isShort }: Budget): readonly string[] {
  return isEarly || isShort ? [...new Set([...warnings, timeoutReached, ...(isEarly ? [notYetIndexed] : [])])] : warnings;
}

/** Takes matches in any order, and gives them to the results in theirs. */
class Collector {
  readonly #parts: EvaluationParts;
  readonly #plan: Plan;
  readonly #results: Results;
  readonly #rankOf: (document: number) => Match['rank'];
  readonly #ranking: Ranking;
  readonly #groups: Groups | undefined;
  /** Who wants all matches by age gets them a page at a time, each in order, and no worker holds them all on its heap. */
  readonly #isPaged: boolean;
  readonly #match: Match = { document: 0, age: 0, score: 0, rank: 0 };
  #rankedCount = 0;

  constructor(parts: EvaluationParts, plan: Plan, results: Results, { readsKeys, rankOf }: { readsKeys: boolean; rankOf: (document: number) => Match['rank'] }) {
    const { order, limit = Infinity, grouping } = plan.request;
    const kept = readsKeys && limit + spareMatches < sortedMatchesMax ? limit + spareMatches : limit;
    this.#parts = parts;
    this.#plan = plan;
    this.#results = results;
    this.#rankOf = rankOf;
    this.#ranking = new Ranking(parts.index.documents, kept, order === 'score' || (typeof order === 'object' && order.isDescending));
    this.#groups = grouping && new Groups(parts.index, parts.source, plan.request);
    this.#isPaged = order === 'age' && limit === Infinity;
  }

  /** Looks at some candidates. Returns whether there are more. */
  addSome({ matcher, isVisible, stride }: VectorFilter): boolean {
    const { index, upkeep } = this.#parts;
    for (let left = stride; left > 0; left--) {
      const document = matcher.next();
      if (document === end) return false;
      if (document === passed || !isVisible(document)) continue;
      this.#results.total++;
      if (this.#groups !== undefined && upkeep.isUnchanged(index, document) && this.#groups.add(document, upkeep.nowMs)) continue;
      if (this.#plan.request.limit !== 0) this.#rank(document);
    }
    return true;
  }

  *finish(): Steps {
    for (let page = this.#takeLast(); page.length > 0; page = this.#takeLast()) {
      if (this.#isPaged) this.#results.addBehind(page);
      else this.#results.addBefore(page);
      yield;
    }
    for (const groups = this.#groups?.all() ?? []; groups.length > 0; yield) this.#results.addBefore(groups.splice(-pageHits));
  }

  #rank(document: number): void {
    const [match, plan] = [this.#match, this.#plan];
    match.document = document;
    match.age = this.#parts.index.documents.fact(document, Fact.age);
    match.score = plan.scoring.ofDocument(plan.root, document);
    match.rank = plan.request.order === 'score' ? match.score : this.#rankOf(document);
    this.#ranking.offer(match);
    if (this.#isPaged && ++this.#rankedCount % pageHits === 0) this.#results.addBehind(this.#takeLast());
  }

  /** Takes a page from the end of the ranking, and returns it in order. */
  #takeLast(): Found[] {
    const page: Found[] = [];
    for (let match; page.length < pageHits && (match = this.#ranking.pop()) !== undefined;) page.push(foundOf(this.#parts.index, this.#plan, match));
    return page.toReversed();
  }
}

/** A shape may take long to compare, so each gets a step. */
function strideOf({ query }: SearchRequest): number {
  const nodes = nodesOf(query);
  return nodes.some(({ kind }) => kind === 'shape') ? 1 : Math.ceil(nodesPerStep / nodes.length);
}

function within(root: Matcher, documents: ReadonlySet<number>): Matcher {
  const listed = among(documents);
  const next = (): number => {
    const document = listed.next();
    return document === end || root.has(document) ? document : passed;
  };
  return { ...listed, next, has: (document) => listed.has(document) && root.has(document) };
}

/** Returns the values of a TAG field that a document has which the reader may see. */
export function* tagsOf(parts: EvaluationParts, field: string, reader: string | undefined): Steps<string[]> {
  const { terms, definition } = parts.index;
  const isVisible = visibilityOf(parts, reader);
  const tags: string[] = [];
  for (const walk = terms.walk(tagGroup(fieldNumber(definition, field, 'TAG'))); !walk.isOver;) {
    const term = walk.next();
    const cursor = terms.documentsOf(term);
    let document = cursor.take();
    for (; document !== 0 && !isVisible(document); document = cursor.take()) yield;
    cursor.close();
    if (document !== 0) tags.push(terms.textOf(term));
    yield;
  }
  return tags;
}

/** Returns for each slot whether it is hidden now or in `former`; undefined if none is. */
export function hiddenSlots(control: Control, former?: readonly boolean[]): readonly boolean[] | undefined {
  if (control.settings[Setting.hasHiddenSlots] === 0) return former;
  return Array.from(control.slotMarks, (_, slot) => control.isHidden(slot) || former?.[slot] === true);
}

/** A key is not found while its slot is hidden or left over by a migration, nor by a user who may not read it. */
function visibilityOf(parts: EvaluationParts, reader: string | undefined): (document: number) => boolean {
  const { index: { documents }, control, reader: search, formerlyHidden } = parts;
  const globs = reader === undefined ? undefined : (JSON.parse(reader) as string[]).map((pattern) => new Glob().of(Buffer.from(pattern, 'latin1')));
  const hidden = hiddenSlots(control, formerlyHidden);
  const isShown = (slot: number): boolean => hidden?.[slot] !== true && control.leftoverSlots[slot] === 0;
  return (document) => search.sees(document) && isShown(documents.word(document, DocumentWord.slot))
    && (globs === undefined || globs.some((glob) => glob.matches(documents.arena.u8, documents.keyOffset(document), documents.keyLength(document))));
}
