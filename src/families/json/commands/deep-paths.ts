/**
 * With `json-auto-create-deep-paths`, a write first gives the document the members that its path ends with, and then runs as if they had been there.
 * The last gets a starting value, and those before it are objects.
 */
import type { Call } from '../../../commands/call/call.ts';
import { emitValueAtomically } from '../../../commands/emit-entry.ts';
import { noteChange } from '../../../commands/log-change.ts';
import { KeyEvent } from '../../../effects/key-events.ts';
import { directiveValue, type Handler } from '../../family-code.ts';
import { memberOverheadBytes } from '../document/editor.ts';
import { depthMax, JsonType, typeOfText } from '../document/text.ts';
import { JsonError, tooDeep } from '../errors.ts';
import type { Path, Segment } from '../path/query.ts';
import { assureRoom, roomFor } from './change.ts';
import { documentsOf, draft, findForWrite, parseArgument, pathAt, select } from './target.ts';

export const createsPaths = directiveValue('json-auto-create-deep-paths');

const below: Segment = { isRecursive: true, selectors: [{ kind: 'all' }] };

/** Returns a handler that first creates the path in argument 2. Its values, from `valueAt` on, have to be of a type that `takes` accepts. */
export function seeding(handler: Handler, seed: string, valueAt: number, takes: (type: JsonType, call: Call) => boolean): Handler {
  return (call) => {
    const entry = createsPaths(call) === 1 && call.argc > valueAt ? findForWrite(call) : 0;
    if (entry === 0) return handler(call);
    for (let i = valueAt; i < call.argc; i++) parseArgument(call, i);
    const isSeeded = takes(typeOfText(draft.bytes, 0), call) && createPath(call, 1, entry, seed, draft.depth + Number(seed === '[]'));
    draft.clear();
    return isSeeded ? afterSeeding(call, entry, handler) : handler(call);
  };
}

/** What a command has created stays if it fails at another match, so the document is logged then. */
export function afterSeeding(call: Call, entry: number, handler: Handler): void {
  try {
    handler(call);
  } catch (error) {
    noteChange(call, 1, KeyEvent.unnamed);
    if (call.effects.enabled) emitValueAtomically(call.effects, call.db, call.keyspaceOf(1), entry);
    throw error;
  }
}

/** Returns the names with which a path ends. Only the first may be behind `..`. */
export function lastNames({ segments }: Path): Uint8Array[] {
  const names: Uint8Array[] = [];
  for (const { isRecursive, selectors: [only, ...others] } of segments.toReversed()) {
    if (only?.kind !== 'name' || others.length > 0) break;
    names.unshift(only.name);
    if (isRecursive) break;
  }
  return names;
}

/** Creates what the path behind a key argument lacks, for a value with `valueDepth` levels. Returns whether anything was missing. */
export function createPath(call: Call, key: number, entry: number, seed: string, valueDepth: number): boolean {
  const path = pathAt(call, key + 1);
  const names = lastNames(path);
  const head = path.segments.slice(0, path.segments.length - names.length);
  const starts = path.segments[head.length]?.isRecursive === true ? [[...head, below], head] : [head];
  const parentsOf = (start: readonly Segment[], level: number): Path =>
    ({ ...path, segments: [...start, ...names.slice(0, level).map((name): Segment => ({ isRecursive: false, selectors: [{ kind: 'name', name }] }))] });
  for (const start of names.length === 0 ? [] : starts) {
    const matches = select(documentsOf(call, key), entry, parentsOf(start, 0));
    for (let i = 0; i < matches.count; i++) if (matches.depthOf(matches.place(i)) + names.length + valueDepth > depthMax) throw new JsonError(tooDeep);
  }
  // The deepest level comes first, so that no step finds what another has created.
  const steps = starts.flatMap((start) => names.map((_, level) => ({ parents: parentsOf(start, level), missing: names.slice(level) })).toReversed());
  return steps.filter((step) => addMissing(call, key, entry, step, seed)).length > 0;
}

function addMissing(call: Call, key: number, entry: number, { parents, missing: [name, ...inner] }: { parents: Path; missing: readonly Uint8Array[] }, seed: string): boolean {
  const documents = documentsOf(call, key);
  const { values } = documents;
  const matches = select(documents, entry, parents);
  const byRef = new Map(matches.deepestFirst().map((match) => [matches.ref(match), matches.place(match)]));
  const lacking = [...byRef].filter(([ref]) => values.type(ref) === JsonType.object && values.member(ref, name!) === 0);
  if (lacking.length === 0) return false;
  const text = Buffer.from(`${inner.reduceRight((value, each) => `{"${Buffer.from(each).toString('latin1')}":${value}}`, seed)}\0`, 'latin1');
  const addedBytes = text.length + name!.length + memberOverheadBytes;
  assureRoom(call, key, roomFor(documents, entry, lacking.length * addedBytes));
  documents.beginChange(entry);
  try {
    for (const [, place] of lacking) documents.reach(place, addedBytes).addMember(name!, text, 0, text.length - 1);
  } finally {
    documents.endChange();
  }
  return true;
}
