/**
 * Reads the fields of a packet. Every field is taken through this class, which checks each time that the packet goes that far. A
 * field that is missing or malformed throws a BusFormatError, which costs the sender its link.
 */

/** A packet that no node of this protocol sends. */
export class BusFormatError extends Error {
  override readonly name = 'BusFormatError';
}

export class PacketCursor {
  readonly #bytes: Uint8Array;
  #at: number;

  constructor(bytes: Uint8Array, at = 0) {
    this.#bytes = bytes;
    this.#at = at;
  }

  get remaining(): number {
    return this.#bytes.length - this.#at;
  }

  u8(): number {
    return this.#bytes[this.#take(1)]!;
  }

  u16(): number {
    const at = this.#take(2);
    return (this.#bytes[at]! << 8) | this.#bytes[at + 1]!;
  }

  u32(): number {
    return this.u16() * 0x1_0000 + this.u16();
  }

  u64(): bigint {
    return Buffer.prototype.readBigUInt64BE.call(this.#bytes, this.#take(8));
  }

  /** Returns the next bytes as a view of the packet, not as a copy. */
  bytes(byteCount: number): Uint8Array {
    const from = this.#take(byteCount);
    return this.#bytes.subarray(from, from + byteCount);
  }

  skip(byteCount: number): void {
    this.#take(byteCount);
  }

  /** Returns a cursor over the next `byteCount` bytes. */
  part(byteCount: number): PacketCursor {
    return new PacketCursor(this.bytes(byteCount));
  }

  /** Reads the text in a field of `byteCount` bytes, up to its first zero. It has to match `wanted`; `what` names it in the error. */
  text(byteCount: number, wanted: RegExp, what: string): string {
    const field = this.bytes(byteCount);
    const end = field.indexOf(0);
    const text = Buffer.prototype.latin1Slice.call(field, 0, end < 0 ? byteCount : end);
    if (!wanted.test(text)) throw new BusFormatError(`${what} is malformed`);
    return text;
  }

  /** Throws BusFormatError if anything is left to read. */
  end(): void {
    if (this.remaining !== 0) throw new BusFormatError(`${this.remaining} bytes are left over`);
  }

  #take(byteCount: number): number {
    const from = this.#at;
    if (byteCount > this.remaining) throw new BusFormatError(`it ends ${byteCount - this.remaining} bytes too early`);
    this.#at += byteCount;
    return from;
  }
}
