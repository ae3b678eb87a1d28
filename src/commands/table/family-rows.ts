/** The rows of the families in src/families. A row's handler is loaded when the thread first executes the command. */
import { assert } from '../../base/assert.ts';
import type { CommandGroup, Family, FamilyRow } from '../../families/family.ts';
import { families } from '../../families/list.ts';
import { loadCode } from '../../families/load.ts';
import type { Call } from '../call/call.ts';
import type { DoorCall } from '../call/door-call.ts';
import type { CommandRow, DoorCommand, ShardCommand } from './command.ts';
import { familyOf } from './family.ts';

export const familyCommands: readonly CommandRow[] = families.flatMap((family) => family.commands.flatMap((group) => rowsOf(family, group)));

function rowsOf(family: Family, { group, aclCategory, rows }: CommandGroup): CommandRow[] {
  const { shardRow, doorRow, containerRow } = familyOf(group, [aclCategory]);
  const row = (
    name: string, { place, isWeighed, spansNodes, acl = [], ...facts }: FamilyRow, handlerName: string,
  ): ShardCommand | DoorCommand => (place === 'door'
    ? doorRow(name, { ...facts, acl: [aclCategory, ...acl], isNotForScripts: true, execute: lazyHandler(family, 'doorHandlers', handlerName) })
    : shardRow(name, {
      ...facts, acl: [aclCategory, ...acl], ...(place && { place }), ...(isWeighed && { weigh: lazyHandler<Call, number>(family, 'weights', handlerName) }),
      ...(spansNodes && { acrossNodes: lazyHandler<DoorCall, Promise<void>>(family, 'doorHandlers', handlerName) }),
      execute: lazyHandler(family, 'handlers', handlerName),
    }));
  return Object.entries(rows).map(([name, { subcommands, ...facts }]) => (subcommands === undefined ? row(name, facts, name) : containerRow(name, {
    ...facts, acl: [aclCategory, ...facts.acl ?? []], opaque: true,
    subcommands: Object.entries(subcommands).map(([word, own]) => row(word, own, `${name}|${word}`)),
  })));
}

function lazyHandler<Called, Result>(family: Family, list: string, name: string): (call: Called) => Result {
  let handler: ((call: Called) => Result) | undefined;
  return (call) => (handler ??= loadHandler<(call: Called) => Result>(family, list, name))(call);
}

function loadHandler<Handler>(family: Family, list: string, name: string): Handler {
  const handler = loadCode<Readonly<Record<string, Readonly<Record<string, Handler>>>>>(family)[list]![name];
  assert(handler !== undefined, 'every row of a family has a handler');
  return handler;
}
