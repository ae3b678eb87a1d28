/** Has one host of a deployment fail at a time while clients write, lets it come back, and counts what the clients have lost. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Random } from '../../../src/base/random.ts';
import type { Server } from '../../support/server.ts';
import { patienceMs, until, within } from '../../support/until.ts';
import { ask, type Deployment, failureTimeoutMs, type Host } from './deployment.ts';
import { ListLoad, type Outcome } from './list-load.ts';
import { partition } from './network.ts';

export const faultKinds = ['kill', 'term', 'pause', 'partition'] as const;

export interface Fault {
  readonly kind: (typeof faultKinds)[number];
  /** The host that fails, counted from the primary's, which is 0. */
  readonly victim: number;
  /** How long the fault lasts; until another host takes writes if it is undefined. */
  readonly lastsMs: number | undefined;
}

export interface Round extends Outcome {
  readonly fault: Fault;
}

/** Sentinel can take a minute to recover. */
const recoveryMsMax = 120_000;
/** The writes before a fault, and again after it. */
const writeCountMin = 100;
const logLength = 6000;

/** Two of three faults hit the primary, and one of three ends at a random time, before or during the election. */
export function drawFault(random: Random, kinds: readonly Fault['kind'][]): Fault {
  return {
    kind: kinds[random.below(kinds.length)]!,
    victim: random.below(3) > 0 ? 0 : 1 + random.below(2),
    lastsMs: random.below(3) > 0 ? undefined : random.below(2 * failureTimeoutMs),
  };
}

export function isFlawless({ lostCount, misplacedCount, wrongReadCount }: Outcome): boolean {
  return lostCount + misplacedCount + wrongReadCount === 0;
}

export class FaultRun {
  readonly #deployment: Deployment;
  readonly #running = new Map<Host, readonly Server[]>();
  readonly #loads: (readonly [ListLoad, Fault])[] = [];

  constructor(deployment: Deployment) {
    this.#deployment = deployment;
  }

  /** The end of each host's log. */
  get logs(): string {
    return this.#deployment.hosts.map(({ host, port, servers }) => `--- ${host}:${port}\n${servers.map(({ log }) => log).join('').slice(-logLength)}`).join('\n');
  }

  async start(): Promise<void> {
    await Promise.all(this.#deployment.hosts.map((host) => this.#start(host)));
  }

  async stop(): Promise<void> {
    await Promise.all(this.#deployment.hosts.flatMap(({ servers }) => servers).map((server) => server.kill()));
  }

  /** Goes through one fault. Rejects if the deployment does not recover. */
  async suffer(fault: Fault): Promise<Round> {
    const { hosts, addressFor } = this.#deployment;
    const victim = hosts[(hosts.indexOf(await this.#healthy()) + fault.victim) % hosts.length]!;
    const load = new ListLoad(`list:${this.#loads.length}`, addressFor);
    this.#loads.push([load, fault]);
    try {
      await untilMoreWrites(load);
      const repair = await this.#cause(fault, victim);
      if (fault.lastsMs === undefined) await this.#untilServedWithout(victim, load);
      else await delay(fault.lastsMs);
      await repair();
      await this.#healthy();
      await untilMoreWrites(load);
    } finally {
      await load.stop();
    }
    return await this.#check(load, fault);
  }

  /** Checks the lists of all rounds once more, since a later fault can lose what an earlier one has left. */
  async rounds(): Promise<Round[]> {
    const rounds: Round[] = [];
    for (const [load, fault] of this.#loads) rounds.push(await this.#check(load, fault));
    return rounds;
  }

  async #check(load: ListLoad, fault: Fault): Promise<Round> {
    const list = await until('the list is read', async () => {
      const reply = await ask(await this.#healthy(), ['LRANGE', load.key, 0, -1], patienceMs).catch(() => undefined);
      return Array.isArray(reply) && reply as string[];
    }, recoveryMsMax);
    return { fault, ...load.check(list) };
  }

  /** Resolves with the function that ends the fault. */
  async #cause({ kind }: Fault, victim: Host): Promise<() => unknown> {
    const servers = this.#running.get(victim)!;
    const signal = (name: NodeJS.Signals): void => { for (const { pid } of servers) process.kill(pid, name); };
    if (kind === 'partition') return partition(victim.host, this.#deployment.hosts.filter((other) => other !== victim).map(({ host }) => host));
    signal(({ kill: 'SIGKILL', term: 'SIGTERM', pause: 'SIGSTOP' } as const)[kind]);
    if (kind === 'pause') return () => signal('SIGCONT');
    await within('the processes end', Promise.all(servers.map(({ exited }) => exited)));
    return () => this.#start(victim);
  }

  /** Waits until another host takes a write, and the clients have written again too. */
  async #untilServedWithout(victim: Host, load: ListLoad): Promise<void> {
    const others = this.#deployment.hosts.filter((host) => host !== victim);
    await until('another host takes writes', async () => {
      const replies = await Promise.all(others.map((host) => ask(host, ['SET', 'probe', 1]).catch(() => undefined)));
      return replies.includes('OK');
    }, recoveryMsMax);
    await untilMoreWrites(load);
  }

  async #start(host: Host): Promise<void> {
    const servers = await host.start();
    host.servers.push(...servers);
    this.#running.set(host, servers);
  }

  async #healthy(): Promise<Host> {
    return await until('all hosts are healthy', () => this.#deployment.healthyPrimary().catch(() => undefined), recoveryMsMax);
  }
}

async function untilMoreWrites(load: ListLoad): Promise<void> {
  const enough = load.acknowledgedCount + writeCountMin;
  await until('writes are acknowledged', () => load.acknowledgedCount >= enough, recoveryMsMax);
}
