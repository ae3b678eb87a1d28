/** FT.HYBRID: both searches run side by side, and their combined hits go through the steps of an aggregation. */
import { findHits, type Found } from '../cluster/hits.ts';
import { allOf, type Variant } from '../cluster/messages.ts';
import type { SearchNode } from '../node.ts';
import { comparisonFor, hitBytes } from '../query/merge.ts';
import { printNumber } from '../query/numbers.ts';
import { type Answer, writeWarnings } from '../query/results-reply.ts';
import type { Work } from '../query/work.ts';
import type { Explanation, Hit, HitSource } from '../query-tree.ts';
import type { SearchCall } from '../search-call.ts';
import { timeoutReached } from '../search-error.ts';
import { Aggregation } from './aggregation.ts';
import { HybridName, type HybridPlan } from './hybrid-plan.ts';
import { batchRowsMax } from './row.ts';

/** A hit of one search, with its rank from 1 on. */
interface Ranked {
  readonly hit: Hit;
  readonly rank: number;
}

/** `words` begin with SEARCH. */
export async function hybrid(call: SearchCall, node: SearchNode, words: readonly string[], variant?: Variant): Promise<Answer> {
  const { reply } = call;
  const { clock } = node.indexes;
  const beganMs = clock.uptimeMs();
  const sides: Found<HybridPlan>[] = [];
  try {
    const [byText, byVector] = await allOf((['hybrid-text', 'hybrid-vector'] as const).map(async (command, i) =>
      rankingOf(sides[i] = await findHits(call, node, command, words, () => variant))));
    const [{ plan, work }, other] = sides as [Found<HybridPlan>, Found<HybridPlan>];
    const warnings = [...warningsOf(work, 'SEARCH'), ...warningsOf(other.work, 'VSIM')];
    work.warnings.clear();
    for (const warning of warnings) work.warnings.add(warning);
    work.profiles.push(...other.work.profiles);
    const aggregation = new Aggregation(plan, sourceOf(await combine(plan, byText!, byVector!, work)), work);
    const rows = await aggregation.readAll();
    const write = async (): Promise<void> => {
      work.restart(0);
      work.signal = undefined;
      reply.map(4);
      reply.simple('total_results');
      reply.integer(aggregation.passedCount);
      reply.simple('results');
      reply.array(rows.length);
      for (const row of rows) {
        aggregation.writeFields(reply, row);
        if (work.isDue) await work.pause();
      }
      reply.simple('warnings');
      writeWarnings(reply, work);
      reply.simple('execution_time');
      reply.double(clock.uptimeMs() - beganMs);
    };
    return { work, write };
  } finally {
    sides.forEach(({ work }) => work.end());
  }
}

/** A timeout names the search that it has cut. */
function warningsOf({ warnings }: Work, side: string): string[] {
  return Array.from(warnings, (warning) => (warning === timeoutReached ? `${warning} (${side})` : warning));
}

async function rankingOf({ source, work }: Found<HybridPlan>): Promise<Map<string, Ranked>> {
  const ranking = new Map<string, Ranked>();
  try {
    for (let isLast = false; !isLast;) {
      const page = await source.next();
      for (const hit of page.hits) {
        work.hold(hitBytes(hit));
        ranking.set(hit.key, { hit, rank: ranking.size + 1 });
      }
      ({ isLast } = page);
    }
  } finally {
    source.close();
  }
  return ranking;
}

/** Returns the hits of both searches by their combined scores. */
async function combine(plan: HybridPlan, byText: ReadonlyMap<string, Ranked>, byVector: ReadonlyMap<string, Ranked>, work: Work): Promise<Hit[]> {
  const hits: Hit[] = [];
  for (const ranking of [byText, byVector]) {
    for (const key of ranking.keys()) {
      if (ranking === byText || !byText.has(key)) hits.push(combined(plan, byText.get(key), byVector.get(key)));
      if (work.isDue) await work.pause();
    }
  }
  return work.sort(hits, comparisonFor('score'));
}

function combined({ combination: { method, constant, alpha, beta }, metric, request }: HybridPlan, text: Ranked | undefined, vector: Ranked | undefined): Hit {
  const distance = vector?.hit.distances![HybridName.distance];
  const similarity = distance === undefined ? undefined : metric === 'L2' ? 1 / (1 + distance) : 1 - distance / 2;
  const shareOf = (side: Ranked | undefined, weight: number, own = 0): number => (side === undefined ? 0 : method === 'RRF' ? 1 / (constant + side.rank) : weight * own);
  const [textShare, vectorShare] = [shareOf(text, alpha, text?.hit.score), shareOf(vector, beta, similarity)];
  const distances = { ...(text && { [HybridName.textScore]: text.hit.score }), ...(similarity !== undefined && { [HybridName.vectorScore]: similarity }) };
  const hit = { ...(text ?? vector)!.hit, score: textShare + vectorShare, distances };
  if (request.explainsScores !== true) return hit;
  const parts: Explanation[] = [
    text === undefined ? 'text: no match' : [`text: ${printNumber(textShare)} from rank ${text.rank} and score ${printNumber(text.hit.score)}`, [text.hit.explanation!]],
    vector === undefined ? 'vector: no match' : `vector: ${printNumber(vectorShare)} from rank ${vector.rank} and score ${printNumber(similarity!)}`,
  ];
  return { ...hit, explanation: [`Hybrid score (${method}): ${printNumber(hit.score)}`, parts] };
}

function sourceOf(hits: readonly Hit[]): HitSource {
  let at = 0;
  return { next: async () => ({ total: hits.length, hits: hits.slice(at, at += batchRowsMax), isLast: at >= hits.length }), close() {} };
}
