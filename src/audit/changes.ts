/** The commands that destroy data in bulk or change the node. They always leave a trace, with those arguments that are no values or secrets. */
import { nameText } from '../base/name-text.ts';
import type { RequestArguments } from '../commands/table/command.ts';
import { fullNames } from '../commands/table/table.ts';
import { findOption } from '../config/options.ts';

/** Whether the argument at a position is shown. */
type Shown = (position: number, word: string) => boolean;

const none: Shown = () => false;
const at = (...positions: readonly number[]): Shown => (position) => positions.includes(position);
const behindSubcommand: Shown = (position) => position >= 2;

export const changeCommands: Readonly<Record<string, Shown>> = {
  'flushall': none,
  'flushdb': none,
  'swapdb': at(1, 2),
  'cluster|flushslot': at(2),
  // Where a word is missing, a password may stand in the place of a name.
  'config|set': (position, word) => position % 2 === 0 && findOption(word) !== undefined,
  'acl|setuser': (position, word) => position === 2 && !/^[<>#!]/.test(word),
  'acl|deluser': behindSubcommand,
  'acl|setrole': at(2),
  'acl|delrole': behindSubcommand,
  'acl|load': none,
  'function|load': none,
  'function|delete': at(2),
  'function|flush': none,
  'function|restore': none,
  'ft.create': at(1),
  'ft.alter': at(1),
  'ft.drop': at(1),
  'ft.dropindex': at(1, 2),
  'ft.aliasadd': at(1, 2),
  'ft.aliasupdate': at(1, 2),
  'ft.aliasdel': at(1),
  'ft.synupdate': at(1),
  'ft._createifnx': at(1),
  'ft._restoreifnx': none,
  'ft._alterifnx': at(1),
  'ft._dropifx': at(1),
  'ft._dropindexifx': at(1, 2),
  'ft._aliasaddifnx': at(1, 2),
  'ft._aliasdelifx': at(1),
  'replicaof': at(1, 2),
  'slaveof': at(1, 2),
  'failover': () => true,
  'cluster|failover': behindSubcommand,
  'cluster|replicate': behindSubcommand,
  'cluster|forget': behindSubcommand,
  'cluster|reset': behindSubcommand,
  'group|add': behindSubcommand,
  'group|apply': behindSubcommand,
  'group|remove': behindSubcommand,
  'group|failover': behindSubcommand,
};

const shownOf = fullNames.map((name) => changeCommands[name]);
const argumentsMax = 64;
const nameBytesMax = 1024;

export function isChange(id: number): boolean {
  return shownOf[id] !== undefined;
}

/** Returns the arguments of such a command that may be shown, as text. */
export function namesOfChange(id: number, request: Pick<RequestArguments, 'argc' | 'text'>): string[] {
  const words = Array.from({ length: Math.min(request.argc, argumentsMax) }, (_, i) => request.text(i));
  return words.filter((word, i) => i > 0 && shownOf[id]!(i, word)).map(shortText);
}

/** Returns a name as text. One that is very long is cut, and ends with an ellipsis. */
export function shortText(name: string): string {
  return name.length > nameBytesMax ? `${nameText(name.slice(0, nameBytesMax))}…` : nameText(name);
}
