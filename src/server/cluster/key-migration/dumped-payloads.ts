/**
 * Keeps the replies to DUMP commands until MIGRATE has sent them. All but a few megabytes wait in a file, since a
 * payload may be many times larger than the memory that its value takes.
 */
import { type Spooled, Spool } from '../../../persistence/snapshot/spool.ts';

/** A bulk string of RESP in parts, with its header and its line end. */
export type Payload = readonly Spooled[];

const lineFeed = 0x0a;

export class DumpedPayloads {
  /** One for each DUMP so far; null for a key that does not exist. */
  readonly replies: (Payload | Error | null)[] = [];
  readonly #spool: Spool;
  /** What has come of a reply's first line. */
  #line = '';
  #parts: Spooled[] = [];
  #missingBytes = 0;

  constructor(spoolPath: string) {
    this.#spool = new Spool(spoolPath);
  }

  /** Takes the next bytes of the replies, which may end anywhere. */
  readonly take = (chunk: Buffer): void => {
    for (let at = 0; at < chunk.length;) {
      at += this.#missingBytes > 0 ? this.#takePart(chunk.subarray(at)) : this.#takeLine(chunk.subarray(at));
    }
  };

  /** Each part is valid until the next one is read. Throws what the file system throws. */
  *read(payload: Payload): Generator<Uint8Array> {
    for (const part of payload) yield this.#spool.read(part);
  }

  close(): void {
    this.#spool.close();
  }

  #takePart(bytes: Buffer): number {
    const part = bytes.subarray(0, this.#missingBytes);
    this.#parts.push(this.#spool.put(part));
    this.#missingBytes -= part.length;
    return part.length;
  }

  #takeLine(bytes: Buffer): number {
    const length = bytes.indexOf(lineFeed) + 1 || bytes.length;
    const line = this.#line + bytes.toString('latin1', 0, length);
    this.#line = line.endsWith('\n') ? '' : line;
    if (this.#line !== '') return length;
    if (line.startsWith('-')) {
      this.replies.push(new Error(line.slice(1, -2)));
    } else if (line.startsWith('$-')) {
      this.replies.push(null);
    } else {
      this.#missingBytes = Number(line.slice(1)) + '\r\n'.length;
      this.replies.push((this.#parts = [Buffer.from(line, 'latin1')]));
    }
    return length;
  }
}
