/** Single fields, named by an argument, of the hash at key argument 1. */
import { isOverdue } from '../../keyspace/hashes/field-record.ts';
import { NewField } from '../../keyspace/hashes/new-field.ts';
import type { Call } from '../call/call.ts';
import { replyElement } from '../call/element.ts';

const newField = new NewField();

/** Returns what `act` does in a batch of the hash, which names `count` fields (Hashes.beginBatch). `entry` may be 0. */
export function inBatch<Given, Result>(
  call: Call, entry: number, count: number, act: (call: Call, entry: number, given: Given) => Result, given: Given,
): Result {
  const { hashes } = call.keyspaceOf(1);
  hashes.beginBatch(entry, count);
  try {
    return act(call, entry, given);
  } finally {
    hashes.endBatch();
  }
}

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

/** Returns the field that argument `i` names, with the next argument as its value. It is good until the next call. */
export function pairAt(call: Call, i: number, keepsExpiry: boolean): NewField {
  const { bytes } = call;
  return newField.named(bytes, call.offset(i), call.length(i)).of(bytes, call.offset(i + 1), call.length(i + 1), keepsExpiry);
}

/** Lets the field that argument `i` names, which there is, expire at a time; never for 0. */
export function setFieldExpiry(call: Call, entry: number, i: number, atMs: number): void {
  call.keyspaceOf(1).hashes.setExpiry(entry, call.bytes, call.offset(i), call.length(i), atMs);
}

/** Removes the field that argument `i` names; false if there is none. */
export function removeField(call: Call, entry: number, i: number): boolean {
  return call.keyspaceOf(1).hashes.remove(entry, call.bytes, call.offset(i), call.length(i));
}
