/**
 * Starts Tessera or redis-server on a free port of 127.0.0.1 with one set of options for both, so that
 * a suite can run against either. TEST_SUBJECT=redis-server puts redis-server in Tessera's place,
 * which shows that a suite agrees with the reference before it judges anybody.
 */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { quickCommand, type LaunchCommand } from '../../src/testing/launch-command.ts';
import { certificates } from './certificates.ts';
import { claimPort } from './free-port.ts';
import { headStart } from './head-start.ts';
import { commandOf, REFERENCE_VERSION } from './redis-binary.ts';
import { RespClient } from './resp-client.ts';
import type { Target } from './resp-client.ts';
import { Server } from './server.ts';
import type { ServerAddress } from './server.ts';
import { makeTempDir } from './temp-dir.ts';
import { drawThreads } from './thread-mix.ts';
import { patienceMs } from './until.ts';

export interface StartOptions {
  /** Directives beyond the suite's defaults; several values in an array, and none for the server's own default. */
  readonly config?: Readonly<Record<string, string | readonly string[]>>;
  /** Shard count of Tessera; redis-server has none. */
  readonly shards?: number;
  /** True to leave the doors and shards that the test does not name to `cores 16`, with threads on demand. */
  readonly hasManyCores?: boolean;
  readonly tls?: boolean;
  readonly unixSocket?: boolean;
  /** True to have Tessera started as operators do, with the options for a server that runs for long. It takes half as much processor time again. */
  readonly asOperatorsDo?: boolean;
  /** Starts the shipped bundle with the launcher's options of Node, and these behind them. */
  readonly v8Options?: readonly string[];
  /** The root of another source tree, which has been built, to start its Tessera. */
  readonly checkout?: string | undefined;
  /** Data directory; a new temporary one when absent. */
  readonly dir?: string;
  /** Port to use again after a crash. */
  readonly port?: number;
  readonly readyTimeoutMs?: number;
  /** False to get the process at once, while it is still starting. */
  readonly awaitReady?: boolean;
  readonly openFilesMax?: number;
  /** Further variables of the environment. */
  readonly environment?: Readonly<Record<string, string>>;
  /** The numbers of system calls that the kernel refuses to the server, as in a container (without-system-calls.ts). */
  readonly forbiddenCalls?: readonly number[];
  /** True for servers of the pool, which end with this process and not with the test file. */
  readonly outlivesFile?: boolean;
}

export type Transport = 'tcp' | 'tls' | 'unix';

const root = new URL('../..', import.meta.url).pathname;
/**
 * Arenas with a head start count as gigabytes, for which each thread would collect its heap while it starts. The
 * servers of `npm test` make little garbage, so their limits can be out of reach.
 */
const withoutFullCollections = [
  '--external-memory-accounted-in-global-limit', '--initial-old-space-size=60000', '--max-old-space-size=65000',
];
/**
 * Most servers of tests end before optimized code or a full garbage collection has paid. With
 * `--external-memory-accounted-in-global-limit`, a thread that attaches to arenas of 8 GiB would collect all the time.
 */
const shortLifeOptions = [
  '--invocation-count-for-maglev=2000', '--invocation-count-for-turbofan=10000',
  ...(process.env['TEST_TIER'] === 'quick' ? withoutFullCollections : ['--initial-old-space-size=128']),
];

/** redis-server of this host, ready. */
export async function startRedis(options: StartOptions = {}): Promise<Server> {
  return await startProgram('redis-server', options);
}

/** The redis-server of this host whose answers count, ready, or the older one that it has. */
export async function startReference(options: StartOptions = {}): Promise<Server> {
  return await startProgram(commandOf(REFERENCE_VERSION) ?? 'redis-server', options);
}

/** valkey-server of this host, ready. */
export async function startValkey(options: StartOptions = {}): Promise<Server> {
  return await startProgram('valkey-server', options);
}

/** A server of another kind, ready: `command` takes the directives of redis-server. */
export async function startProgram(command: string, options: StartOptions = {}): Promise<Server> {
  const prepared = await prepare(options, { save: '', 'enable-debug-command': 'yes' });
  return await launch({ program: command, words: [], environment: {} }, prepared, options);
}

/** Tessera from this source tree, ready. Unless the test says otherwise, thread-mix.ts decides on its doors and shards. */
export async function startTessera(options: StartOptions = {}): Promise<Server> {
  const shards = options.shards === undefined ? {} : { shards: String(options.shards) };
  const threads: Record<string, string> = { ...(options.hasManyCores ? { cores: '16' } : drawThreads()), ...shards };
  // A test that asks for several doors gets them at once, with a worker for each shard. All others run with threads on demand.
  const isAlwaysActive = Number(options.config?.['io-threads'] ?? threads['io-threads']) > 1 ? 'yes' : 'no';
  // On a busy machine the default timeout would cut searches short.
  const defaults = { save: '', 'enable-debug-command': 'yes', 'search-timeout': '0', 'io-threads-always-active': isAlwaysActive, ...threads };
  // Like all other servers of tests, members write no files unless they are told to.
  const isMember = options.config?.['group'] !== undefined || options.config?.['sync-replication'] === 'yes';
  const config = { ...(isMember && { appendonly: 'no' }), ...options.config };
  const prepared = await prepare({ ...options, config }, defaults);
  return await launch(tesseraCommand(options), prepared, options);
}

/** Tessera with a configuration file, which names `port`, and with directives behind it, ready. Its directory is that of the file. */
export async function startFromFile(path: string, port: number, ...directives: readonly string[]): Promise<Server> {
  return await launch(tesseraCommand(), { args: [path, ...directives], address: { host: '127.0.0.1', port }, dir: dirname(path) });
}

/** While vitest runs, there is a bundle as new as the sources (build-program.ts). The launcher finds out what there is. */
function tesseraCommand(options: StartOptions = {}) {
  const { asOperatorsDo = process.env['VITEST'] === undefined, checkout = root, v8Options } = options;
  if (v8Options !== undefined) {
    const usual = readFileSync(join(checkout, 'src/node-options.txt'), 'utf8').trim().split(' ');
    const words = [...usual, ...v8Options, join(checkout, 'dist/src/main.js')];
    return { program: process.execPath, words, environment: {} };
  }
  if (asOperatorsDo) return { program: 'sh', words: [join(checkout, 'src/launch.sh')], environment: {} };
  const command = quickCommand(checkout);
  return { ...command, words: [...shortLifeOptions, ...command.words] };
}

/** The server a suite is about: Tessera unless TEST_SUBJECT says otherwise. */
export async function startSubject(options: StartOptions = {}): Promise<Server> {
  return await (subjectIsRedis() ? startRedis(options) : startTessera(options));
}

/** True when redis-server stands in Tessera's place (see above). */
export function subjectIsRedis(): boolean {
  return process.env['TEST_SUBJECT'] === 'redis-server';
}

/** A raw client connected to `server`. */
export async function connect(server: Server, transport: Transport = 'tcp', replyTimeoutMs = patienceMs): Promise<RespClient> {
  return await RespClient.connect(targetOf(server.address, transport), { replyTimeoutMs });
}

function targetOf(address: ServerAddress, transport: Transport): Target {
  if (transport === 'unix' && address.unixSocket !== undefined) return { path: address.unixSocket };
  if (transport === 'tls' && address.tlsPort !== undefined) {
    return { host: address.host, tlsPort: address.tlsPort, tls: certificates() };
  }
  if (transport !== 'tcp') throw new Error(`the server was started without ${transport}`);
  return { host: address.host, port: address.port };
}

interface Prepared {
  readonly args: readonly string[];
  readonly address: ServerAddress;
  readonly dir: string;
}

async function prepare(options: StartOptions, defaults: Record<string, string>): Promise<Prepared> {
  const dir = options.dir ?? makeTempDir('server');
  const port = options.port ?? (await claimPort());
  const tlsPort = options.tls === true ? await claimPort() : undefined;
  const unixSocket = options.unixSocket === true ? join(dir, 'socket') : undefined;
  const address = {
    host: '127.0.0.1',
    port,
    ...(tlsPort === undefined ? {} : { tlsPort }),
    ...(unixSocket === undefined ? {} : { unixSocket }),
  };
  const config: Record<string, string | readonly string[]> = {
    bind: '127.0.0.1',
    port: String(port),
    dir,
    // No test waits for replicas that do not come.
    'repl-diskless-sync-delay': '0',
    ...defaults,
    ...(tlsPort === undefined ? {} : tlsDirectives(tlsPort)),
    ...(unixSocket === undefined ? {} : { unixsocket: unixSocket }),
    ...options.config,
  };
  if (config['cluster-enabled'] === 'yes') config['cluster-port'] ??= String(await claimPort());
  return { args: Object.entries(config).flatMap(directive), address, dir };
}

async function launch({ program, words, environment }: LaunchCommand, { args, address, dir }: Prepared, options: StartOptions = {}): Promise<Server> {
  const { readyTimeoutMs, openFilesMax, forbiddenCalls } = options;
  const server = new Server({
    command: program,
    args: [...words, ...args],
    environment: { ...environment, TESSERA_HEAD_START: headStart(), ...options.environment },
    address,
    dir,
    outlivesFile: options.outlivesFile === true,
    ...(readyTimeoutMs === undefined ? {} : { readyTimeoutMs }),
    ...(openFilesMax === undefined ? {} : { openFilesMax }),
    ...(forbiddenCalls === undefined ? {} : { forbiddenCalls }),
  });
  return options.awaitReady === false ? server : await server.ready();
}

function tlsDirectives(tlsPort: number): Record<string, string> {
  const made = certificates();
  return {
    'tls-port': String(tlsPort),
    'tls-cert-file': made.certFile,
    'tls-key-file': made.keyFile,
    'tls-ca-cert-file': made.caFile,
  };
}

function directive([name, value]: [string, string | readonly string[]]): string[] {
  return typeof value === 'string' ? [`--${name}`, value] : value.length === 0 ? [] : [`--${name}`, ...value];
}
