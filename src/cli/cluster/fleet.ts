/**
 * The connections to the members of a cluster, and the waits for them. Every connection proves whom it has reached, so
 * no command goes to the wrong node when addresses change, or when a name stands for several nodes.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { splitShardsIn } from '../../health/cluster-problems.ts';
import { healthOf } from '../../health/health.ts';
import { needsRepair } from '../../health/problem.ts';
import { plural } from '../amounts.ts';
import { addressText, nameOf, noAddress } from './cluster-view.ts';
import { Client, isErrorReply, memberAccess, withClient } from '../connect.ts';
import type { Access, Reply, Word } from '../connect.ts';
import { figuresOf } from './node-figures.ts';
import { firstContact, firstContactReason, reasonOf } from '../reason.ts';
import { inSyncIdsIn, isMyself, parseInfo, parseNodeLines, parsePairs } from '../replies.ts';
import type { NodeLine } from '../replies.ts';
import { CommandError } from '../usage.ts';
import type { HostPort } from './requests.ts';
import {
  answers, findStaleRole, findUnsettled, isCatchingUp, isInNoCluster, isPrimary, isReplica, refuseSilentOwner,
  silenceText,
} from './members.ts';
import type { Member, Peer } from './members.ts';
import type { Report } from './report.ts';

export interface FleetOptions {
  readonly access: Access;
  readonly timeoutMs: number;
  readonly report: Report;
  readonly signal: AbortSignal;
}

/** Where and how a node has been reached. */
export interface Route {
  readonly from: HostPort;
  readonly access: Access;
}

/** Tells how far some work is. That is progress only beyond all its earlier figures, so work that begins again and again makes none. */
export type Advance = (name: string, figure: number) => void;

/** The fields of INFO that grow while a node gets its data. */
const loadFields = [
  'loading_loaded_bytes', 'master_sync_read_bytes', 'used_memory',
  // Only this grows while a replica writes its AOF after a full sync. Any other silence ends at repl-timeout.
  'master_sync_last_io_seconds_ago',
];

/** Questions about a node's state are answered at once. Work, such as measuring all its keys, may take long. */
const purposes = {
  state: { silenceMsMax: 10_000 },
  work: { silenceMsMax: 600_000, returnsBuffers: true },
} as const;
type Purpose = keyof typeof purposes;

const [pauseMsMin, pauseMsMax] = [25, 500];
/** The pause between two looks, as a share of the time waited so far. */
const pauseShare = 0.25;

/** No member of the cluster answers. */
class Unreachable extends CommandError {}

export class Fleet {
  readonly access: Access;
  readonly timeoutMs: number;
  readonly report: Report;
  readonly signal: AbortSignal;
  /** The nodes that are asked for the list of members, until one answers. */
  #contacts: readonly Peer[] = [];
  /** The addresses that the user has given, by node id. The cluster may know these nodes by others. */
  readonly #given = new Map<string, HostPort>();
  readonly #links = new Map<string, { readonly client: Client; readonly route: Route }>();

  constructor({ access, timeoutMs, report, signal }: FleetOptions) {
    this.access = access;
    this.timeoutMs = timeoutMs;
    this.report = report;
    this.signal = signal;
  }

  /** Takes the first of the addresses with a member as the way in. Returns why there is none, or undefined. */
  async enter(addresses: readonly HostPort[]): Promise<string | undefined> {
    const reasons: string[] = [];
    for (const address of addresses) {
      const member = await this.visit(address).catch((error: unknown) => void reasons.push(reasonOf(error)));
      if (member === undefined) continue;
      if (isInNoCluster(member.view) && member.isForming !== true) {
        reasons.push(`${member.name} is in no cluster, and has no slots: name a member`);
        continue;
      }
      this.#contacts = [member];
      return undefined;
    }
    return reasons.join('; ');
  }

  /** Asks the node at an address that the user has given, member or not. Throws CommandError. */
  async visit(address: HostPort): Promise<Member> {
    const name = addressText(address.host, address.port);
    const ask = (): Promise<string> => withClient(address, { ...this.access, ...purposes.state }, (client) => client.text('CLUSTER', 'NODES'));
    const lines = await firstContact(ask).catch((error: unknown) => {
      const isAlone = isErrorReply(error) && error.message.includes('cluster support disabled');
      const reason = firstContactReason(error, this.access.tls !== undefined);
      throw new CommandError(isAlone ? `${name} does not run with cluster-enabled yes` : `${name}: ${reason}`, { cause: error });
    });
    const line = parseNodeLines(lines).find(isMyself)!;
    this.#given.set(line.id, address);
    const member = await this.#ask(line);
    if (!answers(member)) throw new CommandError(silenceText(member));
    return member;
  }

  /** Asks all members for their state. Throws CommandError if none answers. */
  async look(): Promise<Member[]> {
    let failure: unknown;
    for (const contact of this.#contacts) {
      const text = await this.#client(contact, 'state').then((client) => client.text('CLUSTER', 'NODES')).catch((error: unknown) => {
        failure ??= error;
      });
      if (text === undefined) continue;
      const lines = parseNodeLines(text).filter(({ flags }) => !flags.includes('handshake'));
      const members = (await Promise.all(lines.map((line) => this.#ask(line)))).toSorted((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
      this.#contacts = [...members.filter(({ id }) => id === contact.id), ...members.filter(({ id }) => id !== contact.id)];
      return members;
    }
    throw new Unreachable(`no member of the cluster answers: ${reasonOf(failure)}`, { cause: failure });
  }

  /** Stops asking these nodes for the list of members, since they leave the cluster. */
  distrust(nodes: readonly Peer[]): void {
    this.#contacts = this.#contacts.filter((contact) => !nodes.some(({ id }) => id === contact.id));
  }

  /** Returns the node's connection for work, on which strings come as Buffers. Throws CommandError. */
  async client(node: Peer): Promise<Client> {
    return await this.#client(node, 'work').catch((error: unknown) => {
      throw new CommandError(`${this.#nameOf(node)} does not answer: ${reasonOf(error)}`, { cause: error });
    });
  }

  async routeTo(node: Peer): Promise<Route> {
    await this.client(node);
    return this.#links.get(`work ${node.id}`)!.route;
  }

  /** Sends a command. Throws a CommandError that names node and command, and whose cause is the error itself. */
  async call(node: Peer, ...words: readonly Word[]): Promise<Reply> {
    return (await this.pipeline(node, [words]))[0]!;
  }

  /** Sends several commands at once. Throws as `call` does for the first that fails. */
  async pipeline(node: Peer, commands: readonly (readonly Word[])[]): Promise<Reply[]> {
    const outcomes = await (await this.client(node)).pipeline(commands);
    return outcomes.map((outcome, at) => {
      if (outcome.status === 'fulfilled') return outcome.value;
      // Arguments are left out, since they may be passwords or data.
      const command = commands[at]!.slice(0, ['CLUSTER', 'CONFIG', 'FUNCTION'].includes(String(commands[at]![0])) ? 2 : 1).join(' ');
      throw new CommandError(`${command} failed on ${this.#nameOf(node)}: ${reasonOf(outcome.reason)}`, { cause: outcome.reason });
    });
  }

  /** Returns the value of a directive; undefined if the node does not know it, or does not tell it to this user. */
  async setting(node: Peer, name: string): Promise<string | undefined> {
    return parsePairs(await this.call(node, 'CONFIG', 'GET', name).catch(ignoring(/./)) ?? []).get(name)?.toString();
  }

  /**
   * Asks `obstacle` again and again until it returns undefined. Throws CommandError with what it returns after the timeout.
   * The timeout begins again with each progress that it tells.
   */
  async wait(obstacle: (advance: Advance) => Promise<string | undefined>): Promise<void> {
    const startMs = performance.now();
    let progressMs = startMs;
    const furthest = new Map<string, number>();
    const advance: Advance = (name, figure) => {
      if (!(figure > (furthest.get(name) ?? -Infinity))) return;
      furthest.set(name, figure);
      progressMs = performance.now();
    };
    for (;;) {
      this.signal.throwIfAborted();
      const text = await obstacle(advance);
      if (text === undefined) return;
      if (performance.now() - progressMs > this.timeoutMs) throw new CommandError(`gave up after ${this.timeoutMs / 1000} s: ${text}`);
      this.report.heartbeat(`  waiting: ${text}`);
      const pauseMs = Math.min(pauseMsMax, Math.max(pauseMsMin, (performance.now() - startMs) * pauseShare));
      await delay(pauseMs, undefined, { signal: this.signal });
    }
  }

  /** Looks at the members until `obstacle` finds nothing, and returns them. Time in which a node gets on with loading data does not count. */
  async until(obstacle: (members: readonly Member[]) => string | undefined): Promise<Member[]> {
    let members: Member[] = [];
    await this.wait(async (advance) => {
      try {
        members = await this.look();
      } catch (error) {
        if (error instanceof Unreachable) return error.message;
        throw error;
      }
      for (const { id, info } of members.filter(isCatchingUp)) for (const field of loadFields) advance(`${id} ${field}`, Number(info.get(field)));
      // A replica may get nothing until its primary has saved a snapshot.
      for (const { id, info } of members) if (members.some((member) => member.primaryId === id && isCatchingUp(member))) advance(id, Number(info.get('rdb_current_bgsave_time_sec')));
      return obstacle(members);
    });
    return members;
  }

  /** Returns the members once the cluster is settled (see `findUnsettled`). Fails at once if a node with slots is down. */
  async settled(ignored: readonly Peer[] = []): Promise<Member[]> {
    return await this.until((members) => {
      refuseSilentOwner(members);
      return findUnsettled(members, ignored);
    });
  }

  /** Waits until the cluster is settled and `obstacle` finds nothing. Returns the sentence that says so. */
  async check(obstacle: (members: readonly Member[]) => string | undefined = () => undefined): Promise<string> {
    const members = await this.until((seen) => findUnsettled(seen) ?? findStaleRole(seen) ?? obstacle(seen));
    for (const member of members) {
      if (!answers(member)) this.report.note(silenceText(member));
      for (const { level, summary } of member.problems) if (needsRepair(level)) this.report.note(`${member.name}: ${summary}`);
    }
    const primaryCount = members.filter((member) => answers(member) && isPrimary(member)).length;
    const replicaCount = members.filter((member) => answers(member) && isReplica(member)).length;
    return `Checked: all slots are served; ${plural(primaryCount, 'primary', 'primaries')} and ${plural(replicaCount, 'replica')} agree.`;
  }

  close(): void {
    for (const { client } of this.#links.values()) client.close();
  }

  async #ask(line: NodeLine): Promise<Member> {
    // A node that is alone does not know its own address.
    const place = { host: line.host || (this.#given.get(line.id)?.host ?? ''), port: line.port, busPort: line.busPort, name: this.#nameOf(line) };
    try {
      // A host that is gone would cost each look the whole time for an answer.
      if (line.flags.includes('fail')) {
        throw new Error(line.flags.includes('noaddr') ? noAddress : 'the cluster has declared it failed');
      }
      const client = await this.#client(line, 'state');
      const [nodes, state, figures] = await Promise.all([client.text('CLUSTER', 'NODES'), client.text('CLUSTER', 'INFO'), client.text('INFO')]);
      const [view, info] = [parseNodeLines(nodes, state), parseInfo(figures)];
      const own = view.find(isMyself)!;
      if (own.id !== line.id) throw new Error('it has been reset');
      const { problems } = healthOf({ info: figures });
      const isServing = state.includes('cluster_state:ok');
      const ofShards = { inSyncIds: inSyncIdsIn(state), splitShards: splitShardsIn(parseInfo(state)) };
      return {
        ...own, ...place, failure: undefined, view, info, figures: figuresOf(info), problems, isServing, ...ofShards,
        isForming: state.includes('cluster_forming_status:'),
      };
    } catch (error) {
      // No wait cures a login that is wrong.
      if (isErrorReply(error) && /^(NOPERM|NOAUTH|WRONGPASS)/.test(error.message)) {
        const advice = 'Every node needs this user, in its configuration or ACL file: a restart loses one that only ACL SETUSER has made.';
        throw new CommandError(`${place.name}: ${reasonOf(error)}${this.access.login?.user === undefined ? '' : `\n${advice}`}`, { cause: error });
      }
      const info = new Map<string, string>();
      return { ...line, ...place, failure: reasonOf(error), view: [], info, figures: figuresOf(info), problems: [], isServing: false };
    }
  }

  async #client(node: Peer, purpose: Purpose): Promise<Client> {
    const key = `${purpose} ${node.id}`;
    const known = this.#links.get(key)?.client;
    if (known?.isOpen === true) return known;
    const given = this.#given.get(node.id);
    const identity = { is: 'node', id: node.id } as const;
    const own = { from: { host: node.host, port: node.port }, access: memberAccess(this.access, identity) };
    const routes: Route[] = [
      ...(given === undefined ? [] : [{ from: given, access: { ...this.access, identity } }]),
      ...(node.host === '' ? [] : [own]),
    ];
    let failure: unknown = new Error(noAddress);
    for (const route of routes) {
      try {
        const client = await connectTo(route, purpose);
        // Another caller may have connected meanwhile.
        if (this.#links.get(key)?.client.isOpen === true) client.close();
        else this.#links.set(key, { client, route });
        return this.#links.get(key)!.client;
      } catch (error) {
        failure = error;
      }
    }
    throw failure;
  }

  #nameOf({ id, host, port }: Peer): string {
    return nameOf({ id, host: host || (port > 0 ? this.#given.get(id)?.host ?? '' : ''), port });
  }
}

/** Returns a handler for a failed `Fleet.call` that lets error replies pass whose text fits `pattern`. */
export function ignoring(pattern: RegExp): (error: unknown) => undefined {
  return (error) => {
    const { cause } = error as Error;
    if (!isErrorReply(cause) || !pattern.test(cause.message)) throw error;
  };
}

async function connectTo({ from, access }: Route, purpose: Purpose): Promise<Client> {
  const client = await Client.connect(from, { ...access, ...purposes[purpose] });
  // A node with cluster-forward then answers for itself alone. Servers that do not know this never forward.
  await client.call('CLIENT', 'CAPA', 'redirect').catch(() => undefined);
  return client;
}
