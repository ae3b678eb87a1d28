/**
 * Shared memory that WebAssembly code and JavaScript both see, with 64-bit addresses. Its buffer is an ordinary growable
 * SharedArrayBuffer, and JavaScript is as fast on it as on any other. A memory can be sent to other threads; the buffer alone would
 * do for JavaScript, but code in WebAssembly needs the memory.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { codeLoads } from '../base/code-loads.ts';

// V8 would reserve 16 GiB of address space for each memory, however small, to do without checks of bounds. Where that is limited (`ulimit -v`),
// a server with several shards could not start.
setFlagsFromString('--no-wasm-memory64-trap-handling');

export interface WasmMemory {
  /**
   * Adds so many pages of 64 KiB. Throws a RangeError if the system refuses. The buffer's own method does not, and adds too little beyond
   * 4 GiB.
   */
  grow(pages: bigint): bigint;
}

type ToResizableBuffer = (this: WasmMemory) => SharedArrayBuffer;

/** Memory of one thread alone. It never grows. */
export interface ScratchMemory {
  readonly buffer: ArrayBuffer;
}

interface MemoryDescriptor {
  readonly shared: boolean;
  readonly address: 'i64';
  readonly initial: bigint;
  readonly maximum: bigint;
}

/** The parts of WebAssembly that are used here. Neither the types of Node nor those of the language have them. */
interface WasmApi {
  readonly Memory: {
    new (descriptor: MemoryDescriptor): WasmMemory & ScratchMemory;
    readonly prototype: { readonly toResizableBuffer?: ToResizableBuffer };
  };
  validate(code: Uint8Array): boolean;
  readonly Module: new (code: Uint8Array) => object;
  readonly Instance: new (module: object, imports: Readonly<Record<string, Readonly<Record<string, unknown>>>>) => { readonly exports: unknown };
}

declare const WebAssembly: WasmApi;

const toResizableBuffer = WebAssembly.Memory.prototype.toResizableBuffer ?? enableResizableBuffers();

/** Reserves the address space of `maxPages` pages of 64 KiB, of which `pages` can be used at once. Throws a RangeError if the system refuses. */
export function newWasmMemory(pages: number, maxPages: number): WasmMemory {
  return new WebAssembly.Memory({ shared: true, address: 'i64', initial: BigInt(pages), maximum: BigInt(maxPages) });
}

/** Returns the buffer of a memory, which grows with it and is the same one at each call. */
export function bufferOf(memory: WasmMemory): SharedArrayBuffer {
  return toResizableBuffer.call(memory);
}

/**
 * Prepares all threads for offsets of 2^31 and more. Maglev, V8's middle compiler, takes each index for an int32 however
 * often that has failed, so hot functions would be compiled and thrown away hundreds of times a second.
 */
export function expectLargeOffsets(): void {
  setFlagsFromString('--no-maglev');
}

/** Whether V8 can compile the code of a module on this CPU. */
export function isValidWasm(code: Uint8Array): boolean {
  return WebAssembly.validate(code);
}

/** Compiles the code of a module, which any number of memories can be used with. */
export function compileWasm(code: Uint8Array): object {
  codeLoads.count++;
  return new WebAssembly.Module(code);
}

/** Returns memory of `pages` pages for the thread's own use. */
export function newScratchMemory(pages: number): ScratchMemory {
  return new WebAssembly.Memory({ shared: false, address: 'i64', initial: BigInt(pages), maximum: BigInt(pages) });
}

/** Returns the functions that a module exports. It finds each memory as `memory` under the name that it has here. */
export function linkWasm(module: object, memories: Readonly<Record<string, WasmMemory | ScratchMemory>>): unknown {
  const imports = Object.entries(memories).map(([name, memory]) => [name, { memory }] as const);
  return new WebAssembly.Instance(module, Object.fromEntries(imports)).exports;
}

/** The V8 of Node 24 and 25 has the method behind a flag, and gives it only to contexts that are created after the flag was set. */
function enableResizableBuffers(): ToResizableBuffer {
  setFlagsFromString('--experimental-wasm-rab-integration');
  return runInNewContext('WebAssembly.Memory.prototype.toResizableBuffer') as ToResizableBuffer;
}
