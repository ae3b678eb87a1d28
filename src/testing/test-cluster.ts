/** A cluster of real nodes for tests. It is formed over their ports, in the same way as `tessera cluster create` does it. */
import { slotOfKey } from '../base/slot-of-key.ts';
import { formCluster } from '../cli/cluster/form-cluster.ts';
import type { LocalNode } from '../cli/local/local-nodes.ts';
import type { Directives } from './directives.ts';
import { allStarted, TestNodes } from './test-nodes.ts';
import { TestServer } from './test-server.ts';
import { findDissent, findUnaware, viewOf } from './views.ts';
import type { View } from './views.ts';

export interface ClusterOptions extends Directives {
  /** The number of nodes that share the slots; 3 by default. */
  readonly primaries?: number;
  /** The number of replicas of each of them; 0 by default. */
  readonly replicas?: number;
}

/** The usual node timeout. It is short, so that tests need not wait long until a failure is noticed. */
const usualNodeTimeoutMs = 1000;

export class TestCluster extends TestNodes {
  /** The primaries, followed by the replicas of the first, the second and so on. */
  declare readonly nodes: readonly TestServer[];
  readonly #nodeTimeoutMs: number;

  private constructor(nodes: readonly TestServer[], nodeTimeoutMs: number) {
    super('cluster', nodes, nodeTimeoutMs);
    this.#nodeTimeoutMs = nodeTimeoutMs;
  }

  static async start({ primaries = 3, replicas = 0, ...directives }: ClusterOptions = {}): Promise<TestCluster> {
    const nodeTimeoutMs = Number(directives['cluster-node-timeout'] ?? usualNodeTimeoutMs);
    const own: Directives = {
      ...(directives.requirepass === undefined ? {} : { masterauth: directives.requirepass }),
      ...directives, 'cluster-enabled': true, 'cluster-node-timeout': nodeTimeoutMs,
    };
    const noticed = async (): Promise<void> => await cluster.noticed();
    const nodes = await allStarted(Array.from({ length: primaries * (1 + replicas) }, () => TestServer.start(own, noticed)));
    const cluster = new TestCluster(nodes, nodeTimeoutMs);
    try {
      await formCluster(nodes.map((node) => cluster.#seen(node)), new AbortController().signal, primaries);
      return cluster;
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  /** The nodes for the constructor of a cluster-aware client: `new Redis.Cluster(cluster.startupNodes)`. */
  get startupNodes(): { readonly host: string; readonly port: number }[] {
    return this.nodes.map(({ host, port }) => ({ host, port }));
  }

  /** The URL of the first node, for clients that take only one. */
  get url(): string {
    return this.nodes[0]!.url;
  }

  /** Returns the hash slot of a key. */
  slotOf(key: string | Buffer): number {
    return slotOfKey(key);
  }

  /** Resolves with the primary that serves a key, once the cluster has settled. */
  async primaryOf(key: string | Buffer): Promise<TestServer> {
    const slot = slotOfKey(key);
    await this.settled();
    const views = await Promise.all(this.answering.map(viewOf));
    const owner = views.find(({ isServing }) => isServing)?.lines.find(({ slots }) => slots.some(({ start, end }) => start <= slot && slot <= end));
    const primary = this.nodes.find(({ port }) => port === owner?.port);
    if (primary === undefined) throw new Error(`No node serves slot ${slot}`);
    return primary;
  }

  /**
   * Resolves when the nodes have noticed everything that was done to them, and those that reach most primaries agree and serve
   * all slots.
   */
  async settled(): Promise<void> {
    await this.#until((views) => findUnaware(views, this.nodes, this.reaches) ?? findDissent(views, this.nodes, this.reaches));
  }

  /** Makes a replica take the place of its primary. Resolves when all nodes agree. */
  async failOver(replica: TestServer): Promise<void> {
    await replica.command('CLUSTER', 'FAILOVER');
    await this.#until((views) => (ownLine(views, replica)?.flags.includes('master') === true ? undefined : `${replica.port} is still a replica`));
    await this.settled();
  }

  /** Moves the slots from `first` to `last` with their keys to a node. Resolves when all nodes agree. */
  async moveSlots(first: number, last: number, to: TestServer): Promise<void> {
    await to.command('CLUSTER', 'MIGRATION', 'IMPORT', String(first), String(last));
    await this.#until((views) => {
      const isThere = ownLine(views, to)?.slots.some(({ start, end }) => start <= first && end >= last) === true;
      return isThere ? undefined : `${to.port} does not have the slots`;
    });
    await this.settled();
  }

  /** Removes all keys. */
  async flush(): Promise<void> {
    const nodes = this.answering;
    const roles = await Promise.all(nodes.map((node) => node.command('ROLE') as Promise<readonly string[]>));
    await Promise.all(nodes.filter((_, i) => roles[i]![0] === 'master').map((node) => node.flush()));
  }

  protected async partitionName(node: TestServer): Promise<string> {
    return String(await node.command('CLUSTER', 'MYID'));
  }

  protected async findUnaware(): Promise<string | undefined> {
    return findUnaware(await Promise.all(this.answering.map(viewOf)), this.nodes, this.reaches);
  }

  /** Waits until `find` finds no objection in the nodes' views any more. */
  async #until(find: (views: readonly View[]) => string | undefined): Promise<void> {
    await this.until(async () => find(await Promise.all(this.answering.map(viewOf))));
  }

  #seen({ host, port, busPort, access }: TestServer): LocalNode {
    const files = { directory: '', confPath: '', pidPath: '', logPath: '', nodesPath: '' };
    return { kind: 'cluster', host, port, busPort, access, nodeTimeoutMs: this.#nodeTimeoutMs, kept: 'nothing', ...files };
  }
}

function ownLine(views: readonly View[], node: TestServer): View['lines'][number] | undefined {
  return views.find((view) => view.node === node)?.lines.find(({ flags }) => flags.includes('myself'));
}
