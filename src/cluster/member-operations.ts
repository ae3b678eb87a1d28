/** Changes of the members: nodes come, go, get their names and change their roles. All functions are pure. */
import * as clusterErrors from '../protocol/cluster-errors.ts';
import { NodeFlag, WITNESS_FLAGS, clientAddressOf, isPrimary, isReplica, isWitness } from './node-info.ts';
import type { NodeInfo } from './node-info.ts';
import type { ClusterSettings } from './settings.ts';
import { myself, nodeOf, withMyAddress, withNode } from './state.ts';
import type { ClusterState } from './state.ts';
import { withoutKeeper } from './sync/register.ts';
import { witnessesOf } from './voters.ts';

export function withMember(state: ClusterState, node: NodeInfo): ClusterState {
  return { ...state, nodes: new Map(state.nodes).set(node.id, node) };
}

/** Removes a member, with its slots, all marks that name it, and the link of its replicas to it. */
export function withoutMember(state: ClusterState, id: string): ClusterState {
  const nodes = new Map(state.nodes);
  nodes.delete(id);
  for (const node of nodes.values()) if (node.primaryId === id) nodes.set(node.id, { ...node, primaryId: '' });
  const keep = (marks: ReadonlyMap<number, string>): ReadonlyMap<number, string> =>
    ([...marks.values()].includes(id) ? new Map([...marks].filter(([, node]) => node !== id)) : marks);
  return {
    ...withoutKeeper(state, id), nodes, owners: state.owners.without(id), migratingTo: keep(state.migratingTo), importingFrom: keep(state.importingFrom),
  };
}

/** Gives a member its own id, which nobody else has. Until now it had one that was made up when it was met. */
export function renamed(state: ClusterState, id: string, name: string, change: Partial<NodeInfo>): ClusterState {
  const nodes = new Map(state.nodes);
  nodes.delete(id);
  nodes.set(name, { ...nodeOf(state, id), ...change, id: name });
  return { ...state, nodes };
}

export function asPrimary(state: ClusterState, id: string): ClusterState {
  const node = nodeOf(state, id);
  if (isPrimary(node)) return state;
  return withNode(state, id, { flags: (node.flags & ~NodeFlag.replica) | NodeFlag.primary, primaryId: '' });
}

/** Makes a member a replica. `primaryId` is '' if its primary is not known here. */
export function asReplica(state: ClusterState, id: string, primaryId: string): ClusterState {
  const node = nodeOf(state, id);
  const flags = (node.flags & ~NodeFlag.primary) | NodeFlag.replica;
  if (node.flags === flags && node.primaryId === primaryId) return state;
  const shardId = state.nodes.get(primaryId)?.shardId ?? '';
  return withNode(state, id, { flags, primaryId, shardId: shardId === '' ? node.shardId : shardId });
}

export function withoutSlotsOf(state: ClusterState, id: string): ClusterState {
  const owners = state.owners.without(id);
  return owners === state.owners ? state : { ...state, owners };
}

/** Returns `state` with what the settings say about this node. It is the same object if nothing changes. */
export function announcing(state: ClusterState, settings: ClusterSettings, ip: string): ClusterState {
  const next = withMyAddress(state, { ...settings.address, ip });
  const me = myself(next);
  // A node that becomes a witness has no vote yet.
  const kept = me.flags & ~NodeFlag.noFailover & (isWitness(me) === settings.isWitness ? ~0 : ~WITNESS_FLAGS);
  const flags = kept | (settings.replicaNoFailover ? NodeFlag.noFailover : 0) | (settings.isWitness ? NodeFlag.witness : 0);
  const told = { humanName: settings.humanName, flags, ...clientAddressOf(settings) };
  const fields = Object.keys(told) as (keyof typeof told)[];
  return fields.every((field) => told[field] === me[field]) ? next : withNode(next, next.myId, told);
}

/** Returns the text of an error reply if a witness would have slots, a primary, or this node as its replica. */
export function misuseOfWitness(state: ClusterState): string | undefined {
  const me = myself(state);
  if (isWitness(me) && (isReplica(me) || state.owners.owns(me.id) || state.importingFrom.size > 0)) return clusterErrors.onWitness;
  const isUsed = ({ id }: NodeInfo): boolean => id === me.primaryId || state.owners.owns(id) || [...state.migratingTo.values()].includes(id);
  return witnessesOf(state).some(isUsed) ? clusterErrors.targetIsWitness : undefined;
}
