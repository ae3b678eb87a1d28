/** DEL, UNLINK, EXISTS, TOUCH, TYPE. */
import { typeOfKey } from '../../keyspace/entry.ts';
import { typeName } from '../../keyspace/family-types.ts';
import { logDelete } from '../log-change.ts';
import type { Call } from '../call/call.ts';
import { usualQuickArgc } from '../table/command.ts';
import { allKeys } from '../table/key-specs.ts';
import { shardRow } from './family.ts';

export const del = shardRow('del', {
  arity: -2, flags: ['write'], keys: allKeys('RM delete'),
  since: '1.0.0', summary: 'Deletes one or more keys.', syntax: 'DEL key [key ...]', complexity: 'O(N) with N keys to delete',
  tips: ['request_policy:multi_shard', 'response_policy:agg_sum'], quickArgc: usualQuickArgc,
  leavesValues: true,
  execute: removeKeys,
});

export const unlink = shardRow('unlink', {
  arity: -2, flags: ['write', 'fast'], keys: allKeys('RM delete'),
  since: '4.0.0', summary: 'Deletes one or more keys, large values bit by bit.', syntax: 'UNLINK key [key ...]',
  complexity: 'O(N) with N keys to delete',
  tips: ['request_policy:multi_shard', 'response_policy:agg_sum'],
  leavesValues: true,
  execute: removeKeys,
});

export const exists = shardRow('exists', {
  arity: -2, flags: ['readonly', 'fast'], keys: allKeys('RO'),
  since: '1.0.0', summary: 'Counts which of the keys exist.', syntax: 'EXISTS key [key ...]', complexity: 'O(N) with N keys to check',
  tips: ['request_policy:multi_shard', 'response_policy:agg_sum'],
  leavesValues: true,
  execute(call) {
    let count = 0;
    for (let i = 1; i < call.argc; i++) if (call.findUntouched(i) !== 0) count++;
    call.reply.integer(count);
  },
});

export const touch = shardRow('touch', {
  arity: -2, flags: ['readonly', 'fast'], keys: allKeys('RO'),
  since: '3.2.1', summary: 'Counts which of the keys exist, and marks them as just used.', syntax: 'TOUCH key [key ...]',
  complexity: 'O(N) with N keys to touch',
  tips: ['request_policy:multi_shard', 'response_policy:agg_sum'],
  leavesValues: true,
  execute(call) {
    let count = 0;
    for (let i = 1; i < call.argc; i++) {
      const entry = call.findUntouched(i);
      if (entry === 0) continue;
      // TOUCH marks the key even for a client with NO-TOUCH.
      call.touch(call.keyspaceOf(i), entry);
      count++;
    }
    call.reply.integer(count);
  },
});

export const type = shardRow('type', {
  arity: 2, flags: ['readonly', 'fast'], keys: 'RO',
  since: '1.0.0', summary: 'Tells the type of the value at a key.', syntax: 'TYPE key',
  leavesValues: true,
  execute(call) {
    const entry = call.findUntouched(1);
    call.reply.simple(entry === 0 ? 'none' : typeName(typeOfKey(call.keyspaceOf(1).arena, entry)));
  },
});

function removeKeys(call: Call): void {
  let count = 0;
  const several = call.argc > 2;
  if (several) call.effects.beginTransaction();
  for (let i = 1; i < call.argc; i++) {
    const entry = call.peek(i);
    if (entry === 0) continue;
    call.keyspaceOf(i).remove(call.db, call.slotOf(i), entry, call.knownHash(i));
    logDelete(call, i);
    count++;
  }
  if (several) call.effects.endTransaction();
  call.changes += count;
  call.reply.integer(count);
}
