/** HGET, HMGET, HEXISTS, HSTRLEN, HLEN, HGETALL, HKEYS and HVALS. */
import type { Call } from '../call/call.ts';
import { wrongTypeEntry } from '../call/collection.ts';
import { Extent } from '../call/extent-kinds.ts';
import { liveLength } from '../call/overdue-fields.ts';
import { hasField, inBatch, replyValueOf } from './field.ts';
import { findHash } from './key.ts';
import { Part, replyAll } from './reply-all.ts';
import { shardRow } from './family.ts';

export const hget = shardRow('hget', {
  arity: 3, flags: ['readonly', 'fast'], keys: 'RO access',
  since: '2.0.0', summary: 'Returns the value of a field.', syntax: 'HGET key field',
  execute(call) {
    const entry = findHash(call);
    if (entry !== wrongTypeEntry) replyValueOf(call, entry, 2);
  },
});

export const hmget = shardRow('hmget', {
  arity: -3, flags: ['readonly', 'fast'], keys: 'RO access',
  since: '2.0.0', summary: 'Returns the values of several fields.', syntax: 'HMGET key field [field ...]',
  complexity: 'O(N) with N fields asked for',
  execute(call) {
    const entry = findHash(call);
    if (entry === wrongTypeEntry) return;
    call.reply.array(call.argc - 2);
    inBatch(call, entry, call.argc - 2, replyValuesFrom, 2);
  },
});

export const hexists = shardRow('hexists', {
  arity: 3, flags: ['readonly', 'fast'], keys: 'RO',
  since: '2.0.0', summary: 'Tells whether a hash has a field.', syntax: 'HEXISTS key field',
  execute(call) {
    const entry = findHash(call);
    if (entry !== wrongTypeEntry) call.reply.integer(hasField(call, entry, 2) ? 1 : 0);
  },
});

export const hstrlen = shardRow('hstrlen', {
  arity: 3, flags: ['readonly', 'fast'], keys: 'RO',
  since: '3.2.0', summary: 'Tells how long the value of a field is.', syntax: 'HSTRLEN key field',
  execute(call) {
    const entry = findHash(call);
    if (entry !== wrongTypeEntry) call.reply.integer(hasField(call, entry, 2) ? call.keyspaceOf(1).hashes.value.byteLength() : 0);
  },
});

export const hlen = shardRow('hlen', {
  arity: 2, flags: ['readonly', 'fast'], keys: 'RO',
  since: '2.0.0', summary: 'Tells how many fields a hash has.', syntax: 'HLEN key',
  execute(call) {
    const entry = findHash(call);
    if (entry !== wrongTypeEntry) call.reply.integer(liveLength(call, call.keyspaceOf(1), entry));
  },
});

export const hgetall = shardRow('hgetall', {
  arity: 2, flags: ['readonly'], keys: 'RO access',
  since: '2.0.0', summary: 'Returns all fields with their values.', syntax: 'HGETALL key', complexity: 'O(N) with N fields',
  tips: ['nondeterministic_output_order'], extent: Extent.value,
  execute: (call) => replyParts(call, Part.both),
});

export const hkeys = shardRow('hkeys', {
  arity: 2, flags: ['readonly'], keys: 'RO access',
  since: '2.0.0', summary: 'Returns the names of all fields.', syntax: 'HKEYS key', complexity: 'O(N) with N fields',
  tips: ['nondeterministic_output_order'], extent: Extent.value,
  execute: (call) => replyParts(call, Part.field),
});

export const hvals = shardRow('hvals', {
  arity: 2, flags: ['readonly'], keys: 'RO access',
  since: '2.0.0', summary: 'Returns the values of all fields.', syntax: 'HVALS key', complexity: 'O(N) with N fields',
  tips: ['nondeterministic_output_order'], extent: Extent.value,
  execute: (call) => replyParts(call, Part.value),
});

function replyParts(call: Call, part: Part): void {
  const entry = findHash(call);
  if (entry !== wrongTypeEntry) replyAll(call, entry, part);
}

function replyValuesFrom(call: Call, entry: number, first: number): void {
  for (let i = first; i < call.argc; i++) replyValueOf(call, entry, i);
}
