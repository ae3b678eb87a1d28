/**
 * Makes an RDB file of the chunks that shards write for a snapshot (piece-writer.ts), once they are in order: compresses strings, and adds
 * what a file has around its keys (described in rdb-file.ts).
 */
import { selectCommand } from '../../effects/effect-writer.ts';
import { Crc64 } from './crc64.ts';
import { LzfCompressor } from './lzf-compressor.ts';
import { chunkHeaderBytes, partFlag, Piece, pieceHeaderBytes } from './piece-writer.ts';
import { Opcode } from './rdb-file.ts';
import { RdbWriter } from './rdb-writer.ts';

/** The version of redis-server 7.0, so that it and all later ones read the file, and the one with which Valkey 9 takes its own types. */
const versions = { redis: 'REDIS0010', valkey: 'VALKEY080' } as const;
const blockBytes = 256 * 1024;
/** The most bytes by which the last chunk may exceed a block, which is written out only then. */
const chunkMostBytes = 128 * 1024;
/** Compression has to save at least this much, as in Redis. */
const savedLeastBytes = 4;
const compressedMark = 0xc3;
/** A longer string is compressed in sections of this length: LZF streams that follow each other are one. */
const sectionBytes = 256 * 1024;
/** A compressed string has its length in front, so its sections wait in memory. It is left as it is if its first one promises more than this. */
const packedBytesMax = 32 * 2 ** 20;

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

export class SnapshotEncoder {
  readonly #put: (block: Buffer) => Buffer | undefined;
  /** A block that was written out and can be used again. */
  #spare: Buffer | undefined;
  readonly #form: SnapshotForm;
  readonly #out = new RdbWriter();
  readonly #checksum = new Crc64();
  readonly #lzf = new LzfCompressor();
  /** Has room for a section that becomes longer by compression, by a byte in 32. */
  readonly #packed = Buffer.allocUnsafeSlow(sectionBytes + sectionBytes / 16);
  /** The database of the records that are being written. */
  #db = -1;
  /** The length of the long string that is being written, how much of it is still to come, and the section that is being filled. */
  #longBytes = 0;
  #missingBytes = 0;
  readonly #section = Buffer.allocUnsafeSlow(sectionBytes);
  #sectionLength = 0;
  /** Its compressed sections so far; undefined if it is written as it is. */
  #packedSections: Buffer[] | undefined;
  /** The length of the file so far. */
  length = 0;

  /** `put` receives the file block by block, and may return a block that it no longer needs. */
  constructor(form: SnapshotForm, put: (block: Buffer) => Buffer | undefined) {
    this.#form = form;
    this.#put = put;
    if (!form.isCommands) this.#begin();
  }

  /** Takes the next chunk, with its header. */
  take(chunk: Buffer): void {
    if (chunk.length > chunkHeaderBytes) this.#select(chunk.readUInt32LE(4) % partFlag);
    this.#encode(chunk);
    if (this.#out.length >= blockBytes) this.#emit();
  }

  /** Writes the end of the file, and before that `facts` which were not known at its beginning. */
  end(facts: Readonly<Record<string, string>> = {}): void {
    const out = this.#out;
    if (!this.#form.isCommands) {
      this.#putFacts(Object.entries(facts));
      out.byte(Opcode.end);
    }
    this.#emit();
    if (this.#form.isCommands) return;
    const { low, high } = this.#checksum;
    out.int64(this.#form.checksum ? (BigInt(high) << 32n) | BigInt(low >>> 0) : 0n);
    this.#emit();
  }

  #begin(): void {
    const [out, form] = [this.#out, this.#form];
    const version = versions[form.dialect];
    out.raw(Buffer.from(version), 0, version.length);
    this.#putFacts(form.aux);
  }

  #putFacts(facts: SnapshotForm['aux']): void {
    const out = this.#out;
    for (const [name, value] of facts) {
      out.byte(Opcode.auxiliary);
      putText(out, name);
      putText(out, value);
    }
  }

  #select(db: number): void {
    if (db === this.#db) return;
    this.#db = db;
    const out = this.#out;
    if (this.#form.isCommands) {
      const select = selectCommand(db);
      out.raw(select, 0, select.length);
      return;
    }
    out.byte(Opcode.database);
    out.count(db);
    const size = this.#form.sizes.find((one) => one.db === db);
    if (size === undefined) return;
    out.byte(Opcode.sizes);
    out.count(size.keyCount);
    out.count(size.expiringCount);
  }

  #encode(chunk: Buffer): void {
    for (let at = chunkHeaderBytes; at < chunk.length;) {
      const header = chunk.readUInt32LE(at);
      const kind = header >>> 30;
      const length = header & 0x3fff_ffff;
      at += pieceHeaderBytes;
      if (kind === Piece.longString) {
        this.#longBytes = this.#missingBytes = length;
        this.#packedSections = [];
        continue;
      }
      if (kind === Piece.raw) this.#out.raw(chunk, at, length);
      else if (kind === Piece.string) this.#compress(chunk, at, length);
      else this.#addPart(chunk.subarray(at, at + length));
      at += length;
    }
  }

  #addPart(part: Buffer): void {
    let at = 0;
    while (at < part.length && this.#packedSections !== undefined) {
      const count = part.copy(this.#section, this.#sectionLength, at);
      at += count;
      this.#sectionLength += count;
      this.#missingBytes -= count;
      if (this.#sectionLength === sectionBytes || this.#missingBytes === 0) this.#endSection(this.#packedSections);
    }
    this.#out.raw(part, at, part.length - at);
  }

  #endSection(sections: Buffer[]): void {
    const length = this.#sectionLength;
    this.#sectionLength = 0;
    const worthBytes = Math.min(length - savedLeastBytes, (packedBytesMax * length) / this.#longBytes);
    const packedBytes = this.#lzf.compress(this.#section, 0, length, this.#packed, sections.length === 0 ? worthBytes : this.#packed.length);
    if (packedBytes === 0) {
      this.#packedSections = undefined;
      this.#out.count(this.#longBytes);
      this.#out.raw(this.#section, 0, length);
      return;
    }
    sections.push(Buffer.from(this.#packed.subarray(0, packedBytes)));
    if (this.#missingBytes > 0) return;
    this.#beginCompressed(sections.reduce((sum, section) => sum + section.length, 0), this.#longBytes);
    for (const section of sections.splice(0)) {
      this.#out.raw(section, 0, section.length);
      if (this.#out.length >= blockBytes) this.#emit();
    }
  }

  #compress(bytes: Uint8Array, offset: number, length: number): void {
    const packedBytes = this.#lzf.compress(bytes, offset, length, this.#packed, length - savedLeastBytes);
    if (packedBytes === 0) {
      this.#out.blob(bytes, offset, length);
      return;
    }
    this.#beginCompressed(packedBytes, length);
    this.#out.raw(this.#packed, 0, packedBytes);
  }

  #beginCompressed(packedBytes: number, length: number): void {
    this.#out.byte(compressedMark);
    this.#out.count(packedBytes);
    this.#out.count(length);
  }

  #emit(): void {
    const out = this.#out;
    if (this.#form.checksum) this.#checksum.update(out.bytes, 0, out.length);
    this.length += out.length;
    const memory = this.#spare !== undefined && this.#spare.length >= out.length
      ? this.#spare
      : Buffer.allocUnsafeSlow(Math.max(out.length, blockBytes + chunkMostBytes));
    const block = memory.subarray(0, out.length);
    block.set(out.view());
    this.#spare = this.#put(block);
    out.length = 0;
    if (out.bytes.length > 4 * blockBytes) out.bytes = Buffer.allocUnsafe(blockBytes);
  }
}

function putText(out: RdbWriter, text: string): void {
  const bytes = Buffer.from(text);
  out.string(bytes, 0, bytes.length);
}
