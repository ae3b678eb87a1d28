/**
 * `tessera cluster remove`: moves the slots and replicas of nodes away, has the others forget them, and resets them. The reset comes
 * last: until then the node remembers the cluster, by which a run after an interruption knows that it belonged to it.
 */
import { plural } from '../amounts.ts';
import { parseAddress } from '../arguments.ts';
import { addressText } from './cluster-view.ts';
import { isWitness } from '../replies.ts';
import { CommandError } from '../usage.ts';
import { assignmentStep, assignReplicas, chooseAssignments, noteSharedHosts } from './assign-replicas.ts';
import type { Assignment } from './assign-replicas.ts';
import type { RemoveTask } from './requests.ts';
import { ignoring } from './fleet.ts';
import type { Fleet } from './fleet.ts';
import { answers, findNamed, hasSlots, isPrimary, isReplica, silenceText } from './members.ts';
import type { Member, Peer } from './members.ts';
import { chooseMoves, findUnmoved, finishEarlierMoves, moveSlots, moveStep } from './move-slots.ts';
import type { Plan } from './report.ts';
import { measureSizes, noiseBytes } from './slot-weights.ts';

/** A node that leaves. One that is down, or that the first node has forgotten, is known by id and address only. */
type Leaver = Peer & { readonly name: string; readonly isReachable: boolean };

/** A cluster with fewer primaries has no majority left when one of them fails. */
const primaryCountForMajority = 3;
const tolerance = 0.02;

export async function planRemove(fleet: Fleet, { names }: RemoveTask, isDryRun: boolean): Promise<Plan> {
  const leavers = await findLeavers(fleet, names);
  const stays = ({ id }: Peer): boolean => !leavers.some((leaver) => leaver.id === id);
  const members = await finishEarlierMoves(fleet, isDryRun, await unsettledByRemoval(fleet, leavers));
  const silent = members.find((member) => stays(member) && !answers(member));
  if (silent !== undefined) throw new CommandError(`${silenceText(silent)}. It would bring removed nodes back: start it, or remove it too`);
  const primaries = members.filter((member) => stays(member) && isPrimary(member));
  if (primaries.length === 0) throw new CommandError('no primary would be left');
  const isDraining = members.some((member) => !stays(member) && hasSlots(member));
  const sizes = await measureSizes(fleet, isDraining ? members : [], true);
  const receivers = primaries.map(({ id }) => id);
  const moves = chooseMoves(members, { weights: sizes.bytes, receivers, tolerance, noise: noiseBytes, isDraining: true }, sizes);
  const assignments = placeOrphans(members.filter(stays));
  noteRisks(fleet, members, stays, assignments);
  return {
    steps: [
      ...moves.map((move) => moveStep(move, sizes)), ...assignments.map(assignmentStep),
      ...leavers.map(({ id, name, isReachable }) =>
        ({ step: 'forget', node: name, id, text: `have all nodes forget ${name}${isReachable ? ', and reset it' : ', which does not answer'}` })),
    ],
    async run() {
      const slotCount = await moveSlots(fleet, members, moves, sizes);
      await assignReplicas(fleet, assignments);
      await dismiss(fleet, leavers, stays);
      const checked = await fleet.check((seen) => findUnmoved(seen, moves) ?? findRemembering(seen, stays));
      noteSharedHosts(fleet, await fleet.look());
      return { text: `Removed ${plural(leavers.length, 'node')}; moved ${plural(slotCount, 'slot')}. ${checked}`, slots: slotCount };
    },
  };
}

/** Finds the named nodes among those that any member knows, and else at their addresses. */
async function findLeavers(fleet: Fleet, names: readonly string[]): Promise<Leaver[]> {
  const members = await fleet.look();
  const known = [...members, ...members.flatMap(({ view }) => view.filter(({ flags }) => !flags.includes('handshake')))];
  const leavers = new Map<string, Leaver>();
  for (const name of names) {
    const line = findNamed(known, name);
    const member = members.find(({ id }) => id === line?.id);
    const address = line ?? (name.includes(':') ? parseAddress(name) : undefined);
    const node = member ?? (address && await fleet.visit({ host: address.host, port: address.port }).catch(() => undefined));
    if (line !== undefined) {
      leavers.set(line.id, { ...line, name: member?.name ?? addressText(line.host, line.port), isReachable: node?.id === line.id && answers(node) });
    } else if (node?.view.some(({ id }) => members.some((other) => other.id === id)) === true) {
      leavers.set(node.id, { ...node, isReachable: true });
    } else if (node?.view.length === 1 && !hasSlots(node)) {
      fleet.report.note(`${name} is in no cluster`);
    } else {
      throw new CommandError(`${name} is none of the members: ${members.map((other) => `${other.name} (${other.id.slice(0, 8)})`).join(', ')}`);
    }
  }
  return [...leavers.values()];
}

/** Returns the nodes that need not be well: those that leave without slots, and their replicas. */
async function unsettledByRemoval(fleet: Fleet, leavers: readonly Leaver[]): Promise<Member[]> {
  const members = await fleet.look();
  const idle = members.filter((member) => !hasSlots(member) && leavers.some(({ id }) => id === member.id));
  return members.filter((member) => idle.some(({ id }) => id === member.id || id === member.primaryId));
}

/** Chooses primaries for the replicas whose own are not among the nodes. */
function placeOrphans(nodes: readonly Member[]): Assignment[] {
  const primaries = nodes.filter(isPrimary);
  const replicas = nodes.filter(isReplica);
  return chooseAssignments(primaries, replicas.map((node) => ({ ...node, isFixed: primaries.some(({ id }) => id === node.primaryId) })));
}

function noteRisks({ report }: Fleet, members: readonly Member[], stays: (node: Peer) => boolean, assignments: readonly Assignment[]): void {
  const primaries = members.filter((member) => stays(member) && isPrimary(member));
  const losesVoter = primaries.length < members.filter(hasSlots).length || members.some(isWitness);
  if (primaries.length < primaryCountForMajority && losesVoter && !members.filter(stays).some(isWitness)) {
    report.note(`with fewer than ${primaryCountForMajority} primaries, no replica can be elected when one of them fails`);
  }
  for (const { id, name } of primaries) {
    const replicas = members.filter(({ primaryId }) => primaryId === id);
    const keepsOne = replicas.some(stays) || assignments.some(({ primary }) => primary.id === id);
    if (replicas.length > 0 && !keepsOne) report.note(`${name} loses its last replica`);
  }
}

async function dismiss(fleet: Fleet, leavers: readonly Leaver[], stays: (node: Peer) => boolean): Promise<void> {
  // A node that is forgotten while it counts as an owner of slots would leave them without one.
  const members = await fleet.until((seen) => {
    const behind = seen.filter(stays).find((member) => !answers(member) || member.view.some((line) => !stays(line) && hasSlots(line)));
    return behind && (answers(behind) ? `${behind.name} has not heard yet that the slots have moved` : silenceText(behind));
  });
  fleet.distrust(leavers);
  for (const leaver of leavers) {
    for (const member of members.filter(stays)) await fleet.call(member, 'CLUSTER', 'FORGET', leaver.id).catch(ignoring(/Unknown node/));
    fleet.report.progress(`The cluster has forgotten ${leaver.name}`);
  }
  for (const leaver of leavers.filter(({ isReachable }) => isReachable)) {
    // A primary refuses while it is still deleting the keys that have moved.
    await fleet.wait(async () => {
      const reply = await fleet.call(leaver, 'CLUSTER', 'RESET', 'HARD').catch(ignoring(/containing keys|^LOADING/));
      return reply === undefined ? `${leaver.name} cannot be reset while it has keys` : undefined;
    });
    fleet.report.progress(`${leaver.name} is empty and in no cluster; it can be stopped`);
  }
}

function findRemembering(members: readonly Member[], stays: (node: Peer) => boolean): string | undefined {
  const member = members.find(({ view }) => !view.every(stays));
  return member && `${member.name} still knows a removed node`;
}
