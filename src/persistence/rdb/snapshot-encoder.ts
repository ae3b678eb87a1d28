/**
 * Makes an RDB file of the chunks that shards write for a snapshot (piece-writer.ts), once they are in order. It has
 * their pieces packed, a batch at a time, and adds what a file has around its keys (described in rdb-file.ts).
 */
import { packedBatchBytes } from '../../base/capacities.ts';
import { copyBytes } from '../../base/copy-bytes.ts';
import { selectCommand } from '../../effects/effect-writer.ts';
import { Crc64 } from './crc64.ts';
import type { TakeBytes } from './piece-packer.ts';
import { chunkHeaderBytes, goesOnFlag, partFlag, Piece, pieceHeaderBytes } from './piece-writer.ts';
import { Opcode } from './rdb-file.ts';
import { RdbWriter } from './rdb-writer.ts';

/** The version of redis-server 7.0, so that it and all later ones read the file, and the one with which Valkey 9 takes its own types. */
const versions = { redis: 'REDIS0010', valkey: 'VALKEY080' } as const;
const blockBytes = 256 * 1024;

/** How many keys a database has, and how many of them expire: a hint for those who load the file. */
export interface DatabaseSize {
  readonly db: number;
  readonly keyCount: number;
  readonly expiringCount: number;
}

export interface SnapshotForm {
  /** Whether the file consists of commands alone. It then has none of what the following fields describe. */
  readonly isCommands: boolean;
  readonly checksum: boolean;
  readonly dialect: keyof typeof versions;
  /** Facts about the file, in the order in which they are written. */
  readonly aux: readonly (readonly [string, string])[];
  readonly sizes: readonly DatabaseSize[];
}

export interface Packing {
  /**
   * Turns pieces, which are valid during the call, into bytes of the file. `take` gets those, now or later, in the
   * order of the calls. A batch `isWhole` if it neither begins nor ends within a long string.
   */
  pack(pieces: Buffer, take: TakeBytes, isWhole: boolean): void;
}

export class SnapshotEncoder {
  readonly #form: SnapshotForm;
  readonly #packing: Packing;
  readonly #put: (block: Buffer) => Buffer | undefined;
  readonly #checksum = new Crc64();
  readonly #batch = new RdbWriter();
  /** How much of a long string is still to come, and whether the batch has begun within one. */
  #missingBytes = 0;
  #beginsWithinString = false;
  /** The database of the records that are being written. */
  #db = -1;
  #block: Buffer = Buffer.allocUnsafeSlow(blockBytes);
  #blockLength = 0;
  /** The length of the file so far. */
  length = 0;

  /** `put` receives the file block by block, and may return a block that it no longer needs. */
  constructor(form: SnapshotForm, packing: Packing, put: (block: Buffer) => Buffer | undefined) {
    this.#form = form;
    this.#packing = packing;
    this.#put = put;
    if (!form.isCommands) this.#write(Buffer.concat([Buffer.from(versions[form.dialect]), encodeFacts(form.aux)]));
  }

  /** Takes the next chunk, with its header. */
  take(chunk: Buffer): void {
    const place = chunk.readUInt32LE(4);
    if (chunk.length > chunkHeaderBytes) this.#select(place % partFlag);
    if (place >= goesOnFlag) this.#followLongStrings(chunk);
    else this.#missingBytes = 0;
    this.#batch.raw(chunk, chunkHeaderBytes, chunk.length - chunkHeaderBytes);
    if (this.#batch.length >= packedBatchBytes * (this.#missingBytes === 0 ? 1 : 2)) this.flush();
  }

  /** Ends the batch. */
  flush(): void {
    this.#packing.pack(this.#batch.view(), this.#write, !this.#beginsWithinString && this.#missingBytes === 0);
    this.#batch.length = 0;
    this.#beginsWithinString = this.#missingBytes > 0;
  }

  /** Ends the file, once all chunks are flushed and packed, with `facts` which were not known at its beginning. */
  end(facts: Readonly<Record<string, string>> = {}): void {
    if (!this.#form.isCommands) {
      this.#write(Buffer.concat([encodeFacts(Object.entries(facts)), Buffer.of(Opcode.end)]));
      const sum = Buffer.alloc(8);
      sum.writeInt32LE(this.#checksum.high, sum.writeInt32LE(this.#checksum.low));
      this.#write(sum);
    }
    if (this.#blockLength > 0) this.#put(this.#block.subarray(0, this.#blockLength));
  }

  #select(db: number): void {
    if (db === this.#db) return;
    this.#db = db;
    const bytes = this.#form.isCommands ? selectCommand(db) : encodeDatabase(db, this.#form.sizes);
    const piece = Buffer.concat([Buffer.alloc(pieceHeaderBytes), bytes]);
    piece.writeUInt32LE((Piece.raw << 30) | bytes.length);
    this.#batch.raw(piece, 0, piece.length);
  }

  #followLongStrings(chunk: Buffer): void {
    for (let at = chunkHeaderBytes; at < chunk.length; at += pieceHeaderBytes) {
      const header = chunk.readUInt32LE(at);
      const kind = header >>> 30;
      const length = header & 0x3fff_ffff;
      if (kind === Piece.longString) this.#missingBytes = length;
      else at += length;
      if (kind === Piece.part) this.#missingBytes -= length;
    }
  }

  readonly #write = (bytes: Uint8Array): void => {
    if (this.#form.checksum && !this.#form.isCommands) this.#checksum.update(bytes, 0, bytes.length);
    this.length += bytes.length;
    for (let at = 0; at < bytes.length;) {
      const count = Math.min(bytes.length - at, blockBytes - this.#blockLength);
      copyBytes(this.#block, this.#blockLength, bytes, at, count);
      at += count;
      this.#blockLength = (this.#blockLength + count) % blockBytes;
      if (this.#blockLength === 0) this.#block = this.#put(this.#block) ?? Buffer.allocUnsafeSlow(blockBytes);
    }
  };
}

function encodeDatabase(db: number, sizes: readonly DatabaseSize[]): Buffer {
  const out = new RdbWriter();
  out.byte(Opcode.database);
  out.count(db);
  const size = sizes.find((one) => one.db === db);
  if (size !== undefined) {
    out.byte(Opcode.sizes);
    out.count(size.keyCount);
    out.count(size.expiringCount);
  }
  return out.view();
}

function encodeFacts(facts: SnapshotForm['aux']): Buffer {
  const out = new RdbWriter();
  for (const [name, value] of facts) {
    out.byte(Opcode.auxiliary);
    putText(out, name);
    putText(out, value);
  }
  return out.view();
}

function putText(out: RdbWriter, text: string): void {
  const bytes = Buffer.from(text);
  out.string(bytes, 0, bytes.length);
}
