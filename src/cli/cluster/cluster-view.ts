/**
 * Makes the view of a cluster that `tessera cluster status` shows from what the nodes answered. The view is plain data, which
 * --json prints.
 */
import { SLOT_COUNT } from '../../base/crc16.ts';
import type { Health } from '../../health/health.ts';
import { needsRepair } from '../../health/problem.ts';
import { isShownAsWarning } from '../../health/slow-links.ts';
import { isWitness } from '../replies.ts';
import type { NodeLine } from '../replies.ts';
import type { NodeFigures } from './node-figures.ts';
import { restoreMarker } from './restore-marker.ts';
import { countSlots, rangesOf, rangesText, slotsOutside } from '../slot-ranges.ts';
import type { SlotRange } from '../slot-ranges.ts';

/** What a node answered, or why it did not. */
export type NodeAnswer = { readonly failure: string } | {
  readonly lines: readonly NodeLine[];
  /** The nodes of its shard that are in sync; undefined where replication is asynchronous. */
  readonly inSyncIds?: readonly string[] | undefined;
  readonly hasRestoreMarker?: boolean;
  readonly figures: NodeFigures;
  readonly health: Health;
  readonly migrations: readonly {
    readonly name: string; readonly ranges: readonly SlotRange[]; readonly sourceId: string; readonly targetId: string; readonly state: string;
  }[];
};

export interface Collected {
  /** The nodes as the node sees them that was asked first. */
  readonly lines: readonly NodeLine[];
  /** The state of the cluster; `down` if no node answers. */
  readonly state: 'ok' | 'fail' | 'down';
  readonly epoch: number;
  /** The answers of the nodes, by node id. */
  readonly answers: ReadonlyMap<string, NodeAnswer>;
}

export type NodeState = 'ok' | 'suspected' | 'failed' | 'joining' | 'no address' | 'no answer';

export interface NodeView {
  readonly id: string;
  readonly address: string;
  readonly role: 'primary' | 'replica' | 'witness';
  readonly primaryId?: string;
  readonly state: NodeState;
  /** Why the node could not be asked. */
  readonly failure?: string;
  readonly epoch: number;
  readonly slots: readonly SlotRange[];
  readonly slotCount: number;
  readonly figures?: NodeFigures;
  /** How well the node is, as its live page and its health checks say. */
  readonly health?: Health;
  /** The number of bytes of its primary's stream that a replica lacks. It is known only if both answer. */
  readonly lagBytes?: number;
  /** Whether a replica would take its primary's place. Several replicas with the same data may all have this set. */
  readonly isNext?: boolean;
  /** Whether the node has every acknowledged write. It is known only under synchronous replication. */
  readonly isInSync?: boolean;
}

export interface Move {
  readonly slots: readonly SlotRange[];
  readonly from: string;
  readonly to: string;
  readonly stage: string;
}

export interface ClusterView {
  readonly isWell: boolean;
  readonly state: Collected['state'];
  readonly slotsAssigned: number;
  /** The number of slots whose nodes have not failed. */
  readonly slotsCovered: number;
  readonly epoch: number;
  /** The nodes: primaries in the order of their slots, each followed by its replicas, and then witnesses. */
  readonly nodes: readonly NodeView[];
  readonly slotsWithoutNode: readonly SlotRange[];
  readonly moves: readonly Move[];
  readonly problems: readonly string[];
  /** Slow links and disks. They need no repair. */
  readonly warnings: readonly string[];
}

/** Why a node with the flag `noaddr` cannot be asked. */
export const noAddress = 'another node has taken its address';

/** A sentence names at most this many ranges of slots. */
const rangesToldMax = 3;

export function viewCluster(collected: Collected): ClusterView {
  const { lines, state, epoch } = collected;
  const nodes = withSuccession(inOrder(lines.map((line) => viewNode(line, collected.answers))), lines);
  const slotsWithoutNode = slotsOutside(nodes.flatMap(({ slots }) => slots));
  const slotsLost = nodes.filter(isLost).flatMap(({ slots }) => slots);
  const problems = [
    ...nodes.flatMap(nodeProblem),
    ...healthProblems(nodes, state),
    ...nodes.flatMap((node) => syncProblem(node, nodes, collected.answers)),
    ...(slotsLost.length > 0 ? [`${slotsText(slotsLost)} ${countSlots(slotsLost) === 1 ? 'is' : 'are'} out of reach`] : []),
    ...(slotsWithoutNode.length > 0 ? [`no node has ${slotsText(slotsWithoutNode)}`] : []),
    ...disagreements(collected),
    ...restoreProblem(collected),
    ...(state === 'fail' && nodes.every((node) => node.state === 'ok') && slotsWithoutNode.length === 0 ? ['the nodes do not agree on the cluster yet'] : []),
  ];
  const slotsAssigned = SLOT_COUNT - countSlots(slotsWithoutNode);
  return {
    isWell: state === 'ok' && problems.length === 0 && nodes.every(({ health }) => health?.isWell === true),
    state, slotsAssigned, slotsCovered: slotsAssigned - countSlots(slotsLost), epoch,
    nodes, slotsWithoutNode,
    moves: movesOf(collected), problems,
    warnings: nodes.flatMap(({ address, health }) =>
      (health?.problems ?? []).filter(isShownAsWarning).map(({ summary }) => `${address}: ${summary}`)),
  };
}

export function addressText(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Returns what people call a node: its address, or the beginning of its id if it has none. */
export function nameOf({ id, host, port }: Pick<NodeLine, 'id' | 'host' | 'port'>): string {
  return host === '' ? id.slice(0, 8) : addressText(host, port);
}

function viewNode(line: NodeLine, answers: Collected['answers']): NodeView {
  const { id, primaryId, epoch, slots } = line;
  const answer = answers.get(id);
  const inSyncIds = inSyncIdsOf(answers.get(primaryId ?? id)) ?? inSyncIdsOf(answer);
  return {
    id,
    address: nameOf(line),
    role: line.flags.includes('slave') ? 'replica' : isWitness(line) ? 'witness' : 'primary',
    ...(primaryId === undefined ? {} : { primaryId }),
    state: stateOf(line.flags, answer),
    ...(answer !== undefined && 'failure' in answer ? { failure: answer.failure } : {}),
    epoch,
    slots,
    slotCount: countSlots(slots),
    ...(answer !== undefined && 'figures' in answer ? { figures: answer.figures, health: answer.health } : {}),
    ...(inSyncIds === undefined ? {} : { isInSync: inSyncIds.includes(id) }),
  };
}

function inSyncIdsOf(answer: NodeAnswer | undefined): readonly string[] | undefined {
  return answer === undefined || 'failure' in answer ? undefined : answer.inSyncIds;
}

/** Tells of a replica that differs from its primary in sync-replication, or that is needed and cannot be elected. */
function syncProblem({ id, address, primaryId, figures, isInSync }: NodeView, nodes: readonly NodeView[], answers: Collected['answers']): string[] {
  const primary = nodes.find((node) => node.id === primaryId);
  if (primary === undefined || figures === undefined) return [];
  const [isSync, isPrimarySync] = [id, primary.id].map((each) => inSyncIdsOf(answers.get(each)) !== undefined);
  if (primary.figures !== undefined && isSync !== isPrimarySync) {
    return [isSync ? `${address} has sync-replication yes, and does not follow ${primary.address} until that has it too` : `${address} lacks sync-replication yes, so it is never elected`];
  }
  const isNeeded = isLost(primary) || primary.isInSync === false;
  return isNeeded && isInSync === false ? [`${address} is not in sync, so it cannot replace ${primary.address}; CLUSTER FAILOVER TAKEOVER gives up the writes that it lacks`] : [];
}

function restoreProblem({ answers }: Collected): string[] {
  if (![...answers.values()].some((answer) => 'lines' in answer && answer.hasRestoreMarker === true)) return [];
  return [`a restore has not finished, so keys may be missing: wait for it, run it again, or give it up with DEL ${restoreMarker}`];
}

function stateOf(flags: readonly string[], answer: NodeAnswer | undefined): NodeState {
  if (flags.includes('fail')) return 'failed';
  if (flags.includes('fail?')) return 'suspected';
  if (flags.includes('handshake')) return 'joining';
  if (flags.includes('noaddr')) return 'no address';
  return answer === undefined || 'failure' in answer ? 'no answer' : 'ok';
}

function inOrder(nodes: readonly NodeView[]): NodeView[] {
  const firstSlot = (node: NodeView): number => node.slots[0]?.start ?? SLOT_COUNT;
  const byPlace = (a: NodeView, b: NodeView): number => firstSlot(a) - firstSlot(b) || a.address.localeCompare(b.address, 'en', { numeric: true });
  const primaries = nodes.filter(({ role }) => role === 'primary').toSorted(byPlace);
  const replicas = nodes.filter(({ role }) => role === 'replica').toSorted(byPlace);
  const known = new Set(primaries.map(({ id }) => id));
  return [
    ...primaries.flatMap((primary) => [primary, ...replicas.filter(({ primaryId }) => primaryId === primary.id)]),
    ...replicas.filter(({ primaryId }) => primaryId === undefined || !known.has(primaryId)),
    ...nodes.filter(({ role }) => role === 'witness').toSorted(byPlace),
  ];
}

/**
 * Adds to each replica how far it is behind, and whether it is next to lead. Of the replicas that can lead, the one with the
 * newest data takes its primary's place.
 */
function withSuccession(nodes: readonly NodeView[], lines: readonly NodeLine[]): NodeView[] {
  const mayLead = new Set(lines.filter(({ flags }) => !flags.includes('nofailover')).map(({ id }) => id));
  const offsetOf = ({ figures }: NodeView): number => figures?.replicationOffset ?? -1;
  return nodes.map((node) => {
    if (node.role !== 'replica' || node.figures === undefined) return node;
    const primary = nodes.find(({ id }) => id === node.primaryId);
    const candidates = nodes.filter((other) =>
    other.primaryId === node.primaryId && other.state === 'ok' && other.figures?.isLinked === true && mayLead.has(other.id) && other.isInSync !== false);
    const isNext = candidates.includes(node) && candidates.every((other) => offsetOf(other) <= offsetOf(node));
    return { ...node, ...(primary?.figures === undefined ? {} : { lagBytes: Math.max(0, offsetOf(primary) - offsetOf(node)) }), isNext };
  });
}

function isLost({ state }: NodeView): boolean {
  return state === 'failed' || state === 'no address';
}

function nodeProblem({ state, address, failure, figures }: NodeView): string[] {
  const isSilent = figures === undefined;
  const reason = failure === undefined ? '' : `: ${failure}`;
  if (state === 'ok') return [];
  if (state === 'failed') return [`${address} has failed${isSilent ? reason : ', say the others; it answers, though'}`];
  if (state === 'suspected') return [`${address} may have failed${isSilent ? reason : ', says a node; it answers, though'}`];
  if (state === 'joining') return [`${address} is just joining`];
  if (state === 'no address') return [`${address} cannot be reached: ${noAddress}`];
  return [`${address} does not answer${reason}`];
}

/**
 * Returns what the nodes' health adds: what is wrong with each node itself, and what one sees of the cluster that the first node
 * does not. Unassigned slots show as a disagreement then.
 */
function healthProblems(nodes: readonly NodeView[], state: Collected['state']): string[] {
  const told = new Set([...nodes.filter((node) => node.state !== 'ok').map(({ id }) => id), 'slots-unassigned', ...(state === 'ok' ? [] : ['cluster-down'])]);
  return nodes.flatMap(({ address, health }) => (health?.problems ?? []).flatMap(({ level, scope, code, nodeId, summary }) => {
    if (!needsRepair(level)) return [];
    if (scope === 'node') return [`${address}: ${summary}`];
    if (told.has(nodeId ?? code)) return [];
    told.add(nodeId ?? code);
    return [`${address} says that ${summary}`];
  }));
}

/** Finds nodes that see other owners of slots than the first node does. */
function disagreements({ lines, answers }: Collected): string[] {
  const expected = owners(lines);
  return lines.flatMap(({ id, host, port }) => {
    const answer = answers.get(id);
    if (answer === undefined || 'failure' in answer) return [];
    const theirs = owners(answer.lines);
    const different = rangesOf([...expected.keys()].filter((slot) => expected[slot] !== theirs[slot]));
    return different.length === 0 ? [] : [`${addressText(host, port)} does not agree whose ${slotsText(different)} ${countSlots(different) === 1 ? 'is' : 'are'}`];
  });
}

function owners(lines: readonly NodeLine[]): (string | undefined)[] {
  const ids = Array.from<string | undefined>({ length: SLOT_COUNT });
  for (const { id, slots } of lines) for (const { start, end } of slots) ids.fill(id, start, end + 1);
  return ids;
}

function movesOf({ lines, answers }: Collected): Move[] {
  const named = (id: string): string => nameOf(lines.find((one) => one.id === id) ?? { id, host: '', port: 0 });
  const answered = [...answers.entries()].flatMap(([id, answer]) => ('failure' in answer ? [] : [{ id, ...answer }]));
  const whole = new Map(answered.flatMap(({ migrations }) => migrations).map((job) => [job.name, job]));
  const opened = new Map<string, { readonly from: string; readonly to: string; readonly seen: Map<number, string> }>();
  for (const { id, lines: own } of answered) {
    for (const { slot, direction, nodeId } of own.find((line) => line.id === id)?.open ?? []) {
      const [from, to] = direction === 'to' ? [id, nodeId] : [nodeId, id];
      const pair = opened.get(`${from} ${to}`) ?? { from, to, seen: new Map<number, string>() };
      opened.set(`${from} ${to}`, pair);
      pair.seen.set(slot, `${pair.seen.get(slot) ?? ''}${direction}`);
    }
  }
  return [
    ...[...whole.values()].map((job) =>
      ({ slots: job.ranges, from: named(job.sourceId), to: named(job.targetId), stage: job.state })),
    ...[...opened.values()].flatMap(({ from, to, seen }) => {
      const stages = new Map([['to', 'open at the source only'], ['from', 'open at the target only']]);
      const byStage = Map.groupBy(seen.keys(), (slot) => stages.get(seen.get(slot)!) ?? 'key by key');
      return [...byStage].map(([stage, slots]) =>
        ({ slots: rangesOf(slots), from: named(from), to: named(to), stage }));
    }),
  ];
}

/** Returns the slots as text. If there are many ranges, it has the number of slots and the first ranges. */
export function slotsText(ranges: readonly SlotRange[]): string {
  const count = countSlots(ranges);
  if (ranges.length > rangesToldMax) return `${count} slots: ${rangesText(ranges.slice(0, rangesToldMax))},…`;
  return `${count === 1 ? 'slot' : 'slots'} ${rangesText(ranges)}`;
}
