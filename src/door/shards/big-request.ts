/** A command that is too large for a ring goes to its worker in shared memory of its own. */
import type { BigRequest } from '../../channel/records.ts';
import type { Request } from '../../protocol/request.ts';
import type { InputBuffer } from '../../socket/input-buffer.ts';
import { takeSharedMemory } from '../../socket/input-memory.ts';

/** Takes the memory in which the command lies from the client's input if that is shared, and else copies it. What is behind the command stays there. */
export function toBigRequest({ id, slot, bytes, at, args, argc, next }: Request, input: InputBuffer): BigRequest {
  const index = new Int32Array(new SharedArrayBuffer((3 + argc * 2) * 4));
  let base = at;
  let home = bytes === input.bytes ? input.takeShared(next) : undefined;
  if (home === undefined) {
    home = new Uint8Array(takeSharedMemory(next - at, next - at), 0, next - at);
    home.set(bytes.subarray(at, next));
    base = 0;
  }
  index[0] = id;
  index[1] = slot;
  index[2] = argc;
  for (let i = 0; i < argc; i++) {
    index[3 + i * 2] = args[i * 2]! + base;
    index[4 + i * 2] = args[i * 2 + 1]!;
  }
  return { index, bytes: home };
}
