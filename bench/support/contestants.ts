/** The servers that are compared, on free ports of this host and with nothing kept on disk. */
import { cpus, release, type } from 'node:os';
import { basename, join } from 'node:path';
import { thisHost, usualCounts, usualDoors } from '../../src/config/thread-counts.ts';
import { newestOf } from '../../test/support/redis-binary.ts';
import type { RespClient } from '../../test/support/resp-client.ts';
import type { Server } from '../../test/support/server.ts';
import { connect, startProgram, startTessera } from '../../test/support/start-server.ts';
import type { StartOptions } from '../../test/support/start-server.ts';

type Environment = StartOptions['environment'];

export interface Contestant {
  readonly kind: 'tessera' | 'redis' | 'valkey';
  /** For a peer this includes its version. */
  readonly name: string;
  readonly start: (config?: StartOptions['config'], port?: number, environment?: Environment) => Promise<Server>;
}

const logTailLength = 4000;
/** How long a start may take. Some servers load much data first. */
const readyTimeoutMs = 300_000;

const onDemand = { 'io-threads-always-active': 'no' };

/** Returns Tessera with the defaults of a host of so many cores. */
export function tesseraFor(cores: number): Contestant {
  const { shards, 'io-threads': doors } = usualCounts(cores);
  return {
    kind: 'tessera', name: `Tessera, ${cores} cores`,
    start: (config, ...more) => tessera(shards, doors).start({ ...onDemand, ...config }, ...more),
  };
}

/** Returns Tessera. What is undefined has its default, and doors that are named all run. */
export function tessera(shards: number | undefined, doors?: number): Contestant {
  const counts = [[shards, 'shard'], [doors, 'door']].flatMap(([count, unit]) => (count === undefined ? [] : `${count} ${unit}${count === 1 ? '' : 's'}`));
  return {
    kind: 'tessera', name: ['Tessera', ...counts].join(', '),
    start: (config, port, environment) => {
      const threads = { 'io-threads': String(doors ?? usualDoors(thisHost())), ...(doors === undefined && onDemand) };
      return startTessera(startOptions({ ...threads, ...config }, port, shards, environment));
    },
  };
}

/** Returns the Tessera of another built checkout, with one door. */
export function tesseraIn(checkout: string, shards: number): Contestant {
  const counts = { shards: String(shards), 'io-threads': '1' };
  const start: Contestant['start'] = (config, port, environment) =>
    startProgram(join(checkout, 'src/launch.sh'), startOptions({ ...counts, ...config }, port, undefined, environment));
  return { kind: 'tessera', name: `Tessera in ${basename(checkout)}`, start };
}

/** Returns the newest server of each kind that this host has. */
export function peers(kinds: readonly ('redis' | 'valkey')[] = ['redis', 'valkey']): Contestant[] {
  return kinds.flatMap((kind): Contestant[] => {
    const newest = newestOf(kind);
    if (newest === undefined) return [];
    const name = newest.name.replace(/^\S+/, kind === 'redis' ? 'Redis' : 'Valkey');
    const start: Contestant['start'] = (config, port, environment) =>
      startProgram(newest.command, startOptions(config, port, undefined, environment));
    return [{ kind, name, start }];
  });
}

/** Runs `use` with a new server of each contestant, and kills them after that. */
export async function withServers<T>(contestants: readonly Contestant[], config: StartOptions['config'], use: (servers: Server[]) => Promise<T>): Promise<T> {
  const servers: Server[] = [];
  try {
    for (const { start } of contestants) servers.push(await start(config));
    return await use(servers);
  } finally {
    await Promise.all(servers.map((server) => server.kill()));
  }
}

/** Runs `use` with a new client of a server, and closes that. */
export async function withClient<T>(server: Server, use: (client: RespClient) => Promise<T>): Promise<T> {
  const client = await connect(server, 'tcp', 120_000);
  try {
    return await use(client);
  } finally {
    client.close();
  }
}

/** Runs `use` with a new server and a client of it. Both end after that. */
export async function withServer<T>(
  contestant: Contestant, use: (server: Server, client: RespClient) => Promise<T>, config?: StartOptions['config'],
): Promise<T> {
  const server = await contestant.start(config);
  try {
    const client = await connect(server, 'tcp', 120_000);
    const result = await use(server, client);
    client.close();
    await server.stop();
    return result;
  } catch (error) {
    console.error(`What ${contestant.name} said last:\n${server.log.slice(-logTailLength)}`);
    throw error;
  } finally {
    await server.kill();
  }
}

/** Returns the facts on which the figures depend, one in each line. */
export function machineFacts(): string[] {
  const cores = cpus();
  return [
    `Date: ${new Date().toISOString().slice(0, 16).replace('T', ' ')} UTC`,
    `Machine: ${cores[0]?.model ?? 'unknown CPU'}, ${cores.length} cores, ${type()} ${/^[\d.]*/.exec(release())![0]}, Node ${process.version}`,
    `Peers installed: ${peers().map(({ name }) => name).join(', ') || 'none'}`,
  ];
}

function startOptions(
  config: StartOptions['config'], port: number | undefined, shards: number | undefined, environment: Environment = {},
): StartOptions {
  return {
    config: { save: '', appendonly: 'no', loglevel: 'notice', ...config },
    readyTimeoutMs,
    environment,
    asOperatorsDo: true,
    ...(port === undefined ? {} : { port }),
    ...(shards === undefined ? {} : { shards }),
  };
}
