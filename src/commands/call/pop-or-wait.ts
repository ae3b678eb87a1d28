/** What BLPOP and its kind have in common: they take from the first of several keys that holds something, or wait until one does. */
import type { Call } from './call.ts';
import { wrongTypeEntry } from './collection.ts';
import type { KeyWait } from './key-waits.ts';

export interface Popping {
  /** The argument that is the first key. */
  readonly first: number;
  readonly type: number;
  /** The entry of a key argument for writing, 0, or wrongTypeEntry after an error reply. */
  readonly find: (call: Call, i: number) => number;
  /** Answers with what it takes from key argument `i`. */
  readonly pop: (call: Call, i: number, entry: number) => void;
  /** The command about key argument `i` alone. The keys end before argument `end`. */
  readonly about: (call: Call, i: number, end: number) => KeyWait['words'];
}

const oneWord = Buffer.from('1');

/** The keys end before argument `end`. */
export function popOrWait(call: Call, timeoutMs: number, end: number, popping: Popping): void {
  const { first, type, find, pop, about } = popping;
  for (let i = first; i < end; i++) {
    const entry = find(call, i);
    if (entry === wrongTypeEntry) return;
    if (entry === 0) continue;
    if (call.host.waits.claim()) pop(call, i, entry);
    return;
  }
  const waits = [];
  for (let key = first; key < end; key++) waits.push({ key, type, words: about(call, key, end) });
  if (!call.host.waits.begin(timeoutMs, waits)) call.reply.nilArray();
}

/** For the form `BLPOP key [key ...] timeout`. */
export function aboutKeyBeforeTimeout(_call: Call, i: number, end: number): KeyWait['words'] {
  return [0, i, end];
}

/** For the form `BLMPOP timeout numkeys key [key ...] options`. */
export function aboutCountedKey(call: Call, i: number, end: number): KeyWait['words'] {
  return [0, 1, oneWord, i, ...Array.from({ length: call.argc - end }, (_, n) => end + n)];
}
