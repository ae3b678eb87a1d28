/**
 * ZMOVE, BZMOVE and ZMOVEMEMBER: members go with their scores from one sorted set into another. They are chosen by an end of the
 * first, a range of scores, or their names.
 */
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import { NewMember } from '../../keyspace/sorted-sets/new-member.ts';
import { areEqual, wordBytes } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import { memberErrors, membersMissing, numMembersMismatch } from '../../protocol/member-errors.ts';
import type { Call } from '../call/call.ts';
import { wrongTypeEntry } from '../call/collection.ts';
import { CommandOptions } from '../call/options.ts';
import { readTimeout } from '../call/timeout.ts';
import { WordChoice } from '../call/word-choice.ts';
import { oneKey } from '../table/key-specs.ts';
import { Extent } from '../call/extent-kinds.ts';
import { Bounds } from './bounds.ts';
import { shardRow } from './family.ts';
import { MadeMembers } from './made-members.ts';
import { findTarget, moveMembers, replyMoved } from './moved-members.ts';

const keys = [...oneKey('RW access delete'), ...oneKey('RW update', 2)];
const countWord = wordBytes('count');
const ends = new WordChoice('min', 'max');
const selections = new WordChoice('min', 'max', 'byscore');
const bounds = new Bounds();
/** Copies of the members that move, since both sorted sets change before they are told. */
const members = new MadeMembers();
const given = new NewMember();

export const zmove = shardRow('zmove', {
  arity: -4, flags: ['write', 'denyoom'], keys, extent: Extent.all,
  since: '8.12.0', summary: 'Moves members from one end or of a range of scores to another sorted set.',
  syntax: 'ZMOVE source destination <MIN | MAX | BYSCORE score-min score-max> [COUNT count]',
  complexity: 'O(log(N) + K*(log(N)+log(M))) with K moved members, N members of the source and M of the destination',
  execute(call) {
    const selection = selections.at(call, 3);
    if (selection === undefined) return call.fail(errors.syntax);
    const isRange = selection === 'byscore';
    if (isRange && call.argc < 6) return call.fail(errors.wrongArity('zmove'));
    if (isRange && !bounds.read(call, 'score', 4, 5)) return;
    const wanted = readCount(call, isRange ? 6 : 4, isRange ? Infinity : 1);
    if (wanted === undefined) return;
    const source = call.findForWrite(1);
    if (source === 0) return call.reply.nilArray();
    const target = findTarget(call, source);
    if (target === wrongTypeEntry) return;
    if (isRange) moveRange(call, source, target, wanted);
    else moveEnd(call, source, target, selection === 'max' ? -wanted : wanted);
  },
});

export const bzmove = shardRow('bzmove', {
  arity: -5, flags: ['write', 'denyoom', 'blocking'], keys, extent: Extent.counted,
  since: '8.12.0', summary: 'Moves members from one end to another sorted set, waiting for one if need be.',
  syntax: 'BZMOVE source destination <MIN | MAX> timeout [COUNT count]',
  complexity: 'O(K*(log(N)+log(M))) with K moved members, N members of the source and M of the destination',
  mayWait: () => true,
  waitsToMove: true,
  execute(call) {
    const end = ends.at(call, 3);
    if (end === undefined) return call.fail(errors.syntax);
    const timeoutMs = readTimeout(call, 4);
    if (timeoutMs === undefined) return;
    const wanted = readCount(call, 5, 1);
    if (wanted === undefined) return;
    const source = call.findForWrite(1);
    if (source === 0) return mayWaitForSource(call, timeoutMs) ? undefined : call.reply.nilArray();
    const target = findTarget(call, source);
    if (target === wrongTypeEntry || !call.host.waits.claim()) return;
    moveEnd(call, source, target, end === 'max' ? -wanted : wanted);
  },
});

/** The members that a call of ZMOVEMEMBER names: `count` arguments from `first` on. */
const named = { first: 0, count: 0 };
const options = new CommandOptions<typeof named>({ repeatable: false });
const nx = options.flag('nx');
const xx = options.flag('xx');
options.on('members', 1, (request, call, i) => {
  request.first = i + 1;
  request.count = call.int(i) || 0;
  if (request.count < 1) call.fail(memberErrors.countNotPositive);
  else if (request.count > call.argc - request.first) call.fail(numMembersMismatch);
  return i + request.count;
});

export const zmovemember = shardRow('zmovemember', {
  arity: -6, flags: ['write', 'denyoom'], keys, extent: Extent.all,
  since: '8.12.0', summary: 'Moves the members that are named to another sorted set, all or those that it has or has not.',
  syntax: 'ZMOVEMEMBER source destination [NX | XX] MEMBERS num-members member [member ...]',
  complexity: 'O(K*(log(N)+log(M))) with K given members, N members of the source and M of the destination',
  execute(call) {
    named.first = 0;
    if (!options.read(call, 3, named)) return;
    if (named.first === 0) return call.fail(membersMissing);
    if (nx.at !== 0 && xx.at !== 0) return call.fail(errors.zaddNxXxConflict);
    const source = call.findForWrite(1);
    if (source === 0) return call.reply.nilArray();
    const target = findTarget(call, source);
    if (target === wrongTypeEntry) return;
    copyNamed(call, source, target, named);
    moveAndReply(call, source, target, KeyEvent.zrem);
  },
});

/** Reads `[COUNT count]`, the last arguments from `i` on. Returns undefined after an error reply. */
function readCount(call: Call, i: number, usual: number): number | undefined {
  if (i === call.argc) return usual;
  const isCount = i + 2 === call.argc && call.is(i, countWord);
  const count = isCount ? call.int(i + 1) : 0;
  if (count >= 1) return count;
  call.fail(isCount ? errors.countNotPositive : errors.syntax);
  return undefined;
}

/** Makes the client wait for the source. Returns false if it does not wait; nothing ever comes from a key to itself. */
function mayWaitForSource(call: Call, timeoutMs: number): boolean {
  if (areEqual(call, 1, 2)) return false;
  const words = Array.from({ length: call.argc }, (_, i) => i);
  return call.host.waits.begin(timeoutMs, [{ key: 1, type: ValueType.zset, words, target: 2 }]);
}

/** Moves the members with the lowest scores, or with the highest if `wanted` is below 0. */
function moveEnd(call: Call, source: number, target: number, wanted: number): void {
  const length = call.keyspaceOf(1).sortedSets.length(source);
  const isMax = wanted < 0;
  const count = Math.min(Math.abs(wanted), length);
  copyRanks(call, source, isMax ? length - count : 0, count);
  moveAndReply(call, source, target, isMax ? KeyEvent.zpopmax : KeyEvent.zpopmin);
}

function moveRange(call: Call, source: number, target: number, wanted: number): void {
  if (!bounds.find(call, call.keyspaceOf(1).sortedSets, source)) return call.reply.nilArray();
  copyRanks(call, source, bounds.from, Math.min(wanted, bounds.to - bounds.from));
  moveAndReply(call, source, target, KeyEvent.zrem);
}

/** `event` is what the source is told. Members from the high end are answered from the highest on. */
function moveAndReply(call: Call, source: number, target: number, event: KeyEvent): void {
  try {
    if (members.count > 0) moveMembers(call, source, target, members, event);
    replyMoved(call, members, event === KeyEvent.zpopmax);
  } finally {
    members.clear();
  }
}

/** Copies the members of `count` ranks of the source from `first` on. */
function copyRanks(call: Call, source: number, first: number, count: number): void {
  const { cursor } = call.keyspaceOf(1).sortedSets;
  members.clear();
  for (let isThere = cursor.moveTo(source, first); isThere && members.count < count; isThere = cursor.next()) {
    members.add(cursor, cursor.score);
  }
}

/** Copies the named members that the source has and that fulfil the condition, each once. */
function copyNamed(call: Call, source: number, target: number, { first, count }: typeof named): void {
  const from = call.keyspaceOf(1);
  const to = call.keyspaceOf(2).sortedSets;
  const isFree = nx.at === 0 && xx.at === 0;
  members.clear();
  members.beginIndex(count);
  for (let i = first; i < first + count; i++) {
    const offset = call.offset(i);
    const length = call.length(i);
    const score = from.sortedSets.scoreOf(source, call.bytes, offset, length);
    if (Number.isNaN(score)) continue;
    const isThere = !isFree && target !== 0 && !Number.isNaN(to.scoreOf(target, call.bytes, offset, length));
    if (!isFree && isThere !== (xx.at !== 0)) continue;
    members.findOrAdd(from, given.of(score, call.bytes, offset, length), score);
  }
  given.clear();
}
