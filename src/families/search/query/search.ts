/** FT.SEARCH, FT.EXPLAIN and FT.EXPLAINCLI. */
import { formatGeneral17 } from '../../../base/format-general.ts';
import type { DoorCall } from '../../../commands/call/door-call.ts';
import type { ReplyWriter } from '../../../protocol/reply-writer.ts';
import { resolveIndex } from '../cluster/definitions.ts';
import { findHits } from '../cluster/hits.ts';
import type { SearchNode } from '../node.ts';
import type { Hit } from '../query-tree.ts';
import { argumentsOf } from './arguments.ts';
import { explain } from './explain.ts';
import { hitBytes } from './merge.ts';
import { printNumber } from './numbers.ts';
import { addContent, endResult, label, writeResults } from './results-reply.ts';
import { planSearch, type SearchPlan } from './search-plan.ts';

export async function search(call: DoorCall, node: SearchNode): Promise<void> {
  const { plan, source, work } = await findHits(call, node, 'search', planSearch);
  const results: Hit[] = [];
  let total = 0;
  try {
    for (let skipped = 0, isLast = false; !isLast;) {
      const page = await source.next();
      for (const hit of page.hits) {
        if (skipped++ < plan.offset || results.length === plan.count) continue;
        work.hold(hitBytes(hit));
        results.push(hit);
      }
      ({ total, isLast } = page);
    }
    const elementsEach = 1 + [plan.hasScores, plan.hasPayloads, plan.hasSortKeys, plan.hasFields].filter(Boolean).length;
    await writeResults(call.reply, { total, results, elementsEach, write: (hit) => writeHit(call.reply, hit, plan, elementsEach) }, work);
  } finally {
    source.close();
    work.end();
  }
}

export async function explainAsText(call: DoorCall): Promise<void> {
  call.reply.bulkLatin1(await explanationOf(call));
}

export async function explainAsLines(call: DoorCall): Promise<void> {
  const lines = (await explanationOf(call)).split('\n');
  call.reply.array(lines.length);
  for (const line of lines) call.reply.simple(line);
}

async function explanationOf(call: DoorCall): Promise<string> {
  const [name, ...words] = argumentsOf(call, 1);
  const { compiled } = planSearch(await resolveIndex(call, name!), words);
  return explain(compiled, compiled.scope);
}

function writeHit(reply: ReplyWriter, hit: Hit, plan: SearchPlan, elementCount: number): void {
  if (reply.resp === 3) reply.map(elementCount + 1);
  writeMember(reply, 'id', hit.key);
  if (plan.hasScores) {
    label(reply, 'score');
    reply.double(hit.score);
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
