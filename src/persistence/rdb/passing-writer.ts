/** An RdbWriter for values of any size, which hands their bytes on in parts. It keeps only the first: the type. */
import { RdbWriter } from './rdb-writer.ts';

export type TakeBytes = (bytes: Uint8Array, offset: number, length: number) => void;

const partBytes = 64 * 1024;

export class PassingWriter extends RdbWriter {
  #passedBytes = 0;
  readonly #take: TakeBytes | undefined;

  /** Without `take` the bytes are only counted. */
  constructor(take?: TakeBytes) {
    super();
    this.#take = take;
  }

  get writtenBytes(): number {
    return this.#passedBytes + this.length;
  }

  override count(n: number): void {
    if (this.length > partBytes) this.flush();
    super.count(n);
  }

  override string(source: Uint8Array, offset: number, length: number): void {
    if (this.length > partBytes) this.flush();
    super.string(source, offset, length);
  }

  override raw(source: Uint8Array, offset: number, length: number): void {
    if (this.length + length > partBytes) this.flush();
    if (length > partBytes) this.#pass(source, offset, length);
    else super.raw(source, offset, length);
  }

  flush(): void {
    this.#pass(this.bytes, 1, this.length - 1);
    this.length = 1;
  }

  #pass(bytes: Uint8Array, offset: number, length: number): void {
    this.#passedBytes += length;
    this.#take?.(bytes, offset, length);
  }
}
