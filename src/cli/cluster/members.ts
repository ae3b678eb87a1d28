/** What the members of a cluster say at one moment, and what keeps the cluster from being settled. All functions are pure. */
import type { Problem } from '../../health/problem.ts';
import { addressText, nameOf, slotsText } from './cluster-view.ts';
import type { NodeFigures } from './node-figures.ts';
import type { NodeLine } from '../replies.ts';
import { rangesText, slotsOutside } from '../slot-ranges.ts';
import { CommandError } from '../usage.ts';

/** A node at an address. */
export interface Peer {
  readonly id: string;
  readonly host: string;
  readonly port: number;
}

/** Role and slots are as the node itself tells them, or as another does if it is silent. */
export interface Member extends NodeLine {
  /** Its address as text. */
  readonly name: string;
  /** Why it could not be asked; the fields below are empty then. */
  readonly failure: string | undefined;
  /** The members as it knows them. */
  readonly view: readonly NodeLine[];
  readonly info: ReadonlyMap<string, string>;
  readonly figures: NodeFigures;
  /** What is wrong with the node itself. */
  readonly problems: readonly Problem[];
  /** Whether it says that the cluster is ok. */
  readonly isServing: boolean;
  /** The in-sync nodes of its shard; undefined without `sync-replication yes`. */
  readonly inSyncIds?: readonly string[] | undefined;
  /** The ids of the primaries of each shard that it sees as split. */
  readonly splitShards?: readonly (readonly string[])[];
  /** Whether it waits to form a cluster with its seeds, or to join theirs. */
  readonly isForming?: boolean;
}

/** The fewest characters of an id that name a node. */
const idLengthMin = 4;

export function isPrimary({ flags }: NodeLine): boolean {
  return !flags.includes('slave') && !flags.includes('witness');
}

export function isReplica({ flags }: NodeLine): boolean {
  return flags.includes('slave');
}

export function answers({ failure }: Member): boolean {
  return failure === undefined;
}

export function hasSlots({ slots }: NodeLine): boolean {
  return slots.length > 0;
}

/** Whether the node that has told this line does not reach the node in it. */
export function isDoubted({ flags }: NodeLine): boolean {
  return flags.some((flag) => ['fail', 'fail?', 'noaddr'].includes(flag));
}

/** Whether a node with this CLUSTER NODES is in no cluster, as one that has started with an empty directory. */
export function isInNoCluster(view: readonly NodeLine[]): boolean {
  return view.length === 1 && !view.some(hasSlots);
}

/** Whether a primary refuses writes because it has too few replicas. Redis only tells how many it has. */
export function lacksReplicas({ problems, info }: Member): boolean {
  return problems.some(({ code }) => code === 'too-few-replicas' || code === 'too-few-in-sync') ||
    info.get('min_slaves_good_slaves') === '0';
}

/** Whether a primary with `sync-replication yes` refuses commands, as it does after a start until its term begins. */
export function awaitsTerm(member: NodeLine & Pick<Member, 'info'>): boolean {
  return isPrimary(member) && member.info.get('rejecting_commands')?.includes('MASTERDOWN') === true;
}

/** Whether a node is reading its data or receiving it from its primary, which takes the longer the more there is. */
export function isCatchingUp({ figures, info }: Member): boolean {
  return figures.isLoading || info.get('master_sync_in_progress') === '1';
}

/** Finds a node by HOST:PORT or by the beginning of its id. Throws CommandError if several fit. */
export function findNamed<Node extends Peer>(nodes: readonly Node[], name: string): Node | undefined {
  const found = nodes.filter(({ id, host, port }) => addressText(host, port) === name || (name.length >= idLengthMin && id.startsWith(name)));
  const ids = new Set(found.map(({ id }) => id));
  if (ids.size > 1) throw new CommandError(`${name} can mean several nodes; name one by its id: ${[...ids].join(', ')}`);
  return found[0];
}

/** Returns the member with this id. Throws CommandError if it has left. */
export function memberOf(members: readonly Member[], peer: Peer): Member {
  const member = members.find(({ id }) => id === peer.id);
  if (member === undefined) throw new CommandError(`${nameOf(peer)} is no member of the cluster any more`);
  return member;
}

/**
 * Returns what keeps the cluster from being settled, or undefined: all slots are served, the members that answer agree on each
 * other's slots, and replicas have their primaries' data. Nodes without slots may be down. Nothing is asked of the nodes
 * in `ignored`.
 */
export function findUnsettled(members: readonly Member[], ignored: readonly Peer[] = []): string | undefined {
  const silent = members.find((member) => !answers(member) && hasSlots(member));
  if (silent !== undefined) return silenceText(silent);
  const unowned = slotsOutside(members.flatMap(({ slots }) => slots));
  if (unowned.length > 0) return `no node has ${slotsText(unowned)}`;
  const judged = members.filter((member) => answers(member) && !ignored.some(({ id }) => id === member.id));
  for (const member of judged) {
    const problem = ownProblem(member) ?? judged.map((other) => dissent(member, other)).find((text) => text !== undefined);
    if (problem !== undefined) return `${member.name} ${problem}`;
  }
  return undefined;
}

/** Says which member has not heard yet whose replica one of `nodes` is. That may take half the node timeout. */
export function findStaleRole(members: readonly Member[], nodes = members): string | undefined {
  for (const node of nodes.filter(answers)) {
    const member = members.find(({ view }) => view.some(({ id, primaryId }) => id === node.id && primaryId !== node.primaryId));
    if (member !== undefined) return `${member.name} has not heard of the new role of ${node.name}`;
  }
  return undefined;
}

/** Throws CommandError, with the way out, if one of `nodes` has slots and does not answer. */
export function refuseSilentOwner(members: readonly Member[], nodes = members): void {
  const silent = nodes.find((member) => !answers(member) && hasSlots(member));
  if (silent === undefined) return;
  const replica = members.find((member) => member.primaryId === silent.id && answers(member));
  const advice = replica === undefined
    ? `start it or a replica, or else give its keys up: send CLUSTER FORGET ${silent.id} to all other nodes, ` +
      'and then CLUSTER ADDSLOTSRANGE with its slots to a primary'
    : `start it, or let one of its replicas take over, if need be with CLUSTER FAILOVER FORCE on ${replica.name}`;
  throw new CommandError(`${silent.name} has slots and does not answer (${silent.failure}): ${advice}`);
}

export function silenceText({ name, failure }: Member): string {
  return `${name} does not answer: ${failure}`;
}

function ownProblem(member: Member): string | undefined {
  if (isCatchingUp(member)) return 'is loading its data';
  if (!member.isServing) return 'says that the cluster is down';
  if (awaitsTerm(member)) return 'does not serve as a primary yet (MASTERDOWN); its log says what it waits for';
  if (isReplica(member) && member.figures.isLinked !== true) return 'is not connected to its primary';
  return undefined;
}

/** Says where `member` sees `other` differently than that sees itself. */
function dissent(member: Member, other: Member): string | undefined {
  const line = member.view.find(({ id }) => id === other.id);
  if (line === undefined) return `does not know ${other.name}`;
  if (line.flags.includes('noaddr')) {
    return `has lost the address of ${other.name}: add ${member.name} again`;
  }
  if (isDoubted(line)) return `does not reach ${other.name}`;
  return rangesText(line.slots) === rangesText(other.slots) ? undefined : `does not agree on the slots of ${other.name}`;
}
