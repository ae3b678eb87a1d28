/** DELEX, DELIFEQ and DIGEST: removing a key if its value is the expected one. */
import { ValueType, typeOf } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../call/call.ts';
import { logDelete } from '../log-change.ts';
import { conditionKindAt, digestLength, digestOf, equalsArgument, meetsCondition } from './condition.ts';
import { shardRow } from './family.ts';

export const digest = shardRow('digest', {
  arity: 2, flags: ['readonly', 'fast'], keys: 'RO access',
  since: '8.4.0', summary: 'Returns the XXH3 digest of a string value in hexadecimal.', syntax: 'DIGEST key',
  complexity: 'O(N) where N is the length of the string value.',
  execute(call) {
    const entry = call.findForRead(1);
    const keyspace = call.keyspaceOf(1);
    if (entry === 0) return call.reply.nil();
    if (call.hasType(keyspace, entry, ValueType.string)) call.reply.bulk(digestOf(keyspace, entry), 0, digestLength);
  },
});

export const delex = shardRow('delex', {
  arity: -2, flags: ['write', 'fast'], keys: 'RW delete variable_flags',
  keyUses: [{ options: ['ifeq', 'ifne', 'ifdeq', 'ifdne'], flags: ['RW', 'delete'] }, { flags: ['RM', 'delete'] }],
  since: '8.4.0', summary: 'Removes a key, on a condition about its string value or its digest.',
  syntax: 'DELEX key [IFEQ ifeq-value | IFNE ifne-value | IFDEQ ifdeq-digest | IFDNE ifdne-digest]',
  complexity: 'O(1) for IFEQ/IFNE, O(N) for IFDEQ/IFDNE where N is the length of the string value.',
  execute(call) {
    if (call.argc !== 2 && call.argc !== 4) {
      call.fail(errors.wrongArity('delex'));
      return;
    }
    const entry = call.findForWrite(1);
    const keyspace = call.keyspaceOf(1);
    const isWanted = entry !== 0 && (call.argc === 2 || judge(call, keyspace, entry));
    if (isWanted !== undefined) removeIf(call, keyspace, entry, isWanted);
  },
});

export const delifeq = shardRow('delifeq', {
  arity: 3, flags: ['write', 'fast'], keys: 'RM delete',
  since: '9.0.0', summary: 'Removes a key if its string value is the given one.', syntax: 'DELIFEQ key value',
  execute(call) {
    const entry = call.findForWrite(1);
    const keyspace = call.keyspaceOf(1);
    if (entry !== 0 && !call.hasType(keyspace, entry, ValueType.string)) return;
    removeIf(call, keyspace, entry, entry !== 0 && equalsArgument(call, keyspace, entry, 2));
  },
});

/** Whether the key meets DELEX's condition; undefined after an error reply. */
function judge(call: Call, keyspace: Keyspace, entry: number): boolean | undefined {
  if (typeOf(keyspace.arena, entry) !== ValueType.string) {
    call.fail(errors.conditionNeedsString);
    return undefined;
  }
  const kind = conditionKindAt(call, 2);
  if (kind === undefined) {
    call.fail(errors.invalidCondition);
    return undefined;
  }
  return meetsCondition(call, keyspace, entry, kind, 3);
}

function removeIf(call: Call, keyspace: Keyspace, entry: number, isWanted: boolean): void {
  if (isWanted) {
    keyspace.remove(call.db, call.slotOf(1), entry);
    logDelete(call, 1);
  }
  call.reply.integer(isWanted ? 1 : 0);
}
