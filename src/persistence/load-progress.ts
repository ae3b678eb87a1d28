/** How much each shard has read of the files that it loads, in memory that the door reads too. */
export class LoadProgress {
  readonly buffer: SharedArrayBuffer;
  readonly #readBytes: Float64Array;

  constructor(buffer: SharedArrayBuffer) {
    this.buffer = buffer;
    this.#readBytes = new Float64Array(buffer);
  }

  static create(shardCount: number): LoadProgress {
    return new LoadProgress(new SharedArrayBuffer(shardCount * Float64Array.BYTES_PER_ELEMENT));
  }

  note(shard: number, readBytes: number): void {
    this.#readBytes[shard] = readBytes;
  }

  /** The number of bytes that all shards together have read. */
  get readBytes(): number {
    return this.#readBytes.reduce((sum, bytes) => sum + bytes, 0);
  }
}
