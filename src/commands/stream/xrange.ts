/** XLEN, XRANGE and XREVRANGE: reading a stream. */
import { ValueType } from '../../keyspace/entry.ts';
import { StreamId } from '../../structures/stream-id.ts';
import type { Call } from '../call/call.ts';
import { findCollection, wrongTypeEntry } from '../call/collection.ts';
import { CommandOptions } from '../call/options.ts';
import type { ShardCommand } from '../table/command.ts';
import { readEnd, readStart } from './stream-ids.ts';
import { replyEntries, replyEntry } from './stream-replies.ts';
import { shardRow } from './family.ts';
import { weighRange } from './weights.ts';

const FIRST_OPTION = 4;

/** The first and the last id of a range. */
class IdRange {
  readonly start = new StreamId();
  readonly end = new StreamId();
}

const inHand = new IdRange();
const options = new CommandOptions();
const countOption = options.integer('count');

export const xlen = shardRow('xlen', {
  arity: 2, flags: ['readonly', 'fast'], keys: 'RO',
  since: '5.0.0', summary: 'Returns the number of entries of a stream.', syntax: 'XLEN key',
  execute(call) {
    const entry = findCollection(call, 1, ValueType.stream);
    if (entry !== wrongTypeEntry) call.reply.integer(entry === 0 ? 0 : call.keyspaceOf(1).streams.length(entry));
  },
});

export const xrange = rangeRow('xrange', 'Returns the entries of a stream whose ids are in a range.', 'XRANGE key start end [COUNT count]', false);
export const xrevrange = rangeRow(
  'xrevrange', 'Returns the entries of a stream whose ids are in a range, the last one first.', 'XREVRANGE key end start [COUNT count]', true);

function rangeRow(name: string, summary: string, syntax: string, isReverse: boolean): ShardCommand {
  return shardRow(name, {
    arity: -4, flags: ['readonly'], keys: 'RO access', weigh: weighRange,
    since: '5.0.0', summary, syntax, complexity: 'O(log N) to find the range, O(M) with M entries returned',
    execute(call) {
      if (!readStart(call, isReverse ? 3 : 2, inHand.start) || !readEnd(call, isReverse ? 2 : 3, inHand.end)) return;
      if (!options.read(call, FIRST_OPTION)) return;
      const count = countOption.at === 0 ? Infinity : Math.max(call.int(countOption.at), 0);
      const entry = findCollection(call, 1, ValueType.stream);
      if (entry === wrongTypeEntry) return;
      if (entry === 0) call.reply.array(0);
      else if (count === 0) call.reply.nilArray();
      else replyRange(call, entry, inHand, count, isReverse);
    },
  });
}

function replyRange(call: Call, entry: number, { start, end }: IdRange, limit: number, isReverse: boolean): void {
  const { streams } = call.keyspaceOf(1);
  const head = streams.headOf(entry);
  const count = streams.countRange(head, start, end, limit);
  call.reply.array(count);
  if (count === 0) return;
  const cursor = streams.readCursor;
  if (!isReverse) {
    cursor.seek(head, start);
    replyEntries(call.reply, cursor, count);
    return;
  }
  cursor.seekBack(head, end);
  for (let left = count; left > 0; left--) {
    replyEntry(call.reply, cursor.entry);
    if (left > 1) cursor.prev();
  }
}
