/** Finds the hits of a query on this node's shards, or on all primaries with the statistics of the whole cluster. */
import type { DoorCall } from '../../../commands/call/door-call.ts';
import type { Indexes } from '../../../commands/call/indexes.ts';
import { planAggregation } from '../aggregate/aggregate-plan.ts';
import { findIndex, type HitOptions, openHits, readerOf, type SearchNode, survey } from '../node.ts';
import { argumentsOf } from '../query/arguments.ts';
import { mergeHits } from '../query/merge.ts';
import { Parked, perNode } from '../query/parked.ts';
import { type Plan, planSearch } from '../query/search-plan.ts';
import { Work } from '../query/work.ts';
import type { HitPage, HitSource, SearchRequest } from '../query-tree.ts';
import type { IndexDefinition } from '../schema.ts';
import { SearchError } from '../search-error.ts';
import { mergeStatistics, needsStatistics } from '../statistics.ts';
import { allOf, type Answerer, asking, type Messages, needsPeers, type QueryPart } from './messages.ts';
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

const planners = { search: planSearch, aggregate: planAggregation };
/** A node closes what it has opened, so this only ends the searches of nodes that have failed. */
const servedIdleMsMax = 3_600_000;
/** A node gets so much longer than the query's timeout, to report the timeout itself. */
const graceMs = 1000;

const servedBy = perNode(({ clock }: Indexes) => new Parked<Served>(clock));

export const hitAnswerers: { [Of in 'survey' | 'open' | 'next' | 'close']: Answerer<Of> } = {
  survey: (node, part) => doPart(node, part, (index) => {
    const plan = planners[part.command](index, part.words);
    return survey(node, requestOf(plan, part.reader), deadlineOf(node, plan));
  }),
  open: (node, part) => doPart(node, part, async (index) => {
    const plan = planners[part.command](index, part.words);
    const request = requestOf(plan, part.reader);
    const work = new Work(node.indexes.clock, 0, node.signal);
    const source = mergeHits(openHits(node, request, { ...deadlineOf(node, plan), statistics: part.statistics }), request, work);
    const close = (): void => {
      source.close();
      work.end();
    };
    return servePage(node, { part, next: () => source.next(), close });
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

/** Starts the query of FT.SEARCH or FT.AGGREGATE. */
export async function findHits<Of extends Plan>(
  call: DoorCall, node: SearchNode, command: QueryPart['command'], planOf: (index: IndexDefinition, words: string[]) => Of,
): Promise<Found<Of>> {
  const words = argumentsOf(call, 2);
  const found = (plan: Of, sources: readonly HitSource[]): Found<Of> => {
    const work = new Work(node.indexes.clock, plan.timeoutMs, node.signal);
    return { plan, work, source: mergeHits(sources, plan.request, work) };
  };
  if (!needsPeers(call)) {
    const plan = planOf(findIndex(node, call.latin1(1)), words);
    return found(plan, openHits(node, requestOf(plan, readerOf(call)), deadlineOf(node, plan)));
  }
  return overPrimaries(call, async (index, targets) => {
    const plan = planOf(index, words);
    return found(plan, await openOnAll(node, targets, plan, { command, words }));
  });
}

async function openOnAll(node: SearchNode, targets: readonly Target[], plan: Plan, query: Pick<QueryPart, 'command' | 'words'>): Promise<HitSource[]> {
  const timeoutMs = plan.timeoutMs === 0 ? 0 : plan.timeoutMs + graceMs;
  const surveys = needsStatistics(plan.request) ? targets.map(({ primary, part }) => askSurvey(node, primary, { ...part, ...query }, timeoutMs)) : undefined;
  const statistics = surveys && mergeStatistics(await allOf(surveys));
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

function requestOf({ request }: Plan, reader: string | undefined): SearchRequest {
  return reader === undefined ? request : { ...request, reader };
}

/** The shards' part of a cursor lasts as long as the client takes to read it. */
function deadlineOf({ indexes }: SearchNode, { timeoutMs, cursor }: Plan): HitOptions {
  return timeoutMs === 0 || cursor !== undefined ? {} : { deadlineMs: indexes.clock.now() + timeoutMs };
}
