/** Counts RESP2 replies as they arrive in any pieces, without reading the contents of strings. */
const [bulk, array, minus, carriageReturn, lineFeed, zero] = [36, 42, 45, 13, 10, 48];

export class ReplyCounter {
  /** The values that have yet to come. An array adds its elements. */
  owed = 0;
  #skippedBytes = 0;
  /** The first byte of the current line, and the number in it so far. */
  #type = 0;
  #number = 0;
  #isNull = false;

  /** Throws at an error reply, since a server that refuses commands would seem fast. */
  take(bytes: Buffer, end: number): void {
    for (let at = 0; at < end;) {
      if (this.#skippedBytes > 0) {
        const length = Math.min(this.#skippedBytes, end - at);
        at += length;
        this.#skippedBytes -= length;
        if (this.#skippedBytes === 0) this.owed--;
        continue;
      }
      const byte = bytes[at++]!;
      if (this.#type === 0 && byte === minus)
        throw new Error(`the server has answered ${bytes.toString('latin1', at, end).split('\r')[0]}`);
      if (this.#type === 0) this.#type = byte;
      else if (byte === lineFeed) this.#endLine();
      else if (byte === minus) this.#isNull = true;
      else if (byte !== carriageReturn) this.#number = (this.#number * 10 + byte - zero) | 0;
    }
    if (this.owed < 0) throw new Error('there are more replies than requests');
  }

  #endLine(): void {
    if (this.#type === bulk && !this.#isNull) this.#skippedBytes = this.#number + 2;
    else this.owed += (this.#type === array && !this.#isNull ? this.#number : 0) - 1;
    this.#type = this.#number = 0;
    this.#isNull = false;
  }
}
