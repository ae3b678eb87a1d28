/** LPOP, RPOP, LMPOP: taking elements from an end of a list. */
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../call/call.ts';
import { wrongTypeEntry } from '../call/collection.ts';
import { Extent } from '../call/extent-kinds.ts';
import { readPopCount } from '../call/pop-count.ts';
import type { ShardCommand } from '../table/command.ts';
import { countedKeys } from '../table/key-specs.ts';
import { findList, logPop, readSide, replyElement, replyElements, takeElements, value } from './elements.ts';
import { shardRow } from './family.ts';

export const lpop = row('lpop', 'Takes elements from the head of a list and returns them.', (call) => pop(call, true));
export const rpop = row('rpop', 'Takes elements from the tail of a list and returns them.', (call) => pop(call, false));

export const lmpop = shardRow('lmpop', {
  arity: -4, flags: ['write', 'movablekeys'], keys: countedKeys('RW access delete'), extent: Extent.counted,
  since: '7.0.0', summary: 'Takes elements from an end of the first list that there is among several keys.',
  syntax: 'LMPOP numkeys key [key ...] <LEFT | RIGHT> [COUNT count]', complexity: 'O(N+M) with N keys and M elements returned',
  execute(call) {
    const keyCount = call.int(1);
    if (!(keyCount > 0)) return call.fail(errors.keyCountNotPositive);
    const sideAt = keyCount + 2;
    if (sideAt >= call.argc) return call.fail(errors.syntax);
    const isLeft = readSide(call, sideAt);
    if (isLeft === undefined) return;
    const count = readPopCount(call, sideAt + 1);
    if (count !== undefined) popFromFirst(call, sideAt, isLeft, count);
  },
});

function row(name: string, summary: string, execute: (call: Call) => void): ShardCommand {
  return shardRow(name, {
    arity: -2, flags: ['write', 'fast'], keys: 'RW access delete',
    since: '1.0.0', summary, syntax: `${name.toUpperCase()} key [count]`, complexity: 'O(N) with N elements returned',
    quickArgc: 2, extent: Extent.count,
    execute,
  });
}

function pop(call: Call, isLeft: boolean): void {
  if (call.argc > 2) return popSeveral(call, isLeft);
  const entry = findList(call, 1);
  if (entry === wrongTypeEntry) return;
  if (entry === 0) call.reply.nil();
  else popOne(call, 1, entry, isLeft);
}

/** Answers with the element at an end of the list of key argument `i`, and takes it. */
export function popOne(call: Call, i: number, entry: number, isLeft: boolean): void {
  const { lists } = call.keyspaceOf(i);
  lists.readEnd(entry, isLeft, value);
  replyElement(call.reply, value);
  const isGone = takeElements(call, i, entry, isLeft, 1);
  logPop(call, i, isLeft, 1, isGone);
}

function popSeveral(call: Call, isLeft: boolean): void {
  if (call.argc > 3) return call.fail(errors.wrongArity(isLeft ? 'lpop' : 'rpop'));
  const count = call.int(2);
  if (!(count >= 0)) return call.fail(errors.notPositive);
  const entry = findList(call, 1);
  if (entry === wrongTypeEntry) return;
  if (entry === 0) call.reply.nilArray();
  else if (count === 0) call.reply.array(0);
  else popAndReply(call, 1, entry, isLeft, count);
}

function popFromFirst(call: Call, end: number, isLeft: boolean, count: number): void {
  for (let i = 2; i < end; i++) {
    const entry = findList(call, i);
    if (entry === wrongTypeEntry) return;
    if (entry === 0) continue;
    return popWithKey(call, i, entry, isLeft, count);
  }
  call.reply.nilArray();
}

/** Answers with the key of argument `i`, and up to `count` elements of its list. */
export function popWithKey(call: Call, i: number, entry: number, isLeft: boolean, count: number): void {
  call.reply.array(2);
  call.reply.bulk(call.bytes, call.offset(i), call.length(i));
  popAndReply(call, i, entry, isLeft, count);
}

/** Answers with up to `count` elements in the order in which they are taken. */
function popAndReply(call: Call, i: number, entry: number, isLeft: boolean, count: number): void {
  const { lists } = call.keyspaceOf(i);
  const taken = Math.min(count, lists.length(entry));
  lists.seek(entry, isLeft ? 0 : lists.length(entry) - 1, lists.cursor);
  replyElements(call.reply, lists.cursor, taken, isLeft);
  const isGone = takeElements(call, i, entry, isLeft, taken);
  logPop(call, i, isLeft, taken, isGone);
}
