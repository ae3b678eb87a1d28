/** GETDEL and GETEX: the value, and the key's end or its new expiry in one step. */
import type { Int64 } from '../../base/int64.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import type { Call } from '../call/call.ts';
import { beginEffect, logDelete, noteChange } from '../log-change.ts';
import { CommandOptions } from '../call/options.ts';
import { ExpiryOptions } from './expiry-options.ts';
import { replyValue } from './get.ts';
import { shardRow } from './family.ts';

const options = new CommandOptions();
const lifetime = options.group();
const expiry = new ExpiryOptions(options, lifetime);
const persist = options.flag('persist', lifetime);

export const getdel = shardRow('getdel', {
  arity: 2, flags: ['write', 'fast'], keys: 'RW access delete',
  since: '6.2.0', summary: 'Returns the string value of a key and removes the key.', syntax: 'GETDEL key',
  execute(call) {
    const entry = call.findForRead(1);
    if (entry === 0) call.reply.nil();
    else if (call.hasType(call.keyspaceOf(1), entry, ValueType.string)) replyAndRemove(call, entry);
  },
});

export const getex = shardRow('getex', {
  arity: -2, flags: ['write', 'fast'], keys: 'RW access update',
  since: '6.2.0', summary: 'Returns the string value of a key and sets or removes its expiry.',
  syntax: 'GETEX key [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT unix-time-milliseconds | PERSIST]',
  execute(call) {
    if (!options.read(call, 2)) return;
    const entry = call.findForRead(1);
    if (entry === 0) {
      call.reply.nil();
      return;
    }
    if (!call.hasType(call.keyspaceOf(1), entry, ValueType.string)) return;
    if (expiry.isGiven) {
      const atMs = expiry.read(call, 'getex');
      if (atMs !== undefined) replyAndExpire(call, entry, atMs);
    } else {
      replyValue(call, 1, entry);
      if (persist.at !== 0 && call.keyspaceOf(1).clearExpiry(call.db, call.slotOf(1), entry)) logPersist(call);
    }
  },
});

/** Answers with a string and removes the key. */
function replyAndRemove(call: Call, entry: number): void {
  replyValue(call, 1, entry);
  call.keyspaceOf(1).remove(call.db, call.slotOf(1), entry);
  logDelete(call, 1);
}

function replyAndExpire(call: Call, entry: number, atMs: Int64): void {
  if (atMs <= call.nowMs) {
    replyAndRemove(call, entry);
    return;
  }
  replyValue(call, 1, call.keyspaceOf(1).setExpiry(call.db, call.slotOf(1), entry, atMs));
  if (!call.effects.enabled) return;
  noteChange(call, 1, KeyEvent.expire);
  beginEffect(call, 1, 'PEXPIREAT', 2);
  if (typeof atMs === 'number') call.effects.integer(atMs);
  else call.effects.text(atMs.toString());
}

function logPersist(call: Call): void {
  if (!call.effects.enabled) return;
  noteChange(call, 1, KeyEvent.persist);
  beginEffect(call, 1, 'PERSIST', 1);
}
