/**
 * Effects as values: what handlers wrote, in order, with MULTI and EXEC where replay must be all or
 * none. Arguments are copied, so a test may compare them or replay them later. What has happened to
 * keys is recorded beside them, and every effect has to name the key that it was announced for.
 */
import { assert } from '../../../src/base/assert.ts';
import { keySlot } from '../../../src/base/crc16.ts';
import type { ChangedKey } from '../../../src/effects/changed-key.ts';
import type { Effects } from '../../../src/effects/effects.ts';
import type { KeyEvent } from '../../../src/effects/key-events.ts';
import { quoteWord } from '../../support/quoting.ts';

export interface RecordedEffect {
  readonly db: number;
  /** The command's name and its arguments. */
  readonly words: readonly Buffer[];
}

export class RecordedEffects implements Effects {
  readonly enabled = true;
  #recorded: { db: number; words: Buffer[] }[] = [];
  #missing = 0;
  #due = false;
  #open = false;
  #events: string[] = [];
  #checked: RecordedEffect | undefined;
  /** What the present change is about: a key and its database, or all databases. */
  #changed: { db: number; key: Buffer } | 'databases' | undefined;

  change(event: KeyEvent, { db, slot, bytes, offset, length }: ChangedKey): void {
    this.#assertComplete();
    assert(slot === keySlot(bytes, offset, length), 'a change names the slot of its key');
    this.#changed = { db, key: Buffer.from(bytes.subarray(offset, offset + length)) };
    if (event.name !== '') this.#events.push(`${event.letter} ${event.name} ${db === 0 ? '' : `${db}:`}${this.#changed.key.toString('latin1')}`);
  }

  changeDatabases(): void {
    this.#assertComplete();
    this.#changed = 'databases';
  }

  command(db: number, name: string, argc: number): void {
    this.#assertComplete();
    assert(this.#changed !== undefined, 'an effect follows a change');
    if (this.#due) this.#mark('MULTI');
    this.#open ||= this.#due;
    this.#due = false;
    this.#recorded.push({ db, words: [Buffer.from(name, 'latin1')] });
    this.#missing = argc;
  }

  bytes(source: Uint8Array, offset: number, length: number): void {
    assert(this.#missing > 0, 'an effect has as many arguments as it announced');
    assert(offset >= 0 && length >= 0 && offset + length <= source.length, 'an argument lies within its bytes');
    this.#missing--;
    this.#recorded.at(-1)!.words.push(Buffer.from(source.subarray(offset, offset + length)));
  }

  integer(n: number): void {
    assert(Number.isSafeInteger(n), 'an integer effect argument is exact');
    this.text(String(n));
  }

  text(s: string): void {
    const bytes = Buffer.from(s, 'latin1');
    this.bytes(bytes, 0, bytes.length);
  }

  beginTransaction(): void {
    assert(!this.#due && !this.#open, 'transactions do not nest');
    this.#due = true;
  }

  endTransaction(): void {
    assert(this.#due || this.#open, 'a transaction ends once');
    if (this.#open) this.#mark('EXEC');
    this.#due = false;
    this.#open = false;
  }

  /** Returns what has happened to keys since the last call, as `class event key`. */
  takeEvents(): string[] {
    const taken = this.#events;
    this.#events = [];
    return taken;
  }

  get count(): number {
    return this.#recorded.length;
  }

  /** Everything since the last call. */
  take(): RecordedEffect[] {
    this.#assertComplete();
    assert(!this.#due && !this.#open, 'no transaction is left open');
    const taken = this.#recorded;
    this.#recorded = [];
    return taken;
  }

  #mark(name: string): void {
    this.#assertComplete();
    this.#recorded.push({ db: 0, words: [Buffer.from(name)] });
  }

  #assertComplete(): void {
    assert(this.#missing === 0, 'an effect has as many arguments as it announced');
    const last = this.#recorded.at(-1);
    if (last === undefined || last === this.#checked) return;
    this.#checked = last;
    const { db, words } = last;
    if (this.#changed === 'databases' || this.#changed === undefined || words.length === 1) return;
    const key = words[['XGROUP', 'BLESS'].includes(words[0]!.toString()) ? 2 : 1]!;
    assert(db === this.#changed.db && key.equals(this.#changed.key), 'an effect concerns the key that has changed');
  }
}

/** Returns an effect as one would type it. The effect of a database other than 0 begins with the database's number and a colon. */
export function effectText({ db, words }: RecordedEffect): string {
  return (db === 0 ? '' : `${db}:`) + words.map((word) => quoteWord(word)).join(' ');
}
