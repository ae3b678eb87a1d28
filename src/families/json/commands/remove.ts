/** JSON.DEL and JSON.CLEAR. A match that lies in another is neither changed nor counted. */
import type { Call } from '../../../commands/call/call.ts';
import { copyOf } from '../../../base/copy-bytes.ts';
import { JsonType } from '../document/text.ts';
import type { Ref, Values } from '../document/values.ts';
import { isNumeric } from '../document/writer.ts';
import type { Documents } from '../documents.ts';
import { type Matches, rootPlace } from '../path/matches.ts';
import type { Segment } from '../path/query.ts';
import { assureRoom, existing, hasNumberElement, log, logDocument, logged, outermost, roomFor } from './change.ts';
import { documentsOf, expectArity, findForWrite, pathAt, select } from './target.ts';

/** The children that go from one container: the indexes of an array's, or the escaped names of an object's. */
interface Removal {
  readonly place: number;
  readonly depth: number;
  readonly indexes: Set<number>;
  readonly names: Uint8Array[];
}

const delCommand = logged('json.del');
const clearCommand = logged('json.clear');
const encoder = new TextEncoder();
/** What values are cleared to, by their types. A blank ends the number. */
const cleared: Readonly<Record<number, Uint8Array>> = { [JsonType.array]: encoder.encode('[] '), [JsonType.object]: encoder.encode('{} ') };
const zero = encoder.encode('0 ');

export function del(call: Call): void {
  const entry = findForWrite(call);
  if (entry === 0) return call.reply.integer(0);
  const documents = documentsOf(call);
  const path = pathAt(call, 2);
  const matches = select(documents, entry, path);
  if (matches.count === 0) return call.reply.integer(0);
  const removed = outermost(matches);
  const isRoot = matches.place(0) === rootPlace;
  if (!isRoot) {
    if (removed.length > 1) assureRoom(call, 1, roomFor(documents, entry, 0));
    removeAll(documents, entry, removalsOf(documents.values, matches, removed));
  }
  // As in Redis, the key goes with the last child of the root.
  if (isRoot || documents.values.next(documents.root(entry), 0, 0) === 0) call.keyspaceOf(1).remove(call.db, call.slotOf(1), entry);
  log(call, delCommand, path, delCommand.name);
  return call.reply.integer(removed.length);
}

export function clear(call: Call): void {
  expectArity(call.argc <= 3, 'json.clear');
  const entry = existing(call);
  const documents = documentsOf(call);
  const { values } = documents;
  const path = pathAt(call, 2);
  const matches = select(documents, entry, path);
  const places = outermost(matches).filter((match) => isClearable(values, matches.ref(match))).map((match) => matches.place(match));
  if (places.length === 0) return call.reply.integer(0);
  const isRefusedByRedis = hasNumberElement(values, matches) || path.segments.some(isEverythingBelow);
  if (places.length > 1) assureRoom(call, 1, roomFor(documents, entry, 0));
  documents.beginChange(entry);
  try {
    for (const place of places) {
      const editor = documents.reach(place, 0);
      const text = cleared[values.type(editor.ref)] ?? zero;
      editor.replace(text, 0, text.length - 1);
    }
  } finally {
    documents.endChange();
  }
  if (isRefusedByRedis) logDocument(call, clearCommand);
  else log(call, clearCommand, path, clearCommand.name);
  return call.reply.integer(places.length);
}

function isEverythingBelow({ isRecursive, selectors }: Segment): boolean {
  return isRecursive && selectors[0]!.kind === 'all';
}

function isClearable(values: Values, ref: Ref): boolean {
  return values.isContainer(ref) ? values.next(ref, 0, 0) !== 0 : isNumeric(values.type(ref)) && values.double(ref) !== 0;
}

/** Groups matches by their containers, the deepest first. */
function removalsOf(values: Values, matches: Matches, removed: readonly number[]): Removal[] {
  const byContainer = new Map<Ref, Removal>();
  for (const match of removed) {
    const place = matches.parentOf(matches.place(match));
    const index = matches.indexOf(matches.place(match));
    const container = matches.refAt(place);
    let removal = byContainer.get(container);
    if (removal === undefined) byContainer.set(container, removal = { place, depth: matches.depthOf(place), indexes: new Set(), names: [] });
    if (values.type(container) === JsonType.array) {
      removal.indexes.add(index);
    } else {
      values.child(container, index);
      removal.names.push(copyOf(values.arena.u8, values.nameAt, values.nameEnd));
    }
  }
  return [...byContainer.values()].toSorted((a, b) => b.depth - a.depth);
}

function removeAll(documents: Documents, entry: number, removals: readonly Removal[]): void {
  const { values } = documents;
  documents.beginChange(entry);
  try {
    for (const { place, indexes, names } of removals) {
      // Each removal moves the last member, so the order counts. Redis goes by the names.
      for (const name of names.toSorted(Buffer.compare)) {
        const editor = documents.reach(place, 0);
        values.member(editor.ref, name);
        editor.removeMember(values.index);
      }
      if (indexes.size === 0) continue;
      const sorted = Int32Array.from(indexes).toSorted();
      documents.reach(place, 0).removeElements(sorted[0]!, sorted.at(-1)! + 1, (index) => indexes.has(index));
    }
  } finally {
    documents.endChange();
  }
}
