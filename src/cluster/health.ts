/**
 * Tells whether the cluster, as this node sees it, may serve, and computes the counts that CLUSTER INFO shows.
 *
 * The cluster is up if a majority of the voters (voters.ts) can be reached and, with cluster-require-full-coverage, every slot
 * has an owner that has not failed. A primary that comes back from a minority also waits for a time, which core/serving.ts sees
 * to.
 */
import { SLOT_COUNT } from '../base/crc16.ts';
import { NodeFlag, hasFailed, isPrimary } from './node-info.ts';
import { nodeOf } from './state.ts';
import type { ClusterState } from './state.ts';
import { votersOf } from './voters.ts';

export interface ClusterHealth {
  readonly up: boolean;
  /** Whether most voters can be reached. */
  readonly inMajority: boolean;
  readonly slotsAssigned: number;
  /** The number of assigned slots whose owner can be reached. */
  readonly slotsOk: number;
  readonly slotsMaybeFailed: number;
  readonly slotsFailed: number;
  /** The number of primaries that own slots. */
  readonly size: number;
}

export function clusterHealth(state: ClusterState, requireFullCoverage: boolean): ClusterHealth {
  const slots = countSlots(state);
  const size = [...state.owners.ids()].filter((id) => isPrimary(nodeOf(state, id))).length;
  const voters = votersOf(state);
  const covered = slots.slotsAssigned === SLOT_COUNT && slots.slotsFailed === 0;
  const inMajority = voters.filter(({ flags }) => (flags & (NodeFlag.failed | NodeFlag.maybeFailed)) === 0).length > voters.length / 2;
  return { up: inMajority && (covered || !requireFullCoverage), inMajority, ...slots, size };
}

function countSlots(state: ClusterState): Omit<ClusterHealth, 'up' | 'inMajority' | 'size'> {
  let slotsAssigned = 0;
  let slotsMaybeFailed = 0;
  let slotsFailed = 0;
  for (const ownerId of state.owners.ids()) {
    const count = state.owners.countOf(ownerId);
    slotsAssigned += count;
    const owner = nodeOf(state, ownerId);
    if (hasFailed(owner)) slotsFailed += count;
    else if ((owner.flags & NodeFlag.maybeFailed) !== 0) slotsMaybeFailed += count;
  }
  return { slotsAssigned, slotsOk: slotsAssigned - slotsFailed - slotsMaybeFailed, slotsMaybeFailed, slotsFailed };
}
