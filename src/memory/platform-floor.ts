/**
 * The least that a server needs of its platform, as docs/operations.md states it. Whatever goes beyond that is detected
 * and has a fallback: SIMD (wasm-program.ts), and the system calls of base/ffi.ts.
 *
 * This is asked before the server's modules are loaded, since some of them use WebAssembly as they load.
 */
import { endianness } from 'node:os';
import { assemble } from './wasm-assembler.ts';

export interface Platform {
  readonly arch: string;
  readonly isLittleEndian: boolean;
  /** Undefined where Node runs without WebAssembly. */
  readonly wasm: { validate(code: Uint8Array): boolean } | undefined;
}

const narrowArchs = new Set(['arm', 'ia32', 'mips', 'mipsel']);

/** Returns why no server can run on the platform, or undefined if one can. */
export function belowFloor({ arch, isLittleEndian, wasm }: Platform = thisPlatform()): string | undefined {
  if (narrowArchs.has(arch) || !isLittleEndian) {
    return `needs a 64-bit little-endian CPU, such as x64 or arm64, and this Node is for ${arch}`;
  }
  if (wasm === undefined) return 'needs WebAssembly, and this Node runs without it: remove --jitless from its options';
  const memories = { arena: { pages: 1, isShared: true }, scratch: { pages: 1, isShared: false } };
  if (wasm.validate(assemble('', memories))) return undefined;
  return `needs WebAssembly with 64-bit memories, which Node ${process.version} lacks: use Node 24 or newer`;
}

function thisPlatform(): Platform {
  const { WebAssembly: wasm } = globalThis as { WebAssembly?: Platform['wasm'] };
  return { arch: process.arch, isLittleEndian: endianness() === 'LE', wasm };
}
