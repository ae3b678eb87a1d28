/** The commands of t-digests: TDIGEST.*. */
import type { Call } from '../../../commands/call/call.ts';
import { wrongTypeEntry } from '../../../commands/call/collection.ts';
import { changeMark } from '../../../keyspace/change-mark.ts';
import { holdAllValues } from '../../../keyspace/lending.ts';
import { wordBytes } from '../../../protocol/ascii.ts';
import type { Handler } from '../../family-code.ts';
import { doubleAt, failArity, indexOfWord, logArguments, logValue, replyInfo } from '../calls.ts';
import * as errors from '../errors.ts';
import { mayTake } from '../limits.ts';
import { SketchKeys } from '../sketch-keys.ts';
import type { Distribution } from './distribution.ts';
import { capacityOf, centroidBytes, Digest, type TDigests } from './t-digests.ts';

/** A command that answers a number for each of its arguments. */
interface Query {
  /** What the error calls an argument that cannot be read. */
  readonly argument: string;
  readonly parse?: (call: Call, i: number) => number;
  readonly check?: (argument: number) => string | undefined;
  readonly givesIntegers?: true;
  readonly estimate: (distribution: Distribution, argument: number) => number;
}

/** A digest that is merged into another. */
interface Source {
  readonly digests: TDigests;
  readonly entry: number;
}

const keys = new SketchKeys<TDigests>('TDIS-TYPE', errors.tDigest);
const [compressionWord, overrideWord] = [wordBytes('compression'), wordBytes('override')];
const defaultCompression = 100;
/** The bytes that TDIGEST.INFO adds to those of the centroids: those of Redis's structure. */
const overheadBytes = 80;
/** The means and weights that an estimate passes in a step (limits.ts). */
const numbersPerStep = 8;

const ofRanks = { argument: 'rank', parse: (call: Call, i: number) => call.int(i), check: (rank: number) => (rank < 0 ? errors.tDigest.rank : undefined) };

export const tDigestHandlers: Record<string, Handler> = {
  'tdigest.create': create, 'tdigest.reset': reset, 'tdigest.add': add, 'tdigest.merge': merge, 'tdigest.trimmed_mean': trimmedMean, 'tdigest.info': info,
  'tdigest.min': (call) => replyBound(call, Digest.min),
  'tdigest.max': (call) => replyBound(call, Digest.max),
  'tdigest.quantile': query({
    argument: 'quantile', check: (q) => (isFraction(q) ? undefined : errors.tDigest.quantile), estimate: (distribution, q) => distribution.quantile(q),
  }),
  'tdigest.cdf': query({ argument: 'cdf', estimate: (distribution, value) => distribution.cdf(value) }),
  'tdigest.rank': query({ argument: 'value', givesIntegers: true, estimate: (distribution, value) => distribution.rank(value, false) }),
  'tdigest.revrank': query({ argument: 'value', givesIntegers: true, estimate: (distribution, value) => distribution.rank(value, true) }),
  'tdigest.byrank': query({ ...ofRanks, estimate: (distribution, rank) => distribution.valueAt(rank, false) }),
  'tdigest.byrevrank': query({ ...ofRanks, estimate: (distribution, rank) => distribution.valueAt(rank, true) }),
};

function create(call: Call): void {
  if (call.argc !== 2 && call.argc !== 4) return failArity(call);
  if (!keys.isAbsent(call, errors.tDigest.exists)) return;
  if (call.argc === 4 && !call.is(2, compressionWord)) return call.fail(errors.tDigest.keyword);
  const compression = call.argc === 4 ? readPositive(call, 3, 'compression parameter') : defaultCompression;
  if (call.failed || keys.create(call, fullBytes(compression), (digests, entry) => digests.create(entry, compression)) === 0) return;
  logArguments(call, 'TDIGEST.CREATE');
  call.reply.ok();
}

function reset(call: Call): void {
  const entry = keys.write(call);
  if (entry === 0) return;
  changeMark.isSet = true;
  keys.kind(call).reset(entry);
  logArguments(call, 'TDIGEST.RESET');
  call.reply.ok();
}

function add(call: Call): void {
  const entry = keys.write(call);
  if (entry === 0) return;
  for (let i = 2; i < call.argc; i++) {
    const value = doubleAt(call, i);
    if (!Number.isFinite(value)) return call.fail(Number.isNaN(value) ? errors.tDigest.parsing('val parameter') : errors.tDigest.notFinite);
  }
  const digests = keys.kind(call);
  digests.reserve(entry, call.argc - 2);
  changeMark.isSet = true;
  let end = 2;
  while (end < call.argc && digests.add(entry, doubleAt(call, end), 1)) end++;
  if (end === call.argc) {
    logArguments(call, 'TDIGEST.ADD');
    call.reply.ok();
  } else {
    logValue(call, entry);
    call.fail(errors.tDigest.overflow);
  }
}

/** The sources may be on other shards, so the effect is the whole result. As in Redis, that is a new value without an expiry. */
function merge(call: Call): void {
  holdAllValues();
  const old = keys.findForWrite(call);
  const count = old === wrongTypeEntry ? 0 : readPositive(call, 2, 'numkeys');
  if (call.failed) return;
  const optionsAt = 3 + count;
  const compressionAt = indexOfWord(call, optionsAt, compressionWord);
  const overrides = indexOfWord(call, optionsAt, overrideWord) !== 0;
  if (optionsAt > call.argc || compressionAt === call.argc - 1) return failArity(call);
  if (optionsAt < call.argc && compressionAt === 0 && !overrides) return call.fail(errors.tDigest.keyword);
  const given = compressionAt === 0 ? undefined : readPositive(call, compressionAt + 1, 'compression parameter');
  const kept: Source[] = old === 0 || overrides ? [] : [{ digests: keys.kind(call), entry: old }];
  const sources = [...kept];
  for (let i = 3; i < optionsAt && !call.failed; i++) sources.push({ digests: keys.kind(call, i), entry: keys.read(call, i) });
  if (call.failed) return;
  const compression = given ?? greatestCompression(kept.length > 0 ? kept : sources);
  const merged = keys.create(call, fullBytes(compression), (digests, entry) => {
    digests.create(entry, compression);
    addSources(call, { digests, entry }, sources);
  }, old);
  if (merged === 0) return;
  logValue(call, merged);
  call.reply.ok();
}

/** Each source has the whole result combined anew, which counts as steps. So do the centroids of a source that is named again. */
function addSources(call: Call, { digests, entry }: Source, sources: readonly Source[]): void {
  const added = new Map<TDigests, Set<number>>();
  let steps = 0;
  for (const source of sources) {
    const entries = added.get(source.digests) ?? new Set();
    steps += digests.get(entry, Digest.count) + (entries.has(source.entry) ? source.digests.get(source.entry, Digest.count) : 0);
    if (!mayTake(call, steps)) return;
    added.set(source.digests, entries.add(source.entry));
    if (!digests.addAll(entry, source.digests.distribution(source.entry))) return call.fail(errors.tDigest.overflow);
  }
}

function trimmedMean(call: Call): void {
  const entry = keys.read(call);
  if (entry === 0) return;
  const [low, high] = [doubleAt(call, 2), doubleAt(call, 3)];
  if (Number.isNaN(low)) call.fail(errors.tDigest.parsing('low_cut_percentile'));
  else if (Number.isNaN(high)) call.fail(errors.tDigest.parsing('high_cut_percentile'));
  else if (!isFraction(low) || !isFraction(high)) call.fail(errors.tDigest.cutRange);
  else if (low >= high) call.fail(errors.tDigest.cutOrder);
  else call.reply.double(keys.kind(call).distribution(entry).trimmedMean(low, high));
}

function info(call: Call): void {
  const entry = keys.read(call);
  if (entry === 0) return;
  const get = (field: number): number => keys.kind(call).get(entry, field);
  replyInfo(call, {
    Compression: get(Digest.compression), Capacity: capacityOf(get(Digest.compression)), 'Merged nodes': get(Digest.mergedCount),
    'Unmerged nodes': get(Digest.count) - get(Digest.mergedCount), 'Merged weight': get(Digest.mergedWeight),
    'Unmerged weight': get(Digest.weight) - get(Digest.mergedWeight), Observations: get(Digest.weight), 'Total compressions': get(Digest.compressions),
    'Memory usage': overheadBytes + fullBytes(get(Digest.compression)),
  });
}

function replyBound(call: Call, field: number): void {
  const entry = keys.read(call);
  if (entry === 0) return;
  const digests = keys.kind(call);
  call.reply.double(digests.get(entry, Digest.weight) === 0 ? Number.NaN : digests.get(entry, field));
}

function query({ argument, parse = doubleAt, check, givesIntegers, estimate }: Query): Handler {
  return (call) => {
    const entry = keys.read(call);
    if (entry === 0) return;
    for (let i = 2; i < call.argc; i++) {
      const value = parse(call, i);
      const error = Number.isNaN(value) ? errors.tDigest.parsing(argument) : check?.(value);
      if (error !== undefined) return call.fail(error);
    }
    const distribution = keys.kind(call).distribution(entry);
    if (call.argc > 3 && !mayTake(call, ((call.argc - 2) * distribution.centroids.length) / numbersPerStep)) return;
    call.reply.array(call.argc - 2);
    for (let i = 2; i < call.argc; i++) {
      if (givesIntegers) call.reply.integer(estimate(distribution, parse(call, i)));
      else call.reply.double(estimate(distribution, parse(call, i)));
    }
  };
}

/** Returns argument `i`, and fails the call unless that is a positive integer. */
function readPositive(call: Call, i: number, what: string): number {
  const value = call.int(i);
  if (!(value > 0)) call.fail(Number.isNaN(value) ? errors.tDigest.parsing(what) : errors.tDigest.notPositive(what));
  return value;
}

function greatestCompression(sources: readonly Source[]): number {
  return sources.reduce((greatest, { digests, entry }) => Math.max(greatest, digests.get(entry, Digest.compression)), 0);
}

/** Returns the bytes of a digest that has reached its capacity. */
function fullBytes(compression: number): number {
  return capacityOf(compression) * centroidBytes;
}

function isFraction(value: number): boolean {
  return value >= 0 && value <= 1;
}
