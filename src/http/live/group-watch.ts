/** Watches all members of the group for the live page. Nothing waits for their answers, so the page is on time when one hangs. */
import type { NodeActivity } from '../../health/activity.ts';
import { healthOf } from '../../health/health.ts';
import type { LocatedProblem } from '../../health/join-problems.ts';
import { Watch } from '../../health/watch.ts';
import type { HttpHost } from '../http-host.ts';
import { type WaitFigures, waitFiguresOf } from './waits.ts';

export interface MemberLoad {
  readonly address: string;
  /** The commands of clients that it executes in a second, and those that it passes on; null until it has answered twice. */
  readonly executed: number | null;
  readonly forwarded: number | null;
  readonly clients: number;
  readonly usedBytes: number;
  readonly waits: WaitFigures;
}

export class GroupWatch {
  /** The last answers. This member's is the first. */
  nodes: readonly NodeActivity[] = [];
  loads: readonly MemberLoad[] = [];
  /** What the other members say of themselves. */
  problems: readonly LocatedProblem[] = [];
  readonly #host: Pick<HttpHost, 'activity' | 'logger'>;
  #isAsking = false;

  constructor(host: Pick<HttpHost, 'activity' | 'logger'>) {
    this.#host = host;
  }

  async refresh(): Promise<void> {
    if (this.#isAsking) return;
    this.#isAsking = true;
    try {
      this.#take(await this.#host.activity.collect(true));
    } catch (error) {
      this.#host.logger.verbose('The members could not be asked for the live page', { error });
    }
    this.#isAsking = false;
  }

  #take(nodes: readonly NodeActivity[]): void {
    this.loads = nodes.map((node) => loadOf(node, this.nodes.find(({ address }) => address === node.address)));
    this.problems = nodes.slice(1).flatMap(({ address, info = '' }) => healthOf({ info }).problems.filter(({ scope }) => scope === 'node')
      .map((problem) => ({ ...problem, summary: `${address}: ${problem.summary}`, node: address })));
    this.nodes = nodes;
  }
}

function loadOf(node: NodeActivity, before: NodeActivity | undefined): MemberLoad {
  const watch = new Watch([before ?? node, node]);
  const forwarded = before === undefined ? null : watch.perSecond('total_forwarded_commands');
  return {
    address: node.address, forwarded, executed: forwarded === null ? null : Math.max(0, watch.perSecond('total_commands_processed') - forwarded),
    clients: node.clients?.count ?? 0, usedBytes: Number(watch.info.get('used_memory')), waits: waitFiguresOf(watch.info),
  };
}
