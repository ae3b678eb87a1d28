/**
 * Tells whose word counts in failure reports, in elections, and for the majority that a primary needs to serve. All functions are pure.
 *
 * As in Redis these are the primaries with slots. One witness may vote beside them, and never two: a majority of n voters and a
 * majority of the same and one more always share a node. So nodes that count the witness and nodes that do not, or not yet, cannot
 * decide apart. A single primary and a witness would need each other, so there the replicas vote too. They begin only once the
 * primary counts them, since it would be a majority by itself until then.
 */
import { NodeFlag, isPrimary, isReplica, isWitness } from './node-info.ts';
import type { NodeInfo } from './node-info.ts';
import { nodeOf } from './state.ts';
import type { ClusterState } from './state.ts';

export function votersOf(state: ClusterState): NodeInfo[] {
  const primaries = [...state.owners.ids()].map((id) => nodeOf(state, id)).filter((node) => isPrimary(node) && !isWitness(node));
  const witness = votingWitness(state);
  if (witness === undefined || primaries.length === 0) return primaries;
  const replicas = primaries.length === 1 && countsWitness(primaries[0]!) ? [...state.nodes.values()].filter(isReplica) : [];
  return [...primaries, ...replicas, witness];
}

export function witnessesOf({ nodes }: ClusterState): NodeInfo[] {
  return [...nodes.values()].filter(isWitness);
}

/** Returns the witness that says that it votes (core/witness.ts), unless several do. */
export function votingWitness(state: ClusterState): NodeInfo | undefined {
  const voting = witnessesOf(state).filter(countsWitness);
  return voting.length === 1 ? voting[0] : undefined;
}

export function countsWitness({ flags }: NodeInfo): boolean {
  return (flags & NodeFlag.countsWitness) !== 0;
}

const variables = [['witnesses', NodeFlag.witness], ['counting-witness', NodeFlag.countsWitness]] as const;

/** Returns the words for the line `vars` of nodes.conf. The flags cannot stand in the nodes' lines, where Redis refuses what it does not know. */
export function printWitnessFlags({ nodes }: ClusterState): string[] {
  return variables.flatMap(([name, flag]) => {
    const ids = [...nodes.values()].filter(({ flags }) => (flags & flag) !== 0).map(({ id }) => id);
    return ids.length === 0 ? [] : [`${name} ${ids.join()}`];
  });
}

/** Returns the flags that the variables of nodes.conf give a node. */
export function witnessFlagsIn(values: ReadonlyMap<string, string>, id: string): number {
  return variables.reduce((flags, [name, flag]) => (values.get(name)?.includes(id) === true ? flags | flag : flags), 0);
}
