/**
 * `tessera cluster remove`: moves the slots and replicas of nodes away, has the others forget them, and resets them. The reset comes
 * last: until then the node remembers the cluster, by which a run after an interruption knows that it belonged to it.
 */
import { plural } from '../amounts.ts';
import { parseAddress } from '../arguments.ts';
import { nameOf } from './cluster-view.ts';
import { isWitness } from '../replies.ts';
import { CommandError } from '../usage.ts';
import { assignmentStep, assignReplicas, chooseAssignments, noteSharedHosts } from './assign-replicas.ts';
import type { Assignment } from './assign-replicas.ts';
import type { RemoveTask } from './requests.ts';
import { ignoring } from './fleet.ts';
import type { Fleet } from './fleet.ts';
import {
  answers, awaitsTerm, findNamed, hasSlots, isInNoCluster, isPrimary, isReplica, refuseSilentOwner, silenceText,
} from './members.ts';
import type { Member, Peer } from './members.ts';
import {
  chooseMoves, findUnmoved, finishEarlierMoves, moveSlots, moveStep, refuseUnloadableFunctions,
} from './move-slots.ts';
import type { Plan, Step } from './report.ts';
import { measureSizes, noiseBytes } from './slot-weights.ts';

/** A node that leaves. One that is down, or that the first node has forgotten, is known by id and address only. */
type Leaver = Peer & { readonly name: string; readonly isReachable: boolean };

/** A cluster with fewer primaries has no majority left when one of them fails. */
const primaryCountForMajority = 3;
const tolerance = 0.02;

export async function planRemove(fleet: Fleet, { names }: RemoveTask, isDryRun: boolean): Promise<Plan> {
  const leavers = await findLeavers(fleet, names);
  const stays = ({ id }: Peer): boolean => !leavers.some((leaver) => leaver.id === id);
  const before = await fleet.look();
  refuseRemainder(before, stays);
  const members = await finishEarlierMoves(fleet, isDryRun, unsettledByRemoval(before, leavers));
  refuseRemainder(members, stays);
  const primaries = members.filter((member) => stays(member) && isPrimary(member));
  const isDraining = members.some((member) => !stays(member) && hasSlots(member));
  const sizes = await measureSizes(fleet, isDraining ? members : [], true);
  const receivers = primaries.map(({ id }) => id);
  // Dead replicas go first, since a primary that has one takes no slots.
  const present = members.filter((member) => answers(member) || !isReplica(member) || !isDraining);
  const early = leavers.filter(({ id }) => members.some((member) => member.id === id && !present.includes(member)));
  const late = leavers.filter((leaver) => !early.includes(leaver));
  const distribution = { weights: sizes.bytes, receivers, tolerance, noise: noiseBytes, isDraining: true };
  const moves = chooseMoves(present, distribution, sizes);
  await refuseUnloadableFunctions(fleet, moves);
  const assignments = placeOrphans(members.filter(stays));
  noteRisks(fleet, members, stays, assignments);
  return {
    steps: [
      ...early.map(forgetStep), ...moves.map((move) => moveStep(move, sizes)), ...assignments.map(assignmentStep),
      ...late.map(forgetStep),
    ],
    async run() {
      await forget(fleet, early, members.filter(answers));
      const slotCount = await moveSlots(fleet, members, moves, sizes);
      await assignReplicas(fleet, assignments);
      await dismiss(fleet, late, stays);
      const checked = await fleet.check((seen) => findUnmoved(seen, moves) ?? findRemembering(seen, stays));
      noteSharedHosts(fleet, await fleet.look());
      return { text: `Removed ${plural(leavers.length, 'node')}; moved ${plural(slotCount, 'slot')}. ${checked}`, slots: slotCount };
    },
  };
}

/** Throws CommandError unless the nodes that stay all answer, and have a primary among them. */
function refuseRemainder(members: readonly Member[], stays: (node: Peer) => boolean): void {
  const staying = members.filter(stays);
  refuseSilentOwner(members, staying);
  const silent = staying.find((member) => !answers(member));
  if (silent !== undefined) {
    const fault = `does not answer (${silent.failure}), and would bring removed nodes back`;
    throw new CommandError(`${silent.name} ${fault}: start it, or remove it too`);
  }
  if (!staying.some(isPrimary)) throw new CommandError('no primary would be left');
}

function forgetStep({ id, name, isReachable }: Leaver): Step {
  const text = `have all nodes forget ${name}${isReachable ? ', and reset it' : ', which does not answer'}`;
  return { step: 'forget', node: name, id, text };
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
      const isReachable = node?.id === line.id && answers(node);
      leavers.set(line.id, { ...line, name: member?.name ?? nameOf(line), isReachable });
    } else if (node?.view.some(({ id }) => members.some((other) => other.id === id)) === true) {
      leavers.set(node.id, { ...node, isReachable: true });
    } else if (node !== undefined && isInNoCluster(node.view)) {
      const replaced = members.filter(({ flags }) => flags.includes('noaddr')).map(({ id }) => id.slice(0, 8));
      if (replaced.length > 0) {
        const advice = `name the member that was there by its id (${replaced.join(', ')})`;
        throw new CommandError(`${name} is in no cluster: ${advice}`);
      }
      fleet.report.note(`${name} is in no cluster`);
    } else {
      throw new CommandError(`${name} is none of the members: ${members.map((other) => `${other.name} (${other.id.slice(0, 8)})`).join(', ')}`);
    }
  }
  return [...leavers.values()];
}

/** Returns the nodes that need not be well: those that leave without slots, and their replicas. */
function unsettledByRemoval(members: readonly Member[], leavers: readonly Leaver[]): Member[] {
  const idle = members.filter((member) => !hasSlots(member) && leavers.some(({ id }) => id === member.id));
  // The others may be down for lack of a dead node's vote, as of a witness, until they have forgotten it.
  const onlyForgets = idle.length > 0 && idle.filter((member) => !answers(member)).length === leavers.length;
  return members.filter((member) =>
    (onlyForgets && (!member.isServing || awaitsTerm(member))) ||
    idle.some(({ id }) => id === member.id || id === member.primaryId));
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
  await forget(fleet, leavers, members.filter(stays));
  for (const leaver of leavers.filter(({ isReachable }) => isReachable)) {
    // A primary refuses while it is still deleting the keys that have moved.
    await fleet.wait(async () => {
      const reply = await fleet.call(leaver, 'CLUSTER', 'RESET', 'HARD').catch(ignoring(/containing keys|^LOADING/));
      return reply === undefined ? `${leaver.name} cannot be reset while it has keys` : undefined;
    });
    fleet.report.progress(`${leaver.name} is empty and in no cluster; it can be stopped`);
  }
}

async function forget(fleet: Fleet, leavers: readonly Leaver[], members: readonly Member[]): Promise<void> {
  fleet.distrust(leavers);
  for (const { id, name } of leavers) {
    for (const member of members) await fleet.call(member, 'CLUSTER', 'FORGET', id).catch(ignoring(/Unknown node/));
    fleet.report.progress(`The cluster has forgotten ${name}`);
  }
}

function findRemembering(members: readonly Member[], stays: (node: Peer) => boolean): string | undefined {
  const member = members.find(({ view }) => !view.every(stays));
  return member && `${member.name} still knows a removed node`;
}
