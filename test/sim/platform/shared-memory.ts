/** The platform's shared memory. Scratch objects in the realms keep the buffers of many dead nodes reachable, so their pages are given back by hand. */
import { shrinkRing } from '../../../src/base/system-memory.ts';

const buffers: SharedArrayBuffer[] = [];

export const NotedSharedArrayBuffer = new Proxy(SharedArrayBuffer, {
  construct(Class, args: ConstructorParameters<SharedArrayBufferConstructor>) {
    buffers.push(new Class(...args));
    return buffers.at(-1)!;
  },
});

type MemoryClass = new (descriptor: { initial: bigint; shared: boolean }) => { grow(pages: bigint): bigint };
const realWasm = Reflect.get(globalThis, 'WebAssembly') as { Memory: MemoryClass };

/**
 * V8 counts the first size of a memory as in use, but not its growth. With arenas that begin at 8 GiB it would collect
 * its heap without a pause.
 */
const GrownMemory = new Proxy(realWasm.Memory, {
  construct(Class, [descriptor]: ConstructorParameters<MemoryClass>) {
    if (!descriptor.shared) return new Class(descriptor);
    const memory = new Class({ ...descriptor, initial: 1n });
    memory.grow(descriptor.initial - 1n);
    return memory;
  },
});

export const wasm: unknown = Object.create(realWasm, { Memory: { value: GrownMemory } });

/** Called between seeds. The small buffers of modules, which later seeds use too, stay as they are. */
export function releaseSharedMemory(): void {
  for (const buffer of buffers.splice(0)) shrinkRing(new Uint8Array(buffer));
}
