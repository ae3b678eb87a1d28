/** Finds the hits of a query on this node's shards, or on all primaries with the statistics of the whole cluster. */
import { planAggregation } from '../aggregate/aggregate-plan.ts';
import { planHybrid } from '../aggregate/hybrid-plan.ts';
import { findIndex, type HitOptions, openHits, type SearchNode, survey } from '../node.ts';
import { mergeHits } from '../query/merge.ts';
import { Parked, perNode } from '../query/parked.ts';
import { type Plan, planSearch } from '../query/search-plan.ts';
import { planSpellCheck } from '../query/spell-plan.ts';
import { Work } from '../query/work.ts';
import type { HitPage, HitSource, SearchRequest, Statistics } from '../query-tree.ts';
import type { IndexDefinition } from '../schema.ts';
import type { SearchCall } from '../search-call.ts';
import { isTimeout, pageAfter, SearchError } from '../search-error.ts';
import { type Settings, settingsOf } from '../settings.ts';
import { mergeStatistics, needsStatistics } from '../statistics.ts';
import { noteDialect } from '../usage.ts';
import { allOf, type Answerer, asking, type Messages, needsPeers, type QueryPart, type Variant } from './messages.ts';
import { checkSlots, doPart, overPrimaries, type Target } from './parts.ts';

export interface Found<Of extends Plan> {
  readonly plan: Of;
  /** The source has to be closed, and the work ended. */
  readonly source: HitSource;
  readonly work: Work;
}

/** A search that another node reads page by page. */
interface Served extends HitSource {
  readonly part: QueryPart;
}

type Planner<Of> = (index: IndexDefinition, words: readonly string[], settings: Settings) => Of;
type Asked = Pick<QueryPart, 'command' | 'words' | 'settings' | 'variant'>;

export const planners = {
  search: planSearch,
  aggregate: planAggregation,
  'hybrid-text': (index, words, settings) => planHybrid(index, words, settings, 'text'),
  'hybrid-vector': (index, words, settings) => planHybrid(index, words, settings, 'vector'),
  spellcheck: planSpellCheck,
} satisfies Record<QueryPart['command'], Planner<Plan>>;

type PlanOf<Command extends QueryPart['command']> = ReturnType<(typeof planners)[Command]>;

/** A node closes what it has opened, so this only ends the searches of nodes that have failed. */
const servedIdleMsMax = 3_600_000;
/** A node gets so much longer than the query's timeout, to report the timeout itself. */
const graceMs = 1000;

const servedBy = perNode(({ clock }: SearchNode['indexes']) => new Parked<Served>(clock));

export const hitAnswerers: { [Of in 'survey' | 'open' | 'next' | 'close']: Answerer<Of> } = {
  survey: (node, part) => doPart(node, part, (index) => {
    const plan = planners[part.command](index, part.words, part.settings);
    return survey(node, requestOf(plan, part.reader, part.variant), timeOf(plan));
  }),
  open: (node, part) => doPart(node, part, async (index) => {
    const plan = planners[part.command](index, part.words, part.settings);
    const request = requestOf(plan, part.reader, part.variant);
    const work = new Work(node.indexes.clock, { ...plan.time, timeoutMs: 0 }, node.signal);
    const source = mergeHits(openHits(node, request, { ...timeOf(plan), statistics: part.statistics }), request, work);
    const close = (): void => {
      source.close();
      work.end();
    };
    const next = async (): Promise<HitPage> => ({ ...await source.next(), warnings: [...work.warnings], profiles: work.profiles.splice(0) });
    return servePage(node, { part, next, close });
  }),
  async next(node, { id }) {
    const served = servedBy(node.indexes).take(id);
    if (served === undefined) throw new SearchError('TRYAGAIN A node has lost its part of the search');
    return (await servePage(node, served, id)).page;
  },
  async close(node, { id }) {
    servedBy(node.indexes).take(id)?.close();
    return null;
  },
};

const askSurvey = asking('survey', hitAnswerers.survey);
const askOpen = asking('open', hitAnswerers.open);
const askNext = asking('next', hitAnswerers.next);
const askClose = asking('close', hitAnswerers.close);

/** Starts a query on the index in the first argument. `words` are the query and its options. */
export async function findHits<Command extends QueryPart['command']>(
  call: SearchCall, node: SearchNode, command: Command, words: readonly string[], variantOf: (plan: PlanOf<Command>) => Variant | undefined = () => undefined,
): Promise<Found<PlanOf<Command>>> {
  return withPlan(call, node, { command, words }, async (plan, asked, targets) => {
    const variant = variantOf(plan);
    const sources = targets === undefined ? openHits(node, requestOf(plan, call.reader, variant), timeOf(plan)) : await openOnAll(node, targets, plan, { ...asked, variant });
    const work = new Work(node.indexes.clock, plan.time, node.signal);
    work.hasCursor = plan.cursor !== undefined;
    work.canWarn = call.reply.resp === 3 || command.startsWith('hybrid');
    return { plan, work, source: mergeHits(sources, plan.request, work) };
  });
}

/** Returns the terms that the words of a query stand for. */
export function findTerms<Command extends QueryPart['command']>(
  call: SearchCall, node: SearchNode, command: Command, words: readonly string[],
): Promise<{ plan: PlanOf<Command>; statistics: Statistics }> {
  return withPlan(call, node, { command, words }, async (plan, asked, targets) =>
    ({ plan, statistics: await (targets === undefined ? survey(node, plan.request, timeOf(plan)) : surveyAll(node, targets, plan, asked)) }));
}

/** `use` gets no targets if this node has all keys. */
function withPlan<Command extends QueryPart['command'], Result>(
  call: SearchCall, node: SearchNode, { command, words }: { command: Command; words: readonly string[] },
  use: (plan: PlanOf<Command>, asked: Asked, targets?: readonly Target[]) => Promise<Result>,
): Promise<Result> {
  const { control } = node.indexes;
  const settings = settingsOf(control);
  const planned = (index: IndexDefinition, targets?: readonly Target[]): Promise<Result> => {
    const plan = planners[command](index, words, settings) as PlanOf<Command>;
    noteDialect(node, index.id, plan.dialect);
    return use(plan, { command, words, settings }, targets);
  };
  return needsPeers(call) ? overPrimaries(call, planned) : planned(findIndex(node, call.words[1]!));
}

async function surveyAll(node: SearchNode, targets: readonly Target[], plan: Plan, query: Asked): Promise<Statistics> {
  return mergeStatistics(await allOf(targets.map(({ primary, part }) => askSurvey(node, primary, { ...part, ...query }, patienceOf(plan)))), plan.request);
}

async function openOnAll(node: SearchNode, targets: readonly Target[], plan: Plan, query: Asked): Promise<HitSource[]> {
  const timeoutMs = patienceOf(plan);
  let statistics: Statistics | undefined;
  try {
    if (needsStatistics(plan.request)) statistics = await surveyAll(node, targets, plan, query);
  } catch (error) {
    if (!plan.time.isLenient || !isTimeout(error)) throw error;
    return [{ next: async () => pageAfter(error), close() {} }];
  }
  const sources: HitSource[] = [];
  try {
    await allOf(targets.map(async ({ primary, part }, i) => {
      sources[i] = pagesOf(node, primary, await askOpen(node, primary, { ...part, ...query, statistics }, timeoutMs), timeoutMs);
    }));
  } catch (error) {
    sources.forEach((source) => source.close());
    throw error;
  }
  return sources;
}

function pagesOf(node: SearchNode, primary: Target['primary'], { id, page }: Messages['open'][1], timeoutMs: number): HitSource {
  let first: HitPage | undefined = page;
  let isOver = page.isLast;
  return {
    async next() {
      const next = first ?? await askNext(node, primary, { id }, timeoutMs);
      [first, isOver] = [undefined, next.isLast];
      return next;
    },
    close() {
      if (!isOver) askClose({ indexes: node.indexes }, primary, { id }).catch(() => undefined);
      isOver = true;
    },
  };
}

async function servePage(node: SearchNode, served: Served, id?: number): Promise<Messages['open'][1]> {
  try {
    const page = await served.next();
    checkSlots(node, served.part);
    if (page.isLast) served.close();
    return { page, id: page.isLast ? 0 : servedBy(node.indexes).put(served, servedIdleMsMax, id) };
  } catch (error) {
    served.close();
    throw error;
  }
}

function requestOf({ request }: Plan, reader: string | undefined, { isBare, keys, profile }: Variant = {}): SearchRequest {
  const bare = isBare === true && { load: [], loadsContent: false, loadsPayload: false, explainsScores: false };
  return { ...request, ...bare, ...(keys && { keys }), ...(profile && { profile }), ...(reader !== undefined && { reader }) };
}

/** A cursor has all matches, however long a shard takes to find them. */
function timeOf({ time: { timeoutMs, countsWaits, isLenient }, cursor }: Plan): HitOptions {
  return { time: { timeoutMs: (cursor === undefined && timeoutMs) || Infinity, waitMs: (countsWaits && timeoutMs) || Infinity, isLenient } };
}

/** Returns how long another node may take, 0 for no limit. It may first wait for its index, and then work, for a cursor without a limit. */
function patienceOf({ time: { timeoutMs, countsWaits }, cursor }: Plan): number {
  return cursor === undefined && countsWaits && timeoutMs > 0 ? 2 * timeoutMs + graceMs : 0;
}
