/**
 * Redirects every client of ioredis that a test file makes to the file's server, wherever it is told to connect to.
 *
 * Replacing the module is not enough: `duplicate()` and clusters use the original class, and packages in node_modules load it past a
 * runner's aliases, often in a copy of their own. But every client is an EventEmitter, and Node calls `EventEmitter.init` for each new one,
 * before the client connects. Clients are recognized there by their methods.
 */
import { EventEmitter } from 'node:events';
import { sharedServer } from '../shared-server.ts';
import { perThread } from '../test-file.ts';
import { accessToStarted, localPortOf } from './client.ts';
import type { ClusterClient, ClusterOptions, Connector, Options, RedisClient } from './client.ts';
import { Connections } from './connections.ts';
import { requestsFor, sendRequests } from './seed-data.ts';
import { TestConnector } from './test-connector.ts';

type Init = (this: object, ...parameters: unknown[]) => void;
/**
 * What redirects a client, by the `Object.prototype` of the file that has loaded its class. jest runs many files in one thread, each with
 * built-in objects of its own, and those that have not asked for it keep their connections.
 */
type Redirections = WeakMap<object, (client: object) => void>;

export function redirectClients(): void {
  const redirections = perThread('redirections', watchEmitters);
  if (redirections.has(Object.prototype)) return;
  const connections = new Connections();
  redirections.set(Object.prototype, (client) => {
    if ('resolveStartupNodeHostnames' in client) redirectCluster(client as ClusterClient, connections);
    else if ('parseOptions' in client) redirectRedis(client as unknown as RedisClient, connections);
  });
}

function watchEmitters(): Redirections {
  const redirections: Redirections = new WeakMap();
  const hooks = EventEmitter as unknown as { init: Init };
  const { init } = hooks;
  let isCalled = false;
  hooks.init = function (...parameters) {
    init.apply(this, parameters);
    isCalled = true;
    if (!('defineCommand' in this && 'sendCommand' in this)) return;
    // Up to version 4 the class extends Node's own, so only its methods tell the file.
    const redirect = redirections.get(rootPrototypeOf(this)) ?? redirections.get(rootPrototypeOf(this.sendCommand as object));
    redirect?.(this);
  };
  void new EventEmitter();
  if (!isCalled) throw new Error('Clients of ioredis cannot be redirected in this runtime, and would connect to their own hosts: run the tests with Node.');
  return redirections;
}

function rootPrototypeOf(object: object): object {
  const prototype = Object.getPrototypeOf(object) as object | null;
  return prototype === null ? object : rootPrototypeOf(prototype);
}

/** The client has read its options, and is about to make its connector. */
function redirectRedis(client: RedisClient, connections: Connections): void {
  const connector = new TestConnector(client, connections, seed(client.options, connections, 'single'));
  Object.defineProperties(client, {
    connector: { configurable: true, get: () => connector, set: (original: Connector) => { connector.original = original; } },
    // Versions of ioredis-mock before 7 have this name for it.
    createConnectedClient: { configurable: true, writable: true, value: (options?: Options) => client.duplicate(options) },
  });
}

/** The client has neither nodes nor options yet. Its connections to nodes are clients of their own, which are redirected like all others. */
function redirectCluster(client: ClusterClient, connections: Connections): void {
  let { options } = client as { options?: ClusterOptions };
  Object.defineProperty(client, 'options', {
    configurable: true,
    enumerable: true,
    get: () => options,
    set(given: ClusterOptions) {
      options = given;
      if (!('startupNodes' in client) || isStartedCluster(client.startupNodes)) return;
      Object.defineProperty(client, 'options', { value: given, writable: true });
      useSharedCluster(client, given, connections);
    },
  });
}

function useSharedCluster(client: ClusterClient, options: ClusterOptions, connections: Connections): void {
  // The one node is at the address that it announces, and its slots never move.
  options.natMap = options.slotsRefreshInterval = undefined;
  const { data, ...redisOptions } = options.redisOptions ?? {};
  if (data !== undefined) options.redisOptions = redisOptions;
  const keyPrefix = options.keyPrefix || (redisOptions.keyPrefix ?? '');
  const seeded = data === undefined ? undefined : seed({ data, keyPrefix }, connections, 'cluster');
  client.resolveStartupNodeHostnames = async () => {
    try {
      await Promise.all([connections.admitted(), seeded]);
      const { host, port } = await sharedServer('cluster');
      return [{ host, port }];
    } catch (error) {
      // ioredis would try again for ever.
      client.disconnect();
      throw error;
    }
  };
}

function isStartedCluster(nodes: unknown): boolean {
  return Array.isArray(nodes) && nodes.length > 0 && nodes.every((node) => accessToStarted(optionsOfNode(node)) !== undefined);
}

function optionsOfNode(node: Options | number | string): Options {
  if (typeof node === 'object') return node;
  const [, host = 'localhost', port = ''] = /^(?:.*[/@])?(?:([^/@:]+):)?(\d+)(?:[/?].*)?$/.exec(String(node)) ?? [];
  return { host, port };
}

/**
 * Stores the option `data`, and removes it so that duplicates of the client do not store it again. If the server rejects it, a client that
 * connects fails with the reason; with a lazy one the rejection is unhandled, which fails the test too.
 */
function seed(options: Options, connections: Connections, kind: 'single' | 'cluster'): Promise<void> | undefined {
  const { data, keyPrefix, db } = options;
  delete options.data;
  if (!data) return undefined;
  const requests = requestsFor(data, keyPrefix, db);
  const access = accessToStarted(options);
  return connections.seed(async () => {
    const address = access === undefined ? await sharedServer(kind) : { host: '127.0.0.1', port: localPortOf(options)! };
    await sendRequests(address, access ?? {}, requests);
  });
}
