/** The rows of the families in src/families. A row's handler is loaded when the thread first executes the command. */
import { assert } from '../../base/assert.ts';
import type { CommandGroup, Family, FamilyRow } from '../../families/family.ts';
import { families } from '../../families/list.ts';
import { loadCode } from '../../families/load.ts';
import type { CommandRow, ShardCommand } from './command.ts';
import { familyOf } from './family.ts';

type Handler = ShardCommand['execute'];

export const familyCommands: readonly CommandRow[] = families.flatMap((family) => family.commands.flatMap((group) => rowsOf(family, group)));

function rowsOf(family: Family, { group, aclCategory, rows }: CommandGroup): CommandRow[] {
  const { shardRow, containerRow } = familyOf(group, [aclCategory]);
  const row = (name: string, facts: FamilyRow, handlerName: string): ShardCommand => shardRow(name, { ...facts, execute: lazyHandler(family, handlerName) });
  return Object.entries(rows).map(([name, { subcommands, ...facts }]) => (subcommands === undefined ? row(name, facts, name) : containerRow(name, {
    ...facts, acl: [aclCategory], opaque: true, subcommands: Object.entries(subcommands).map(([word, own]) => row(word, own, `${name}|${word}`)),
  })));
}

function lazyHandler(family: Family, name: string): Handler {
  let handler: Handler | undefined;
  return (call) => (handler ??= loadHandler(family, name))(call);
}

function loadHandler(family: Family, name: string): Handler {
  const handler = loadCode<{ readonly handlers: Readonly<Record<string, Handler>> }>(family).handlers[name];
  assert(handler !== undefined, 'every row of a family has a handler');
  return handler;
}
