/** PHGET, PHMGET, PHGETALL, PHPATHEXISTS and PHPATHCOUNT. */
import { wordBytes } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import { wrongTypeEntry } from '../../commands/call/collection.ts';
import { replyValueOf } from '../../commands/hash/field.ts';
import { Part, replyAll } from '../../commands/hash/reply-all.ts';
import { countInGroups, endOfGroup, findPath, findPathHash } from './paths.ts';
import type { Call } from '../../commands/call/call.ts';
import { pathHashesOf } from './type.ts';

const prefixWord = wordBytes('prefix');

export function phget(call: Call): void {
  const entry = findPathHash(call);
  if (entry === wrongTypeEntry) return;
  const node = findPath(call, entry, 2);
  call.reply.array(call.argc - 3);
  replyValues(call, node, 3, call.argc);
}

export function phmget(call: Call): void {
  const count = countInGroups(call, 1);
  if (count === 0) return;
  const entry = findPathHash(call);
  if (entry === wrongTypeEntry) return;
  call.reply.array(count);
  for (let i = 2; i < call.argc;) {
    const node = findPath(call, entry, i);
    const end = endOfGroup(call, i, 1);
    replyValues(call, node, i + 3, end);
    i = end;
  }
}

/** Answers with the values of the fields in the arguments from `first` to before `end`. */
function replyValues(call: Call, node: number, first: number, end: number): void {
  const { hashes } = call.keyspaceOf(1);
  hashes.beginBatch(node, end - first);
  try {
    for (let i = first; i < end; i++) replyValueOf(call, node, i);
  } finally {
    hashes.endBatch();
  }
}

export function phgetall(call: Call): void {
  const entry = findPathHash(call);
  if (entry !== wrongTypeEntry) replyAll(call, findPath(call, entry, 2), Part.both);
}

export function phpathexists(call: Call): void {
  const entry = findPathHash(call);
  if (entry !== wrongTypeEntry) call.reply.integer(findPath(call, entry, 2) === 0 ? 0 : 1);
}

export function phpathcount(call: Call): void {
  if (call.argc !== 2 && !(call.argc === 4 && call.is(2, prefixWord))) return call.fail(errors.syntax);
  const entry = findPathHash(call);
  if (entry === wrongTypeEntry) return;
  if (entry === 0) return call.reply.integer(0);
  const pathHashes = pathHashesOf(call.keyspaceOf(1));
  const top = call.argc === 2 ? pathHashes.rootOf(entry) : pathHashes.below(entry, call.bytes, call.offset(3), call.length(3));
  call.reply.integer(top === 0 ? 0 : pathHashes.countBelow(entry, top));
}
