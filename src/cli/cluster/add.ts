/** `tessera cluster add`: joins empty nodes to a cluster. It moves no slots. */
import { lookup } from 'node:dns/promises';
import { plural } from '../amounts.ts';
import { isWitness } from '../replies.ts';
import { CommandError } from '../usage.ts';
import { assignmentStep, assignReplicas, chooseAssignments, noteSharedHosts } from './assign-replicas.ts';
import type { Assignment } from './assign-replicas.ts';
import type { AddTask, HostPort } from './requests.ts';
import { type Fleet, ignoring } from './fleet.ts';
import { copyFunctions } from './functions.ts';
import { answers, findNamed, findUnsettled, hasSlots, isPrimary, isReplica } from './members.ts';
import type { Member } from './members.ts';
import type { Plan } from './report.ts';

/** A node forgets an introduction that has led to nothing, so it is repeated after this time. */
const meetAgainMs = 5000;

export async function planAdd(fleet: Fleet, task: AddTask): Promise<Plan> {
  const nodes = await visitLoaded(fleet, [...task.primaries, ...task.replicas]);
  const twice = nodes.find((node) => nodes.find(({ id }) => id === node.id) !== node);
  if (twice !== undefined) throw new CommandError(`${twice.name} is named twice`);
  const members = await fleet.settled(nodes);
  const strangers = nodes.filter((node) => !members.some(({ id }) => id === node.id));
  for (const node of strangers) checkStranger(node, [...members, ...nodes]);
  const [primaries, replicas] = [nodes.slice(0, task.primaries.length).filter((node) => !isWitness(node)), nodes.slice(task.primaries.length)];
  checkWitnesses([...members, ...strangers], strangers, replicas);
  const misfit = primaries.find((node) => !isPrimary(node)) ?? replicas.find(hasSlots);
  if (misfit !== undefined) throw new CommandError(`${misfit.name} is a member already, ${isPrimary(misfit) ? 'and has slots' : 'as a replica'}: remove it first`);
  const assignments = placeReplicas([...members.filter((member) => answers(member) && !nodes.some(({ id }) => id === member.id)), ...primaries], replicas, task);
  for (const { replica } of assignments) await checkLogin(fleet, replica);
  return {
    steps: [...strangers.map(({ name }) => ({ step: 'join', node: name, text: `join ${name} to the cluster` })), ...assignments.map(assignmentStep)],
    async run() {
      await join(fleet, nodes);
      await assignReplicas(fleet, assignments);
      // A primary that refuses writes for lack of replicas gets the functions with its first slots.
      for (const node of primaries) {
        await copyFunctions(fleet, members.find(hasSlots)!, node).catch(ignoring(/^NO(SYNC)?REPLICAS/));
      }
      const checked = await fleet.check();
      noteSharedHosts(fleet, await fleet.look());
      if (!primaries.every(hasSlots)) fleet.report.note('a new primary has no slots until "tessera cluster rebalance" gives it some');
      const done = strangers.length + assignments.length === 0 ? 'All were members already' : `Added ${plural(nodes.length, 'node')}`;
      return { text: `${done}. ${checked}`, nodes: nodes.map(({ id, name }) => ({ id, address: name })) };
    },
  };
}

/** Asks the nodes until none is loading its files, since only then it shows whether it has keys. */
async function visitLoaded(fleet: Fleet, addresses: readonly HostPort[]): Promise<Member[]> {
  let nodes: Member[] = [];
  await fleet.wait(async () => {
    nodes = await Promise.all(addresses.map((address) => fleet.visit(address)));
    const loading = nodes.find((node) => isPrimary(node) && node.figures.isLoading);
    return loading && `${loading.name} is loading its data`;
  });
  return nodes;
}

/** Throws CommandError if the node cannot join: that would merge two clusters or lose its keys. */
function checkStranger(node: Member, allowed: readonly Member[]): void {
  const foreign = node.view.find(({ id, flags }) => !flags.includes('handshake') && !allowed.some((other) => other.id === id));
  if (foreign !== undefined || hasSlots(node)) throw new CommandError(`${node.name} belongs to another cluster: remove it there first`);
  if (node.figures.keys > 0) throw new CommandError(`${node.name} has ${plural(node.figures.keys, 'key')}: only an empty node can join`);
}

/** Throws CommandError if a witness would be of no use with the new nodes. */
function checkWitnesses(all: readonly Member[], strangers: readonly Member[], replicas: readonly Member[]): void {
  const misfit = replicas.find(isWitness);
  if (misfit !== undefined) throw new CommandError(`${misfit.name} is a witness, which holds no data: add it without --replica`);
  const [witness, second] = all.filter(isWitness);
  if (witness === undefined) return;
  if (second !== undefined && strangers.some(isWitness)) throw new CommandError(`a cluster has one witness at most, and ${witness.name} and ${second.name} are two`);
  const foreign = (strangers.includes(witness) ? all : strangers).find((node) => answers(node) && !node.info.has('tessera_version'));
  if (foreign !== undefined) throw new CommandError(`the witness ${witness.name} votes only where all members are Tesseras, and ${foreign.name} is none`);
}

async function checkLogin(fleet: Fleet, replica: Member): Promise<void> {
  if (await fleet.setting(replica, 'requirepass') && await fleet.setting(replica, 'masterauth') === '') {
    throw new CommandError(`${replica.name} has requirepass but no masterauth, with which it would log in at its primary: set that first`);
  }
}

/** Chooses primaries for the new replicas. Other replicas stay where they are, and so does one that has been added before. */
function placeReplicas(others: readonly Member[], replicas: readonly Member[], { primaryName }: AddTask): Assignment[] {
  const primaries = others.filter(isPrimary);
  if (primaryName === undefined) {
    // Primaries without slots come first among equals: a replica that is added with a primary is meant for it.
    const ordered = primaries.toSorted((a, b) => Number(hasSlots(a)) - Number(hasSlots(b)));
    return chooseAssignments(ordered, [...others.filter(isReplica), ...replicas].map((node) => ({ ...node, isFixed: !isPrimary(node) })));
  }
  const primary = findNamed(primaries, primaryName);
  if (primary === undefined) throw new CommandError(`${primaryName} is none of the primaries: ${primaries.map(({ name }) => name).join(', ')}`);
  return replicas.filter(({ primaryId }) => primaryId !== primary.id).map((replica) => ({ replica, primary }));
}

/** Has each node meet the members that it does not know, and waits until all know each other. */
async function join(fleet: Fleet, nodes: readonly Member[]): Promise<void> {
  const metMs = new Map<string, number>();
  await fleet.wait(async () => {
    const members = (await fleet.look()).filter(answers);
    for (const node of nodes) {
      const { view } = members.find(({ id }) => id === node.id) ?? node;
      // Two Redis nodes that have swapped their addresses do not find each other again by themselves.
      const known = view.filter(({ flags }) => !flags.includes('noaddr'));
      const strangers = members.filter((member) => !known.some(({ id }) => id === member.id));
      for (const { id, host, port, busPort } of strangers) {
        if (performance.now() - (metMs.get(node.id + id) ?? -Infinity) < meetAgainMs) continue;
        metMs.set(node.id + id, performance.now());
        await fleet.call(node, 'CLUSTER', 'MEET', (await lookup(host)).address, String(port), String(busPort));
      }
    }
    const missing = nodes.find((node) => !members.some(({ id }) => id === node.id));
    if (missing !== undefined) return `${missing.name} has not joined yet; it and the members have to reach each other's ports, also those of the bus`;
    return findUnsettled(members, members.filter((member) => isReplica(member) && nodes.some(({ id }) => id === member.id)));
  });
  for (const { name } of nodes) fleet.report.progress(`${name} is a member`);
}
