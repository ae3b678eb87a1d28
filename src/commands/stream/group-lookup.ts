/** Finding the group and the consumer that arguments name. */
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import { changeMark } from '../../keyspace/change-mark.ts';
import type { Call } from '../call/call.ts';
import { assureRoomForArguments, findCollection, wrongTypeEntry } from '../call/collection.ts';
import { noteChange } from '../log-change.ts';

/** A stream's head and a group of it; 0 for what there is not. */
export class FoundGroup {
  head = 0;
  group = 0;
  /** Whether the stream is only read, maybe under a shared lock. Otherwise it is opened (keyspace/accounts.ts). */
  readonly isReadOnly: boolean;

  constructor({ isReadOnly = false } = {}) {
    this.isReadOnly = isReadOnly;
  }
}

/** Looks for the group that argument `groupAt` names, of the stream of key argument `keyAt`. Returns false after an error. */
export function findGroup(call: Call, found: FoundGroup, keyAt: number, groupAt: number): boolean {
  const entry = findCollection(call, keyAt, ValueType.stream);
  if (entry === wrongTypeEntry) return false;
  found.head = 0;
  found.group = 0;
  if (entry === 0) return true;
  const { streams } = call.keyspaceOf(keyAt);
  if (!found.isReadOnly) streams.arena.open(entry);
  found.head = streams.headOf(entry);
  found.group = streams.groups.find(found.head, call.bytes, call.offset(groupAt), call.length(groupAt));
  return true;
}

/** Does what `findGroup` does, for writing. Throws ArenaFullError if there is no room for the arguments. */
export function findGroupForWrite(call: Call, found: FoundGroup, keyAt: number, groupAt: number): boolean {
  assureRoomForArguments(call, keyAt);
  // The parts of a stream are changed in many places.
  changeMark.isSet = true;
  return findGroup(call, found, keyAt, groupAt);
}

/** The consumer of `group` that argument `at` names, or 0. */
export function findConsumer(call: Call, keyAt: number, group: number, at: number): number {
  return call.keyspaceOf(keyAt).streams.groups.findConsumer(group, call.bytes, call.offset(at), call.length(at));
}

/** Creates the consumer of `group` that argument `at` names, and tells of it. */
export function createConsumer(call: Call, keyAt: number, group: number, at: number): number {
  const consumer = call.keyspaceOf(keyAt).streams.groups.createConsumer(group, call.bytes, call.offset(at), call.length(at));
  noteChange(call, keyAt, KeyEvent.xgroupCreateConsumer);
  return consumer;
}
