/** Notes in the trace what a group costs whose members are all equally far apart, for docs/internals/groups.md. */
import { Connection, port } from './connection.ts';
import type { Scene } from './faults.ts';
import type { Node } from './node.ts';
import { settle } from './operator.ts';
import type { Task, World } from './world.ts';

const tripsMs = [2, 40, 160];

export function* measureDistances({ world }: Scene): Task {
  const { network, nodes, scheduler } = world;
  const { delayMsMax } = network;
  [network.delayMsMax, scheduler.timing.lateChance] = [0.03, 0];
  // Members would load them into the new primary.
  for (const node of nodes) yield* node.insist(['SCRIPT', 'FLUSH']);
  for (const tripMs of tripsMs) {
    for (const one of nodes) {
      for (const other of nodes) network.slowDown(one.machine.ip, other.machine.ip, { delayMs: tripMs / 2 });
    }
    const [pair] = yield* settle(world);
    const [primary, replica] = [pair!.primary, pair!.replica!];
    const figures = {
      write: yield* longestOf(world, primary, 'SET', 0),
      read: yield* longestOf(world, primary, 'GET', 0),
      'forwarded write': yield* longestOf(world, replica, 'SET', 0),
      'forwarded read': yield* longestOf(world, replica, 'GET', 0),
      handover: 0,
      crash: 0,
    };
    world.spawn(primary.ask(['GROUP', 'FAILOVER', `${replica.machine.ip}:${port}`]));
    figures.handover = yield* longestOf(world, replica, 'SET', 100 + 15 * tripMs);
    yield* settle(world);
    const killedMs = world.nowMs;
    replica.downMs = 5 * world.plan.timeoutMs;
    replica.process!.end('kill -9');
    while ((yield* primary.ask(['SET', 'probe', 1])) !== 'OK' && world.nowMs < killedMs + 10_000) yield* world.sleep(1);
    figures.crash = world.nowMs - killedMs;
    const texts = Object.entries(figures).map(([name, ms]) => `${name} ${ms.toFixed(1)}`);
    world.note('--', `ms over ${tripMs} ms, with a timeout of ${world.plan.timeoutMs}: ${texts.join(', ')}`);
  }
  network.delayMsMax = delayMsMax;
}

/** Returns the longest time of some commands on a connection that is in use already. They go on for at least `forMs`. */
function* longestOf(world: World, node: Node, name: 'SET' | 'GET', forMs: number): Task<number> {
  const endMs = world.nowMs + forMs;
  const connection = (yield* Connection.open(world, node.machine.ip))!;
  const command = name === 'SET' ? [name, 'probe', 1] : [name, 'probe'];
  let longestMs = 0;
  for (let count = 0; count < 4 || world.nowMs < endMs; count++) {
    const sentMs = world.nowMs;
    yield* connection.call([command]);
    if (count > 0 || forMs > 0) longestMs = Math.max(longestMs, world.nowMs - sentMs);
  }
  connection.close();
  return longestMs;
}
