/**
 * The one command table: every row of every family, flattened, with the look-up by name.
 * A row's position is its command id, the same in all threads because all import this file.
 * The facts of the hot path are kept beside the rows in typed arrays, indexed by id.
 */
import { assert, assertsAll } from '../../base/assert.ts';
import {
  asksLength, CommandFlag, type CommandRow, type ContainerCommand, type DoorCommand, followsLinks, leavesValues,
  type RequestArguments, type ShardCommand, sharesLock, usualQuickArgc,
} from './command.ts';
import { Extent } from '../call/extent-kinds.ts';
import { families } from './families.ts';
import { NameTable } from './name-table.ts';

export type RunnableCommand = ShardCommand | DoorCommand;

const topLevel: readonly CommandRow[] = families.flat();
const nested = topLevel.flatMap((row) => 'subcommands' in row
  ? row.subcommands.map((sub) => ({ sub, name: row.opaque ? row.name : `${row.name}|${sub.name}` }))
  : []);
/** Top-level commands and, behind them, all subcommands. */
export const rows: readonly CommandRow[] = [...topLevel, ...nested.map(({ sub }) => sub)];
export const topLevelCount = topLevel.length;
/**
 * The names by which errors, INFO commandstats and COMMAND call the commands: `get`, `client|list`. Those that are a module's in Redis are in
 * upper case there.
 */
export const fullNames: readonly string[] = [
  ...topLevel.map(({ name, text }) => (text.group === 'module' ? name.toUpperCase() : name)), ...nested.map(({ name }) => name),
];

const coreTypes = ['string', 'bitmap', 'list', 'set', 'hash', 'sorted-set', 'geo', 'stream'];
const extentsOfOneValue: readonly unknown[] = [Extent.value, Extent.range, Extent.bytes];

/** The CommandFlag bits of each command, with `leavesValues`, `followsLinks` and `sharesLock`. */
export const flagsOf = Int32Array.from(rows, (row) =>
  row.flags.reduce((bits, flag) => bits | CommandFlag[flag], ownFlags(row)));
/** The handler of each command that shards execute. To read it from rows of so many shapes is slower. */
export const handlerOf = rows.map((row) => (row as Partial<ShardCommand>).execute);
export const arityOf = Int32Array.from(rows, (row) => row.arity);
const extraWordOf = rows.map(({ extraWord }) => (extraWord === undefined ? undefined : Buffer.from(extraWord)));

/** Whether a request that does not have its command's arity is right nevertheless. */
export function hasExtraWord(id: number, request: Pick<RequestArguments, 'argc' | 'is'>): boolean {
  const word = extraWordOf[id];
  return word !== undefined && request.argc === arityOf[id]! + 1 && request.is(request.argc - 1, word);
}

export const Place = { door: 0, shard: 1, everyShard: 2, container: 3 } as const;
export const placeOf = Uint8Array.from(rows, (row) =>
  'subcommands' in row ? Place.container : row.place === 'door' ? Place.door : row.place === 'shard' ? Place.shard : Place.everyShard);
/** The index of the only key's argument, or 0 when keys must be looked for by the key specs, or more is to be done first. */
export const singleKeyOf = Uint8Array.from(rows, singleKey);
/** The distance between the keys of each command that has keys from argument 1 to its end, as MGET and MSET have; else 0. */
export const keyStepOf = Uint8Array.from(rows, keyStep);
/** The index of the first key's argument, or 0 when it must be looked for: where an effect has its key. */
export const firstKeyOf = Uint8Array.from(rows, firstKey);
/** Holds 1 for each command whose arguments have a slot without being keys. */
export const hasSlotOnly = Uint8Array.from(rows, ({ keys }) => (keys.length > 0 && keys.every(({ flags }) => flags.includes('not_key')) ? 1 : 0));
/** The number of arguments up to which each command is quick: its time is worth neither a clock reading of its own nor waking a thread. */
export const quickArgcOf = Uint8Array.from(rows, quickArgc);

/** What tells how much work a reader is (Extent). */
export const extentOf = Uint8Array.from(rows, (row) => ('extent' in row ? row.extent! : Extent.unknown));

/** What a command needs of its shards. A hold serves the commands that need no more than its first. */
export const Use = { none: 0, sharedRead: 1, read: 2, write: 3 } as const;
export type Use = (typeof Use)[keyof typeof Use];
export const useOf = Uint8Array.from(flagsOf, (flags) => {
  if ((flags & sharesLock) !== 0) return Use.sharedRead;
  return (flags & CommandFlag.readonly) !== 0 ? Use.read : Use.write;
});

/** EXEC, which carries the commands of a transaction to the shards. */
export const execId = rows.findIndex((row) => 'carriesCommands' in row);
export const multiId = rows.findIndex((row) => 'beginsTransaction' in row);

const idByRow = new Map(rows.map((row, id) => [row, id]));
const names = new NameTable(rows.map(({ name }) => name), topLevelCount);
/** What clients of this process call the top-level commands. */
let clientsNames = names;

/** The id of a top-level command by its own name in any case, or -1. */
export function lookup(bytes: Uint8Array, offset: number, length: number): number {
  return names.find(bytes, offset, length);
}

/** The id of a top-level command by the name that clients use, or -1: rename-command may have given it another one, or none. */
export function lookupForClient(bytes: Uint8Array, offset: number, length: number): number {
  return clientsNames.find(bytes, offset, length);
}

/**
 * Gives commands other names for clients. `newNames` has them by the commands' own names, Latin-1 in lower case; an empty one is
 * for a command that no client may call.
 */
export function renameForClients(newNames: ReadonlyMap<string, string>): void {
  clientsNames = new NameTable(rows.slice(0, topLevelCount).map(({ name }) => newNames.get(name) ?? name), topLevelCount);
  if (!assertsAll) return;
  for (const [id, { name }] of topLevel.entries()) {
    const [own, given] = [Buffer.from(name), Buffer.from(newNames.get(name) ?? name, 'latin1')];
    assert(lookup(own, 0, own.length) === id, 'effects and the node find a command by its own name');
    assert(given.length === 0 || lookupForClient(given, 0, given.length) === id, 'clients find a command by the name of rename-command');
  }
}

/** Has the subcommands of each container that has been called. */
const subcommandIds = rows.map((): readonly number[] | undefined => undefined);

/** The id of a container's subcommand, or -1. */
export function lookupSubcommand(container: number, bytes: Uint8Array, offset: number, length: number): number {
  const ids = (subcommandIds[container] ??= (rows[container] as ContainerCommand).subcommands.map(idOf));
  for (let i = 0; i < ids.length; i++) if (names.isNamed(ids[i]!, bytes, offset, length)) return ids[i]!;
  return -1;
}

export function idOf(row: CommandRow): number {
  const id = idByRow.get(row);
  assert(id !== undefined, 'every row is in the table');
  return id;
}

function ownFlags(row: CommandRow): number {
  const flags = ('leavesValues' in row ? leavesValues : 0) | ('linkedKeys' in row ? followsLinks : 0);
  return flags | (readsInPlace(row) ? sharesLock : 0) | (readsOnlyLength(row) ? asksLength : 0);
}

/** STRLEN, LLEN and their like take nothing but a key, and return none of its data. */
function readsOnlyLength({ arity, flags, keys }: CommandRow): boolean {
  return arity === 2 && flags.includes('readonly') && keys.length === 1 && !keys[0]!.flags.includes('access');
}

/** Other reads may build temporary values or fill caches. test/unit/commands/shared-reads.test.ts checks these. */
function readsInPlace(row: CommandRow): boolean {
  if (!row.flags.includes('readonly') || row.keys.length === 0 || 'mayWait' in row) return false;
  if (row.text.group === 'generic') return row.flags.includes('fast');
  const isSimple = quickArgc(row) > 0 || ('extent' in row && extentsOfOneValue.includes(row.extent));
  return isSimple && coreTypes.includes(row.text.group);
}

function quickArgc(row: CommandRow): number {
  if ('isCarried' in row) return usualQuickArgc;
  if (!('place' in row) || row.place !== 'shard' || row.movesValue === true) return 0;
  if (row.quickArgc !== undefined) return row.quickArgc;
  return row.flags.includes('fast') ? usualQuickArgc : 0;
}

function singleKey(row: CommandRow): number {
  if ('sessionArgument' in row || 'mayTakeLong' in row || 'mayWait' in row) return 0;
  const [spec] = row.keys;
  return row.keys.length === 1 && spec !== undefined && !spec.flags.includes('not_key') && 'lastKey' in spec.find && spec.find.lastKey === 0
    ? firstKey(row)
    : 0;
}

function keyStep(row: CommandRow): number {
  const find = row.keys.length === 1 && firstKey(row) === 1 && !('sessionArgument' in row) ? row.keys[0]!.find : undefined;
  return find !== undefined && 'lastKey' in find && find.lastKey === -1 && find.limit <= 1 ? find.step : 0;
}

function firstKey({ keys: [spec] }: CommandRow): number {
  return spec !== undefined && 'index' in spec.begin && 'lastKey' in spec.find ? spec.begin.index : 0;
}
