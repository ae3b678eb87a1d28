/** What a node knows when it decides about forming or joining a cluster: its own view, and what the seeds and other members have answered. */
import { SLOT_COUNT } from '../../base/crc16.ts';
import type { Range } from '../migration/ranges.ts';
import { NodeFlag } from '../node-info.ts';
import { parseNodesConf } from '../nodes-conf.ts';
import type { ClusterState } from '../state.ts';

export interface Member {
  readonly id: string;
  readonly ip: string;
  readonly port: number;
  readonly busPort: number;
  /** The name that it announces, if any. */
  readonly hostname?: string;
  /** '' for a primary. */
  readonly primaryId: string;
  readonly ranges: readonly Range[];
  /** Whether the bus reaches the member. */
  readonly isHeard: boolean;
  /** Its availability zone, which only the node itself tells. */
  readonly zone?: string | undefined;
}

/** The cluster as one node sees it. */
export interface View {
  readonly me: Member;
  /** All members, this node among them. */
  readonly members: readonly Member[];
}

export interface Address {
  readonly ip: string;
  readonly port: number;
}

/** The answer of a node, which was reached at `address`. */
export interface Report extends View {
  readonly address: Address;
  /** The digest of the plan that the node proposes; '' if it has none yet, and undefined if it takes no part in forming a cluster. */
  readonly plan: string | undefined;
  readonly isWitness?: boolean;
}

export interface Survey {
  /** One report for each node that has answered, which may include the one that asks. */
  readonly reports: readonly Report[];
  /** The seeds that have not answered, each with the reason. */
  readonly silentSeeds: readonly string[];
}

/** The time after which a ping without a pong makes a member count as not heard. */
const pongMsMax = 2000;
const unheardFlags = NodeFlag.maybeFailed | NodeFlag.failed | NodeFlag.noAddress;

export function viewOf(state: ClusterState, overTls: boolean, nowMs: number): View {
  const members = [...state.nodes.values()].filter(({ flags }) => (flags & NodeFlag.handshake) === 0).map((node) => ({
    id: node.id, ip: node.ip, port: overTls ? node.tlsPort || node.port : node.port || node.tlsPort, busPort: node.busPort, primaryId: node.primaryId,
    hostname: node.hostname, ranges: state.owners.rangesOf(node.id),
    isHeard: (node.flags & unheardFlags) === 0 && (node.pingSentMs === 0 || nowMs - node.pingSentMs < pongMsMax),
  }));
  return { members, me: members.find(({ id }) => id === state.myId)! };
}

/** Reads a node's answers to CLUSTER INFO and CLUSTER NODES. Throws NodesConfError. */
export function reportOf(address: Address, info: string, nodes: string): Report {
  const lines = nodes.split('\n').filter((line) => line.split(' ')[2]?.includes('handshake') !== true);
  const state = parseNodesConf([...lines, 'vars currentEpoch 0 lastVoteEpoch 0'].join('\n'), 0, '');
  const isWitness = /^cluster_witnesses:(.*)/m.exec(info)?.[1]!.includes(state.myId) === true;
  const { me, members } = viewOf(state, false, 0);
  const zone = /^cluster_forming_zone:(\S+)/m.exec(info)?.[1];
  return { me: { ...me, zone }, members, address, plan: /^cluster_forming_plan:(\w*)/m.exec(info)?.[1], isWitness };
}

export function hasSlots({ members }: View): boolean {
  return members.some(({ ranges }) => ranges.length > 0);
}

export function hasAllSlots({ members }: View): boolean {
  return members.flatMap(({ ranges }) => ranges).reduce((count, { start, end }) => count + end - start + 1, 0) === SLOT_COUNT;
}

export function knows({ members }: View, id: string): boolean {
  return members.some((member) => member.id === id);
}

/** Returns the other members whose addresses are known. */
export function othersIn({ members, me }: View): Member[] {
  return members.filter(({ id, ip }) => id !== me.id && ip !== '');
}
