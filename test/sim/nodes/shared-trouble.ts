/** Trouble that all nodes have at once, since they have the same data, clients and hosts. */
import type { Disk } from '../platform/disk.ts';
import { fail } from '../violation.ts';
import type { Fault, Scene } from './faults.ts';
import type { Task, World } from './world.ts';

const synchronous = ['sync-cluster', 'group'] as const;
const sound = { roomBytes: Infinity, refusesOpening: false };

export const sharedFaults: readonly Fault[] = [
  { name: 'all disks full', weight: 2, topologies: synchronous, play: (scene) => runOut(scene, fillDisk) },
  {
    name: 'no descriptors for any disk',
    weight: 1,
    topologies: ['group'],
    play: (scene) => runOut(scene, () => ({ refusesOpening: true })),
  },
  { name: 'SIGTERM to all', weight: 2, topologies: ['group'], play: terminateAll },
];

function fillDisk({ scheduler }: World): Partial<Disk> {
  return { roomBytes: Math.floor(scheduler.spread(1, 20_000)) - 1 };
}

/** Without other faults a group goes on serving reads, also when it has to drop a replica meanwhile. */
function* runOut({ world, pairs, isAlone }: Scene, harm: (world: World) => Partial<Disk>): Task {
  const { scheduler, plan, nodes, endCount } = world;
  for (const node of nodes) {
    [node.hasBadDisk, node.isSimple] = [true, false];
    Object.assign(node.machine.disk, harm(world));
  }
  world.rush(100);
  yield* world.sleep(plan.timeoutMs * scheduler.spread(0.5, 4));
  if (isAlone && plan.topology === 'group') {
    yield* pairs[0]!.primary.ask(['CLIENT', 'KILL', 'TYPE', 'replica']);
    for (const node of nodes) {
      yield* world.until('answered', function* () {
        const reply = yield* node.ask(['EXISTS', 'probe']);
        const isOver = typeof reply === 'number' || world.endCount !== endCount;
        return isOver ? undefined : `${node.name} answers a read with ${JSON.stringify(reply)}`;
      });
    }
  }
  for (const { machine } of nodes) Object.assign(machine.disk, sound);
}

/** Without other faults the group starts again with all writes, and says nothing else. */
function* terminateAll({ world, isAlone }: Scene): Task {
  const { scheduler, plan, nodes } = world;
  const warningCount = (): number => scheduler.faults.get('election after all in sync have restarted') ?? 0;
  const [formerCount, endCount] = [warningCount(), world.endCount + nodes.length];
  const spreadMs = scheduler.pick([0.1, 10, 100]);
  const processes = nodes.map(({ process }) => process);
  yield* world.all(
    nodes.map(function* (node) {
      const { process, isReady } = node;
      if (!isReady) return;
      node.downMs = plan.timeoutMs * scheduler.spread(0.2, 2);
      yield* world.sleep(scheduler.random.float() * spreadMs);
      yield* world.until('answered', () => {
        process!.signal('SIGTERM');
        return process!.ending === undefined ? `${node.name} does not stop` : undefined;
      });
    }),
  );
  if (!isAlone) return;
  yield* nodes[0]!.insist(['EXISTS', 'probe']);
  if (processes.some((process) => process?.ending === 'killed by the scheduler')) return;
  if (warningCount() > formerCount && world.endCount === endCount) {
    fail('convergence', 'the group warns of a loss after a graceful shutdown of all members');
  }
}
