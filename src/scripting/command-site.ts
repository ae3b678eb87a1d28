/** What the name of a command tells of its calls, found out once where a script has the name written out. */
import { CommandFlag } from '../commands/table/command.ts';
import { arityOf, flagsOf, lookupForClient, Place, placeOf, rows } from '../commands/table/table.ts';
import { isLocal } from './local-commands.ts';

export interface CommandSite {
  readonly name: Uint8Array;
  readonly id: number;
  readonly arity: number;
}

/** By command: 1 for those that no script may call, and for those that a shard executes. */
export const isBarred = Uint8Array.from(
  rows, (row, id) => ((flagsOf[id]! & CommandFlag.noscript) !== 0 || 'sessionArgument' in row || 'isNotForScripts' in row ? 1 : 0),
);
export const isForShard = Uint8Array.from(
  rows, (row, id) => (placeOf[id] === Place.shard || placeOf[id] === Place.everyShard || 'isCarried' in row ? 1 : 0),
);

/** Returns what a name tells; undefined if it is no command's, or if more than its name decides about the command. */
export function siteOfCommand(name: string): CommandSite | undefined {
  const bytes = Uint8Array.from(Buffer.from(name, 'latin1'));
  const id = lookupForClient(bytes, 0, name.length);
  if (id < 0 || placeOf[id] !== Place.shard || isBarred[id] === 1 || isLocal(id)) return undefined;
  return { name: bytes, id, arity: arityOf[id]! };
}

/** Whether a command may have so many arguments with its name. */
export function hasArity(arity: number, argc: number): boolean {
  return arity > 0 ? argc === arity : argc >= -arity;
}
