/** What the redirection knows of the clients of ioredis, in whatever version, and of their addresses. */
import type { Socket } from 'node:net';
import type { Access } from '../../cli/connect.ts';
import { startedServers } from '../test-file.ts';
import type { Data } from './seed-data.ts';

export interface Options {
  readonly host?: string;
  readonly port?: number | string;
  readonly path?: string;
  readonly sentinels?: unknown;
  readonly Connector?: unknown;
  readonly tls?: unknown;
  readonly db?: number;
  readonly keyPrefix?: string;
  data?: Data;
}

/** Opens the connections of a client. */
export interface Connector {
  connect(emit: unknown): Promise<Socket>;
  disconnect(): void;
  check(info: unknown): boolean;
}

export interface RedisClient {
  readonly options: Options;
  readonly status: string;
  /** The state of the connection, which ioredis makes anew just before it asks the connector. */
  readonly condition: { auth: unknown; readonly subscriber: unknown };
  /** The commands that were sent and have no reply yet. */
  readonly commandQueue: { peekFront(): { readonly command: { readonly name: string } } | undefined };
  duplicate(options?: Options): RedisClient;
}

export interface ClusterOptions {
  readonly keyPrefix?: string;
  redisOptions?: Options;
  natMap?: unknown;
  slotsRefreshInterval?: unknown;
}

export interface ClusterClient {
  /** Options, ports or URLs. Not set yet while the constructors of base classes run. */
  readonly startupNodes?: unknown;
  resolveStartupNodeHostnames(): Promise<readonly Options[]>;
  disconnect(): void;
}

/** Returns the port on this machine to which a client with these options would connect, if it is that simple. */
export function localPortOf({ host = 'localhost', port, path, sentinels, Connector }: Options): number | undefined {
  return (host === 'localhost' || host === '127.0.0.1') && !path && !sentinels && !Connector ? Number(port) : undefined;
}

/** Returns the login of the server that these options name, if the test has started that server itself. */
export function accessToStarted(options: Options): Access | undefined {
  const port = localPortOf(options);
  return port === undefined ? undefined : startedServers().get(port);
}
