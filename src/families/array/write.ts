/** ARSET, ARMSET, ARDEL and ARDELRANGE. */
import { KeyEvent } from '../../effects/key-events.ts';
import { arrayIndexOverflow } from './errors.ts';
import * as errors from '../../protocol/errors.ts';
import { WideIndex } from './wide-index.ts';
import type { Call } from '../../commands/call/call.ts';
import { wrongTypeEntry } from '../../commands/call/collection.ts';
import { logVerbatim, removeEmptied } from '../../commands/log-change.ts';
import { areIndexes, openArray, readIndex } from './elements.ts';
import { arrayType, arraysOf, events } from './type.ts';

const [at, last] = [new WideIndex(), new WideIndex()];

export function arset(call: Call): void {
  if (!readIndex(call, 2, at)) return;
  if (!last.copy(at).add(call.argc - 4) || last.isLast) return call.fail(arrayIndexOverflow);
  const entry = openArray(call, call.argc - 3);
  if (entry === wrongTypeEntry) return;
  let count = 0;
  for (let i = 3; i < call.argc; i++, at.step(1)) if (setElement(call, entry, at, i)) count++;
  logVerbatim(call, 'ARSET', events.arset);
  call.changes += call.argc - 3;
  call.reply.integer(count);
}

export function armset(call: Call): void {
  if (call.argc % 2 !== 0) return call.fail(errors.wrongArity('armset'));
  if (!areIndexes(call, 2, 2)) return;
  const entry = openArray(call, (call.argc - 2) / 2);
  if (entry === wrongTypeEntry) return;
  let count = 0;
  for (let i = 2; i < call.argc; i += 2) if (readIndex(call, i, at) && setElement(call, entry, at, i + 1)) count++;
  logVerbatim(call, 'ARMSET', events.armset);
  call.changes += (call.argc - 2) / 2;
  call.reply.integer(count);
}

export function ardel(call: Call): void {
  if (!areIndexes(call, 2, 1)) return;
  const entry = findForRemoval(call);
  if (entry === 0 || entry === wrongTypeEntry) return;
  let count = 0;
  for (let i = 2; i < call.argc; i++) if (readIndex(call, i, at) && arraysOf(call.keyspaceOf(1)).remove(entry, at)) count++;
  finishRemoval(call, entry, count, 'ARDEL', events.ardel);
}

export function ardelrange(call: Call): void {
  if (call.argc % 2 !== 0) return call.fail(errors.wrongArity('ardelrange'));
  if (!areIndexes(call, 2, 1)) return;
  const entry = findForRemoval(call);
  if (entry === 0 || entry === wrongTypeEntry) return;
  let count = 0;
  for (let i = 2; i < call.argc; i += 2) {
    readIndex(call, i, at);
    readIndex(call, i + 1, last);
    const arrays = arraysOf(call.keyspaceOf(1));
    count += last.isBefore(at) ? arrays.removeRange(entry, last, at) : arrays.removeRange(entry, at, last);
  }
  finishRemoval(call, entry, count, 'ARDELRANGE', events.ardelrange);
}

/** Sets the element at `index` to argument `i`; true if there was none. */
export function setElement(call: Call, entry: number, index: WideIndex, i: number): boolean {
  return arraysOf(call.keyspaceOf(1)).set(entry, index, call.bytes, call.offset(i), call.length(i));
}

/** The array at key argument 1. Where there is none, the call has been answered: 0, or wrongTypeEntry for another type. */
function findForRemoval(call: Call): number {
  const entry = call.findForWrite(1);
  if (entry === 0) call.reply.integer(0);
  return entry === 0 || call.hasType(call.keyspaceOf(1), entry, arrayType) ? entry : wrongTypeEntry;
}

function finishRemoval(call: Call, entry: number, count: number, name: string, event: KeyEvent): void {
  if (count > 0) {
    logVerbatim(call, name, event);
    removeEmptied(call, 1, entry);
    call.changes += count;
  }
  call.reply.integer(count);
}
