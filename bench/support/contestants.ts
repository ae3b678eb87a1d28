/** The two servers that are compared, on free ports of this host and with nothing kept on disk. */
import { cpus, loadavg } from 'node:os';
import { thisHost, usualDoors } from '../../src/config/thread-counts.ts';
import { redisVersion, valkeyVersion } from '../../test/support/redis-binary.ts';
import type { RespClient } from '../../test/support/resp-client.ts';
import type { Server } from '../../test/support/server.ts';
import { connect, startRedis, startTessera } from '../../test/support/start-server.ts';
import type { StartOptions } from '../../test/support/start-server.ts';

export interface Contestant {
  readonly name: string;
  readonly start: (config?: StartOptions['config'], port?: number) => Promise<Server>;
}

const logTailLength = 4000;
/** How long a start may take. Some servers load much data first. */
const readyTimeoutMs = 300_000;

/** Returns Tessera. If `shards` is undefined, it has its default. */
export function tessera(shards: number | undefined): Contestant {
  return { name: 'tessera', start: (config, port) => startTessera(startOptions({ 'io-threads': String(usualDoors(thisHost())), ...config }, port, shards)) };
}

/** Returns the redis-server of this host, or undefined if there is none. */
export function redis(): Contestant | undefined {
  if (redisVersion() === undefined) return undefined;
  return { name: 'redis', start: (config, port) => startRedis(startOptions(config, port, undefined)) };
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

/**
 * Returns the facts on which the figures depend, one in each line. They are collected before the run, so that the load average is
 * that of other work.
 */
export function machineFacts(): string[] {
  const processors = cpus();
  return [
    `CPU: ${processors[0]?.model ?? 'unknown'}, ${processors.length} cores`,
    `Node: ${process.version}`,
    `redis-server: ${redisVersion() ?? 'not installed'}`,
    `valkey-server: ${valkeyVersion() ?? 'not installed'}`,
    `Date: ${new Date().toISOString()}`,
    `Load average before the run: ${loadavg()[0]!.toFixed(2)}`,
  ];
}

function startOptions(config: StartOptions['config'], port: number | undefined, shards: number | undefined): StartOptions {
  return {
    config: { save: '', appendonly: 'no', loglevel: 'notice', ...config },
    readyTimeoutMs,
    ...(port === undefined ? {} : { port }),
    ...(shards === undefined ? {} : { shards }),
  };
}
