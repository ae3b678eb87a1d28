/**
 * Makes a cluster of nodes that do not know each other yet, as redis-cli does: gives them slots and epochs, introduces them, and
 * waits until they agree.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { addressText } from './cluster-view.ts';
import { Client } from '../connect.ts';
import type { LocalNode } from '../local/local-nodes.ts';
import { nodeFailure } from '../local/node-failure.ts';
import { awaitsTerm, hasSlots } from './members.ts';
import { reasonOf } from '../reason.ts';
import { inSyncIdsIn, isMyself, parseInfo, parseNodeLines } from '../replies.ts';
import { evenRanges, rangesText } from '../slot-ranges.ts';

const askAgainMs = 20;
/** How long nodes may take to agree, beside the time that they need to declare a node failed and to take that back. */
const agreementMsMax = 60_000;
const nodeTimeoutFactor = 4;
/** Nodes forget an introduction that has led to nothing after their node timeout, or after this time. */
const introductionMsMin = 1000;
/** Nodes may be silent for long, since the machine is busy with all their starts. */
const silenceMsMax = 30_000;

interface Member {
  readonly node: LocalNode;
  readonly client: Client;
}

interface Dissent {
  readonly node: LocalNode;
  /** What the node says, as a verb and what follows it. */
  readonly opinion: string;
}

/** Forms the cluster. The first `primaryCount` nodes share the slots; the others become their replicas in turn, except a witness, which is the last. */
export async function formCluster(nodes: readonly LocalNode[], signal: AbortSignal, primaryCount = nodes.length, hasWitness = false): Promise<void> {
  const ranges = evenRanges(primaryCount);
  await withMembers(nodes, async (members) => {
    await Promise.all(members.map(async (member, index) => {
      const range = ranges[index];
      if (range !== undefined) await order(member, 'CLUSTER', 'ADDSLOTSRANGE', String(range.start), String(range.end));
      await order(member, 'CLUSTER', 'SET-CONFIG-EPOCH', String(index + 1));
    }));
    signal.throwIfAborted();
    await untilMet(members, signal);
  });
  await untilAgreed(nodes, signal);
  if (nodes.length === primaryCount) return;
  await withMembers(nodes, async (members) => {
    const ids = await Promise.all(members.slice(0, primaryCount).map((member) => order(member, 'CLUSTER', 'MYID')));
    const replicas = members.slice(primaryCount, hasWitness ? -1 : undefined);
    for (const [index, replica] of replicas.entries()) await order(replica, 'CLUSTER', 'REPLICATE', ids[index % primaryCount]!);
    await untilAll(nodes, signal, async () => await findLagging(replicas) ?? (hasWitness ? await findMiscount(members, primaryCount) : undefined));
  });
  await untilAgreed(nodes, signal);
}

/**
 * Introduces the nodes until each knows all others. A node that is busy may miss an introduction, which the other one forgets after
 * its node timeout, so it is then repeated.
 */
async function untilMet(members: readonly Member[], signal: AbortSignal): Promise<void> {
  const nodes = members.map(({ node }) => node);
  const forgottenMs = introductionMsMin + Math.max(...nodes.map(({ nodeTimeoutMs }) => nodeTimeoutMs));
  let introducedMs = -Infinity;
  await untilAll(nodes, signal, async () => {
    const stranger = await findStranger(members);
    if (stranger !== undefined && performance.now() - introducedMs > forgottenMs) {
      await introduce(members);
      introducedMs = performance.now();
    }
    return stranger;
  });
}

/** Finds a node that does not know all others, or is still getting to know one. */
async function findStranger(members: readonly Member[]): Promise<Dissent | undefined> {
  for (const member of members) {
    const lines = parseNodeLines(await order(member, 'CLUSTER', 'NODES'));
    const known = lines.filter(({ flags }) => !flags.includes('handshake'));
    if (known.length < members.length) return { node: member.node, opinion: `knows ${known.length} of ${members.length} nodes` };
  }
  return undefined;
}

/** Introduces every node to every other. If they had to learn of each other from pings, that would take a second. */
async function introduce(members: readonly Member[]): Promise<void> {
  for (const [index, member] of members.entries()) {
    const known = members.slice(0, index);
    await Promise.all(known.map(({ node }) => order(member, 'CLUSTER', 'MEET', node.host, String(node.port), String(node.busPort))));
  }
}

/** Waits until every node says that the cluster is ok, knows all nodes, and gives each slot to the same node. */
export async function untilAgreed(nodes: readonly LocalNode[], signal: AbortSignal): Promise<void> {
  await withMembers(nodes, async (members) => await untilAll(nodes, signal, async () => await findDissent(members)));
}

/** Waits until `find` finds nobody who dissents. */
async function untilAll(nodes: readonly LocalNode[], signal: AbortSignal, find: () => Promise<Dissent | undefined>): Promise<void> {
  const patienceMs = agreementMsMax + nodeTimeoutFactor * Math.max(...nodes.map(({ nodeTimeoutMs }) => nodeTimeoutMs));
  for (const endMs = performance.now() + patienceMs; ; await delay(askAgainMs, undefined, { signal })) {
    const dissent = await find();
    if (dissent === undefined) return;
    if (performance.now() > endMs) throw nodeFailure(dissent.node, `does not agree after ${Math.round(patienceMs / 1000)} s: it ${dissent.opinion}`);
  }
}

/** Finds a replica that does not have its primary's data yet, or is still to be counted as in sync. */
async function findLagging(replicas: readonly Member[]): Promise<Dissent | undefined> {
  for (const member of replicas) {
    const info = parseInfo(await order(member, 'INFO', 'replication'));
    if (info.get('master_link_status') !== 'up') return { node: member.node, opinion: 'has not got the data of its primary yet' };
    const isOutOfSync = inSyncIdsIn(await order(member, 'CLUSTER', 'INFO'))?.includes(await order(member, 'CLUSTER', 'MYID')) === false;
    if (isOutOfSync && (await order(member, 'CONFIG', 'GET', 'sync-eligible')).endsWith('yes')) return { node: member.node, opinion: 'is not in sync yet' };
  }
  return undefined;
}

/** Finds a node that does not count the witness among the voters yet. The replicas of a single primary vote too. */
async function findMiscount(members: readonly Member[], primaryCount: number): Promise<Dissent | undefined> {
  const voterCount = primaryCount === 1 ? members.length : primaryCount + 1;
  for (const member of members) {
    const counted = Number(parseInfo(await order(member, 'CLUSTER', 'INFO')).get('cluster_voters') ?? primaryCount);
    if (counted !== voterCount) return { node: member.node, opinion: `counts ${counted} of ${voterCount} voters` };
  }
  return undefined;
}

async function findDissent(members: readonly Member[]): Promise<Dissent | undefined> {
  const opinions = await Promise.all(members.map(async (member) => ({
    info: parseInfo(await order(member, 'CLUSTER', 'INFO')),
    lines: parseNodeLines(await order(member, 'CLUSTER', 'NODES')),
  })));
  const maps = opinions.map(({ lines }) => lines.map(({ id, slots }) => `${id} ${rangesText(slots)}`).toSorted().join('\n'));
  for (const [index, { info, lines }] of opinions.entries()) {
    const { node } = members[index]!;
    const state = info.get('cluster_state');
    if (lines.length < members.length) return { node, opinion: `knows ${lines.length} of ${members.length} nodes` };
    if (state !== 'ok') return { node, opinion: `says that the cluster is in state ${state}` };
    const bad = lines.find(({ flags }) => flags.some((flag) => ['handshake', 'fail', 'fail?'].includes(flag)));
    if (bad !== undefined) return { node, opinion: `says that ${addressText(bad.host, bad.port)} is ${bad.flags.join(',')}` };
    if (maps[index] !== maps[0]) return { node, opinion: 'sees other owners of slots than the first node' };
    const own = { ...lines.find(isMyself)!, info: parseInfo(await order(members[index]!, 'INFO', 'clients')) };
    if (hasSlots(own) && awaitsTerm(own)) return { node, opinion: 'does not serve as a primary yet' };
  }
  return undefined;
}

async function order({ node, client }: Member, ...words: readonly string[]): Promise<string> {
  try {
    return await client.text(...words);
  } catch (error) {
    throw nodeFailure(node, `answers ${words.join(' ')} with: ${reasonOf(error)}`);
  }
}

async function withMembers(nodes: readonly LocalNode[], use: (members: readonly Member[]) => Promise<void>): Promise<void> {
  const members: Member[] = [];
  try {
    for (const node of nodes) members.push({ node, client: await Client.connect(node, { ...node.access, silenceMsMax }) });
    await use(members);
  } finally {
    for (const { client } of members) client.close();
  }
}
