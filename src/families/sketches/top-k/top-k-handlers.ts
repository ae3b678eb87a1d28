/** The commands of top-k sketches: TOPK.*. */
import { empty } from '../../../base/empty.ts';
import { uint32Range } from '../../../base/uint32-range.ts';
import type { Call } from '../../../commands/call/call.ts';
import { assureRoomForArguments } from '../../../commands/call/collection.ts';
import { changeMark } from '../../../keyspace/change-mark.ts';
import { wordBytes } from '../../../protocol/ascii.ts';
import type { Handler } from '../../family-code.ts';
import { doubleAt, failArity, itemBytes, logArguments, replyItemError } from '../calls.ts';
import * as errors from '../errors.ts';
import { maxDepth, maxSteps, mayTake } from '../limits.ts';
import { SketchKeys } from '../sketch-keys.ts';
import { cellBytes, Item, type TopKShape, type TopKSketches } from './top-k-sketches.ts';

const keys = new SketchKeys<TopKSketches>('TopK-TYPE', errors.topK);
const withCountWord = wordBytes('withcount');
const maxIncrement = 100_000;
/** An item is looked for among all that are listed, and TOPK.LIST sorts them. Files and primaries may have sketches that list more. */
const maxListed = 1_000_000;
/** The size of a row of the heap. */
const rowBytes = (Item.count + 1) * 8;
const expelled: (Uint8Array | undefined)[] = [];

export const topKHandlers: Record<string, Handler> = {
  'topk.reserve': reserve, 'topk.add': (call) => add(call, 'TOPK.ADD', 1), 'topk.incrby': incrBy, 'topk.query': query, 'topk.count': count,
  'topk.list': list, 'topk.info': info,
};

function reserve(call: Call): void {
  if (call.argc !== 3 && call.argc !== 6) return failArity(call);
  if (call.findForWrite(1) !== 0) return call.fail(errors.topK.exists);
  const k = call.int(2);
  const shape = call.argc === 3 ? { k, width: 8, depth: 7, decay: 0.9 } : { k, width: call.int(3), depth: call.int(4), decay: doubleAt(call, 5) };
  const error = checkShape(shape);
  if (error !== undefined) return call.fail(error);
  if (k > maxListed && call.nowMs !== 0) return call.fail(errors.topK.tooLarge);
  if (keys.create(call, shape.width * shape.depth * cellBytes + k * rowBytes, (sketches, entry) => sketches.create(entry, shape)) === 0) return;
  logArguments(call, 'TOPK.RESERVE');
  call.reply.ok();
}

function incrBy(call: Call): void {
  if (call.argc % 2 === 1) failArity(call);
  else add(call, 'TOPK.INCRBY', 2);
}

/**
 * Counts items, each with an increment behind it if `step` is 2. A bad increment ends the command, and so does an item for which too few steps
 * are left. The items before it count.
 */
function add(call: Call, name: string, step: number): void {
  const entry = keys.write(call);
  if (entry === 0) return;
  assureRoomForArguments(call, 1);
  const sketches = keys.kind(call);
  empty(expelled);
  let end = 2;
  let stepsLeft = maxSteps(call);
  let error: string = errors.topK.increment;
  sketches.decaySteps = 0;
  for (; end < call.argc; end += step) {
    const increment = step === 1 ? 1 : call.int(end + 1);
    if (!(increment >= 0 && increment <= maxIncrement)) break;
    stepsLeft -= sketches.listSteps(entry, 1) + sketches.cellSteps(entry, 1, call.length(end));
    if (sketches.decaySteps + sketches.maxDecaySteps(entry, increment) > stepsLeft) {
      error = errors.tooCostly;
      break;
    }
    changeMark.isSet = true;
    expelled.push(sketches.add(entry, call.bytes, call.offset(end), call.length(end), increment));
  }
  if (end > 2) logArguments(call, name, end);
  call.reply.array(expelled.length + Number(end < call.argc));
  for (const item of expelled) {
    if (item === undefined) call.reply.nil();
    else call.reply.bulk(item, 0, item.length);
  }
  if (end < call.argc) replyItemError(call, error);
  empty(expelled);
}

function query(call: Call): void {
  const entry = keys.read(call);
  if (entry === 0 || !mayTake(call, keys.kind(call).listSteps(entry, call.argc - 2))) return;
  call.reply.array(call.argc - 2);
  for (let i = 2; i < call.argc; i++) call.reply.boolean(keys.kind(call).isListed(entry, call.bytes, call.offset(i), call.length(i)));
}

function count(call: Call): void {
  const entry = keys.read(call);
  if (entry === 0) return;
  const sketches = keys.kind(call);
  if (!mayTake(call, sketches.listSteps(entry, call.argc - 2) + sketches.cellSteps(entry, call.argc - 2, itemBytes(call, 1)))) return;
  call.reply.array(call.argc - 2);
  for (let i = 2; i < call.argc; i++) call.reply.integer(sketches.count(entry, call.bytes, call.offset(i), call.length(i)));
}

function list(call: Call): void {
  if (call.argc > 3) return failArity(call);
  const withCount = call.argc === 3;
  if (withCount && !call.is(2, withCountWord)) return call.fail(errors.topK.withCount);
  const entry = keys.read(call);
  if (entry === 0) return;
  const sketches = keys.kind(call);
  const countOf = (row: number): number => sketches.arena.f64[row + Item.count]!;
  const rows = sketches.heap(entry).filter((row) => countOf(row) > 0).toSorted((a, b) => countOf(b) - countOf(a));
  call.reply.array(rows.length * (withCount ? 2 : 1));
  for (const row of rows) {
    const name = sketches.block(row);
    call.reply.bulk(name, 0, name.length);
    if (withCount) call.reply.integer(countOf(row));
  }
}

function info(call: Call): void {
  const entry = keys.read(call);
  if (entry === 0) return;
  const { reply } = call;
  const { decay, ...counts } = keys.kind(call).shape(entry);
  reply.map(4);
  for (const [name, value] of Object.entries(counts)) {
    reply.simple(name);
    reply.integer(value);
  }
  reply.simple('decay');
  reply.double(decay);
}

function checkShape({ k, width, depth, decay }: TopKShape): string | undefined {
  if (!(k >= 1 && k < uint32Range)) return errors.topK.k;
  if (!(width >= 1 && width < uint32Range)) return errors.topK.width;
  if (!(depth >= 1 && depth <= maxDepth)) return errors.topK.depth;
  return decay > 0 && decay <= 1 ? undefined : errors.topK.decay;
}
