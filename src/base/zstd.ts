/**
 * Compresses values in memory with the zstd in Node's binary. Where Node has `ffi` it is called directly, so that all
 * threads share the tables of a dictionary. Elsewhere each thread has its own (zstd-contexts.ts).
 *
 * The headers of a frame would take a fifth of a small value's room, and follow from its two lengths. So a packed value
 * is a frame without them: the contents of its one block, or above `oneBlockBytesMax` all its blocks. A value that is
 * packed although it does not shrink is its own bytes.
 */
import { assert } from './assert.ts';
import { copyUnshared } from './copy-bytes.ts';
import { type Ffi, linuxFfi, pointer } from './ffi.ts';
import { ScratchBuffer } from './scratch-buffer.ts';
import { ZstdContexts } from './zstd-contexts.ts';

export interface Dictionary {
  /** In zstd's format. */
  readonly bytes: Uint8Array;
  /** The addresses of the tables with which any thread compresses and decompresses by it. */
  readonly packing: bigint;
  readonly unpacking: bigint;
}

/** Where a packed value is, and how long it was. */
export interface Packed {
  readonly bytes: Uint8Array;
  readonly at: number;
  readonly packedBytes: number;
  readonly plainBytes: number;
  readonly dictionary: Dictionary | undefined;
}

/** Makes and reads whole frames. */
export interface Zstd {
  /** Returns the length of the frame; less than 1 if it does not fit into `target`. */
  compress(plain: Uint8Array, target: Uint8Array, targetBytes: number, dictionary?: Dictionary): number;
  /** Returns the number of bytes that the frame has held. */
  decompress(frame: Uint8Array, frameBytes: number, target: Uint8Array, dictionary?: Dictionary): number;
  /** The tables refer to `bytes`, and stay until they are released. */
  digest(bytes: Uint8Array): Dictionary;
  release(dictionary: Dictionary): void;
}

/** The tables of a dictionary are made once, so it can afford a more thorough search. */
const [level, dictionaryLevel] = [1, 3];
/** The headers, and some room that zstd needs behind the end of a frame. */
const spareBytes = 64;
/** Enough for any size at these levels. Only what is used takes memory. */
const [compressorBytes, decompressorBytes] = [4 * 2 ** 20, 256 * 1024];
const oneBlockBytesMax = 64 * 1024;
/** The frame header that is put back has the magic number, a descriptor, and the length in four bytes. */
const [magic, descriptor, frameHeaderBytes] = [0xfd2fb528 | 0, 0xa0, 9];
/** The low bits of a block's header that say that it is the last one, and compressed. */
const [blockHeaderBytes, onlyBlock] = [3, 5];

const contexts = new ZstdContexts(level, dictionaryLevel);

export const portableZstd: Zstd = {
  compress: (plain, target, targetBytes, dictionary) =>
    contexts.compress(plain, target, targetBytes, dictionary?.bytes),
  decompress: (frame, frameBytes, target, dictionary) =>
    contexts.decompress(frame, frameBytes, target, dictionary?.bytes),
  digest: (bytes) => ({ bytes, packing: 0n, unpacking: 0n }),
  release: ({ bytes }) => contexts.release(bytes),
};

let chosen: Zstd | undefined;
const frames = new ScratchBuffer();

export function zstd(): Zstd {
  return (chosen ??= directZstd() ?? portableZstd);
}

/** Returns a value in at most `mostBytes`, which are valid until the next call here; undefined if it needs more. */
export function pack(
  plain: Uint8Array,
  mostBytes: number,
  dictionary?: Dictionary,
  by = zstd(),
): Uint8Array | undefined {
  const shrunkBytesMax = Math.max(0, Math.min(mostBytes, plain.length - 1));
  const frame = frames.of(shrunkBytesMax + spareBytes);
  const end = by.compress(plain, frame, shrunkBytesMax + spareBytes, dictionary);
  const isOneBlock = plain.length <= oneBlockBytesMax;
  const blockAt = headerBytesOf(frame[4]!);
  const start = blockAt + (isOneBlock ? blockHeaderBytes : 0);
  const isPacked = end > start && end - start <= shrunkBytesMax && (!isOneBlock || (frame[blockAt]! & 7) === onlyBlock);
  if (isPacked) return frame.subarray(start, end);
  return plain.length <= mostBytes ? plain : undefined;
}

/** Writes a value to the beginning of `target`. */
export function unpack(
  { bytes, at, packedBytes, plainBytes, dictionary }: Packed,
  target: Uint8Array,
  by = zstd(),
): void {
  if (packedBytes === plainBytes) return target.set(bytes.subarray(at, at + plainBytes));
  const start = frameHeaderBytes + (plainBytes <= oneBlockBytesMax ? blockHeaderBytes : 0);
  const frame = frames.of(start + packedBytes + spareBytes);
  writeWord(frame, 0, magic);
  frame[4] = descriptor;
  writeWord(frame, 5, plainBytes);
  writeWord(frame, frameHeaderBytes, (packedBytes << 3) | onlyBlock);
  copyUnshared(frame, start, bytes, at, packedBytes);
  return assert(
    by.decompress(frame, start + packedBytes, target, dictionary) === plainBytes,
    'a frame holds what was packed',
  );
}

/** Returns the length of a frame's header, which names no dictionary, by its descriptor. */
function headerBytesOf(flags: number): number {
  const isOneSegment = (flags & 0x20) !== 0;
  const lengthBytes = flags >> 6 === 0 ? Number(isOneSegment) : 1 << (flags >> 6);
  return 5 + Number(!isOneSegment) + lengthBytes;
}

function writeWord(bytes: Uint8Array, at: number, word: number): void {
  for (let i = 0; i < 4; i++) bytes[at + i] = word >> (8 * i);
}

/** The contexts lie in buffers, so that they end with their thread. */
function directZstd(): Zstd | undefined {
  const ffi = linuxFfi();
  const calls = ffi && openCalls(ffi);
  if (calls === undefined) return undefined;
  const compressor = Buffer.allocUnsafeSlow(compressorBytes);
  const decompressor = Buffer.allocUnsafeSlow(decompressorBytes);
  if (calls.ZSTD_initStaticCCtx(compressor, compressorBytes) !== ffi!.getRawPointer(compressor)) return undefined;
  if (calls.ZSTD_initStaticDCtx(decompressor, decompressorBytes) !== ffi!.getRawPointer(decompressor)) return undefined;
  return {
    compress: (plain, target, targetBytes, dictionary) =>
      dictionary === undefined
        ? calls.ZSTD_compressCCtx(compressor, target, targetBytes, plain, plain.length, level)
        : calls.ZSTD_compress_usingCDict(compressor, target, targetBytes, plain, plain.length, dictionary.packing),
    decompress: (frame, frameBytes, target, dictionary) =>
      calls.ZSTD_decompress_usingDDict(
        decompressor,
        target,
        target.length,
        frame,
        frameBytes,
        dictionary?.unpacking ?? 0n,
      ),
    digest(bytes) {
      const packing = calls.ZSTD_createCDict_byReference(bytes, bytes.length, dictionaryLevel);
      const unpacking = calls.ZSTD_createDDict_byReference(bytes, bytes.length);
      assert(packing !== 0n && unpacking !== 0n, 'zstd takes a dictionary');
      return { bytes, packing, unpacking };
    },
    release({ packing, unpacking }) {
      calls.ZSTD_freeCDict(packing);
      calls.ZSTD_freeDDict(unpacking);
    },
  };
}

/**
 * Sizes are passed as uint32, which libffi widens, and are returned as int32, in which errors are negative. Some builds
 * of Node do not export the functions.
 */
function openCalls(ffi: Ffi) {
  try {
    return ffi.dlopen(null, {
      ZSTD_initStaticCCtx: { arguments: [pointer, 'uint32'], return: 'pointer' },
      ZSTD_initStaticDCtx: { arguments: [pointer, 'uint32'], return: 'pointer' },
      ZSTD_createCDict_byReference: { arguments: [pointer, 'uint32', 'int32'], return: 'pointer' },
      ZSTD_createDDict_byReference: { arguments: [pointer, 'uint32'], return: 'pointer' },
      ZSTD_freeCDict: { arguments: [pointer], return: 'int32' },
      ZSTD_freeDDict: { arguments: [pointer], return: 'int32' },
      ZSTD_compressCCtx: { arguments: [pointer, pointer, 'uint32', pointer, 'uint32', 'int32'], return: 'int32' },
      ZSTD_compress_usingCDict: {
        arguments: [pointer, pointer, 'uint32', pointer, 'uint32', pointer],
        return: 'int32',
      },
      ZSTD_decompress_usingDDict: {
        arguments: [pointer, pointer, 'uint32', pointer, 'uint32', pointer],
        return: 'int32',
      },
    }).functions;
  } catch {
    return undefined;
  }
}
