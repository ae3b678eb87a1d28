/** WebAssembly code that works in a memory of its own, into which its caller copies the input. */
import { assemble } from './wasm-assembler.ts';
import { compileWasm, linkWasm, newScratchMemory } from './wasm-memory.ts';

const pageBytes = 2 ** 16;

export interface WasmProgram<Functions> {
  readonly functions: Functions;
  readonly u8: Uint8Array;
  readonly i32: Int32Array;
}

/** `text` is for wasm-assembler.ts. V8 shares the machine code among all threads that load the same text. */
export function loadWasm<Functions>(text: string, memoryBytes: number): WasmProgram<Functions> {
  const pages = Math.ceil(memoryBytes / pageBytes);
  const scratch = newScratchMemory(pages);
  const module = compileWasm(assemble(text, { scratch: { pages, isShared: false } }));
  const functions = linkWasm(module, { scratch }) as Functions;
  return { functions, u8: new Uint8Array(scratch.buffer), i32: new Int32Array(scratch.buffer) };
}
