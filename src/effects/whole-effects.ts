/** The effects of several commands as one transaction: what each of them begins and ends is within it. */
import { assert } from '../base/assert.ts';
import type { ChangedKey } from './changed-key.ts';
import { emitByDestination, noEffects } from './effects.ts';
import type { Effects, EmitFor } from './effects.ts';
import type { KeyEvent } from './key-events.ts';

export class WholeEffects implements Effects {
  #inner: Effects = noEffects;

  get enabled(): boolean {
    return this.#inner.enabled;
  }

  /** Returns where effects go until `end`. Those that go nowhere need no transaction. */
  begin(inner: Effects): Effects {
    this.#inner = inner;
    if (inner === noEffects) return inner;
    inner.beginTransaction();
    return this;
  }

  /** Has the rest of the transaction go to the same log past other readers. */
  continueWith(inner: Effects): void {
    this.#inner = inner;
  }

  /** Returns where effects go from here on, given where they go now. */
  end(effects: Effects): Effects {
    const inner = this.#inner;
    if (inner === noEffects) return effects === this ? inner : effects;
    assert(effects === this, 'the effects of a transaction go where they have begun');
    inner.endTransaction();
    this.#inner = noEffects;
    return inner;
  }

  change(event: KeyEvent, key: ChangedKey): void {
    this.#inner.change(event, key);
  }

  changeDatabases(areEmptied: boolean): void {
    this.#inner.changeDatabases(areEmptied);
  }

  changeFunctions(): void {
    this.#inner.changeFunctions?.();
  }

  byDestination(emit: EmitFor): void {
    emitByDestination(this.#inner, emit);
  }

  command(db: number, name: string, argc: number): void {
    this.#inner.command(db, name, argc);
  }

  bytes(source: Uint8Array, offset: number, length: number): void {
    this.#inner.bytes(source, offset, length);
  }

  integer(n: number): void {
    this.#inner.integer(n);
  }

  text(s: string): void {
    this.#inner.text(s);
  }

  beginTransaction(): void {}

  endTransaction(): void {}
}
