/**
 * A client that waits for jobs in several lists without a timeout, as the workers of job queues do. While it waits,
 * the shards of these lists keep an order among each other (src/shard/wait-order.ts).
 */
import { Connection, logins } from './connection.ts';
import type { Node } from './node.ts';
import type { Task, World } from './world.ts';

interface Link {
  readonly node: Node;
  /** The node's, when the connection was opened. */
  readonly endCount: number;
  readonly connection: Connection;
}

/** Returns the lists of a group that clients push to (requests.ts), or with `idle` those that stay empty. */
export function awaitedKeys(group: string, kind: 'work' | 'idle'): string[] {
  return [0, 1, 2].map((i) => `${group}${kind}${i}`);
}

export function consumersOf(world: World): Consumer[] {
  return (['work', 'idle'] as const).slice(0, world.plan.consumerCount).map((kind) => new Consumer(world, kind));
}

export class Consumer {
  isStopping = false;
  readonly #world: World;
  readonly #keys: readonly string[];
  #isOver = false;
  #waiting: Link | undefined;

  constructor(world: World, kind: 'work' | 'idle') {
    this.#world = world;
    this.#keys = awaitedKeys(world.scheduler.pick(world.plan.groups), kind);
  }

  *run(): Task {
    const world = this.#world;
    const end = world.spawn(this.#consume());
    while (!this.isStopping) {
      yield* world.sleep(20);
      this.#noticeLoss();
    }
    yield* world.until('answered', () => this.#missedJob());
    this.#isOver = true;
    this.#waiting?.connection.close();
    yield* end;
  }

  *#consume(): Task {
    const world = this.#world;
    const { scheduler } = world;
    while (!this.#isOver) {
      const node = scheduler.pick(scheduler.chance(0.7) ? world.primaries : world.nodes);
      const { endCount } = node;
      const connection = yield* Connection.open(world, node.machine.ip, logins.application);
      if (connection !== undefined) yield* this.#takeJobs({ node, endCount, connection });
      connection?.close();
      yield* world.sleep(scheduler.spread(5, 200));
    }
  }

  *#takeJobs(link: Link): Task {
    while (!this.#isOver && !this.#world.isHalted) {
      this.#waiting = link;
      const [reply] = yield* link.connection.call([['BRPOP', ...this.#keys, 0]]);
      this.#waiting = undefined;
      if (!Array.isArray(reply)) return;
      this.#world.reach('a client without a timeout gets a job');
    }
  }

  /** A connection to a node that has lost power seems to be open. TCP's keepalive would end it. */
  #noticeLoss(): void {
    const waiting = this.#waiting;
    if (waiting !== undefined && waiting.node.endCount !== waiting.endCount) waiting.connection.close();
  }

  *#missedJob(): Task<string | undefined> {
    this.#noticeLoss();
    const node = this.#waiting?.node;
    const count = yield* node?.ask(['EXISTS', ...this.#keys]) ?? [];
    return typeof count === 'number' && count > 0
      ? `a client waits at ${node!.name}, which has a job for it`
      : undefined;
  }
}
