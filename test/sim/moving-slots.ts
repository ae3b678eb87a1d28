/**
 * Plays moves of whole slots in a cluster whose roles change meanwhile: replicas take the places of the primaries at both ends,
 * nodes crash, and networks break. There is one trouble at a time. Once it is over, one node has to own the slots, with their keys,
 * and all nodes have to know that.
 */
import { isPrimary } from '../../src/cluster/node-info.ts';
import { myself } from '../../src/cluster/state.ts';
import { disagreement } from './convergence.ts';
import { startFormed } from './formation.ts';
import { MovingNode, firstMoved, movedRanges } from './moving-node.ts';
import { pick } from './network.ts';
import { Violation } from './violation.ts';
import { World } from './world.ts';
import type { NodeClass } from './world.ts';

export interface MovingRun {
  readonly seed: number;
  readonly nodeClass?: NodeClass;
  readonly trace?: ((line: string) => void) | undefined;
}

const moveCount = 6;
/** The time for the first pongs, and for primaries that wait after their start. */
const beginMs = 3000;
const troubleDelayMaxMs = 800;
const troubleMaxMs = 4000;
const settleTimeouts = 25;

type Trouble = (world: World, one: MovingNode) => void;

const failOver = (kind: 'agreed' | 'force' | 'takeover'): Trouble => (world, primary) => {
  const replica = world.running.find(({ state }) => myself(state).primaryId === primary.lastId);
  replica?.command(`to replace ${primary.name} (${kind})`, (node) => node.failOver(kind));
};

const troubles: readonly Trouble[] = [
  failOver('agreed'), failOver('agreed'), failOver('force'), failOver('takeover'),
  (_, node) => node.crash(),
  ({ nodes, network, trace }, node) => {
    trace?.(`${node.name} is cut off`);
    for (const other of nodes) {
      if (other === node) continue;
      network.cut(node, other);
      network.cut(other, node);
    }
  },
  (world, primary) => {
    const replica = world.running.find(({ state }) => myself(state).primaryId === primary.lastId);
    if (replica === undefined) return;
    world.trace?.(`${replica.name} is cut off from ${primary.name}, which will crash`);
    world.network.cut(primary, replica);
    world.network.cut(replica, primary);
    world.pass(world.random.below(troubleMaxMs));
    primary.crash();
  },
];

/** Returns how many of the moves have come to their end. Throws a Violation if the slots do not have one owner with their keys. */
export function playMoves({ seed, nodeClass = MovingNode, trace }: MovingRun): number {
  const world = new World({ seed, nodeCount: 6, nodeClass, trace, settings: { requireFullCoverage: false } });
  const nodes = world.nodes as readonly MovingNode[];
  startFormed(world, { primaryCount: 3, collides: false });
  nodes[0]!.link.write({ [firstMoved]: 1 });
  world.pass(beginMs);
  let movedCount = 0;
  for (let i = 0; i < moveCount; i++) {
    const source = nodes.find((node) => node.ownsMoved)!;
    const target = pick(world.random, nodes.filter((node) => node !== source && isPrimary(myself(node.state))))!;
    source.move(target);
    world.pass(world.random.below(troubleDelayMaxMs));
    pick(world.random, troubles)!(world, pick(world.random, [source, target, target])!);
    world.pass(world.random.below(troubleMaxMs));
    world.network.heal();
    for (const node of nodes) if (!node.isUp) node.start();
    settle(world, nodes);
    if (!source.ownsMoved) movedCount++;
  }
  return movedCount;
}

/** Waits until all nodes agree, and one owns the slots and has their keys. */
function settle(world: World, nodes: readonly MovingNode[]): void {
  const endMs = world.queue.nowMs + settleTimeouts * world.settings.nodeTimeoutMs;
  for (;;) {
    world.pass(world.settings.nodeTimeoutMs);
    const wrong = fault(nodes) ?? disagreement(world, nodes);
    if (wrong === undefined) return;
    if (world.queue.nowMs >= endMs) throw new Violation('one owner', wrong);
  }
}

function fault(nodes: readonly MovingNode[]): string | undefined {
  const range = `the slots ${movedRanges[0]!.start} to ${movedRanges[0]!.end}`;
  const owners = nodes.filter((node) => node.ownsMoved);
  if (owners.length !== 1) return `${range} have ${owners.length} owners`;
  const owner = owners[0]!;
  if (!owner.holdsMoved) return `${owner.name} owns ${range} and does not have their keys`;
  const busy = nodes.find(({ exporting, importing, state }) => exporting?.isOver === false || importing?.isOver === false || state.moves.size > 0);
  return busy === undefined ? undefined : `${busy.name} is still busy with the move: ${busy.exporting?.state ?? 'exports nothing'}, ${busy.importing?.state ?? 'imports nothing'}`;
}
