/** The commands of Cuckoo filters: CF.*. */
import { empty } from '../../../base/empty.ts';
import type { Call } from '../../../commands/call/call.ts';
import { wrongTypeEntry } from '../../../commands/call/collection.ts';
import { CommandOptions } from '../../../commands/call/options.ts';
import { wordBytes } from '../../../protocol/ascii.ts';
import { directiveValue, type Handler } from '../../family-code.ts';
import { failArity, indexOfWord, logArguments, replyInfo, replyItemError } from '../calls.ts';
import * as errors from '../errors.ts';
import { beginsItems, headerCursor, logAdded, logHeader, parseHeader, pieceAfter, replyChunk, storePiece, targetOfPiece } from '../filters.ts';
import { isRepeated, maxBytes, maxCapacity, maxExpansion, maxSteps, mayTake } from '../limits.ts';
import { Outcome } from '../outcome.ts';
import { SketchKeys } from '../sketch-keys.ts';
import { headerOf, shapeOfHeader } from './cuckoo-codec.ts';
import { type CuckooFilters, type CuckooShape, Filter, layerBuckets, maxBucketSize, maxIterationsLimit, nextPowerOfTwo } from './cuckoo-filters.ts';

/** What a command asks of an insertion, and of the filter that it may create. */
interface Wanted {
  capacity: number;
  mayCreate: boolean;
  /** Whether an item that seems to be there is left out. */
  isUnique: boolean;
}

const keys = new SketchKeys<CuckooFilters>('MBbloomCF', errors.filter);
const [defaultCapacity, defaultBucketSize] = [directiveValue('cf-initial-size'), directiveValue('cf-bucket-size')];
const [defaultIterations, defaultExpansion] = [directiveValue('cf-max-iterations'), directiveValue('cf-expansion-factor')];
const maxExpansions = directiveValue('cf-max-expansions');
/** The bytes that CF.INFO adds to the slots for a filter and for each layer: those of Redis's structures. */
const [filterOverhead, layerOverhead] = [40, 16];

const wanted: Wanted = { capacity: 0, mayCreate: true, isUnique: false };
const outcomes: number[] = [];

const insertOptions = new CommandOptions<Wanted>()
  .on('capacity', 1, (request, call, i) => {
    request.capacity = call.int(i);
    if (Number.isNaN(request.capacity)) call.fail(errors.filter.capacity);
    else if (request.capacity < 2 * defaultBucketSize(call) || request.capacity > maxCapacity) call.fail(errors.cuckoo.insertedCapacity);
  })
  .on('nocreate', 0, (request) => { request.mayCreate = false; });

export const cuckooHandlers: Record<string, Handler> = {
  'cf.reserve': reserve, 'cf.add': (call) => add(call, false), 'cf.addnx': (call) => add(call, true), 'cf.insert': (call) => insert(call, false),
  'cf.insertnx': (call) => insert(call, true), 'cf.exists': exists, 'cf.mexists': mexists, 'cf.count': count, 'cf.del': remove, 'cf.compact': compact,
  'cf.info': info, 'cf.debug': debug, 'cf.scandump': scanDump, 'cf.loadchunk': loadChunk,
};

function reserve(call: Call): void {
  if (call.argc % 2 === 0) return failArity(call);
  const capacity = call.int(2);
  if (Number.isNaN(capacity)) return call.fail(errors.filter.capacity);
  const iterations = readOption(call, 'MAXITERATIONS', 1, maxIterationsLimit) ?? defaultIterations(call);
  const bucketSize = readOption(call, 'BUCKETSIZE', 1, maxBucketSize) ?? defaultBucketSize(call);
  const expansion = readOption(call, 'EXPANSION', 0, maxExpansion) ?? defaultExpansion(call);
  if (call.failed) return;
  if (capacity < 2 * bucketSize || capacity > maxCapacity) return call.fail(errors.cuckoo.reservedCapacity);
  if (keys.isAbsent(call, errors.filter.exists)) createAndReply(call, newShape(capacity, bucketSize, iterations, expansion));
}

function add(call: Call, isUnique: boolean): void {
  if (!addItems(call, 2, defaults(call, isUnique))) return;
  const outcome = outcomes[0]!;
  if (outcome > Outcome.added) call.fail(outcome === Outcome.full ? errors.cuckoo.full : errors.cuckoo.cannotGrow);
  else call.reply.boolean(outcome === Outcome.added);
}

/** An item for which the filter is full gives -1, which in RESP3 only CF.INSERTNX tells from 0. */
function insert(call: Call, isUnique: boolean): void {
  const end = insertOptions.readLeading(call, 2, defaults(call, isUnique));
  if (!beginsItems(call, end) || !addItems(call, end + 1, wanted)) return;
  const { reply } = call;
  reply.array(outcomes.length);
  for (let i = 0; i < outcomes.length; i++) {
    const outcome = outcomes[i]!;
    if (outcome === Outcome.cannotGrow) replyItemError(call, errors.cuckoo.cannotGrow);
    else if (outcome === Outcome.tooCostly) replyItemError(call, errors.tooCostly);
    else if (reply.resp === 3 && !isUnique) reply.boolean(outcome === Outcome.added);
    else reply.integer(outcome === Outcome.full ? -1 : outcome);
  }
}

function exists(call: Call): void {
  const entry = keys.ofType(call, call.findForRead(1));
  call.reply.boolean(entry !== 0 && select(call, entry, 2).has(entry));
}

function mexists(call: Call): void {
  const entry = keys.ofType(call, call.findForRead(1));
  if (entry !== 0 && !mayTake(call, (call.argc - 2) * keys.kind(call).lookUpSteps(entry))) return;
  call.reply.array(call.argc - 2);
  for (let i = 2; i < call.argc; i++) call.reply.boolean(entry !== 0 && select(call, entry, i).has(entry));
}

function count(call: Call): void {
  const entry = keys.ofType(call, call.findForRead(1));
  call.reply.integer(entry === 0 ? 0 : select(call, entry, 2).count(entry));
}

function remove(call: Call): void {
  const entry = keys.ofType(call, call.findForWrite(1));
  if (entry === 0) return call.fail(errors.cuckoo.notFoundToDelete);
  const isRemoved = select(call, entry, 2).remove(entry);
  if (isRemoved) logArguments(call, 'CF.DEL');
  call.reply.boolean(isRemoved);
}

function compact(call: Call): void {
  const entry = keys.ofType(call, call.findForWrite(1));
  if (entry === 0) return call.fail(errors.cuckoo.notFoundToCompact);
  keys.kind(call).compact(entry, true);
  logArguments(call, 'CF.COMPACT');
  call.reply.ok();
}

function info(call: Call): void {
  const entry = keys.read(call);
  if (entry === 0) return;
  const { items, deletions, layers, buckets, bucketSize, maxIterations, expansion } = keys.kind(call).shape(entry);
  replyInfo(call, {
    Size: filterOverhead + layers * layerOverhead + keys.kind(call).dataBytes(entry), 'Number of buckets': buckets, 'Number of filters': layers,
    'Number of items inserted': items, 'Number of items deleted': deletions, 'Bucket size': bucketSize, 'Expansion rate': expansion,
    'Max iterations': maxIterations,
  });
}

function debug(call: Call): void {
  const entry = keys.read(call);
  if (entry === 0) return;
  const { items, deletions, layers, buckets, bucketSize, maxIterations, expansion } = keys.kind(call).shape(entry);
  call.reply.bulkLatin1(
    `bktsize:${bucketSize} buckets:${buckets} items:${items} deletes:${deletions} filters:${layers} max_iterations:${maxIterations} expansion:${expansion}`,
  );
}

function scanDump(call: Call): void {
  const cursor = call.int(2);
  if (!(cursor >= 0)) return call.fail(errors.cuckoo.position);
  const entry = keys.read(call);
  if (entry === 0) return;
  const filters = keys.kind(call);
  if (filters.get(entry, Filter.items) === 0) return replyChunk(call, 0, undefined);
  if (cursor === 0) return replyChunk(call, headerCursor, headerOf(filters.shape(entry)));
  const piece = pieceAfter(filters, entry, cursor);
  replyChunk(call, piece === undefined ? 0 : cursor + piece.length, piece);
}

function loadChunk(call: Call): void {
  const cursor = call.int(2);
  if (!(cursor > 0)) return call.fail(errors.cuckoo.position);
  if (cursor === headerCursor) {
    const shape = keys.isAbsent(call, errors.filter.exists) ? parseHeader(call, shapeOfHeader, errors.cuckoo.header) : undefined;
    if (shape !== undefined) createAndReply(call, shape);
    return;
  }
  const entry = keys.write(call);
  if (entry === 0) return;
  const target = targetOfPiece(call, keys.kind(call), entry);
  if (target === undefined || call.length(3) === 0 || target.length < call.length(3)) call.fail(errors.cuckoo.chunk);
  else storePiece(call, 'CF.LOADCHUNK', target);
}

function defaults(call: Call, isUnique: boolean): Wanted {
  wanted.capacity = defaultCapacity(call);
  wanted.mayCreate = true;
  wanted.isUnique = isUnique;
  return wanted;
}

/** Returns the value of an option of CF.RESERVE, or undefined without one. A bad value fails the call, unless that has failed before. */
function readOption(call: Call, name: string, min: number, max: number): number | undefined {
  const at = indexOfWord(call, 3, wordBytes(name.toLowerCase()));
  if (at === 0 || call.failed) return undefined;
  const value = at + 1 < call.argc ? call.int(at + 1) : Number.NaN;
  if (Number.isNaN(value)) call.fail(errors.cuckoo.notInteger(name));
  else if (value < min || value > max) call.fail(errors.cuckoo.range(name, min, max));
  return value;
}

function newShape(capacity: number, bucketSize: number, maxIterations: number, expansion: number): CuckooShape {
  const buckets = nextPowerOfTwo(Math.max(1, Math.floor(capacity / bucketSize)));
  return { items: 0, deletions: 0, layers: 1, buckets, bucketSize, maxIterations, expansion: nextPowerOfTwo(expansion) };
}

/** Returns the entry of a new filter, or 0 after an error reply. */
function create(call: Call, shape: CuckooShape): number {
  const layers = layerBuckets(shape);
  return keys.create(call, layers.reduce((sum, buckets) => sum + buckets * shape.bucketSize, 0), (filters, entry) => {
    filters.create(entry, shape);
    for (const buckets of layers) filters.addLayer(entry, buckets);
  });
}

function createAndReply(call: Call, shape: CuckooShape): void {
  if (create(call, shape) === 0) return;
  logHeader(call, 'CF.LOADCHUNK', headerOf(shape));
  call.reply.ok();
}

/**
 * Adds the items from argument `first` on to the filter, which may be new, and logs them. They end at the first that finds no steps left. Fills
 * `outcomes`, or returns false after an error reply.
 */
function addItems(call: Call, first: number, request: Wanted): boolean {
  const found = keys.findForWrite(call);
  if (found === wrongTypeEntry) return false;
  const filters = keys.kind(call);
  if (found === 0 && !request.mayCreate) call.fail(errors.filter.notFound);
  else if ((found === 0 ? 1 : filters.rowCount(found)) >= maxExpansions(call) && !isRepeated(call)) call.fail(errors.cuckoo.maxExpansions);
  if (call.failed) return false;
  const entry = found === 0 ? create(call, newShape(request.capacity, defaultBucketSize(call), defaultIterations(call), defaultExpansion(call))) : found;
  if (entry === 0) return false;
  if (found === 0) {
    call.effects.beginTransaction();
    logHeader(call, 'CF.LOADCHUNK', headerOf(filters.shape(entry)));
  }
  empty(outcomes);
  filters.movingSteps = 0;
  for (let i = first, steps = 0; i < call.argc && outcomes.at(-1) !== Outcome.tooCostly; i++) {
    outcomes.push(i > first && steps + filters.movingSteps > maxSteps(call) ? Outcome.tooCostly : addItem(call, entry, i, request.isUnique));
    steps += filters.lookUpSteps(entry);
  }
  logAdded(call, 'CF.INSERT', first, outcomes);
  if (found === 0) call.effects.endTransaction();
  return true;
}

function addItem(call: Call, entry: number, i: number, isUnique: boolean): number {
  const filters = select(call, entry, i);
  if (isUnique && filters.has(entry)) return Outcome.present;
  if (filters.add(entry)) return Outcome.added;
  if (filters.get(entry, Filter.expansion) === 0) return Outcome.full;
  return filters.grow(entry, maxBytes(call)) && filters.add(entry) ? Outcome.added : Outcome.cannotGrow;
}

/** Returns the kind, with argument `i` as its current item. */
function select(call: Call, entry: number, i: number): CuckooFilters {
  const filters = keys.kind(call);
  filters.select(entry, call.bytes, call.offset(i), call.length(i));
  return filters;
}
