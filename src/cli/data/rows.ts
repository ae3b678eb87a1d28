/** The rows of `tessera memory` and `tessera keys` in the command table. */
import { usualIdleSeconds } from '../../observe/prefixes/report.ts';
import type { Endpoint } from '../connect.ts';
import { parseKeyPattern } from '../key-arguments.ts';
import { Argument, flag, integer, text } from '../line/argument.ts';
import { type Command, command } from '../line/command.ts';
import { serverArguments, serverOf } from '../server-arguments.ts';
import type { Terminal } from '../terminal.ts';
import { UsageError } from '../usage.ts';
import { coreTypeNames, type KeysRequest, type MemoryRequest } from './requests.ts';

const numberMax = 999_999_999;
const match = new Argument({ value: 'PATTERN', help: "only these keys, such as 'tmp:*'; \\xNN is a byte" }, (words) => {
  if (words.length > 1) throw new UsageError('it takes one --match');
  return words[0] && parseKeyPattern(words[0]);
});

export const dataCommands: readonly Command[] = [
  command({
    name: 'memory',
    summary: 'shows what fills the memory, by prefix',
    details: `It shows bytes and keys, the shares that never expire and that are idle, and the search indexes. It counts
      only keys that the user may read.`,
    arguments: {
      ...serverArguments,
      match,
      db: integer('N', 0, numberMax, 'only this database'),
      depth: integer('N', 1, 8, 'the levels of prefixes to show').default(3),
      idle: integer('SECONDS', 0, numberMax, 'a key is idle if unused for so long').default(usualIdleSeconds),
      json: flag('print all levels as JSON'),
    },
    read(values, environment): MemoryRequest {
      const server = serverOf(values, environment['REDISCLI_AUTH']);
      const { depth, idle: idleSeconds, json: asJson } = values;
      return { server, match: values.match ?? '*', db: databaseOf(values.db, server), depth, idleSeconds, asJson };
    },
    run,
  }),
  command({
    name: 'keys',
    summary: 'lists, counts, deletes or expires the keys of a pattern',
    details: `It uses SCAN, UNLINK and EXPIRE with the user's rights, and works with Redis 7 and Valkey too. The exit
      code is 0 only if it went through all keys, and none was refused.`,
    arguments: {
      ...serverArguments,
      match,
      type: text('TYPE', 'only keys of this type, as TYPE names it').with({ choices: coreTypeNames }),
      db: integer('N', 0, numberMax, 'the database').with({ fallback: '0' }),
      count: flag('print only the number').with({ excludes: ['delete', 'expire'] }),
      delete: flag('delete the keys, after counting them and asking').with({ excludes: ['expire'] }),
      expire: integer('SECONDS', 1, numberMax, 'have them expire; a key that expires sooner keeps its time'),
      yes: flag('do not ask').with({ short: 'y' }),
      rate: integer('N', 1, numberMax, 'change at most so many keys a second').with({ fallback: '10000' }),
    },
    read(values, environment): KeysRequest {
      const server = serverOf(values, environment['REDISCLI_AUTH']);
      const expiry = values.expire === undefined ? undefined : { expireSeconds: values.expire };
      const change = values.delete ? 'delete' : expiry;
      if (change !== undefined && values.match === undefined)
        throw new UsageError("--delete and --expire need --match; '*' stands for all keys");
      if (change === undefined && (values.yes || values.rate !== undefined))
        throw new UsageError('--yes and --rate are for --delete and --expire');
      return {
        server,
        change,
        match: values.match ?? '*',
        db: databaseOf(values.db, server) ?? 0,
        type: values.type,
        onlyCounts: values.count,
        isConfirmed: values.yes,
        keysPerSecond: values.rate ?? 10_000,
      };
    },
    run,
  }),
];

async function run(request: MemoryRequest | KeysRequest, terminal: Terminal): Promise<boolean> {
  return (await import('./data-command.ts')).runData(request, terminal);
}

function databaseOf(option: number | undefined, { db }: Endpoint): number | undefined {
  if (option === undefined || db === undefined) return option ?? db;
  throw new UsageError('name the database with --db or in the URL, not in both');
}
