/** FT.SEARCH, FT.EXPLAIN and FT.EXPLAINCLI. */
import { formatGeneral17 } from '../../../base/format-general.ts';
import type { ReplyWriter } from '../../../protocol/reply-writer.ts';
import { resolveIndex } from '../cluster/definitions.ts';
import { findHits, type Found } from '../cluster/hits.ts';
import type { Variant } from '../cluster/messages.ts';
import type { SearchNode } from '../node.ts';
import type { Explanation, Hit } from '../query-tree.ts';
import type { SearchCall } from '../search-call.ts';
import { timeoutReached } from '../search-error.ts';
import { settingsOf } from '../settings.ts';
import { explain } from './explain.ts';
import { hitBytes } from './merge.ts';
import { printNumber } from './numbers.ts';
import { addContent, type Answer, endResult, label, writeResults } from './results-reply.ts';
import { planSearch, type SearchPlan } from './search-plan.ts';

/** From this offset on a page is found in two rounds, so that the values of the hits before it are not read. */
const farOffset = 256;
const farCountMax = 1000;

/** `words` are the query and its options. */
export async function search(call: SearchCall, node: SearchNode, words: readonly string[], variant?: Variant): Promise<Answer> {
  const isFar = ({ offset, count, hasFields, request }: SearchPlan): boolean =>
    variant === undefined && offset >= farOffset && count > 0 && count <= farCountMax && hasFields && request.nearest === undefined;
  const found = await findHits(call, node, 'search', words, (plan) => (isFar(plan) ? { isBare: true } : variant));
  const { plan, work } = found;
  try {
    const page = await take(found, (_, place) => place >= plan.offset);
    const keys = new Set(page.results.map(({ key }) => key));
    if (isFar(plan) && keys.size > 0) {
      const again = await findHits(call, node, 'search', words, () => ({ keys: [...keys] }));
      page.results = (await take(again, () => true).finally(() => again.work.end())).results;
      for (const warning of again.work.warnings) work.warnings.add(warning);
    }
    const elementsEach = 1 + [plan.hasScores, plan.hasPayloads, plan.hasSortKeys, plan.hasFields].filter(Boolean).length;
    const results = { ...page, elementsEach, write: (hit: Hit) => writeHit(call.reply, hit, plan, elementsEach) };
    return { work, write: () => writeResults(call.reply, results, work).finally(() => work.end()) };
  } catch (error) {
    work.end();
    throw error;
  }
}

/** Returns the first hits that are wanted, and closes the source. */
export async function take({ plan, source, work }: Found<SearchPlan>, isWanted: (hit: Hit, place: number) => boolean): Promise<{ total: number; results: Hit[] }> {
  const results: Hit[] = [];
  try {
    for (let place = 0; ;) {
      const { total, hits, isLast } = await source.next();
      for (const hit of hits) {
        if (!isWanted(hit, place++) || results.length === plan.count) continue;
        work.hold(hitBytes(hit));
        results.push(hit);
      }
      if (!isLast && work.isOver) work.warnings.add(timeoutReached);
      if (isLast || work.isOver) return { total, results };
    }
  } finally {
    source.close();
  }
}

export async function explainAsText(call: SearchCall): Promise<void> {
  call.reply.bulkLatin1(await explanationOf(call));
}

export async function explainAsLines(call: SearchCall): Promise<void> {
  const lines = (await explanationOf(call)).split('\n');
  call.reply.array(lines.length);
  for (const line of lines) call.reply.simple(line);
}

async function explanationOf(call: SearchCall): Promise<string> {
  const [name, ...words] = call.words.slice(1);
  const { compiled } = planSearch(await resolveIndex(call, name!), words, settingsOf(call.server.indexes.control));
  return explain(compiled, compiled.scope);
}

function writeHit(reply: ReplyWriter, hit: Hit, plan: SearchPlan, elementCount: number): void {
  if (reply.resp === 3) reply.map(elementCount + 1);
  writeMember(reply, 'id', hit.key);
  if (plan.hasScores) {
    label(reply, 'score');
    if (hit.explanation !== undefined) reply.array(2);
    reply.double(hit.score);
    if (hit.explanation !== undefined) writeExplanation(reply, hit.explanation);
  }
  if (plan.hasPayloads) writeMember(reply, 'payload', hit.payload);
  if (plan.hasSortKeys) writeMember(reply, 'sortkey', sortKeyOf(hit));
  if (plan.hasFields) {
    const fields = fieldsOf(hit, plan);
    label(reply, 'extra_attributes');
    reply.map(fields.size);
    for (const [name, value] of fields) {
      reply.bulkLatin1(name);
      reply.bulkLatin1(value);
    }
  }
  endResult(reply);
}

function writeExplanation(reply: ReplyWriter, explanation: Explanation): void {
  if (typeof explanation === 'string') return reply.simple(explanation);
  reply.array(2);
  reply.simple(explanation[0]);
  reply.array(explanation[1].length);
  return explanation[1].forEach((part) => writeExplanation(reply, part));
}

function writeMember(reply: ReplyWriter, name: string, value: string | undefined): void {
  label(reply, name);
  if (value === undefined) reply.nil();
  else reply.bulkLatin1(value);
}

function sortKeyOf({ sortKey }: Hit): string | undefined {
  if (typeof sortKey === 'number') return `#${Number.isFinite(sortKey) ? formatGeneral17(sortKey) : printNumber(sortKey)}`;
  return sortKey === undefined ? undefined : `$${sortKey}`;
}

function fieldsOf({ distances, values, content }: Hit, { columns }: SearchPlan): Map<string, string> {
  const fields = new Map<string, string>();
  for (const column of columns) {
    const value = 'position' in column ? values[column.position] : distances?.[column.distance];
    if (typeof value === 'string') fields.set(column.name, value);
    else if (typeof value === 'number') fields.set(column.name, printNumber(value));
  }
  addContent(fields, content);
  return fields;
}
