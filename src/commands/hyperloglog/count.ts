/**
 * PFCOUNT: the estimate of one HyperLogLog, or of several together. That of one is kept in its header,
 * which is a change to the key: it is an effect, though the command counts as a read. So it is not kept where a
 * read must change nothing: on a replica, unless the primary sends the command, and while clients are paused.
 */
import { Int64Words } from '../../base/int64-words.ts';
import { uint32Range } from '../../base/uint32-range.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { changeMark } from '../../keyspace/change-mark.ts';
import { setEncoding, StringEncoding, valueLength, valueOffset } from '../../keyspace/entry.ts';
import * as errors from '../../protocol/errors.ts';
import { estimateCount, estimateRegisters } from '../../structures/hyperloglog-estimate.ts';
import { countWordAt, isCountStale, setCountAt } from '../../structures/hyperloglog-format.ts';
import { mergeInto, Registers } from '../../structures/hyperloglog-registers.ts';
import { logVerbatim } from '../log-change.ts';
import type { Call } from '../call/call.ts';
import { replyInt64Words } from '../call/int64-reply.ts';
import { allKeys } from '../table/key-specs.ts';
import { elementsOfPass } from '../call/weights.ts';
import { holdsHyperLogLog } from './stored.ts';
import { shardRow } from './family.ts';

const registers = new Registers();
const count = new Int64Words();

export const pfcount = shardRow('pfcount', {
  arity: -2, flags: ['readonly', 'may_replicate'], keys: allKeys('RW access'),
  weigh: (call) => (call.argc * elementsOfPass) / 4,
  since: '2.8.9', summary: 'Estimates how many different elements have been added to one or more HyperLogLogs.',
  syntax: 'PFCOUNT key [key ...]',
  complexity: 'O(N) with N keys; for one key O(1), and little more than a look-up while nothing has been added.',
  execute(call) {
    if (call.argc === 2) countOne(call);
    else countTogether(call);
  },
});

function countOne(call: Call): void {
  const entry = call.findForRead(1);
  if (entry === 0) return call.reply.integer(0);
  if (!holdsHyperLogLog(call, 1, entry, false)) return;
  const { arena } = call.keyspaceOf(1);
  const offset = valueOffset(arena, entry);
  const keepsEstimate = call.nowMs === 0 || !call.isDataHeld;
  if (keepsEstimate) setEncoding(arena, entry, StringEncoding.raw);
  if (isCountStale(arena.u8, offset)) {
    const estimate = estimateCount(arena.u8, offset, valueLength(arena, entry));
    if (Number.isNaN(estimate)) return call.fail(errors.corruptHyperLogLog);
    setCount(estimate);
    if (!keepsEstimate) return replyInt64Words(call.reply, count);
    changeMark.isSet = true;
    setCountAt(arena.u8, offset, count.hi, count.lo);
    call.changes++;
    logVerbatim(call, 'PFCOUNT', KeyEvent.unnamed);
  } else {
    count.setWords(countWordAt(arena.u8, offset, 1), countWordAt(arena.u8, offset, 0));
  }
  replyInt64Words(call.reply, count);
}

function countTogether(call: Call): void {
  registers.clear();
  for (let i = 1; i < call.argc; i++) {
    const entry = call.findForRead(i);
    if (entry === 0) continue;
    if (!holdsHyperLogLog(call, i, entry, false)) return;
    const { arena } = call.keyspaceOf(i);
    if (!mergeInto(registers, arena.u8, valueOffset(arena, entry), valueLength(arena, entry))) return call.fail(errors.corruptHyperLogLog);
  }
  setCount(estimateRegisters(registers));
  replyInt64Words(call.reply, count);
}

/**
 * Sets the count to an estimate. Forged registers may count up to infinity, which Redis's conversion makes the least of all
 * integers.
 */
function setCount(estimate: number): void {
  if (estimate < 2 ** 63) count.setWords(Math.floor(estimate / uint32Range), (estimate % uint32Range) | 0);
  else count.setWords(-(2 ** 31), 0);
}
