/** Bounds the work of the sketches' commands by the shape of the sketch (`weigh` of rows). */
import { parseDouble } from '../../base/parse-double.ts';
import type { Call } from '../../commands/call/call.ts';
import { onDisk, peekValue } from '../../commands/call/extent.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import { directiveValue, typeNamed, type Weigh } from '../family-code.ts';
import type { BloomFilters } from './bloom/bloom-filters.ts';
import { itemBytes } from './calls.ts';
import type { CountMinSketches } from './count-min/count-min-sketches.ts';
import type { CuckooFilters } from './cuckoo/cuckoo-filters.ts';
import { Digest, type TDigests } from './t-digest/t-digests.ts';
import type { TopKSketches } from './top-k/top-k-sketches.ts';

/** A new layer is cleared. That is rare, so it counts for less than it takes, but for enough that no door clears gigabytes. */
const clearedBytesPerElement = 8192;
const cellsPerElement = 8;
/** The centroids are sorted once in many additions. */
const centroidsPerElement = 32;
/** More items than a door adds at once. */
const itemsAtOnce = 32_768;
const [itemsWord, noCreateWord] = [wordBytes('items'), wordBytes('nocreate')];
const [bloomCapacity, cuckooCapacity] = [directiveValue('bf-initial-size'), directiveValue('cf-initial-size')];

const bloomLookUp = weighing<BloomFilters>('MBbloom--', (call, filters, entry) => itemsOf(call) * filters.lookUpSteps(entry));
const bloomAdd = weighing<BloomFilters>('MBbloom--', (call, filters, entry) =>
  itemsOf(call) * filters.lookUpSteps(entry) + filters.growthBytes(entry, itemsAtOnce) / clearedBytesPerElement, bloomCapacity);
const cuckooLookUp = weighing<CuckooFilters>('MBbloomCF', (call, filters, entry) => itemsOf(call) * filters.lookUpSteps(entry));
const cuckooAdd = weighing<CuckooFilters>('MBbloomCF', (call, filters, entry) =>
  itemsOf(call) * filters.additionSteps(entry) + filters.nextLayerBytes(entry) / clearedBytesPerElement, cuckooCapacity);
const countMin = weighing<CountMinSketches>('CMSk-TYPE', (call, sketches, entry) => sketches.steps(entry, itemsOf(call), itemBytes(call, 1)));

export const weights: Record<string, Weigh> = {
  'bf.add': bloomAdd, 'bf.madd': bloomAdd, 'bf.insert': withoutOptions(bloomAdd), 'bf.exists': bloomLookUp, 'bf.mexists': bloomLookUp,
  'cf.add': cuckooAdd, 'cf.addnx': cuckooAdd, 'cf.insert': withoutOptions(cuckooAdd), 'cf.insertnx': withoutOptions(cuckooAdd),
  'cf.exists': cuckooLookUp, 'cf.mexists': cuckooLookUp, 'cf.count': cuckooLookUp,
  'cms.incrby': countMin, 'cms.query': countMin,
  'bf.reserve': weighCreation, 'cf.reserve': weighCreation, 'cms.initbydim': weighCreation,
  'cms.initbyprob': weighCreation, 'topk.reserve': weighCreation,
  'tdigest.create': weighCreation, 'tdigest.merge': weighCreation,
  'topk.incrby': weighing<TopKSketches>('TopK-TYPE', (call, sketches, entry) => {
    let steps = 0;
    for (let i = 3; i < call.argc; i += 2) steps += sketches.maxDecaySteps(entry, Math.max(0, call.int(i) || 0));
    return steps;
  }),
  'tdigest.add': weighing<TDigests>('TDIS-TYPE', (call, digests, entry) => itemsOf(call) + digests.get(entry, Digest.count) / centroidsPerElement),
};

/** `capacityOfNew` tells the size of the filter that the command creates where there is none. */
function weighing<Kind>(typeName: string, weigh: (call: Call, kind: Kind, entry: number) => number, capacityOfNew?: (call: Call) => number): Weigh {
  const type = typeNamed(typeName);
  return (call) => {
    const entry = peekValue(call, 1, type);
    if (entry === onDisk) return Infinity;
    return Math.ceil(entry === 0 ? (capacityOfNew?.(call) ?? 0) / 64 : weigh(call, call.keyspaceOf(1).kindOfType(type) as Kind, entry));
  };
}

/** A new sketch has at most as many cells as the product of its sizes and of the inverses of its error rates. */
function weighCreation(call: Call): number {
  let cells = 1;
  for (let i = 2; i < call.argc; i++) {
    const number = parseDouble(call.bytes, call.offset(i), call.length(i));
    if (number > 0) cells *= Math.max(number, 1 / number);
  }
  return cells / cellsPerElement;
}

/** The options of an INSERT may ask for a filter of any size, and the key may be gone by the time it is executed. */
function withoutOptions(weigh: Weigh): Weigh {
  return (call) => (call.is(call.is(2, noCreateWord) ? 3 : 2, itemsWord) ? weigh(call) : Infinity);
}

function itemsOf(call: Call): number {
  return call.argc - 2;
}
