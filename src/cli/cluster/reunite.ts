/**
 * Makes one shard again of two primaries that a failover has left (cluster/topology.ts). The one with fewer slots gives
 * them to the other, and then becomes its replica by itself.
 */
import { slotsIn } from '../slot-ranges.ts';
import type { Fleet } from './fleet.ts';
import { answers, hasSlots, type Member, memberOf } from './members.ts';
import type { Move } from './move-slots.ts';
import type { Step } from './report.ts';

export function chooseReunions(members: readonly Member[]): Move[] {
  const reunions = new Map<Member, Move>();
  const owners = members.filter((member) => answers(member) && hasSlots(member));
  for (const ids of members.flatMap(({ splitShards = [] }) => splitShards)) {
    const parts = owners.filter(({ id }) => ids.includes(id));
    const [to, ...others] = parts.toSorted((a, b) => slotsIn(b.slots).length - slotsIn(a.slots).length);
    for (const from of others) reunions.set(from, { from, to: to!, slots: slotsIn(from.slots) });
  }
  return [...reunions.values()];
}

export function reunionStep({ from, to }: Move): Step {
  const text = `have ${from.name} follow ${to.name} again: their replica set has split into two primaries`;
  return { step: 'replicate', node: from.name, primary: to.name, text };
}

/** Returns the members with the roles that they have after the reunions. */
export function afterReunions(members: readonly Member[], reunions: readonly Move[]): (Member & { isFixed?: true })[] {
  return members.map((member) => {
    const reunion = reunions.find(({ from }) => from === member || from.id === member.primaryId);
    return reunion === undefined ? member : { ...member, flags: ['slave'], primaryId: reunion.to.id, isFixed: true };
  });
}

export async function untilReunited(fleet: Fleet, reunions: readonly Move[]): Promise<void> {
  if (reunions.length === 0) return;
  await fleet.until((members) => {
    const late = reunions.find(({ from }) => memberOf(members, from).figures.isLinked !== true);
    return late && `${late.from.name} does not have the data of ${late.to.name} yet`;
  });
}
