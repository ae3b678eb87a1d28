/** SPOP and SRANDMEMBER: members by chance, each as likely as any other. An SPOP leaves what it has chosen as SREM. */
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import type { Sets } from '../../keyspace/sets/sets.ts';
import { SetCursor } from '../../keyspace/sets/set-cursor.ts';
import * as errors from '../../protocol/errors.ts';
import { DrawnNumbers } from '../../structures/drawn-numbers.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import { Extent } from '../call/extent-kinds.ts';
import { beginEffect, logDelete, noteChange, removeEmptied } from '../log-change.ts';
import type { Call } from '../call/call.ts';
import { findCollection, wrongTypeEntry } from '../call/collection.ts';
import { readDrawCount, refusesDraws } from '../call/draw-count.ts';
import { liveLength, liveRecordDrawer, overdueCount } from '../call/overdue-fields.ts';
import { findForRemoval, inBatch, logMember, replyMember } from './members.ts';
import { replyAll } from './read.ts';
import { shardRow } from './family.ts';

const member = new ListpackValue();
const cursor = new SetCursor();
const drawn = new DrawnNumbers();
/** A set with at least so many times the members that are asked for is not walked through: they are drawn. */
const sparseFactor = 3;

export const spop = shardRow('spop', {
  arity: -2, flags: ['write', 'fast'], keys: 'RW access delete',
  since: '1.0.0', summary: 'Removes members of a set by chance and returns them.', syntax: 'SPOP key [count]',
  complexity: 'O(1) without a count, else O(N) with N members to remove',
  tips: ['nondeterministic_output'], quickArgc: 2, extent: Extent.count,
  execute(call) {
    if (call.argc === 2) return popOne(call);
    if (call.argc > 3) return call.fail(errors.syntax);
    const count = call.int(2);
    if (!(count >= 0)) return call.fail(errors.notPositive);
    popSeveral(call, count);
  },
});

export const srandmember = shardRow('srandmember', {
  arity: -2, flags: ['readonly'], keys: 'RO access',
  since: '1.0.0', summary: 'Returns members of a set by chance.', syntax: 'SRANDMEMBER key [count]',
  complexity: 'O(1) without a count, else O(N) with N members to return',
  tips: ['nondeterministic_output'], quickArgc: 2, extent: Extent.count,
  execute(call) {
    if (call.argc > 3) return call.fail(errors.syntax);
    const count = call.argc === 2 ? 1 : readDrawCount(call);
    if (Number.isNaN(count)) return;
    const entry = findCollection(call, 1, ValueType.set);
    if (entry === wrongTypeEntry) return;
    if (call.argc === 3) replyChosen(call, entry, count);
    else if (entry === 0) call.reply.nil();
    else replyDrawn(call, entry, 1);
  },
});

function popOne(call: Call): void {
  const entry = findForRemoval(call, 1);
  if (entry === wrongTypeEntry) return;
  if (entry === 0) return call.reply.nil();
  logRemoval(call, 1);
  popDrawn(call, entry);
  removeEmptied(call, 1, entry);
  call.changes++;
}

function popSeveral(call: Call, count: number): void {
  const entry = findForRemoval(call, 1);
  if (entry === wrongTypeEntry) return;
  if (entry === 0 || count === 0) return call.reply.set(0);
  const size = call.keyspaceOf(1).sets.length(entry);
  call.changes += Math.min(count, size);
  if (count >= size) return popAll(call, entry, size);
  call.reply.set(count);
  logRemoval(call, count);
  inBatch(call, entry, popCounted, count);
}

function popCounted(call: Call, entry: number): void {
  for (let left = call.int(2); left > 0; left--) popDrawn(call, entry);
}

function popAll(call: Call, entry: number, size: number): void {
  const keyspace = call.keyspaceOf(1);
  call.reply.set(size);
  replyAll(call, keyspace.sets, entry);
  keyspace.remove(call.db, call.slotOf(1), entry);
  logDelete(call, 1, KeyEvent.spop);
  noteChange(call, 1, KeyEvent.del);
}

/** Begins the effect that removes `count` members, which follow. */
function logRemoval(call: Call, count: number): void {
  noteChange(call, 1, KeyEvent.spop);
  beginEffect(call, 1, 'SREM', count + 1);
}

/** Removes a member; it goes into the reply and the effect. */
function popDrawn(call: Call, entry: number): void {
  const { sets } = call.keyspaceOf(1);
  const place = sets.draw(entry, call.random, member);
  replyMember(call, member);
  logMember(call, member);
  sets.removeAt(entry, place);
}

/**
 * Answers with random members. A count below zero wants so many draws, whatever has been drawn before; one above zero wants
 * distinct members.
 */
function replyChosen(call: Call, entry: number, count: number): void {
  if (entry === 0 || count === 0) return call.reply.array(0);
  if (refusesDraws(call, count)) return;
  const { sets } = call.keyspaceOf(1);
  const size = liveLength(call, call.keyspaceOf(1), entry);
  call.reply.array(Math.min(Math.abs(count), count < 0 ? Infinity : size));
  if (count < 0) replyDrawn(call, entry, -count);
  else if (count >= size) replyAll(call, sets, entry);
  else if (sets.isTable(entry) && count * sparseFactor <= size) replyDistinct(call, sets, entry, count);
  else replySample(call, sets, entry, count, size);
}

function replyDrawn(call: Call, entry: number, count: number): void {
  const keyspace = call.keyspaceOf(1);
  const { sets } = keyspace;
  const draw = overdueCount(call, keyspace, entry) > 0 ? liveRecordDrawer(call, keyspace, entry, count) : undefined;
  for (let left = count; left > 0; left--) {
    if (draw === undefined) sets.draw(entry, call.random, member);
    else sets.readRecord(draw(), member);
    replyMember(call, member);
  }
}

/** Draws until there are `count` members, which is soon as they are a small part of the set. */
function replyDistinct(call: Call, sets: Sets, entry: number, count: number): void {
  drawn.begin(count);
  for (let left = count; left > 0;) {
    const place = sets.draw(entry, call.random, member);
    if (sets.isRecordOverdue(entry, place, call.nowMs) || !drawn.add(place)) continue;
    replyMember(call, member);
    left--;
  }
  drawn.end();
}

/** Walks through the set once, taking each member with the odds of those still wanted among those still to come (Knuth's algorithm S). */
function replySample(call: Call, sets: Sets, entry: number, count: number, size: number): void {
  let [wanted, left] = [count, size];
  for (cursor.start(sets, entry, call.nowMs); wanted > 0 && cursor.next(); left--) {
    if (call.random.below(left) >= wanted) continue;
    replyMember(call, cursor.member);
    wanted--;
  }
}
