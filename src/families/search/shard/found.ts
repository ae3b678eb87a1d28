/** What is kept of a match until its values are read, and what it is sorted by. */
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import type { Hit, SearchRequest } from '../query-tree.ts';
import type { IndexDefinition } from '../schema.ts';
import { lowerCase } from '../text/words.ts';
import { DocumentWord } from './document.ts';
import { fieldNumber } from './expansion.ts';
import type { Plan } from './plan.ts';
import type { Match } from './ranking.ts';
import type { ShardIndex } from './shard-index.ts';
import { Place, type Source } from './source.ts';

export interface Found extends Pick<Hit, 'key' | 'age' | 'score' | 'sortKey' | 'distances'> {
  readonly slot: number;
}

type Order = SearchRequest['order'];
/** Returns the text by which the key that a source has open is sorted. */
export type SortText = (source: Source) => string | undefined;

export function foundOf({ documents }: ShardIndex, plan: Plan, order: Order, { document, age, score, rank }: Match): Found {
  return {
    key: documents.key(document), slot: documents.word(document, DocumentWord.slot), age, score,
    ...(typeof order === 'object' && rank !== undefined && { sortKey: rank }),
    ...(plan.distances.size > 0 && { distances: distancesOf(plan, document) }),
  };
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

export function rankingByText(
  { index: { documents, definition }, keyspace, source, nowMs }: { index: ShardIndex; keyspace: Keyspace; source: Source; nowMs: number }, sortText: SortText,
): (document: number) => Match['rank'] {
  return (document) => {
    const slot = documents.word(document, DocumentWord.slot);
    const entry = keyspace.find(0, slot, documents.arena.u8, documents.keyOffset(document), documents.keyLength(document));
    return source.open(definition.keyType, slot, entry, nowMs) ? sortText(source) : undefined;
  };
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
