/** Single fields, named by an argument, of the hash at key argument 1. */
import { isOverdue } from '../../keyspace/hashes/field-record.ts';
import { NewField } from '../../keyspace/hashes/new-field.ts';
import type { Call } from '../call/call.ts';
import { replyElement } from '../call/element.ts';

const given = new NewField();

/** Whether the hash, if there is one, has the field that argument `i` names; it is read then. */
export function hasField(call: Call, entry: number, i: number): boolean {
  if (entry === 0) return false;
  const { hashes } = call.keyspaceOf(1);
  return hashes.find(entry, call.bytes, call.offset(i), call.length(i)) && !isOverdue(hashes.expiryMs, call.nowMs);
}

/** Answers with the value of the field that argument `i` names, or nil (false); `entry` may be 0. */
export function replyValueOf(call: Call, entry: number, i: number): boolean {
  const isFound = hasField(call, entry, i);
  if (isFound) replyElement(call, call.keyspaceOf(1).hashes.value);
  else call.reply.nil();
  return isFound;
}

/** Does so for all arguments from `first` on. Applications mostly name fields in the order in which they set them, so one pass finds all. */
export function replyValuesOf(call: Call, entry: number, first: number): void {
  const { hashes } = call.keyspaceOf(1);
  for (let i = first, from = 0; i < call.argc; i++) {
    const isFound = entry !== 0 && hashes.find(entry, call.bytes, call.offset(i), call.length(i), from);
    if (isFound && !isOverdue(hashes.expiryMs, call.nowMs)) {
      from = hashes.foundAt;
      replyElement(call, hashes.value);
    } else {
      call.reply.nil();
    }
  }
}

/** Sets the field that argument `field` names to argument `value`; true when it is new. */
export function setField(call: Call, entry: number, field: number, value: number, keepsExpiry: boolean): boolean {
  const { bytes } = call;
  given.named(bytes, call.offset(field), call.length(field)).of(bytes, call.offset(value), call.length(value), keepsExpiry);
  return call.keyspaceOf(1).hashes.set(entry, given);
}

/** Lets the field that argument `i` names, which there is, expire at a time; never for 0. */
export function setFieldExpiry(call: Call, entry: number, i: number, atMs: number): void {
  call.keyspaceOf(1).hashes.setExpiry(entry, call.bytes, call.offset(i), call.length(i), atMs);
}

/** Removes the field that argument `i` names; false if there is none. */
export function removeField(call: Call, entry: number, i: number): boolean {
  return call.keyspaceOf(1).hashes.remove(entry, call.bytes, call.offset(i), call.length(i));
}
