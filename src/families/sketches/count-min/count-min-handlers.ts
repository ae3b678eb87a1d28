/** The commands of count-min sketches: CMS.*. */
import { empty } from '../../../base/empty.ts';
import type { Call } from '../../../commands/call/call.ts';
import { changeMark } from '../../../keyspace/change-mark.ts';
import { holdAllValues } from '../../../keyspace/lending.ts';
import { wordBytes } from '../../../protocol/ascii.ts';
import type { Handler } from '../../family-code.ts';
import { doubleAt, failArity, indexOfWord, itemBytes, logArguments, logValue, replyInfo, replyItemError } from '../calls.ts';
import * as errors from '../errors.ts';
import { maxDepth, mayTake } from '../limits.ts';
import { SketchKeys } from '../sketch-keys.ts';
import { type Counters, counterSizes, type CountMinSketches, maxCount, mergeCounters, Sketch, usualCounterBytes } from './count-min-sketches.ts';

const keys = new SketchKeys<CountMinSketches>('CMSk-TYPE', errors.countMin);
const [weightsWord, cellSizeWord] = [wordBytes('weights'), wordBytes('cell_size')];
/** The estimate of each item, or its error. */
const estimates: (number | bigint | string)[] = [];

export const countMinHandlers: Record<string, Handler> = {
  'cms.initbydim': initByDimensions, 'cms.initbyprob': initByProbability, 'cms.incrby': incrBy, 'cms.query': query, 'cms.merge': merge, 'cms.info': info,
};

function initByDimensions(call: Call): void {
  const [width, depth] = [call.int(2), call.int(3)];
  if (call.argc !== 4 && call.argc !== 6) failArity(call);
  else if (call.findForWrite(1) !== 0) call.fail(errors.countMin.exists);
  else if (!(width >= 1)) call.fail(errors.countMin.width);
  else if (!(depth >= 1 && depth <= maxDepth)) call.fail(errors.countMin.depth);
  else create(call, 'CMS.INITBYDIM', width, depth);
}

/** Redis takes the logarithms in single precision. */
function initByProbability(call: Call): void {
  const [error, probability] = [doubleAt(call, 2), doubleAt(call, 3)];
  const depth = Math.ceil(Math.fround(Math.fround(Math.log10(Math.fround(probability))) / Math.fround(Math.log10(0.5))));
  if (call.argc !== 4 && call.argc !== 6) failArity(call);
  else if (call.findForWrite(1) !== 0) call.fail(errors.countMin.exists);
  else if (!(error > 0 && error < 1)) call.fail(errors.countMin.overestimation);
  else if (!(depth >= 1 && depth <= maxDepth)) call.fail(errors.countMin.probability);
  else create(call, 'CMS.INITBYPROB', Math.ceil(2 / error), depth);
}

function incrBy(call: Call): void {
  if (call.argc % 2 === 1) return failArity(call);
  const entry = keys.write(call);
  if (entry === 0) return;
  for (let i = 3; i < call.argc; i += 2) {
    if (Number.isNaN(call.int(i))) return call.fail(errors.countMin.increment);
  }
  const sketches = keys.kind(call);
  if (!mayTake(call, sketches.steps(entry, call.argc / 2 - 1, itemBytes(call, 2)))) return;
  changeMark.isSet = true;
  empty(estimates);
  for (let i = 2; i < call.argc; i += 2) {
    const increment = call.int(i + 1);
    if (increment < 0 || sketches.counterBytes(entry) !== usualCounterBytes) {
      estimates.push(sketches.change(entry, call.bytes, call.offset(i), call.length(i), call.int64(i + 1)!) ?? errors.countMin[increment < 0 ? 'underflow' : 'overflow']);
      continue;
    }
    const estimate = sketches.count(entry, call.bytes, call.offset(i), call.length(i), increment);
    estimates.push(estimate === maxCount ? errors.countMin.overflow : estimate);
    if (increment === Infinity) sketches.setTotal(entry, sketches.total(entry) + call.int64(i + 1)!);
    else sketches.addToTotal(entry, increment);
  }
  logArguments(call, 'CMS.INCRBY');
  call.reply.array(estimates.length);
  for (let i = 0; i < estimates.length; i++) {
    const estimate = estimates[i]!;
    if (typeof estimate === 'string') replyItemError(call, estimate);
    else if (typeof estimate === 'bigint') call.reply.integer64(estimate);
    else call.reply.integer(estimate);
  }
}

function query(call: Call): void {
  const entry = keys.read(call);
  if (entry === 0) return;
  const sketches = keys.kind(call);
  if (!mayTake(call, sketches.steps(entry, call.argc - 2, itemBytes(call, 1)))) return;
  call.reply.array(call.argc - 2);
  for (let i = 2; i < call.argc; i++) {
    if (sketches.counterBytes(entry) === usualCounterBytes) call.reply.integer(sketches.count(entry, call.bytes, call.offset(i), call.length(i), 0));
    else call.reply.integer64(sketches.change(entry, call.bytes, call.offset(i), call.length(i), 0n)!);
  }
}

/** The sources may be on other shards, so the effect is the whole result. */
function merge(call: Call): void {
  holdAllValues();
  const entry = keys.write(call);
  if (entry === 0) return;
  const error = checkKeyCount(call);
  if (error !== undefined) return call.fail(error);
  const sketches = keys.kind(call);
  const count = call.int(2);
  const [sources, weights]: [Counters[], bigint[]] = [[], []];
  const named = new Set<string>();
  let total = 0n;
  for (let i = 3; i < 3 + count; i++) {
    const weight = call.argc === 3 + count ? 1n : call.int64(i + count + 1);
    if (weight === undefined) return call.fail(errors.countMin.weight);
    const source = keys.read(call, i);
    if (source === 0) return;
    const other = keys.kind(call, i);
    if ([Sketch.width, Sketch.depth].some((field) => other.get(source, field) !== sketches.get(entry, field))) return call.fail(errors.countMin.otherShape);
    if (other.counterBytes(source) !== sketches.counterBytes(entry)) return call.fail(errors.countMin.otherCellSize);
    named.add(call.latin1(i));
    sources.push(other.counters(source));
    weights.push(weight);
    total += other.total(source) * weight;
  }
  // To read each source once is as much work as there is data, so only repetitions count.
  if (!mayTake(call, (count - named.size) * sources[0]!.length)) return;
  changeMark.isSet = true;
  if (total < 0n || total >= 2n ** 63n || !mergeCounters(sketches.counters(entry), sources, weights)) return call.fail(errors.countMin.mergeOverflow);
  sketches.setTotal(entry, total);
  logValue(call, entry);
  call.reply.ok();
}

function info(call: Call): void {
  const entry = keys.read(call);
  if (entry === 0) return;
  const sketches = keys.kind(call);
  const size = sketches.counterBytes(entry);
  replyInfo(call, {
    width: sketches.get(entry, Sketch.width), depth: sketches.get(entry, Sketch.depth), count: BigInt.asIntN(64, sketches.total(entry)),
    ...(size !== usualCounterBytes && { cell_size: size }),
  });
}

function create(call: Call, name: string, width: number, depth: number): void {
  const size = call.argc === 4 ? usualCounterBytes : call.int(5);
  if (call.argc > 4 && !call.is(4, cellSizeWord)) return call.fail(errors.countMin.unknownArgument);
  if (!counterSizes.includes(size)) return call.fail(errors.countMin.cellSize);
  if (keys.create(call, width * depth * size, (sketches, entry) => sketches.create(entry, width, depth, size)) === 0) return;
  logArguments(call, name);
  call.reply.ok();
}

/** Returns the error if CMS.MERGE has not as many keys and weights as it says. */
function checkKeyCount(call: Call): string | undefined {
  const count = call.int(2);
  if (Number.isNaN(count)) return errors.countMin.keyCount;
  if (count <= 0) return errors.countMin.noKeys;
  const weightsAt = indexOfWord(call, 3, weightsWord);
  if (weightsAt === 0) return call.argc === 3 + count ? undefined : errors.countMin.keys;
  return weightsAt === 3 + count && call.argc === 4 + 2 * count ? undefined : errors.countMin.weights;
}
