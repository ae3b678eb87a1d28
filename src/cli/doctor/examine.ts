/** Watches all nodes, and has health judge each. A member answers for its whole group, and the nodes of a cluster are asked side by side. */
import { type Checked, diagnose, unexamined } from '../../health/diagnose.ts';
import { type GroupState, groupStateOf } from '../../health/group-state.ts';
import { fieldsOf } from '../../health/info-fields.ts';
import { joinProblems, type LocatedProblem } from '../../health/join-problems.ts';
import { membersOf } from '../../health/members.ts';
import { requestLatencyOf } from '../../health/request-latency.ts';
import { isGrowing, needsSurvey } from '../../health/resources/memory.ts';
import { hasQueues } from '../../health/resources/queues.ts';
import type { Watch } from '../../health/watch.ts';
import { parseAddress } from '../arguments.ts';
import { Client, type Endpoint, memberAccess } from '../connect.ts';
import { inGroup } from '../identity.ts';
import { LinkError } from '../link-errors.ts';
import { firstContact, firstContactReason, reasonOf } from '../reason.ts';
import { CommandError } from '../usage.ts';
import { probeQueues } from './probe-queues.ts';
import { surveyKeys } from './survey-keys.ts';
import { watchNodes } from './watch-nodes.ts';

/** What `--json` prints. */
export interface Diagnosis {
  readonly isOk: boolean;
  readonly seconds: number;
  readonly nodes: readonly { readonly address: string; readonly commandsPerSecond: number; readonly meanUs: number | null }[];
  readonly problems: readonly (Omit<LocatedProblem, 'detail' | 'evidence'> & { readonly evidence: string; readonly remedy: string })[];
  /** Observations that are no problem now, but may explain what clients have seen. */
  readonly notes: readonly string[];
  /** Every measurement, whether or not it has led to a finding. */
  readonly checked: readonly Checked[];
}

type Server = Omit<Endpoint, 'db'>;

interface Examined {
  readonly nodes: Diagnosis['nodes'];
  readonly problems: readonly LocatedProblem[];
  /** The nodes that lack CPU time, whether or not their own clients wait. */
  readonly starved?: readonly LocatedProblem[];
  readonly notes?: readonly { readonly node: string; readonly text: string }[];
  readonly checked?: readonly Checked[];
}

/** The node that is asked may be the slow one, and a member waits 5 seconds for another. */
const silenceMsMax = 15_000;
const rightsByPart = { slow: 'SLOWLOG GET', largeReplies: 'COMMANDLOG GET', hot: 'HOTKEYS GET', clients: 'CLIENT LIST' };

/** Throws CommandError if the server that was named cannot be asked. */
export async function examine(named: Server, seconds: number): Promise<Diagnosis> {
  const others = await firstContact(() => ask(named, (client) => otherNodes(client, named))).catch((error: unknown) => {
    const reason = firstContactReason(error, named.access.tls !== undefined);
    throw new CommandError(`${named.name} cannot be asked: ${reason}${adviceFor(reason)}`);
  });
  const results = await Promise.all([named, ...others].map((server) =>
    ask(server, (client) => examineAt(client, server, seconds))
      .catch((error: unknown): Examined => ({ nodes: [], problems: [failureOf(server, error, server === named)] }))));
  const problems = joinProblems(results.flatMap((result) => result.problems), results.flatMap(({ starved = [] }) => starved))
    .map(({ evidence = '', detail, ...problem }) => ({ ...problem, evidence, remedy: detail }));
  const nodes = results.flatMap((result) => result.nodes);
  const notes = results.flatMap((result) => result.notes ?? [])
    .map(({ node, text }) => (nodes.length > 1 && !text.includes(node) ? `${node}: ${text}` : text));
  const checked = results.flatMap((result) => result.checked ?? []);
  return { isOk: problems.length === 0, seconds, nodes, problems, notes, checked };
}

/** A node that has never answered may only be out of this host's reach. Its cluster tells if it is down. */
function failureOf({ name }: Server, error: unknown, hasAnswered: boolean): LocatedProblem {
  const reason = `It cannot be asked: ${reasonOf(error)}.`;
  if (!hasAnswered || !(error instanceof LinkError)) return unexamined(name, reason);
  const remedy = 'See whether it runs or is paused, and read its log. In a group, ask another member.';
  const summary = `${name} has stopped answering during the watch`;
  return { ...unexamined(name, remedy), level: 'error', summary, evidence: reason };
}

function adviceFor(reason: string): string {
  if (reason.includes('max number of clients')) return '. Look for leaked connections, or raise maxclients.';
  return reason.includes('nothing came') ? '. Look for CLIENT PAUSE ALL, or a process that is stopped.' : '';
}

/** A node that is BUSY cannot tell its id, and is the one that most needs to be examined. */
async function ask<Result>({ address, access }: Server, use: (client: Client) => Promise<Result>): Promise<Result> {
  const client = await Client.connect(address, { ...access, silenceMsMax }).catch(ignoreBusy)
    ?? await Client.connect(address, { ...access, silenceMsMax, identity: undefined });
  return await use(client).finally(() => client.close());
}

async function otherNodes(client: Client, { access }: Server): Promise<Server[]> {
  const info = await client.text('INFO', 'server').catch(ignoreBusy) ?? '';
  if (!isInCluster(fieldsOf(info))) return [];
  return membersOf(await client.text('CLUSTER', 'NODES'))
    .filter(({ flags }) => !flags.some((flag) => ['myself', 'handshake', 'noaddr', 'fail'].includes(flag)))
    .map(({ id, address, ip, hostname, port }) =>
      ({ name: address, address: { host: hostname || ip, port }, access: memberAccess(access, { is: 'node', id }) }));
}

async function examineAt(client: Client, server: Server, seconds: number): Promise<Examined> {
  const { watches, refusal } = await watchNodes(client, seconds);
  const { info } = watches[0]!;
  const nameOf = ({ last }: Watch): string => last.address || server.name;
  const cluster = isInCluster(info) ? await clusterOf(client).catch(ignoreBusy) : undefined;
  const group = groupStateOf(info);
  const surveyed = watches.find(needsSurvey);
  if (surveyed !== undefined) surveyed.survey = await surveyKeys(keyHolder(server, group), surveyed);
  const probed = watches.find(hasQueues);
  if (probed !== undefined) probed.backlogs = await probeQueues(server, probed);

  const found = watches.map((watch) => diagnose(watch, nameOf(watch), cluster));
  const silent = group?.members.filter(({ address, isReachable }) => isReachable && !watches.some((watch) => nameOf(watch) === address)) ?? [];
  const lacking = Object.entries(rightsByPart).filter(([part]) => !(part in watches[0]!.last)).map(([, command]) => command);
  const lacksSurvey = surveyed !== undefined && surveyed.survey === undefined && isGrowing(surveyed);
  const gaps = refusal === undefined ? [
    ...silent.map(({ address }) => unexamined(address, 'It has not answered in time.')),
    ...(lacking.length === 0 ? [] : [unexamined(server.name, `Your user also needs ${lacking.join(', ')}.`)]),
    ...(isInCluster(info) && !cluster ? [unexamined(server.name, 'It is BUSY, and does not show its cluster.')] : []),
    ...(lacksSurvey ? [unexamined(server.name, 'Its data grows, but MEMORY PREFIXES failed or is not allowed.')] : []),
  ] : [unexamined(server.name, `Only its INFO was read, since it refuses ACTIVITY: ${refusal}`)];
  return {
    nodes: watches.map((watch) => loadOf(watch, nameOf(watch))),
    problems: [...found.flatMap(({ problems }) => problems), ...gaps],
    starved: found.flatMap(({ starved }) => starved),
    notes: found.flatMap(({ notes }, i) => notes.map((text) => ({ node: nameOf(watches[i]!), text }))),
    checked: found.flatMap(({ checked }) => checked),
  };
}

async function clusterOf(client: Client): Promise<{ info: string; nodes: string }> {
  return { info: await client.text('CLUSTER', 'INFO'), nodes: await client.text('CLUSTER', 'NODES') };
}

/** ACTIVITY is answered also while a script is BUSY. */
function ignoreBusy(error: Error): undefined {
  if (!error.message.startsWith('BUSY')) throw error;
}

/** A witness has no keys to survey, so its primary is asked. */
function keyHolder(server: Server, group: GroupState | undefined): Server {
  const isWitness = group?.members.some(({ address, role }) => address === group.myself && role === 'witness');
  if (!isWitness || !group?.primary) return server;
  const access = memberAccess(server.access, inGroup(group.members, group.primary));
  return { name: group.primary, address: parseAddress(group.primary), access };
}

function isInCluster(info: Watch['info']): boolean {
  return (info.get('redis_mode') ?? info.get('server_mode')) === 'cluster';
}

function loadOf(watch: Watch, address: string): Diagnosis['nodes'][number] {
  const { count, us } = requestLatencyOf(watch.info, watch.before).total;
  return { address, commandsPerSecond: watch.perSecond('total_commands_processed'), meanUs: count === 0 ? null : Math.round(us / count) };
}
