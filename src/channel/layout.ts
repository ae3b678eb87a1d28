/**
 * Lays out shared memory: each view that is taken lies behind the one before, and begins a cache line. All threads take the same views in the same
 * order, and so agree on their places. Without a buffer the views are empty, and only their size is added up.
 */
const lineBytes = 64;

export class Layout {
  readonly buffer: SharedArrayBuffer | undefined;
  #end: number;

  /** Returns the bytes of the views that `make` takes. */
  static bytesOf(make: (layout: Layout) => unknown): number {
    const layout = new Layout(undefined);
    make(layout);
    return layout.#end;
  }

  constructor(buffer: SharedArrayBuffer | undefined, byteOffset = 0) {
    this.buffer = buffer;
    this.#end = byteOffset;
  }

  bytes(count: number): Uint8Array {
    const at = this.#end;
    this.#end += Math.ceil(count / lineBytes) * lineBytes;
    return this.buffer === undefined ? new Uint8Array(0) : new Uint8Array(this.buffer, at, count);
  }

  text(count: number): Buffer {
    const { buffer, byteOffset, length } = this.bytes(count);
    return Buffer.from(buffer, byteOffset, length);
  }

  words(count: number): Int32Array {
    const { buffer, byteOffset, length } = this.bytes(count * 4);
    return new Int32Array(buffer, byteOffset, length / 4);
  }

  floats(count: number): Float64Array {
    return floatsOver(this.words(count * 2));
  }

  /** Leaves room for so many parts of one kind. Returns what makes each of them, for when it is needed. */
  each<Part>(count: number, make: (layout: Layout) => Part): (index: number) => Part {
    const [first, partBytes] = [this.#end, Layout.bytesOf(make)];
    this.#end += count * partBytes;
    return (index) => make(new Layout(this.buffer, first + index * partBytes));
  }
}

/** Returns the same memory as floats, for lines that hold both. */
export function floatsOver({ buffer, byteOffset, length }: Int32Array): Float64Array {
  return new Float64Array(buffer, byteOffset, length / 2);
}
