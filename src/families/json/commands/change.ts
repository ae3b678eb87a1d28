/**
 * How commands change the values at a path, all or none: every match is checked, and room is made sure of, before the first is changed.
 * The effect is the command itself, which has the same result wherever the document is the same. Where a Redis replica
 * would refuse the command, it is the whole document.
 */
import type { Call } from '../../../commands/call/call.ts';
import { emitValueAtomically } from '../../../commands/emit-entry.ts';
import { logDelete, logVerbatim, noteChange } from '../../../commands/log-change.ts';
import type { KeyEvent } from '../../../effects/key-events.ts';
import { eventNamed } from '../../family-code.ts';
import type { Editor } from '../document/editor.ts';
import { depthMax, JsonType, textBytesMax } from '../document/text.ts';
import type { Ref, Values } from '../document/values.ts';
import { isNumeric } from '../document/writer.ts';
import type { Documents } from '../documents.ts';
import { JsonError, noKey, tooDeep } from '../errors.ts';
import { type Matches, rootPlace } from '../path/matches.ts';
import { isSingular, type Path } from '../path/query.ts';
import { documentsOf, draft, findForWrite, select } from './target.ts';

/** The most bytes of the arena that a byte of text takes: `[0],` becomes a slot, a node and a block of items. */
const bytesPerTextByte = 32;
/** Room for a page of each size class, and for tables that grow. */
const overheadBytes = 4 * 2 ** 20;

/**
 * An effect whose name begins like this creates no path, whatever the directive says. Other servers ignore the case.
 */
export const exactPrefix = 'Json';

/** The name of a command in its effect, and its event. */
export interface Logged {
  readonly name: string;
  readonly event: KeyEvent;
}

/** A change to each value of some types. */
export interface Change<Result> {
  readonly accepts: (type: JsonType) => boolean;
  /** Throws JsonError if the change is not possible for a value that lies in `depth` containers. */
  readonly check?: (values: Values, ref: Ref, depth: number) => void;
  /** The most bytes of text that a value gains. */
  readonly addedBytes: number;
  /** Changes the value that the editor has reached, and never throws JsonError. Returns undefined if it has left it alone. */
  readonly apply: (editor: Editor, values: Values) => Result | undefined;
}

export function logged(name: string): Logged {
  return { name: name.toUpperCase(), event: eventNamed(name) };
}

export function log(call: Call, command: Logged, path: Path, name = effectName(command.name, path)): void {
  if (path.isStandard) logDocument(call, command);
  else logVerbatim(call, name, command.event);
}

/** Leaves the document of key argument `i` as the effect of a change. */
export function logDocument(call: Call, { event }: Logged, i = 1): void {
  if (!call.effects.enabled) return;
  const keyspace = call.keyspaceOf(i);
  const entry = call.findStored(keyspace, call.slotOf(i), i);
  if (entry === 0) return logDelete(call, i, event);
  noteChange(call, i, event);
  emitValueAtomically(call.effects, call.db, keyspace, entry);
}

/** Whether a match is a number in an array. Redis can neither merge into nor clear one in an array of integers. */
export function hasNumberElement(values: Values, matches: Matches): boolean {
  for (let match = 0; match < matches.count; match++) {
    const place = matches.place(match);
    if (place === rootPlace || !isNumeric(values.type(matches.ref(match)))) continue;
    if (values.type(matches.refAt(matches.parentOf(place))) === JsonType.array) return true;
  }
  return false;
}

/** Returns the name of a command's effect. Beside several matches of a name, a replay might find paths to create. */
export function effectName(name: string, { segments }: Path): string {
  const isPlain = isSingular(segments) || segments.at(-1)!.selectors[0]!.kind !== 'name';
  return isPlain ? name : exactPrefix + name.slice(exactPrefix.length);
}

/** Returns the entry of the command's key, which has to be there. */
export function existing(call: Call): number {
  const entry = findForWrite(call);
  if (entry === 0) throw new JsonError(noKey);
  return entry;
}

/** Makes a change to all matches that it accepts. Returns a result for each match, which is undefined for the others. */
export function changeMatches<Result>(call: Call, entry: number, path: Path, change: Change<Result>): (Result | undefined)[] {
  const documents = documentsOf(call);
  const { values } = documents;
  const matches = select(documents, entry, path);
  const isAccepted: boolean[] = [];
  const results: (Result | undefined)[] = [];
  for (let match = 0; match < matches.count; match++) {
    isAccepted.push(change.accepts(values.type(matches.ref(match))));
    results.push(undefined);
    if (isAccepted[match]) change.check?.(values, matches.ref(match), matches.depthOf(matches.place(match)));
  }
  if (!isAccepted.includes(true)) return results;
  if (matches.count > 1) assureRoom(call, 1, roomFor(documents, entry, matches.count * (Number.isFinite(change.addedBytes) ? change.addedBytes : draft.length)));
  documents.beginChange(entry);
  try {
    for (const match of matches.deepestFirst()) {
      if (isAccepted[match]) results[match] = change.apply(documents.reach(matches.place(match), change.addedBytes), values);
    }
  } finally {
    documents.endChange();
  }
  return results;
}

/** Logs the command if it has a result, and answers with all results, or for a legacy path with the last. */
export function replyResults<Result>(
  call: Call, command: Logged & { readonly noMatch: string }, path: Path, results: readonly (Result | undefined)[], reply: (result: Result) => void,
): void {
  const last = results.findLast((result) => result !== undefined);
  if (last !== undefined) log(call, command, path);
  if (path.isLegacy) {
    if (last === undefined) throw new JsonError(command.noMatch);
    return reply(last);
  }
  call.reply.array(results.length);
  for (const result of results) {
    if (result === undefined) call.reply.nil();
    else reply(result);
  }
}

/** Returns the bytes that the draft adds to a text, as `Editor.begin` wants them. */
export function draftBytes(): number {
  return draft.nodeCount > 0 ? Infinity : draft.length + 1;
}

/** Throws JsonError unless the draft's values may lie in `depth` containers. */
export function checkDepth(depth: number): void {
  if (draft.depth > 0 && depth + draft.depth > depthMax) throw new JsonError(tooDeep);
}

/**
 * Returns more bytes than changes need that add `textBytes` to a document, or to a new one if `entry` is 0. Its nodes may move to larger
 * blocks, and each change may turn a text into nodes.
 */
export function roomFor(documents: Documents, entry: number, textBytes: number): number {
  const usedBytes = entry === 0 ? 0 : documents.usedBytes(entry);
  return 4 * usedBytes + bytesPerTextByte * (textBytes + Math.min(usedBytes, (textBytes + 1) * textBytesMax));
}

/** Throws ArenaFullError unless the shard of key argument `i` has room for `bytes`. Commands that change in several steps ask first. */
export function assureRoom(call: Call, i: number, bytes: number): void {
  call.keyspaceOf(i).assureRoom(bytes + overheadBytes);
}

/** Returns the matches that lie in no other, each once. */
export function outermost(matches: Matches): number[] {
  if (matches.count === 1) return [0];
  const byRef = new Map<Ref, number>();
  for (let match = 0; match < matches.count; match++) byRef.set(matches.ref(match), match);
  return [...byRef.values()].filter((match) => !matches.hasAncestor(matches.place(match), byRef));
}
