/**
 * With `json-auto-create-deep-paths`, a write first gives the document the members that its path ends with, and then runs as if they had been there.
 * The last gets a starting value, and those before it are objects. The creation has effects of its own, so a replay
 * needs no directive. Only Redis's logs, which have the commands as they were sent, do.
 */
import type { Call } from '../../../commands/call/call.ts';
import { emitValue } from '../../../commands/emit-entry.ts';
import { beginEffect, noteChange } from '../../../commands/log-change.ts';
import { KeyEvent } from '../../../effects/key-events.ts';
import { directiveValue, type Handler } from '../../family-code.ts';
import { memberOverheadBytes } from '../document/editor.ts';
import { depthMax, JsonType, typeOfText } from '../document/text.ts';
import { JsonError, tooDeep } from '../errors.ts';
import { isSingular, type Path, type Segment } from '../path/query.ts';
import { assureRoom, exactPrefix, roomFor } from './change.ts';
import { documentsOf, draft, findForWrite, parseArgument, pathAt, select } from './target.ts';

const directive = directiveValue('json-auto-create-deep-paths');
const below: Segment = { isRecursive: true, selectors: [{ kind: 'all' }] };

export function createsPaths(call: Call): boolean {
  return directive(call) === 1 && (call.nowMs !== 0 || !call.latin1(0).startsWith(exactPrefix));
}

/** Returns a handler that first creates the path in argument 2. Its values, from `valueAt` on, have to be of a type that `takes` accepts. */
export function seeding(handler: Handler, seed: string, valueAt: number, takes: (type: JsonType, call: Call) => boolean): Handler {
  return (call) => {
    const entry = createsPaths(call) && call.argc > valueAt ? findForWrite(call) : 0;
    if (entry === 0) return handler(call);
    for (let i = valueAt; i < call.argc; i++) parseArgument(call, i);
    const depth = draft.depth + Number(seed === '[]');
    const steps = takes(typeOfText(draft.bytes, 0), call) ? creationSteps(call, 1, entry, depth) : [];
    draft.clear();
    if (!steps.some((step) => lacking(call, 1, entry, step).length > 0)) return handler(call);
    return atomically(call, () => {
      createPath(call, 1, entry, steps, seed);
      handler(call);
    });
  };
}

export function atomically(call: Call, work: () => void): void {
  call.effects.beginTransaction();
  try {
    work();
  } finally {
    call.effects.endTransaction();
  }
}

/** Leaves the effect of a value that was created at a path of key argument `key`. */
export function logCreated(call: Call, key: number, path: string, value: string): void {
  if (!call.effects.enabled) return;
  noteChange(call, key, KeyEvent.unnamed);
  beginEffect(call, key, 'JSON.SET', 3);
  for (const text of [path, value]) call.effects.bytes(Buffer.from(text, 'latin1'), 0, text.length);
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

/** The objects at `parents` get the first of the missing names, with the others inside. */
export interface Step {
  readonly parents: Path;
  readonly missing: readonly Uint8Array[];
}

/** Returns how to create what the path behind a key argument lacks, for a value with `valueDepth` levels. */
export function creationSteps(call: Call, key: number, entry: number, valueDepth: number): Step[] {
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
  return starts.flatMap((start) =>
    names.map((_, level) => ({ parents: parentsOf(start, level), missing: names.slice(level) })).toReversed(),
  );
}

/** Returns the places of the objects that a step adds to. They are valid until the next selection. */
export function lacking(call: Call, key: number, entry: number, { parents, missing: [name] }: Step): number[] {
  const documents = documentsOf(call, key);
  const { values } = documents;
  const matches = select(documents, entry, parents);
  const byRef = new Map(matches.deepestFirst().map((match) => [matches.ref(match), matches.place(match)]));
  const objects = [...byRef].filter(([ref]) => values.type(ref) === JsonType.object && values.member(ref, name!) === 0);
  return objects.map(([, place]) => place);
}

/** Takes the steps, within a transaction. The effect of one without a plain path is the whole document. */
export function createPath(call: Call, key: number, entry: number, steps: readonly Step[], seed: string): void {
  let isUntold = false;
  try {
    for (const step of steps) {
      const [name, ...inner] = step.missing.map((each) => Buffer.from(each).toString('latin1'));
      const value = inner.reduceRight((text, each) => `{"${each}":${text}}`, seed);
      if (!addMissing(call, key, entry, step, value)) continue;
      const path = plainPath(step.parents.segments, name!);
      if (path === undefined) isUntold = true;
      else if (!isUntold) logCreated(call, key, path, value);
    }
  } finally {
    if (isUntold && call.effects.enabled) {
      noteChange(call, key, KeyEvent.unnamed);
      emitValue(call.effects, call.db, call.keyspaceOf(key), entry);
    }
  }
}

/** Returns the text of a path to one member, unless its names have escapes, which the grammars of paths differ in. */
function plainPath(parents: readonly Segment[], name: string): string | undefined {
  if (!isSingular(parents)) return undefined;
  const places = parents.map(({ selectors: [only] }) =>
    (only!.kind === 'name'
      ? `["${Buffer.from(only!.name).toString('latin1')}"]`
      : `[${(only as { index: number }).index}]`));
  const text = `$${places.join('')}["${name}"]`;
  return text.includes('\\') ? undefined : text;
}

function addMissing(call: Call, key: number, entry: number, step: Step, value: string): boolean {
  const places = lacking(call, key, entry, step);
  if (places.length === 0) return false;
  const documents = documentsOf(call, key);
  const name = step.missing[0]!;
  const text = Buffer.from(`${value}\0`, 'latin1');
  const addedBytes = text.length + name.length + memberOverheadBytes;
  assureRoom(call, key, roomFor(documents, entry, places.length * addedBytes));
  documents.beginChange(entry);
  try {
    for (const place of places) documents.reach(place, addedBytes).addMember(name, text, 0, text.length - 1);
  } finally {
    documents.endChange();
  }
  return true;
}
