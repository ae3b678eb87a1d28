/** `tessera memory` and `tessera keys`, which tell what fills a server, and remove it. */
import { Side, StartOver } from '../move/side.ts';
import type { Terminal } from '../terminal.ts';
import { CommandError } from '../usage.ts';
import type { KeysRequest, MemoryRequest } from './requests.ts';
import { runKeys } from './keys.ts';
import { showMemory } from './memory.ts';

const patienceMs = 30_000;
const electionMs = 10_000;

export async function runData(request: MemoryRequest | KeysRequest, terminal: Terminal): Promise<boolean> {
  const side = await Side.open(request.server, { patienceMs, electionMs, onBreak: terminal.complain });
  try {
    return await ('change' in request ? runKeys(side, request, terminal) : showMemory(side, request, terminal));
  } catch (error) {
    throw error instanceof StartOver ? new CommandError(`${error.message}: run it again`) : error;
  } finally {
    side.close();
  }
}
