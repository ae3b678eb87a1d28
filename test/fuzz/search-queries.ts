/** Random queries, options and expressions: each gives a plan that survives JSON, or a SearchError. */
import assert from 'node:assert/strict';
import type { Random } from '../../src/base/random.ts';
import { planAggregation } from '../../src/families/search/aggregate/aggregate-plan.ts';
import { parseCreate } from '../../src/families/search/definitions/parse.ts';
import { compileExpression } from '../../src/families/search/expression/compile.ts';
import { functions } from '../../src/families/search/expression/functions.ts';
import { explain } from '../../src/families/search/query/explain.ts';
import { planSearch } from '../../src/families/search/query/search-plan.ts';
import { fieldNamed } from '../../src/families/search/schema.ts';
import { SearchError } from '../../src/families/search/search-error.ts';
import { nodesOf } from '../../src/families/search/statistics.ts';
import type { FuzzTarget } from './fuzz-target.ts';

export const sampleIndex = parseCreate(
  'i SCHEMA t TEXT p TEXT NOSTEM PHONETIC dm:en g TAG INDEXMISSING INDEXEMPTY n NUMERIC SORTABLE o GEO v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2'.split(' '),
);

const units = [
  'running', 'the', '3.5', 'he*', '*llo', "w'h?l*'", '%%helo%%', '"a red hat"', '""', '$w', '@t:hat', '@t|p:(a b)', '@g:{a | b c | "d" | e* | $w}', '@n:[(1 +inf]', '@n:[-inf $k]',
  '@n>=2', '@n!=$k', '@o:[1 2 3 km]', 'ismissing(@g)', '@v:[VECTOR_RANGE 1 $q]', '*', 'caf\xc3\xa9', 'a\\-b', '@no:x', '__proto__',
];
const tails = ['=>{$weight:2}', '=>{$slop:1;$inorder:true}', '=>{$phonetic:true}', '=>{$yield_distance_as:d}', '=>[KNN $k @v $q AS d]', '=>[KNN 1 @v $q EF_RUNTIME 5]'];
const options = [
  'LIMIT 0 0', 'LIMIT 2 3', 'SORTBY n DESC', 'SORTBY 2 @n ASC MAX 3', 'RETURN 3 t AS u', 'LOAD 2 @t @__key', 'LOAD *', 'GROUPBY 1 @g REDUCE SUM 1 @n', 'REDUCE QUANTILE 2 @n 0.5',
  'APPLY @n*2 AS m', 'FILTER n 1 2', 'FILTER @n>1', 'GEOFILTER o 1 2 3 m', 'INFIELDS 1 t', 'INKEYS 1 a', 'SLOP 1', 'VERBATIM', 'LANGUAGE german', 'WITHCURSOR COUNT 2', 'TIMEOUT',
];
const operands = ['@a', '@s', '@none', '0', '-1.5', '1e308', 'inf', '""', '"%s%Y-%m"', "'1,2'", 'NULL', 'split("a,b")'];
const operators = ['+', '-', '*', '/', '%', '^', '==', '!=', '<', '>=', '&&', '||'];
const noise = '(){}[]|-~*%:;"\'@$\\=>!, \0\xff';
const typeOf: Record<string, string> = { 'tag': 'TAG', 'range': 'NUMERIC', 'circle': 'GEO', 'vector-range': 'VECTOR' };

const counts = { accepted: 0, refused: 0 };

export const searchQueriesTarget: FuzzTarget = {
  name: 'search-queries',
  summary: () => `${counts.accepted} accepted, ${counts.refused} refused`,
  run(random) {
    const chosen = Array.from({ length: random.below(3) }, () => pick(random, options).split(' ')).flat();
    const words = [spoilt(random, query(random, 3)), 'PARAMS', '6', 'q', 'abcd', 'k', '2', 'w', 'hats', 'DIALECT', pick(random, ['1', '2', '2']), ...chosen];
    attempt(() => planAggregation(sampleIndex, words));
    attempt(() => {
      const { request, compiled } = planSearch(sampleIndex, words);
      assert.equal(JSON.stringify(request).includes(':null'), false, words[0]!);
      for (const node of nodesOf(request.query)) if (node.kind in typeOf && 'field' in node) assert.equal(fieldNamed(sampleIndex, node.field)?.type, typeOf[node.kind]);
      assert.match(explain(compiled, compiled.scope), /\n$/);
    });
    attempt(() => {
      const row: Record<string, number | string> = { a: 86_400, s: 'text' };
      assert.notEqual(compileExpression(spoilt(random, expression(random, 3)), (name) => () => (Object.hasOwn(row, name) ? row[name] : undefined))(null), undefined);
    });
  },
};

function query(random: Random, depth: number): string {
  if (depth === 0 || random.below(4) === 0) return pick(random, units);
  const [a, b] = [query(random, depth - 1), query(random, depth - 1)];
  return pick(random, [`${a} ${b}`, `${a} | ${b}`, `(${a})`, `-(${a})`, `~${a}`, `(${a})${pick(random, tails)}`]);
}

function expression(random: Random, depth: number): string {
  if (depth === 0 || random.below(4) === 0) return pick(random, operands);
  const parts = Array.from({ length: 1 + random.below(3) }, () => expression(random, depth - 1));
  return pick(random, [`(${parts.join(pick(random, operators))})`, `!${parts[0]}`, `${pick(random, [...functions.keys(), 'exists', 'case'])}(${parts.join(',')})`]);
}

function spoilt(random: Random, text: string): string {
  if (random.below(2) === 0) return text;
  const at = random.below(text.length + 1);
  return spoilt(random, text.slice(0, at) + pick(random, ['', ...noise]) + text.slice(at + random.below(3)));
}

function attempt(action: () => unknown): void {
  try {
    action();
    counts.accepted++;
  } catch (error) {
    if (!(error instanceof SearchError)) throw error;
    counts.refused++;
  }
}

function pick<Item>(random: Random, items: readonly Item[]): Item {
  return items[random.below(items.length)]!;
}
