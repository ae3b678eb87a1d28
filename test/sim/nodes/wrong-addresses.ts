/** Faults in which another node answers at a node's address, sooner or later than the node timeout. */
import { ReplyError } from '../../support/resp-reply.ts';
import { File } from '../platform/disk.ts';
import { fail } from '../violation.ts';
import { port } from './connection.ts';
import type { Scene } from './faults.ts';
import { fieldsOf, type Node } from './node.ts';
import { ownerOf, type Pair, slotOf } from './operator.ts';
import type { Task, World } from './world.ts';
import { mount, volumeOf } from './wrong-files.ts';

/** A key that both nodes of a pair have. */
interface Probe {
  readonly pair: Pair;
  readonly key: string;
}

/** A primary comes back with an empty directory. With an archive it would fill itself. */
export function* restartEmpty({ world, pairs }: Scene): Task {
  if (world.archive !== undefined) return;
  if (world.plan.isCluster) yield* awaitVoters(world);
  const probe = yield* writeProbe(world, pairs, world.scheduler.pick(world.plan.groups));
  const { primary, replica } = probe.pair;
  kill(world, primary);
  primary.machine.disk.erase();
  if (!world.plan.isCluster) return yield* expectSavedAside(world, probe);
  // As with cluster-seeds, the empty node may join at once. Otherwise a replica waits for that before it asks for data.
  const meeting = world.scheduler.chance(0.7) ? [primary.insist(['CLUSTER', 'MEET', replica!.machine.ip, port])] : [];
  yield* world.all([expectTakeOver(world, probe), ...meeting]);
  return yield* takeIn(world, probe.pair);
}

/** Two nodes come back, each at the other's address. They are primaries of two replica sets, or both of one. */
export function* swapAddresses({ world, pairs }: Scene): Task {
  if (world.archive !== undefined) return;
  const { scheduler, plan } = world;
  const first = yield* writeProbe(world, pairs, scheduler.pick(plan.groups));
  const second = yield* writeProbe(world, pairs, scheduler.pick(plan.groups));
  const isOneSet = first.pair === second.pair;
  const [one, other] = [first.pair.primary, isOneSet ? first.pair.replica! : second.pair.primary];
  const endMs = world.nowMs + Math.max(kill(world, one), kill(world, other)) + plan.timeoutMs;
  const volume = volumeOf(one);
  mount(one, volumeOf(other));
  mount(other, volume);
  [one.weakestPolicy, other.weakestPolicy] = [other.weakestPolicy, one.weakestPolicy];
  if (isOneSet) return;
  for (; world.nowMs < endMs; yield* world.sleep(100)) {
    for (const [{ pair }, { key }] of [
      [first, second],
      [second, first],
    ] as const) {
      if (yield* has(pair.replica!, key)) fail('equal copies', `${pair.replica!.name} has copied another replica set`);
    }
  }
}

/** A new witness does not vote at once, and nobody is elected without it. */
function* awaitVoters(world: World): Task {
  for (const node of world.plan.witnessCount > 0 ? world.nodes : []) {
    yield* world.until('convergence', function* () {
      const count = Number(fieldsOf(yield* node.ask(['CLUSTER', 'INFO']))['cluster_voters']);
      return count >= 3 ? undefined : `${node.name} counts ${count} voters`;
    });
  }
}

function* writeProbe(world: World, pairs: readonly Pair[], group: string): Task<Probe> {
  const probe = { pair: ownerOf(pairs, group), key: `${group}probe-${world.nowMs}` };
  const { primary, replica } = probe.pair;
  yield* primary.insist(['SET', probe.key, 'precious']);
  yield* world.until('equal copies', function* () {
    return (yield* has(replica!, probe.key)) ? undefined : `${replica!.name} does not get a write`;
  });
  return probe;
}

/** Returns for how long the node stays down. */
function kill(world: World, node: Node): number {
  const isSoon = world.scheduler.chance(0.5);
  const downMs = world.plan.timeoutMs * (isSoon ? world.scheduler.spread(0.01, 0.8) : world.scheduler.spread(1, 4));
  world.scheduler.count(`another node at an address ${isSoon ? 'within' : 'after'} the timeout`);
  node.downMs = downMs;
  node.process?.end('kill -9');
  return downMs;
}

/** Returns undefined if the node does not tell. */
function* has(node: Node, key: string): Task<boolean | undefined> {
  const isInCluster = node.directives['cluster-enabled'] === 'yes';
  const keys = yield* node.ask(isInCluster ? ['CLUSTER', 'GETKEYSINSLOT', slotOf(key), 100_000] : ['KEYS', key]);
  return Array.isArray(keys) ? keys.includes(key) : undefined;
}

function* expectTakeOver(world: World, { pair, key }: Probe): Task {
  const replica = pair.replica!;
  yield* world.until('convergence', function* () {
    if ((yield* has(replica, key)) === false) fail('acknowledged', `${replica.name} has copied an empty node`);
    const reply = yield* replica.ask(['GET', key]);
    return reply === 'precious'
      ? undefined
      : `${replica.name} does not take over, and answers ${JSON.stringify(reply)}`;
  });
}

/** Outside a cluster a primary has no identity, so its replica follows it. */
function* expectSavedAside(world: World, { pair, key }: Probe): Task {
  const replica = pair.replica!;
  world.allowLoss('crash', 0);
  const formerNames = new Set(volumeOf(replica).entries.keys());
  yield* world.until('convergence', function* () {
    return (yield* has(replica, key)) === false ? undefined : `${replica.name} does not follow its empty primary`;
  });
  const isSaved = [...volumeOf(replica).entries].some(
    ([name, file]) =>
      name.startsWith('replaced-') &&
      !formerNames.has(name) &&
      file instanceof File &&
      file.content.includes('precious'),
  );
  if (!isSaved) fail('acknowledged', `${replica.name} has given up its data without saving it aside`);
}

/** Has all forget the lost node, and makes the empty one a replica of its successor. */
function* takeIn(world: World, { id, primary: empty, replica: successor }: Pair): Task {
  for (const node of world.nodes.filter((each) => each !== empty)) {
    yield* world.until('convergence', function* () {
      const reply = yield* node.ask(['CLUSTER', 'FORGET', id]);
      const isForgotten = reply === 'OK' || (reply instanceof ReplyError && reply.text.includes('Unknown node'));
      return isForgotten ? undefined : `${node.name} does not forget ${id}: ${JSON.stringify(reply)}`;
    });
    yield* empty.insist(['CLUSTER', 'MEET', node.machine.ip, port]);
  }
  yield* empty.insist(['CLUSTER', 'REPLICATE', String(yield* successor!.insist(['CLUSTER', 'MYID']))]);
}
