/** PHSET and PHMSET. */
import { NewField } from '../../keyspace/hashes/new-field.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../../commands/call/call.ts';
import { createCollection, findCollectionForWrite, wrongTypeEntry } from '../../commands/call/collection.ts';
import { hasField, inBatch } from '../../commands/hash/field.ts';
import { bytesOfFields, bytesToGrow } from '../../commands/hash/key.ts';
import { beginEffect, logVerbatim, noteChange } from '../../commands/log-change.ts';
import { countInGroups, endOfGroup, findPath } from './paths.ts';
import { pathHashType, pathHashesOf, events } from './type.ts';

const [fnxWord, fxxWord] = [wordBytes('fnx'), wordBytes('fxx')];
/** The first field of a PHSET with a condition. */
const firstConditional = 6;
const given = new NewField();

export function phset(call: Call): void {
  const wantsFields = call.is(3, fxxWord);
  const isConditional = wantsFields || call.is(3, fnxWord);
  const group = isConditional ? 3 : 2;
  const end = endOfGroup(call, group, 2);
  if (end === 0) return;
  if (end < call.argc) return call.fail(errors.syntax);
  const found = findCollectionForWrite(call, 1, pathHashType);
  if (found === wrongTypeEntry) return;
  const node = findPath(call, found, 2);
  if (isConditional && !inBatch(call, node, (end - firstConditional) / 2, isMet, wantsFields)) return call.reply.nil();
  setFields(call, openPathHash(call, found, bytesToGrow(call, node)), 2, group + 3, end);
  logSet(call, group + 1);
  call.changes += (end - group - 3) / 2;
  call.reply.ok();
}

function isMet(call: Call, node: number, wantsFields: boolean): boolean {
  for (let i = firstConditional; i < call.argc; i += 2) if (hasField(call, node, i) !== wantsFields) return false;
  return true;
}

export function phmset(call: Call): void {
  const count = countInGroups(call, 2);
  if (count === 0) return;
  const found = findCollectionForWrite(call, 1, pathHashType);
  if (found === wrongTypeEntry) return;
  let growth = 0;
  for (let i = 2; i < call.argc; i = endOfGroup(call, i, 2)) growth += bytesToGrow(call, findPath(call, found, i));
  const entry = openPathHash(call, found, growth);
  for (let i = 2; i < call.argc;) {
    const end = endOfGroup(call, i, 2);
    setFields(call, entry, i, i + 3, end);
    i = end;
  }
  logVerbatim(call, 'PHMSET', events.phmset);
  call.changes += count;
  call.reply.ok();
}

/** Returns the path hash `found`, or a new one for 0. Throws ArenaFullError unless there is room for all fields and `growth` bytes. */
function openPathHash(call: Call, found: number, growth: number): number {
  const keyspace = call.keyspaceOf(1);
  keyspace.assureRoom(bytesOfFields(call) + growth);
  if (found !== 0) return found;
  const entry = createCollection(call, 1, pathHashType);
  pathHashesOf(keyspace).begin(entry);
  return entry;
}

/** Sets the fields in the arguments from `first` to before `end`, each with its value behind it, at the path in argument `path`. */
function setFields(call: Call, entry: number, path: number, first: number, end: number): void {
  const { bytes } = call;
  const pathHashes = pathHashesOf(call.keyspaceOf(1));
  const node = pathHashes.open(entry, bytes, call.offset(path), call.length(path));
  call.keyspaceOf(1).hashes.beginBatch(node, (end - first) / 2);
  try {
    for (let i = first; i < end; i += 2) {
      given.named(bytes, call.offset(i), call.length(i)).of(bytes, call.offset(i + 1), call.length(i + 1));
      pathHashes.set(entry, node, given);
    }
  } finally {
    pathHashes.endBatch(entry);
  }
}

/** Leaves the command without its condition, which was met. The word FIELDS is argument `first`. */
function logSet(call: Call, first: number): void {
  if (!call.effects.enabled) return;
  noteChange(call, 1, events.phset);
  beginEffect(call, 1, 'PHSET', 2 + call.argc - first);
  call.effects.bytes(call.bytes, call.offset(2), call.length(2));
  for (let i = first; i < call.argc; i++) call.effects.bytes(call.bytes, call.offset(i), call.length(i));
}
