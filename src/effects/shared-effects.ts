/**
 * Effects that others read beside the shard's log. Each reader is asked about every change in place, by the thread that makes
 * it: there the key, its slot and the event are known, which the file's bytes do not tell, and most readers want few changes.
 * One that goes on in another thread takes the effects into a log of its own. So a slow reader takes the memory of that log and
 * no more, and all others are independent of it. While there is no reader, commands write straight into the shard's log.
 */
import { empty } from '../base/empty.ts';
import type { ChangedKey } from './changed-key.ts';
import { emitByDestination, noEffects } from './effects.ts';
import type { Effects, EmitFor } from './effects.ts';
import { KeyEvent } from './key-events.ts';

const eventsToldBefore: readonly KeyEvent[] = [KeyEvent.expired, KeyEvent.hexpired, KeyEvent.sexpired, KeyEvent.evicted];

/** Whether a change is told while the key is still as it was. */
export function isToldBefore(event: KeyEvent, key: ChangedKey): boolean {
  return key.isToldBefore || eventsToldBefore.includes(event);
}

export interface EffectReader {
  /** Something has happened to a key. Returns where the effects that make it again are to go as well, if they are wanted. */
  change(event: KeyEvent, key: ChangedKey): Effects | undefined;
  /** Whole databases have been emptied or exchanged. */
  changeDatabases(areEmptied: boolean): void;
  /** Functions have changed. Returns where the effects are to go as well; most readers do not want them. */
  changeFunctions?(): Effects | undefined;
}

export class SharedEffects implements Effects {
  #log: Effects = noEffects;
  readonly #readers: EffectReader[] = [];
  /** The effects of the present change go to these, beside the log. */
  readonly #takers: Effects[] = [];

  get enabled(): boolean {
    return true;
  }

  /** Begins anew, without readers. */
  reset(log: Effects): void {
    this.#log = log;
    empty(this.#readers);
    empty(this.#takers);
  }

  add(reader: EffectReader): void {
    this.#readers.push(reader);
  }

  change(event: KeyEvent, key: ChangedKey): void {
    this.#log.change(event, key);
    empty(this.#takers);
    for (const reader of this.#readers) {
      const taker = reader.change(event, key);
      if (taker !== undefined) this.#takers.push(taker);
    }
  }

  changeDatabases(areEmptied: boolean): void {
    this.#log.changeDatabases(areEmptied);
    empty(this.#takers);
    for (const reader of this.#readers) reader.changeDatabases(areEmptied);
  }

  changeFunctions(): void {
    this.#log.changeFunctions?.();
    empty(this.#takers);
    for (const reader of this.#readers) {
      const taker = reader.changeFunctions?.();
      if (taker !== undefined) this.#takers.push(taker);
    }
  }

  byDestination(emit: EmitFor): void {
    emitByDestination(this.#log, emit);
    for (const taker of this.#takers) emit(taker, 'feed');
  }

  command(db: number, name: string, argc: number): void {
    this.#log.command(db, name, argc);
    for (const taker of this.#takers) taker.command(db, name, argc);
  }

  bytes(source: Uint8Array, offset: number, length: number): void {
    this.#log.bytes(source, offset, length);
    for (const taker of this.#takers) taker.bytes(source, offset, length);
  }

  integer(n: number): void {
    this.#log.integer(n);
    for (const taker of this.#takers) taker.integer(n);
  }

  text(s: string): void {
    this.#log.text(s);
    for (const taker of this.#takers) taker.text(s);
  }

  /** Readers see single changes. */
  beginTransaction(): void {
    this.#log.beginTransaction();
  }

  endTransaction(): void {
    this.#log.endTransaction();
  }
}
