/** The platform's shared memory. Scratch objects in the realms keep the buffers of many dead nodes reachable, so their pages are given back by hand. */
import { shrinkRing } from '../../../src/base/system-memory.ts';

const buffers: SharedArrayBuffer[] = [];

export const NotedSharedArrayBuffer = new Proxy(SharedArrayBuffer, {
  construct(Class, args: ConstructorParameters<SharedArrayBufferConstructor>) {
    buffers.push(new Class(...args));
    return buffers.at(-1)!;
  },
});

/** Called between seeds. The small buffers of modules, which later seeds use too, stay as they are. */
export function releaseSharedMemory(): void {
  for (const buffer of buffers.splice(0)) shrinkRing(new Uint8Array(buffer));
}
