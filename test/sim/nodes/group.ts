/** What an operator does with a group: forms it, finds out whether it is well, and changes its members. */
import type { GroupView } from '../../../src/commands/call/group.ts';
import { ReplyError } from '../../support/resp-reply.ts';
import { fail } from '../violation.ts';
import { port, type Words } from './connection.ts';
import type { Scene } from './faults.ts';
import type { Node } from './node.ts';
import type { Pair } from './operator.ts';
import type { Task, World } from './world.ts';

export function* formGroup(world: World): Task {
  const { nodes, scheduler } = world;
  const founder = scheduler.chance(0.2) ? nodes[0] : undefined;
  for (const node of nodes) {
    if (node !== founder) node.directives['group'] = listOf(nodes);
    scheduler.after(scheduler.spread(1, 300), () => node.start());
  }
  if (founder === undefined) return;
  yield* founder.insist(['SET', 'founder', founder.name]);
  yield* founder.insist(['CONFIG', 'SET', 'group', listOf(nodes)]);
  founder.directives['group'] = listOf(nodes);
  if ((yield* founder.insist(['GETDEL', 'founder'])) !== founder.name) fail('acknowledged', 'the group does not begin with the data of its first member');
}

/** Returns the primary with each of its replicas, or what is not well yet. */
export function* surveyGroup(world: World): Task<Pair[] | string> {
  const primaries = new Set<Node>();
  for (const node of world.nodes) {
    const view = yield* viewOf(world, node);
    if (view?.primary === undefined) return `${node.name} has no primary: ${view?.trouble}`;
    const names = view.members.map(({ name }) => name).join(' ');
    if (names !== listOf(world.nodes)) return `${node.name} has the members ${names}`;
    const unwell = view.members.find(({ role, isReachable, isInSync }) => !isReachable || (role !== 'witness' && !isInSync));
    if (unwell !== undefined) return `${node.name} sees ${JSON.stringify(unwell)}`;
    primaries.add(world.nodeAt(view.primary.host));
  }
  const [primary] = primaries;
  if (primaries.size > 1) return `the primaries are ${[...primaries].map(({ name }) => name).join(', ')}`;
  return world.nodes.filter((node) => node !== primary && !node.isWitness).map((replica) => ({ primary: primary!, replica, id: '', slots: [] }));
}

/** Without other faults the handover has to succeed. */
export function* handOver({ world, pairs, isAlone }: Scene): Task {
  const { primary, replica } = world.scheduler.pick(pairs);
  const { endCount } = world;
  const reply = yield* primary.ask(['GROUP', 'FAILOVER', ...(world.scheduler.chance(0.5) ? [nameOf(replica!)] : [])]);
  if (isAlone && reply !== 'OK' && world.endCount === endCount) fail('convergence', `GROUP FAILOVER is answered with ${JSON.stringify(reply)}`);
}

/** Adds a new member of the same kind and removes the node, in either order. The node runs on until the episode is over. */
export function* replaceMember({ world, node }: Scene): Task {
  if (!world.beginRepair()) return;
  const steps = [() => add(world, node.isWitness), () => remove(world, node)];
  for (const step of world.scheduler.chance(0.5) ? steps : steps.toReversed()) yield* step();
  for (const member of membersOf(world)) member.directives['group'] = listOf(membersOf(world));
}

function* add(world: World, isWitness: boolean): Task {
  const node = world.addNode(isWitness);
  node.directives['group'] = listOf(membersOf(world));
  node.start();
  yield* askPrimary(world, () => [['GROUP', 'ADD', nameOf(node)]]);
}

function* remove(world: World, node: Node): Task {
  node.unawareUntilMs = Infinity;
  yield* askPrimary(world, (primary) => [...(primary === node ? [['GROUP', 'FAILOVER']] : []), ['GROUP', 'REMOVE', nameOf(node)]], /not a member/);
  node.isRemoved = true;
  node.unawareUntilMs = world.nowMs + world.plan.timeoutMs;
}

/** Asks whoever leads until the last command succeeds, or fails with `done`, which says that an earlier try has. */
export function* askPrimary(world: World, commandsFor: (primary: Node) => Words[], done?: RegExp): Task {
  yield* world.until('convergence', function* () {
    const host = (yield* viewOf(world, world.scheduler.pick(membersOf(world))))?.primary?.host;
    if (host === undefined) return 'the group has no primary';
    const primary = world.nodeAt(host);
    const commands = commandsFor(primary);
    const reply = yield* primary.ask(...commands);
    const text = `${commands.at(-1)!.join(' ')} is answered with ${JSON.stringify(reply)}`;
    world.note(primary.name, text);
    return reply === 'OK' || (reply instanceof ReplyError && done?.test(reply.text) === true) ? undefined : text;
  });
}

/** Also gives up lost writes where the group asks an operator to. It may ask only after a node has really lost some. */
export function* viewOf(world: World, node: Node): Task<GroupView | undefined> {
  const reply = yield* node.ask(['GROUP', 'STATUS']);
  const view = typeof reply === 'string' ? JSON.parse(reply) as GroupView : undefined;
  if (view?.trouble.includes('GROUP FAILOVER FORCE') === true && world.risks.length > 0) {
    const chosen = world.scheduler.pick(membersOf(world).filter(({ isWitness }) => !isWitness));
    world.record('GROUP FAILOVER FORCE', chosen.name);
    world.allowLoss('crash', 0);
    yield* chosen.ask(['GROUP', 'FAILOVER', 'FORCE']);
  }
  return view;
}

function membersOf({ nodes }: World): Node[] {
  return nodes.filter(({ isRemoved }) => !isRemoved);
}

function nameOf({ machine }: Node): string {
  return `${machine.ip}:${port}`;
}

function listOf(nodes: readonly Node[]): string {
  return nodes.map(nameOf).toSorted().join(' ');
}
