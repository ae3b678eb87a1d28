/**
 * A cluster or a group in a directory. DIR/<port>/ holds a node's node.conf and what the node writes itself: nodes.conf, tessera.log,
 * tessera.pid, and data. Nodes run in their directory, so DIR may be moved while they are stopped.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { ConfigFileError } from '../../config/config-error.ts';
import { Config } from '../../config/config.ts';
import type { ConfigValues } from '../../config/options.ts';
import { thisHost } from '../../config/thread-counts.ts';
import { quoteIfNeeded, splitWords } from '../../base/words.ts';
import { busPortOffset } from '../arguments.ts';
import type { TlsFiles } from '../arguments.ts';
import { addressText } from '../cluster/cluster-view.ts';
import type { Access } from '../connect.ts';
import { isMyself, parseNodeLines } from '../replies.ts';
import type { NodeLine } from '../replies.ts';
import { CommandError } from '../usage.ts';

/** What of a node's data is in files: every write, what it had when a snapshot was made or it was stopped, or nothing. */
export type KeptData = 'writes' | 'snapshots' | 'nothing';

export type Kind = 'cluster' | 'group';
type WantedKind = Kind | 'group or cluster';

export interface LocalNode {
  readonly kind: Kind;
  readonly host: string;
  readonly port: number;
  readonly busPort: number;
  readonly access: Access;
  readonly directory: string;
  readonly confPath: string;
  readonly pidPath: string;
  readonly logPath: string;
  readonly nodesPath: string;
  readonly nodeTimeoutMs: number;
  readonly kept: KeptData;
}

/** A node's place in its cluster, or in its group. */
export interface Place {
  readonly port: number;
  readonly busPort?: number;
  readonly group?: { readonly ports: readonly number[] };
  readonly isWitness?: boolean;
}

export interface NodeConf extends Place {
  /** The address at which the members of a group reach each other. */
  readonly host?: string;
  /** The node's port for HTTP, if it has one. It takes the place of that among the directives. */
  readonly httpPort?: number | undefined;
  readonly shardCount: number;
  readonly tls: TlsFiles | undefined;
  /** Lines of configuration for every node, as the user gave them. */
  readonly directives: readonly string[];
}

const [confName, logName, pidName] = ['node.conf', 'tessera.log', 'tessera.pid'];
/** Directives that users cannot give, since create decides them or they would have to differ between nodes. */
const ownDirectives = [
  'port', 'tls-port', 'unixsocket', 'dir', 'pidfile', 'logfile', 'daemonize', 'shards', 'cluster-enabled', 'cluster-port', 'cluster-config-file',
  'cluster-announce-port', 'cluster-announce-tls-port', 'cluster-announce-bus-port', 'cluster-announce-client-port',
  'cluster-announce-client-tls-port', 'replica-announce-port', 'slave-announce-port',
  'tls-cluster', 'tls-cert-file', 'tls-key-file', 'tls-ca-cert-file', 'group',
];
/** Directives that name files which all nodes read. */
const inputDirectives = /^(include|aclfile|tls-ca-cert-dir|(requirepass|masterauth|user|tls|archive)[\w-]*-file)$/i;

export function nodeConfText(conf: NodeConf, directory: string): string {
  const { port, httpPort, shardCount, tls, directives, isWitness = false } = conf;
  const kind = conf.group === undefined ? 'cluster' : 'group';
  const given = directives.map((line) => splitWords(line) ?? []).filter(([name]) => name?.toLowerCase() !== 'http-port')
    .map((words) => words.map(quoteIfNeeded).join(' '));
  return `# A node of a ${kind} on one machine, made by "tessera ${kind} create". cluster.conf is the manual of every directive.
# The node runs in the directory of this file:
#
#     cd ${directory} && tessera ${confName}

${portLines(port, tls)}${httpPort === undefined ? '' : `\nhttp-port ${httpPort}`}
bind 127.0.0.1
shards ${shardCount}${setsCores(directives) ? '' : '\nio-threads 1'}
${membershipLines(conf)}${isWitness ? '\nwitness yes' : ''}

logfile ${logName}
pidfile ${pidName}
${given.length === 0 ? '' : `\n# Given for every node:\n${given.join('\n')}\n`}`;
}

/** Nodes on one machine share its cores, unless the user says how many each one has. */
export function defaultShardCount(directives: readonly string[], nodeCount: number): number {
  if (setsCores(directives)) return loadValues(undefined, directives).shards;
  return Math.max(1, Math.floor(thisHost().cores / nodeCount));
}

function setsCores(directives: readonly string[]): boolean {
  return directives.some((line) => splitWords(line)?.[0]?.toLowerCase() === 'cores');
}

function membershipLines({ host = '127.0.0.1', busPort, group }: NodeConf): string {
  if (group !== undefined) return `group ${group.ports.map((port) => addressText(host, port)).join(' ')}`;
  return `cluster-enabled yes\ncluster-port ${busPort}\n\n# On one machine nodes hear of each other quickly.\ncluster-node-timeout 2000`;
}

/** Returns the lines for the port and TLS. The paths are absolute, since the node runs in a directory of its own. */
function portLines(port: number, tls: TlsFiles | undefined): string {
  if (tls === undefined) return `port ${port}`;
  const files = ([['cert', tls.certFile], ['key', tls.keyFile], ['ca-cert', tls.caFile]] as const)
    .map(([name, path]) => `tls-${name}-file ${quoteIfNeeded(resolve(path))}`);
  return ['port 0', `tls-port ${port}`, 'tls-cluster yes', 'tls-replication yes', ...files].join('\n');
}

/**
 * Makes the paths of input files absolute, since a node runs in a directory of its own. A path that only leads to a
 * file from there, such as `../../users.acl`, stays.
 */
export function withAbsolutePaths(directive: string, dir: string): string {
  const [name = '', ...given] = splitWords(directive) ?? [];
  if (!inputDirectives.test(name)) return directive;
  const hasUser = name.toLowerCase() === 'user-password-file';
  const words = hasUser && given.length === 1 && given[0] !== '' ? splitWords(given[0]!) ?? given : given;
  const stays = (path: string): boolean => path === '' || (!existsSync(path) && existsSync(resolve(dir, 'port', path)));
  const resolved = words.map((word, at) => ((hasUser && at === 0) || stays(word) ? word : resolve(word)));
  return [name, ...resolved].map(quoteIfNeeded).join(' ');
}

/** Checks the directives before anything is made with them. Throws CommandError. */
export function checkDirectives(directives: readonly string[]): ConfigValues {
  for (const line of directives) {
    const name = (splitWords(line)?.[0] ?? '').toLowerCase();
    if (name === 'witness') throw new CommandError('witness cannot be given for every node: put --witness before the --');
    if (ownDirectives.includes(name)) throw new CommandError(`${name} cannot be given: create sets it, or it would have to differ between the nodes`);
  }
  return loadValues(undefined, directives);
}

/** Returns the nodes of DIR, ordered by port. Throws CommandError if there are none. */
export function readLocalNodes(dir: string, kind: WantedKind = 'cluster'): LocalNode[] {
  const root = resolve(dir);
  const names = existsSync(root) ? readdirSync(root).filter((name) => /^\d+$/.test(name) && existsSync(join(root, name, confName))) : [];
  if (names.length === 0) throw new CommandError(`${dir} holds no ${kind}: there is no <port>/${confName} in it`);
  const nodes = names.map((name) => readLocalNode(join(root, name))).toSorted((a, b) => a.port - b.port);
  if (kind === 'group or cluster') return nodes;
  if (!nodes.some((node) => node.kind === kind)) throw new CommandError(`${dir} holds a ${nodes[0]!.kind}: use "tessera ${nodes[0]!.kind}"`);
  return nodes;
}

/** Returns the nodes of DIR without those that have been removed from the cluster, which know no owner of any slot. */
export function readLocalMembers(dir: string, kind?: WantedKind): LocalNode[] {
  const nodes = readLocalNodes(dir, kind);
  const members = nodes.filter(({ nodesPath }) => !existsSync(nodesPath) || parseNodeLines(readFileSync(nodesPath, 'utf8')).some(({ slots }) => slots.length > 0));
  return members.length === 0 ? nodes : members;
}

export function readLocalNode(directory: string): LocalNode {
  const confPath = join(directory, confName);
  const values = loadValues(confPath, []);
  const password = values.requirepass;
  const port = values.port || values['tls-port'];
  return {
    kind: values.group.length > 0 ? 'group' : 'cluster',
    host: hostOf(values.bind),
    port,
    busPort: values['cluster-port'] || port + busPortOffset,
    access: { ...(values.port === 0 ? { tls: tlsAccess(values) } : {}), ...(password === '' ? {} : { login: { user: undefined, password } }) },
    directory,
    confPath,
    pidPath: resolve(directory, values.pidfile),
    logPath: resolve(directory, values.logfile),
    nodesPath: resolve(directory, values['cluster-config-file']),
    nodeTimeoutMs: values['cluster-node-timeout'],
    kept: keptData(values),
  };
}

function keptData({ appendonly, save }: ConfigValues): KeptData {
  if (appendonly) return 'writes';
  return save.length > 0 ? 'snapshots' : 'nothing';
}

/** Returns how the tools connect over TLS: with the certificate that the node itself shows to other nodes. */
function tlsAccess(values: ConfigValues): NonNullable<Access['tls']> {
  const isOwn = values['tls-client-cert-file'] !== '';
  return {
    insecure: false,
    certFile: isOwn ? values['tls-client-cert-file'] : values['tls-cert-file'],
    keyFile: isOwn ? values['tls-client-key-file'] : values['tls-key-file'],
    caFile: values['tls-ca-cert-file'],
    serverName: undefined,
    passphrase: isOwn ? values['tls-client-key-file-pass'] : values['tls-key-file-pass'],
    anyName: true,
  };
}

export function confPathIn(directory: string): string {
  return join(directory, confName);
}

/** Returns the process id that the node has written to its pid file, if any. */
export function notedPid({ pidPath }: LocalNode): number | undefined {
  const pid = existsSync(pidPath) ? Number(readFileSync(pidPath, 'utf8')) : 0;
  return Number.isSafeInteger(pid) && pid > 1 ? pid : undefined;
}

/** Returns the line of the node about itself in nodes.conf. */
export function keptLine(node: LocalNode): NodeLine | undefined {
  return keptLines(node).find(isMyself);
}

/** Returns the members in the node's nodes.conf; none if there is no such file. */
export function keptLines({ nodesPath }: LocalNode): NodeLine[] {
  return existsSync(nodesPath) ? parseNodeLines(readFileSync(nodesPath, 'utf8')) : [];
}

/** Returns an address on which the node can be reached from this machine. */
export function hostOf(bind: readonly string[]): string {
  const addresses = bind.map((address) => address.replace(/^-/, ''));
  const concrete = addresses.find((address) => !['', '*', '::*', '0.0.0.0', '::'].includes(address));
  const isOnlyV6 = addresses.length > 0 && addresses.every((address) => address.startsWith('::'));
  return concrete ?? (isOnlyV6 ? '::1' : '127.0.0.1');
}

function loadValues(configFile: string | undefined, lines: readonly string[]): ConfigValues {
  try {
    return Config.load({ commandLine: { action: 'run', configFile, readsStandardInput: false, lines }, readStandardInput: () => '' }).config.values;
  } catch (error) {
    if (!(error instanceof ConfigFileError)) throw error;
    throw new CommandError(error.message.trim(), { cause: error });
  }
}
