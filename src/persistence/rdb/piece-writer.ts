/**
 * Writes the keys of a shard for a snapshot: records as RDB files have them (rdb-file.ts), except that long strings are left
 * for the reader to compress. They leave in chunks, through a log that another thread reads (snapshot/chunk-merger.ts):
 *
 *   chunk    bytes that follow, uint32;  database, uint32, with `goesOnFlag` and `partFlag`
 *   piece    kind << 30 | length, uint32;  the bytes
 *
 * A piece is part of a record as it is, a whole string, or a string of more bytes than a chunk: its length alone, whose
 * parts follow. All numbers are little-endian.
 */
import { snapshotChunkBytes } from '../../base/capacities.ts';
import { RdbWriter } from './rdb-writer.ts';

export const Piece = { raw: 0, string: 1, longString: 2, part: 3 } as const;
export const chunkHeaderBytes = 8;
export const pieceHeaderBytes = 4;
/** The chunk's last record goes on in a later chunk with the same `partFlag`. */
export const goesOnFlag = 2 ** 31;
/** The chunk belongs to a record that is written in parts, between which others may come. */
export const partFlag = 2 ** 30;
/** Shorter strings are not compressed, as in Redis. */
const compressedLeastBytes = 21;
/** Longer strings are not compressed either: a snapshot would need as much memory again. */
const compressedMostBytes = 2 ** 28;

export type TakeChunk = (bytes: Uint8Array, length: number) => void;

export class PieceWriter extends RdbWriter {
  readonly #take: TakeChunk;
  readonly #compresses: boolean;
  #db = 0;
  /** The kind of the open piece, and the position of its header. */
  #kind: number = Piece.raw;
  #headerAt = 0;
  /** Whether the last chunk ended within a record. */
  #goesOn = false;
  #isInPart = false;
  #key: Uint8Array | undefined;
  #keyAt = 0;
  #keyBytes = 0;

  constructor(compresses: boolean, take: TakeChunk) {
    super();
    this.#compresses = compresses;
    this.#take = take;
    this.#beginChunk(Piece.raw);
  }

  /** Selects the database of the records that follow. */
  select(db: number): void {
    if (db === this.#db) return;
    this.flush();
    this.#db = db;
  }

  /** Sets the key of the value that comes next. It is written behind the value's type. */
  setKey(key: Uint8Array, offset: number, length: number): void {
    this.#key = key;
    this.#keyAt = offset;
    this.#keyBytes = length;
  }

  override byte(value: number): void {
    super.byte(value);
    const key = this.#key;
    if (key === undefined) return;
    this.#key = undefined;
    this.string(key, this.#keyAt, this.#keyBytes);
  }

  override count(n: number): void {
    this.#sendIfFull();
    super.count(n);
  }

  override string(source: Uint8Array, offset: number, length: number): void {
    this.#sendIfFull();
    super.string(source, offset, length);
  }

  override beginBlob(length: number): void {
    if (!this.#isCompressed(length)) {
      super.beginBlob(length);
      return;
    }
    this.#endPiece();
    if (length <= snapshotChunkBytes / 2) {
      if (this.length + pieceHeaderBytes + length > snapshotChunkBytes) this.#send(true, Piece.string);
      else this.#beginPiece(Piece.string);
      return;
    }
    this.#putHeader(Piece.longString, length);
    this.#beginPiece(Piece.part);
  }

  /** Goes on with a string of `length` bytes in all, in which the part before has ended. */
  resumeBlob(length: number): void {
    if (!this.#isCompressed(length)) return;
    this.#endPiece();
    this.#beginPiece(Piece.part);
  }

  override endBlob(): void {
    if (this.#kind === Piece.raw) return;
    this.#endPiece();
    this.#beginPiece(Piece.raw);
  }

  override raw(source: Uint8Array, offset: number, length: number): void {
    let done = 0;
    while (this.length + length - done > snapshotChunkBytes && this.#kind !== Piece.string) {
      const part = Math.max(0, Math.min(length - done, snapshotChunkBytes - this.length));
      super.raw(source, offset + done, part);
      done += part;
      const kind = this.#kind;
      this.#endPiece();
      this.#send(true, kind);
    }
    super.raw(source, offset + done, length - done);
  }

  /** Ends a record. Between two records there may be one of another shard. */
  endRecord(): void {
    if (this.#goesOn || this.length > snapshotChunkBytes / 2) this.flush();
  }

  /** Begins a part of a large record. Any writer into the same log may have written the part before. */
  beginPart(): void {
    this.flush();
    this.#isInPart = true;
  }

  endPart(isLast: boolean): void {
    this.#endPiece();
    this.#send(!isLast, Piece.raw);
    this.#isInPart = false;
    this.#goesOn = false;
  }

  /** Hands over all records written so far. */
  flush(): void {
    this.#endPiece();
    if (this.#goesOn || this.length > chunkHeaderBytes) this.#send(false, Piece.raw);
    else this.#beginPiece(Piece.raw);
  }

  #isCompressed(length: number): boolean {
    return this.#compresses && length >= compressedLeastBytes && length <= compressedMostBytes;
  }

  /** A value may consist of numbers alone, which do not pass through `raw`. */
  #sendIfFull(): void {
    if (this.length < snapshotChunkBytes) return;
    this.#endPiece();
    this.#send(true, Piece.raw);
  }

  #send(goesOn: boolean, nextKind: number): void {
    this.#putWord(0, this.length - chunkHeaderBytes);
    this.#putWord(4, this.#db | (goesOn ? goesOnFlag | 0 : 0) | (this.#isInPart ? partFlag : 0));
    this.#take(this.bytes, this.length);
    this.#goesOn = goesOn;
    this.#beginChunk(nextKind);
  }

  #beginChunk(kind: number): void {
    this.length = 0;
    super.double(0);
    this.#beginPiece(kind);
  }

  #beginPiece(kind: number): void {
    this.#kind = kind;
    this.#headerAt = this.length;
    this.#putHeader(kind, 0);
  }

  /** Fills in the length of the open piece, or takes it back if it is empty. */
  #endPiece(): void {
    const length = this.length - this.#headerAt - pieceHeaderBytes;
    if (length === 0) this.length = this.#headerAt;
    else this.#putWord(this.#headerAt, (this.#kind << 30) | length);
  }

  #putHeader(kind: number, length: number): void {
    super.raw(noHeader, 0, pieceHeaderBytes);
    this.#putWord(this.length - pieceHeaderBytes, (kind << 30) | length);
  }

  /** Takes the bits as an int32, since the first larger number would deoptimize all callers. */
  #putWord(at: number, bits: number): void {
    this.bytes.writeInt32LE(bits, at);
  }
}

const noHeader = new Uint8Array(pieceHeaderBytes);
