/**
 * Sorted sets that a command makes. One is made as a draft, an entry in no table yet, so that nothing
 * has changed when memory runs out on the way. Stored under key argument 1 it takes the place of
 * whatever was there, and its effect is the whole value.
 */
import type { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import { NewMember } from '../../keyspace/sorted-sets/new-member.ts';
import type { SortedSets } from '../../keyspace/sorted-sets/sorted-sets.ts';
import type { Call } from '../call/call.ts';
import { emitValueAtomically } from '../emit-entry.ts';
import { noteChange, removeTarget } from '../log-change.ts';
import type { ScoredMember } from './operand.ts';

type Fill = (call: Call, sortedSets: SortedSets, draft: number) => void;

const added = new NewMember();

/** A draft in the keyspace of key argument `i`, to which `fill` gives its value; when that throws the draft is freed. */
export function makeDraft(call: Call, i: number, fill: Fill): number {
  const keyspace = call.keyspaceOf(i);
  const draft = keyspace.prepare(call.bytes, call.offset(i), call.length(i), ValueType.zset, 'none');
  try {
    fill(call, keyspace.sortedSets, draft);
  } catch (error) {
    keyspace.discard(draft);
    throw error;
  }
  return draft;
}

/** Distinct members. What `at` returns is good until the next one is asked for. */
export interface MemberList {
  readonly count: number;
  at(index: number): ScoredMember;
}

/** Gives a draft its members at once, in the form that they fit. */
export function fillDraft(sortedSets: SortedSets, draft: number, members: MemberList): void {
  let longestBytes = 0;
  for (let i = 0; i < members.count; i++) longestBytes = Math.max(longestBytes, members.at(i).length);
  sortedSets.create(draft, longestBytes, members.count);
  sortedSets.beginBatch(draft, members.count);
  try {
    for (let i = 0; i < members.count; i++) {
      const { score, bytes, offset, length } = members.at(i);
      sortedSets.put(draft, added.of(score, bytes, offset, length));
    }
  } finally {
    sortedSets.endBatch();
    added.clear();
  }
}

/** Stores a draft of key argument 1, which is the event, or removes the key if it is empty; answers with the number of its members. */
export function storeDraft(call: Call, event: KeyEvent, draft: number): void {
  const keyspace = call.keyspaceOf(1);
  const count = keyspace.sortedSets.length(draft);
  if (count === 0) {
    keyspace.discard(draft);
    removeTarget(call, 1);
  } else {
    keyspace.install(call.db, call.slotOf(1), call.peek(1), draft);
    call.touch(keyspace, draft);
    noteChange(call, 1, event);
    if (call.effects.enabled) emitValueAtomically(call.effects, call.db, keyspace, draft);
    call.changes++;
  }
  call.reply.integer(count);
}
