/** Reads and checks the arguments of `tessera check`, `tessera import` and `tessera compare`. */
import { parseArgs } from 'node:util';
import { parseMemorySize } from '../../base/memory-size.ts';
import { accessOptions, endpointOf, type Environment, integer, inWords } from '../arguments.ts';
import type { Endpoint } from '../connect.ts';
import { UsageError } from '../usage.ts';
import { bytesOf } from './resp-reader.ts';

export type MoveAction = 'check' | 'import' | 'compare';

/** The target's database for each of the source's. Undefined stands for all of them, under their own numbers. */
export type DatabaseMap = ReadonlyMap<number, number> | undefined;

export interface CheckRequest {
  readonly source: Endpoint;
  readonly databases: DatabaseMap;
  readonly sampleSize: number;
}

export interface PairRequest {
  readonly source: Endpoint;
  readonly target: Endpoint;
  readonly databases: DatabaseMap;
  readonly patienceMs: number;
  readonly rate: Rate;
}

export interface Rate {
  readonly keysPerSecond: number;
  readonly bytesPerSecond: number;
}

export interface ImportRequest extends PairRequest {
  readonly follows: boolean;
  /** Following ends once the source has not changed for so long. */
  readonly quietMs: number;
  readonly existingKeys: 'refuse' | 'merge' | 'flush';
  readonly avoidsPsync: boolean;
  readonly enablesEvents: boolean;
  readonly allowsEviction: boolean;
  readonly dictionaries: readonly string[];
}

export interface CompareRequest extends PairRequest {
  readonly toleranceMs: number;
  readonly shownMax: number;
  readonly asJson: boolean;
}

const text = { type: 'string' } as const;
const flag = { type: 'boolean', default: false } as const;
const sharedOptions = { ...accessOptions, db: { ...text, multiple: true } } as const;
const pairOptions = { ...sharedOptions, timeout: text, rate: text } as const;
const databaseMax = 999_999;
const secondsMax = 86_400;

type Values<Options extends typeof sharedOptions> = ReturnType<typeof parseArgs<{ options: Options }>>['values'];

/** These throw UsageError. */
export function parseCheckArguments(args: readonly string[], environment: Environment): CheckRequest {
  const { values, positionals } = inWords(() => parseArgs({ args: [...args], allowPositionals: true, options: { ...sharedOptions, sample: text } }));
  if (positionals.length !== 1) throw new UsageError('it takes one server, such as redis://HOST:6379');
  const source = endpointOf(positionals[0]!, values, environment['TESSERA_SOURCE_AUTH']);
  return { source, databases: databasesOf(values.db, source.db, undefined), sampleSize: integer('--sample', values.sample ?? '2000', 1, 999_999) };
}

export function parseImportArguments(args: readonly string[], environment: Environment): ImportRequest {
  const options = {
    ...pairOptions, follow: flag, 'until-quiet': text, merge: flag, flush: flag, scan: flag, 'enable-events': flag, 'allow-eviction': flag,
    dictionary: { ...text, multiple: true },
  } as const;
  const { values, positionals } = inWords(() => parseArgs({ args: [...args], allowPositionals: true, options }));
  const { follow, merge, flush, 'until-quiet': quiet, 'enable-events': enablesEvents } = values;
  if (merge && flush) throw new UsageError('--merge and --flush exclude each other');
  if (!follow && (quiet !== undefined || enablesEvents)) throw new UsageError(`${enablesEvents ? '--enable-events' : '--until-quiet'} is for --follow`);
  return {
    ...pairOf(values, positionals, environment), follows: follow, avoidsPsync: values.scan, enablesEvents,
    quietMs: quiet === undefined ? Infinity : 1000 * integer('--until-quiet', quiet, 1, secondsMax),
    allowsEviction: values['allow-eviction'], dictionaries: (values.dictionary ?? []).map(bytesOf),
    existingKeys: merge ? 'merge' : flush ? 'flush' : 'refuse',
  };
}

export function parseCompareArguments(args: readonly string[], environment: Environment): CompareRequest {
  const options = { ...pairOptions, tolerance: text, show: text, json: flag } as const;
  const { values, positionals } = inWords(() => parseArgs({ args: [...args], allowPositionals: true, options }));
  return {
    ...pairOf(values, positionals, environment), asJson: values.json,
    toleranceMs: integer('--tolerance', values.tolerance ?? '1000', 0, 999_999), shownMax: integer('--show', values.show ?? '50', 0, 999_999),
  };
}

function pairOf(values: Values<typeof pairOptions>, urls: readonly string[], environment: Environment): PairRequest {
  if (urls.length !== 2) throw new UsageError('it takes a source and a target, such as redis://OLD:6379 redis://NEW:7000');
  const source = endpointOf(urls[0]!, values, environment['TESSERA_SOURCE_AUTH']);
  const target = endpointOf(urls[1]!, values, environment['TESSERA_TARGET_AUTH']);
  return {
    source, target, databases: databasesOf(values.db, source.db, target.db), rate: rateOf(values.rate),
    patienceMs: 1000 * integer('--timeout', values.timeout ?? '60', 1, secondsMax),
  };
}

function databasesOf(words: readonly string[] | undefined, sourceDb: number | undefined, targetDb: number | undefined): DatabaseMap {
  const isInUrl = sourceDb !== undefined || targetDb !== undefined;
  if (words === undefined) return isInUrl ? new Map([[sourceDb ?? 0, targetDb ?? sourceDb!]]) : undefined;
  if (isInUrl) throw new UsageError('name databases with --db or in the URLs, not in both');
  const pairs = words.flatMap((word) => word.split(',')).map((pair): [number, number] => {
    const [, from, to = from] = /^(\d+)(?::(\d+))?$/.exec(pair) ?? [];
    if (from === undefined) throw new UsageError(`--db is FROM:TO, such as 0:1, not '${pair}'`);
    return [integer('a database', from, 0, databaseMax), integer('a database', to!, 0, databaseMax)];
  });
  if ([0, 1].some((side) => new Set(pairs.map((pair) => pair[side])).size < pairs.length)) throw new UsageError('--db names a database twice');
  return new Map(pairs);
}

function rateOf(word: string | undefined): Rate {
  if (word === undefined) return { keysPerSecond: Infinity, bytesPerSecond: Infinity };
  const amount = Number(parseMemorySize(word) ?? 0);
  if (amount <= 0 || !/(?:\d|b)$/i.test(word)) throw new UsageError(`--rate is keys a second, such as 5000, or bytes a second, such as 10mb, not '${word}'`);
  return /^\d+$/.test(word) ? { keysPerSecond: amount, bytesPerSecond: Infinity } : { keysPerSecond: Infinity, bytesPerSecond: amount };
}
