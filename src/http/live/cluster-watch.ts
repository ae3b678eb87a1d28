/**
 * Watches the other nodes of the cluster for one user of the live page: their load, their health, and the slots that they move. Nothing
 * waits for their answers, so the page is on time when a node hangs.
 */
import { fullnessOf } from '../../health/fullness.ts';
import { type HealthFacts, healthOf, healthSections } from '../../health/health.ts';
import { type Fields, fieldsOf, rowsNamed } from '../../health/info-fields.ts';
import { type Member, membersOf } from '../../health/members.ts';
import type { Problem } from '../../health/problem.ts';
import type { Login } from '../credentials.ts';
import type { HttpHost } from '../http-host.ts';
import { LoginRejected, PeerLink, peerTimeoutMs } from '../peer-link.ts';
import { errorOf, valueOf } from '../replies.ts';
import { sumOfDatabases } from './history.ts';
import { migrationsOf, type Move, openSlotsOf } from './moves.ts';

export interface NodeLoad {
  readonly server: string;
  readonly commandsPerSecond: number;
  readonly usedBytes: number;
  /** The memory that cannot be freed, as a share of the nearer limit; 0 without a limit. */
  readonly fullness: number;
  readonly keys: number;
  readonly clients: number;
  /** That of the busiest thread; null for a Redis. */
  readonly busyPercent: number | null;
  readonly page: { readonly scheme: string; readonly port: number } | null;
}

export interface ClusterPicture {
  /** A member has neither `load` nor `failure` until its first answer. */
  readonly members: readonly (Member & { readonly load: NodeLoad | undefined; readonly failure: string | undefined })[];
  readonly moves: readonly Move[];
}

/** What a node has answered, or why it has not. */
interface Answer {
  readonly load?: NodeLoad;
  readonly failure?: string;
  readonly problems: readonly Problem[];
  readonly moves: readonly Move[];
}

interface Peer {
  link: PeerLink | undefined;
  answer: Answer | undefined;
  /** The uptime at which it is asked again; Infinity while it is being asked. */
  dueMs: number;
}

const sections = ['server', 'stats', 'keyspace', ...healthSections];
export const migrationsCommand = ['CLUSTER', 'GETSLOTMIGRATIONS'];
/** Each answer lists all members, so large clusters are asked less often. */
const [periodMsMin, periodMsPerMember] = [1500, 40];
/** A login that fails stands in the other node's ACL LOG, so it is seldom repeated. */
const loginRetryMs = 60_000;

export class ClusterWatch {
  /** Whether the user may ask for migrations. */
  asksMigrations = false;
  readonly #host: HttpHost;
  readonly #login: Login;
  readonly #peers = new Map<string, Peer>();

  constructor(host: HttpHost, login: Login) {
    this.#host = host;
    this.#login = login;
  }

  /**
   * Takes this node's load, its members and its migrations, and asks the nodes that are due. Returns what is known so far, with the problems
   * that this node cannot know by itself.
   */
  look(own: NodeLoad, members: readonly Member[], migrations: readonly Move[]): { picture: ClusterPicture; problems: Problem[] } {
    const others = members.filter(({ flags }) => !flags.some((flag) => ['myself', 'handshake', 'noaddr'].includes(flag)));
    for (const id of this.#peers.keys()) if (!others.some((member) => member.id === id)) this.#forget(id);
    for (const member of others) this.#askIfDue(member, Math.max(periodMsMin, periodMsPerMember * members.length));
    const answers = [...this.#peers.values()].flatMap(({ answer }) => answer ?? []);
    const moves = [...(this.asksMigrations ? migrations : []), ...openSlotsOf(members), ...answers.flatMap((answer) => answer.moves)];
    return {
      picture: {
        members: members.map((member) => {
          const answer = this.#peers.get(member.id)?.answer;
          return { ...member, load: member.flags.includes('myself') ? own : answer?.load, failure: answer?.failure };
        }),
        // Both ends tell of a move.
        moves: [...new Map(moves.map((move) => [`${move.sourceId} ${move.targetId} ${move.slots}`, move])).values()],
      },
      problems: answers.flatMap(({ problems }) => problems),
    };
  }

  close(): void {
    for (const id of this.#peers.keys()) this.#forget(id);
  }

  #forget(id: string): void {
    this.#peers.get(id)!.link?.close();
    this.#peers.delete(id);
  }

  #askIfDue(member: Member, periodMs: number): void {
    const peer = this.#peers.get(member.id) ?? { link: undefined, answer: undefined, dueMs: 0 };
    this.#peers.set(member.id, peer);
    if (this.#host.clock.uptimeMs() >= peer.dueMs) void this.#refresh(member, peer, periodMs);
  }

  async #refresh(member: Member, peer: Peer, periodMs: number): Promise<void> {
    let pauseMs = periodMs;
    peer.dueMs = Infinity;
    try {
      peer.link ??= await PeerLink.open(this.#host, member.id, this.#login);
      peer.answer = await this.#ask(member, peer.link);
    } catch (error) {
      const isRejected = error instanceof LoginRejected;
      const failure = (error as Error).message;
      peer.link?.close();
      peer.link = undefined;
      peer.answer = { failure, problems: isRejected ? [] : [silence(member, failure)], moves: [] };
      if (isRejected) pauseMs = loginRetryMs;
    }
    if (this.#peers.get(member.id) !== peer) peer.link?.close();
    peer.dueMs = this.#host.clock.uptimeMs() + pauseMs;
  }

  async #ask(member: Member, link: PeerLink): Promise<Answer> {
    const replies = await link.execute([['INFO', ...sections], ['CLUSTER', 'NODES'], ['CLUSTER', 'INFO']], peerTimeoutMs);
    const rejection = replies.slice(0, 2).map(errorOf).find((error) => error !== undefined);
    if (rejection !== undefined) throw rejection.startsWith('NOPERM') ? new LoginRejected(rejection) : new Error(rejection);
    const [info = '', nodes = '', clusterInfo = ''] = replies.map((reply) => String(valueOf(reply)));
    const fields = fieldsOf(info);
    // Other servers would count the unknown command among their errors.
    const knowsMigrations = fields.has('tessera_version') || Number.parseInt(fields.get('valkey_version') ?? '', 10) >= 9;
    const migrations = this.asksMigrations && knowsMigrations ? valueOf((await link.execute([migrationsCommand], peerTimeoutMs))[0]!) : [];
    return {
      load: loadOf(fields), moves: [...migrationsOf(migrations), ...openSlotsOf(membersOf(nodes))],
      problems: problemsOf(member, { info, cluster: errorOf(replies[2]!) === undefined ? { info: clusterInfo, nodes } : undefined }),
    };
  }
}

/** Returns a member's own problems, and its verdict that the cluster is down, which this node may not share. */
function problemsOf({ id, address }: Member, facts: HealthFacts): Problem[] {
  return healthOf(facts).problems.filter(({ scope, code }) => scope === 'node' || code === 'cluster-down')
    .map((problem) => ({ ...problem, summary: `${address}: ${problem.summary}`, nodeId: id }));
}

function silence({ id, address }: Member, reason: string): Problem {
  return { code: 'node-silent', level: 'warning', scope: 'cluster', summary: `${address} does not answer on its client port`, detail: `Reason: ${reason}.`, nodeId: id };
}

export function loadOf(info: Fields): NodeLoad {
  const number = (name: string): number => Number(info.get(name) ?? 0);
  const kind = ['Tessera', 'Valkey'].find((name) => info.has(`${name.toLowerCase()}_version`)) ?? 'Redis';
  const busy = rowsNamed(info, /^(door|sockets\d+|shard\d+)$/).map((row) => Number(row.get('busy_percent')));
  const listener = rowsNamed(info, /^listener\d+$/).find((row) => /^https?$/.test(row.get('name') ?? ''));
  return {
    server: `${kind} ${info.get(`${kind.toLowerCase()}_version`)}`,
    commandsPerSecond: number('instantaneous_ops_per_sec'),
    usedBytes: number('used_memory'),
    fullness: fullnessOf(info),
    keys: sumOfDatabases(info, 'keys'),
    clients: number('connected_clients'),
    busyPercent: busy.length === 0 ? null : Math.max(...busy),
    page: listener === undefined ? null : { scheme: listener.get('name')!, port: Number(listener.get('port')) },
  };
}
