/** A cluster of real nodes for tests. It is formed over their ports, in the same way as `tessera cluster create` does it. */
import { setTimeout as delay } from 'node:timers/promises';
import { slotOfKey } from '../base/slot-of-key.ts';
import { formCluster } from '../cli/form-cluster.ts';
import type { LocalNode } from '../cli/local-nodes.ts';
import type { Directives } from './directives.ts';
import type { Duration } from './duration.ts';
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
const askAgainMs = 20;
/** How long a test waits for the nodes, beside the time that they need to declare a node failed and to take that back. */
const patienceMsMin = 60_000;
const nodeTimeoutFactor = 4;

/** One node or several. */
export type Nodes = TestServer | readonly TestServer[];

export class TestCluster {
  /** The primaries, followed by the replicas of the first, the second and so on. */
  readonly nodes: readonly TestServer[];
  readonly #nodeTimeoutMs: number;
  /** Pairs of groups of nodes that cannot reach each other. */
  #cuts: (readonly [readonly TestServer[], readonly TestServer[]])[] = [];

  private constructor(nodes: readonly TestServer[], nodeTimeoutMs: number) {
    this.nodes = nodes;
    this.#nodeTimeoutMs = nodeTimeoutMs;
  }

  static async start({ primaries = 3, replicas = 0, ...directives }: ClusterOptions = {}): Promise<TestCluster> {
    const nodeTimeoutMs = Number(directives['cluster-node-timeout'] ?? usualNodeTimeoutMs);
    const own: Directives = {
      ...(directives.requirepass === undefined ? {} : { masterauth: directives.requirepass }),
      ...directives, 'cluster-enabled': true, 'cluster-node-timeout': nodeTimeoutMs,
    };
    const noticed = async (): Promise<void> => await cluster.#noticed();
    const started = await Promise.allSettled(Array.from({ length: primaries * (1 + replicas) }, () => TestServer.start(own, noticed)));
    const nodes = started.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
    const cluster = new TestCluster(nodes, nodeTimeoutMs);
    try {
      for (const result of started) if (result.status === 'rejected') throw result.reason;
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
    const views = await Promise.all(this.#answering.map(viewOf));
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
    await this.#until((views) => findUnaware(views, this.nodes, this.#reaches) ?? findDissent(views, this.nodes, this.#reaches));
  }

  /**
   * Breaks the network between `nodes` and all others, or only those in `from`. Clients still reach all nodes. Resolves when both
   * sides have noticed it.
   */
  async cut(nodes: Nodes, from?: Nodes): Promise<void> {
    const side = [nodes].flat();
    this.#cuts.push([side, from === undefined ? this.nodes.filter((node) => !side.includes(node)) : [from].flat()]);
    await this.#tellCuts();
    await this.#noticed();
  }

  /** Restores the network between all nodes. Resolves when they have found each other again. */
  async heal(): Promise<void> {
    this.#cuts = [];
    await this.#tellCuts();
    await this.#noticed();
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
    const nodes = this.#answering;
    const roles = await Promise.all(nodes.map((node) => node.command('ROLE') as Promise<readonly string[]>));
    await Promise.all(nodes.filter((_, i) => roles[i]![0] === 'master').map((node) => node.flush()));
  }

  /** Moves the clocks of all nodes forward. */
  async advanceTime(by: Duration): Promise<void> {
    await Promise.all(this.#running.map((node) => node.advanceTime(by)));
  }

  /** Makes the clocks of all nodes stand still. They still move with `advanceTime`. */
  async freezeTime(): Promise<void> {
    await Promise.all(this.#running.map((node) => node.freezeTime()));
  }

  /** Lets the clocks of all nodes go on from where they stand. */
  async unfreezeTime(): Promise<void> {
    await Promise.all(this.#running.map((node) => node.unfreezeTime()));
  }

  async stop(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.stop()));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  get #running(): TestServer[] {
    return this.nodes.filter(({ isRunning }) => isRunning);
  }

  get #answering(): TestServer[] {
    return this.nodes.filter(({ isAnswering }) => isAnswering);
  }

  readonly #reaches = (one: TestServer, other: TestServer): boolean => one.isAnswering && other.isAnswering
    && !this.#cuts.some(([side, far]) => (side.includes(one) && far.includes(other)) || (side.includes(other) && far.includes(one)));

  /** Resolves when every node knows which others it reaches, and which not. */
  async #noticed(): Promise<void> {
    // A node that was started again does not know of any cut.
    if (this.#cuts.length > 0) await this.#tellCuts();
    await this.#until((views) => findUnaware(views, this.nodes, this.#reaches));
  }

  async #tellCuts(): Promise<void> {
    const answering = this.#answering;
    const ids = new Map(await Promise.all(answering.map(async (node) => [node, String(await node.command('CLUSTER', 'MYID'))] as const)));
    await Promise.all(answering.map((node) => {
      const missed = answering.filter((other) => other !== node && !this.#reaches(node, other));
      return node.command('DEBUG', 'PARTITION', ...missed.map((other) => ids.get(other)!));
    }));
  }

  /** Waits until `find` finds no objection any more. */
  async #until(find: (views: readonly View[]) => string | undefined): Promise<void> {
    const patienceMs = patienceMsMin + nodeTimeoutFactor * this.#nodeTimeoutMs;
    for (const endMs = performance.now() + patienceMs; ; await delay(askAgainMs)) {
      // Another node may be killed meanwhile, so errors count as objections.
      const objection = await Promise.all(this.#answering.map(viewOf)).then(find, (error: Error) => error.message);
      if (objection === undefined) return;
      if (performance.now() > endMs) throw new Error(`The cluster does not settle within ${patienceMs / 1000} s: ${objection}`);
    }
  }

  #seen({ host, port, busPort, access }: TestServer): LocalNode {
    const files = { directory: '', confPath: '', pidPath: '', logPath: '', nodesPath: '' };
    return { host, port, busPort, access, nodeTimeoutMs: this.#nodeTimeoutMs, kept: 'nothing', ...files };
  }
}

function ownLine(views: readonly View[], node: TestServer): View['lines'][number] | undefined {
  return views.find((view) => view.node === node)?.lines.find(({ flags }) => flags.includes('myself'));
}
