/**
 * SORT and SORT_RO: elements of a list, set or sorted set, in order of themselves or of other keys'
 * values, answered or stored as a list. Everything is read into memory of our own first: looking up keys
 * may remove expired ones.
 */
import { parseDouble } from '../../base/parse-double.ts';
import { assureProcessRoom } from '../../base/process-room.ts';
import { ByteStrings } from '../../structures/byte-strings.ts';
import { type Compare, DistributionSort } from '../../structures/distribution-sort.ts';
import { typeOf, ValueType } from '../../keyspace/entry.ts';
import { expandedBytes } from '../../keyspace/expanded-bytes.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../call/call.ts';
import { Extent } from '../call/extent-kinds.ts';
import { liveLength } from '../call/overdue-fields.ts';
import { oneKey } from '../table/key-specs.ts';
import { byBytes, fillKeysOfStrings, notFound, putInOrder } from './order.ts';
import { lookUp } from './sort-lookup.ts';
import {
  destinationOf, endSortRequest, patternOptionOf, readSortRequest, readsOtherKeys, type SortRequest,
} from './sort-request.ts';
import { loadAll, loadIntegers, loadRange } from './sort-source.ts';
import { stored, storeList } from './sort-store.ts';
import { weighPatterns } from './sort-weight.ts';
import { shardRow } from './family.ts';

const complexity = 'O(N+M*log(M)) where N is the number of elements, and M of those that are returned; O(N) without sorting.';
const otherKeys = { begin: { unknown: true }, find: { unknown: true }, flags: ['RO', 'access'] } as const;

export const sort = shardRow('sort', {
  arity: -2, flags: ['write', 'denyoom', 'movablekeys'],
  keys: [
    ...oneKey('RO access'), otherKeys,
    { begin: { unknown: true, locate: destinationOf }, find: { unknown: true }, flags: ['OW', 'update'] },
  ],
  patternOptionOf,
  since: '1.0.0', summary: 'Sorts the elements of a list, a set or a sorted set, and may store the result.',
  syntax: 'SORT key [BY pattern] [LIMIT offset count] [GET pattern [GET pattern ...]] [ASC | DESC] [ALPHA] [STORE destination]', complexity,
  readsOtherKeys, extent: Extent.all, weigh: weighPatterns,
  execute: (call) => run(call, true),
});

export const sortRo = shardRow('sort_ro', {
  arity: -2, flags: ['readonly', 'movablekeys'], keys: [...oneKey('RO access'), otherKeys], patternOptionOf,
  since: '7.0.0', summary: 'Sorts the elements of a list, a set or a sorted set.',
  syntax: 'SORT_RO key [BY pattern] [LIMIT offset count] [GET pattern [GET pattern ...]] [ASC | DESC] [ALPHA]', complexity,
  readsOtherKeys, extent: Extent.all, weigh: weighPatterns,
  execute: (call) => run(call, false),
});

const elements = new ByteStrings();
const values = new ByteStrings();
const sorter = new DistributionSort();
const elementsByBytes = byBytes(elements, false);
const elementsByText = byBytes(elements, true);
const valuesByBytes = byBytes(values, false);
const valuesByText = byBytes(values, true);

/** The part of the sorter's order that is wanted. */
interface Sorted {
  first: number;
  count: number;
}

const wanted: Sorted = { first: 0, count: 0 };

function run(call: Call, mayStore: boolean): void {
  try {
    const request = readSortRequest(call, mayStore);
    if (request !== undefined) sortAndAnswer(call, request);
  } finally {
    endSortRequest();
    elements.clear();
    values.clear();
    stored.clear();
    sorter.end();
  }
}

function sortAndAnswer(call: Call, request: SortRequest): void {
  const entry = call.findForRead(1);
  if (entry !== 0 && !isSortable(typeOf(call.keyspaceOf(1).arena, entry))) return call.failType();
  if (entry !== 0 && answersIntegers(call, entry, request)) return;
  const sorted = sortEntry(call, entry, request);
  if (sorted === undefined) call.fail(errors.sortNotDouble);
  else if (request.destination === 0) reply(call, request, sorted);
  else store(call, request, sorted);
}

/** Answers a plain SORT of integers, which need not be made texts first. Returns false if it is none. */
function answersIntegers(call: Call, entry: number, request: SortRequest): boolean {
  const { by, get, destination, isAlphabetic, isDescending } = request;
  if (by !== undefined || get.length > 0 || destination !== 0 || isAlphabetic) return false;
  const length = liveLength(call, call.keyspaceOf(1), entry);
  sorter.begin(length);
  const { keys, order } = sorter;
  if (!loadIntegers(call.keyspaceOf(1), entry, length, call.nowMs, keys)) return false;
  sorter.sort(length);
  const { first, count } = limit(request, length);
  call.reply.array(count);
  for (let i = first; i < first + count; i++) call.reply.bulkInteger(keys[order[isDescending ? length - 1 - i : i]!]!);
  return true;
}

function isSortable(type: number): boolean {
  return type === ValueType.list || type === ValueType.set || type === ValueType.zset;
}

/** Sorts the elements of a key. Returns undefined if a weight is no number. */
function sortEntry(call: Call, entry: number, request: SortRequest): Sorted | undefined {
  const keyspace = call.keyspaceOf(1);
  const length = liveLength(call, keyspace, entry);
  const isSet = entry !== 0 && typeOf(keyspace.arena, entry) === ValueType.set;
  const { first, count } = limit(request, length);
  if (entry !== 0 && length > 0) {
    const copiedCount = request.isUnsorted && !isSet ? count : length;
    // The wanted elements are copied once more into a reply, and twice into a destination.
    const copyCount = copiedCount + count * (request.destination === 0 ? 1 : 2);
    assureProcessRoom((expandedBytes(keyspace, entry) / length) * copyCount);
  }
  if (request.isUnsorted && !isSet) {
    const { isDescending: isBackwards } = request;
    if (count > 0) loadRange(keyspace, entry, { index: isBackwards ? length - 1 - first : first, count, isBackwards }, elements);
    sorter.begin(count);
    wanted.first = 0;
    return wanted;
  }
  if (entry !== 0) loadAll(keyspace, entry, call.nowMs, elements);
  sorter.begin(length);
  // A set has no order, but what is stored, or given to a script, must not depend on that.
  if (request.isUnsorted && request.destination === 0 && !call.isMade) return wanted;
  const by = request.isUnsorted ? undefined : request.by;
  const ties = request.isUnsorted || request.isAlphabetic ? byText(call, by, request) : byNumber(call, by);
  if (ties === undefined) return undefined;
  const part = by === undefined || count === length ? undefined : { first, last: first + count - 1 };
  putInOrder(sorter, length, ties, request.isDescending, part);
  return wanted;
}

/** Sets `wanted` to what LIMIT leaves of the elements that there are, and returns it. */
function limit({ offset, count }: SortRequest, length: number): Sorted {
  wanted.first = Math.min(Math.max(offset, 0), length);
  const left = length - wanted.first;
  wanted.count = count < 0 ? left : Math.min(count, left);
  return wanted;
}

/** Gives the sorter its keys, and returns the order of elements with equal ones. */
function byText(call: Call, by: SortRequest['by'], { destination }: SortRequest): Compare {
  const isText = destination === 0;
  const { keys } = sorter;
  for (let i = 0; i < elements.length; i++) {
    keys[i] = by === undefined || lookUp(call, by, elements, i, values) ? 0 : notFound;
    if (keys[i] === notFound) values.reserve(0);
  }
  const strings = by === undefined ? elements : values;
  fillKeysOfStrings(keys, strings, isText);
  if (by === undefined) return isText ? elementsByText : elementsByBytes;
  return isText ? valuesByText : valuesByBytes;
}

/** Does the same with weights. Returns undefined if one is no number. */
function byNumber(call: Call, by: SortRequest['by']): Compare | undefined {
  const { keys } = sorter;
  let areNumbers = true;
  for (let i = 0; i < elements.length; i++) {
    if (by === undefined) {
      keys[i] = parseDouble(elements.bytes, elements.offsetOf(i), elements.lengthOf(i));
    } else {
      values.clear();
      keys[i] = lookUp(call, by, elements, i, values) ? parseDouble(values.bytes, 0, values.lengthOf(0)) : 0;
    }
    if (Number.isNaN(keys[i])) areNumbers = false;
  }
  return areNumbers ? elementsByBytes : undefined;
}

function reply(call: Call, { get }: SortRequest, { first, count }: Sorted): void {
  const { order } = sorter;
  call.reply.array(count * Math.max(1, get.length));
  for (let at = first; at < first + count; at++) {
    const i = order[at]!;
    if (get.length === 0) call.reply.bulk(elements.bytes, elements.offsetOf(i), elements.lengthOf(i));
    for (const pattern of get) {
      values.clear();
      if (lookUp(call, pattern, elements, i, values)) call.reply.bulk(values.bytes, 0, values.lengthOf(0));
      else call.reply.nil();
    }
  }
}

function store(call: Call, { get, destination }: SortRequest, { first, count }: Sorted): void {
  const { order } = sorter;
  stored.clear();
  if (get.length === 0) stored.expect(count, elements.offsetOf(elements.length));
  for (let at = first; at < first + count; at++) {
    const i = order[at]!;
    if (get.length === 0) stored.add(elements.bytes, elements.offsetOf(i), elements.lengthOf(i));
    for (const pattern of get) if (!lookUp(call, pattern, elements, i, stored)) stored.reserve(0);
  }
  storeList(call, destination);
  call.reply.integer(stored.length);
}
