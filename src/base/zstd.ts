/**
 * Compresses values in memory with the zstd in Node's binary. `node:zlib` makes a stream and a context for each call, which takes several
 * times as long as a value of some kilobytes does. So zstd is called directly where Node has `ffi`. Both ways make ordinary frames.
 */
import { constants, zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { assert } from './assert.ts';
import { type Ffi, linuxFfi, pointer } from './ffi.ts';

export interface Dictionary {
  /** Text that values are likely to share. */
  readonly content: Uint8Array;
  /** What `digest` has returned for it. */
  readonly digest: bigint;
}

export interface Zstd {
  /** Returns a frame of at most `mostBytes`, which is valid until the next one is made; undefined if it would be longer. */
  compress(plain: Uint8Array, mostBytes: number, dictionary?: Dictionary): Uint8Array | undefined;
  /** `target` has the length of what was compressed. */
  decompress(frame: Uint8Array, target: Uint8Array, dictionary?: Dictionary): void;
  /** Prepares the tables with which any thread compresses by a dictionary. They stay until they are released. */
  digest(content: Uint8Array): bigint;
  release(digest: bigint): void;
}

const level = 1;
/** Memory for frames up to this size is kept. */
const keptBytes = 256 * 1024;
/** zstd needs some room behind the end of a frame. */
const spareBytes = 32;
/** Enough for any size at this level. Only what is used takes memory. */
const [compressorBytes, decompressorBytes] = [2 * 2 ** 20, 256 * 1024];

export const portableZstd: Zstd = {
  compress(plain, mostBytes, dictionary) {
    const frame = zstdCompressSync(plain, { params: { [constants.ZSTD_c_compressionLevel]: level }, ...optionsOf(dictionary) });
    return frame.length <= mostBytes ? frame : undefined;
  },
  decompress: (frame, target, dictionary) => target.set(zstdDecompressSync(frame, optionsOf(dictionary))),
  digest: () => 0n,
  release: () => undefined,
};

let chosen: Zstd | undefined;

export function zstd(): Zstd {
  return chosen ??= directZstd() ?? portableZstd;
}

function optionsOf(dictionary: Dictionary | undefined): object {
  return dictionary === undefined ? {} : { dictionary: dictionary.content };
}

/** The contexts lie in buffers, so that they end with their thread. */
function directZstd(): Zstd | undefined {
  const ffi = linuxFfi();
  const calls = ffi && openCalls(ffi);
  if (calls === undefined) return undefined;
  const compressor = Buffer.allocUnsafeSlow(compressorBytes);
  const decompressor = Buffer.allocUnsafeSlow(decompressorBytes);
  const kept = Buffer.allocUnsafeSlow(keptBytes);
  if (calls.ZSTD_initStaticCCtx(compressor, sizeOf(compressor)) !== ffi!.getRawPointer(compressor)) return undefined;
  if (calls.ZSTD_initStaticDCtx(decompressor, sizeOf(decompressor)) !== ffi!.getRawPointer(decompressor)) return undefined;
  return {
    compress(plain, mostBytes, dictionary) {
      const target = mostBytes + spareBytes <= keptBytes ? kept : Buffer.allocUnsafeSlow(mostBytes + spareBytes);
      const room = BigInt(mostBytes + spareBytes);
      const length = dictionary === undefined
        ? calls.ZSTD_compressCCtx(compressor, target, room, plain, sizeOf(plain), level)
        : calls.ZSTD_compress_usingCDict(compressor, target, room, plain, sizeOf(plain), dictionary.digest);
      return length > 0 && length <= mostBytes ? target.subarray(0, length) : undefined;
    },
    decompress(frame, target, dictionary) {
      const content = dictionary?.content;
      const length = calls.ZSTD_decompress_usingDict(decompressor, target, sizeOf(target), frame, sizeOf(frame), content ?? 0n, sizeOf(content));
      assert(length === target.length, 'a frame holds what was compressed');
    },
    digest: (content) => calls.ZSTD_createCDict(content, sizeOf(content), level),
    release: (digest) => void calls.ZSTD_freeCDict(digest),
  };
}

function sizeOf(bytes: Uint8Array | undefined): bigint {
  return BigInt(bytes?.length ?? 0);
}

/** Sizes are returned as int32, in which errors are negative. Some builds of Node do not export the functions. */
function openCalls(ffi: Ffi) {
  try {
    return ffi.dlopen(null, {
      ZSTD_initStaticCCtx: { arguments: [pointer, 'uint64'], return: 'pointer' },
      ZSTD_initStaticDCtx: { arguments: [pointer, 'uint64'], return: 'pointer' },
      ZSTD_createCDict: { arguments: [pointer, 'uint64', 'int32'], return: 'pointer' },
      ZSTD_freeCDict: { arguments: [pointer], return: 'int32' },
      ZSTD_compressCCtx: { arguments: [pointer, pointer, 'uint64', pointer, 'uint64', 'int32'], return: 'int32' },
      ZSTD_compress_usingCDict: { arguments: [pointer, pointer, 'uint64', pointer, 'uint64', pointer], return: 'int32' },
      ZSTD_decompress_usingDict: { arguments: [pointer, pointer, 'uint64', pointer, 'uint64', pointer, 'uint64'], return: 'int32' },
    }).functions;
  } catch {
    return undefined;
  }
}
