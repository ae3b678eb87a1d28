/** PHDEL and PHPATHDEL. With the last path goes the key, whose value is then freed as that of any key that is deleted. */
import { KeyEvent } from '../../effects/key-events.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../../commands/call/call.ts';
import { logVerbatim, noteChange } from '../../commands/log-change.ts';
import { findPath } from './paths.ts';
import { pathHashType, pathHashesOf, events } from './type.ts';

const withSubpathsWord = wordBytes('withsubpaths');

export function phdel(call: Call): void {
  const entry = call.findForWrite(1);
  const keyspace = call.keyspaceOf(1);
  if (entry !== 0 && !call.hasType(keyspace, entry, pathHashType)) return;
  const node = findPath(call, entry, 2);
  if (node === 0) return call.reply.integer(0);
  const { hashes } = keyspace;
  const pathHashes = pathHashesOf(keyspace);
  let count = call.argc === 3 ? 1 : 0;
  hashes.beginBatch(node, call.argc - 3);
  try {
    for (let i = 3; i < call.argc; i++) {
      if (pathHashes.removeField(entry, node, call.bytes, call.offset(i), call.length(i))) count++;
    }
  } finally {
    pathHashes.endBatch(entry);
  }
  const isPathOver = call.argc === 3 || hashes.length(node) === 0;
  const isKeyOver = isPathOver && pathHashes.length(entry) === 1;
  if (isPathOver && !isKeyOver) pathHashes.remove(entry, node);
  if (count > 0) finish(call, entry, isKeyOver, 'PHDEL', events.phdel);
  call.changes += count;
  call.reply.integer(count);
}

export function phpathdel(call: Call): void {
  const isPrefix = call.argc === 4 && call.is(3, withSubpathsWord);
  if (call.argc > 3 && !isPrefix) return call.fail(errors.syntax);
  const entry = call.findForWrite(1);
  const keyspace = call.keyspaceOf(1);
  if (entry === 0) return call.reply.integer(0);
  if (!call.hasType(keyspace, entry, pathHashType)) return;
  const pathHashes = pathHashesOf(keyspace);
  const node = isPrefix ? pathHashes.below(entry, call.bytes, call.offset(2), call.length(2)) : findPath(call, entry, 2);
  if (node === 0) return call.reply.integer(0);
  const count = isPrefix ? pathHashes.countBelow(entry, node) : 1;
  const isKeyOver = count === pathHashes.length(entry);
  if (!isKeyOver && isPrefix) pathHashes.removeBelow(entry, node, count);
  else if (!isKeyOver) pathHashes.remove(entry, node);
  finish(call, entry, isKeyOver, 'PHPATHDEL', events.phpathdel);
  call.changes += count;
  call.reply.integer(count);
}

/** Leaves the command as the effect, and removes the key if nothing is to stay of it. Replay removes it by itself. */
function finish(call: Call, entry: number, isKeyOver: boolean, name: string, event: KeyEvent): void {
  logVerbatim(call, name, event);
  if (!isKeyOver) return;
  call.keyspaceOf(1).remove(call.db, call.slotOf(1), entry);
  noteChange(call, 1, KeyEvent.del);
}
