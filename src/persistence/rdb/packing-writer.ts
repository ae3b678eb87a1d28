/** A PassingWriter that compresses strings by LZF, as Redis does in its payloads. Only very long ones stay plain. */
import { copyBytes } from '../../base/copy-bytes.ts';
import { compressedAt, compressedMark, inputAt, savedLeastBytes, tableBytes, windowBytes } from './packing-code.ts';
import { PassingWriter, type TakeBytes } from './passing-writer.ts';
import { packingProgram } from './piece-packer.ts';

export class PackingWriter extends PassingWriter {
  readonly #program = packingProgram();
  /** How much of the string in hand is in the program's input, or -1 outside of such a string. */
  #inputBytes = -1;

  constructor(take?: TakeBytes) {
    super(take);
    // The output must not depend on what this thread has packed before.
    this.#program.u8.fill(0, 0, tableBytes);
  }

  override beginBlob(length: number): void {
    if (length > savedLeastBytes && length <= windowBytes) this.#inputBytes = 0;
    else super.beginBlob(length);
  }

  override raw(source: Uint8Array, offset: number, length: number): void {
    if (this.#inputBytes < 0) return super.raw(source, offset, length);
    copyBytes(this.#program.u8, inputAt + this.#inputBytes, source, offset, length);
    this.#inputBytes += length;
  }

  override endBlob(): void {
    const length = this.#inputBytes;
    if (length < 0) return;
    this.#inputBytes = -1;
    const { functions, u8 } = this.#program;
    const packedBytes = functions.compressInput(length);
    const isPacked = packedBytes <= length - savedLeastBytes;
    if (isPacked) {
      this.byte(compressedMark);
      this.count(packedBytes);
    }
    this.count(length);
    this.raw(u8, isPacked ? compressedAt : inputAt, isPacked ? packedBytes : length);
  }
}
