/** VREM and VSETATTR. */
import { KeyEvent } from '../../effects/key-events.ts';
import type { Call } from '../../commands/call/call.ts';
import { findCollectionForWrite, removeIfEmpty, wrongTypeEntry } from '../../commands/call/collection.ts';
import { logVerbatim } from '../../commands/log-change.ts';
import { argumentRange } from './vector-argument.ts';
import { vectorSetType, vectorSetsOf } from './type.ts';

export function vrem(call: Call): void {
  change(call, 'VREM', (entry, node) => {
    vectorSetsOf(call.keyspaceOf(1)).remove(entry, node);
    removeIfEmpty(call, 1, entry);
  });
}

export function vsetattr(call: Call): void {
  change(call, 'VSETATTR', (entry, node) => vectorSetsOf(call.keyspaceOf(1)).setAttribute(entry, node, argumentRange(call, 3)));
}

/** Changes the element of argument 2, if it is there, and answers whether it is. */
function change(call: Call, name: string, execute: (entry: number, node: number) => void): void {
  const entry = findCollectionForWrite(call, 1, vectorSetType);
  if (entry === wrongTypeEntry) return;
  const node = entry === 0 ? 0 : vectorSetsOf(call.keyspaceOf(1)).find(entry, argumentRange(call, 2));
  if (node !== 0) {
    execute(entry, node);
    logVerbatim(call, name, KeyEvent.unnamed);
    call.changes++;
  }
  call.reply.boolean(node !== 0);
}
