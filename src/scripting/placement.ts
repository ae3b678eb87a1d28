/**
 * Decides by its calls whether doors run a script or function. A call is short if it ends before the first look of the
 * countdown (lua/countdown.ts). Workers give a script to the doors after a row of short calls, and a door that has to
 * suspend a call gives the script back.
 */
import { ScriptKind, type ScriptStore } from '../channel/script-store.ts';

/** So many short calls in a row make up for compiling a script in the doors, and for a suspended call. */
export const shortCallsMin = 64;
/** Doors compile a small script quickly, and the calls of any script on a cold worker hold up other clients. */
const [bytesPerFirstCall, firstCallsMin, firstCallsMax] = [64, 4, 12];
/** A door would take too long to compile a longer text. */
const sourceBytesMax = 64 * 1024;

/** For tests: doors run a script from its second call on, and suspend calls at random commands. */
export const suspendsAtRandom: boolean = process.env['TESSERA_SUSPEND_SCRIPTS'] === 'yes';

/** Returns the number of short calls after which doors get a new script. */
export function firstShortCalls(source: string): number {
  return Math.min(firstCallsMax, firstCallsMin + Math.floor(source.length / bytesPerFirstCall));
}

export class Placement {
  readonly allowsDoors: boolean;
  readonly keepsState: boolean;
  readonly #kind: number;
  readonly #name: string;
  #shortCalls = 0;

  /** `kind` is a ScriptKind. The variables of a library that `keepsState` exist in one worker. */
  constructor(kind: number, name: string, source: string, keepsState: boolean) {
    this.#kind = kind;
    this.#name = name;
    this.keepsState = keepsState;
    this.allowsDoors = !keepsState && source.length <= sourceBytesMax;
    this.#shortCalls = shortCallsMin - firstShortCalls(source);
  }

  noteWorkerCall(store: ScriptStore, isShort: boolean): void {
    this.#shortCalls = isShort ? this.#shortCalls + 1 : 0;
    if (this.#shortCalls < shortCallsMin && !suspendsAtRandom) return;
    this.#shortCalls = 0;
    if (this.allowsDoors) this.#publish(store, true);
  }

  noteSuspended(store: ScriptStore): void {
    this.#publish(store, false);
  }

  #publish(store: ScriptStore, isShort: boolean): void {
    if (this.#kind === ScriptKind.function) store.functions.setShort(this.#name, isShort);
    else store.setShort(this.#name, isShort);
  }
}
