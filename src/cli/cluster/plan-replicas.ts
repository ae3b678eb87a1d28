/**
 * Decides which replica follows which primary: each primary gets about as many as the others, and nodes with the same data are on
 * different hosts and in different zones where that can be. A replica changes only if that improves something, since it costs a full sync. It is pure.
 */
export interface Placed {
  readonly id: string;
  readonly host: string;
  /** Its availability zone, if it has one. */
  readonly zone?: string | undefined;
}

export interface PlacedReplica extends Placed {
  /** Its primary now. One that is not among the primaries counts as none. */
  readonly primaryId: string | undefined;
  /** Whether it has to stay with its primary. */
  readonly isFixed?: boolean;
}

/** Uneven numbers weigh more than any sharing, a host more than a zone, and one shared with the primary more than one shared among replicas. */
const costs = { count: 1e12, besidePrimary: 1e9, inPrimarysZone: 1e6, besideReplica: 1e3, inReplicasZone: 1 };

/** Returns the new primary of each replica that changes, by their ids. */
export function planReplicas(primaries: readonly Placed[], replicas: readonly PlacedReplica[]): Map<string, string> {
  const groups = new Map(primaries.map((primary) => [primary, replicas.filter(({ primaryId }) => primaryId === primary.id)]));
  const primaryOf = (replica: PlacedReplica): Placed | undefined => primaries.find((primary) => groups.get(primary)!.includes(replica));
  const movable = replicas.filter(({ isFixed }) => isFixed !== true);
  for (const replica of movable.filter((one) => primaryOf(one) === undefined)) {
    const added = (primary: Placed): number => costOf(primary, [...groups.get(primary)!, replica]) - costOf(primary, groups.get(primary)!);
    groups.get(primaries.reduce((best, primary) => (added(primary) < added(best) ? primary : best)))!.push(replica);
  }
  while (improve(groups));
  return new Map(movable.map((replica) => [replica, primaryOf(replica)!.id] as const)
    .filter(([{ primaryId }, id]) => id !== primaryId).map(([{ id }, primaryId]) => [id, primaryId]));
}

/** Makes the move of one replica, or the exchange of two, that gains most. Returns whether there was one. */
function improve(groups: Map<Placed, PlacedReplica[]>): boolean {
  let best = { gain: 0, changes: [] as (readonly [Placed, PlacedReplica[]])[] };
  for (const [from, giving] of groups) {
    for (const [to, taking] of groups) {
      if (from === to) continue;
      const cost = costOf(from, giving) + costOf(to, taking);
      for (const given of giving.filter(({ isFixed }) => isFixed !== true)) {
        for (const back of [[], ...taking.filter(({ isFixed }) => isFixed !== true).map((replica) => [replica])]) {
          const left = [...giving.filter((replica) => replica !== given), ...back];
          const joined = [...taking.filter((replica) => replica !== back[0]), given];
          const gain = cost - costOf(from, left) - costOf(to, joined);
          if (gain > best.gain) best = { gain, changes: [[from, left], [to, joined]] };
        }
      }
    }
  }
  for (const [primary, group] of best.changes) groups.set(primary, group);
  return best.gain > 0;
}

function costOf(primary: Placed, group: readonly Placed[]): number {
  const besidePrimary = group.filter(({ host }) => host === primary.host).length;
  const besideReplica = group.length - new Set(group.map(({ host }) => host)).size;
  const zones = group.map(({ zone }) => zone).filter(Boolean);
  const zoneCost = costs.inPrimarysZone * zones.filter((zone) => zone === primary.zone).length + costs.inReplicasZone * (zones.length - new Set(zones).size);
  return costs.count * group.length ** 2 + costs.besidePrimary * besidePrimary + costs.besideReplica * besideReplica + zoneCost;
}
