/**
 * The command table against the facts about every command of Redis and Valkey: arity, flags, ACL categories, key specifications,
 * first version and grammar.
 */
import { describe, expect, it } from 'vitest';
import { readScenes } from '../../../families/replay.ts';
import { aclCategoriesOf } from '../../../../src/commands/server/acl-categories.ts';
import { CommandIndex } from '../../../../src/commands/server/command-index.ts';
import type { ListedCommand } from '../../../../src/commands/server/listed-command.ts';
import type { KeySpec } from '../../../../src/commands/table/command.ts';
import { readKnownCommands } from './known-commands.ts';

const known = new Map(readKnownCommands().map((command) => [command.name, command]));
/** Names that the facts leave out: those of containers, of a command of Valkey 9, and of those of time series in Redis 8.10. */
const others = new Set([...[...known.keys()].map((name) => name.split('|')[0]), 'cluster|flushslot', 'ts.nrange', 'ts.nrevrange', 'ts.read', 'ts.querylabels']);
const listed = new CommandIndex().all;

describe('the command table', () => {
  it('has no command that nobody knows', () => {
    const recorded = new Set(['json', 'sketches', 'timeseries'].flatMap((name) => readScenes(`redis-8.8-${name}`).flat()).map(({ c }) => c[0]!.toLowerCase()));
    // Search and time series also have commands that nodes send each other. GROUP and ACTIVITY are Tessera's own, and
    // SENTINEL is that of redis-sentinel.
    const unknown = listed
      .filter(({ name, row }) => row.text.group !== 'search' && !/^(_ts\.peer|activity|group|sentinel)\b/.test(name))
      .map(({ name }) => name)
      .filter((name) => !recorded.has(name) && !known.has(name) && !others.has(name));
    expect(unknown).toEqual([]);
  });

  it('names commands only once, and each with a summary', () => {
    expect(new Set(listed.map(({ name }) => name)).size).toBe(listed.length);
    expect(listed.filter(({ row }) => row.text.summary === '').map(({ name }) => name)).toEqual([]);
  });

  // Most commands that Valkey alone has, and those of a module, are left out, since less is known of them.
  it.each(listed.filter(({ name }) => known.get(name)?.facts !== undefined))('describes $name as it is known', (command) => {
    const { facts, syntax } = known.get(command.name)!;
    expect(factsOf(command)).toEqual({ ...facts, syntax });
  });
});

/** may_replicate is kept from clients, here as in Redis. */
function factsOf({ row }: ListedCommand): object {
  return {
    group: row.text.group, since: row.text.since, arity: row.arity,
    flags: row.flags.filter((flag) => flag !== 'may_replicate').toSorted(), acl: aclCategoriesOf(row).toSorted(),
    keys: row.keys.map(describeKeySpec), syntax: row.text.syntax,
  };
}

/** Returns where the keys begin, how they are found from there, and the flags, such as `index:1 range:0:1:0 RO access`. */
function describeKeySpec({ begin, find, flags }: KeySpec): string {
  return [...('unknown' in begin ? ['unknown'] : [beginOf(begin), findOf(find)]), ...flags.toSorted()].join(' ');
}

function beginOf(begin: Exclude<KeySpec['begin'], { unknown: true }>): string {
  return 'index' in begin ? `index:${begin.index}` : `keyword:${begin.keyword}:${begin.startFrom}`;
}

function findOf(find: KeySpec['find']): string {
  if ('unknown' in find) return 'unknown';
  return 'lastKey' in find ? `range:${find.lastKey}:${find.step}:${find.limit}` : `keynum:${find.keyNumIndex}:${find.firstKey}:${find.step}`;
}
