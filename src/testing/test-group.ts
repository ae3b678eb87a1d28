/** A group of real servers for tests, behind a load balancer. */
import { askGroup } from '../cli/group/ask-group.ts';
import type { GroupState } from '../health/group-state.ts';
import { type Balancer, startBalancer } from './balancer.ts';
import type { Directives } from './directives.ts';
import { freePorts } from '../cli/free-port.ts';
import { startedServers } from './test-file.ts';
import { allStarted, TestNodes } from './test-nodes.ts';
import { attemptsMax, host, isPortTaken, isYes, TestServer } from './test-server.ts';

export interface GroupOptions extends Omit<Directives, 'group' | 'witness' | 'port'> {
  /** 3, which is the default, or 5. */
  readonly members?: number;
  /** Whether the last member is a witness, which votes and holds no data. */
  readonly witness?: boolean | 'yes' | 'no';
}

type States = ReadonlyMap<TestServer, GroupState>;

const usualTimeoutMs = 1000;
/** With the default, replicas would reconnect whenever `advanceTime` goes beyond a minute. */
const usual: Directives = { 'repl-timeout': 2 ** 31 - 1 };

export class TestGroup extends TestNodes {
  readonly host = host;
  #balancer: Balancer | undefined;

  private constructor(nodes: readonly TestServer[], timeoutMs: number) {
    super('group', nodes, timeoutMs);
  }

  static async start({ members = 3, witness, ...directives }: GroupOptions = {}): Promise<TestGroup> {
    if (members !== 3 && members !== 5) throw new RangeError(`A group has 3 or 5 members, not ${members}`);
    let group: TestGroup | undefined;
    const nodes = await startMembers(members, isYes(witness), directives, async () => await group?.noticed());
    const started = new TestGroup(nodes, Number(directives['group-timeout'] ?? usualTimeoutMs));
    try {
      started.#balancer = await startBalancer(host, () => started.#healthy);
      startedServers().set(started.port, nodes[0]!.access);
      await started.settled();
      return group = started;
    } catch (error) {
      await started.stop();
      throw error;
    }
  }

  /** The port of a load balancer, which passes each connection to a member that answers and reaches a majority. */
  get port(): number {
    return this.#balancer!.port;
  }

  /** The URL of the load balancer, such as `redis://127.0.0.1:40123`. */
  get url(): string {
    return this.nodes[0]!.url.replace(/\d+$/, String(this.port));
  }

  /** The members for a client that is made for Sentinel: `new Redis({ sentinels: group.sentinels, name: 'mymaster' })`. */
  get sentinels(): { readonly host: string; readonly port: number }[] {
    return this.nodes.map(({ port }) => ({ host, port }));
  }

  /** Resolves with the primary, once the group has settled. */
  async primary(): Promise<TestServer> {
    let primary: TestServer | undefined;
    await this.until(async () => {
      const states = await this.#states();
      primary = [...states].find(([, { state }]) => state === 'leading')?.[0];
      const errors = [...states].map(([{ port }, { error }]) => `${port}: ${error}`).join('; ');
      return this.#unaware(states) ?? (primary === undefined ? `there is no primary (${errors})` : this.#dissent(states, primary));
    });
    return primary!;
  }

  /** Resolves when the members have noticed everything that was done to them, one of them leads, and the replicas that it reaches are in sync. */
  async settled(): Promise<void> {
    await this.primary();
  }

  /** Has the primary hand its role to `replica`, or to any. Resolves when the group has settled. */
  async failOver(replica?: TestServer): Promise<void> {
    const before = await this.primary();
    const { members } = (await askGroup(before, before.access)).group;
    const successors = (replica === undefined ? this.nodes.filter((node) => node !== before) : [replica])
      .filter((node) => this.reaches(before, node) && members.some(({ address, role }) => address === addressOf(node) && role !== 'witness'));
    if (successors.length === 0) throw new Error(`The primary reaches no ${replica === undefined ? 'replica' : `replica at port ${replica.port}`}`);
    // On a busy machine a replica may be out of sync for a moment.
    await this.until(async () => {
      const primary = await this.primary();
      if (successors.includes(primary)) return undefined;
      await primary.command('GROUP', 'FAILOVER', ...(replica === undefined ? [] : [addressOf(replica)]));
      return `${primary.port} is still the primary`;
    });
  }

  /** Removes all keys. */
  async flush(): Promise<void> {
    await (await this.primary()).flush();
  }

  override async stop(): Promise<void> {
    this.#balancer?.close();
    await super.stop();
  }

  protected partitionName(node: TestServer): Promise<string> {
    return Promise.resolve(addressOf(node));
  }

  protected async findUnaware(): Promise<string | undefined> {
    return this.#unaware(await this.#states());
  }

  /** The members to which a load balancer with health checks would send clients; all that answer if there is no majority. */
  get #healthy(): TestServer[] {
    const healthy = this.answering.filter((node) => this.#reachesMajority(node));
    return healthy.length > 0 ? healthy : this.answering;
  }

  #reachesMajority(node: TestServer): boolean {
    return this.nodes.filter((other) => this.reaches(node, other)).length * 2 > this.nodes.length;
  }

  async #states(): Promise<States> {
    return new Map(await Promise.all(this.answering.map(async (node) => [node, (await askGroup(node, node.access)).group] as const)));
  }

  #unaware(states: States): string | undefined {
    for (const [node, { members }] of states) {
      const wrong = members.find(({ address, isReachable }) => this.nodes.some((other) => addressOf(other) === address && this.reaches(node, other) !== isReachable));
      if (wrong !== undefined) return `${node.port} says that ${wrong.address} is ${wrong.isReachable ? 'reachable' : 'unreachable'}`;
    }
    return undefined;
  }

  #dissent(states: States, primary: TestServer): string | undefined {
    if (!this.#reachesMajority(primary)) return `${primary.port} leads without a majority`;
    const { members } = states.get(primary)!;
    const unsettled = members.find(({ condition, isInSync }) => condition === 'not in sync' || (condition === 'unreachable' && isInSync));
    if (unsettled !== undefined) return `${unsettled.address} is ${unsettled.isInSync ? 'still' : 'not'} in sync`;
    const stray = members.find(({ address, isReachable }) => isReachable && [...states.values()].some((own) => own.myself === address && own.primary !== addressOf(primary)));
    return stray === undefined ? undefined : `${stray.address} does not follow ${primary.port}`;
  }
}

/** All ports have to be known before the first start, so all members start anew if somebody else takes one meanwhile. */
async function startMembers(count: number, hasWitness: boolean, directives: Directives, noticed: () => Promise<void>): Promise<TestServer[]> {
  for (let attempt = 1; ; attempt++) {
    const ports = await freePorts(host, count);
    const group = ports.map((port) => addressOf({ port }));
    try {
      return await allStarted(ports.map((port, index) => TestServer.start({ ...usual, ...directives, port, group, witness: hasWitness && index === count - 1 }, noticed)));
    } catch (error) {
      if (attempt === attemptsMax || !isPortTaken(error)) throw error;
    }
  }
}

function addressOf({ port }: { readonly port: number }): string {
  return `${host}:${port}`;
}
