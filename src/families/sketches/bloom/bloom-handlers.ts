/** The commands of Bloom filters: BF.*. */
import { empty } from '../../../base/empty.ts';
import { formatGeneral } from '../../../base/format-general.ts';
import type { Call } from '../../../commands/call/call.ts';
import { findCollection, wrongTypeEntry } from '../../../commands/call/collection.ts';
import { CommandOptions } from '../../../commands/call/options.ts';
import { wordBytes } from '../../../protocol/ascii.ts';
import { directiveValue, type Handler } from '../../family-code.ts';
import { doubleAt, failArity, indexOfWord, replyInfo, replyItemError } from '../calls.ts';
import * as errors from '../errors.ts';
import { beginsItems, headerCursor, logAdded, logHeader, parseHeader, pieceAfter, replyChunk, storePiece, targetOfPiece } from '../filters.ts';
import { maxBytes, maxCapacity, maxExpansion, maxSteps, mayTake } from '../limits.ts';
import { Outcome } from '../outcome.ts';
import { SketchKeys } from '../sketch-keys.ts';
import { headerOf, shapeOfHeader } from './bloom-codec.ts';
import { type BloomFilters, type BloomShape, Filter, layerShape, Option } from './bloom-filters.ts';

/** What a command asks of the filter that it may create. */
interface Wanted {
  errorRate: number;
  capacity: number;
  expansion: number;
  isScaling: boolean;
  mayCreate: boolean;
}

const keys = new SketchKeys<BloomFilters>('MBbloom--', errors.filter);
const [defaultErrorRate, defaultCapacity] = [directiveValue('bf-error-rate'), directiveValue('bf-initial-size')];
const defaultExpansion = directiveValue('bf-expansion-factor');
const [expansionWord, nonScalingWord] = [wordBytes('expansion'), wordBytes('nonscaling')];
/** Higher error rates count as this one. */
const maxErrorRate = 0.25;
/** The bytes that BF.INFO adds to the bits for a filter and for each layer: those of Redis's structures. */
const [filterOverhead, layerOverhead] = [32, 64];
/** Each attempt to grow makes an object of each layer. */
const stepsToDescribeLayer = 16;
const infoFields = new Map([
  ['capacity', 'Capacity'], ['size', 'Size'], ['filters', 'Number of filters'], ['items', 'Number of items inserted'], ['expansion', 'Expansion rate'],
]);

const wanted: Wanted = { errorRate: 0, capacity: 0, expansion: 0, isScaling: true, mayCreate: true };
const outcomes: number[] = [];

const insertOptions = new CommandOptions<Wanted>()
  .on('capacity', 1, (request, call, i) => {
    request.capacity = call.int(i);
    if (!(request.capacity >= 1 && request.capacity <= maxCapacity)) call.fail(errors.filter.capacity);
  })
  .on('error', 1, (request, call, i) => {
    request.errorRate = doubleAt(call, i);
    if (!(request.errorRate > 0 && request.errorRate < 1)) call.fail(errors.bloom.rate);
  })
  .on('expansion', 1, (request, call, i) => {
    request.expansion = call.int(i);
    if (!(request.expansion >= 0 && request.expansion <= maxExpansion)) call.fail(errors.bloom.expansion);
  })
  .on('nonscaling', 0, (request) => { request.isScaling = false; })
  .on('nocreate', 0, (request) => { request.mayCreate = false; });

export const bloomHandlers: Record<string, Handler> = {
  'bf.reserve': reserve, 'bf.add': add, 'bf.madd': madd, 'bf.insert': insert, 'bf.exists': exists, 'bf.mexists': mexists, 'bf.card': card,
  'bf.info': info, 'bf.debug': debug, 'bf.scandump': scanDump, 'bf.loadchunk': loadChunk,
};

function reserve(call: Call): void {
  if (call.argc > 7) return failArity(call);
  const error = readReservation(call, defaults(call));
  if (error !== undefined) return call.fail(error);
  if (keys.isAbsent(call, errors.filter.exists)) createAndReply(call, newShape(wanted));
}

function add(call: Call): void {
  if (!addItems(call, 2)) return;
  const outcome = outcomes[0]!;
  if (outcome > Outcome.added) call.fail(errorOf(outcome));
  else call.reply.boolean(outcome === Outcome.added);
}

function madd(call: Call): void {
  if (addItems(call, 2)) replyOutcomes(call);
}

function insert(call: Call): void {
  const end = insertOptions.readLeading(call, 2, defaults(call));
  if (beginsItems(call, end) && addItems(call, end + 1, wanted)) replyOutcomes(call);
}

function exists(call: Call): void {
  replyExists(call, keys.ofType(call, call.findForRead(1)), 2);
}

function mexists(call: Call): void {
  const entry = keys.ofType(call, call.findForRead(1));
  if (entry !== 0 && !mayTake(call, (call.argc - 2) * keys.kind(call).lookUpSteps(entry))) return;
  call.reply.array(call.argc - 2);
  for (let i = 2; i < call.argc; i++) replyExists(call, entry, i);
}

function card(call: Call): void {
  const entry = findCollection(call, 1, keys.type);
  if (entry !== wrongTypeEntry) call.reply.integer(entry === 0 ? 0 : keys.kind(call).get(entry, Filter.items));
}

function info(call: Call): void {
  if (call.argc > 3) return failArity(call);
  const entry = keys.read(call);
  if (entry === 0) return;
  const filters = keys.kind(call);
  const { items, expansion, layers } = filters.shape(entry);
  const fields: Record<string, number | undefined> = {
    Capacity: layers.reduce((sum, layer) => sum + layer.capacity, 0), Size: filterOverhead + layers.length * layerOverhead + filters.dataBytes(entry),
    'Number of filters': layers.length, 'Number of items inserted': items, 'Expansion rate': filters.isScaling(entry) ? expansion : undefined,
  };
  if (call.argc === 2) return replyInfo(call, fields);
  const name = infoFields.get(call.latin1(2).toLowerCase());
  if (name === undefined) return call.fail(errors.bloom.infoField);
  if (call.reply.resp === 3) return replyInfo(call, { [name]: fields[name] });
  call.reply.array(1);
  if (fields[name] === undefined) call.reply.nil();
  else call.reply.integer64(BigInt(fields[name]));
}

function debug(call: Call): void {
  const entry = keys.read(call);
  if (entry === 0) return;
  const { items, options, layers } = keys.kind(call).shape(entry);
  call.reply.array(1 + layers.length);
  call.reply.bulkLatin1(`size:${items}`);
  for (const layer of layers) {
    call.reply.bulkLatin1(`bytes:${layer.bytes} bits:${layer.bits || 2 ** layer.log2Bits} hashes:${layer.hashes} `
      + `hashwidth:${options & Option.hash64 ? 64 : 32} capacity:${layer.capacity} size:${layer.items} ratio:${formatGeneral(layer.errorRate, 6)}`);
  }
}

function scanDump(call: Call): void {
  const entry = keys.read(call);
  if (entry === 0) return;
  const cursor = call.int(2);
  if (Number.isNaN(cursor)) return call.fail(errors.bloom.dumpCursor);
  if (cursor === 0) return replyChunk(call, headerCursor, headerOf(keys.kind(call).shape(entry)));
  const piece = pieceAfter(keys.kind(call), entry, cursor);
  replyChunk(call, piece === undefined ? 0 : cursor + piece.length, piece ?? new Uint8Array(0));
}

function loadChunk(call: Call): void {
  const cursor = call.int(2);
  if (Number.isNaN(cursor)) return call.fail(errors.bloom.loadCursor);
  if (cursor === headerCursor && call.findForWrite(1) === 0) {
    const shape = parseHeader(call, shapeOfHeader, errors.bloom.badData);
    if (shape !== undefined) createAndReply(call, shape);
    return;
  }
  const entry = keys.write(call);
  if (entry === 0) return;
  if (cursor <= 0 || cursor < call.length(3)) return call.fail(errors.bloom.badData);
  const target = targetOfPiece(call, keys.kind(call), entry);
  if (target === undefined) call.fail(errors.bloom.noLayer);
  else if (target.length < call.length(3)) call.fail(errors.bloom.chunkTooLong);
  else storePiece(call, 'BF.LOADCHUNK', target);
}

function defaults(call: Call): Wanted {
  wanted.errorRate = defaultErrorRate(call);
  wanted.capacity = defaultCapacity(call);
  wanted.expansion = defaultExpansion(call);
  wanted.isScaling = wanted.mayCreate = true;
  return wanted;
}

/** Reads the arguments of BF.RESERVE, and returns the error about them if there is one. */
function readReservation(call: Call, request: Wanted): string | undefined {
  request.errorRate = doubleAt(call, 2);
  if (Number.isNaN(request.errorRate)) return errors.bloom.reservedRate;
  if (request.errorRate <= 0 || request.errorRate >= 1) return errors.bloom.rateRange;
  request.capacity = call.int(3);
  if (Number.isNaN(request.capacity)) return errors.bloom.reservedCapacity;
  if (request.capacity < 1 || request.capacity > maxCapacity) return errors.bloom.capacityRange;
  request.isScaling = indexOfWord(call, 4, nonScalingWord) === 0;
  const at = indexOfWord(call, 4, expansionWord);
  if (at === 0) return undefined;
  if (at === call.argc - 1) return errors.bloom.noExpansion;
  request.expansion = call.int(at + 1);
  if (Number.isNaN(request.expansion)) return errors.bloom.reservedExpansion;
  if (request.expansion !== 0 && !request.isScaling) return errors.bloom.cannotExpand;
  return request.expansion < 0 || request.expansion > maxExpansion ? errors.bloom.expansionRange : undefined;
}

/** The error rates of all layers of a scaling filter add up to the one that is asked for, so the first has half of it. */
function newShape({ errorRate, capacity, expansion, isScaling }: Wanted): BloomShape {
  const scales = isScaling && expansion > 0;
  const options = Option.notRounded | Option.hash64 | (scales ? 0 : Option.nonScaling);
  return { items: 0, options, expansion, layers: [layerShape(capacity, Math.min(errorRate, maxErrorRate) / (scales ? 2 : 1), options)] };
}

/** Returns the entry of a new filter, or 0 after an error reply. */
function create(call: Call, shape: BloomShape): number {
  return keys.create(call, shape.layers.reduce((sum, layer) => sum + layer.bytes, 0), (filters, entry) => filters.create(entry, shape));
}

function createAndReply(call: Call, shape: BloomShape): void {
  if (create(call, shape) === 0) return;
  logHeader(call, 'BF.LOADCHUNK', headerOf(shape));
  call.reply.ok();
}

/**
 * Adds the items from argument `first` on to the filter, which may be new, and logs them. They end at the first that finds the
 * filter full, or no steps left. Fills `outcomes`, or returns false after an error reply.
 */
function addItems(call: Call, first: number, request?: Wanted): boolean {
  const found = keys.findForWrite(call);
  if (found === 0 && request?.mayCreate === false) call.fail(errors.filter.notFound);
  if (call.failed) return false;
  const entry = found === 0 ? create(call, newShape(request ?? defaults(call))) : found;
  if (entry === 0) return false;
  const filters = keys.kind(call);
  if (found === 0) {
    call.effects.beginTransaction();
    logHeader(call, 'BF.LOADCHUNK', headerOf(filters.shape(entry)));
  }
  empty(outcomes);
  for (let i = first, steps = 0; i < call.argc; i++) {
    const outcome = steps > 0 && steps > maxSteps(call) ? Outcome.tooCostly : addItem(call, filters, entry, i);
    outcomes.push(outcome);
    if (outcome === Outcome.full || outcome === Outcome.tooCostly || i + 1 === call.argc) break;
    steps += filters.lookUpSteps(entry) + (outcome === Outcome.cannotGrow ? filters.rowCount(entry) * stepsToDescribeLayer : 0);
  }
  logAdded(call, 'BF.INSERT', first, outcomes);
  if (found === 0) call.effects.endTransaction();
  return true;
}

function addItem(call: Call, filters: BloomFilters, entry: number, i: number): number {
  const outcome = filters.add(entry, call.bytes, call.offset(i), call.length(i));
  if (outcome !== Outcome.full || !filters.isScaling(entry)) return outcome;
  return filters.grow(entry, maxBytes(call)) ? filters.add(entry, call.bytes, call.offset(i), call.length(i)) : Outcome.cannotGrow;
}

function errorOf(outcome: number): string {
  return outcome === Outcome.full ? errors.bloom.full : outcome === Outcome.tooCostly ? errors.tooCostly : errors.bloom.cannotGrow;
}

function replyOutcomes(call: Call): void {
  call.reply.array(outcomes.length);
  for (let i = 0; i < outcomes.length; i++) {
    if (outcomes[i]! > Outcome.added) replyItemError(call, errorOf(outcomes[i]!));
    else call.reply.boolean(outcomes[i] === Outcome.added);
  }
}

function replyExists(call: Call, entry: number, i: number): void {
  call.reply.boolean(entry !== 0 && keys.kind(call).has(entry, call.bytes, call.offset(i), call.length(i)));
}
