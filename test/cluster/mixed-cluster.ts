/** Clusters of redis-server, valkey-server and Tessera for the tests of the bus: made by redis-cli, looked at through any node. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { nodeLines } from '../support/cluster-nodes.ts';
import type { NodeLine } from '../support/cluster-nodes.ts';
import { claimPort } from '../support/free-port.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startRedis, startTessera, startValkey } from '../support/start-server.ts';
import type { StartOptions } from '../support/start-server.ts';
import { until } from '../support/until.ts';

const run = promisify(execFile);
const patienceMs = 50_000;

/** A node timeout that no test reaches, so that no node is suspected however slow the host is. */
export const neverSuspects = { 'cluster-node-timeout': '3600000' };

export type Kind = 'redis' | 'valkey' | 'tessera';

const starters = { redis: startRedis, valkey: startValkey, tessera: startTessera };

export class ClusterMember {
  readonly kind: Kind;
  readonly options: StartOptions;
  server!: Server;
  client!: RespClient;

  constructor(kind: Kind, options: StartOptions) {
    this.kind = kind;
    this.options = options;
  }

  get port(): number {
    return this.server.address.port;
  }

  async start(): Promise<void> {
    const dir = this.server === undefined ? {} : { dir: this.server.dir };
    this.server = await starters[this.kind]({ ...this.options, ...dir, readyTimeoutMs: patienceMs });
    this.client = await connect(this.server, 'tcp', patienceMs);
  }

  async kill(): Promise<void> {
    this.client.close();
    await this.server.kill();
  }

  async id(): Promise<string> {
    return String(await this.client.call('CLUSTER', 'MYID'));
  }

  /** Returns the members of the cluster as this node sees them. */
  async nodes(): Promise<NodeLine[]> {
    return nodeLines(String(await this.client.call('CLUSTER', 'NODES')));
  }

  /** Waits until this node has such flags for the node at `port`. */
  async sees(port: number, flags: RegExp): Promise<void> {
    await this.when(`node ${port} is ${flags}`, async () => (await this.nodes()).some((node) => node.port === port && flags.test(node.flags)));
  }

  async isUp(): Promise<void> {
    await this.when('the cluster is up', async () => (await this.client.callRaw('CLUSTER', 'INFO')).includes('cluster_state:ok'));
  }

  async when(what: string, holds: () => Promise<boolean>): Promise<void> {
    await until(`${this.kind} ${this.port}: ${what}`, holds, patienceMs);
  }
}

export class MixedCluster {
  readonly members: ClusterMember[] = [];

  /** Starts nodes that know nobody, one of each kind given. */
  static async start(kinds: readonly Kind[], config: Readonly<Record<string, string>> = {}, options: StartOptions = {}): Promise<MixedCluster> {
    const cluster = new MixedCluster();
    const members = await Promise.all(kinds.map(async (kind) => new ClusterMember(kind, {
      ...options,
      port: await claimPort(),
      config: {
        'cluster-enabled': 'yes', ...neverSuspects, 'cluster-port': String(await claimPort()), ...config,
      },
    })));
    cluster.members.push(...members);
    await Promise.all(members.map((member) => member.start()));
    return cluster;
  }

  /** Joins the first `count` members by redis-cli, as primaries of a third of the slots each, and returns what redis-cli printed. */
  async create(count = this.members.length, ...options: readonly string[]): Promise<string> {
    const addresses = this.members.slice(0, count).map(({ port }) => `127.0.0.1:${port}`);
    const output = await redisCli('--cluster', 'create', ...addresses, '--cluster-yes', ...options);
    for (const member of this.members.slice(0, count)) await member.isUp();
    await this.converge(count);
    return output;
  }

  /**
   * Waits until the first `count` members are all connected, and agree on who replicates whom. Knowing a node is not
   * mutual: a new replica that all others list may know only its primary, and could then never ask for votes.
   */
  async converge(count = this.members.length): Promise<void> {
    await until('all nodes know each other and their roles', async () => {
      const views = await Promise.all(this.members.slice(0, count).map((member) => member.nodes()));
      const roles = new Set(views.map((nodes) => nodes.map(({ id, primaryId }) => id + primaryId).toSorted().join()));
      return roles.size === 1 && views.flat().every(({ isLinked }) => isLinked);
    }, patienceMs);
  }

  /** Has the running members detect failures during `step` only. A member that is paused would not answer. */
  async detectingFailures<T>(step: () => Promise<T>, nodeTimeoutMs = 3000): Promise<T> {
    await this.#setNodeTimeout(String(nodeTimeoutMs));
    const result = await step();
    await this.#setNodeTimeout(neverSuspects['cluster-node-timeout']);
    return result;
  }

  async #setNodeTimeout(value: string): Promise<void> {
    const running = this.members.filter(({ client }) => !client.closed);
    await Promise.all(running.map(({ client }) => client.call('CONFIG', 'SET', 'cluster-node-timeout', value)));
  }

  async stop(): Promise<void> {
    for (const { client, server } of this.members) {
      client?.close();
      await server?.kill();
    }
  }
}

/** Runs redis-cli. Some questions it asks in spite of --cluster-yes; all are answered with yes. */
export async function redisCli(...words: readonly string[]): Promise<string> {
  try {
    const running = run('redis-cli', [...words], { timeout: patienceMs });
    // One that asks nothing may end before it has read the answers.
    running.child.stdin?.on('error', () => undefined).end('yes\n'.repeat(10));
    return (await running).stdout;
  } catch (error) {
    throw new Error(`redis-cli ${words.join(' ')}: ${(error as { stdout?: string }).stdout}`, { cause: error });
  }
}
