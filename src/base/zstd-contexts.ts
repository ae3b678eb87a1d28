/**
 * Makes and reads zstd frames with `node:zlib`. Its synchronous functions set up a context and digest the dictionary
 * for each call, which takes twenty times as long as a value of a kilobyte does. So a thread keeps a stream for each
 * dictionary that it has used lately, and drives the stream's handle itself, one frame after the other.
 */
import { constants, createZstdCompress, createZstdDecompress } from 'node:zlib';

/** The members of a stream by which Node's own synchronous functions work. */
interface Context {
  readonly _handle: { writeSync(flush: number, ...inputAndOutput: (Uint8Array | number)[]): void };
  /** The bytes that the last call has left of its output and of its input. */
  readonly _writeState: Uint32Array;
  close(): void;
}

/** A dictionary is known by its array. `undefined` stands for none. */
type Contexts = Map<Uint8Array | undefined, Context>;

/** There is one current dictionary for each type of value. */
const keptCount = 8;

export class ZstdContexts {
  readonly #level: number;
  readonly #dictionaryLevel: number;
  readonly #compressors: Contexts = new Map();
  readonly #decompressors: Contexts = new Map();

  constructor(level: number, dictionaryLevel: number) {
    this.#level = level;
    this.#dictionaryLevel = dictionaryLevel;
  }

  /** Returns the length of the frame; 0 if it needs all of `targetBytes`, or more. */
  compress(plain: Uint8Array, target: Uint8Array, targetBytes: number, dictionary?: Uint8Array): number {
    const { _handle: handle, _writeState: left } = this.#compressors.get(dictionary) ?? this.#addCompressor(dictionary);
    handle.writeSync(constants.ZSTD_e_end, plain, 0, plain.length, target, 0, targetBytes);
    if (left[0] !== 0) return targetBytes - left[0]!;
    // The frame has to end before the next one begins.
    while (left[0] === 0) {
      handle.writeSync(constants.ZSTD_e_end, plain, plain.length - left[1]!, left[1]!, target, 0, targetBytes);
    }
    return 0;
  }

  /** Returns the number of bytes that the frame has held. */
  decompress(frame: Uint8Array, frameBytes: number, target: Uint8Array, dictionary?: Uint8Array): number {
    const kept = this.#decompressors;
    const context = kept.get(dictionary) ?? add(kept, dictionary, createZstdDecompress(optionsOf(dictionary)));
    const { _handle: handle, _writeState: left } = context;
    handle.writeSync(constants.ZSTD_e_continue, frame, 0, frameBytes, target, 0, target.length);
    return target.length - left[0]!;
  }

  release(dictionary: Uint8Array): void {
    remove(this.#compressors, dictionary);
    remove(this.#decompressors, dictionary);
  }

  #addCompressor(dictionary: Uint8Array | undefined): Context {
    const level = dictionary === undefined ? this.#level : this.#dictionaryLevel;
    const params = { [constants.ZSTD_c_compressionLevel]: level };
    return add(this.#compressors, dictionary, createZstdCompress({ params, ...optionsOf(dictionary) }));
  }
}

function add(contexts: Contexts, dictionary: Uint8Array | undefined, stream: unknown): Context {
  if (contexts.size === keptCount) remove(contexts, contexts.keys().next().value);
  contexts.set(dictionary, stream as Context);
  return stream as Context;
}

function remove(contexts: Contexts, dictionary: Uint8Array | undefined): void {
  contexts.get(dictionary)?.close();
  contexts.delete(dictionary);
}

function optionsOf(dictionary: Uint8Array | undefined): object {
  return dictionary === undefined ? {} : { dictionary };
}
