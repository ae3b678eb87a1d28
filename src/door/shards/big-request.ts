/** A command that is too large for a ring goes to its worker in shared memory of its own. */
import { maxRingCommandBytes } from '../../base/capacities.ts';
import { copyBytes } from '../../base/copy-bytes.ts';
import { freeBuffer } from '../../base/spare-memory.ts';
import type { BigRequest } from '../../channel/records.ts';
import { MAX_COMMAND_BYTES } from '../../protocol/request-limits.ts';
import { Request } from '../../protocol/request.ts';
import { giveSharedMemoryBack, isSharedMemory, lendSharedMemory, takeSharedMemory } from '../../socket/input-memory.ts';

/** Borrows the command's memory if that is shared, and else copies the command. `endBigRequest` has to follow. */
export function toBigRequest({ id, slot, bytes, at, args, argc, next }: Request): BigRequest {
  const index = new Int32Array(new SharedArrayBuffer((4 + argc * 2) * 4));
  const isLent = isSharedMemory(bytes) && next <= MAX_COMMAND_BYTES;
  const home = isLent ? bytes : new Uint8Array(takeSharedMemory(next - at, next - at), 0, next - at);
  const base = isLent ? at : 0;
  if (isLent) lendSharedMemory(bytes.buffer as SharedArrayBuffer);
  else copyBytes(home, 0, bytes, at, next - at);
  index[0] = id;
  index[1] = slot;
  index[2] = argc;
  index[3] = next - at;
  for (let i = 0; i < argc; i++) {
    index[4 + i * 2] = args[i * 2]! + base;
    index[5 + i * 2] = args[i * 2 + 1]!;
  }
  return { index, bytes: home };
}

/** Gives the memory of a command back that has been answered. */
export function endBigRequest({ index, bytes }: BigRequest): void {
  giveSharedMemoryBack(bytes.buffer as SharedArrayBuffer);
  if (index.byteLength > maxRingCommandBytes) freeBuffer(index);
}

/** The waiting commands that have borrowed their memory. That of a client who leaves goes to the garbage collector. */
const borrowers = new WeakSet<Request>();

/** Returns a copy of a command that has to wait. A large one borrows its memory until `releaseHeld`. */
export function toHeld(request: Request): Request {
  const { id, slot, bytes, at, next, argc } = request;
  if (next - at <= maxRingCommandBytes || !isSharedMemory(bytes)) return request.copy();
  const held = Object.assign(new Request(request.args.slice(0, argc * 2)), { id, slot, bytes, at, next, argc });
  lendSharedMemory(bytes.buffer);
  borrowers.add(held);
  return held;
}

export function releaseHeld(held: Request): void {
  if (borrowers.delete(held)) giveSharedMemoryBack(held.bytes.buffer as SharedArrayBuffer);
}
