/**
 * A field that is to be set, with its value: one value through all layers. Whoever sets fields has one and fills it anew for
 * each, so that nothing is allocated.
 */
const nothing = new Uint8Array(0);

export class NewField {
  name: Uint8Array = nothing;
  nameAt = 0;
  nameBytes = 0;
  value: Uint8Array = nothing;
  valueAt = 0;
  valueBytes = 0;
  keepsExpiry = false;
  /** The time at which the field is to expire; 0 if none is given. */
  expiryMs = 0;

  named(name: Uint8Array, offset: number, length: number): this {
    this.name = name;
    this.nameAt = offset;
    this.nameBytes = length;
    return this;
  }

  /** Chooses the value. An expiry that the field has stays if `keepsExpiry`. */
  of(value: Uint8Array, offset: number, length: number, keepsExpiry = false): this {
    this.value = value;
    this.valueAt = offset;
    this.valueBytes = length;
    this.keepsExpiry = keepsExpiry;
    this.expiryMs = 0;
    return this;
  }

  /** Gives the field an expiry with its value. After an ArenaFullError it may have only the value. */
  expiring(atMs: number): this {
    this.keepsExpiry = true;
    this.expiryMs = atMs;
    return this;
  }
}
