/** The arguments that groups and clusters share. */
import { parseCommandLine } from '../config/command-line.ts';
import { flag, integer, oneOf, path, seconds, text } from './line/argument.ts';
import type { Values } from './line/command.ts';
import { parseHostPort } from './server-url.ts';
import { UsageError } from './usage.ts';

/** The paths of the nodes' certificate, its key, and the certificate of the authority that signs all certificates. */
export interface TlsFiles {
  readonly certFile: string;
  readonly keyFile: string;
  readonly caFile: string;
}

/** What `create` is told for a cluster and for a group alike. */
export interface LocalPlan {
  readonly dir: string;
  /** The number of shards of each node; undefined for an even share of the cores. */
  readonly shardCount: number | undefined;
  /** The certificates; undefined for nodes without TLS. */
  readonly tls: TlsFiles | undefined;
  /** Lines of configuration for every node. */
  readonly directives: readonly string[];
}

export interface PlanRequest {
  readonly isDryRun: boolean;
  readonly asJson: boolean;
  /** How long to wait for something that makes no progress. */
  readonly timeoutMs: number;
}

export type SettingsMode = 'add' | 'replace' | 'skip';
export type BackupTask = { action: 'backup'; path: string; replaces: boolean };
export type RestoreTask = {
  action: 'restore';
  path: string;
  existingKeys: 'refuse' | 'keep' | 'replace';
  settings: SettingsMode;
};

/** The distance from a node's client port to its bus port, unless another is given. */
export const busPortOffset = 10_000;
export const portMax = 65_535;

export const dirArguments = {
  DIR: path('DIR', 'the directory, in which each node has its files in DIR/<port>').with({
    isRequired: true,
    replacedBy: ['dir'],
  }),
  dir: path('DIR', 'the same as an option').with({ short: 'd' }),
};

export const createArguments = {
  ...dirArguments,
  'base-port': integer('PORT', 1, portMax, 'port of the first node; the others have the next ones')
    .default(7000)
    .with({ short: 'p' }),
  shards: integer('N', 1, 128, 'shards of each node').with({
    fallback: 'from the directive cores, else its share of the host',
  }),
  tls: flag('clients and nodes use only TLS'),
  'tls-cert-file': text('FILE', "the nodes' certificate").with({ needs: 'tls' }),
  'tls-key-file': text('FILE', 'its private key').with({ needs: 'tls' }),
  'tls-ca-cert-file': text('FILE', 'the certificate authority').with({ needs: 'tls' }),
  '--': text(
    'DIRECTIVE',
    'for every node, such as --maxmemory 1gb. --http-port counts up as the base port does',
  ).repeated(),
};

/** The options of commands that show a plan and carry it out. */
export const planOptions = {
  'dry-run': flag('show the plan, and change nothing'),
  json: flag('print plan and result as JSON; progress goes to standard error'),
  timeout: seconds('how long to wait for a node').default(300),
};

export const settingsOption = oneOf(
  ['add', 'replace', 'skip'],
  'add the users and settings that the target lacks, overwrite its own too, or skip them',
);

export const restoreArguments = {
  BACKUP: path(
    'BACKUP',
    "an RDB file, also gzipped, - for standard input, or the directory of a cluster's backup",
  ).required(),
  keep: flag('keep keys and search indexes that exist already').with({ excludes: ['replace'] }),
  replace: flag('overwrite keys and search indexes that exist already'),
  settings: settingsOption.default('add'),
};

export const startOverOption = flag('also restart the nodes that an interrupted run has restarted');

export function dirOf(values: Values<typeof dirArguments>): string {
  return values.dir ?? values.DIR!;
}

export function localPlanOf(values: Values<typeof createArguments>): LocalPlan {
  return {
    dir: dirOf(values),
    shardCount: values.shards,
    tls: values.tls ? tlsFilesOf(values) : undefined,
    directives: parseDirectives(values['--']),
  };
}

export function planRequestOf(values: Values<typeof planOptions>): PlanRequest {
  return { isDryRun: values['dry-run'], asJson: values.json, timeoutMs: 1000 * values.timeout };
}

export function restoreTaskOf({ BACKUP, keep, replace, settings }: Values<typeof restoreArguments>): RestoreTask {
  return { action: 'restore', path: BACKUP, existingKeys: keep ? 'keep' : replace ? 'replace' : 'refuse', settings };
}

/** Reads the name of a node, as groups and clusters have it. */
export function parseAddress(word: string): { host: string; port: number } {
  const address = parseHostPort(word);
  if (address === undefined) throw new UsageError(`'${word}' is no HOST:PORT`);
  return address;
}

function tlsFilesOf(values: Values<typeof createArguments>): TlsFiles {
  const { 'tls-cert-file': certFile, 'tls-key-file': keyFile, 'tls-ca-cert-file': caFile } = values;
  if (!certFile || !keyFile || !caFile)
    throw new UsageError('--tls needs --tls-cert-file, --tls-key-file and --tls-ca-cert-file');
  return { certFile, keyFile, caFile };
}

function parseDirectives(words: readonly string[]): readonly string[] {
  const [first] = words;
  if (first !== undefined && !first.startsWith('--'))
    throw new UsageError(`a directive begins with --, '${first}' does not`);
  const parsed = parseCommandLine(words);
  if (parsed.action !== 'run') throw new UsageError(`'${first}' is no directive`);
  return parsed.lines;
}
