/** WebAssembly code that works in a memory of its own, into which its caller copies the input. */
import { assemble } from './wasm-assembler.ts';
import { compileWasm, isValidWasm, linkWasm, newScratchMemory } from './wasm-memory.ts';

const pageBytes = 2 ** 16;

export interface WasmProgram<Functions> {
  readonly functions: Functions;
  readonly u8: Uint8Array;
  readonly i32: Int32Array;
}

/**
 * Whether code may use v128. V8 compiles none on an x64 CPU without SSE4.1, such as QEMU's default one, so all code
 * that uses it needs a second form.
 */
export const hasSimd: boolean = isValidWasm(assemble('func probe () () -> v128 v128.const 0 end', {}));

/** The bytes that one load and store of `copyWords` move. */
export const wordBytes: number = hasSimd ? 16 : 8;

/** Returns code that copies `bytes`, a multiple of 16, between the addresses in two locals, each with an offset. */
export function copyWords(bytes: number, to: string, toOffset: number, from: string, fromOffset: number): string {
  const type = hasSimd ? 'v128' : 'i64';
  const copy = (at: number): string =>
    `(${type}.store+${toOffset + at} ${to} (${type}.load+${fromOffset + at} ${from}))`;
  return Array.from({ length: bytes / wordBytes }, (_, word) => copy(word * wordBytes)).join(' ');
}

/** `text` is for wasm-assembler.ts. V8 shares the machine code among all threads that load the same text. */
export function loadWasm<Functions>(text: string, memoryBytes: number): WasmProgram<Functions> {
  const pages = Math.ceil(memoryBytes / pageBytes);
  const scratch = newScratchMemory(pages);
  const module = compileWasm(assemble(text, { scratch: { pages, isShared: false } }));
  const functions = linkWasm(module, { scratch }) as Functions;
  return { functions, u8: new Uint8Array(scratch.buffer), i32: new Int32Array(scratch.buffer) };
}
