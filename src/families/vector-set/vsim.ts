/** VSIM: the elements whose vectors are most like another. */
import { parseDouble } from '../../base/parse-double.ts';
import { type SearchTerms, SetSearch } from './store/set-search.ts';
import type { VectorSets } from './store/vector-sets.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import * as vectorErrors from './errors.ts';
import type { NodeFilter } from './graph/vector-graph.ts';
import type { Call } from '../../commands/call/call.ts';
import { findCollection, wrongTypeEntry } from '../../commands/call/collection.ts';
import { CommandOptions } from '../../commands/call/options.ts';
import { FilterError } from './filter-scanner.ts';
import { Filter } from './filter.ts';
import { argumentRange, readVector, replyAttribute, replyName } from './vector-argument.ts';
import { vectorSetType, vectorSetsOf } from './type.ts';

const elementWord = wordBytes('ele');
const usualCount = 10;
const usualEffort = 100;
const mostEffort = 1_000_000;
/** Without FILTER-EF a search looks around this many elements for each that is wanted. */
const filterEffortPerElement = 100;
const farthest = 2;

/** What the words behind the vector ask for. */
class Terms implements SearchTerms {
  count = usualCount;
  effort = usualEffort;
  filterEffort = 0;
  /** The greatest distance, as half of one minus the cosine. */
  epsilon = farthest;
  withScores = false;
  withAttributes = false;
  isExact = false;
  expression: Filter | undefined;
  filter: NodeFilter | undefined;
}

const options = new CommandOptions<Terms>({ unknown: () => vectorErrors.unknownVsimOption })
  .on('withscores', 0, (terms) => { terms.withScores = true; })
  .on('withattribs', 0, (terms) => { terms.withAttributes = true; })
  .on('truth', 0, (terms) => { terms.isExact = true; })
  // Every search is executed by the thread that has the shard.
  .on('nothread', 0, () => {})
  .on('count', 1, (terms, call, i) => {
    terms.count = call.int(i);
    if (!(terms.count > 0)) call.fail(vectorErrors.invalidVectorCount);
  })
  .on('epsilon', 1, (terms, call, i) => {
    terms.epsilon = Math.fround(parseDouble(call.bytes, call.offset(i), call.length(i)));
    if (!(terms.epsilon > 0)) call.fail(vectorErrors.invalidVectorDistance);
  })
  .on('ef', 1, (terms, call, i) => {
    terms.effort = call.int(i);
    if (!(terms.effort > 0 && terms.effort <= mostEffort)) call.fail(vectorErrors.invalidVectorEffort);
  })
  .on('filter-ef', 1, (terms, call, i) => {
    terms.filterEffort = call.int(i);
    if (!(terms.filterEffort > 0)) call.fail(vectorErrors.invalidFilterEffort);
  })
  .on('filter', 1, (terms, call, i) => { terms.expression = compileFilter(call, i); });

export function vsim(call: Call): void {
  const { tasks } = call.host;
  const search = tasks.done === undefined ? begin(call) : tasks.done as SetSearch<Terms>;
  if (search !== undefined && tasks.finish(search)) reply(call, search);
}

/** Begins the search, or answers if there is none to be made. */
function begin(call: Call): SetSearch<Terms> | undefined {
  const entry = findCollection(call, 1, vectorSetType);
  if (entry === wrongTypeEntry) return undefined;
  if (entry === 0) {
    call.reply.array(0);
    return undefined;
  }
  const isElement = call.is(2, elementWord);
  const vector = isElement ? vectorOfElement(call, entry) : vectorOfArguments(call, entry);
  const terms = new Terms();
  if (vector === undefined || !options.read(call, isElement ? 4 : vector.next, terms)) return undefined;
  const vectorSets = vectorSetsOf(call.keyspaceOf(1));
  terms.effort = Math.min(Math.max(terms.effort, terms.count), vectorSets.length(entry));
  terms.filter = terms.expression && nodeFilter(vectorSets, terms.expression, terms);
  return new SetSearch(vectorSets, entry, vector.components, terms);
}

interface Query {
  readonly components: Float32Array;
  readonly next: number;
}

function vectorOfElement(call: Call, entry: number): Query | undefined {
  const vectorSets = vectorSetsOf(call.keyspaceOf(1));
  const node = vectorSets.find(entry, argumentRange(call, 3));
  if (node !== 0) return { components: vectorSets.vectorOf(entry, node), next: 4 };
  call.fail(vectorErrors.noVectorElement);
  return undefined;
}

/** Reads the vector that is asked for. It may have the components of the set's vectors, or those that they had before they were reduced. */
function vectorOfArguments(call: Call, entry: number): Query | undefined {
  const vectorSets = vectorSetsOf(call.keyspaceOf(1));
  const vector = readVector(call, 2, false);
  if (vector === undefined) {
    call.fail(vectorErrors.invalidVector);
    return undefined;
  }
  const { dimension, inputDimension } = vectorSets.shapeOf(entry);
  const given = vector.components.length;
  if (given === dimension) return vector;
  if (inputDimension !== 0 && given === inputDimension) return { components: vectorSets.reduce(entry, vector.components), next: vector.next };
  call.fail(inputDimension === 0 ? vectorErrors.otherDimension(given, dimension) : vectorErrors.otherInputDimension(given, inputDimension));
  return undefined;
}

function compileFilter(call: Call, i: number): Filter | undefined {
  // A text ends at a zero byte, as in Redis.
  const text = call.latin1(i).split('\0', 1)[0]!;
  try {
    return new Filter(text);
  } catch (error) {
    if (!(error instanceof FilterError)) throw error;
    call.fail(vectorErrors.invalidFilter(error.at < text.length ? text.slice(error.at) : text));
    return undefined;
  }
}

function nodeFilter(sets: VectorSets, filter: Filter, { count, filterEffort }: Terms): NodeFilter {
  const { arena } = sets;
  return {
    effortMax: filterEffort === 0 ? count * filterEffortPerElement : filterEffort,
    accepts(node) {
      const offset = sets.attributeOffset(node);
      return offset !== 0 && filter.accepts(arena.u8, offset, sets.attributeLength(node));
    },
  };
}

function reply(call: Call, search: SetSearch<Terms>): void {
  const vectorSets = vectorSetsOf(call.keyspaceOf(1));
  const { withScores, withAttributes, epsilon } = search.terms;
  const found = Math.min(search.end(), search.terms.count);
  const { distances, nearest } = search.graph;
  let count = 0;
  while (count < found && distances[count]! / 2 <= epsilon) count++;
  const isMap = call.reply.resp === 3 && (withScores || withAttributes);
  if (isMap) call.reply.map(count);
  else call.reply.array(count * (1 + Number(withScores) + Number(withAttributes)));
  for (let i = 0; i < count; i++) {
    replyName(call, vectorSets, nearest[i]!);
    if (isMap && withScores && withAttributes) call.reply.array(2);
    if (withScores) call.reply.double(1 - distances[i]! / 2);
    if (withAttributes) replyAttribute(call, vectorSets, nearest[i]!);
  }
}
