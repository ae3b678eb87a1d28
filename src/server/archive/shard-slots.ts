/** Keeps a tape told of the slots of this node's shard. */
import type { Slots } from '../../archive/objects.ts';
import type { ClusterNode } from '../../cluster/cluster-node.ts';
import { rangesInMoves } from '../../cluster/migration/moves.ts';
import { printRanges, type Range } from '../../cluster/migration/ranges.ts';
import type { ClusterState } from '../../cluster/state.ts';
import type { Replication } from '../replication/replication.ts';
import type { Tape } from './tape.ts';

export function followSlots(cluster: ClusterNode, replication: Pick<Replication, 'findEnd'>, tape: Tape): void {
  let told = JSON.stringify(tape.slots = slotsOf(cluster.state));
  cluster.onChange(({ state }) => {
    const slots = slotsOf(state);
    if (JSON.stringify(slots) === told) return;
    told = JSON.stringify(slots);
    // The keys of a slot that has come are in the stream before the mark that claims it.
    replication.findEnd(() => {
      tape.slots = slots;
      tape.mark();
    });
  });
}

function slotsOf(state: ClusterState): Slots {
  const { myId, nodes, owners, importingFrom, migratingTo } = state;
  return {
    owned: owners.textOf(nodes.get(myId)!.primaryId || myId),
    importing: printRanges(single(importingFrom.keys().filter((slot) => owners.at(slot) !== myId)), ','),
    migrating: printRanges([...single(migratingTo.keys()), ...rangesInMoves(state, 'granted')].filter(({ start }) => owners.at(start) === myId), ','),
  };
}

function single(slots: Iterable<number>): Range[] {
  return Array.from(slots, (slot) => ({ start: slot, end: slot }));
}
