/**
 * Tells src/find-node.sh what the Node that runs this file is good for, by trying its features. It prints `all`, or `some` if servers
 * run without io-threads or without calls of the system (base/ffi.ts). A Node that cannot run a server fails here.
 */
import { linuxFfi } from './base/ffi.ts';
import { bufferOf, newWasmMemory } from './memory/wasm-memory.ts';
import { canHandOverSockets } from './socket/can-hand-over.ts';

bufferOf(newWasmMemory(0, 1));
const hasAll = canHandOverSockets() && (process.platform !== 'linux' || linuxFfi() !== undefined);
process.stdout.write(hasAll ? 'all\n' : 'some\n');
