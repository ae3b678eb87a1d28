/** The rows of `tessera check`, `tessera import` and `tessera compare` in the command table. */
import { parseMemorySize } from '../../base/memory-size.ts';
import { flag, integer, parseInteger, parsed, seconds, text } from '../line/argument.ts';
import { type Command, command, type Environment, type Values } from '../line/command.ts';
import { accessOptions, connectionOptions, serverArguments, serverOf } from '../server-arguments.ts';
import type { Terminal } from '../terminal.ts';
import { UsageError } from '../usage.ts';
import { bytesOf } from './resp-reader.ts';
import type {
  CheckRequest,
  CompareRequest,
  DatabaseMap,
  ImportRequest,
  MoveRequest,
  PairRequest,
  Rate,
} from './requests.ts';

const databaseMax = 999_999;
const db = text('FROM:TO', "a database of the source, and the target's for it")
  .repeated()
  .with({ fallback: 'those in the URLs, or else all, under their own numbers' });
const logins = `Passwords may be in TESSERA_SOURCE_AUTH and TESSERA_TARGET_AUTH. Options for login and TLS hold for both
  servers, and those in a URL (rediss://HOST?cacert=FILE) for one.`;

const pairArguments = {
  SOURCE: text('SOURCE', 'the old server, group or cluster, such as redis://OLD:6379').required(),
  TARGET: text('TARGET', 'the new one, such as redis://NEW:7000').required(),
  db,
  rate: text('LIMIT', 'at most so many keys a second, such as 5000, or bytes, such as 10mb'),
  timeout: seconds('how long a server may be out of reach').default(60),
  ...accessOptions,
};

export const moveCommands: readonly Command[] = [
  command({
    name: 'check',
    summary: "tells whether a server's workload will run on Tessera",
    details: `It reads the version, modules, command statistics, settings and a sample of keys, changes nothing, and
      prints a configuration and the memory to expect. The password may be in TESSERA_SOURCE_AUTH. The exit code is 0
      only if nothing is missing.`,
    arguments: {
      SOURCE: serverArguments.SERVER,
      db,
      sample: integer('KEYS', 1, 999_999, 'how many keys of each database to look at').default(2000),
      ...connectionOptions,
    },
    read(values, environment): CheckRequest {
      const source = serverOf({ ...values, SERVER: values.SOURCE }, environment['TESSERA_SOURCE_AUTH']);
      return { source, databases: databasesOf(values.db, source.db, undefined), sampleSize: values.sample };
    },
    run,
  }),
  command({
    name: 'import',
    summary: 'copies the data of Redis, Valkey or Tessera into Tessera',
    details: `It copies keys, expiry times, functions and search indexes, with PSYNC where the source allows that, and
      else with SCAN and DUMP. The source's snapshot passes through a file in TMPDIR. ${logins}`,
    arguments: {
      ...pairArguments,
      follow: flag('keep copying changes, and say when clients can switch. Ctrl-C copies the rest and ends'),
      'until-quiet': seconds('end once the source has not changed for so long').with({ needs: 'follow' }),
      merge: flag('the target may have keys; keys and function libraries of the same name are replaced').with({
        excludes: ['flush'],
      }),
      flush: flag("empty the target's databases first, and replace function libraries of the same name"),
      scan: flag('do not use PSYNC'),
      'enable-events': flag("set the source's notify-keyspace-events, if nothing else tells of changes").with({
        needs: 'follow',
      }),
      dictionary: parsed('NAME', bytesOf, 'a dictionary of FT.DICTADD to copy without PSYNC').repeated(),
      'allow-eviction': flag('the target is a cache, and may evict keys. Otherwise that is a failure'),
      'skip-unsupported': flag("leave out refused indexes, and other modules' data outside keys"),
    },
    read: (values, environment): ImportRequest => ({
      ...pairOf(values, environment),
      follows: values.follow,
      avoidsPsync: values.scan,
      enablesEvents: values['enable-events'],
      quietMs: 1000 * (values['until-quiet'] ?? Infinity),
      allowsEviction: values['allow-eviction'],
      skipsUnsupported: values['skip-unsupported'],
      dictionaries: values.dictionary,
      existingKeys: values.merge ? 'merge' : values.flush ? 'flush' : 'refuse',
    }),
    run,
  }),
  command({
    name: 'compare',
    summary: 'checks that two servers have the same data',
    details: `It compares keys, values, expiry times, functions and indexes, and changes nothing. What differs is read
      again, since an import may be about to copy it. ${logins} The exit code is 1 for a difference, and 3 for a
      failure.`,
    arguments: {
      ...pairArguments,
      tolerance: integer('MS', 0, 999_999, 'by how much expiry times may differ').default(1000),
      show: integer('N', 0, 999_999, 'how many differences to name').default(50),
      json: flag('print the result as JSON'),
    },
    failureCode: 3,
    read: (values, environment): CompareRequest => ({
      ...pairOf(values, environment),
      asJson: values.json,
      toleranceMs: values.tolerance,
      shownMax: values.show,
    }),
    run,
  }),
];

async function run(request: MoveRequest, terminal: Terminal): Promise<boolean> {
  return (await import('./move-command.ts')).runMove(request, terminal);
}

function pairOf(values: Values<typeof pairArguments>, environment: Environment): PairRequest {
  const source = serverOf({ ...values, SERVER: values.SOURCE }, environment['TESSERA_SOURCE_AUTH']);
  const target = serverOf({ ...values, SERVER: values.TARGET }, environment['TESSERA_TARGET_AUTH']);
  const databases = databasesOf(values.db, source.db, target.db);
  return { source, target, databases, rate: rateOf(values.rate), patienceMs: 1000 * values.timeout };
}

function databasesOf(
  words: readonly string[],
  sourceDb: number | undefined,
  targetDb: number | undefined,
): DatabaseMap {
  const isInUrl = sourceDb !== undefined || targetDb !== undefined;
  if (words.length === 0) return isInUrl ? new Map([[sourceDb ?? 0, targetDb ?? sourceDb!]]) : undefined;
  if (isInUrl) throw new UsageError('name databases with --db or in the URLs, not in both');
  const pairs = words
    .flatMap((word) => word.split(','))
    .map((pair): [number, number] => {
      const [, from, to = from] = /^(\d+)(?::(\d+))?$/.exec(pair) ?? [];
      if (from === undefined) throw new UsageError(`--db is FROM:TO, such as 0:1, not '${pair}'`);
      return [parseInteger('a database', from, 0, databaseMax), parseInteger('a database', to!, 0, databaseMax)];
    });
  if ([0, 1].some((side) => new Set(pairs.map((pair) => pair[side])).size < pairs.length))
    throw new UsageError('--db names a database twice');
  return new Map(pairs);
}

function rateOf(word: string | undefined): Rate {
  if (word === undefined) return { keysPerSecond: Infinity, bytesPerSecond: Infinity };
  const amount = Number(parseMemorySize(word) ?? 0);
  if (amount <= 0 || !/(?:\d|b)$/i.test(word))
    throw new UsageError(`--rate is keys a second, such as 5000, or bytes a second, such as 10mb, not '${word}'`);
  return /^\d+$/.test(word)
    ? { keysPerSecond: amount, bytesPerSecond: Infinity }
    : { keysPerSecond: Infinity, bytesPerSecond: amount };
}
