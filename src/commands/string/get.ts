/** GET, MGET, STRLEN: reading whole values in place. */
import { ValueType, typeOf, valueLength, valueOffset } from '../../keyspace/entry.ts';
import type { Call } from '../call/call.ts';
import { readCompressed } from '../call/read-compressed.ts';
import { allKeys } from '../table/key-specs.ts';
import { shardRow } from './family.ts';

export const get = shardRow('get', {
  arity: 2, flags: ['readonly', 'fast'], keys: 'RO access',
  since: '1.0.0', summary: 'Returns the string value of a key.', syntax: 'GET key',
  execute(call) {
    const entry = call.findForRead(1);
    if (entry === 0) call.reply.nil();
    else replyString(call, 1, entry);
  },
});

export const mget = shardRow('mget', {
  arity: -2, flags: ['readonly', 'fast'], keys: allKeys('RO access'),
  since: '1.0.0', summary: 'Returns the string values of one or more keys, atomically.', syntax: 'MGET key [key ...]',
  complexity: 'O(N) where N is the number of keys to retrieve.',
  tips: ['request_policy:multi_shard'],
  execute(call) {
    call.reply.array(call.argc - 1);
    for (let i = 1; i < call.argc; i++) {
      const entry = call.findForRead(i);
      if (!call.needsExclusiveLocks) replyStringOrNil(call, i, entry);
      else if (!readCompressed(call, i, replyFirst)) return;
    }
  },
});

export const strlen = shardRow('strlen', {
  arity: 2, flags: ['readonly', 'fast'], keys: 'RO',
  since: '2.2.0', summary: 'Returns the length of a string value.', syntax: 'STRLEN key',
  execute(call) {
    const entry = call.findForRead(1);
    const keyspace = call.keyspaceOf(1);
    if (entry === 0) call.reply.integer(0);
    else if (call.hasType(keyspace, entry, ValueType.string)) call.reply.integer(valueLength(keyspace.arena, entry));
  },
});

function replyStringOrNil(call: Call, i: number, entry: number): void {
  const { arena } = call.keyspaceOf(i);
  if (entry === 0 || typeOf(arena, entry) !== ValueType.string) call.reply.nil();
  else call.reply.bulkIn(arena, valueOffset(arena, entry), valueLength(arena, entry));
}

function replyFirst(call: Call): void {
  replyStringOrNil(call, 1, call.findForRead(1));
}

/** Answers with the string value of key argument `i`, or WRONGTYPE. */
export function replyString(call: Call, i: number, entry: number): void {
  const keyspace = call.keyspaceOf(i);
  if (call.hasType(keyspace, entry, ValueType.string)) replyValue(call, i, entry);
}

/** Answers with the value of key argument `i`, which is a string. */
export function replyValue(call: Call, i: number, entry: number): void {
  const { arena } = call.keyspaceOf(i);
  call.reply.bulkIn(arena, valueOffset(arena, entry), valueLength(arena, entry));
}
