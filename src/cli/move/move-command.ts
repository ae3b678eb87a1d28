/** `tessera check`, `tessera import` and `tessera compare`, with which data moves in from other servers. */
import type { Terminal } from '../terminal.ts';
import { CommandError } from '../usage.ts';
import { check } from './check.ts';
import { compare } from './compare.ts';
import { Import } from './import.ts';
import type { MoveRequest } from './requests.ts';
import { StartOver } from './side.ts';

/** Resolves with whether all is well. */
export async function runMove(request: MoveRequest, terminal: Terminal): Promise<boolean> {
  try {
    if ('follows' in request) return await new Import(request, terminal).run();
    return await ('target' in request ? compare(request, terminal) : check(request, terminal));
  } catch (error) {
    throw error instanceof StartOver ? new CommandError(`${error.message}: run it again`) : error;
  }
}
