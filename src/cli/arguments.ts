/**
 * Reads and checks the arguments of `tessera cluster` and `tessera backup`. The result is what is asked for, or a UsageError that
 * says what is wrong.
 */
import { isIP } from 'node:net';
import { parseArgs } from 'node:util';
import { parseCommandLine } from '../config/command-line.ts';
import { suggestion } from '../config/nearest-name.ts';
import type { Access, Address, Endpoint } from './connect.ts';
import { type AccessValues, isUrl, parseHostPort, parseServerUrl } from './server-url.ts';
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

export interface CreateRequest extends LocalPlan {
  readonly action: 'create';
  /** The number of nodes that share the slots. */
  readonly nodeCount: number;
  /** The number of replicas of each of them. */
  readonly replicaCount: number;
  /** Whether a witness comes after them. */
  readonly hasWitness: boolean;
  readonly basePort: number;
  /** The bus port of the first node. */
  readonly baseBusPort: number;
}

export interface StatusRequest {
  readonly action: 'status';
  readonly from: { readonly dir: string } | { readonly host: string; readonly port: number } | { readonly socketPath: string };
  readonly access: Access;
  readonly asJson: boolean;
  readonly showsShards: boolean;
}

export interface BackupRequest {
  readonly action: 'backup';
  readonly from: Address;
  readonly access: Access;
  readonly path: string;
  /** Whether it is enough to have the keys of this node, although its cluster has others. */
  readonly isNodeOnly: boolean;
}

export type Environment = Readonly<Record<string, string | undefined>>;

type DirRequest = { readonly action: 'help' } | { readonly action: 'start' | 'stop'; readonly dir: string };

export type ClusterRequest = DirRequest | CreateRequest | StatusRequest;

export const nodeCountMax = 100;
/** The distance from a node's client port to its bus port, unless another is given. */
export const busPortOffset = 10_000;
export const portMax = 65_535;
const shardCountMax = 128;
const actions = ['create', 'status', 'start', 'stop', 'add', 'remove', 'backup', 'restore', 'restart', 'help'];

/** Reads `argv`, the words after `tessera cluster`. Throws UsageError. */
export function parseClusterArguments(argv: readonly string[], environment: Environment): ClusterRequest {
  return parseDirAction(argv, ['rebalance'], (action, words, directives) => {
    if (action === 'create') return parseCreate(words, directives);
    return action === 'status' ? parseStatus(words, environment) : undefined;
  });
}

/** Reads `help`, `start` and `stop`, and leaves other actions to `parseOther`, which returns undefined for those that it does not know. `ownActions` are those that only a cluster, or only a group, has. */
export function parseDirAction<Request>(
  argv: readonly string[], ownActions: readonly string[], parseOther: (action: string, words: readonly string[], directives: readonly string[]) => Request | undefined,
): Request | DirRequest {
  const [action, ...rest] = argv;
  const end = rest.includes('--') ? rest.indexOf('--') : rest.length;
  const [words, directives] = [rest.slice(0, end), rest.slice(end + 1)];
  if (action === undefined) throw new UsageError('what to do is missing');
  if (action === 'help' || [action, ...words].some((word) => word === '-h' || word === '--help')) return { action: 'help' };
  if (action !== 'create' && end < rest.length) throw new UsageError(`directives after -- are for create, not for ${action}`);
  if (action === 'start' || action === 'stop') return { action, dir: parseDir(action, words) };
  const request = parseOther(action, words, directives);
  if (request === undefined) throw new UsageError(`there is no '${action}'${suggestion(action, [...actions, ...ownActions])}`);
  return request;
}

/** The options of `create` that make a LocalPlan, and the first port. */
export const createOptions = {
  dir: { type: 'string', short: 'd' },
  'base-port': { type: 'string', short: 'p', default: '7000' },
  shards: { type: 'string' },
  tls: { type: 'boolean', default: false },
  'tls-cert-file': { type: 'string' },
  'tls-key-file': { type: 'string' },
  'tls-ca-cert-file': { type: 'string' },
} as const;

type CreateValues = { readonly tls: boolean } & { readonly [Name in 'dir' | 'shards' | `tls-${'cert' | 'key' | 'ca-cert'}-file`]?: string | undefined };

export function localPlanOf(values: CreateValues, positionals: readonly string[], directives: readonly string[]): LocalPlan {
  return {
    dir: onlyDir('create', values.dir, positionals),
    shardCount: values.shards === undefined ? undefined : integer('--shards', values.shards, 1, shardCountMax),
    tls: tlsFiles(values.tls, values['tls-cert-file'], values['tls-key-file'], values['tls-ca-cert-file']),
    directives: parseDirectives(directives),
  };
}

function parseCreate(words: readonly string[], directives: readonly string[]): CreateRequest {
  const { values, positionals } = inWords(() => parseArgs({
    args: [...words],
    allowPositionals: true,
    options: {
      ...createOptions,
      nodes: { type: 'string', short: 'n', default: '3' },
      replicas: { type: 'string', short: 'r', default: '0' },
      witness: { type: 'boolean', default: false },
      'bus-port': { type: 'string' },
    },
  }));
  const nodeCount = integer('--nodes', values.nodes, 1, nodeCountMax);
  const replicaCount = integer('--replicas', values.replicas, 0, Math.floor(nodeCountMax / nodeCount) - 1);
  const portCount = nodeCount * (1 + replicaCount) + Number(values.witness);
  const basePortMax = portMax - portCount + 1;
  const busPort = values['bus-port'];
  const basePort = integer('--base-port', values['base-port'], 1, busPort === undefined ? basePortMax - busPortOffset : basePortMax);
  const baseBusPort = busPort === undefined ? basePort + busPortOffset : integer('--bus-port', busPort, 1, basePortMax);
  if (Math.abs(basePort - baseBusPort) < portCount) {
    throw new UsageError(`--base-port and --bus-port are less than ${portCount} apart: each node needs one of both`);
  }
  return { action: 'create', nodeCount, replicaCount, hasWitness: values.witness, basePort, baseBusPort, ...localPlanOf(values, positionals, directives) };
}

function tlsFiles(isWanted: boolean, certFile: string | undefined, keyFile: string | undefined, caFile: string | undefined): TlsFiles | undefined {
  const given = [certFile, keyFile, caFile].filter((file) => file !== undefined).length;
  if (!isWanted && given > 0) throw new UsageError('--tls-cert-file, --tls-key-file and --tls-ca-cert-file are for --tls');
  if (!isWanted) return undefined;
  if (!certFile || !keyFile || !caFile) throw new UsageError('--tls needs --tls-cert-file, --tls-key-file and --tls-ca-cert-file');
  return { certFile, keyFile, caFile };
}

function parseDirectives(words: readonly string[]): readonly string[] {
  const [first] = words;
  if (first !== undefined && !first.startsWith('--')) throw new UsageError(`a directive begins with --, '${first}' does not`);
  const parsed = parseCommandLine(words);
  if (parsed.action !== 'run') throw new UsageError(`'${first}' is no directive`);
  return parsed.lines;
}

function parseDir(action: string, words: readonly string[]): string {
  const { values, positionals } = inWords(() => parseArgs({
    args: [...words], allowPositionals: true, options: { dir: { type: 'string', short: 'd' } },
  }));
  return onlyDir(action, values.dir, positionals);
}

/** Returns the directory, which may be given with --dir or as a word by itself. */
function onlyDir(action: string, dir: string | undefined, positionals: readonly string[]): string {
  const [found, surplus] = dir === undefined ? positionals : [dir, ...positionals];
  if (surplus !== undefined) throw new UsageError(`'${surplus}' is one word too many`);
  if (found === undefined || found === '') throw new UsageError(`${action} needs a directory: --dir DIR`);
  return localPath(found);
}

/** Returns the word that names a file or directory. Throws UsageError for a URL, which the system would take for a relative path. */
export function localPath(word: string): string {
  if (/^\w+:\/\//.test(word)) throw new UsageError(`'${word}' is a URL, where a path on this machine is needed`);
  return word;
}

/** The options that say how to get into a node, with the names that redis-cli gives them. */
export const accessOptions = {
  user: { type: 'string' }, pass: { type: 'string', short: 'a' }, tls: { type: 'boolean', default: false }, cert: { type: 'string' },
  key: { type: 'string' },
  cacert: { type: 'string' }, sni: { type: 'string' }, insecure: { type: 'boolean', default: false },
} as const;

export function accessOf({ user, pass, tls, cert, key, cacert, sni, insecure }: AccessValues, usualPassword: string | undefined): Access {
  if ((cert === undefined) !== (key === undefined)) throw new UsageError('--cert and --key belong together');
  const password = pass ?? usualPassword;
  return {
    ...(tls ? { tls: { insecure, certFile: cert, keyFile: key, caFile: cacert, serverName: sni || undefined } } : {}),
    ...(password === undefined ? {} : { login: { user, password } }),
  };
}

/** Reads an address or a URL. What the URL says wins over the options, and those over `usualPassword`. */
export function endpointOf(word: string, options: AccessValues, usualPassword: string | undefined): Endpoint {
  const { values, ...server } = parseServerUrl(word);
  const given = { ...options, ...values };
  const access = accessOf(given, usualPassword ?? (given.user === undefined ? undefined : ''));
  const { address } = server;
  if (access.tls === undefined || !('host' in address) || isIP(address.host) !== 0) return { ...server, access };
  return { ...server, access: { ...access, tls: { ...access.tls, givenName: address.host } } };
}

/** The same for an action on a whole server. An application's URL will do, unless its database would seem to select keys. */
export function wholeServerOf(action: string, word: string, options: AccessValues, environment: Environment): Pick<Endpoint, 'address' | 'access'> {
  const usualPassword = environment['REDISCLI_AUTH'];
  // Beside an address, --user without a password is no login, as for redis-cli.
  const user = isUrl(word) || (options.pass ?? usualPassword) !== undefined ? options.user : undefined;
  const { address, access, db = 0 } = endpointOf(word, { ...options, user }, usualPassword);
  if (db !== 0 && (action === 'backup' || action === 'restore')) throw new UsageError(`${action} is for all databases: leave /${db} out of the URL`);
  return { address, access };
}

/** Returns HOST:PORT for the URL of a further node, which is reached like the first. Other words stay as they are. */
export function nodeNameOf(word: string, { login, tls }: Access): string {
  if (!isUrl(word)) return word;
  const { name, values } = parseServerUrl(word);
  const first: AccessValues = {
    user: login?.user, pass: login?.password, tls: tls !== undefined,
    cert: tls?.certFile, key: tls?.keyFile, cacert: tls?.caFile, sni: tls?.serverName, insecure: tls?.insecure === true,
  };
  if (Object.entries(values).every(([option, value]) => first[option as keyof AccessValues] === value)) return name;
  throw new UsageError(`${name} is reached with the login and TLS of the first server, so its URL cannot have others`);
}

/** The options that say which cluster or group is meant, beside an address, and how to get in. */
export const sourceOptions = { ...accessOptions, dir: { type: 'string', short: 'd' }, socket: { type: 'string', short: 's' } } as const;

export function sourceOf(
  action: string, values: AccessValues & { readonly dir?: string | undefined; readonly socket?: string | undefined }, positionals: readonly string[], environment: Environment,
): Pick<StatusRequest, 'from' | 'access'> {
  const { dir, socket } = values;
  const count = [dir, socket, ...positionals].filter((value) => value !== undefined).length;
  if (count === 0) throw new UsageError(`${action} of what? HOST:PORT or --dir DIR`);
  if (count > 1) throw new UsageError(`${action} takes one of HOST:PORT, --dir and --socket`);
  // The nodes of a directory have their passwords in their configuration files.
  if (dir !== undefined) return { from: { dir: localPath(dir) }, access: accessOf(values, undefined) };
  if (socket !== undefined) return { from: { socketPath: localPath(socket) }, access: accessOf(values, environment['REDISCLI_AUTH']) };
  const { address, access } = wholeServerOf(action, positionals[0]!, values, environment);
  return { from: address, access };
}

function parseStatus(words: readonly string[], environment: Environment): StatusRequest {
  const flag = { type: 'boolean', default: false } as const;
  const { values, positionals } = inWords(() => parseArgs({ args: [...words], allowPositionals: true, options: { ...sourceOptions, json: flag, shards: flag } }));
  return { action: 'status', ...sourceOf('status', values, positionals, environment), asJson: values.json, showsShards: values.shards };
}

/** Reads `argv`, the words after `tessera backup`. Throws UsageError. */
export function parseBackupArguments(argv: readonly string[], environment: Environment): BackupRequest | { readonly action: 'help' } {
  if (argv.some((word) => word === '-h' || word === '--help')) return { action: 'help' };
  const { values, positionals } = inWords(() => parseArgs({
    args: [...argv], allowPositionals: true,
    options: { ...accessOptions, socket: { type: 'string', short: 's' }, 'node-only': { type: 'boolean', default: false } },
  }));
  const [path, surplus] = values.socket === undefined ? positionals.slice(1) : positionals;
  if (path === undefined) throw new UsageError('of which node, and into which file? HOST:PORT FILE');
  if (surplus !== undefined) throw new UsageError(`'${surplus}' is one word too many`);
  const { from, access } = sourceOf('backup', values, positionals.slice(0, -1), environment);
  return { action: 'backup', from: from as Address, access, path: localPath(path), isNodeOnly: values['node-only'] };
}

/** Reads the name of a node, as groups and clusters have it. */
export function parseAddress(text: string): { host: string; port: number } {
  const address = parseHostPort(text);
  if (address === undefined) throw new UsageError(`'${text}' is no HOST:PORT`);
  return address;
}

export function integer(name: string, text: string, min: number, max: number): number {
  const value = /^\d{1,9}$/.test(text) ? Number(text) : Number.NaN;
  if (value >= min && value <= max) return value;
  throw new UsageError(`${name} is a number from ${min} to ${max}, not '${text}'`);
}

/** Turns an error of Node's parser into a UsageError, without the parser's advice about positionals. */
export function inWords<T>(parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    if (!(error instanceof TypeError) || !('code' in error) || !String(error.code).startsWith('ERR_PARSE_ARGS')) throw error;
    const [sentence] = error.message.split(/\. |\n/);
    throw new UsageError(sentence!.charAt(0).toLowerCase() + sentence!.slice(1), { cause: error });
  }
}
