/**
 * Turns pieces (piece-writer.ts) into the bytes of an RDB file, with compressed strings. A long string is compressed in
 * sections, since LZF streams that follow each other are one. It may go on in the next batch.
 */
import { copyBytes, copyOf } from '../../base/copy-bytes.ts';
import { loadWasm, type WasmProgram } from '../../memory/wasm-program.ts';
import { decompressLzfInto } from './lzf.ts';
import {
  compressedAt,
  compressedMark,
  inputAt,
  memoryBytes,
  outputAt,
  packingCode,
  type PackingFunctions,
  readBytesAt,
  savedLeastBytes,
  tableBytes,
  windowBytes,
} from './packing-code.ts';
import { Piece, pieceHeaderBytes } from './piece-writer.ts';
import { RdbReader } from './rdb-reader.ts';
import { RdbWriter } from './rdb-writer.ts';

/** Takes bytes that are valid during the call. */
export type TakeBytes = (bytes: Uint8Array) => void;

/**
 * A compressed string has its length in front, so its sections wait in memory. It is left as it is if its first one
 * promises more than this, or they turn out to take more.
 */
const packedBytesMax = 8 * 2 ** 20;
/** The bytes behind a string that are copied to the program with it. They stay in the processor's first cache. */
const aheadBytes = 16 * 1024;

let program: WasmProgram<PackingFunctions> | undefined;

export function packingProgram(): WasmProgram<PackingFunctions> {
  return (program ??= loadWasm<PackingFunctions>(packingCode, memoryBytes));
}

export class PiecePacker {
  readonly #program = packingProgram();
  /** The length of the long string, how much of it is still to come, and the section that is being filled. */
  #longBytes = 0;
  #missingBytes = 0;
  readonly #section = Buffer.allocUnsafeSlow(windowBytes);
  #sectionLength = 0;
  /** Its compressed sections so far; undefined if it is written as it is. */
  #packedSections: Uint8Array[] | undefined;
  #packedBytes = 0;

  pack(pieces: Buffer, take: TakeBytes, compresses: boolean): void {
    const { functions, u8, i32 } = this.#program;
    // The output must not depend on what this thread has packed before.
    u8.fill(0, 0, tableBytes);
    for (let at = 0; at < pieces.length;) {
      const header = pieces.readUInt32LE(at);
      const kind = header >>> 30;
      const length = header & 0x3fff_ffff;
      const from = at + pieceHeaderBytes;
      if (kind === Piece.string) {
        const count = Math.min(pieces.length, from + length + aheadBytes) - at;
        copyBytes(u8, inputAt, pieces, at, count);
        take(u8.subarray(outputAt, outputAt + functions.pack(count, Number(compresses))));
        at += i32[readBytesAt / 4]!;
      } else if (kind === Piece.longString) {
        this.#longBytes = this.#missingBytes = length;
        this.#packedSections = compresses ? [] : undefined;
        this.#packedBytes = 0;
        if (!compresses) take(headOfString(length));
        at = from;
      } else {
        at = from + length;
        if (kind === Piece.raw) take(pieces.subarray(from, at));
        else this.#addPart(pieces.subarray(from, at), take);
      }
    }
  }

  #addPart(part: Buffer, take: TakeBytes): void {
    let at = 0;
    while (at < part.length && this.#packedSections !== undefined) {
      const count = Math.min(part.length - at, windowBytes - this.#sectionLength);
      copyBytes(this.#section, this.#sectionLength, part, at, count);
      at += count;
      this.#sectionLength += count;
      this.#missingBytes -= count;
      if (this.#sectionLength === windowBytes || this.#missingBytes === 0) this.#endSection(this.#packedSections, take);
    }
    take(part.subarray(at));
  }

  #endSection(sections: Uint8Array[], take: TakeBytes): void {
    const { functions, u8 } = this.#program;
    const length = this.#sectionLength;
    this.#sectionLength = 0;
    copyBytes(u8, inputAt, this.#section, 0, length);
    const packedBytes = functions.compressInput(length);
    const worthBytes = Math.min(length - savedLeastBytes, (packedBytesMax * length) / this.#longBytes);
    this.#packedBytes += packedBytes;
    if (sections.length === 0 ? packedBytes > worthBytes : this.#packedBytes > packedBytesMax) {
      this.#packedSections = undefined;
      take(headOfString(this.#longBytes));
      takeExpanded(sections, take);
      take(this.#section.subarray(0, length));
      return;
    }
    sections.push(copyOf(u8, compressedAt, compressedAt + packedBytes));
    if (this.#missingBytes > 0) return;
    take(headOfString(this.#longBytes, this.#packedBytes));
    for (const section of sections.splice(0)) take(section);
  }
}

/** Hands on what whole sections stand for. */
function takeExpanded(sections: readonly Uint8Array[], take: TakeBytes): void {
  let plain: Uint8Array | undefined;
  for (const section of sections) {
    plain ??= new Uint8Array(windowBytes);
    decompressLzfInto(plain, windowBytes, new RdbReader(section, 0, section.length), section.length);
    take(plain);
  }
}

function headOfString(length: number, packedBytes?: number): Buffer {
  const out = new RdbWriter();
  if (packedBytes !== undefined) {
    out.byte(compressedMark);
    out.count(packedBytes);
  }
  out.count(length);
  return out.view();
}
