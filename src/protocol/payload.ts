/**
 * Reads the data set that a primary sends. It is an RDB file in one of two frames:
 *
 *   $<length>\r\n<bytes>                  from a file
 *   $EOF:<mark>\r\n<bytes><mark>          as it is made; the 40 characters of the mark end it
 *
 * Before it there may be empty lines, which are signs of life. Nothing follows the mark until the replica has said that it is
 * ready.
 */
const markBytes = 40;

export class Payload {
  /** The length of the file; undefined if its end is told by a mark. */
  readonly totalBytes: number | undefined;
  receivedBytes = 0;
  isWhole = false;
  readonly #mark: Buffer | undefined;
  /** The last bytes, if they are the beginning of the mark. Only then is the next chunk copied. */
  #tail = Buffer.alloc(0);

  /** `head` is the line before the bytes. Throws if it is not a valid one. */
  constructor(head: string) {
    const match = /^\$(?:EOF:(.{40})|(\d{1,15}))$/.exec(head);
    if (match === null) throw new Error(`it announces its data with '${head.slice(0, 60)}'`);
    this.#mark = match[1] === undefined ? undefined : Buffer.from(match[1], 'latin1');
    this.totalBytes = match[2] === undefined ? undefined : Number(match[2]);
    this.isWhole = this.totalBytes === 0;
  }

  /** Takes the next bytes. Returns those that belong to the file, and those behind its end. */
  take(chunk: Buffer): { readonly file: Buffer; readonly rest: Buffer } {
    return this.#mark === undefined ? this.#takeCounted(chunk) : this.#takeMarked(chunk, this.#mark);
  }

  #takeCounted(chunk: Buffer): { readonly file: Buffer; readonly rest: Buffer } {
    const missingBytes = this.totalBytes! - this.receivedBytes;
    const file = chunk.subarray(0, missingBytes);
    this.receivedBytes += file.length;
    this.isWhole = this.receivedBytes === this.totalBytes;
    return { file, rest: chunk.subarray(file.length) };
  }

  #takeMarked(chunk: Buffer, mark: Buffer): { readonly file: Buffer; readonly rest: Buffer } {
    const bytes = this.#tail.length === 0 ? chunk : Buffer.concat([this.#tail, chunk]);
    const end = startOfMark(bytes, mark);
    const file = bytes.subarray(0, end);
    this.receivedBytes += file.length;
    this.isWhole = bytes.length - end === markBytes;
    this.#tail = this.isWhole ? Buffer.alloc(0) : Buffer.from(bytes.subarray(end));
    return { file, rest: bytes.subarray(bytes.length) };
  }
}

/** Returns the first position from which on the bytes are a beginning of the mark, or else their length. */
function startOfMark(bytes: Buffer, mark: Buffer): number {
  for (let at = Math.max(0, bytes.length - markBytes); at < bytes.length; at++) {
    if (bytes[at] === mark[0] && bytes.subarray(at).equals(mark.subarray(0, bytes.length - at))) return at;
  }
  return bytes.length;
}
