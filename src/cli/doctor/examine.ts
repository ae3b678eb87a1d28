/** Watches all nodes, and has health judge each. A member answers for its whole group, and the nodes of a cluster are asked side by side. */
import { groupStateOf } from '../../health/group-state.ts';
import { healthOf } from '../../health/health.ts';
import { fieldsOf } from '../../health/info-fields.ts';
import { joinProblems, type LocatedProblem } from '../../health/join-problems.ts';
import { starvationProblems } from '../../health/load-problems.ts';
import { membersOf } from '../../health/members.ts';
import { requestLatencyOf } from '../../health/request-latency.ts';
import { findSingleCopy } from '../../health/single-copy.ts';
import type { Watch } from '../../health/watch.ts';
import { plural } from '../amounts.ts';
import { type Client, type Endpoint, memberAccess, withClient } from '../connect.ts';
import { firstContact, firstContactReason, reasonOf } from '../reason.ts';
import { CommandError } from '../usage.ts';
import { findGrowingPrefix } from './growing-prefix.ts';
import { watchNodes } from './watch-nodes.ts';

/** What `--json` prints. */
export interface Diagnosis {
  readonly isOk: boolean;
  readonly seconds: number;
  readonly nodes: readonly { readonly address: string; readonly commandsPerSecond: number; readonly meanUs: number | null }[];
  readonly problems: readonly (Omit<LocatedProblem, 'detail' | 'evidence'> & { readonly evidence: string; readonly remedy: string })[];
  /** What is over, and may explain what clients have seen. */
  readonly notes: readonly string[];
}

type Server = Omit<Endpoint, 'db'>;

interface Examined {
  readonly nodes: Diagnosis['nodes'];
  readonly problems: readonly LocatedProblem[];
  /** The nodes that lack CPU time, whether or not their own clients wait. */
  readonly starved?: readonly LocatedProblem[];
  readonly notes?: readonly string[];
}

/** The node that is asked may be the slow one, and a member waits 5 seconds for another. */
const silenceMsMax = 15_000;
const recentSeconds = 900;
const rightsByPart = { slow: 'SLOWLOG GET', largeReplies: 'COMMANDLOG GET', hot: 'HOTKEYS GET', clients: 'CLIENT LIST' };

/** Throws CommandError if the server that was named cannot be asked. */
export async function examine(named: Server, seconds: number): Promise<Diagnosis> {
  const others = await firstContact(() => ask(named, (client) => otherNodes(client, named))).catch((error: unknown) => {
    throw new CommandError(`${named.name} cannot be asked: ${firstContactReason(error, named.access.tls !== undefined)}`);
  });
  const results = await Promise.all([named, ...others].map((server) =>
    ask(server, (client) => examineAt(client, server, seconds))
      .catch((error: unknown): Examined => ({ nodes: [], problems: [unexamined(server.name, `It cannot be asked: ${reasonOf(error)}.`)] }))));
  const problems = joinProblems(results.flatMap((result) => result.problems), results.flatMap(({ starved = [] }) => starved))
    .map(({ evidence = '', detail, ...problem }) => ({ ...problem, evidence, remedy: detail }));
  const notes = results.flatMap((result) => result.notes ?? []);
  return { isOk: problems.length === 0, seconds, nodes: results.flatMap(({ nodes }) => nodes), problems, notes };
}

function ask<Result>({ address, access }: Server, use: (client: Client) => Promise<Result>): Promise<Result> {
  return withClient(address, { ...access, silenceMsMax }, use);
}

async function otherNodes(client: Client, { access }: Server): Promise<Server[]> {
  // ACTIVITY is answered also while a script is BUSY.
  const info = await client.text('INFO', 'server').catch((error: Error) => (error.message.startsWith('BUSY') ? '' : Promise.reject(error)));
  if (!isInCluster(fieldsOf(info))) return [];
  return membersOf(await client.text('CLUSTER', 'NODES'))
    .filter(({ flags }) => !flags.some((flag) => ['myself', 'handshake', 'noaddr', 'fail'].includes(flag)))
    .map(({ address, ip, hostname, port }) => ({ name: address, address: { host: hostname || ip, port }, access: memberAccess(access) }));
}

async function examineAt(client: Client, server: Server, seconds: number): Promise<Examined> {
  const { watches, refusal } = await watchNodes(client, seconds);
  const { info } = watches[0]!;
  const nameOf = ({ last }: Watch): string => last.address || server.name;
  const cluster = isInCluster(info) ? { info: await client.text('CLUSTER', 'INFO'), nodes: await client.text('CLUSTER', 'NODES') } : undefined;
  const group = groupStateOf(info);
  const growing = watches.find(({ growth }) => growth !== undefined);
  if (growing !== undefined) growing.prefix = await findGrowingPrefix(server, group, growing.growth!);

  const found = watches.flatMap((watch) => {
    const facts = { info: watch.last.info ?? '', cluster, watch };
    return [...healthOf(facts).problems, ...findSingleCopy(facts)].map((problem) => ({ ...problem, node: nameOf(watch) }));
  });
  const silent = group?.members.filter(({ address, isReachable }) => isReachable && !watches.some((watch) => nameOf(watch) === address)) ?? [];
  const lacking = Object.entries(rightsByPart).filter(([part]) => !(part in watches[0]!.last)).map(([, command]) => command);
  const gaps = refusal === undefined ? [
    ...silent.map(({ address }) => unexamined(address, 'It has not answered in time, or runs an earlier release.')),
    ...(lacking.length === 0 ? [] : [unexamined(server.name, `Your user also needs ${lacking.join(', ')}.`)]),
  ] : [unexamined(server.name, `Only its INFO was read, since it refuses ACTIVITY: ${refusal}`)];
  const starved = watches.flatMap((watch) => starvationProblems(watch).map((problem) => ({ ...problem, node: nameOf(watch) })));
  const notes = watches.flatMap((watch) => failoverNotes(watch, nameOf(watch)));
  return { nodes: watches.map((watch) => loadOf(watch, nameOf(watch))), problems: [...found, ...gaps], starved, notes };
}

function failoverNotes({ info }: Watch, node: string): string[] {
  const seconds = Number(info.get('promotions_seconds_ago') ?? Infinity);
  if (seconds > recentSeconds) return [];
  const time = seconds < 120 ? plural(seconds, 'second') : plural(Math.round(seconds / 60), 'minute');
  return [`There was a failover ${time} ago, in which ${node} became the primary. Clients may have waited or been disconnected.`];
}

function isInCluster(info: Watch['info']): boolean {
  return (info.get('redis_mode') ?? info.get('server_mode')) === 'cluster';
}

function loadOf(watch: Watch, address: string): Diagnosis['nodes'][number] {
  const { count, us } = requestLatencyOf(watch.info, watch.before).total;
  return { address, commandsPerSecond: watch.perSecond('total_commands_processed'), meanUs: count === 0 ? null : Math.round(us / count) };
}

function unexamined(node: string, detail: string): LocatedProblem {
  return { code: 'not-examined', level: 'advice', scope: 'node', node, summary: `${node} could not be examined in full`, detail };
}
