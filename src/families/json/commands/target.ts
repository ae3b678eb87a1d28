/** What all JSON commands share: their key, path and value arguments, and how a JsonError becomes their reply. */
import { assureProcessRoom } from '../../../base/process-room.ts';
import type { Call } from '../../../commands/call/call.ts';
import { typeOf } from '../../../keyspace/entry.ts';
import * as general from '../../../protocol/errors.ts';
import { type Handler, typeNamed } from '../../family-code.ts';
import { Draft } from '../document/draft.ts';
import { TextBuffer } from '../document/text-buffer.ts';
import { budgetPerByte, type Documents, leastBudget } from '../documents.ts';
import { JsonError, notInteger, pathTooCostly, replyTooLarge, wrongKeyType } from '../errors.ts';
import { bytesPerSlot } from '../family.ts';
import { compilePath, legacyRoot } from '../path/compile.ts';
import type { Matches } from '../path/matches.ts';
import type { Path } from '../path/query.ts';
import { matchedBytes, replyBytesMax } from './reply-size.ts';

export const jsonType = typeNamed('ReJSON-RL');
/** The values among the arguments of the current command, and the text of its reply. */
export const draft = new Draft();
export const out = new TextBuffer();
/** The steps that all paths of the current command have left and have had, and the entry that they were last applied to. */
const budget = { stepsLeft: 0, granted: 0, entry: 0 };
/** Each path brings the steps of a simple one along. */
const budgetPerPath = 1024;

export function guarded(handler: Handler): Handler {
  return (call) => {
    budget.stepsLeft = budget.granted = call.nowMs === 0 ? Infinity : leastBudget;
    budget.entry = 0;
    try {
      handler(call);
    } catch (error) {
      if (!(error instanceof JsonError)) throw error;
      call.fail(error.message);
    } finally {
      draft.clear();
      out.clear();
    }
  };
}

export function documentsOf(call: Call, i = 1): Documents {
  return call.keyspaceOf(i).kindOfType(jsonType) as Documents;
}

/** Returns the entry of key argument `i`, or 0. Throws JsonError if it holds another type. */
export function findForRead(call: Call, i = 1): number {
  return checked(call, i, call.findForRead(i));
}

export function findForWrite(call: Call, i = 1): number {
  return checked(call, i, call.findForWrite(i));
}

/** Returns the path in argument `i`, or the root if there are fewer arguments. */
export function pathAt(call: Call, i: number): Path {
  return i < call.argc ? compilePath(call.bytes, call.offset(i), call.length(i)) : legacyRoot;
}

/** Returns what `pathAt` does, or undefined for a path that is not well formed. */
export function wellFormedPathAt(call: Call, i: number): Path | undefined {
  try {
    return pathAt(call, i);
  } catch (error) {
    if (error instanceof JsonError) return undefined;
    throw error;
  }
}

export function select(documents: Documents, entry: number, path: Path): Matches {
  const steps = budgetPerPath + (entry === budget.entry ? 0 : budgetPerByte * documents.usedBytes(entry));
  budget.stepsLeft += steps;
  budget.granted += steps;
  budget.entry = entry;
  return documents.select(entry, path, budget);
}

/** Selects values of which all is going to be read. Throws JsonError unless they fit a reply that has `writtenBytes` so far, and sets the limit of `out`. */
export function selectWhole(documents: Documents, entry: number, path: Path, writtenBytes = 0): Matches {
  const matches = select(documents, entry, path);
  out.bytesMax = replyBytesMax(documents, entry);
  const leftBytes = out.bytesMax - writtenBytes;
  if (!path.isLegacy && matches.count > 1 && matchedBytes(documents, entry, matches, leftBytes) > leftBytes) throw new JsonError(replyTooLarge);
  return matches;
}

/** Takes steps out of the command's budget. Throws JsonError if it has fewer. */
export function spend(steps: number): void {
  budget.stepsLeft -= steps;
  if (budget.stepsLeft < 0) throw new JsonError(pathTooCostly);
}

/** Gives the command twice the steps that it has had, for paths that it is going to apply again and that must not fail then. */
export function renewBudget(call: Call): void {
  budget.stepsLeft += 2 * (budget.granted + budgetPerByte * call.spanBytes);
}

/**
 * Adds the JSON in argument `i` to the draft. Throws ArenaFullError if the process has no room for the draft, or for
 * the document beside it, unless the command can no longer be refused.
 */
export function parseArgument(call: Call, i: number): void {
  const length = call.length(i);
  assureProcessRoom(2 * length);
  draft.parse(call.bytes, call.offset(i), length);
  assureProcessRoom(draft.length + draft.slotCount * bytesPerSlot);
}

/** Returns argument `i` as an integer, which need not be exact beyond 2^53. */
export function integerAt(call: Call, i: number): number {
  const value = call.int64(i);
  if (value === undefined) throw new JsonError(notInteger);
  return Number(value);
}

export function expectArity(isRight: boolean, name: string): void {
  if (!isRight) throw new JsonError(general.wrongArity(name));
}

function checked(call: Call, i: number, entry: number): number {
  if (entry !== 0 && typeOf(call.keyspaceOf(i).arena, entry) !== jsonType) throw new JsonError(wrongKeyType);
  return entry;
}
