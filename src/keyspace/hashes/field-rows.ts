/** The fields of a compact hash (field-listpack.ts) during a batch of look-ups and changes. A field is named by its row. */
import type { Arena } from '../../memory/arena.ts';
import { ListpackRows, type RowOrder } from '../../structures/listpack-rows.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import type { NewField } from './new-field.ts';

const VALUE = 1;
const EXPIRY = 2;
const byExpiry: RowOrder = { keyOf: (expiry) => expiry.integer || Infinity, isByName: false };

export class FieldRows {
  readonly rows = new ListpackRows();
  readonly #expiry = new ListpackValue();
  #isWide = false;

  open(arena: Arena, addr: number, width: number, fieldCount: number): void {
    this.#isWide = width > EXPIRY;
    this.rows.open(arena, addr, width, fieldCount, byExpiry);
  }

  readValue(row: number, value: ListpackValue): void {
    this.rows.read(row, VALUE, value);
  }

  /** The expiry of a field; 0 for none. */
  expiry(row: number): number {
    if (!this.#isWide) return 0;
    this.rows.read(row, EXPIRY, this.#expiry);
    return this.#expiry.integer;
  }

  /** Adds a field that the hash does not have, with an expiry or 0. */
  add(field: ListpackValue, value: ListpackValue, { expiryMs }: NewField): void {
    const row = this.rows.add(field);
    this.rows.extend(value);
    if (!this.#isWide) return;
    this.#expiry.setInteger(expiryMs);
    this.rows.extend(this.#expiry);
    this.rows.move(row, expiryMs || Infinity);
  }

  write(row: number, value: ListpackValue, { keepsExpiry, expiryMs }: NewField): void {
    this.rows.replace(row, VALUE, value);
    if (!keepsExpiry || expiryMs !== 0) this.setExpiry(row, expiryMs);
  }

  /** Gives a field an expiry, or none for 0. Only that needs no room for expiries. */
  setExpiry(row: number, atMs: number): void {
    if (this.expiry(row) === atMs) return;
    this.#expiry.setInteger(atMs);
    this.rows.setKey(row, this.#expiry, atMs || Infinity);
  }
}
