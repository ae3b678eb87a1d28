/** The commands that add elements to arrays and remove them. */
import type { Call } from '../../../commands/call/call.ts';
import { TextBuffer } from '../document/text-buffer.ts';
import { JsonType } from '../document/text.ts';
import { writeValue } from '../document/writer.ts';
import { indexOutOfBounds, JsonError, noArray } from '../errors.ts';
import { changeMatches, checkDepth, draftBytes, existing, log, logged, replyResults } from './change.ts';
import { draft, integerAt, parseArgument, pathAt } from './target.ts';

const [appendCommand, insertCommand, popCommand, trimCommand] = [arrayCommand('append'), arrayCommand('insert'), arrayCommand('pop'), arrayCommand('trim')];
const isArray = (type: JsonType): boolean => type === JsonType.array;
/** The texts of the elements that are popped. They are no longer than the document, so unlike other replies they have no limit. */
const popped = new TextBuffer();

export function arrappend(call: Call): void {
  insert(call, appendCommand, 3, undefined);
}

export function arrinsert(call: Call): void {
  insert(call, insertCommand, 4, integerAt(call, 3));
}

export function arrpop(call: Call): void {
  const entry = existing(call);
  const path = pathAt(call, 2);
  // Redis takes the last element for an index that is no integer.
  const given = Number((call.argc > 3 ? call.int64(3) : undefined) ?? -1);
  let hasArray = false;
  popped.clear();
  const results = changeMatches(call, entry, path, {
    accepts: isArray,
    addedBytes: 0,
    apply(editor, values) {
      hasArray = true;
      const count = values.count(editor.ref);
      if (count === 0) return undefined;
      const index = nearestIndex(given, count);
      const at = popped.length;
      writeValue(popped, values, values.child(editor.ref, index));
      editor.removeElements(index, index + 1);
      return { at, length: popped.length - at };
    },
  });
  if (path.isLegacy && hasArray && popped.length === 0) {
    log(call, popCommand, path, popCommand.name);
    call.reply.nil();
  } else {
    replyResults(call, popCommand, path, results, ({ at, length }) => call.reply.bulk(popped.bytes, at, length));
  }
  popped.clear();
}

export function arrtrim(call: Call): void {
  const [start, stop] = [integerAt(call, 3), integerAt(call, 4)];
  const entry = existing(call);
  const path = pathAt(call, 2);
  const results = changeMatches(call, entry, path, {
    accepts: isArray,
    addedBytes: 0,
    apply(editor, values) {
      const count = values.count(editor.ref);
      const first = start >= count ? count : nearestIndex(start, count);
      const end = Math.min(count, Math.max(first, nearestIndex(stop, count) + 1));
      editor.keepElements(first, end);
      return { count, kept: end - first };
    },
  });
  // For a legacy path, Redis tells of an array that was empty only if all were.
  const filled = path.isLegacy ? results.filter((result) => result !== undefined && result.count > 0) : [];
  replyResults(call, trimCommand, path, filled.length > 0 ? filled : results, ({ kept }) => call.reply.integer(kept));
}

/** Inserts the values from argument `firstValue` on before `index`, or at the end without one. */
function insert(call: Call, command: typeof appendCommand, firstValue: number, index: number | undefined): void {
  for (let i = firstValue; i < call.argc; i++) parseArgument(call, i);
  const entry = existing(call);
  const path = pathAt(call, 2);
  const added = call.argc - firstValue;
  const results = changeMatches(call, entry, path, {
    accepts: isArray,
    check(values, ref, depth) {
      if (index !== undefined && Math.abs(index) > values.count(ref)) throw new JsonError(indexOutOfBounds);
      checkDepth(depth + 1);
    },
    addedBytes: draftBytes(),
    apply(editor, values) {
      const count = values.count(editor.ref);
      editor.insertElements(index === undefined ? count : index < 0 ? count + index : index, added, draft);
      return count + added;
    },
  });
  replyResults(call, command, path, results, (count) => call.reply.integer(count));
}

/** Returns the index within an array that is nearest to one that may count from the end. */
function nearestIndex(index: number, count: number): number {
  return Math.max(0, index < 0 ? count + index : Math.min(index, count - 1));
}

function arrayCommand(verb: string) {
  return { ...logged(`json.arr${verb}`), noMatch: noArray };
}
