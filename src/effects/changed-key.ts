/**
 * The key that a change is about: one value through all readers of effects. Whoever makes changes has one and fills it anew for
 * each, so that nothing is allocated; a reader must not keep it.
 */
const nothing = new Uint8Array(0);

export class ChangedKey {
  db = 0;
  slot = 0;
  /** The key is the `length` bytes of `bytes` from `offset` on. */
  bytes: Uint8Array = nothing;
  offset = 0;
  length = 0;
  /** Whether changes are told while the key is still as it was. A command that changes keys which it does not name has to do so. */
  readonly isToldBefore: boolean;

  constructor({ isToldBefore = false } = {}) {
    this.isToldBefore = isToldBefore;
  }

  at(db: number, slot: number, bytes: Uint8Array, offset: number, length: number): this {
    this.db = db;
    this.slot = slot;
    this.bytes = bytes;
    this.offset = offset;
    this.length = length;
    return this;
  }
}
