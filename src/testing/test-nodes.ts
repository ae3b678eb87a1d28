/** What clusters and groups for tests have in common: several servers, the network between them, and their clocks. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Duration } from './duration.ts';
import type { TestServer } from './test-server.ts';

/** One node or several. */
export type Nodes = TestServer | readonly TestServer[];

const askAgainMs = 20;
/** How long a test waits for the nodes, beside the time that they need to declare a node failed and to take that back. */
const patienceMsMin = 60_000;
const timeoutFactor = 4;

export abstract class TestNodes {
  readonly nodes: readonly TestServer[];
  readonly #kind: string;
  readonly #patienceMs: number;
  /** Pairs of sets of nodes that cannot reach each other. */
  #cuts: (readonly [readonly TestServer[], readonly TestServer[]])[] = [];

  /** `timeoutMs` is the silence after which nodes take another for failed. */
  protected constructor(kind: 'cluster' | 'group', nodes: readonly TestServer[], timeoutMs: number) {
    this.nodes = nodes;
    this.#kind = kind;
    this.#patienceMs = patienceMsMin + timeoutFactor * timeoutMs;
  }

  /**
   * Breaks the network between `nodes` and all others, or only those in `from`. Clients still reach all nodes. Resolves when both
   * sides have noticed it.
   */
  async cut(nodes: Nodes, from?: Nodes): Promise<void> {
    const side = [nodes].flat();
    this.#cuts.push([side, from === undefined ? this.nodes.filter((node) => !side.includes(node)) : [from].flat()]);
    await this.noticed();
  }

  /** Restores the network between all nodes. Resolves when they have found each other again. */
  async heal(): Promise<void> {
    this.#cuts = [];
    await this.#tellCuts();
    await this.noticed();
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

  /** Resolves with the word by which DEBUG PARTITION knows the node. */
  protected abstract partitionName(node: TestServer): Promise<string>;

  /** Finds a node that has not noticed yet which others it reaches. Resolves with that as text, or with undefined if there is none. */
  protected abstract findUnaware(): Promise<string | undefined>;

  protected get answering(): TestServer[] {
    return this.nodes.filter(({ isAnswering }) => isAnswering);
  }

  protected readonly reaches = (one: TestServer, other: TestServer): boolean => one.isAnswering && other.isAnswering
    && !this.#cuts.some(([side, far]) => (side.includes(one) && far.includes(other)) || (side.includes(other) && far.includes(one)));

  /** Resolves when every node knows which others it reaches, and which not. */
  protected async noticed(): Promise<void> {
    // A node that was started again does not know of any cut.
    if (this.#cuts.length > 0) await this.#tellCuts();
    await this.until(() => this.findUnaware());
  }

  /** Waits until `find` finds no objection any more. */
  protected async until(find: () => Promise<string | undefined>): Promise<void> {
    for (const endMs = performance.now() + this.#patienceMs; ; await delay(askAgainMs)) {
      // Another node may be killed meanwhile, so errors count as objections.
      const objection = await find().catch((error: Error) => error.message);
      if (objection === undefined) return;
      if (performance.now() > endMs) throw new Error(`The ${this.#kind} does not settle within ${this.#patienceMs / 1000} s: ${objection}`);
    }
  }

  get #running(): TestServer[] {
    return this.nodes.filter(({ isRunning }) => isRunning);
  }

  /** Replicas are told last. A primary that loses one while it reaches a majority stores that it is out of sync, and then it cannot take over. */
  async #tellCuts(): Promise<void> {
    const { answering } = this;
    const names = new Map(await Promise.all(answering.map(async (node) => [node, await this.partitionName(node)] as const)));
    const follows = await Promise.all(answering.map(async (node) => {
      const info = String(await node.command('INFO', 'replication', 'group'));
      return info.includes('master_link_status:up') && !info.includes('group_role:witness');
    }));
    const tell = (node: TestServer): Promise<unknown> => {
      const missed = answering.filter((other) => other !== node && !this.reaches(node, other));
      return node.command('DEBUG', 'PARTITION', ...missed.map((other) => names.get(other)!));
    };
    await Promise.all(answering.filter((_, i) => !follows[i]).map(tell));
    await Promise.all(answering.filter((_, i) => follows[i]).map(tell));
  }
}

/** Resolves with the servers once all have started. If one fails, the others are stopped again. */
export async function allStarted(starts: readonly Promise<TestServer>[]): Promise<TestServer[]> {
  const results = await Promise.allSettled(starts);
  const nodes = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  const failed = results.find((result) => result.status === 'rejected');
  if (failed === undefined) return nodes;
  await Promise.all(nodes.map((node) => node.stop()));
  throw failed.reason;
}
