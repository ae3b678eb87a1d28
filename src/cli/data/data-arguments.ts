/** The arguments and help texts of `tessera memory` and `tessera keys`. */
import { parseArgs } from 'node:util';
import { usualIdleSeconds } from '../../observe/prefixes/report.ts';
import { accessOptions, type Environment, integer, inWords } from '../arguments.ts';
import type { Endpoint } from '../connect.ts';
import { parseKeyPattern } from '../key-arguments.ts';
import { serverOf } from '../server-arguments.ts';
import { serverUsage } from '../server-usage.ts';
import { UsageError } from '../usage.ts';

export const dataUsage = {
  memory: `Usage: tessera memory SERVER [--match PATTERN] [--db N] [--depth 3] [--idle ${usualIdleSeconds}] [--json]

Shows what fills the memory: bytes and keys by prefix, the shares of those bytes that never expire and that
are idle, and the search indexes. It counts only keys that the user may read.

  --match PATTERN   only these keys, in more detail
  --db N            only this database (all)
  --depth N         the levels of prefixes shown (3)
  --idle SECONDS    a key is idle if it has not been used for so long (${usualIdleSeconds})
  --json            all levels, as JSON

${serverUsage}`,
  keys: `Usage: tessera keys SERVER [--match PATTERN] [--type TYPE] [--db 0] [--count]
       tessera keys SERVER --match PATTERN --delete | --expire SECONDS [--yes] [--rate 10000]

Lists and counts keys, or deletes them, or has them expire. It uses SCAN, UNLINK and EXPIRE with the user's
rights, and works with Redis 7 and Valkey too. Exit code 0: it went through all keys, and none was refused.

  --match PATTERN    a glob pattern, such as 'tmp:*'; \\xNN is a byte
  --type TYPE        only keys of this type, as TYPE names it
  --count            prints only the number
  --delete           deletes the keys, after counting them and asking
  --expire SECONDS   has them expire after so long; a key that expires sooner keeps its time
  -y, --yes          does not ask
  --rate N           changes at most so many keys a second (10000)

${serverUsage}`,
} as const;

interface DataRequest {
  readonly server: Endpoint;
  /** One character for each byte. */
  readonly match: string;
}

export interface MemoryRequest extends DataRequest {
  readonly db: number | undefined;
  readonly depth: number;
  readonly idleSeconds: number;
  readonly asJson: boolean;
}

export interface KeysRequest extends DataRequest {
  readonly db: number;
  readonly type: string | undefined;
  readonly change: 'delete' | { readonly expireSeconds: number } | undefined;
  readonly onlyCounts: boolean;
  readonly isConfirmed: boolean;
  readonly keysPerSecond: number;
}

const text = { type: 'string' } as const;
const flag = { type: 'boolean', default: false } as const;
const sharedOptions = { ...accessOptions, match: { ...text, multiple: true }, db: text } as const;
const numberMax = 999_999_999;

/** These throw UsageError. */
export function parseMemoryArguments(args: readonly string[], environment: Environment): MemoryRequest {
  const options = { ...sharedOptions, depth: text, idle: text, json: flag } as const;
  const { values, positionals } = inWords(() => parseArgs({ args: [...args], allowPositionals: true, options }));
  const server = serverOf(positionals, values, environment);
  return {
    server, match: patternOf(values.match), db: databaseOf(values.db, server), asJson: values.json,
    depth: integer('--depth', values.depth ?? '3', 1, 8), idleSeconds: integer('--idle', values.idle ?? String(usualIdleSeconds), 0, numberMax),
  };
}

export function parseKeysArguments(args: readonly string[], environment: Environment): KeysRequest {
  const options = { ...sharedOptions, type: text, count: flag, delete: flag, expire: text, yes: { ...flag, short: 'y' }, rate: text } as const;
  const { values, positionals } = inWords(() => parseArgs({ args: [...args], allowPositionals: true, options }));
  const server = serverOf(positionals, values, environment);
  const expiry = values.expire === undefined ? undefined : { expireSeconds: integer('--expire', values.expire, 1, numberMax) };
  const change = values.delete ? 'delete' : expiry;
  if ([values.count, values.delete, expiry].filter(Boolean).length > 1) throw new UsageError('--count, --delete and --expire exclude each other');
  if (change !== undefined && values.match === undefined) throw new UsageError("--delete and --expire need --match; '*' stands for all keys");
  if (change === undefined && (values.yes || values.rate !== undefined)) throw new UsageError('--yes and --rate are for --delete and --expire');
  return {
    server, change, match: patternOf(values.match), db: databaseOf(values.db, server) ?? 0, type: values.type,
    onlyCounts: values.count, isConfirmed: values.yes, keysPerSecond: integer('--rate', values.rate ?? '10000', 1, numberMax),
  };
}

function patternOf(words: readonly string[] = ['*']): string {
  if (words.length > 1) throw new UsageError('it takes one --match');
  return parseKeyPattern(words[0]!);
}

function databaseOf(word: string | undefined, { db }: Endpoint): number | undefined {
  if (word !== undefined && db !== undefined) throw new UsageError('name the database with --db or in the URL, not in both');
  return word === undefined ? db : integer('--db', word, 0, numberMax);
}
