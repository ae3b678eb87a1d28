/**
 * Joins a client's short replies from several shards, and hands them to its output in one piece. With many shards most runs have one command, and
 * a native copy for each would cost more than the reply.
 */
import { copyWords } from '../../base/word-copier.ts';

export interface Receiver {
  append(source: Uint8Array, offset: number, length: number): void;
}

/** From this length on, a reply is worth a native copy of its own. */
const shortBytes = 256;

export const nobody: Receiver = { append: () => undefined };

export class ReplyGather implements Receiver {
  readonly #bytes = new Uint8Array(2000);
  readonly #view = new DataView(this.#bytes.buffer);
  #length = 0;
  #receiver = nobody;

  /** Begins with the replies of a client. `flush` has to follow. */
  begin(receiver: Receiver): void {
    this.#receiver = receiver;
    this.#length = 0;
  }

  /** Takes replies from a ring. `view` is the same memory as `source`. */
  gather(source: Uint8Array, view: DataView, offset: number, length: number): void {
    if (length >= shortBytes) return this.append(source, offset, length);
    if (this.#length + length > this.#bytes.length) this.flush();
    const at = this.#length;
    this.#length += length;
    if (length >= 8) return copyWords(this.#view, at, view, offset, length);
    for (let i = 0; i < length; i++) this.#bytes[at + i] = source[offset + i]!;
    return undefined;
  }

  append(source: Uint8Array, offset: number, length: number): void {
    this.flush();
    this.#receiver.append(source, offset, length);
  }

  flush(): void {
    const length = this.#length;
    this.#length = 0;
    if (length > 0) this.#receiver.append(this.#bytes, 0, length);
  }
}
