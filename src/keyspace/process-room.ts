/** For commands that build something large outside the keyspace before they write or reply. */
import { ArenaFullError } from '../memory/arena.ts';
import { allowance } from '../memory/growth.ts';
import { changeMark } from './change-mark.ts';

/** Throws ArenaFullError if the process has no room for `bytes`, unless the command can no longer be refused. */
export function assureProcessRoom(process: { fits(bytes: number): boolean }, bytes: number): void {
  if (allowance.mayRefuse && !changeMark.isSet && !process.fits(bytes)) throw new ArenaFullError(bytes);
}
