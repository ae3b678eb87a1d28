/** The indexes of this node, as commands use them. Each worker answers for its shards (shard/visits.ts). */
import { noVersion, parseVersion, type Version } from './definitions/version.ts';
import type { HitPage, HitSource, SearchRequest, Statistics } from './query-tree.ts';
import { type Answer, fromBytes, type Questions, type ShardAnswers, type Time, toBytes } from './questions.ts';
import { definitionNamed, type Dictionary, type IndexDefinition, indexesIn, isDictionary } from './schema.ts';
import { noSuchIndex } from './search-error.ts';
import { mergeStatistics, needsStatistics } from './statistics.ts';
import { cancelledBy, noteOnMain, onMain, type SearchNode, valueOf } from './threads/link.ts';

export type { SearchNode };

export interface HitOptions {
  /** Without them this node's own count. */
  readonly statistics?: Statistics | undefined;
  readonly time?: Time;
}

export interface Use {
  count: number;
  lastMs: number;
}

/** The uses of each node's indexes, by their ids. */
const uses = new WeakMap<SearchNode['indexes'], Map<number, Use>>();
const noLimit: Time = { timeoutMs: Infinity, waitMs: Infinity, isLenient: false };
const noHits: Answer = { value: { total: 0, hits: [], isLast: true } satisfies HitPage };
let searchCount = 0;
let questionCount = 0;

const askWorkers = onMain('ask', ({ indexes }, shard: number | undefined, question: Uint8Array) =>
  indexes.ask(shard === undefined ? Array.from({ length: indexes.control.shardCount }, (_, each) => each) : [shard], question));

const noteUse = noteOnMain('use', (node, id: number) => {
  const use = useOf(node, { id });
  use.count++;
  use.lastMs = node.indexes.clock.now();
});

export function definitionsOf({ indexes }: SearchNode): readonly IndexDefinition[] {
  return indexesIn(indexes.control.definitions.all);
}

export function dictionariesOf({ indexes }: SearchNode): readonly Dictionary[] {
  return (indexes.control.definitions.all as readonly object[]).filter(isDictionary);
}

export function versionOf({ indexes }: SearchNode): Version {
  return parseVersion(indexes.control.definitions.version) ?? noVersion;
}

/** Finds an index by its name or an alias, and counts that as a use. Throws SearchError. */
export function findIndex(node: SearchNode, name: string): IndexDefinition {
  const definition = definitionNamed(definitionsOf(node), name);
  if (definition === undefined) throw noSuchIndex(name);
  noteUse(node, definition.id);
  return definition;
}

/** Only the main thread knows this. An index that is asked about for the first time counts as used now. */
export function useOf(node: SearchNode, { id }: Pick<IndexDefinition, 'id'>): Use {
  let known = uses.get(node.indexes);
  if (known?.has(id) !== true) {
    const nowMs = node.indexes.clock.now();
    known = new Map(definitionsOf(node).map((each) => [each.id, known?.get(each.id) ?? { count: 0, lastMs: nowMs }]));
    uses.set(node.indexes, known);
  }
  return known.get(id) ?? { count: 0, lastMs: Infinity };
}

/** Lets the thread serve others. */
export function giveWay(): Promise<void> {
  return new Promise((resolve) => { setImmediate(resolve); });
}

export async function survey(node: SearchNode, request: SearchRequest, { time = noLimit }: HitOptions = {}): Promise<Statistics> {
  return mergeStatistics(await askAll(node, 'survey', { request, ...time }), request);
}

/** Starts a search on all shards. Returns a source for each. */
export function openHits(node: SearchNode, request: SearchRequest, options: HitOptions = {}): HitSource[] {
  const search = numbered(node, ++searchCount);
  const answers = firstPages(node, search, request, options).then((ofWorkers) => new Map(ofWorkers.flat()));
  return Array.from({ length: node.indexes.control.shardCount }, (_, shard) =>
    new ShardHits(node, shard, search, answers.then((all) => valueFor(node, all.get(shard) ?? noHits) as HitPage)));
}

export async function askAll<Kind extends keyof Questions>(node: SearchNode, kind: Kind, question: Questions[Kind][0]): Promise<Questions[Kind][1][]> {
  return valuesFor(node, await visit(node, undefined, kind, question));
}

async function firstPages(node: SearchNode, search: number, request: SearchRequest, options: HitOptions): Promise<ShardAnswers[]> {
  const { statistics, time = noLimit } = options;
  const waitsUntilMs = node.indexes.clock.now() + time.waitMs;
  const lacksStatistics = statistics === undefined && needsStatistics(request);
  const answers = await visit(node, undefined, 'search', { search, request, statistics, lacksStatistics, ...time });
  if (!lacksStatistics || answers.length === 1) return answers;
  const merged = mergeStatistics(valuesFor(node, answers), request);
  return await visit(node, undefined, 'search', { search, request, statistics: merged, ...time, waitMs: waitsUntilMs - node.indexes.clock.now() });
}

async function ask<Kind extends keyof Questions>(node: SearchNode, shard: number, kind: Kind, question: Questions[Kind][0]): Promise<Questions[Kind][1]> {
  return valuesFor<Questions[Kind][1]>(node, await visit(node, shard, kind, question))[0];
}

/** Asks one shard, or all. Resolves with the answers of each worker. */
async function visit<Kind extends keyof Questions>(node: SearchNode, shard: number | undefined, kind: Kind, question: Questions[Kind][0]) {
  const { indexes, signal } = node;
  const id = numbered(node, ++questionCount);
  const cancel = (): void => void askWorkers({ indexes }, shard, toBytes({ kind: 'cancel', id })).catch(() => undefined);
  return (await cancelledBy(signal, askWorkers({ indexes }, shard, toBytes({ kind, id, ...question })), cancel)).map(fromBytes) as ShardAnswers[];
}

/** Returns the values in the order of the shards. */
function valuesFor<Value>(node: SearchNode, answers: readonly ShardAnswers[]): Value[] {
  return answers.flat().toSorted(([one], [other]) => one - other).map(([, answer]) => valueFor(node, answer) as Value);
}

function valueFor({ signal }: SearchNode, answer: Answer): unknown {
  if (!('value' in answer)) signal?.throwIfAborted();
  return valueOf(answer);
}

/** Each thread counts for itself. */
function numbered({ indexes }: SearchNode, count: number): number {
  return indexes.main === undefined ? count : -count;
}

class ShardHits implements HitSource {
  readonly #node: SearchNode;
  readonly #shard: number;
  readonly #search: number;
  /** The page that was last asked for, and whether `next` has handed it out. */
  #page: Promise<HitPage>;
  #isTaken = false;

  constructor(node: SearchNode, shard: number, search: number, first: Promise<HitPage>) {
    this.#node = node;
    this.#shard = shard;
    this.#search = search;
    this.#page = first;
    // The search may fail before anybody waits for it.
    first.catch(() => undefined);
  }

  next(): Promise<HitPage> {
    if (this.#isTaken) this.#page = this.#page.then((last) => (last.isLast ? { ...last, hits: [] } : ask(this.#node, this.#shard, 'page', { search: this.#search })));
    this.#isTaken = true;
    return this.#page;
  }

  close(): void {
    this.#page.then(({ isLast }) => (isLast ? undefined : ask(this.#node, this.#shard, 'close', { search: this.#search }))).catch(() => undefined);
  }
}
