/** Gives replicas the primaries that plan-replicas.ts has chosen. */
import type { Fleet } from './fleet.ts';
import { answers, isPrimary, isReplica, memberOf } from './members.ts';
import type { Member } from './members.ts';
import { planReplicas } from './plan-replicas.ts';
import type { PlacedReplica } from './plan-replicas.ts';
import type { Step } from './report.ts';

export interface Assignment {
  readonly replica: Member;
  readonly primary: Member;
}

export function chooseAssignments(primaries: readonly Member[], replicas: readonly (Member & PlacedReplica)[]): Assignment[] {
  return [...planReplicas(primaries.map(zoned), replicas.map(zoned))].map(([replicaId, primaryId]) =>
    ({ replica: replicas.find(({ id }) => id === replicaId)!, primary: primaries.find(({ id }) => id === primaryId)! }));
}

export function assignmentStep({ replica, primary }: Assignment): Step {
  return { step: 'replicate', node: replica.name, primary: primary.name, text: `make ${replica.name} a replica of ${primary.name}` };
}

/**
 * Tells the replicas their primaries, and waits until they have their data. Those that leave a primary go one at a
 * time, since each is a copy of neither until its full sync has ended.
 */
export async function assignReplicas(fleet: Fleet, assignments: readonly Assignment[]): Promise<void> {
  const moved = assignments.filter(({ replica }) => isReplica(replica));
  await assignTogether(fleet, assignments.filter((assignment) => !moved.includes(assignment)));
  for (const assignment of moved) await assignTogether(fleet, [assignment]);
}

async function assignTogether(fleet: Fleet, assignments: readonly Assignment[]): Promise<void> {
  if (assignments.length === 0) return;
  for (const { replica, primary } of assignments) {
    await fleet.call(replica, 'CLUSTER', 'REPLICATE', primary.id);
    fleet.report.progress(`${replica.name} copies the data of ${primary.name}`);
  }
  await fleet.until((members) => {
    const late = assignments.find(({ replica, primary }) => {
      const { primaryId, figures } = memberOf(members, replica);
      // A replica whose primary has failed over meanwhile follows the successor.
      return primaryId !== (memberOf(members, primary).primaryId ?? primary.id) || figures.isLinked !== true;
    });
    return late && `${late.replica.name} does not have the data of ${late.primary.name} yet`;
  });
}

/** Tells of replicas that would be lost together with their primaries. A cluster on one host, or in one zone, gets no such note. */
export function noteSharedHosts(fleet: Fleet, members: readonly Member[]): void {
  noteShared(fleet, members, ({ host }) => host, 'on another host');
  noteShared(fleet, members.filter((member) => zoneOf(member) !== ''), zoneOf, 'in another zone');
}

function zoned<Node extends Member>(node: Node): Node & { readonly zone: string } {
  return { ...node, zone: zoneOf(node) };
}

function zoneOf({ info }: Member): string {
  return info.get('availability_zone') ?? '';
}

function noteShared(fleet: Fleet, members: readonly Member[], placeOf: (member: Member) => string, elsewhere: string): void {
  if (new Set(members.map(placeOf)).size === 1) return;
  for (const primary of members.filter(isPrimary)) {
    const replicas = members.filter((member) => answers(member) && member.primaryId === primary.id);
    if (replicas.length > 0 && replicas.every((replica) => placeOf(replica) === placeOf(primary))) fleet.report.note(`${primary.name} has no replica ${elsewhere}`);
  }
}
