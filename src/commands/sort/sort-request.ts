/** The arguments of SORT and SORT_RO, read for execution; and read before, for the keys that they are about. */
import { empty } from '../../base/empty.ts';
import { Setting } from '../../channel/control.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../call/call.ts';
import { CommandOptions } from '../call/options.ts';
import type { RequestArguments } from '../table/command.ts';
import { isInSlot, namesKeys, SortPattern } from './sort-pattern.ts';

export interface SortRequest {
  isDescending: boolean;
  isAlphabetic: boolean;
  /** The pattern of the last BY, which is the one that counts. */
  by: SortPattern | undefined;
  /** Whether the elements are not to be sorted, as any BY without a `*` says. */
  isUnsorted: boolean;
  readonly get: SortPattern[];
  /** The number of elements to pass over, which may be negative. */
  offset: number;
  /** The most elements that are wanted; negative for all. */
  count: number;
  /** Argument index of the destination; 0 for none. */
  destination: number;
}

const firstOption = 2;
const limitWord = wordBytes('limit');
const storeWord = wordBytes('store');
const byWord = wordBytes('by');
const getWord = wordBytes('get');
const inHand: SortRequest = {
  isDescending: false, isAlphabetic: false, by: undefined, isUnsorted: false, get: [],
  offset: 0, count: -1, destination: 0,
};

const readingOptions = sortOptions();
const storingOptions = sortOptions().on('store', 1, (request, _call, i) => { request.destination = i; });

/** Reads the arguments. Returns undefined after an error reply. `endSortRequest` has to follow in either case. */
export function readSortRequest(call: Call, mayStore: boolean): SortRequest | undefined {
  inHand.isDescending = inHand.isAlphabetic = inHand.isUnsorted = false;
  inHand.offset = inHand.destination = 0;
  inHand.count = -1;
  return (mayStore ? storingOptions : readingOptions).read(call, firstOption, inHand) ? inHand : undefined;
}

/** Forgets the patterns, which may be many and long. */
export function endSortRequest(): void {
  inHand.by = undefined;
  empty(inHand.get);
}

function sortOptions(): CommandOptions<SortRequest> {
  return new CommandOptions<SortRequest>()
    .on('asc', 0, (request) => { request.isDescending = false; })
    .on('desc', 0, (request) => { request.isDescending = true; })
    .on('alpha', 0, (request) => { request.isAlphabetic = true; })
    .on('limit', 2, takeLimit)
    .on('by', 1, takeBy)
    .on('get', 1, takeGet);
}

function takeLimit(request: SortRequest, call: Call, i: number): void {
  request.offset = call.int(i);
  request.count = call.int(i + 1);
  if (Number.isNaN(request.offset) || Number.isNaN(request.count)) call.fail(errors.notInteger);
}

function takeBy(request: SortRequest, call: Call, i: number): void {
  const pattern = new SortPattern(call.latin1(i));
  request.by = pattern;
  if (!pattern.namesKeys) request.isUnsorted = true;
  else if (isBeyondSlot(call, pattern)) call.fail(errors.sortPatternInCluster('BY'));
}

function takeGet(request: SortRequest, call: Call, i: number): void {
  const pattern = new SortPattern(call.latin1(i));
  request.get.push(pattern);
  if (!pattern.isElement && isBeyondSlot(call, pattern)) call.fail(errors.sortPatternInCluster('GET'));
}

/** Returns the argument index of the destination, or 0. The last STORE counts. */
export function destinationOf(request: RequestArguments): number {
  let destination = 0;
  for (let i = firstOption; i < request.argc - 1; i = nextOption(request, i)) {
    if (request.is(i, storeWord)) destination = i + 1;
  }
  return destination;
}

/** Whether keys are read that no argument names. */
export function readsOtherKeys(request: RequestArguments): boolean {
  for (let i = firstOption; i < request.argc - 1; i = nextOption(request, i)) {
    if ((request.is(i, byWord) || request.is(i, getWord)) && namesKeys(request.text(i + 1))) return true;
  }
  return false;
}

/** Returns the first option that only a user may give who can read all keys. As in Redis, that is any GET. */
export function patternOptionOf(request: RequestArguments): string | undefined {
  for (let i = firstOption; i < request.argc - 1; i = nextOption(request, i)) {
    if (request.is(i, getWord)) return 'GET';
    if (request.is(i, byWord) && namesKeys(request.text(i + 1))) return 'BY';
  }
  return undefined;
}

/** Returns the index of the argument behind the option at `i` and its values. */
function nextOption(request: RequestArguments, i: number): number {
  if (request.is(i, limitWord) && i + 2 < request.argc) return i + 3;
  return request.is(i, storeWord) || request.is(i, byWord) || request.is(i, getWord) ? i + 2 : i + 1;
}

/** Whether a pattern may lead to another slot than the sorted key's: in a cluster only keys of that slot are sure to be on this node. */
function isBeyondSlot(call: Call, pattern: SortPattern): boolean {
  return call.control.settings[Setting.clusterEnabled] === 1 && !isInSlot(pattern, call.slotOf(1));
}
