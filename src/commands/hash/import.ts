/**
 * HIMPORT: hashes that all have the same fields, whose names are told once and kept for the connection.
 * The door keeps them; SET takes them along to its shard as a last argument.
 */
import { KeyEvent } from '../../effects/key-events.ts';
import { typeOf, ValueType } from '../../keyspace/entry.ts';
import { NewField } from '../../keyspace/hashes/new-field.ts';
import * as errors from '../../protocol/errors.ts';
import { beginEffect, logBlessedValue, noteChange } from '../log-change.ts';
import type { Call } from '../call/call.ts';
import type { AnyDoorCall } from '../call/door-call.ts';
import { handledElement } from '../call/weights.ts';
import { oneKey } from '../table/key-specs.ts';
import { Fieldsets, FieldsetReader } from './fieldsets.ts';
import { anyDoorRow, containerRow, shardRow } from './family.ts';

const since = '8.10.0';
const noFieldset = new Uint8Array(0);
const fieldset = new FieldsetReader();
const given = new NewField();

export const himport = containerRow('himport', {
  acl: ['hash'],
  since, summary: 'Holds the commands that make hashes of the same fields.', syntax: 'HIMPORT', complexity: 'Depends on subcommand.',
  subcommands: [
    anyDoorRow('discard', {
      arity: 3, flags: [],
      since, summary: 'Forgets a fieldset.', syntax: 'HIMPORT DISCARD fieldset-name',
      isNotForScripts: true,
      execute(call) {
        call.reply.integer(call.session.modes.fieldsets?.discard(call.latin1(2)) === true ? 1 : 0);
      },
    }),
    anyDoorRow('discardall', {
      arity: 2, flags: [],
      since, summary: 'Forgets all fieldsets of the connection.', syntax: 'HIMPORT DISCARDALL', complexity: 'O(N) with N fieldsets',
      isNotForScripts: true,
      execute({ session, reply }) {
        reply.integer(session.modes.fieldsets?.size ?? 0);
        session.modes.fieldsets?.clear();
      },
    }),
    anyDoorRow('prepare', {
      arity: -4, flags: ['denyoom'],
      since, summary: 'Keeps the names of fields for the connection.', syntax: 'HIMPORT PREPARE fieldset-name field [field ...]',
      complexity: 'O(N) with N fields',
      isNotForScripts: true,
      execute: prepare,
    }),
    shardRow('set', {
      arity: -5, flags: ['write', 'denyoom'], keys: oneKey('OW update', 2),
      since, summary: 'Makes a hash of the fields of a fieldset.', syntax: 'HIMPORT SET key fieldset-name value [value ...]',
      complexity: 'O(N) with N fields',
      weigh: (call) => call.argc * handledElement,
      sessionArgument: ({ modes: { fieldsets } }, request) => fieldsets?.packed(request.text(3)) ?? noFieldset,
      execute: set,
    }),
  ],
});

function prepare(call: AnyDoorCall): void {
  const { session } = call;
  const fields: Uint8Array[] = [];
  const names = new Set<string>();
  for (let i = 3; i < call.argc; i++) {
    fields.push(call.bytes(i));
    names.add(call.latin1(i));
  }
  if (names.size < fields.length) return call.fail(errors.fieldTwiceInFieldset);
  session.modes.fieldsets ??= new Fieldsets();
  if (!session.modes.fieldsets.keep(call.latin1(2), fields)) return call.fail(errors.fieldsetsTooLarge);
  call.reply.ok();
}

/** The fieldset is the last argument. Whatever the key held is replaced if it is a hash. */
function set(call: Call): void {
  const keyspace = call.keyspaceOf(2);
  const names = --call.argc;
  const old = call.findForWrite(2);
  if (old !== 0 && typeOf(keyspace.arena, old) !== ValueType.hash) return call.failType();
  if (call.length(names) === 0) return call.fail(errors.noFieldset);
  if (countFields(call, names) !== call.argc - 4) return call.fail(errors.fieldsetMismatch);
  const entry = keyspace.prepare(call.bytes, call.offset(2), call.length(2), ValueType.hash, 'none');
  try {
    fill(call, entry, names);
  } catch (error) {
    keyspace.discard(entry);
    throw error;
  }
  keyspace.install(call.db, call.slotOf(2), old, entry);
  call.touch(keyspace, entry);
  if (call.effects.enabled) logSet(call, names, old !== 0);
  call.changes++;
  call.reply.ok();
}

function countFields(call: Call, names: number): number {
  let count = 0;
  startFields(call, names);
  while (fieldset.next()) count++;
  return count;
}

function fill(call: Call, entry: number, names: number): void {
  const { hashes } = call.keyspaceOf(2);
  hashes.begin(entry);
  startFields(call, names);
  hashes.beginBatch(entry, call.argc - 4);
  try {
    for (let i = 4; fieldset.next(); i++) {
      hashes.set(entry, given.named(fieldset.bytes, fieldset.offset, fieldset.length).of(call.bytes, call.offset(i), call.length(i)));
    }
  } finally {
    hashes.endBatch();
  }
}

/** The effects are an HSET, after a DEL of what it replaces; for a blessed key it is the whole value. */
function logSet(call: Call, names: number, hasOld: boolean): void {
  const { effects } = call;
  noteChange(call, 2, KeyEvent.hset);
  tellFields(call, names);
  if (hasOld && logBlessedValue(call, 2)) return;
  if (hasOld) effects.beginTransaction();
  if (hasOld) beginEffect(call, 2, 'DEL', 1);
  beginEffect(call, 2, 'HSET', 1 + (call.argc - 4) * 2);
  startFields(call, names);
  for (let i = 4; fieldset.next(); i++) {
    effects.bytes(fieldset.bytes, fieldset.offset, fieldset.length);
    effects.bytes(call.bytes, call.offset(i), call.length(i));
  }
  if (hasOld) effects.endTransaction();
}

/** Names the fields to subscribers if they want to know them, the shorter before the longer. */
function tellFields(call: Call, names: number): void {
  const { news } = call;
  if (news?.takesFields !== true) return;
  const fields: Uint8Array[] = [];
  startFields(call, names);
  while (fieldset.next()) fields.push(fieldset.bytes.subarray(fieldset.offset, fieldset.offset + fieldset.length));
  fields.sort((a, b) => a.length - b.length || Buffer.compare(a, b));
  for (const field of fields) news.field(field, 0, field.length);
}

function startFields(call: Call, names: number): void {
  fieldset.start(call.bytes, call.offset(names), call.length(names));
}
