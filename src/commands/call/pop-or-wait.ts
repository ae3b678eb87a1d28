/** What BLPOP and its kind have in common: they take from the first of several keys that holds something, or wait until one does. */
import type { Call } from './call.ts';
import { wrongTypeEntry } from './collection.ts';
import type { KeyWait } from './key-waits.ts';

export interface Popping {
  /** The keys are the arguments from `first` to before `end`. */
  readonly first: number;
  readonly end: number;
  readonly type: number;
  /** The entry of a key argument for writing, 0, or wrongTypeEntry after an error reply. */
  readonly find: (call: Call, i: number) => number;
  /** Answers with what it takes from key argument `i`. */
  readonly pop: (i: number, entry: number) => void;
  /** The command about key argument `i` alone. */
  readonly about: (i: number) => KeyWait['words'];
}

export function popOrWait(call: Call, timeoutMs: number, { first, end, type, find, pop, about }: Popping): void {
  for (let i = first; i < end; i++) {
    const entry = find(call, i);
    if (entry === wrongTypeEntry) return;
    if (entry === 0) continue;
    if (call.host.waits.claim()) pop(i, entry);
    return;
  }
  const waits = [];
  for (let key = first; key < end; key++) waits.push({ key, type, words: about(key) });
  if (!call.host.waits.begin(timeoutMs, waits)) call.reply.nilArray();
}
