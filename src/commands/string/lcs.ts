/** LCS: the longest common subsequence of two strings; absent keys are empty ones. */
import { Setting } from '../../channel/control.ts';
import { isCompressed, ValueType, typeOf, valueLength, valueOffset } from '../../keyspace/entry.ts';
import * as errors from '../../protocol/errors.ts';
import { type LcsRange, type LcsResult, lcs as findLcs } from '../../structures/lcs.ts';
import type { Call } from '../call/call.ts';
import { onDisk, peekValue } from '../call/extent.ts';
import { keyRange } from '../table/key-specs.ts';
import { CommandOptions } from '../call/options.ts';
import { shardRow } from './family.ts';

const options = new CommandOptions();
const lengthOnly = options.flag('len');
const asRanges = options.flag('idx');
const minMatchLength = options.integer('minmatchlen');
const withLengths = options.flag('withmatchlen');

/** The cells of the table that take as long as an element. */
const cellsPerElement = 256;
/** The passes over each string count as so many further rows and columns. */
const marginCells = 32;

const failures: Readonly<Record<Exclude<LcsResult['kind'], 'found'>, string>> = {
  'string-too-long': errors.lcsStringTooLong,
  'table-too-large': errors.lcsTooLarge,
  'out-of-memory': errors.lcsOutOfMemory,
};

export const lcs = shardRow('lcs', {
  arity: -3, flags: ['readonly'], keys: keyRange('RO access', 1, 2),
  since: '7.0.0', summary: 'Finds the longest common subsequence of two string values.',
  syntax: 'LCS key1 key2 [LEN] [IDX] [MINMATCHLEN min-match-len] [WITHMATCHLEN]',
  complexity: 'O(N*M) where N and M are the lengths of s1 and s2, respectively',
  weigh: (call) => ((lengthAt(call, 1) + marginCells) * (lengthAt(call, 2) + marginCells)) / cellsPerElement,
  execute(call) {
    const [a, b] = [textAt(call, 1), textAt(call, 2)];
    if (a === undefined || b === undefined) return call.fail(errors.lcsNotStrings);
    if (!options.read(call, 3)) return;
    if (lengthOnly.at !== 0 && asRanges.at !== 0) return call.fail(errors.lcsLengthAndIndexes);
    const result = findLcs(a, b, {
      walk: lengthOnly.at === 0,
      minMatchLength: minMatchLength.at === 0 ? 0 : call.int(minMatchLength.at),
      tableBytesMax: call.control.settings[Setting.maxBulkBytes]!,
    });
    if (result.kind !== 'found') return call.fail(failures[result.kind]);
    if (asRanges.at !== 0) replyRanges(call, result.ranges, result.length);
    else if (lengthOnly.at !== 0) call.reply.integer(result.length);
    else call.reply.bulk(result.bytes, 0, result.bytes.length);
  },
});

/** A value on disk counts as long. */
function lengthAt(call: Call, i: number): number {
  const entry = peekValue(call, i, ValueType.string);
  const { arena, compressed } = call.keyspaceOf(i);
  if (entry !== onDisk) return entry === 0 ? 0 : valueLength(arena, entry);
  return isCompressed(arena, call.findToWeigh(i)) ? compressed.length(call.findToWeigh(i)) : 2 ** 29;
}

/** The string of key argument `i`, or undefined if the key holds something else. */
function textAt(call: Call, i: number): Uint8Array | undefined {
  const entry = call.findForRead(i);
  const { arena } = call.keyspaceOf(i);
  if (entry === 0) return new Uint8Array(0);
  if (typeOf(arena, entry) !== ValueType.string) return undefined;
  const start = valueOffset(arena, entry);
  return arena.u8.subarray(start, start + valueLength(arena, entry));
}

function replyRanges({ reply }: Call, ranges: readonly LcsRange[], length: number): void {
  reply.map(2);
  reply.bulkLatin1('matches');
  reply.array(ranges.length);
  for (const range of ranges) {
    reply.array(withLengths.at !== 0 ? 3 : 2);
    replyEnds(reply, range.aStart, range.aEnd);
    replyEnds(reply, range.bStart, range.bEnd);
    if (withLengths.at !== 0) reply.integer(range.length);
  }
  reply.bulkLatin1('len');
  reply.integer(length);
}

function replyEnds(reply: Call['reply'], start: number, end: number): void {
  reply.array(2);
  reply.integer(start);
  reply.integer(end);
}
