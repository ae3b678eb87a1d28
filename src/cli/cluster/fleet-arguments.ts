/** Reads and checks the arguments of the commands that operate a running cluster. */
import { parseArgs } from 'node:util';
import { accessOf, accessOptions, integer, inWords, localPath, nodeNameOf, parseAddress, wholeServerOf } from '../arguments.ts';
import type { Environment } from '../arguments.ts';
import type { Access, Address } from '../connect.ts';
import { parseServerUrl, splitServers } from '../server-url.ts';
import { type SettingsMode, settingsModeOf } from '../move/settings-mode.ts';
import { UsageError } from '../usage.ts';

const measures = ['memory', 'load', 'keys', 'slots'] as const;
/** What is evened out between primaries. */
export type Measure = (typeof measures)[number];

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

export type AddTask = { action: 'add'; primaries: readonly HostPort[]; replicas: readonly HostPort[]; primaryName: string | undefined };
export type RemoveTask = { action: 'remove'; names: readonly string[] };
export type RebalanceTask = { action: 'rebalance'; measure: Measure; tolerance: number; sampleMs: number };
export type BackupTask = { action: 'backup'; path: string; replaces: boolean };
export type RestoreTask = { action: 'restore'; path: string; existingKeys: 'refuse' | 'keep' | 'replace'; settings: SettingsMode };
export type RestartTask = { action: 'restart'; allowsDowntime: boolean; isPrimariesFirst: boolean; startsOver: boolean };
export type Task = AddTask | RemoveTask | RebalanceTask | BackupTask | RestoreTask | RestartTask;
export type FleetAction = Task['action'];

export interface FleetRequest {
  readonly task: Task;
  /** A cluster that `create` has made, or some members of any cluster. */
  readonly from: { readonly dir: string } | { readonly addresses: readonly Address[] };
  readonly access: Access;
  readonly isDryRun: boolean;
  readonly asJson: boolean;
  /** How long to wait for something that makes no progress. */
  readonly timeoutMs: number;
}

const text = { type: 'string' } as const;
const flag = { type: 'boolean' } as const;
const sharedOptions = { ...accessOptions, dir: { ...text, short: 'd' }, 'dry-run': flag, json: flag, timeout: text } as const;
const options = {
  ...sharedOptions, replica: { ...text, multiple: true }, of: text, by: text, threshold: text, seconds: text, replace: flag, keep: flag,
  settings: text,
  'allow-downtime': flag, 'primaries-first': flag, 'start-over': flag,
} as const;
const ownOptions: Readonly<Record<FleetAction, readonly (keyof typeof options)[]>> = {
  add: ['replica', 'of'], remove: [], rebalance: ['by', 'threshold', 'seconds'], backup: ['replace'], restore: ['keep', 'replace', 'settings'],
  restart: ['allow-downtime', 'primaries-first', 'start-over'],
};
const secondsMax = 86_400;

type Values = ReturnType<typeof parseArgs<{ options: typeof options }>>['values'];
type NameOf = (word: string) => string;

export function isFleetAction(word: string): word is FleetAction {
  return Object.hasOwn(ownOptions, word);
}

/** Reads `words`, which follow the action. Throws UsageError. */
export function parseFleetArguments(action: FleetAction, words: readonly string[], environment: Environment): FleetRequest {
  const { values, positionals } = inWords(() => parseArgs({ args: [...words], allowPositionals: true, options }));
  const foreign = Object.keys(values).find((name) => !(name in sharedOptions) && !(ownOptions[action] as readonly string[]).includes(name));
  if (foreign !== undefined) throw new UsageError(`${action} has no option --${foreign}`);
  const { dir } = values;
  const first = dir ?? positionals.shift();
  if (first === undefined || first === '') throw new UsageError(`${action} needs a cluster: HOST:PORT of any member, or --dir DIR`);
  const [named, ...others] = splitServers(first);
  const { address, access } = dir === undefined ? wholeServerOf(action, named!, values, environment) : { access: accessOf(values, undefined) };
  const nameOf = (word: string): string => nodeNameOf(word, access);
  return {
    from: address === undefined ? { dir: localPath(first) } : { addresses: [address, ...others.map((word) => parseServerUrl(nameOf(word)).address)] },
    task: taskOf(action, values, positionals, nameOf),
    access,
    isDryRun: values['dry-run'] === true,
    asJson: values.json === true,
    timeoutMs: 1000 * integer('--timeout', values.timeout ?? (action === 'restart' ? '300' : '60'), 1, secondsMax),
  };
}

function taskOf(action: FleetAction, values: Values, words: readonly string[], nameOf: NameOf): Task {
  if (action === 'add') return addTask(values, words, nameOf);
  if (action === 'remove') {
    if (words.length === 0) throw new UsageError('remove needs the nodes to remove, behind a member of the cluster: HOST:PORT NODE…');
    return { action, names: words.map(nameOf) };
  }
  const surplus = words[action === 'backup' || action === 'restore' ? 1 : 0];
  if (surplus !== undefined) throw new UsageError(`'${surplus}' is one word too many`);
  if (action === 'rebalance') return rebalanceTask(values);
  if (action === 'restart') return restartTask(values);
  const path = localPath(words[0] ?? '');
  if (path === '') throw new UsageError(`${action} needs the directory of the backup, behind a member of the cluster: HOST:PORT BACKUP`);
  if (path === '-' && action === 'backup') throw new UsageError('backup needs a directory, and cannot use a pipe; write ./- for one of that name');
  const { keep = false, replace = false } = values;
  if (action === 'backup') return { action, path, replaces: replace };
  if (keep && replace) throw new UsageError('--keep and --replace exclude each other');
  return { action, path, existingKeys: keep ? 'keep' : replace ? 'replace' : 'refuse', settings: settingsModeOf(values.settings) };
}

function addTask({ replica = [], of }: Values, words: readonly string[], nameOf: NameOf): AddTask {
  if (words.length + replica.length === 0) throw new UsageError('add needs the new nodes, behind a member of the cluster: HOST:PORT NEW… --replica NEW');
  if (of !== undefined && replica.length === 0) throw new UsageError('--of is for --replica');
  const addressOf = (word: string): HostPort => parseAddress(nameOf(word));
  return { action: 'add', primaries: words.map(addressOf), replicas: replica.map(addressOf), primaryName: of && nameOf(of) };
}

function restartTask({ 'allow-downtime': allowsDowntime = false, 'primaries-first': isPrimariesFirst = false, 'start-over': startsOver = false }: Values): RestartTask {
  if (isPrimariesFirst && !allowsDowntime) throw new UsageError("--primaries-first needs --allow-downtime: a primary's slots are not served while it restarts");
  return { action: 'restart', allowsDowntime, isPrimariesFirst, startsOver };
}

function rebalanceTask({ by = 'memory', threshold, seconds }: Values): RebalanceTask {
  const measure = measures.find((name) => name === by);
  if (measure === undefined) throw new UsageError(`--by is one of ${measures.join(', ')}, not '${by}'`);
  if (seconds !== undefined && measure !== 'load') throw new UsageError('--seconds is for --by load');
  return {
    action: 'rebalance', measure,
    tolerance: integer('--threshold', threshold ?? (measure === 'load' ? '10' : '2'), 0, 100) / 100,
    sampleMs: 1000 * integer('--seconds', seconds ?? '10', 1, secondsMax),
  };
}
