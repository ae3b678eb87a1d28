/** A command that is too large for a ring goes to its worker in shared memory of its own. */
import { copyBytes } from '../../base/copy-bytes.ts';
import type { BigRequest } from '../../channel/records.ts';
import { MAX_COMMAND_BYTES } from '../../protocol/request-limits.ts';
import type { Request } from '../../protocol/request.ts';
import type { InputBuffer } from '../../socket/input-buffer.ts';
import { lendSharedMemory, takeSharedMemory } from '../../socket/input-memory.ts';

/** Borrows the memory of the client's input if the command lies there and it is shared, and else copies the command. The caller gives the memory back. */
export function toBigRequest({ id, slot, bytes, at, args, argc, next }: Request, input: InputBuffer): BigRequest {
  const index = new Int32Array(new SharedArrayBuffer((3 + argc * 2) * 4));
  const isLent = bytes === input.bytes && input.isShared && next <= MAX_COMMAND_BYTES;
  const home = isLent ? bytes : new Uint8Array(takeSharedMemory(next - at, next - at), 0, next - at);
  const base = isLent ? at : 0;
  if (isLent) lendSharedMemory(bytes.buffer as SharedArrayBuffer);
  else copyBytes(home, 0, bytes, at, next - at);
  index[0] = id;
  index[1] = slot;
  index[2] = argc;
  for (let i = 0; i < argc; i++) {
    index[3 + i * 2] = args[i * 2]! + base;
    index[4 + i * 2] = args[i * 2 + 1]!;
  }
  return { index, bytes: home };
}
