/**
 * What the handlers of all sketches share: arguments, effects and replies. A handler with several items makes all changes, then
 * logs them, and replies last, since a reply may be abandoned halfway.
 */
import { parseDouble } from '../../base/parse-double.ts';
import type { Call } from '../../commands/call/call.ts';
import { emitValueAtomically } from '../../commands/emit-entry.ts';
import { beginEffect, noteChange } from '../../commands/log-change.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { wrongArity } from '../../protocol/errors.ts';

/** Returns argument `i` as a double, or NaN. */
export function doubleAt(call: Call, i: number): number {
  return parseDouble(call.bytes, call.offset(i), call.length(i));
}

/** Returns the index of the first argument from `first` on that is the word, or 0. Redis ignores the words that nobody looks for. */
export function indexOfWord(call: Call, first: number, lowerCaseWord: Uint8Array): number {
  for (let i = first; i < call.argc; i++) {
    if (call.is(i, lowerCaseWord)) return i;
  }
  return 0;
}

/** Returns the bytes of every `step`th argument behind the key. */
export function itemBytes(call: Call, step: number): number {
  let bytes = 0;
  for (let i = 2; i < call.argc; i += step) bytes += call.length(i);
  return bytes;
}

export function failArity(call: Call): void {
  call.fail(wrongArity(call.latin1(0).toLowerCase()));
}

/** Logs the command's arguments before `end` as its effect. Sketches have no keyspace events. */
export function logArguments(call: Call, name: string, end: number = call.argc): void {
  noteChange(call, 1, KeyEvent.unnamed);
  if (!call.effects.enabled) return;
  beginEffect(call, 1, name, end - 1);
  for (let i = 2; i < end; i++) call.effects.bytes(call.bytes, call.offset(i), call.length(i));
}

/** Logs the whole value of the first key as the effect. */
export function logValue(call: Call, entry: number): void {
  noteChange(call, 1, KeyEvent.unnamed);
  if (call.effects.enabled) emitValueAtomically(call.effects, call.db, call.keyspaceOf(1), entry);
}

/** Writes an error as an element of an array. */
export function replyItemError(call: Call, text: string): void {
  call.stats.countError(text);
  call.reply.error(text);
}

/** Replies with a map of integers, in the order of `fields`. */
export function replyInfo({ reply }: Call, fields: Readonly<Record<string, number | bigint | undefined>>): void {
  reply.map(Object.keys(fields).length);
  for (const [name, value] of Object.entries(fields)) {
    reply.simple(name);
    if (value === undefined) reply.nil();
    else reply.integer64(BigInt(value));
  }
}
