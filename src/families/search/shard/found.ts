/** What is kept of a match until its values are read, and what it is sorted by. */
import type { Hit, SearchRequest } from '../query-tree.ts';
import type { IndexDefinition } from '../schema.ts';
import { lowerCase } from '../text/words.ts';
import { DocumentWord, Fact } from './document.ts';
import { fieldNumber } from './expansion.ts';
import type { Plan } from './plan.ts';
import type { Match } from './ranking.ts';
import type { ShardIndex } from './shard-index.ts';
import { Place, type Source } from './source.ts';

export interface Found {
  /** Has no values yet, unless it is a group. */
  readonly hit: Hit;
  readonly slot: number;
  readonly serial: number;
}

const noValues: Hit['values'] = [];

type Order =  SearchRequest['order'];
/** Returns the text by which the key that a source has open is sorted. */
export type SortText = (source: Source) => string | undefined;

export function foundOf({ documents }: ShardIndex, plan: Plan, { document, age, score, rank }: Match): Found {
  const { order, explainsScores } = plan.request;
  const hit: { -readonly [Name in keyof Hit]: Hit[Name] } = { key: documents.key(document), age, score, values: noValues };
  if (typeof order === 'object' && rank !== undefined) hit.sortKey = rank;
  if (plan.distances.size > 0) hit.distances = distancesOf(plan, document);
  if (explainsScores === true) hit.explanation = plan.scoring.explainDocument(plan.root, document);
  return { hit, slot: documents.word(document, DocumentWord.slot), serial: documents.fact(document, Fact.serial) };
}

/** Returns undefined unless the order is by text, which is read from the key whether or not its field is SORTABLE. */
export function sortTextOf(definition: IndexDefinition, plan: Plan, order: Order): SortText | undefined {
  if (typeof order === 'string' || plan.distances.has(order.by)) return undefined;
  const { type, path, flags } = definition.fields[fieldNumber(definition, order.by)]!;
  if (type === 'NUMERIC') return undefined;
  const place = new Place(path);
  const isLowered = flags.includes('SORTABLE') && !flags.includes('UNF');
  return (source) => {
    const text = source.text(place);
    return text === null ? undefined : isLowered ? lowerCase(text) : text;
  };
}

export function rankingByText({ index, source, nowMs }: { index: ShardIndex; source: Source; nowMs: number }, sortText: SortText): (document: number) => Match['rank'] {
  return (document) => (index.openKey(document, nowMs) ? sortText(source) : undefined);
}

/** Distances are in the plan, and numbers in the document. */
export function rankingByNumber({ documents, definition, columns }: ShardIndex, plan: Plan, order: Order): (document: number) => Match['rank'] {
  if (typeof order === 'string') return () => 0;
  const distance = plan.distances.get(order.by);
  if (distance !== undefined) return distance;
  const number = fieldNumber(definition, order.by);
  const column = columns.findIndex(({ field }) => field === number);
  return (document) => {
    const at = documents.valuesAt(document, column);
    return at === documents.valuesAt(document, column + 1) ? undefined : documents.arena.f64[at];
  };
}

function distancesOf({ distances }: Plan, document: number): Record<string, number> {
  return Object.fromEntries([...distances].flatMap(([name, distanceOf]) => {
    const distance = distanceOf(document);
    return distance === undefined ? [] : [[name, distance]];
  }));
}
