/** Changes to fields of the hash at key argument 1, by the arguments that name them. */
import { KeyEvent } from '../../effects/key-events.ts';
import type { AddressList } from '../../structures/address-list.ts';
import type { Call } from '../call/call.ts';
import { beginEffect, logVerbatim, noteChange } from '../log-change.ts';
import { hasField } from './field.ts';

/** HSET of the command's own pairs of field and value, from argument 2 on. */
export function logSet(call: Call): void {
  if (!call.effects.enabled) return;
  logVerbatim(call, 'HSET', KeyEvent.hset);
  tellPairs(call, 2, call.argc);
}

/** HINCRBY with the command's own arguments. */
export function logIncrement(call: Call): void {
  if (!call.effects.enabled) return;
  logVerbatim(call, 'HINCRBY', KeyEvent.hincrby);
  tellPairs(call, 2, 3);
}

/** HDEL of the fields that the arguments in `fields` name. */
export function logRemoved(call: Call, fields: AddressList): void {
  noteChange(call, 1, KeyEvent.hdel);
  tellFields(call, fields);
  logRemoval(call, fields);
}

/** The effect of `logRemoved` alone. */
export function logRemoval(call: Call, fields: AddressList): void {
  beginEffect(call, 1, 'HDEL', 1 + fields.length);
  logNames(call, fields);
}

/** HPERSIST of the fields that the arguments in `fields` name. */
export function logPersisted(call: Call, fields: AddressList): void {
  noteChange(call, 1, KeyEvent.hpersist);
  tellFields(call, fields);
  beginEffect(call, 1, 'HPERSIST', 3 + fields.length);
  call.effects.text('FIELDS');
  call.effects.integer(fields.length);
  logNames(call, fields);
}

/** HPEXPIREAT of the fields that the arguments in `fields` name. */
export function logExpiries(call: Call, fields: AddressList, atMs: number): void {
  noteChange(call, 1, KeyEvent.hexpire);
  tellFields(call, fields);
  beginEffect(call, 1, 'HPEXPIREAT', 4 + fields.length);
  call.effects.integer(atMs);
  call.effects.text('FIELDS');
  call.effects.integer(fields.length);
  logNames(call, fields);
}

/** The HPEXPIREAT of the field that argument `i` names, if it expires: after the HSET that has taken its expiry away. */
export function logFieldExpiry(call: Call, entry: number, i: number): void {
  if (!hasField(call, entry, i)) return;
  const { expiryMs } = call.keyspaceOf(1).hashes;
  if (expiryMs === 0) return;
  beginEffect(call, 1, 'HPEXPIREAT', 5);
  call.effects.integer(expiryMs);
  call.effects.text('FIELDS');
  call.effects.integer(1);
  call.effects.bytes(call.bytes, call.offset(i), call.length(i));
}

/** Names to subscribers, if they want to know, the fields that the last event is about: every other argument from `first` to before `end`. */
export function tellPairs(call: Call, first: number, end: number): void {
  const { news } = call;
  if (news?.takesFields !== true) return;
  for (let i = first; i < end; i += 2) news.field(call.bytes, call.offset(i), call.length(i));
}

/** Names to subscribers, if they want to know, the fields that the last event is about: the arguments in `fields`. */
function tellFields(call: Call, fields: AddressList): void {
  const { news } = call;
  if (news?.takesFields !== true) return;
  for (let at = 0; at < fields.length; at++) news.field(call.bytes, call.offset(fields.at(at)), call.length(fields.at(at)));
}

function logNames(call: Call, fields: AddressList): void {
  if (!call.effects.enabled) return;
  for (let at = 0; at < fields.length; at++) call.effects.bytes(call.bytes, call.offset(fields.at(at)), call.length(fields.at(at)));
}
