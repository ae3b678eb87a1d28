/** What FT.INFO and FT.TAGVALS tell, for this node or for all primaries. */
import { askAll, findIndex, type SearchNode } from '../node.ts';
import { Work } from '../query/work.ts';
import type { IndexFigures } from '../questions.ts';
import { fieldNamed, type IndexDefinition } from '../schema.ts';
import type { SearchCall } from '../search-call.ts';
import { SearchError } from '../search-error.ts';
import { allOf, type Answerer, asking, needsPeers } from './messages.ts';
import { doPart, overPrimaries } from './parts.ts';

export const figureAnswerers: { [Of in 'figures' | 'tags']: Answerer<Of> } = {
  figures: (node, part) => doPart(node, part, (index) => ownFigures(node, index)),
  tags: (node, part) => doPart(node, part, (index) => ownTags(node, index, part.field, part.reader)),
};

const askFigures = asking('figures', figureAnswerers.figures);
const askTags = asking('tags', figureAnswerers.tags);

/** Returns the index in the first argument with its figures. */
export async function indexFigures(call: SearchCall): Promise<[IndexDefinition, IndexFigures]> {
  const { server } = call;
  if (needsPeers(call)) {
    return overPrimaries(call, async (index, targets) => [index, addFigures(await allOf(targets.map(({ primary, part }) => askFigures(server, primary, part))))]);
  }
  const index = findIndex(server, call.words[1]!);
  return [index, await ownFigures(server, index)];
}

/** Returns each value of the field in the second argument once, in no particular order. */
export async function tagValues(call: SearchCall): Promise<string[]> {
  const { server } = call;
  const field = call.words[2]!;
  if (!needsPeers(call)) return ownTags(server, findIndex(server, call.words[1]!), field, call.reader);
  return overPrimaries(call, async (_, targets) => unionOf(server, await allOf(targets.map(({ primary, part }) => askTags(server, primary, { ...part, field })))));
}

async function ownFigures(node: SearchNode, { name }: IndexDefinition): Promise<IndexFigures> {
  return addFigures(await askAll(node, 'figures', { index: name }));
}

async function ownTags(node: SearchNode, index: IndexDefinition, name: string, reader: string | undefined): Promise<string[]> {
  const field = fieldNamed(index, name);
  if (field?.type !== 'TAG') throw new SearchError(field === undefined ? 'No such field' : 'Not a tag field');
  return unionOf(node, await askAll(node, 'tags', { index: index.name, field: name, reader }));
}

async function unionOf({ indexes }: SearchNode, parts: readonly (readonly string[])[]): Promise<string[]> {
  const work = new Work(indexes.clock);
  const values = new Set<string>();
  for (const part of parts) {
    for (const value of part) {
      values.add(value);
      if (work.isDue) await work.pause();
    }
  }
  return [...values];
}

function addFigures(parts: readonly IndexFigures[]): IndexFigures {
  const sum = (name: Exclude<keyof IndexFigures, 'failures'>): number => parts.reduce((all, part) => all + part[name], 0);
  return {
    documentCount: sum('documentCount'), addedCount: sum('addedCount'), termCount: sum('termCount'), recordCount: sum('recordCount'),
    usedBytes: sum('usedBytes'), vectorBytes: sum('vectorBytes'), unlinkedCount: sum('unlinkedCount'),
    restoredCount: sum('restoredCount'), unsavedCount: sum('unsavedCount'), shardCount: sum('shardCount'),
    indexingMs: sum('indexingMs'),
    scannedShares: sum('scannedShares'), addedAtMs: Math.max(...parts.map(({ addedAtMs }) => addedAtMs)), failures: parts.flatMap(({ failures }) => failures),
  };
}
